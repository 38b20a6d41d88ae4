// ReceiveMessage: which attributes it asks for, and how its messages become native ones.
#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "harness/workload/sqs/api_call.h"
#include "harness/workload/sqs/encoding.h"
#include "system/wire/characters.h"

namespace quern::harness::aws {

namespace {

constexpr size_t attribute_names_kept = 16;
// The history needs these, so every receive asks for them.
constexpr auto recorded_attributes = std::to_array<std::string_view>(
    {"SentTimestamp", "ApproximateReceiveCount", "ApproximateFirstReceiveTimestamp", "MessageGroupId",
     "MessageDeduplicationId", "DeadLetterQueueSourceArn", "AWSTraceHeader"});

using SystemAttributes = std::map<std::string_view, Reader>;

// Removes an attribute and returns its text, which is empty if the attribute is absent.
std::string_view take_text(SystemAttributes& attributes, std::string_view name) {
    const auto taken = attributes.extract(name);
    if (taken.empty()) return {};
    taken.mapped().expect(!taken.mapped().own_text().empty(), "a system attribute is empty");
    return taken.mapped().own_text();
}

wire::AttributeList read_user_attributes(const Reader& message) {
    wire::AttributeList attributes;
    for (const auto& [name, fields] : message.map("MessageAttributes", "MessageAttribute", "Name")) {
        wire::MessageAttribute one{std::string(name), std::string(fields.text("DataType")), {}};
        one.value = one.is_binary() ? from_base64(fields.text("BinaryValue")).value_or("")
                                    : std::string(fields.text("StringValue"));
        if (message.expect(wire::flaw_of(one, false).empty(), "a message attribute is malformed"))
            attributes.push_back(std::move(one));
    }
    message.expect_text("MD5OfMessageAttributes", attributes.empty() ? "" : md5_hex(attributes));
    return attributes;
}

// A body that is no text comes in base64, with an attribute that says so.
std::string read_body(const Reader& message, wire::AttributeList& attributes) {
    const std::string_view body = message.text("Body");
    message.expect_text("MD5OfBody", md5_hex(body));
    if (std::erase(attributes, wire::MessageAttribute{"Quern.Encoding", "String", "base64"}) == 0)
        return std::string(body);
    std::string bytes = from_base64(body).value_or("");
    message.expect(!wire::is_text(bytes), "a body is marked as base64 without being the encoding of other bytes");
    return bytes;
}

class ReceiveCall final : public ApiCall {
public:
    explicit ReceiveCall(const CallSource& source)
        : session_(source.session),
          receive_(std::get<wire::ReceiveRequest>(source.request.operation)),
          is_fifo_(metadata::is_fifo_name(source.request.queue_name)) {
        request.action = "ReceiveMessage";
        request.queue = source.request.queue_name;
        Node& parameters = request.parameters;
        if (receive_.messages_max > 1 || source.random.chance(1, 2))
            parameters.add_number("MaxNumberOfMessages", receive_.messages_max);
        if (receive_.wait_ms >= 0) parameters.add_number("WaitTimeSeconds", receive_.wait_ms / 1000);
        if (receive_.visibility_ms >= 0) parameters.add_number("VisibilityTimeout", receive_.visibility_ms / 1000);
        if (!receive_.attempt.empty()) parameters.add_text("ReceiveRequestAttemptId", receive_.attempt);
        choose_system_attributes(source.random);
        choose_user_attributes(source.random);
    }

    void on_result(const Reader& result, SqsResult& into) override {
        wire::ReceiveResponse received;
        for (const Reader& message : result.list("Messages", "Message")) {
            const Result<wire::ReceiptBytes> receipt = queue::receipt_from_text(message.text("ReceiptHandle"));
            if (!message.expect(receipt.has_value(), "ReceiptHandle is no receipt")) continue;
            const QueueId queue = peek_receipt(*receipt).queue;
            message.expect(received.messages.empty() || into.response->queue == queue,
                           "the receipts of one response name different queues");
            into.response->queue = queue;
            received.messages.push_back(read_message(message, *receipt));
        }
        result.expect(received.messages.size() <= receive_.messages_max, "there are more messages than were asked for");
        result.expect(!received.messages.empty() || result.is_empty(), "an empty response has a list of messages");
        into.response->body = std::move(received);
    }

    // A message may be missing because it is gone. check_sqs() finds out whether it is.
    bool on_repeated(const wire::Response& first, SqsResult& retry, Duration elapsed) override {
        const auto& again = std::get<wire::ReceiveResponse>(retry.response->body).messages;
        for (const wire::ReceivedMessage& message : std::get<wire::ReceiveResponse>(first.body).messages) {
            if (std::ranges::count(again, message.receipt, &wire::ReceivedMessage::receipt) > 0) continue;
            // With an attempt ID another receive may have the same receipt, and have ended the lease.
            if (receive_.attempt.empty() && elapsed.to_milliseconds() * 2 < receive_.visibility_ms)
                retry.details.withheld = {first.queue, message.seq};
            return false;
        }
        return true;
    }

private:
    // The names go into either of two lists, of which AttributeNames is the older.
    void choose_system_attributes(Prng& random) {
        std::array lists{Node{Node::Type::list, "AttributeNames"},
                         Node{Node::Type::list, "MessageSystemAttributeNames"}};
        const auto add = [&](std::string_view name) { lists[random.below(2)].add_text({}, name); };
        if (random.chance(3, 4)) {
            add("All");
        } else {
            std::ranges::for_each(recorded_attributes, add);
            wants_sender_ = random.chance(1, 2);
            wants_sequence_number_ = random.chance(1, 2);
            if (wants_sender_) add("SenderId");
            if (wants_sequence_number_) add("SequenceNumber");
        }
        for (Node& list : lists) {
            if (!list.children.empty()) request.parameters.children.push_back(std::move(list));
        }
    }

    void choose_user_attributes(Prng& random) {
        const std::vector<std::string>& known = session_.attribute_names;
        is_selective_ = session_.options.attributes_of && !is_fifo_ && !known.empty() && random.chance(1, 3);
        if (!is_selective_) patterns_.emplace_back(std::array{"All", "All", ".*", "*"}[random.below(4)]);
        for (uint64_t count = is_selective_ ? random.below(4) : 0; count > 0; --count) {
            const std::string& name = known[random.below(known.size())];
            const std::string stem = name.substr(0, name.find('.'));
            patterns_.push_back(std::array{name, name, stem, stem + ".*"}[random.below(4)]);
        }
        if (patterns_.empty()) return;
        Node& list = request.parameters.add(Node::Type::list, "MessageAttributeNames");
        for (const std::string& pattern : patterns_) list.add_text({}, pattern);
    }

    bool is_selected(std::string_view name) const {
        return std::ranges::any_of(patterns_, [name](std::string_view pattern) {
            return pattern.ends_with(".*") ? name.starts_with(pattern.substr(0, pattern.size() - 2)) : name == pattern;
        });
    }

    // Checks the attributes of a selective receive, and returns all that the message has.
    wire::AttributeList complete(const Reader& message, std::string_view body, const wire::AttributeList& got) const {
        wire::AttributeList all = wire::decode_message_attributes(session_.options.attributes_of(body))
                                      .value_or(wire::MessageAttributes{})
                                      .user;
        wire::AttributeList selected = all;
        std::erase_if(selected, [this](const wire::MessageAttribute& one) { return !is_selected(one.name); });
        message.expect(got == selected, "a message does not have exactly the attributes that were asked for");
        return all;
    }

    wire::ReceivedMessage read_message(const Reader& message, const wire::ReceiptBytes& receipt) {
        wire::MessageAttributes attributes{read_user_attributes(message), {}};
        std::string content = read_body(message, attributes.user);
        if (is_selective_) attributes.user = complete(message, content, attributes.user);
        std::vector<std::string>& known = session_.attribute_names;
        for (const wire::MessageAttribute& one : attributes.user) {
            if (known.size() < attribute_names_kept && std::ranges::count(known, one.name) == 0)
                known.push_back(one.name);
        }

        SystemAttributes system = message.map("Attributes", "Attribute", "Name");
        const auto take_number = [&](std::string_view name) {
            const std::optional<int64_t> number = to_integer(take_text(system, name));
            if (number.value_or(0) <= 0) message.expect(false, fmt::format("{} is missing or no number", name));
            return number.value_or(0);
        };
        wire::ReceivedMessage received;
        received.receipt = receipt;
        received.seq = peek_receipt(receipt).seq;
        received.sent = {take_number("SentTimestamp")};
        received.first_received = {take_number("ApproximateFirstReceiveTimestamp")};
        received.receive_count = static_cast<uint32_t>(take_number("ApproximateReceiveCount"));
        message.expect(
            take_text(system, "SenderId") == (wants_sender_ ? account_id : "") || session_.options.shares_queues,
            "SenderId is wrong");
        message.expect(take_text(system, "SequenceNumber") ==
                           (is_fifo_ && wants_sequence_number_ ? fmt::format("1{:019}", received.seq.value) : ""),
                       "SequenceNumber is not that of the receipt, or was not asked for");
        if (const std::string_view trace = take_text(system, "AWSTraceHeader"); !trace.empty())
            attributes.system.push_back({"AWSTraceHeader", "String", std::string(trace)});
        const queue::Label label = read_label(message, system, received, content);
        message.expect(system.empty(), "a message has a system attribute that was not asked for");

        received.body_bytes = static_cast<uint32_t>(content.size());
        wire::encode(attributes, content);
        if (message.expect(is_valid(label), "a group or deduplication ID is malformed"))
            received.label_bytes = queue::append_label(label, content);
        received.content = Buffer::copy_of(content);
        return received;
    }

    static bool is_valid(const queue::Label& label) {
        return (label.group.empty() || queue::is_label_id(label.group)) &&
               (label.deduplication.empty() || queue::is_label_id(label.deduplication));
    }

    queue::Label read_label(const Reader& message, SystemAttributes& system, const wire::ReceivedMessage& received,
                            std::string_view body) const {
        const queue::Receipt receipt = peek_receipt(received.receipt);
        const std::string_view id_text = message.text("MessageId");
        const std::optional<queue::MessageId> id = to_message_id(id_text, session_.options.cluster());
        const bool is_own_id = id == queue::MessageId{receipt.queue, receipt.seq};
        queue::Label label{take_text(system, "MessageGroupId"), take_text(system, "MessageDeduplicationId")};
        message.expect(!is_fifo_ || !label.group.empty(), "a message of a FIFO queue has no MessageGroupId");
        message.expect(is_fifo_ != label.deduplication.empty(), "MessageDeduplicationId does not fit the queue's type");
        const std::string_view source = take_text(system, "DeadLetterQueueSourceArn");
        if (source.empty()) {
            message.expect(is_own_id, "MessageId is not that of the receipt");
            // A native client sees no ID that was derived from the body.
            if (label.deduplication.size() == 64 && label.deduplication == sha256_hex(body)) label.deduplication = {};
            return label;
        }
        const std::optional<std::string_view> queue = session_.queue_of(source);
        const bool is_sound = queue && id && !is_own_id && received.receive_count > receipt.epoch.value;
        if (message.expect(is_sound, "a dead letter lacks its source, its first ID or its earlier receives")) {
            label.origin = queue::Origin{*queue, *id, received.sent, received.first_received,
                                         received.receive_count - static_cast<uint32_t>(receipt.epoch.value)};
        }
        message.expect(!is_fifo_ || label.deduplication == id_text, "a dead letter is not deduplicated by its ID");
        label.deduplication = {};
        return label;
    }

    Session& session_;
    const wire::ReceiveRequest receive_;
    const bool is_fifo_;
    bool wants_sender_ = true;
    bool wants_sequence_number_ = true;
    bool is_selective_ = false;  // it asks for only some of the user's attributes
    std::vector<std::string> patterns_;
};

}  // namespace

std::unique_ptr<ApiCall> make_receive(const CallSource& source) { return std::make_unique<ReceiveCall>(source); }

}  // namespace quern::harness::aws
