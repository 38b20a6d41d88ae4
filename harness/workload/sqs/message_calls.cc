// The actions that exist for one message and as a batch: sends, publishes, deletes and changes of visibility.
#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>

#include "harness/workload/sqs/api_call.h"
#include "harness/workload/sqs/encoding.h"
#include "system/wire/characters.h"
#include "system/wire/publication.h"

namespace quern::harness::aws {

namespace {

constexpr size_t batch_entries_max = 10;
constexpr size_t batch_bytes_max = 1024 * 1024;
constexpr size_t trace_bytes_max = 256;

class EntriesCall : public ApiCall {
public:
    void on_result(const Reader& result, SqsResult& into) final {
        wire::Response& response = *into.response;
        begin(response);
        if (ids_.empty()) return on_entry(0, result, response);
        std::vector<bool> answered(ids_.size());
        const auto index_of = [&](const Reader& entry) -> std::optional<size_t> {
            const auto index = static_cast<size_t>(std::ranges::find(ids_, entry.text("Id")) - ids_.begin());
            if (!entry.expect(index < ids_.size() && !answered[index], "an entry's Id is unknown or repeated"))
                return {};
            answered[index] = true;
            return index;
        };
        for (const Reader& entry : entries_in(result, "Successful", request.action + "ResultEntry")) {
            const std::optional<size_t> index = index_of(entry);
            if (index && entry.expect(*index < count_, "an invalid entry succeeded")) on_entry(*index, entry, response);
        }
        for (const Reader& entry : entries_in(result, "Failed", "BatchResultErrorEntry")) {
            const std::optional<size_t> index = index_of(entry);
            const ApiError error = read_entry_error(entry, request.service == "sns");
            if (!index) continue;
            if (*index < count_ ? on_entry_error(*index, error, response) : error.code == invalid_code_) continue;
            entry.expect(false, "an entry has the wrong error: " + error.to_string());
        }
        result.expect(std::ranges::count(answered, false) == 0, "an entry of the batch has no result");
    }

    // A single action reports the error of its entry as that of the request.
    bool on_error(const ApiError& error, SqsResult& into) override {
        wire::Response response;
        begin(response);
        if (!ids_.empty() || !on_entry_error(0, error, response)) return ApiCall::on_error(error, into);
        into.response = std::move(response);
        return true;
    }

protected:
    // Makes the request. A batch may also get the `invalid` entry, which must fail alone and with `invalid_code`.
    void set_entries(std::vector<Node> entries, Node invalid, std::string_view invalid_code, Prng& random) {
        count_ = entries.size();
        if (count_ == 1 && random.chance(3, 4)) {
            request.parameters = std::move(entries.front());
            return;
        }
        request.action += "Batch";
        has_result = true;
        invalid_code_ = invalid_code;
        if (count_ < batch_entries_max && random.chance(1, 5)) entries.push_back(std::move(invalid));
        for (Node& entry : entries) {
            // IDs are in no order, and some have the greatest length.
            std::string& id = ids_.emplace_back(fmt::format("{}-{}_", random.below(1000), ids_.size()));
            if (random.chance(1, 16)) id.resize(80, 'Z');
            entry.add_text("Id", id);
        }
        if (entries.size() > count_) {
            const auto place = static_cast<ptrdiff_t>(random.below(entries.size()));
            std::rotate(entries.begin() + place, entries.end() - 1, entries.end());
        }
        request.parameters.add(Node::Type::list, "Entries").children = std::move(entries);
    }

    // Gives the response a result for each entry.
    virtual void begin(wire::Response& response) const = 0;
    virtual void on_entry(size_t /*index*/, const Reader& /*entry*/, wire::Response& /*response*/) const {}
    // Returns false if no entry may have this error.
    virtual bool on_entry_error(size_t index, const ApiError& error, wire::Response& response) const = 0;

    size_t count_ = 0;  // of the valid entries

private:
    std::vector<Reader> entries_in(const Reader& result, std::string_view list, std::string_view sqs_item) const {
        return request.service == "sns" ? result.member(list).list({}, "member") : result.list(list, sqs_item);
    }

    std::vector<std::string> ids_;  // of a batch; that of the invalid entry is last
    std::string_view invalid_code_;
};

// The views refer to the entry's content.
struct SendParts {
    std::string_view body;
    wire::MessageAttributes attributes;
    queue::Label label;
};

std::optional<SendParts> parts_of(const queue::SendEntry& entry) {
    const std::string_view content = as_text(entry.content);
    if (size_t{entry.body_bytes} + entry.label_bytes > content.size()) return std::nullopt;
    std::optional<wire::MessageAttributes> attributes = wire::decode_message_attributes(
        content.substr(entry.body_bytes, content.size() - entry.body_bytes - entry.label_bytes));
    const std::optional<queue::Label> label =
        entry.label_bytes == 0 ? queue::Label{} : queue::decode_label(entry.content, entry.label_bytes);
    if (!attributes || !label) return std::nullopt;
    return SendParts{content.substr(0, entry.body_bytes), std::move(*attributes), *label};
}

void add_attributes(std::string_view name, const wire::AttributeList& attributes, Node& entry) {
    if (attributes.empty()) return;
    Node& map = entry.add(Node::Type::object, name);
    // In reverse order, because the gateway must sort them.
    for (auto one = attributes.rbegin(); one != attributes.rend(); ++one) {
        Node& fields = map.add(Node::Type::object, one->name).add_text("DataType", one->type);
        one->is_binary() ? fields.add_text("BinaryValue", to_base64(one->value))
                         : fields.add_text("StringValue", one->value);
    }
}

// Returns the number that follows these words in the error's message, or -1.
int64_t number_after(const ApiError& error, std::string_view words) {
    const size_t at = error.message.find(words);
    return at == std::string::npos ? -1 : std::strtoll(error.message.c_str() + at + words.size(), nullptr, 10);
}

// What sends and publishes have in common.
class StoringCall : public EntriesCall {
public:
    explicit StoringCall(const CallSource& source)
        : session_(source.session), is_fifo_(metadata::is_fifo_name(source.request.queue_name)) {}

    // In a queue of another ID, which was created since, the retry is a new send.
    bool on_repeated(const wire::Response& first, SqsResult& retry, Duration) final {
        if (first.queue != retry.response->queue) return false;
        const auto same = [](const queue::SendResult& a, const queue::SendResult& b) {
            return a.error == b.error && a.seq == b.seq;
        };
        if (!std::ranges::equal(std::get<wire::SendResponse>(first.body).results,
                                std::get<wire::SendResponse>(retry.response->body).results, same)) {
            note(retry.details, "a retried send has other results or message IDs than its first attempt");
        }
        return true;
    }

protected:
    void begin(wire::Response& response) const final {
        response.body = wire::SendResponse{std::vector<queue::SendResult>(count_)};
    }

    void on_entry(size_t index, const Reader& entry, wire::Response& response) const override {
        const std::optional<queue::MessageId> id = to_message_id(entry.text("MessageId"), session_.options.cluster());
        if (!entry.expect(id.has_value(), "MessageId is no UUID of version 4")) return;
        entry.expect(id->queue && id->seq, "MessageId names no message");
        entry.expect(!response.queue || response.queue == id->queue, "the IDs of a batch name different queues");
        response.queue = id->queue;
        std::get<wire::SendResponse>(response.body).results[index].seq = id->seq;
        entry.expect_text("SequenceNumber", is_fifo_ ? fmt::format("1{:019}", id->seq.value) : "");
    }

    const Session& session_;
    const bool is_fifo_;
};

class SendCall final : public StoringCall {
public:
    explicit SendCall(const CallSource& source) : StoringCall(source) {
        request.action = "SendMessage";
        request.queue = source.request.queue_name;
        const std::vector<queue::SendEntry>& sent = std::get<wire::SendRequest>(source.request.operation).entries;
        std::vector<Node> entries;
        for (const queue::SendEntry& entry : sent) {
            SendParts parts = *parts_of(entry);
            if (sent.size() == 1 && source.random.chance(1, 2)) move_trace_to_header(parts.attributes.system);
            request.stores_trace = request.stores_trace || parts.attributes.system.empty();
            lacks_group_ = lacks_group_ || (is_fifo_ && parts.label.group.empty());
            expected_.push_back(expectation_of(parts));
            entries.push_back(entry_of(parts, entry.delay_ms, source.random));
        }
        Node invalid;
        invalid.add_text("MessageBody", "\x01");
        set_entries(std::move(entries), std::move(invalid), "InvalidMessageContents", source.random);
    }

    bool on_error(const ApiError& error, SqsResult& into) override {
        if (lacks_group_ && error.says("MessageGroupId"))
            return error.code == (request.action == "SendMessage" ? "MissingParameter" : "InvalidParameterValue");
        return EntriesCall::on_error(error, into);
    }

private:
    struct Expected {
        std::string body_md5;
        std::string attributes_md5;
        std::string system_md5;
        int64_t size_bytes = 0;  // as it counts toward the queue's maximum
    };

    static Expected expectation_of(const SendParts& parts) {
        const auto& [user, system] = parts.attributes;
        Expected expected{md5_hex(parts.body), user.empty() ? "" : md5_hex(user), system.empty() ? "" : md5_hex(system),
                          std::ssize(parts.body)};
        const auto count = [&](const wire::MessageAttribute& one) {
            expected.size_bytes += std::ssize(one.name) + std::ssize(one.type) + std::ssize(one.value);
        };
        std::ranges::for_each(user, count);
        if (!system.empty() && system.front().value.size() > trace_bytes_max) count(system.front());
        return expected;
    }

    // The gateway stores the header as the same attribute.
    void move_trace_to_header(wire::AttributeList& system) {
        if (system.empty() || system.front().value.size() > trace_bytes_max) return;
        if (!std::ranges::all_of(system.front().value, [](char c) { return c > ' ' && c <= '~'; })) return;
        request.trace = std::move(system.front().value);
        system.clear();
    }

    Node entry_of(const SendParts& parts, int64_t delay_ms, Prng& random) const {
        Node entry;
        entry.add_text("MessageBody", parts.body);
        if (delay_ms >= 0) entry.add_number("DelaySeconds", delay_ms / 1000);
        if (is_fifo_ && random.chance(1, 8)) entry.add_number("DelaySeconds", 0);  // leaves it to the queue
        if (!parts.label.group.empty()) entry.add_text("MessageGroupId", parts.label.group);
        if (!parts.label.deduplication.empty()) entry.add_text("MessageDeduplicationId", parts.label.deduplication);
        add_attributes("MessageAttributes", parts.attributes.user, entry);
        add_attributes("MessageSystemAttributes", parts.attributes.system, entry);
        return entry;
    }

    void on_entry(size_t index, const Reader& entry, wire::Response& response) const override {
        StoringCall::on_entry(index, entry, response);
        entry.expect_text("MD5OfMessageBody", expected_[index].body_md5);
        entry.expect_text("MD5OfMessageAttributes", expected_[index].attributes_md5);
        entry.expect_text("MD5OfMessageSystemAttributes", expected_[index].system_md5);
    }

    bool on_entry_error(size_t index, const ApiError& error, wire::Response& response) const override {
        queue::SendResult result;
        if (error.code == "OverLimit") {
            result = {ErrorCode::queue_full, {}, number_after(error, "(limit "), number_after(error, ", actual ")};
        } else if (error.code == "ServiceUnavailable" && error.says("queue_paused")) {
            result.error = ErrorCode::queue_paused;
        } else if (error.code == "InvalidParameterValue" && error.says("Message must be shorter than ")) {
            result = {ErrorCode::message_too_large, {}, number_after(error, "than "), expected_[index].size_bytes};
        }
        if (result.error == ErrorCode::ok || (error.native != ErrorCode::ok && error.native != result.error))
            return false;
        std::get<wire::SendResponse>(response.body).results[index] = result;
        return true;
    }

    bool lacks_group_ = false;
    std::vector<Expected> expected_;
};

// SNS has only the Query protocol, in which it numbers the members of lists and maps.
class PublishCall final : public StoringCall {
public:
    explicit PublishCall(const CallSource& source) : StoringCall(source) {
        request.action = "Publish";
        request.service = "sns";
        request.stores_trace = true;
        std::vector<Node> entries;
        for (const queue::SendEntry& entry : std::get<wire::SendRequest>(source.request.operation).entries)
            entries.push_back(entry_of(entry));
        Node invalid = entries.front();
        invalid.children.front().value.clear();
        set_entries(std::move(entries), std::move(invalid), "InvalidParameter", source.random);
        if (request.action == "PublishBatch") {
            Node& list = request.parameters.children.front();
            list.name = "PublishBatchRequestEntries";
            for (size_t i = 0; i < list.children.size(); ++i) list.children[i].name = fmt::format("member.{}", i + 1);
        }
        request.parameters.add_text("TopicArn", fmt::format("arn:aws:sns:{}:{}:{}", session_.region, account_id,
                                                            metadata::without_topic_mark(source.request.queue_name)));
    }

private:
    static Node entry_of(const queue::SendEntry& sent) {
        const std::string_view content = as_text(sent.content.first(sent.content.size() - sent.label_bytes));
        const wire::Publication publication = wire::decode_publication(content.substr(sent.body_bytes)).value();
        const queue::Label label = queue::decode_label(sent.content, sent.label_bytes).value();
        Node entry;
        entry.add_text("Message", content.substr(0, sent.body_bytes));
        if (!publication.subject.empty()) entry.add_text("Subject", publication.subject);
        if (!label.group.empty()) entry.add_text("MessageGroupId", label.group);
        if (!label.deduplication.empty()) entry.add_text("MessageDeduplicationId", label.deduplication);
        size_t number = publication.attributes.user.size();  // in reverse order, because the gateway must sort them
        for (const wire::MessageAttribute& one : publication.attributes.user) {
            Node& fields = entry.add(Node::Type::object, fmt::format("MessageAttributes.entry.{}", number--));
            fields.add_text("Name", one.name).add_text("Value.DataType", one.type);
            one.is_binary() ? fields.add_text("Value.BinaryValue", to_base64(one.value))
                            : fields.add_text("Value.StringValue", one.value);
        }
        return entry;
    }

    bool on_entry_error(size_t index, const ApiError& error, wire::Response& response) const override {
        ErrorCode& code = std::get<wire::SendResponse>(response.body).results[index].error;
        if (error.code == "Throttled" && error.says("backlog")) code = ErrorCode::queue_full;
        if (error.code == "ServiceUnavailable" && error.says("queue_paused")) code = ErrorCode::queue_paused;
        if (error.code == "ParameterValueInvalid" && error.says("RawMessageDelivery"))
            code = ErrorCode::invalid_argument;
        return code != ErrorCode::ok && (error.native == ErrorCode::ok || error.native == code);
    }
};

template <typename Response>
class ReceiptsCall final : public EntriesCall {
public:
    ReceiptsCall(const CallSource& source, std::string_view action, std::vector<Node> entries) {
        request.action = action;
        request.queue = source.request.queue_name;
        has_result = false;
        Node invalid = entries.front();
        invalid.children.front().value.pop_back();
        set_entries(std::move(entries), std::move(invalid), "ReceiptHandleIsInvalid", source.random);
    }

    // Receipts become invalid if their queue is deleted and created again.
    bool on_repeated(const wire::Response& first, SqsResult& retry, Duration) override {
        const std::vector<ErrorCode>& before = std::get<Response>(first.body).results;
        std::vector<ErrorCode>& after = std::get<Response>(retry.response->body).results;
        for (size_t i = 0; i < count_; ++i) {
            if (before[i] == ErrorCode::ok && after[i] == ErrorCode::receipt_stale)
                note(retry.details, "a retry finds a receipt stale that its first attempt has used");
            if (after[i] != ErrorCode::ok) after[i] = before[i];
        }
        return before == after;
    }

private:
    static constexpr bool deletes = std::is_same_v<Response, wire::DeleteResponse>;

    void begin(wire::Response& response) const override {
        response.body = Response{std::vector(count_, ErrorCode::ok)};
    }

    bool on_entry_error(size_t index, const ApiError& error, wire::Response& response) const override {
        ErrorCode& result = std::get<Response>(response.body).results[index];
        if (error.code == "ReceiptHandleIsInvalid") result = ErrorCode::receipt_invalid;
        if (error.code == "OverLimit" && !deletes) result = ErrorCode::over_limit;
        if (error.code == "InvalidParameterValue") {
            if (error.says(deletes ? "has expired" : "is not available")) result = ErrorCode::receipt_stale;
            if (!deletes && error.says("Total VisibilityTimeout")) result = ErrorCode::invalid_argument;
        }
        return result != ErrorCode::ok;
    }
};

}  // namespace

bool can_express_send(std::string_view queue, const wire::SendRequest& send) {
    const bool is_fifo = metadata::is_fifo_name(queue);
    size_t bytes = 0;
    for (const queue::SendEntry& entry : send.entries) {
        const std::optional<SendParts> parts = parts_of(entry);
        if (!parts || parts->body.empty() || !wire::is_text(parts->body)) return false;
        const queue::Label& label = parts->label;
        if (label.priority != 0 || label.origin || !label.sender.empty()) return false;
        if (!is_fifo && !label.deduplication.empty()) return false;
        const bool has_valid_delay = entry.delay_ms >= 0 && entry.delay_ms <= 900'000 && entry.delay_ms % 1000 == 0;
        if (entry.delay_ms != -1 && (is_fifo || !has_valid_delay)) return false;
        bytes += entry.content.size() - entry.label_bytes;
    }
    return !send.entries.empty() && send.entries.size() <= batch_entries_max && bytes <= batch_bytes_max;
}

std::unique_ptr<ApiCall> make_send(const CallSource& source) {
    if (source.request.is_topic) return std::make_unique<PublishCall>(source);
    return std::make_unique<SendCall>(source);
}

std::unique_ptr<ApiCall> make_receipts_call(const CallSource& source) {
    std::vector<Node> entries;
    if (const auto* deletion = std::get_if<wire::DeleteRequest>(&source.request.operation)) {
        for (const wire::ReceiptBytes& receipt : deletion->receipts)
            entries.emplace_back().add_text("ReceiptHandle", queue::receipt_to_text(receipt));
        return std::make_unique<ReceiptsCall<wire::DeleteResponse>>(source, "DeleteMessage", std::move(entries));
    }
    for (const auto& change : std::get<wire::ChangeVisibilityRequest>(source.request.operation).entries) {
        Node& entry = entries.emplace_back().add_text("ReceiptHandle", queue::receipt_to_text(change.receipt));
        entry.add_number("VisibilityTimeout", change.visibility_ms / 1000);
    }
    return std::make_unique<ReceiptsCall<wire::ChangeVisibilityResponse>>(source, "ChangeMessageVisibility",
                                                                          std::move(entries));
}

}  // namespace quern::harness::aws
