// Makes CLI11 options accept the spellings of base/quantity.h. All programs with a command line include this header.
//
// The takes_...() functions rewrite an option's text to the plain number that its variable holds. They return the
// option, so that calls can be chained.
#pragma once

#include <CLI/CLI.hpp>
#include <algorithm>
#include <string>

#include "system/base/duration_text.h"
#include "system/base/quantity.h"
#include "system/base/telemetry/log.h"
#include "system/base/typed_words.h"

namespace quern::cli {

// Replaces the option's text by what `read` returns. If that fails, the usage error quotes the text.
inline CLI::Option* rewrite_option(CLI::Option* option, std::function<Result<std::string>(const std::string&)> read) {
    const auto rewrite = [read = std::move(read)](std::string& text) {
        Result<std::string> plain = read(text);
        if (!plain) return "'" + printable(text, 60) + "' " + plain.error().detail;
        text = std::move(*plain);
        return std::string();
    };
    return option->transform(CLI::Validator(rewrite, ""));
}

template <typename Number>
Result<std::string> plain_digits(const Result<Number>& number) {
    if (!number) return fail(number.error());
    return std::to_string(*number);
}

// These return what --help shows for an option's value: "1..64", "1..", "100ms..1h", or a word if anything goes.
inline std::string count_range(uint64_t least, uint64_t most) {
    if (most < UINT32_MAX) return std::to_string(least) + ".." + std::to_string(most);
    return least == 0 ? "N" : std::to_string(least) + "..";
}
inline std::string duration_range(Bounds bounds) {
    return bounds.most == INT64_MAX ? "DURATION" : typed_duration(bounds.least) + ".." + typed_duration(bounds.most);
}
inline std::string size_range(Bounds bounds) {
    return bounds.most == INT64_MAX ? "BYTES" : typed_bytes(bounds.least) + ".." + typed_bytes(bounds.most);
}

// For an integer that counts `unit_ms`, such as seconds or days. A number alone keeps that meaning.
inline CLI::Option* takes_duration(CLI::Option* option, int64_t unit_ms, Bounds milliseconds = {}) {
    option->type_name(duration_range(milliseconds));
    return rewrite_option(option, [=](const std::string& text) -> Result<std::string> {
        const Result<int64_t> value = parse_duration(text, milliseconds, unit_ms);
        if (!value) return fail(value.error());
        if (*value % unit_ms != 0)
            return fail(ErrorCode::invalid_argument, "must be a multiple of " + typed_duration(unit_ms));
        return std::to_string(*value / unit_ms);
    });
}

// For an integer number of bytes.
inline CLI::Option* takes_size(CLI::Option* option, Bounds bytes = {}) {
    return rewrite_option(option->type_name(size_range(bytes)),
                          [=](const std::string& text) { return plain_digits(parse_size(text, bytes)); });
}

// For a floating-point number of seconds.
inline CLI::Option* takes_seconds(CLI::Option* option, Bounds milliseconds = {}) {
    option->type_name(duration_range(milliseconds));
    return rewrite_option(option, [=](const std::string& text) -> Result<std::string> {
        const Result<int64_t> value = parse_duration(text, milliseconds);
        if (!value) return fail(value.error());
        return std::to_string(*value / 1000) + "." + std::to_string(1000 + *value % 1000).substr(1);
    });
}

// For an integer that counts per second: "500", "10k/s".
inline CLI::Option* takes_rate(CLI::Option* option, uint64_t least, uint64_t most) {
    return rewrite_option(option->type_name("N/s"), [=](const std::string& text) {
        return plain_digits(parse_count(without_per_second(text), least, most));
    });
}

// For an integer percentage: "10", "10%".
inline CLI::Option* takes_percent(CLI::Option* option, uint64_t least = 0) {
    return rewrite_option(option->type_name(count_range(least, 100)), [=](const std::string& text) {
        const std::string_view number = trim_blanks(text);
        return plain_digits(parse_count(number.substr(0, number.size() - (number.ends_with('%') ? 1 : 0)), least, 100));
    });
}

// For a vector whose items never contain a comma: "a,b" and "a, b" give two items.
inline CLI::Option* takes_list(CLI::Option* option) {
    return option->delimiter(',')->transform([](const std::string& item) { return std::string(trim_blanks(item)); });
}

// Makes --help show only `text` for the option's value. CLI11 would append a description of each check.
inline void show_value_as(CLI::Option* option, const std::string& text) {
    option->type_name(text);
    for (int check = 0; option->get_type_name() != text; ++check) option->get_validator(check)->description("");
}

// `type` is as CLI11 names it: "UINT", "INT:POSITIVE" or "INT:INT in [1 - 64]". Errors and --help give the range in it.
inline void accept_typed_count(CLI::Option* option, const std::string& type) {
    uint64_t least = type.find("POSITIVE") == std::string::npos ? 0 : 1;
    uint64_t most = type.starts_with("UINT") ? UINT64_MAX : INT64_MAX;
    if (const size_t open = type.find(" in ["); open != std::string::npos) {
        const std::vector<std::string> ends = split_list(std::string_view(type).substr(open + 5), " ]");
        if (ends.size() >= 3) {
            least = parse_count(ends[0]).value_or(least);
            most = parse_count(ends[2]).value_or(most);
        }
    }
    // For a position without a range, such as --from, an unset shell variable means 0.
    const bool may_be_empty = type == "UINT";
    rewrite_option(option, [=](const std::string& text) -> Result<std::string> {
        if (text.empty() && may_be_empty) return text;
        return plain_digits(parse_count(text, least, most));
    });
    show_value_as(option, count_range(least, most));
}

// In the words of a fixed set, case is free and - stands for _.
inline std::string folded_word(std::string_view word) {
    std::string lower = to_lower_ascii(trim_blanks(word));
    std::replace(lower.begin(), lower.end(), '-', '_');
    return lower;
}

// `type` is "TEXT:{reject,drop_oldest}". Where on and off are choices, true and yes will do, too.
inline void accept_typed_choice(CLI::Option* option, const std::string& type) {
    const std::vector<std::string> choices = split_list(std::string_view(type).substr(type.find('{')), "{,}");
    option->transform([=](const std::string& text) {
        const Result<bool> on = parse_switch(text);
        for (const std::string& choice : choices) {
            if (folded_word(choice) == folded_word(text) || (on && choice == (*on ? "on" : "off"))) return choice;
        }
        return text;
    });
    std::string shown;
    for (const std::string& choice : choices) shown += (shown.empty() ? "" : "|") + choice;
    show_value_as(option, shown);
}

// Makes every integer option of `app` and of its commands a count, and every choice tolerant. Call it once, after all
// options were added. Without it CLI11 reads 010 as eight, and -1 as the largest unsigned number.
inline void accept_typed_values(CLI::App& app) {
    for (CLI::Option* option : app.get_options()) {
        if (option->get_expected_min() == 0) continue;
        const std::string type = option->get_type_name();
        const std::string_view base = std::string_view(type).substr(0, type.find(':'));
        if (base == "INT" || base == "UINT") accept_typed_count(option, type);
        if (type.find(":{") != std::string::npos) accept_typed_choice(option, type);
        // CLI11 would show "1..64=4".
        if (const std::string usual = option->get_default_str(); !usual.empty())
            option->description(option->get_description() + "; default " + usual)->default_str("");
    }
    for (CLI::App* command : app.get_subcommands([](CLI::App*) { return true; })) accept_typed_values(*command);
}

}  // namespace quern::cli
