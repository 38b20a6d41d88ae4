#include "harness/workload/sqs/reader.h"

#include <fmt/format.h>

#include <algorithm>

#include "harness/workload/sqs/encoding.h"

namespace quern::harness::aws {

namespace {

const Node* first_unread(const Node& node) {
    for (const Node& child : node.children) {
        if (const Node* found = child.was_read ? first_unread(child) : &child) return found;
    }
    return nullptr;
}

}  // namespace

Reader::Reader(const Node& node, bool json, std::string& violation)
    : node_(&node), json_(json), violation_(&violation) {
    node.was_read = true;
}

bool Reader::expect(bool condition, std::string_view violation) const {
    if (!condition && violation_->empty()) *violation_ = violation;
    return condition;
}

void Reader::complain(std::string_view name, std::string_view problem) const {
    expect(false, fmt::format("{} {}", name.empty() ? "an item" : name, problem));
}

void Reader::expect_text(std::string_view name, std::string_view expected) const {
    const std::string_view actual = optional_text(name);
    if (actual != expected) complain(name, fmt::format(R"(is "{:.200}" instead of "{:.200}")", actual, expected));
}

void Reader::expect_nothing_else() const {
    if (const Node* unread = first_unread(*node_)) complain(unread->name, "is unexpected or repeated");
}

std::string_view Reader::scalar(Node::Type type) const {
    if (node_->type != (json_ ? type : Node::Type::text)) complain(node_->name, "has the wrong type");
    return node_->value;
}

std::string_view Reader::own_text() const { return scalar(Node::Type::text); }

int64_t Reader::own_integer() const {
    const std::optional<int64_t> value = to_integer(own_text());
    if (!value || *value < 0) complain(node_->name, fmt::format("is {:.40} instead of a whole number", node_->value));
    return value.value_or(0);
}

std::optional<Reader> Reader::find(std::string_view name) const {
    const auto found = std::ranges::find(node_->children, name, &Node::name);
    return found == node_->children.end() ? std::nullopt : std::optional(Reader(*found, json_, *violation_));
}

Reader Reader::member(std::string_view name) const {
    static const Node absent{Node::Type::text};
    if (const std::optional<Reader> found = find(name)) return *found;
    complain(name, "is missing");
    return {absent, json_, *violation_};
}

std::string_view Reader::optional_text(std::string_view name) const {
    const std::optional<Reader> found = find(name);
    if (found && found->own_text().empty()) complain(name, "is empty");
    return found ? found->own_text() : std::string_view();
}

int64_t Reader::number(std::string_view name) const {
    const std::optional<int64_t> value = to_integer(member(name).scalar(Node::Type::number));
    if (!value || *value < 0) complain(name, "is no whole number");
    return value.value_or(0);
}

bool Reader::flag(std::string_view name) const {
    const std::string_view value = member(name).scalar(Node::Type::flag);
    if (value != "true" && value != "false") complain(name, "is neither true nor false");
    return value == "true";
}

std::vector<Reader> Reader::children(std::string_view json_name, Node::Type type) const {
    std::vector<Reader> items;
    const std::optional<Reader> found = find(json_name);
    if (!found) return items;
    if (found->node_->type != type) complain(json_name, "has the wrong type");
    for (const Node& child : found->node_->children) items.emplace_back(child, json_, *violation_);
    return items;
}

std::vector<Reader> Reader::list(std::string_view json_name, std::string_view xml_item) const {
    if (json_) return children(json_name, Node::Type::list);
    std::vector<Reader> items;
    for (const Node& child : node_->children) {
        if (child.name == xml_item) items.emplace_back(child, json_, *violation_);
    }
    return items;
}

std::map<std::string_view, Reader> Reader::map(std::string_view json_name, std::string_view xml_item,
                                               std::string_view xml_key) const {
    std::map<std::string_view, Reader> pairs;
    for (const Reader& item : json_ ? children(json_name, Node::Type::object) : list(json_name, xml_item)) {
        const std::string_view key = json_ ? std::string_view(item.node_->name) : item.text(xml_key);
        if (!pairs.emplace(key, json_ ? item : item.member("Value")).second) complain(key, "is repeated");
    }
    return pairs;
}

}  // namespace quern::harness::aws
