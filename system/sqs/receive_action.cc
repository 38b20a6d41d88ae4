// ReceiveMessage.
#include "system/sqs/actions.h"
#include "system/sqs/digest.h"
#include "system/sqs/message_attributes.h"

namespace quern::sqs {

namespace {

// So many names may be asked for in each list. Each is compared with every attribute.
constexpr size_t asked_names_max = 100;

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

class Receive final : public Action {
public:
    using Action::Action;

    Step begin(const Input& input) override {
        const auto count = input.number("MaxNumberOfMessages", {1, 10, "Must be between 1 and 10, if provided."});
        const auto wait = input.number("WaitTimeSeconds", {0, 20, "Must be >= 0 and <= 20, if provided."});
        const auto visibility = input.number("VisibilityTimeout", visibility_range);
        add_names(input, {"AttributeNames", "AttributeName"}, system_names_);
        add_names(input, {"MessageSystemAttributeNames", "MessageSystemAttributeName"}, system_names_);
        add_names(input, {"MessageAttributeNames", "MessageAttributeName"}, user_names_);
        return ask(queue_, wire::ReceiveRequest{static_cast<uint32_t>(count.value_or(1)), wait ? *wait * 1000 : -1,
                                                visibility ? *visibility * 1000 : -1});
    }

    Step answered(const wire::Response& response) override {
        static constexpr Collection messages{"Messages", "Message"};
        const auto* received = std::get_if<wire::ReceiveResponse>(&response.body);
        if (received == nullptr) return misunderstood();
        if (received->messages.empty()) return Done{};
        output_.begin(messages);
        for (const wire::ReceivedMessage& message : received->messages) write_message(response.queue, message);
        output_.end();
        return Done{};
    }

private:
    void write_message(QueueId queue, const wire::ReceivedMessage& message) {
        std::string_view body = message.content.text().substr(0, message.body_bytes);
        MessageAttributes attributes =
            decode_message_attributes(message.content.text().substr(body.size())).value_or(MessageAttributes{});
        std::erase_if(attributes.user,
                      [this](const MessageAttribute& one) { return !is_asked(user_names_, one.name); });
        std::string encoded;
        if (!is_text(body)) {
            body = encoded = to_base64(body);
            std::erase_if(attributes.user, [](const MessageAttribute& one) { return one.name == base64_mark().name; });
            attributes.user.push_back(base64_mark());
            std::ranges::sort(attributes.user, {}, &MessageAttribute::name);
        }
        output_.begin_item();
        output_.text("MessageId", caller_.id_of({queue, message.seq}));
        output_.text("ReceiptHandle", queue::receipt_to_text(message.receipt));
        output_.text("MD5OfBody", md5_hex(body));
        output_.text("Body", body);
        if (!system_names_.empty()) write_system_attributes(message, attributes.system);
        write(attributes.user, output_);
        output_.end();
    }

    void write_system_attributes(const wire::ReceivedMessage& message, const AttributeList& stored) {
        static constexpr Collection names{"Attributes", "Attribute", "Name"};
        std::vector<std::pair<std::string_view, std::string>> all{
            {"SenderId", caller_.account},  // only users of a queue's own account can send to it
            {"SentTimestamp", std::to_string(message.sent.ms)},
            {"ApproximateReceiveCount", std::to_string(message.receive_count)},
            {"ApproximateFirstReceiveTimestamp", std::to_string(message.first_received.ms)},
        };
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

}  // namespace

std::unique_ptr<Action> receive_message(const Scope& scope) { return std::make_unique<Receive>(scope); }

}  // namespace quern::sqs
