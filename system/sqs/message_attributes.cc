#include "system/sqs/message_attributes.h"

#include <fmt/format.h>

#include "system/base/base64.h"
#include "system/base/telemetry/log.h"
#include "system/sqs/digest.h"

namespace quern::sqs {

namespace {

constexpr size_t trace_bytes_max = 256;
constexpr Collection user_attributes{"MessageAttributes", "MessageAttribute", "Name"};
constexpr Collection system_attributes{"MessageSystemAttributes", "MessageSystemAttribute", "Name"};

AttributeList read_list(const Input& input, bool of_system) {
    const std::map<std::string_view, Input> given = input.map(of_system ? system_attributes : user_attributes);
    if (given.size() > wire::message_attributes_max) {
        input.complain({FaultKind::invalid_parameter_value,
                        fmt::format("Number of message attributes [{}] exceeds the allowed maximum [{}].", given.size(),
                                    wire::message_attributes_max)});
        return {};
    }
    AttributeList list;
    for (const auto& [name, fields] : given) {
        MessageAttribute attribute{std::string(name), std::string(fields.text("DataType").value_or("")), {}};
        if (attribute.is_binary()) {
            std::optional<std::string> bytes = from_base64(fields.text("BinaryValue").value_or(""));
            if (!bytes) input.complain(invalid_value("BinaryValue", *fields.text("BinaryValue"), "Must be base64."));
            attribute.value = std::move(bytes).value_or("");
        } else {
            attribute.value = fields.text("StringValue").value_or("");
        }
        if (const std::string_view flaw = flaw_of(attribute, of_system); !flaw.empty()) {
            input.complain({FaultKind::invalid_parameter_value,
                            fmt::format(fmt::runtime(flaw), printable(name), printable(attribute.type))});
        }
        list.push_back(std::move(attribute));
    }
    return list;
}

}  // namespace

MessageAttributes read_message_attributes(const Input& input) {
    return {read_list(input, false), read_list(input, true)};
}

AttributeList trace_attributes(const std::string& header) {
    if (header.empty() || header.size() > trace_bytes_max || !is_text(header)) return {};
    return {{"AWSTraceHeader", "String", header}};
}

std::string md5_of(const AttributeList& attributes) {
    std::string bytes;
    const auto add = [&](const std::string& text) {
        for (const int shift : {24, 16, 8, 0}) bytes += static_cast<char>(text.size() >> shift & 0xff);
        bytes += text;
    };
    for (const MessageAttribute& one : attributes) {
        add(one.name);
        add(one.type);
        bytes += one.is_binary() ? '\2' : '\1';
        add(one.value);
    }
    return md5_hex(bytes);
}

void write(const AttributeList& attributes, Output& output) {
    if (attributes.empty()) return;
    output.text("MD5OfMessageAttributes", md5_of(attributes));
    output.begin(user_attributes);
    for (const MessageAttribute& one : attributes) {
        output.begin_item(one.name);
        one.is_binary() ? output.text("BinaryValue", to_base64(one.value)) : output.text("StringValue", one.value);
        output.text("DataType", one.type);
        output.end();
    }
    output.end();
}

}  // namespace quern::sqs
