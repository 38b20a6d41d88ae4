#include "system/sqs/input.h"

#include <fmt/format.h>

#include <algorithm>

#include "system/base/telemetry/log.h"

namespace quern::sqs {

namespace {

Fault wrong_shape(std::string_view name, std::string_view shape) {
    return {FaultKind::invalid_parameter_value, fmt::format("The parameter {} must be {}.", printable(name), shape)};
}

}  // namespace

Fault missing(std::string_view parameter) {
    return {FaultKind::missing_parameter, fmt::format("The request must contain the parameter {}.", parameter)};
}

void Input::complain(Fault fault) const {
    if (ok()) *fault_ = std::move(fault);
}

const Parameter* Input::find(std::string_view name) const {
    const auto found = parameter_->members.find(name);
    return found == parameter_->members.end() ? nullptr : &found->second;
}

std::string_view Input::own_text(std::string_view name) const {
    if (parameter_->text) return parameter_->text->text();
    complain(wrong_shape(name, "a text or a number"));
    return {};
}

std::optional<std::string_view> Input::text(std::string_view name) const {
    const Parameter* found = find(name);
    return found == nullptr ? std::nullopt : std::optional(at(*found).own_text(name));
}

std::string_view Input::required(std::string_view name) const {
    const std::string_view value = text(name).value_or("");
    if (value.empty()) complain(missing(name));
    return value;
}

Buffer Input::required_bytes(std::string_view name) const {
    return required(name).empty() ? Buffer() : *find(name)->text;
}

std::optional<int64_t> Input::number(std::string_view name, const Range& range) const {
    const std::optional<std::string_view> given = text(name);
    if (!given) return {};
    const std::optional<int64_t> value = parse_integer(*given);
    if (value && *value >= range.least && *value <= range.most) return value;
    complain(invalid_value(name, *given, range.reason));
    return {};
}

std::vector<Input> Input::list(const Collection& names) const {
    const bool query = protocol_ == Protocol::query;
    const Parameter* found = find(query && !names.wrapped ? names.item : names.json);
    if (found != nullptr && query && names.wrapped) found = at(*found).find(names.item);
    if (found == nullptr) return {};
    // In a form one item may come without a number, and an empty list as an empty text.
    std::vector<std::pair<int64_t, const Parameter*>> numbered;
    numbered.reserve(found->members.size() + 1);
    bool is_item = query && found->text && !found->text->empty();
    bool is_list = query || !found->text;
    for (const auto& [name, item] : found->members) {
        const int64_t number = parse_integer(name).value_or(0);
        if (number == 0 && query) {
            is_item = true;
        } else if (number > 0) {
            numbered.emplace_back(number, &item);
        } else {
            is_list = false;
        }
    }
    if (is_item) numbered.emplace_back(0, found);
    constexpr auto number_of = &decltype(numbered)::value_type::first;
    std::ranges::stable_sort(numbered, {}, number_of);
    if (std::ranges::adjacent_find(numbered, {}, number_of) != numbered.end()) is_list = false;
    if (!is_list) complain(wrong_shape(query && !names.wrapped ? names.item : names.json, "a list"));
    std::vector<Input> items;
    items.reserve(numbered.size());
    for (const auto& [number, item] : numbered) items.push_back(at(*item));
    return items;
}

std::vector<std::string_view> Input::texts(const Collection& names) const {
    std::vector<std::string_view> all;
    for (const Input& item : list(names)) all.push_back(item.own_text(names.item));
    return all;
}

std::map<std::string_view, Input> Input::map(const Collection& names) const {
    std::map<std::string_view, Input> pairs;
    if (protocol_ == Protocol::json) {
        const Parameter* found = find(names.json);
        if (found == nullptr) return {};
        if (found->text) complain(wrong_shape(names.json, "a map"));
        for (const auto& [key, value] : found->members) pairs.emplace(key, at(value));
        return pairs;
    }
    static const Parameter no_value{Buffer(), {}};
    for (const Input& pair : list(names)) {
        const std::string_view key = pair.text(names.key).value_or("");
        const Parameter* value = pair.find(names.value);
        if (pairs.emplace(key, at(value != nullptr ? *value : no_value)).second) continue;
        complain(invalid_value(names.wrapped ? names.json : names.item, key, "It is given twice."));
    }
    return pairs;
}

}  // namespace quern::sqs
