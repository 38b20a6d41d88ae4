#include "system/daemon/config_reader.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <charconv>

#include "system/base/telemetry/log.h"

namespace quern::daemon {

namespace {

std::string in_quotes(std::string_view text) { return '"' + printable(text, 4096) + '"'; }

std::optional<int64_t> whole_number(const std::string& text) {
    int64_t value = 0;
    const auto read = std::from_chars(text.data(), text.data() + text.size(), value);
    return read.ec == std::errc() && read.ptr == text.data() + text.size() ? std::optional(value) : std::nullopt;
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

int64_t ConfigReader::number(std::string_view field, int64_t low, int64_t high, std::optional<int64_t> fallback) {
    std::optional<int64_t> value = fallback;
    if (has(field)) {
        const Override* given = override_of(field);
        value = given != nullptr ? whole_number(given->value) : table_[field].value_exact<int64_t>();
        if (!value || *value < low || *value > high) {
            complain(field, fmt::format("must be a whole number from {} to {}", low, high));
            return low;
        }
    }
    if (!value) complain(field, "is missing");
    note(field, std::to_string(value.value_or(low)));
    return value.value_or(low);
}

bool ConfigReader::flag(std::string_view field, bool fallback) {
    std::optional<bool> value = fallback;
    if (const Override* given = override_of(field)) {
        value =
            given->value == "true" || given->value == "false" ? std::optional(given->value == "true") : std::nullopt;
    } else if (table_.contains(field)) {
        value = table_[field].value_exact<bool>();
    }
    if (!value) complain(field, "must be true or false");
    note(field, value.value_or(fallback) ? "true" : "false");
    return value.value_or(fallback);
}

Endpoint ConfigReader::endpoint(std::string_view field) {
    const Result<Endpoint> parsed = Endpoint::parse(text(field));
    if (!parsed) complain(field, "must be \"host:port\"");
    return parsed.value_or(Endpoint{});
}

std::vector<Endpoint> ConfigReader::endpoints(std::string_view field) {
    if (!has(field)) return {};
    std::vector<std::string> texts;
    if (const Override* given = override_of(field)) {
        texts.emplace_back();
        for (const char c : given->value) c == ',' ? (void)texts.emplace_back() : texts.back().push_back(c);
    } else if (const toml::array* array = table_[field].as_array()) {
        for (const toml::node& item : *array) texts.push_back(item.value_or(std::string()));
    }
    std::vector<Endpoint> list;
    for (std::string& one : texts) {
        if (const Result<Endpoint> parsed = Endpoint::parse(one)) list.push_back(*parsed);
        one = in_quotes(one);
    }
    if (list.empty() || list.size() != texts.size()) complain(field, "must be a list like [\"host:port\"]");
    note(field, fmt::format("[{}]", fmt::join(texts, ", ")));
    return list;
}

void ConfigReader::complain(std::string_view field, std::string_view what) {
    const std::string place = place_of(field);
    if (mistake_.empty()) mistake_ = fmt::format("{}: {}{} {}", place.empty() ? file_ : place, prefix_, field, what);
}

std::string ConfigReader::unknown(std::string_view field, std::string_view place) const {
    const std::string_view meant = nearest_name(field, known_);
    const std::string advice = meant.empty() ? "docs/reference/configuration.md lists the fields"
                                             : fmt::format("did you mean {}{}?", prefix_, meant);
    return fmt::format("{}: {}{} is not a known field; {}", place, prefix_, printable(field), advice);
}

Result<void> ConfigReader::finish() {
    for (const auto& [field, value] : table_) {
        if (!known_.contains(field.str())) mistake_ = unknown(field.str(), place_of(field.str()));
    }
    for (const auto& [name, given] : overrides_) {
        // The reader of [tls] judges the fields in there.
        if (!name.starts_with(prefix_) || (prefix_.empty() && name.starts_with("tls."))) continue;
        const std::string field = name.substr(prefix_.size());
        if (!known_.contains(field)) mistake_ = unknown(field, given.source);
    }
    return mistake_.empty() ? Result<void>() : fail(ErrorCode::invalid_argument, mistake_);
}

}  // namespace quern::daemon
