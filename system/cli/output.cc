#include "system/cli/output.h"

#include <fmt/format.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <cstring>

#include "system/cli/queue/attribute_errors.h"
#include "system/json/answers.h"

namespace quern::cli {

Result<void> flush_output() {
    const std::string why = std::fflush(stdout) == 0 ? "" : fmt::format(": {}", std::strerror(errno));
    if (std::ferror(stdout) == 0) return {};
    return fail(Error(ErrorCode::io_failed, "cannot write to standard output" + why).with_advice());
}

Result<void> print_line(const std::string& line) {
    std::puts(line.c_str());
    return flush_output();
}

void print_error(const Error& error, bool json) {
    if (json && print_line(json::text_of(json::of_error(error)))) return;
    std::fflush(stdout);
    fmt::print(stderr, "quern: {}\n", in_typed_units(error).to_string());
}

void print_usage_error(const std::string& message, const std::string& help_command, bool json) {
    if (!json) return fmt::print(stderr, "quern: {}; see `{}`\n", message, help_command);
    json::Json usage = json::of_error(Error(ErrorCode::invalid_argument));
    usage["error"]["code"] = "usage";
    usage["error"]["message"] = message;
    fmt::print("{}\n", json::text_of(usage));
}

void print_table(const std::vector<std::vector<std::string>>& rows) {
    std::vector<size_t> widths;
    for (const auto& row : rows) {
        widths.resize(std::max(widths.size(), row.size()));
        for (size_t i = 0; i < row.size(); ++i) widths[i] = std::max(widths[i], row[i].size());
    }
    for (const auto& row : rows) {
        std::string line;
        for (size_t i = 0; i < row.size(); ++i) {
            const bool last = i + 1 == row.size();
            line += last ? row[i] : fmt::format("{:<{}}  ", row[i], widths[i]);
        }
        fmt::print("{}\n", line);
    }
}

std::string duration_text(int64_t milliseconds) {
    struct Unit {
        int64_t size;
        const char* name;
    };
    constexpr Unit units[] = {{86'400'000, "d"}, {3'600'000, "h"}, {60'000, "min"}, {1000, "s"}};
    for (const Unit& unit : units) {
        if (milliseconds >= unit.size && milliseconds % unit.size == 0)
            return fmt::format("{} {}", milliseconds / unit.size, unit.name);
    }
    if (milliseconds >= 10'000) return fmt::format("{:.1f} s", static_cast<double>(milliseconds) / 1000);
    return fmt::format("{} ms", milliseconds);
}

}  // namespace quern::cli
