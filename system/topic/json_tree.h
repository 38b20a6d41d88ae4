// JSON as filters and envelopes need it: a parsed text without floating point or recursion, and quoted strings.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "system/base/result.h"

namespace quern::topic {

enum class JsonKind : uint8_t { null, boolean, number, string, array, object };

// A value. What it contains follows it directly in the tree's memory, so a node is never copied out of its tree.
struct JsonNode {
    std::string_view key{};   // if it is a member of an object
    std::string_view text{};  // a string without its escapes; another scalar as it was written; else "[" or "{"
    uint32_t nodes = 1;       // itself and all that it contains
    JsonKind kind = JsonKind::null;

    bool is_scalar() const { return kind < JsonKind::array; }
    // These three walk over its members or elements.
    const JsonNode* first() const { return this + 1; }
    const JsonNode* next() const { return this + nodes; }
    std::vector<const JsonNode*> children() const;
};

class JsonTree {
public:
    // Takes time and memory in proportion to the text, however deep that nests. invalid_argument says what is wrong.
    static Result<JsonTree> parse(std::string_view text);

    JsonTree(JsonTree&&) noexcept = default;
    JsonTree& operator=(JsonTree&&) noexcept = default;

    const JsonNode& root() const { return nodes_.front(); }

private:
    JsonTree() = default;

    std::vector<char> text_;  // the nodes refer to it
    std::vector<JsonNode> nodes_;
};

bool is_utf8(std::string_view bytes);
// Appends UTF-8 as a JSON string that SQS can carry. A byte becomes at most six.
void append_quoted(std::string_view text, std::string& json);

}  // namespace quern::topic
