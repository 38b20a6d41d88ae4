// Reads a response strictly. Whatever is missing, repeated or of the wrong type is noted, and reading goes on with an
// empty value. The first violation counts. A Reader is a view: the tree and the violation must outlive it.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "harness/workload/sqs/document.h"

namespace quern::harness::aws {

class Reader {
public:
    Reader(const Node& node, bool json, std::string& violation);

    // Notes `violation` unless the condition holds, and returns the condition.
    bool expect(bool condition, std::string_view violation) const;
    // Notes a violation unless the member has this text. An empty text means that the member must be absent.
    void expect_text(std::string_view name, std::string_view expected) const;
    // Notes the first member, at any depth, that nobody has read.
    void expect_nothing_else() const;
    // Returns a reader of another JSON document, whose violations go to the same place.
    Reader nested(const Node& document) const { return {document, true, *violation_}; }

    std::string_view own_text() const;
    int64_t own_integer() const;  // which is written as a text
    std::optional<Reader> find(std::string_view name) const;
    Reader member(std::string_view name) const;
    std::string_view text(std::string_view name) const { return member(name).own_text(); }
    // Returns an empty text if the member is absent. One that is present may not be empty.
    std::string_view optional_text(std::string_view name) const;
    int64_t number(std::string_view name) const;
    bool flag(std::string_view name) const;

    // JSON has one member for a collection, and XML an element for each item. A missing collection is empty.
    std::vector<Reader> list(std::string_view json_name, std::string_view xml_item) const;
    std::map<std::string_view, Reader> map(std::string_view json_name, std::string_view xml_item,
                                           std::string_view xml_key) const;
    bool is_empty() const { return node_->children.empty(); }
    bool is_list() const { return node_->type == Node::Type::list; }

private:
    void complain(std::string_view name, std::string_view problem) const;
    std::string_view scalar(Node::Type type) const;
    std::vector<Reader> children(std::string_view json_name, Node::Type type) const;

    const Node* node_;
    bool json_;
    std::string* violation_;
};

}  // namespace quern::harness::aws
