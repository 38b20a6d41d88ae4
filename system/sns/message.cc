#include "system/sns/message.h"

#include <fmt/format.h>

#include "system/base/base64.h"
#include "system/base/telemetry/log.h"
#include "system/sqs/message_attributes.h"
#include "system/topic/json_tree.h"
#include "system/wire/publication.h"

namespace quern::sns {

namespace {

Fault too_long() { return translated(Error(ErrorCode::message_too_large)); }

// MessageStructure=json has a text for each protocol. Members that are no strings do not count, and of two with the
// same name the last does.
Checked<std::string> text_for_queues(std::string_view structure) {
    const Result<topic::JsonTree> tree = topic::JsonTree::parse(structure);
    if (!tree || tree->root().kind != topic::JsonKind::object)
        return tl::unexpected(invalid("Message Structure - JSON message body failed to parse"));
    std::optional<std::string_view> for_all;
    std::optional<std::string_view> for_queues;
    for (const topic::JsonNode* member : tree->root().children()) {
        if (member->kind != topic::JsonKind::string) continue;
        if (member->key == "default") for_all = member->text;
        if (member->key == "sqs") for_queues = member->text;
    }
    if (!for_all) return tl::unexpected(invalid("Message Structure - No default entry in JSON message body"));
    return std::string(for_queues.value_or(*for_all));
}

Checked<std::string> body_in(const sqs::Input& entry) {
    const std::string_view text = entry.text("Message").value_or("");
    if (text.size() > limits::message_bytes_max) return tl::unexpected(too_long());
    const bool is_structure = !text.empty() && entry.text("MessageStructure") == "json";
    Checked<std::string> body = is_structure ? text_for_queues(text) : std::string(text);
    if (body && body->empty()) return tl::unexpected(invalid("Empty message"));
    if (body && !topic::is_utf8(*body)) return tl::unexpected(invalid("Message Reason: it must be UTF-8"));
    return body;
}

// Checks only that the fields fit together. encode_publication() does the rest.
Checked<wire::MessageAttribute> attribute_in(const sqs::Input& fields, std::string_view name, size_t place) {
    const std::optional<std::string_view> type = fields.text("DataType");
    if (!type) {
        const std::string entry = place == 0 ? "" : fmt::format("publishBatchRequestEntries.{}.member.", place);
        return tl::unexpected(fault_with(
            codes::validation_error,
            fmt::format("1 validation error detected: Value null at '{}messageAttributes.{}.member.dataType' failed to "
                        "satisfy constraint: Member must not be null",
                        entry, printable(name))));
    }
    wire::MessageAttribute attribute{std::string(name), std::string(*type), {}};
    const auto wrong = [&attribute](std::string_view why) {
        return tl::unexpected(fault_with(codes::parameter_value_invalid,
                                         fmt::format("The message attribute '{}' with type '{}' must {}.",
                                                     printable(attribute.name), printable(attribute.type), why)));
    };
    const std::optional<std::string_view> text = fields.text("StringValue");
    const std::optional<std::string_view> binary = fields.text("BinaryValue");
    if (!attribute.is_binary()) {
        if (binary && !text) return wrong("use field 'String'");
        attribute.value = text.value_or("");
        return attribute;
    }
    if (text && !binary) return wrong("use field 'Binary'");
    std::optional<std::string> bytes = from_base64(binary.value_or(""));
    if (!bytes) return wrong("be in base64");
    attribute.value = std::move(*bytes);
    return attribute;
}

Checked<wire::AttributeList> attributes_in(const sqs::Input& entry, size_t place) {
    static constexpr sqs::Collection names{
        .json = "MessageAttributes", .item = "entry", .key = "Name", .wrapped = true};
    wire::AttributeList list;
    for (const auto& [name, fields] : entry.map(names)) {
        Checked<wire::MessageAttribute> attribute = attribute_in(fields, name, place);
        if (!attribute) return tl::unexpected(std::move(attribute.error()));
        list.push_back(std::move(*attribute));
    }
    return list;
}

std::string subject_in(const sqs::Input& entry) {
    const std::optional<std::string_view> subject = entry.text("Subject");
    if (!subject) return {};
    if (!subject->empty() && wire::encode_publication({std::string(*subject)})) return std::string(*subject);
    entry.complain(invalid("Subject"));
    return {};
}

queue::Label label_in(const sqs::Input& entry, bool is_fifo) {
    const auto id = [&entry](std::string_view name) {
        const std::optional<std::string_view> given = entry.text(name);
        if (!given || queue::is_label_id(*given)) return given.value_or("");
        entry.complain(invalid(fmt::format(
            "The {} parameter can only include alphanumeric and punctuation characters. 1 to 128 in length.", name)));
        return std::string_view();
    };
    if (!is_fifo && entry.text("MessageDeduplicationId")) {
        entry.complain(
            invalid("MessageDeduplicationId Reason: The request includes MessageDeduplicationId parameter "
                    "that is not valid for this topic type"));
    }
    return {.group = id("MessageGroupId"), .deduplication = id("MessageDeduplicationId")};
}

// Appends subject and attributes to the body. Tracers add their header to every request, so it is dropped if the message
// would not fit with it.
std::optional<Fault> add_publication(wire::Publication publication, const sqs::Caller& caller, Message& message) {
    message.counted_bytes += wire::counted_bytes(publication);
    Result<std::string> bytes = wire::encode_publication(std::move(publication));
    if (!bytes && bytes.error().code == ErrorCode::message_too_large) return too_long();
    if (!bytes) return fault_with(codes::parameter_value_invalid, printable(bytes.error().detail, 1000));
    message.content += *bytes;
    std::string trace;
    wire::encode({{}, sqs::trace_attributes(caller.trace)}, trace);
    if (message.content.size() + trace.size() <= limits::message_bytes_max) message.content += trace;
    return std::nullopt;
}

}  // namespace

Message message_in(const sqs::Input& entry, size_t place, const sqs::Caller& caller, std::string_view topic) {
    Message message;
    wire::Publication publication{subject_in(entry)};
    Checked<std::string> body = body_in(entry);
    if (!body) entry.complain(std::move(body.error()));
    message.content = std::move(body).value_or("");
    message.body_bytes = static_cast<uint32_t>(message.content.size());
    message.counted_bytes = entry.text("Message").value_or("").size();

    if (Checked<wire::AttributeList> attributes = attributes_in(entry, place)) {
        publication.attributes.user = std::move(*attributes);
        message.fault_of_batch = add_publication(std::move(publication), caller, message);
    } else {
        message.fault_of_batch = std::move(attributes.error());
    }

    const bool is_fifo = metadata::is_fifo_name(topic);
    if (is_fifo && !entry.text("MessageGroupId") && !message.fault_of_batch)
        message.fault_of_batch = invalid("The MessageGroupId parameter is required for FIFO topics");
    queue::Label label = label_in(entry, is_fifo);
    if (sqs::is_foreign(topic)) label.sender = caller.account;
    message.has_deduplication_id = !label.deduplication.empty();
    message.label_bytes = queue::append_label(label, message.content);
    return message;
}

}  // namespace quern::sns
