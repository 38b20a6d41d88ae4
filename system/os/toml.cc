#define TOML_IMPLEMENTATION
#include "system/os/toml.h"
#include "system/os/text_file.h"

#include <fmt/format.h>

#include <algorithm>
#include <vector>

#include "system/os/toml_text.h"

namespace quern::os {

namespace {

struct AssertionFailed {};

Failure not_toml(const std::string& path, size_t line, std::string_view reason) {
    return fail(ErrorCode::invalid_argument, fmt::format("{}: line {}: {}", path, line, reason));
}

bool fails_assertion(std::string_view text) {
    try {
        (void)toml::parse(text);
        return false;
    } catch (const AssertionFailed&) {
        return true;
    }
}

// Finds the line that makes the parser's assertion fail, in a text that does.
size_t line_of_failed_assertion(std::string_view text) {
    std::vector<size_t> ends;
    for (size_t end = text.find('\n'); end != std::string_view::npos; end = text.find('\n', end + 1)) {
        ends.push_back(end);
    }
    const auto first = std::partition_point(ends.begin(), ends.end(),
                                            [&](size_t end) { return !fails_assertion(text.substr(0, end + 1)); });
    return static_cast<size_t>(first - ends.begin()) + 1;
}

}  // namespace

void toml_assertion_failed() { throw AssertionFailed(); }

Result<toml::table> read_toml(const std::string& path) {
    const Result<std::string> text = read_text_file(path, toml_bytes_max);
    if (!text) return fail(text.error());
    return parse_toml(*text, path);
}

Result<toml::table> parse_toml(std::string_view text, const std::string& path) {
    if (const auto mistake = find_toml_mistake(text)) return not_toml(path, mistake->line, mistake->reason);
    try {
        toml::parse_result parsed = toml::parse(text, path);
        if (parsed) return std::move(parsed).table();
        return not_toml(path, parsed.error().source().begin.line, parsed.error().description());
    } catch (const AssertionFailed&) {
        return not_toml(path, line_of_failed_assertion(text), "this is not TOML; is a name or a value missing?");
    }
}

}  // namespace quern::os
