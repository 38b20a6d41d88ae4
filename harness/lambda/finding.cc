#include "harness/lambda/finding.h"

#include <fmt/format.h>

#include <array>

namespace quern::harness::lambda {

namespace {

// In the order of Finding::Kind.
constexpr std::array<std::string_view, 3> finding_openings{"fails to process ",
                                                           "gets a warning: ", "gets a faulty response: "};
constexpr std::string_view consequence_separator = "; ";

}  // namespace

std::string Finding::to_string() const {
    return fmt::format("{}{}{}{}", finding_openings.at(static_cast<size_t>(kind)), what,
                       kind == Kind::failure ? "" : consequence_separator, consequence);
}

std::optional<Finding> parse_finding(std::string_view line) {
    for (size_t i = 0; i < finding_openings.size(); ++i) {
        if (!line.starts_with(finding_openings[i])) continue;
        const std::string_view rest = line.substr(finding_openings[i].size());
        const auto kind = static_cast<Finding::Kind>(i);
        if (kind == Finding::Kind::failure) return Finding{kind, std::string(rest)};
        const size_t end = rest.rfind(consequence_separator);
        if (end == std::string_view::npos) break;
        return Finding{kind, std::string(rest.substr(0, end)),
                       std::string(rest.substr(end + consequence_separator.size()))};
    }
    return std::nullopt;
}

}  // namespace quern::harness::lambda
