#include "system/daemon/config_reader.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "system/base/closest_word.h"
#include "system/base/duration_text.h"
#include "system/base/quantity.h"
#include "system/base/telemetry/log.h"
#include "system/base/typed_words.h"
#include "system/io/endpoint_text.h"

namespace quern::daemon {

namespace {

std::string in_quotes(std::string_view text) { return '"' + printable(text, 4096) + '"'; }

// An override may have the quotes of the file, which is how --check prints it.
std::string without_quotes(std::string_view text) {
    const bool is_quoted = text.size() >= 2 && text.starts_with('"') && text.ends_with('"');
    return std::string(is_quoted ? text.substr(1, text.size() - 2) : text);
}

// Writes a value as in TOML: a number in the field's own unit if that is exact, else a string with a unit.
std::string in_unit_of_field(int64_t value, int64_t unit, std::string (*write)(int64_t)) {
    return value % unit == 0 ? std::to_string(value / unit) : in_quotes(write(value));
}

}  // namespace

const Override* ConfigReader::override_of(std::string_view field) {
    known_.emplace(field);
    const auto found = overrides_.find(prefix_ + std::string(field));
    return found == overrides_.end() ? nullptr : &found->second;
}

// Returns an empty text for a field that is not given.
std::string ConfigReader::place_of(std::string_view field) const {
    if (const auto given = overrides_.find(prefix_ + std::string(field)); given != overrides_.end())
        return given->second.source;
    const toml::node* node = table_.get(field);
    return node == nullptr ? std::string() : fmt::format("{}:{}", file_, node->source().begin.line);
}

void ConfigReader::note(std::string_view field, std::string value) {
    const std::string place = place_of(field);
    settings_.push_back({prefix_ + std::string(field), std::move(value), place.empty() ? "default" : place});
}

bool ConfigReader::has(std::string_view field) {
    const std::string inside = prefix_ + std::string(field) + ".";
    const auto first = overrides_.lower_bound(inside);
    return override_of(field) != nullptr || table_.contains(field) ||
           (first != overrides_.end() && first->first.starts_with(inside));
}

std::string ConfigReader::text(std::string_view field, std::optional<std::string> fallback) {
    std::optional<std::string> value = std::move(fallback);
    if (const Override* given = override_of(field)) {
        value = given->value;
    } else if (const toml::node* node = table_.get(field)) {
        value = node->value_exact<std::string>();
        if (!value) complain(field, "must be a quoted string");
    }
    if (!value) complain(field, "is missing");
    note(field, in_quotes(value.value_or("")));
    return value.value_or("");
}

PathPlaces ConfigReader::places(std::string_view field, std::optional<std::string> fallback) {
    return places_of(text(field, std::move(fallback)), file_, override_of(field) != nullptr);
}

std::string ConfigReader::choose(std::string_view field, const PathChoice& choice) {
    for (Setting& setting : settings_) {
        if (setting.field != prefix_ + std::string(field)) continue;
        setting.value = in_quotes(choice.path);
        if (choice.warning.empty()) continue;
        setting.warning = printable(fmt::format("{}: {} {}", setting.source, setting.field, choice.warning), 8192);
    }
    return choice.path;
}

// Returns a string, number or boolean as text; empty for a value of another type.
std::string ConfigReader::typed_text(std::string_view field) {
    if (const Override* given = override_of(field)) return without_quotes(given->value);
    const toml::node_view<const toml::node> node = table_[field];
    if (const auto* integer = node.as_integer()) return std::to_string(integer->get());
    if (const auto* fraction = node.as_floating_point()) return fmt::format("{}", fraction->get());
    if (const auto* boolean = node.as_boolean()) return boolean->get() ? "true" : "false";
    return node.value_or(std::string());
}

int64_t ConfigReader::number(std::string_view field, int64_t low, int64_t high, std::optional<int64_t> fallback) {
    int64_t value = fallback.value_or(low);
    if (has(field)) {
        const Result<uint64_t> given =
            parse_count(typed_text(field), static_cast<uint64_t>(low), static_cast<uint64_t>(high));
        if (!given) complain(field, given.error().detail);
        value = given ? static_cast<int64_t>(*given) : low;
    } else if (!fallback) {
        complain(field, "is missing");
    }
    note(field, std::to_string(value));
    return value;
}

Duration ConfigReader::duration(std::string_view field, Duration low, Duration high, Duration fallback) {
    const int64_t unit_ms = field.ends_with("_ms") ? 1 : 1000;
    Result<int64_t> value = fallback.to_milliseconds();
    if (has(field)) value = parse_duration(typed_text(field), {low.to_milliseconds(), high.to_milliseconds()}, unit_ms);
    if (!value) complain(field, value.error().detail);
    const int64_t milliseconds = value.value_or(low.to_milliseconds());
    note(field, in_unit_of_field(milliseconds, unit_ms, typed_duration));
    return Duration::milliseconds(milliseconds);
}

uint64_t ConfigReader::size(std::string_view field, uint64_t low, uint64_t high, uint64_t fallback) {
    const auto name_has = [field](std::string_view part) { return field.find(part) != std::string_view::npos; };
    const int64_t unit = name_has("_mib") ? 1 << 20 : name_has("_kib") ? 1 << 10 : 1;
    const Bounds bounds{static_cast<int64_t>(low), static_cast<int64_t>(high)};
    Result<int64_t> value = static_cast<int64_t>(fallback);
    if (has(field)) {
        const std::string typed = typed_text(field);
        value = parse_size(name_has("_per_second") ? without_per_second(typed) : std::string_view(typed), bounds, unit);
    }
    if (!value) complain(field, value.error().detail);
    const int64_t bytes = value.value_or(bounds.least);
    note(field, in_unit_of_field(bytes, unit, typed_bytes));
    return static_cast<uint64_t>(bytes);
}

bool ConfigReader::flag(std::string_view field, bool fallback) {
    bool value = fallback;
    if (has(field)) {
        const std::string word = to_lower_ascii(trim_blanks(typed_text(field)));
        if (word != "true" && word != "false") complain(field, "must be true or false");
        value = word == "true";
    }
    note(field, value ? "true" : "false");
    return value;
}

std::string_view ConfigReader::choice(std::string_view field, std::initializer_list<std::string_view> words,
                                      size_t fallback) {
    const std::string_view usual = words.begin()[fallback];
    const std::string typed = has(field) ? to_lower_ascii(trim_blanks(typed_text(field))) : std::string(usual);
    std::string allowed;
    for (const std::string_view& word : words) {
        if (word == typed) {
            note(field, in_quotes(word));
            return word;
        }
        allowed += (allowed.empty() ? "" : &word + 1 == words.end() ? " or " : ", ") + in_quotes(word);
    }
    complain(field, "must be " + allowed);
    return usual;
}

std::vector<std::string> ConfigReader::list(std::string_view field) {
    if (!has(field)) return {};
    std::string joined;
    bool has_only_strings = true;
    if (const Override* given = override_of(field)) {
        joined = trim_blanks(given->value);
        if (joined.find('"') != std::string::npos || joined == "[]") {
            if (joined.starts_with('[') && joined.ends_with(']')) joined = joined.substr(1, joined.size() - 2);
            std::erase(joined, '"');
        }
    } else if (const toml::array* array = table_[field].as_array()) {
        for (const toml::node& item : *array) {
            has_only_strings = has_only_strings && item.is_string();
            joined += item.value_or(std::string()) + ",";
        }
    } else {
        has_only_strings = table_[field].is_string();
        joined = table_[field].value_or(std::string());
    }
    if (!has_only_strings) complain(field, "must be a list of quoted strings");
    std::vector<std::string> items = split_list(joined, ",\n");
    std::vector<std::string> quoted(items.size());
    std::transform(items.begin(), items.end(), quoted.begin(), in_quotes);
    note(field, fmt::format("[{}]", fmt::join(quoted, ", ")));
    return items;
}

Endpoint ConfigReader::endpoint(std::string_view field) {
    if (!has(field)) complain(field, "is missing");
    const std::string typed = typed_text(field);
    const Result<Endpoint> parsed = parse_endpoint(typed);
    if (!parsed) complain(field, "is wrong: " + parsed.error().detail);
    note(field, in_quotes(parsed ? parsed->to_string() : typed));
    return parsed.value_or(Endpoint{});
}

std::vector<Endpoint> ConfigReader::endpoints(std::string_view field) {
    if (!has(field)) return {};
    Result<EndpointList> parsed = parse_endpoints(fmt::format("{}", fmt::join(list(field), ",")));
    if (parsed) return std::move(parsed->endpoints);
    complain(field, "is wrong: " + parsed.error().detail);
    return {};
}

void ConfigReader::complain(std::string_view field, std::string_view what, ErrorCode code) {
    const std::string place = place_of(field);
    if (!mistake_)
        mistake_ = Error(code, fmt::format("{}: {}{} {}", place.empty() ? file_ : place, prefix_, field, what));
}

std::string ConfigReader::unknown(std::string_view field, std::string_view place) const {
    const std::string_view meant = closest_word(field, known_);
    const std::string advice = meant.empty() ? "docs/reference/configuration.md lists the fields"
                                             : fmt::format("did you mean {}{}?", prefix_, meant);
    return fmt::format("{}: {}{} is not a known field; {}", place, prefix_, printable(field), advice);
}

Result<void> ConfigReader::finish() {
    for (const auto& [name, given] : overrides_) {
        if (!name.starts_with(prefix_)) continue;
        const std::string_view field = std::string_view(name).substr(prefix_.size());
        // The reader of a table judges the fields in there.
        if (prefix_.empty() && !table_of_field(field).empty()) continue;
        if (!known_.contains(field)) return fail(ErrorCode::invalid_argument, unknown(field, given.source));
    }
    const toml::key* first = nullptr;
    for (const auto& [field, value] : table_) {
        if (known_.contains(field.str())) continue;
        if (first == nullptr || field.source().begin < first->source().begin) first = &field;
    }
    if (first != nullptr) return fail(ErrorCode::invalid_argument, unknown(first->str(), place_of(first->str())));
    return mistake_ ? fail(*mistake_) : Result<void>();
}

}  // namespace quern::daemon
