#include "system/topic/json_tree.h"

#include <fmt/format.h>

#include <utility>

#include "system/base/byte_runs.h"
#include "system/sqs/json_reader.h"
#include "system/topic/value_set.h"

// These come after json_reader.h, which must be the first to include the library.
#include <rapidjson/error/en.h>
#include <rapidjson/memorystream.h>

namespace quern::topic {

namespace {

class TreeBuilder : public rapidjson::BaseReaderHandler<rapidjson::UTF8<>, TreeBuilder> {
public:
    explicit TreeBuilder(std::vector<JsonNode>& nodes) : nodes_(nodes) {}

    bool Null() { return add(JsonKind::null, "null"); }
    bool Bool(bool value) { return add(JsonKind::boolean, value ? "true" : "false"); }
    bool RawNumber(const char* text, rapidjson::SizeType size, bool) { return add(JsonKind::number, {text, size}); }
    bool String(const char* text, rapidjson::SizeType size, bool) { return add(JsonKind::string, {text, size}); }
    bool Key(const char* text, rapidjson::SizeType size, bool) {
        key_ = {text, size};
        return true;
    }
    bool StartObject() { return open(JsonKind::object, "{"); }
    bool StartArray() { return open(JsonKind::array, "["); }
    bool EndObject(rapidjson::SizeType) { return close(); }
    bool EndArray(rapidjson::SizeType) { return close(); }

private:
    bool add(JsonKind kind, std::string_view text) {
        nodes_.push_back({std::exchange(key_, {}), text, 1, kind});
        return true;
    }
    bool open(JsonKind kind, std::string_view text) {
        open_.push_back(nodes_.size());
        return add(kind, text);
    }
    bool close() {
        nodes_[open_.back()].nodes = static_cast<uint32_t>(nodes_.size() - open_.back());
        open_.pop_back();
        return true;
    }

    std::vector<JsonNode>& nodes_;
    std::vector<size_t> open_;
    std::string_view key_;
};

// True if the text begins with a \u escape for a surrogate whose second digit is one of `digits`.
bool starts_with_surrogate(std::string_view text, std::string_view digits) {
    return text.size() >= 6 && (text.starts_with("\\ud") || text.starts_with("\\uD")) &&
           digits.find(text[3]) != std::string_view::npos;
}

// The reader refuses two things that JSON allows: half of a surrogate pair, as in text that was cut inside an emoji, and
// a number beyond the range of a double. This replaces both by what filters take for the same.
std::string within_readers_range(std::string_view text) {
    constexpr size_t short_number_bytes = 4;
    std::string readable;
    for (bool in_string = false; !text.empty();) {
        size_t size = 1;
        if (in_string && starts_with_surrogate(text, "89abAB") && !starts_with_surrogate(text.substr(6), "cdefCDEF")) {
            readable += "\\ufffd";
            text.remove_prefix(6);
            continue;
        }
        if (in_string && text[0] == '\\') size = std::min<size_t>(2, text.size());
        if (text[0] == '"') in_string = !in_string;
        const bool is_number = !in_string && text[0] >= '0' && text[0] <= '9';
        if (is_number) size = std::min(text.find_first_not_of("0123456789.eE+-"), text.size());
        const std::string_view token = text.substr(0, size);
        readable +=
            is_number && size > short_number_bytes ? fmt::format("{}e-5", to_decimal(token)) : std::string(token);
        text.remove_prefix(size);
    }
    return readable;
}

}  // namespace

std::vector<const JsonNode*> JsonNode::children() const {
    std::vector<const JsonNode*> all;
    for (const JsonNode* child = first(); child != next(); child = child->next()) all.push_back(child);
    return all;
}

Result<JsonTree> JsonTree::parse(std::string_view text) {
    // The reader would take a zero byte for the end.
    if (text.find('\0') != std::string_view::npos || !is_utf8(text)) {
        return fail(ErrorCode::invalid_argument, "It is not UTF-8 text.");
    }
    JsonTree tree;
    const auto read = [&tree](std::string_view json) {
        tree.nodes_.clear();
        tree.text_.assign(json.size() + 1, '\0');
        json.copy(tree.text_.data(), json.size());
        constexpr unsigned flags =
            rapidjson::kParseInsituFlag | rapidjson::kParseIterativeFlag | rapidjson::kParseNumbersAsStringsFlag;
        rapidjson::InsituStringStream stream(tree.text_.data());
        TreeBuilder builder(tree.nodes_);
        return rapidjson::Reader().Parse<flags>(stream, builder);
    };
    rapidjson::ParseResult result = read(text);
    if (result.Code() == rapidjson::kParseErrorStringUnicodeSurrogateInvalid ||
        result.Code() == rapidjson::kParseErrorNumberTooBig) {
        result = read(within_readers_range(text));
    }
    if (result.IsError()) {
        return fail(ErrorCode::invalid_argument,
                    fmt::format("At byte {}: {}", result.Offset(), rapidjson::GetParseError_En(result.Code())));
    }
    return tree;
}

bool is_utf8(std::string_view bytes) {
    for (;;) {
        bytes.remove_prefix(run_length(bytes, [](auto c) { return c >= 0x80; }));
        if (bytes.empty()) return true;
        rapidjson::MemoryStream stream(bytes.data(), bytes.size());
        unsigned character = 0;
        if (!rapidjson::UTF8<>::Decode(stream, &character)) return false;
        bytes.remove_prefix(stream.Tell());
    }
}

void append_quoted(std::string_view text, std::string& json) {
    constexpr std::string_view abbreviated = "\"\\\b\f\n\r\t";
    constexpr std::string_view abbreviations = "\"\\bfnrt";
    const auto is_special = [](auto c) { return (c < 0x20) | (c == '"') | (c == '\\') | (c == 0xef); };
    json += '"';
    for (;;) {
        const size_t plain = run_length(text, is_special);
        json += text.substr(0, plain);
        text.remove_prefix(plain);
        if (text.empty()) break;
        const char c = text.front();
        // XML has no U+FFFE and U+FFFF.
        const bool is_noncharacter = text.starts_with("\xef\xbf\xbe") || text.starts_with("\xef\xbf\xbf");
        if (is_noncharacter) {
            json += text[2] == '\xbe' ? "\\ufffe" : "\\uffff";
        } else if (c == '\xef') {
            json += c;
        } else if (const size_t place = abbreviated.find(c); place != std::string_view::npos) {
            json += {'\\', abbreviations[place]};
        } else {
            json += {'\\', 'u', '0', '0', "01"[c >> 4], "0123456789abcdef"[c & 15]};
        }
        text.remove_prefix(is_noncharacter ? 3 : 1);
    }
    json += '"';
}

}  // namespace quern::topic
