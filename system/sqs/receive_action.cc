// ReceiveMessage, and the emulator's listing of messages in the same form.
#include "system/base/base64.h"
#include "system/metadata/condition_values.h"
#include "system/metadata/validate.h"
#include "system/sqs/actions.h"
#include "system/sqs/digest.h"
#include "system/sqs/message_attributes.h"

namespace quern::sqs {

namespace {

// So many names may be asked for in each list. Each is compared with every attribute.
constexpr size_t asked_names_max = 100;
// What a response takes for a message's id, receipt, digest and system attributes.
constexpr size_t usual_bytes_beside_body = 512;
// The emulator's listing ends once it has read so much.
constexpr size_t listed_messages_max = 10'000;
constexpr size_t listed_bytes_max = 16 * 1024 * 1024;

// Marks a body that a native client has sent, and that SQS cannot carry as it is.
MessageAttribute base64_mark() { return {"Quern.Encoding", "String", "base64"}; }

void add_names(const Input& input, const Collection& list, std::vector<std::string>& names) {
    const std::vector<std::string_view> given = input.texts(list);
    if (given.size() > asked_names_max) {
        return input.complain(
            {FaultKind::invalid_parameter_value, "A receive may ask for at most 100 attributes by name."});
    }
    names.insert(names.end(), given.begin(), given.end());
}

bool is_asked(const std::vector<std::string>& patterns, std::string_view name) {
    return std::ranges::any_of(patterns, [name](std::string_view pattern) {
        if (pattern.ends_with(".*")) return name.starts_with(pattern.substr(0, pattern.size() - 2));
        return pattern == name || pattern == "All" || pattern == "*";
    });
}

constexpr Collection received_messages{"Messages", "Message", {}, "messages"};

// Writes messages with the attributes that were asked for.
class MessagesAction : public Action {
public:
    using Action::Action;

protected:
    struct Body {
        std::string_view text;
        std::string_view md5;
        bool is_base64;
    };

    bool is_fifo() const { return metadata::is_fifo_name(queue_); }

    void write_message(QueueId queue, const wire::ReceivedMessage& message, const Body& body, std::string_view receipt,
                       const AttributeList& more = {}) {
        const queue::Label label = message.label();
        MessageAttributes attributes =
            wire::decode_message_attributes(message.attributes()).value_or(MessageAttributes{});
        std::erase_if(attributes.user,
                      [this](const MessageAttribute& one) { return !is_asked(user_names_, one.name); });
        if (body.is_base64) {
            std::erase_if(attributes.user, [](const MessageAttribute& one) { return one.name == base64_mark().name; });
            attributes.user.push_back(base64_mark());
            std::ranges::sort(attributes.user, {}, &MessageAttribute::name);
        }
        output_.begin_item();
        output_.text("MessageId",
                     caller_.id_of(label.origin ? label.origin->id : queue::MessageId{queue, message.seq}));
        output_.text("ReceiptHandle", receipt);
        output_.text("MD5OfBody", body.md5);
        output_.text("Body", body.text);
        attributes.system.insert(attributes.system.end(), more.begin(), more.end());
        if (!system_names_.empty()) write_system_attributes(message, label, attributes.system);
        write(attributes.user, output_);
        output_.end();
    }

    // A dead letter keeps its id, its times and its counts. In a FIFO queue its id is what deduplicates.
    void write_system_attributes(const wire::ReceivedMessage& message, const queue::Label& label,
                                 const AttributeList& stored) {
        static constexpr Collection names{"Attributes", "Attribute", "Name"};
        const std::string account = metadata::resolve_queue_name(queue_, caller_.account).account;
        const queue::Origin past = label.origin.value_or(queue::Origin{{}, {}, message.sent, message.first_received});
        std::vector<std::pair<std::string_view, std::string>> all{
            {"SenderId", label.sender.empty() ? account : std::string(label.sender)},
            {"SentTimestamp", std::to_string(caller_.timestamp_ms(past.sent))},
            {"ApproximateReceiveCount", std::to_string(uint64_t{past.receive_count} + message.receive_count)},
            {"ApproximateFirstReceiveTimestamp", std::to_string(caller_.timestamp_ms(past.first_received))},
        };
        if (!label.group.empty()) all.emplace_back("MessageGroupId", label.group);
        if (label.origin)
            all.emplace_back("DeadLetterQueueSourceArn", caller_.arn_of(caller_.queue_in(account, past.queue)));
        if (is_fifo()) {
            all.emplace_back("SequenceNumber", sequence_number(message.seq));
            all.emplace_back("MessageDeduplicationId", label.origin ? caller_.id_of(past.id)
                                                       : label.deduplication.empty()
                                                           ? queue::id_of_body(as_bytes(message.body()))
                                                           : std::string(label.deduplication));
        }
        for (const MessageAttribute& one : stored) all.emplace_back(one.name, one.value);
        std::erase_if(all, [this](const auto& pair) { return !is_asked(system_names_, pair.first); });
        if (all.empty()) return;
        output_.begin(names);
        for (const auto& [name, value] : all) output_.item(value, name);
        output_.end();
    }

    std::vector<std::string> system_names_;
    std::vector<std::string> user_names_;
};

class Receive final : public MessagesAction {
public:
    using MessagesAction::MessagesAction;

    Step begin(const Input& input) override {
        const auto count = input.number("MaxNumberOfMessages", {1, 10, "Must be between 1 and 10, if provided."});
        const auto wait = input.number("WaitTimeSeconds", {0, 20, "Must be >= 0 and <= 20, if provided."});
        const auto visibility = input.number("VisibilityTimeout", visibility_range);
        add_names(input, {"AttributeNames", "AttributeName"}, system_names_);
        add_names(input, {"MessageSystemAttributeNames", "MessageSystemAttributeName"}, system_names_);
        add_names(input, {"MessageAttributeNames", "MessageAttributeName"}, user_names_);
        const auto attempt = is_fifo() ? read_id(input, "ReceiveRequestAttemptId") : std::nullopt;
        return ask(queue_, wire::ReceiveRequest{static_cast<uint32_t>(count.value_or(1)), wait ? *wait * 1000 : -1,
                                                visibility ? *visibility * 1000 : -1, false,
                                                std::string(attempt.value_or(""))});
    }

    Step answered(const wire::Response& response) override {
        const auto* received = std::get_if<wire::ReceiveResponse>(&response.body);
        if (received == nullptr) return misunderstood();
        if (received->messages.empty()) return Done{};
        const size_t count = received->messages.size();
        std::vector<std::string_view> bodies(count);
        std::vector<std::string> in_base64(count);
        size_t bytes = 0;
        for (size_t i = 0; i < count; ++i) {
            bodies[i] = received->messages[i].body();
            if (!is_text(bodies[i])) bodies[i] = in_base64[i] = to_base64(bodies[i]);
            bytes += bodies[i].size() + usual_bytes_beside_body;
        }
        const std::vector<std::string> md5s = md5_hex_of_each(bodies);
        output_.reserve(bytes);
        output_.begin(received_messages);
        for (size_t i = 0; i < count; ++i) {
            const wire::ReceivedMessage& message = received->messages[i];
            write_message(response.queue, message, {bodies[i], md5s[i], !in_base64[i].empty()},
                          queue::receipt_to_text(message.receipt));
        }
        output_.end();
        return Done{};
    }
};

// Pages through the queue. Its parameters and extra attributes are those of LocalStack.
class ListMessages final : public MessagesAction {
public:
    using MessagesAction::MessagesAction;

    Step begin(const Input& input) override {
        const auto is_on = [&input](std::string_view name) {
            const std::string_view text = input.text(name).value_or("");
            return text == "1" || metadata::equals_ignoring_case(text, "true");
        };
        shows_leased_ = is_on("ShowInvisible");
        shows_delayed_ = is_on("ShowDelayed");
        system_names_ = user_names_ = {"All"};
        output_.name_lists_as_xml();
        output_.begin(received_messages);
        return ask(queue_, page_);
    }

    Step answered(const wire::Response& response) override {
        const auto* peeked = std::get_if<wire::PeekResponse>(&response.body);
        if (peeked == nullptr) return misunderstood();
        for (const wire::PeekResponse::Message& one : peeked->messages) {
            list(response.queue, one.message, queue::MessageState{one.state});
            page_.from = one.message.seq.next();
            bytes_ += one.message.content.size();
        }
        page_.from_partition = response.queue;
        count_ += peeked->messages.size();
        if (!peeked->messages.empty() && count_ < listed_messages_max && bytes_ < listed_bytes_max)
            return ask(queue_, page_);
        output_.end();
        return Done{};
    }

private:
    void list(QueueId queue, const wire::ReceivedMessage& message, queue::MessageState state) {
        const bool is_leased = state == queue::MessageState::leased;
        const bool is_delayed = state == queue::MessageState::delayed;
        if ((is_leased && !shows_leased_) || (is_delayed && !shows_delayed_)) return;
        AttributeList flags;
        if (shows_leased_) flags.push_back({"IsVisible", "String", is_leased ? "false" : "true"});
        if (shows_delayed_) flags.push_back({"IsDelayed", "String", is_delayed ? "true" : "false"});
        const bool is_base64 = !is_text(message.body());
        const std::string body = is_base64 ? to_base64(message.body()) : std::string(message.body());
        write_message(queue, message, {body, md5_hex(body), is_base64}, "SQS/BACKDOOR/ACCESS", flags);
    }

    wire::PeekRequest page_{.from = {}, .messages_max = limits::receive_entries_max};
    bool shows_leased_ = false;
    bool shows_delayed_ = false;
    size_t count_ = 0;
    size_t bytes_ = 0;
};

}  // namespace

std::unique_ptr<Action> receive_message(const Scope& scope) { return std::make_unique<Receive>(scope); }
std::unique_ptr<Action> list_messages(const Scope& scope) { return std::make_unique<ListMessages>(scope); }

}  // namespace quern::sqs
