// Publish and PublishBatch.
#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "system/base/telemetry/log.h"
#include "system/sns/actions.h"
#include "system/sns/message.h"
#include "system/sqs/entries_action.h"
#include "system/topic/filter.h"
#include "system/wire/message_attributes.h"

namespace quern::sns {

namespace {

Fault refusal_of_message(const queue::SendResult& result, const std::string& slowest_queue) {
    if (result.error == ErrorCode::queue_full) {
        std::string text = fmt::format("The topic's backlog has reached its limit of {}.", result.limit);
        if (!slowest_queue.empty())
            text += fmt::format(" Its oldest message has yet to be delivered to queue {}.", printable(slowest_queue));
        return fault_with(codes::throttled, std::move(text), result.error);
    }
    const bool is_invalid = result.error == ErrorCode::invalid_argument;
    if (is_invalid && result.limit == static_cast<int64_t>(wire::message_attributes_max)) {
        return fault_with(codes::parameter_value_invalid,
                          fmt::format("Number of message attributes [{}] exceeds the allowed maximum [{}] for a "
                                      "subscription with RawMessageDelivery.",
                                      result.actual, result.limit),
                          result.error);
    }
    if (is_invalid && result.limit == topic::filter_steps_max)
        return invalid("Message Reason: filtering this message takes too much work", result.error);
    return translated(Error(result.error, "the topic has refused the message", result.limit, result.actual));
}

// The cluster checks the size of each message as it stores it. SNS also limits the whole request, and counts the texts
// for other protocols. A request above the default limit therefore looks up the topic's own limit first.
class Publish final : public sqs::EntriesAction {
public:
    using EntriesAction::EntriesAction;

    Step answered(const wire::Response& response) override {
        if (!std::exchange(asks_limit_, false)) return EntriesAction::answered(response);
        const auto* status = std::get_if<wire::QueueStatusResponse>(&response.body);
        if (status == nullptr) return misunderstood();
        return counted_bytes_ <= status->record.attributes.message_bytes_max ? send() : too_long();
    }
    // A publisher needs no right to read the topic's attributes.
    Step refused(const Error& error) override {
        if (std::exchange(asks_limit_, false) && error.code == ErrorCode::access_denied) return send();
        return EntriesAction::refused(error);
    }

private:
    void take(const Input& entry) override {
        ++taken_;
        std::optional<Fault> fault;
        Message message = message_in(entry.apart(fault), is_batch() ? taken_ : 0, caller_, queue_);
        counted_bytes_ += message.counted_bytes;
        // Such an entry is kept, so that request() is called.
        if (message.fault_of_batch && (is_batch() || !fault)) {
            if (!fault_of_batch_) fault_of_batch_ = std::move(message.fault_of_batch);
        } else if (fault) {
            entry.complain(std::move(*fault));
        } else {
            messages_.push_back(std::move(message));
        }
    }

    Step request() override {
        if (fault_of_batch_) return *fault_of_batch_;
        if (counted_bytes_ > limits::message_bytes_max) return too_long();
        asks_limit_ = counted_bytes_ > limits::published_bytes_default_max;
        return asks_limit_ ? ask(queue_, wire::queue_record_request) : send();
    }

    Step too_long() const {
        if (!is_batch()) return translated(Error(ErrorCode::message_too_large));
        return fault_with(codes::batch_request_too_long,
                          "The length of all the messages put together is more than the limit.");
    }

    // Copies the messages into one buffer, which the client sends as it is.
    Step send() {
        size_t size = 0;
        for (const Message& message : messages_) size += message.content.size();
        MutableBuffer contents(size);
        uint8_t* next = contents.data();
        wire::SendRequest publish;
        for (Message& message : messages_) {
            const std::string content = std::move(message.content);
            publish.entries.push_back({{next, content.size()}, message.body_bytes, -1, message.label_bytes});
            next = std::ranges::copy(as_bytes(content), next).out;
        }
        contents_ = std::move(contents).freeze();
        return ask(queue_, std::move(publish));
    }

    BufferChain contents() const override { return contents_; }

    Fault refusal_of_all(const Error& error) const override {
        if (error.code != ErrorCode::invalid_argument || !metadata::is_fifo_name(queue_) ||
            std::ranges::all_of(messages_, &Message::has_deduplication_id)) {
            return translated(error);
        }
        return invalid(
            "The topic should either have ContentBasedDeduplication enabled or MessageDeduplicationId provided "
            "explicitly",
            error.code);
    }

    Fault invalid_entry_id(std::string_view id) const override {
        return fault_with(codes::invalid_batch_entry_id,
                          fmt::format("The Id of a batch entry in the batch request {}: {}",
                                      id.size() > sqs::batch_entry_id_bytes_max ? "is too long"
                                                                                : "contains an impermissible character",
                                      printable(id)));
    }

    Fault as_listed(const Fault& fault) const override { return reworded(fault); }

    std::optional<Results> results(const wire::Response& response) override {
        const auto* sent = std::get_if<wire::SendResponse>(&response.body);
        if (sent == nullptr) return std::nullopt;
        Results all(sent->results.size());
        for (const queue::SendResult& result : sent->results) {
            if (result.error != ErrorCode::ok) all[ids_.size()] = refusal_of_message(result, sent->slowest_queue);
            ids_.push_back({response.queue, result.seq});
        }
        return all;
    }

    void write(size_t place) override {
        output_.text("MessageId", caller_.id_of(ids_[place]));
        if (metadata::is_fifo_name(queue_)) output_.text("SequenceNumber", sqs::sequence_number(ids_[place].seq));
    }

    std::vector<Message> messages_;
    std::vector<queue::MessageId> ids_;
    std::optional<Fault> fault_of_batch_;
    Buffer contents_;
    size_t taken_ = 0;
    size_t counted_bytes_ = 0;
    bool asks_limit_ = false;
};

}  // namespace

std::unique_ptr<sqs::Action> publish(const Scope& scope) { return std::make_unique<Publish>(scope, nullptr); }

std::unique_ptr<sqs::Action> publish_batch(const Scope& scope) {
    static constexpr sqs::EntriesAction::Batch names{member_list("PublishBatchRequestEntries"),
                                                     member_list("Successful"), member_list("Failed")};
    return std::make_unique<Publish>(scope, &names);
}

}  // namespace quern::sns
