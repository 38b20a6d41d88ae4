// The parameters of a request and the body of a response as one kind of tree, whichever protocol carries them.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace quern::harness::aws {

struct Node {
    enum class Type : uint8_t { object, list, text, number, flag };

    Type type = Type::object;
    std::string name{};  // empty for an item of a list
    std::string value{};
    std::vector<Node> children{};
    mutable bool was_read = false;  // see Reader

    // Returns the new child, which stays valid until the next one is added.
    Node& add(Type child_type, std::string_view child_name, std::string_view child_value = {});
    // These two return this node.
    Node& add_text(std::string_view child_name, std::string_view text);
    Node& add_number(std::string_view child_name, int64_t number);
    bool is_scalar() const { return type >= Type::text; }
};

// Both return nothing for a document that is not well-formed.
std::optional<Node> from_json(std::string_view text);
// An element without children is a text. An attribute becomes a child whose name starts with '@'.
std::optional<Node> from_xml(std::string_view text);

std::string to_json(const Node& root);
// Names and percent-encoded values.
using FormFields = std::vector<std::pair<std::string, std::string>>;
// Flattens the parameters of an action as the Query protocol does.
FormFields to_form(std::string_view action, const Node& root);

}  // namespace quern::harness::aws
