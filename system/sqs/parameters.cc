#include "system/sqs/parameters.h"

#include <fmt/format.h>
#include <rapidjson/error/en.h>
#include <rapidjson/memorystream.h>

#include <cstring>

#include "system/base/byte_runs.h"
#include "system/base/telemetry/log.h"
#include "system/sqs/json_reader.h"

namespace quern::sqs {

// UTF-8 whose strings the reader copies in runs of bytes.
struct InRuns : rapidjson::UTF8<> {};

}  // namespace quern::sqs

// The reader calls this for each byte of a string that is no quote, backslash or control character. It takes all such
// bytes behind that one with it.
template <>
struct rapidjson::Transcoder<quern::sqs::InRuns, rapidjson::UTF8<>> : Transcoder<UTF8<>, UTF8<>> {
    template <typename Output>
    static bool Transcode(MemoryStream& in, Output& out) {
        const auto is_special = [](auto c) { return (c < 0x20) | (c == '"') | (c == '\\'); };
        const char* end = in.src_ + quern::run_length({in.src_, in.end_}, is_special);
        const auto size = static_cast<SizeType>(end - in.src_);
        std::memcpy(out.Push(size), std::exchange(in.src_, end), size);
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
    bool Null() { return !open_.empty() && counted(); }
    bool Bool(bool value) { return add_text(value ? "true" : "false"); }
    bool String(const char* text, rapidjson::SizeType size, bool) { return add_text({text, size}); }
    bool Key(const char* text, rapidjson::SizeType size, bool) {
        key_.assign(text, size);
        return true;
    }
    bool StartObject() { return open(open_.empty() ? &root : add(), false); }
    bool StartArray() { return open(add(), true); }
    bool EndObject(rapidjson::SizeType) { return close(); }
    bool EndArray(rapidjson::SizeType) { return close(); }

    Parameter root;
    std::string complaint = "The body must be a JSON object.";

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
        const auto [place, added] = members.try_emplace(open_.back().list ? std::to_string(members.size() + 1) : key_);
        if (!added) complaint = given_twice(key_);
        return added ? &place->second : nullptr;
    }
    bool add_text(std::string_view text) {
        Parameter* parameter = add();
        if (parameter != nullptr) parameter->text = text;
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

    std::vector<Open> open_;
    std::string key_;
    size_t values_ = 0;
};

}  // namespace

Checked<Parameter> parse_json(std::string_view body) {
    if (body.empty()) return Parameter{};
    TreeBuilder builder;
    rapidjson::MemoryStream stream(body.data(), body.size());
    constexpr unsigned flags = rapidjson::kParseIterativeFlag | rapidjson::kParseNumbersAsStringsFlag;
    constexpr size_t stack_bytes = 4096;  // at first
    rapidjson::CrtAllocator allocator;
    rapidjson::GenericReader<InRuns, rapidjson::UTF8<>> reader(&allocator, stack_bytes);
    const rapidjson::ParseResult parsed = reader.Parse<flags>(stream, builder);
    if (parsed.Code() == rapidjson::kParseErrorTermination) return refuse(FaultKind::serialization, builder.complaint);
    if (parsed && stream.Tell() == body.size()) return std::move(builder.root);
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
        parameter->text = std::move(value);
    }
    return root;
}

}  // namespace quern::sqs
