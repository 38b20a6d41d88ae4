// SendMessage and SendMessageBatch.
#include <fmt/format.h>

#include "system/sqs/actions.h"
#include "system/sqs/digest.h"
#include "system/sqs/entries_action.h"
#include "system/sqs/message_attributes.h"

namespace quern::sqs {

namespace {

constexpr size_t batch_bytes_max = 1024 * 1024;

Fault invalid_characters() {
    return {FaultKind::invalid_message_contents,
            "Invalid characters found. Valid unicode characters are #x9 | #xA | #xD | #x20 to #xD7FF | #xE000 to "
            "#xFFFD | #x10000 to #x10FFFF"};
}

Fault not_for_this_kind(std::string_view parameter, std::string_view value) {
    return invalid_value(parameter, value, "The request include parameter that is not valid for this queue type.");
}

class Send final : public EntriesAction {
public:
    using EntriesAction::EntriesAction;

private:
    struct Message {
        Buffer body;
        std::string behind_body;  // attributes and label
        uint32_t label_bytes = 0;
        size_t counted_bytes = 0;  // for the size of a batch
        int64_t delay_ms = -1;
        std::string attributes_md5;
        std::string system_attributes_md5;
        queue::MessageId id;
    };

    void take(const Input& entry) override {
        const Buffer body = entry.required_bytes("MessageBody");
        if (!is_text(body.text())) entry.complain(invalid_characters());
        const auto delay = entry.number("DelaySeconds", {0, 900, "DelaySeconds must be >= 0 and <= 900."});
        const MessageAttributes attributes = read_message_attributes(entry);
        const queue::Label label = read_label(entry);
        if (is_fifo() && delay.value_or(0) != 0)
            entry.complain(not_for_this_kind("DelaySeconds", std::to_string(*delay)));
        if (!entry.ok()) return;
        if (is_batch()) messages_.reserve(batch_entries_max);
        Message& message = messages_.emplace_back();
        message.body = body;
        wire::encode(attributes, message.behind_body);
        message.counted_bytes = body.size() + message.behind_body.size();
        if (delay && !is_fifo()) message.delay_ms = *delay * 1000;
        if (!attributes.user.empty()) message.attributes_md5 = md5_of(attributes.user);
        if (!attributes.system.empty()) message.system_attributes_md5 = md5_of(attributes.system);
        if (attributes.system.empty()) add_trace(message);
        message.label_bytes = queue::append_label(label, message.behind_body);
    }

    bool is_fifo() const { return metadata::is_fifo_name(queue_); }

    // A missing id refuses the whole batch.
    queue::Label read_label(const Input& entry) {
        queue::Label label;
        label.deduplication = read_id(entry, "MessageDeduplicationId").value_or("");
        label.group = read_id(entry, "MessageGroupId").value_or("");
        if (is_foreign(queue_)) label.sender = caller_.account;
        if (!is_fifo() && !label.deduplication.empty()) {
            entry.complain(not_for_this_kind("MessageDeduplicationId", label.deduplication));
        }
        lacks_group_ = lacks_group_ || (is_fifo() && label.group.empty() && entry.ok());
        return label;
    }

    Fault refusal_of_all(const Error& error) const override {
        Fault fault = fault_of(error);
        if (is_fifo() && fault.kind == FaultKind::invalid_parameter_value &&
            error.code == ErrorCode::invalid_argument) {
            fault.message =
                "The queue should either have ContentBasedDeduplication enabled or MessageDeduplicationId provided "
                "explicitly";
        }
        return fault;
    }

    // Tracers add their header to every request, so it is dropped if the message would then exceed 1 MiB. It does
    // not count toward a queue's lower limit (queue/messages/trace_header.h).
    void add_trace(Message& message) {
        if (caller_.trace.empty()) return;
        std::string bytes;
        wire::encode({{}, trace_attributes(caller_.trace)}, bytes);
        if (message.counted_bytes + bytes.size() <= batch_bytes_max) message.behind_body += bytes;
    }

    Step request() override {
        if (lacks_group_) {
            Fault fault = missing("MessageGroupId");
            if (is_batch()) fault.kind = FaultKind::invalid_parameter_value;
            return fault;
        }
        size_t bytes = 0;
        for (const Message& message : messages_) bytes += message.counted_bytes;
        if (bytes <= batch_bytes_max) return ask(queue_, gather());
        if (!is_batch())
            return refusal({ErrorCode::message_too_large, {}, batch_bytes_max, static_cast<int64_t>(bytes)});
        return Fault{FaultKind::batch_request_too_long,
                     fmt::format("Batch requests cannot be longer than {} bytes. You have sent {} bytes.",
                                 batch_bytes_max, bytes)};
    }

    // Makes the entries, and computes the digests of their bodies. A body is copied only if something must follow it.
    wire::SendRequest gather() {
        std::array<std::string_view, batch_entries_max> bodies;
        wire::SendRequest send;
        send.may_expire_unseen = true;
        send.entries.reserve(messages_.size());
        for (Message& message : messages_) {
            const size_t body_bytes = message.body.size();
            Buffer content = std::move(message.body);
            if (!message.behind_body.empty()) {
                BufferChain parts(std::move(content));
                parts.append(Buffer::adopt_text(std::move(message.behind_body)));
                content = parts.flatten();
            }
            bodies[send.entries.size()] = content.text().substr(0, body_bytes);
            send.entries.push_back(
                {content.span(), static_cast<uint32_t>(body_bytes), message.delay_ms, message.label_bytes});
            contents_.append(std::move(content));
        }
        body_md5s_ = md5_hex_of_each(std::span(bodies).first(messages_.size()));
        return send;
    }

    BufferChain contents() const override { return contents_; }

    Fault refusal(const queue::SendResult& result) const {
        Fault fault = fault_of(Error(result.error, "the queue has refused the message", result.limit, result.actual));
        if (is_batch() && result.error == ErrorCode::message_too_large) {
            fault.message = fmt::format(
                "One or more parameters cannot be validated. Reason: Message must be shorter than {} bytes.",
                result.limit);
        }
        return fault;
    }

    std::optional<Results> results(const wire::Response& response) override {
        const auto* sent = std::get_if<wire::SendResponse>(&response.body);
        if (sent == nullptr || sent->results.size() != messages_.size()) return {};
        Results all;
        all.reserve(messages_.size());
        for (const queue::SendResult& result : sent->results) {
            messages_[all.size()].id = {response.queue, result.seq};
            all.push_back(result.error == ErrorCode::ok ? std::nullopt : std::optional(refusal(result)));
        }
        return all;
    }

    void write(size_t place) override {
        const Message& message = messages_[place];
        output_.text("MessageId", caller_.id_of(message.id));
        output_.text("MD5OfMessageBody", body_md5s_[place]);
        if (is_fifo()) output_.text("SequenceNumber", sequence_number(message.id.seq));
        if (!message.attributes_md5.empty()) output_.text("MD5OfMessageAttributes", message.attributes_md5);
        if (!message.system_attributes_md5.empty()) {
            output_.text("MD5OfMessageSystemAttributes", message.system_attributes_md5);
        }
    }

    std::vector<Message> messages_;
    BufferChain contents_;
    std::vector<std::string> body_md5s_;
    bool lacks_group_ = false;
};

}  // namespace

std::optional<std::string_view> read_id(const Input& entry, std::string_view name) {
    const std::optional<std::string_view> id = entry.text(name);
    if (id && !queue::is_label_id(*id)) {
        const auto why =
            fmt::format("{} can only include alphanumeric and punctuation characters. 1 to 128 in length.", name);
        entry.complain(invalid_value(name, *id, why));
    }
    return id;
}

std::unique_ptr<Action> send_message(const Scope& scope) { return std::make_unique<Send>(scope, nullptr); }

std::unique_ptr<Action> send_message_batch(const Scope& scope) {
    static constexpr EntriesAction::Batch names{{"Entries", "SendMessageBatchRequestEntry"},
                                                {"Successful", "SendMessageBatchResultEntry"}};
    return std::make_unique<Send>(scope, &names);
}

}  // namespace quern::sqs
