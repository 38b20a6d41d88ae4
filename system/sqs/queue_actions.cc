// The actions that make, find, change and end queues.
#include <fmt/format.h>

#include "system/base/base64.h"
#include "system/metadata/validate.h"
#include "system/sqs/actions.h"
#include "system/sqs/queue_attributes.h"

namespace quern::sqs {

namespace {

// SQS compares exactly the given attributes with those of a queue that exists. The cluster cannot tell a given default
// from an omitted attribute, so whether it accepts or refuses, this compares them with the queue's record.
class CreateQueue final : public Action {
public:
    using Action::Action;

    Step begin(const Input& input) override {
        const std::string_view name = input.required("QueueName");
        const bool fifo = asks_for_fifo(input);
        if (fifo && (!metadata::is_fifo_name(name) || !is_queue_name(name))) {
            return Fault{FaultKind::invalid_parameter_value,
                         "The name of a FIFO queue can only include alphanumeric characters, hyphens, or underscores, "
                         "must end with .fifo suffix and be 1 to 80 in length."};
        }
        if (!is_queue_name(name) || fifo != metadata::is_fifo_name(name)) {
            return Fault{FaultKind::invalid_parameter_value,
                         "Can only include alphanumeric characters, hyphens, or underscores. 1 to 80 in length"};
        }
        name_ = name;
        given_ = read_queue_attributes(input, caller_, name);
        return ask(name_, wire::CreateQueueRequest{given_.values, read_tags(input, {"tags", "Tag", "Key"}, name),
                                                   given_.policies});
    }
    Step answered(const wire::Response& response) override {
        std::string_view other;
        if (const auto* status = std::get_if<wire::QueueStatusResponse>(&response.body)) {
            other = first_difference(given_, status->record);
        } else if (const auto* queue = std::get_if<wire::QueueResponse>(&response.body); queue && given_.mask != 0) {
            other = first_difference(given_, queue->record);
        }
        if (!other.empty()) {
            Fault fault = fault_of(Error(ErrorCode::queue_already_exists));
            fault.message =
                fmt::format("A queue already exists with the same name and a different value for attribute {}", other);
            return fault;
        }
        output_.text("QueueUrl", caller_.url_of(name_));
        return Done{};
    }
    Step refused(const Error& error) override {
        if (exists_ && error.code == ErrorCode::access_denied) return *exists_;
        if (exists_ && error.code == ErrorCode::queue_does_not_exist) {
            // The catalogue remembers its refusal, so further retries of this call would end the same way.
            return Fault{caller_.retries ? FaultKind::queue_deleted_recently : FaultKind::service_unavailable,
                         "The queue was deleted at the same time; try again."};
        }
        if (exists_ || error.code != ErrorCode::queue_already_exists) return fault_of(error, given_);
        exists_ = fault_of(error);
        return given_.mask == 0 ? answered({}) : ask(name_, wire::queue_record_request);
    }

private:
    std::string name_;
    GivenAttributes given_;
    std::optional<Fault> exists_;
};

class GetQueueUrl final : public Action {
public:
    using Action::Action;

    Step begin(const Input& input) override {
        const std::string_view name = input.required("QueueName");
        const std::string_view owner = input.text("QueueOwnerAWSAccountId").value_or(caller_.account);
        if (!is_queue_name(name) || !metadata::validate_account(owner)) return no_such_queue();
        output_.text("QueueUrl", caller_.url_of(caller_.queue_in(owner, name)));
        return ask(caller_.queue_in(owner, name), wire::queue_record_request);
    }
};

// Lists all queues, or those that have the request's queue as their dead-letter queue. A token is the last name of its
// page.
class ListQueues final : public Action {
public:
    using Action::Action;

    Step begin(const Input& input) override {
        wire::ListQueuesRequest& list = list_;
        const std::optional<int64_t> most =
            input.number("MaxResults", {1, 1000, "MaxResults must be an integer between 1 and 1000."});
        paged_ = most.has_value();
        list.count_max = static_cast<uint32_t>(most.value_or(1000));
        if (const std::string_view token = input.text("NextToken").value_or(""); !token.empty()) {
            list.after = from_base64(token).value_or("");
            if (!is_queue_name(list.after))
                return invalid_value("NextToken", token, "It was not returned by a list request.");
        }
        list.dead_letter_queue = queue_;
        list.with_readable = !queue_.empty();
        if (!queue_.empty()) return ask(queue_, wire::queue_record_request);
        const std::string_view prefix = input.text("QueueNamePrefix").value_or("");
        if (!prefix.empty() && !is_name(prefix, limits::queue_name_bytes_max, "-_.")) return Done{};
        list.prefix = prefix;
        return ask({}, list);
    }
    Step answered(const wire::Response& response) override {
        static constexpr Collection urls{"QueueUrls", "QueueUrl", {}, "queueUrls"};
        static constexpr Collection source_urls{"queueUrls", "QueueUrl"};
        if (std::holds_alternative<wire::QueueStatusResponse>(response.body)) return ask({}, list_);
        const auto* page = std::get_if<wire::ListQueuesResponse>(&response.body);
        if (page == nullptr) return misunderstood();
        if (page->names.empty() && queue_.empty()) return Done{};
        output_.begin(queue_.empty() ? urls : source_urls);
        for (const std::string& name : page->names) output_.item(caller_.url_of(name));
        output_.end();
        if (paged_ && page->more) output_.text("NextToken", to_base64(page->names.back()));
        return Done{};
    }

private:
    bool paged_ = false;
    wire::ListQueuesRequest list_;
};

template <typename Operation>
class WithoutParameters final : public Action {
public:
    using Action::Action;
    Step begin(const Input&) override { return ask(queue_, Operation{}); }
};

class GetQueueAttributes final : public Action {
public:
    using Action::Action;

    Step begin(const Input& input) override {
        names_ = read_attribute_names(input, queue_);
        return ask(queue_, wire::QueueStatusRequest{.record_only = !asks_for_counts(names_)});
    }
    Step answered(const wire::Response& response) override {
        const auto* status = std::get_if<wire::QueueStatusResponse>(&response.body);
        if (status == nullptr) return misunderstood();
        write_queue_attributes(names_, *status, caller_, output_);
        return Done{};
    }

private:
    std::vector<std::string> names_;
};

class SetQueueAttributes final : public Action {
public:
    using Action::Action;
    Step begin(const Input& input) override {
        given_ = read_queue_attributes(input, caller_, queue_);
        if (!given_.any) return missing("Attribute.Name");
        return ask(queue_, wire::SetAttributesRequest{given_.values, given_.mask, given_.policies});
    }
    Step refused(const Error& error) override { return fault_of(error, given_); }

private:
    GivenAttributes given_;
};

}  // namespace

std::unique_ptr<Action> create_queue(const Scope& scope) { return std::make_unique<CreateQueue>(scope); }
std::unique_ptr<Action> get_queue_url(const Scope& scope) { return std::make_unique<GetQueueUrl>(scope); }
std::unique_ptr<Action> list_queues(const Scope& scope) { return std::make_unique<ListQueues>(scope); }
std::unique_ptr<Action> list_dead_letter_source_queues(const Scope& scope) { return list_queues(scope); }
std::unique_ptr<Action> delete_queue(const Scope& scope) {
    return std::make_unique<WithoutParameters<wire::DeleteQueueRequest>>(scope);
}
std::unique_ptr<Action> purge_queue(const Scope& scope) {
    return std::make_unique<WithoutParameters<wire::PurgeRequest>>(scope);
}
std::unique_ptr<Action> get_queue_attributes(const Scope& scope) { return std::make_unique<GetQueueAttributes>(scope); }
std::unique_ptr<Action> set_queue_attributes(const Scope& scope) { return std::make_unique<SetQueueAttributes>(scope); }

}  // namespace quern::sqs
