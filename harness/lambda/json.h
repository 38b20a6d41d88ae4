// Reads JSON of any shape without exceptions.
#pragma once

#include <string>
#include <string_view>

#include <nlohmann/json.hpp>

namespace quern::harness::lambda {

// Copying and printing a value recurse, so neither may be done with one from a user's program.
using Json = nlohmann::json;

// The result is_discarded() if the text is not JSON.
inline Json json_of(std::string_view text) { return Json::parse(text, nullptr, false); }

// Returns null if there is no such member.
inline const Json& member(const Json& object, const char* name) {
    static const Json null;
    const auto found = object.find(name);
    return found == object.end() ? null : *found;
}

// Returns an empty text unless the member is a string.
inline std::string text_member(const Json& object, const char* name) {
    const Json& value = member(object, name);
    return value.is_string() ? value.get<std::string>() : std::string();
}

}  // namespace quern::harness::lambda
