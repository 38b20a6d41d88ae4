#include "harness/workload/sqs/document.h"

#include <expat.h>

#include <algorithm>
#include <array>
#include <memory>

#include "harness/workload/sqs/encoding.h"

// RapidJSON 1.1.0 adds to the null pointer of an empty stack, which clang's sanitizer reports.
#ifdef __clang__
#pragma clang attribute push(__attribute__((no_sanitize("pointer-overflow"))), apply_to = function)
#endif
#include <rapidjson/memorystream.h>
#include <rapidjson/reader.h>
#include <rapidjson/stringbuffer.h>
#include <rapidjson/writer.h>
#ifdef __clang__
#pragma clang attribute pop
#endif

namespace quern::harness::aws {

namespace {

using Type = Node::Type;

// RapidJSON dictates the names of the methods.
class JsonEvents : public rapidjson::BaseReaderHandler<rapidjson::UTF8<>, JsonEvents> {
public:
    explicit JsonEvents(Node& document) : open_{&document} {}

    bool Null() { return false; }
    bool Bool(bool value) { return add(Type::flag, value ? "true" : "false"); }
    bool RawNumber(const char* text, rapidjson::SizeType size, bool) { return add(Type::number, {text, size}); }
    bool String(const char* text, rapidjson::SizeType size, bool) { return add(Type::text, {text, size}); }
    bool Key(const char* text, rapidjson::SizeType size, bool) {
        key_.assign(text, size);
        return true;
    }
    bool StartObject() { return add(Type::object, {}); }
    bool StartArray() { return add(Type::list, {}); }
    bool EndObject(rapidjson::SizeType) { return close(); }
    bool EndArray(rapidjson::SizeType) { return close(); }

private:
    bool add(Type type, std::string_view value) {
        Node& node = open_.back()->add(type, std::exchange(key_, {}), value);
        if (!node.is_scalar()) open_.push_back(&node);
        return true;
    }
    bool close() {
        open_.pop_back();
        return true;
    }

    std::vector<Node*> open_;
    std::string key_;
};

struct XmlEvents {
    std::vector<Node*> open;
    bool has_mixed_content = false;

    static void on_start(void* data, const char* name, const char** attributes) {
        std::vector<Node*>& open = static_cast<XmlEvents*>(data)->open;
        open.back()->type = Type::object;
        open.push_back(&open.back()->add(Type::text, name));
        for (; *attributes != nullptr; attributes += 2)
            open.back()->add_text('@' + std::string(attributes[0]), attributes[1]);
    }
    static void on_end(void* data, const char*) {
        XmlEvents& self = *static_cast<XmlEvents*>(data);
        self.has_mixed_content |= !self.open.back()->is_scalar() && !self.open.back()->value.empty();
        self.open.pop_back();
    }
    static void on_text(void* data, const char* text, int size) {
        static_cast<XmlEvents*>(data)->open.back()->value.append(text, static_cast<size_t>(size));
    }
};

void write_json(const Node& node, rapidjson::Writer<rapidjson::StringBuffer>& out) {
    const auto size = [](const std::string& text) { return static_cast<rapidjson::SizeType>(text.size()); };
    if (node.type == Type::text) {
        out.String(node.value.data(), size(node.value));
    } else if (node.is_scalar()) {
        out.RawValue(node.value.data(), node.value.size(), rapidjson::kNumberType);
    } else {
        const bool is_list = node.type == Type::list;
        is_list ? out.StartArray() : out.StartObject();
        for (const Node& child : node.children) {
            if (!is_list) out.Key(child.name.data(), size(child.name));
            write_json(child, out);
        }
        is_list ? out.EndArray() : out.EndObject();
    }
}

// How the Query protocol writes a list, or a map with its key.
struct FormCollection {
    std::string_view json;
    std::string_view item;
    std::string_view key{};
};
constexpr auto form_collections = std::to_array<FormCollection>({
    {"AWSAccountIds", "AWSAccountId"},
    {"Actions", "ActionName"},
    {"AttributeNames", "AttributeName"},
    {"Attributes", "Attribute", "Name"},
    {"Entries", "RequestEntry"},  // after the name of the action
    {"MessageAttributeNames", "MessageAttributeName"},
    {"MessageAttributes", "MessageAttribute", "Name"},
    {"MessageSystemAttributeNames", "MessageSystemAttributeName"},
    {"MessageSystemAttributes", "MessageSystemAttribute", "Name"},
    {"TagKeys", "TagKey"},
    {"Tags", "Tag", "Key"},
    {"tags", "Tag", "Key"},
});

void flatten(std::string_view action, const Node& node, const std::string& path, FormFields& fields) {
    if (node.is_scalar()) fields.emplace_back(path, percent_encoded(node.value));
    const std::string prefix = path.empty() || node.children.empty() ? "" : path + '.';
    for (const Node& child : node.children) {
        const auto* collection = std::ranges::find(form_collections, child.name, &FormCollection::json);
        if (collection == form_collections.end()) {
            flatten(action, child, prefix + (child.name.empty() ? "1" : child.name), fields);
            continue;
        }
        const std::string items = std::string(child.name == "Entries" ? action : prefix).append(collection->item);
        for (size_t i = 0; i < child.children.size(); ++i) {
            std::string item = (items + '.').append(std::to_string(i + 1));
            if (!collection->key.empty()) {
                fields.emplace_back((item + '.').append(collection->key), percent_encoded(child.children[i].name));
                item += ".Value";
            }
            flatten(action, child.children[i], item, fields);
        }
    }
}

}  // namespace

Node& Node::add(Type child_type, std::string_view child_name, std::string_view child_value) {
    if (children.empty()) children.reserve(4);
    return children.emplace_back(Node{child_type, std::string(child_name), std::string(child_value)});
}

Node& Node::add_text(std::string_view child_name, std::string_view text) {
    add(Type::text, child_name, text);
    return *this;
}

Node& Node::add_number(std::string_view child_name, int64_t number) {
    add(Type::number, child_name, std::to_string(number));
    return *this;
}

std::optional<Node> from_json(std::string_view text) {
    Node document;
    JsonEvents events(document);
    rapidjson::MemoryStream stream(text.data(), text.size());
    constexpr unsigned flags = rapidjson::kParseNumbersAsStringsFlag | rapidjson::kParseValidateEncodingFlag;
    if (!rapidjson::Reader().Parse<flags>(stream, events) || stream.Tell() != text.size()) return std::nullopt;
    return std::move(document.children.front());
}

std::optional<Node> from_xml(std::string_view text) {
    Node document;
    XmlEvents events{{&document}};
    const std::unique_ptr<XML_ParserStruct, void (*)(XML_Parser)> parser(XML_ParserCreate("UTF-8"), XML_ParserFree);
    XML_SetHashSalt(parser.get(), 1);  // or expat would ask the kernel for one
    XML_SetUserData(parser.get(), &events);
    XML_SetElementHandler(parser.get(), XmlEvents::on_start, XmlEvents::on_end);
    XML_SetCharacterDataHandler(parser.get(), XmlEvents::on_text);
    const XML_Status status = XML_Parse(parser.get(), text.data(), static_cast<int>(text.size()), XML_TRUE);
    if (status != XML_STATUS_OK || events.has_mixed_content) return std::nullopt;
    return std::move(document.children.front());
}

std::string to_json(const Node& root) {
    rapidjson::StringBuffer buffer;
    rapidjson::Writer<rapidjson::StringBuffer> out(buffer);
    write_json(root, out);
    return {buffer.GetString(), buffer.GetSize()};
}

FormFields to_form(std::string_view action, const Node& root) {
    FormFields fields;
    flatten(action, root, {}, fields);
    return fields;
}

}  // namespace quern::harness::aws
