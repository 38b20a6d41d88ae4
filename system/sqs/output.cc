#include "system/sqs/output.h"

#include <algorithm>
#include <array>
#include <utility>

#include "system/base/buffer.h"
#include "system/base/byte_runs.h"

namespace quern::sqs {

namespace {

constexpr size_t usual_bytes = 255;  // the answer to a send fits

// What stands for each byte, padded so that it is copied in one step. A body may consist of nothing but escapes.
struct Escape {
    std::array<char, 7> text{};
    uint8_t size = 1;
};
using Escapes = std::array<Escape, 256>;

constexpr Escapes escapes(std::initializer_list<std::pair<char, std::string_view>> special) {
    Escapes all;
    for (size_t byte = 0; byte < all.size(); ++byte) all[byte].text[0] = static_cast<char>(byte);
    for (const auto& [c, text] : special) {
        std::copy(text.begin(), text.end(), all[static_cast<uint8_t>(c)].text.begin());
        all[static_cast<uint8_t>(c)].size = static_cast<uint8_t>(text.size());
    }
    return all;
}

// No other control characters are text. A parser of XML would make a line feed of a carriage return.
constexpr Escapes json_escapes = escapes({{'"', "\\\""}, {'\\', "\\\\"}, {'\n', "\\n"}, {'\r', "\\r"}, {'\t', "\\t"}});
constexpr Escapes xml_escapes = escapes({{'&', "&amp;"}, {'<', "&lt;"}, {'>', "&gt;"}, {'\r', "&#xD;"}});

}  // namespace

// Where one byte needs an escape, more tend to follow. So the stretch behind it goes through the table, without branches.
void Output::escaped(std::string_view value) {
    constexpr size_t stretch_bytes = 256;
    const auto in_json = [](auto c) { return (c < 0x20) | (c == '"') | (c == '\\'); };
    const auto in_xml = [](auto c) { return (c == '\r') | (c == '&') | (c == '<') | (c == '>'); };
    const Escapes& table = json_ ? json_escapes : xml_escapes;
    if (json_) text_ += '"';
    while (!value.empty()) {
        const size_t plain = json_ ? run_length(value, in_json) : run_length(value, in_xml);
        text_ += value.substr(0, plain);
        if (plain == value.size()) break;
        const std::string_view stretch = value.substr(plain, stretch_bytes);
        std::array<char, stretch_bytes * sizeof(Escape)> replaced;
        char* next = replaced.data();
        for (const uint8_t byte : as_bytes(stretch)) {
            std::memcpy(next, &table[byte], sizeof(Escape));
            next += table[byte].size;
        }
        text_.append(replaced.data(), static_cast<size_t>(next - replaced.data()));
        value.remove_prefix(plain + stretch.size());
    }
    if (json_) text_ += '"';
}

// Begins a member, or an item of a list if there is no name.
void Output::json_name(std::string_view name) {
    if (text_.empty()) {
        text_.reserve(usual_bytes);
        text_ += '{';
    }
    if (text_.back() != '{' && text_.back() != '[') text_ += ',';
    if (name.empty()) return;
    text_ += '"';
    text_.append(name).append("\":", 2);
}

void Output::text(std::string_view name, std::string_view value) {
    json_ ? json_name(name) : void(text_.append("<").append(name).append(">"));
    escaped(value);
    if (!json_) text_.append("</").append(name).append(">");
}

void Output::flag(std::string_view name, bool value) {
    if (!json_) return text(name, value ? "true" : "false");
    json_name(name);
    text_ += value ? "true" : "false";
}

void Output::number(std::string_view name, uint64_t value) {
    if (!json_) return text(name, std::to_string(value));
    json_name(name);
    text_ += std::to_string(value);
}

void Output::begin(const Collection& names) {
    open_.push_back({&names, false});
    if (!json_ && names.wrapped) text_.append("<").append(names.json).append(">");
    if (!json_) return;
    json_name(item_names_ ? names.item : pairs_ && !names.query_json.empty() ? names.query_json : names.json);
    text_ += pairs_ || names.key.empty() ? '[' : '{';
}

void Output::open_item(std::string_view key) {
    const Collection& names = *open_.back().names;
    QUERN_ASSERT(key.empty() == names.key.empty());
    if (pairs_ && !key.empty()) {
        json_name({});
        text_ += '{';
        text(names.key, key);
        return json_name(names.value);
    }
    if (json_) {
        json_name({});
        if (key.empty()) return;
        escaped(key);
        text_ += ':';
        return;
    }
    text_.append("<").append(names.item).append(">");
    if (key.empty()) return;
    text(names.key, key);
    text_.append("<").append(names.value).append(">");
}

void Output::close_item() {
    const Collection& names = *open_.back().names;
    if (pairs_ && !names.key.empty()) text_ += '}';
    if (json_) return;
    if (!names.key.empty()) text_.append("</").append(names.value).append(">");
    text_.append("</").append(names.item).append(">");
}

void Output::item(std::string_view value, std::string_view key) {
    open_item(key);
    escaped(value);
    close_item();
}

void Output::begin_item(std::string_view key) {
    open_item(key);
    if (json_) text_ += '{';
    open_.push_back({open_.back().names, true});
}

void Output::end() {
    const Open last = open_.back();
    if (json_) text_ += last.item || (!pairs_ && !last.names->key.empty()) ? '}' : ']';
    if (last.item) close_item();
    if (!last.item && !json_ && last.names->wrapped) text_.append("</").append(last.names->json).append(">");
    open_.pop_back();
}

std::string Output::take() {
    QUERN_ASSERT(open_.empty());
    if (json_) text_ += text_.empty() ? "{}" : "}";
    return std::exchange(text_, {});
}

}  // namespace quern::sqs
