#include "system/sqs/parameters.h"

#include <fmt/format.h>
#include <rapidjson/error/en.h>

#include <cstring>

#include "system/base/byte_runs.h"
#include "system/base/telemetry/log.h"
#include "system/sqs/json_reader.h"

namespace quern::sqs {

// UTF-8 whose strings the reader takes in runs of bytes.
struct InRuns : rapidjson::UTF8<> {};

// Text whose strings are decoded in place. It comes from Buffer::adopt_text(), and nobody else has it yet.
struct InPlace : rapidjson::InsituStringStream {
    explicit InPlace(const Buffer& text)
        : GenericInsituStringStream(const_cast<char*>(text.text().data())), end(src_ + text.size()) {}
    char* end;
};

}  // namespace quern::sqs

// The reader finds the start of a number in the original of the stream that it has copied.
template <>
struct rapidjson::StreamTraits<quern::sqs::InPlace> : StreamTraits<InsituStringStream> {};

// The reader calls this for each byte of a string that is no quote, backslash or control character. It takes all such
// bytes behind that one with it. They move only if an escape has come before them.
template <>
struct rapidjson::Transcoder<quern::sqs::InRuns, quern::sqs::InRuns> : Transcoder<UTF8<>, UTF8<>> {
    static bool Transcode(quern::sqs::InPlace& in, quern::sqs::InPlace& out) {
        const auto is_special = [](auto c) { return (c < 0x20) | (c == '"') | (c == '\\'); };
        const size_t size = quern::run_length({in.src_, in.end}, is_special);
        if (out.dst_ != in.src_) std::memmove(out.dst_, in.src_, size);
        in.src_ += size;
        out.dst_ += size;
        return true;
    }
};

namespace quern::sqs {

namespace {

constexpr std::string_view too_many = "The request has too many parameters, or they are nested too deeply.";

std::string given_twice(std::string_view name) {
    return fmt::format("The parameter {} is given twice.", printable(name));
}

// Builds the tree from the events of the JSON reader, which dictates these names.
class TreeBuilder : public rapidjson::BaseReaderHandler<rapidjson::UTF8<>, TreeBuilder> {
public:
    explicit TreeBuilder(Buffer source) : source_(std::move(source)) {}

    bool Null() { return !open_.empty() && counted(); }
    bool Bool(bool value) { return add_text(Buffer::copy_of(value ? "true" : "false")); }
    bool String(const char* text, rapidjson::SizeType size, bool) {
        return add_text(source_.slice(text - source_.text().data(), size));
    }
    bool Key(const char* text, rapidjson::SizeType size, bool) {
        key_ = {text, size};
        return true;
    }
    bool StartObject() { return open(open_.empty() ? &root : add(), false); }
    bool StartArray() { return open(add(), true); }
    bool EndObject(rapidjson::SizeType) { return close(); }
    bool EndArray(rapidjson::SizeType) { return close(); }

    Parameter root;
    std::string complaint;  // empty: the value is no object

private:
    struct Open {
        Parameter* parameter;
        bool list;
    };

    bool counted() {
        if (++values_ <= parameter_values_max && open_.size() <= parameter_depth_max) return true;
        complaint = too_many;
        return false;
    }
    // Returns null if the value is refused.
    Parameter* add() {
        if (open_.empty() || !counted()) return nullptr;
        auto& members = open_.back().parameter->members;
        const auto [place, added] =
            members.try_emplace(open_.back().list ? std::to_string(members.size() + 1) : std::string(key_));
        if (!added) complaint = given_twice(key_);
        return added ? &place->second : nullptr;
    }
    bool add_text(Buffer text) {
        Parameter* parameter = add();
        if (parameter != nullptr) parameter->text = std::move(text);
        return parameter != nullptr;
    }
    bool open(Parameter* parameter, bool list) {
        open_.push_back({parameter, list});
        return parameter != nullptr;
    }
    bool close() {
        open_.pop_back();
        return true;
    }

    const Buffer source_;
    std::vector<Open> open_;
    std::string_view key_;
    size_t values_ = 0;
};

}  // namespace

Checked<Parameter> parse_json(std::string body) {
    if (body.empty()) return Parameter{};
    const Buffer source = Buffer::adopt_text(std::move(body));
    InPlace stream(source);
    TreeBuilder builder(source);
    constexpr unsigned flags =
        rapidjson::kParseInsituFlag | rapidjson::kParseIterativeFlag | rapidjson::kParseNumbersAsStringsFlag;
    rapidjson::CrtAllocator allocator;
    rapidjson::GenericReader<InRuns, rapidjson::UTF8<>> reader(&allocator);
    const rapidjson::ParseResult parsed = reader.Parse<flags>(stream, builder);
    if (parsed.Code() == rapidjson::kParseErrorTermination) {
        return refuse(FaultKind::serialization,
                      builder.complaint.empty() ? "The body must be a JSON object." : builder.complaint);
    }
    if (parsed && stream.Tell() == source.size()) return std::move(builder.root);
    return refuse(FaultKind::serialization,
                  fmt::format("The body is not JSON, at byte {}. {}", stream.Tell(),
                              parsed ? "This is a zero." : rapidjson::GetParseError_En(parsed.Code())));
}

Checked<Parameter> arrange_fields(Fields fields) {
    Parameter root;
    size_t values = 0;
    for (auto& [name, value] : fields) {
        Parameter* parameter = &root;
        for (size_t at = 0, depth = 1; at <= name.size(); ++depth) {
            const size_t dot = std::min(name.find('.', at), name.size());
            const auto [place, added] = parameter->members.try_emplace(name.substr(at, dot - at));
            values += added ? 1 : 0;
            if (depth > parameter_depth_max || values > parameter_values_max) {
                return refuse(FaultKind::malformed_query_string, std::string(too_many));
            }
            parameter = &place->second;
            at = dot + 1;
        }
        if (parameter->text) return refuse(FaultKind::malformed_query_string, given_twice(name));
        parameter->text = Buffer::adopt_text(std::move(value));
    }
    return root;
}

}  // namespace quern::sqs
