// The actions on message move tasks, which Quern calls redrives. A task's handle names its queue and its number there.
#include <fmt/format.h>

#include "system/base/base64.h"
#include "system/sqs/actions.h"
#include "system/sqs/message_id.h"

namespace quern::sqs {

namespace {

Fault no_such_resource(std::string_view parameter) {
    return {FaultKind::resource_not_found,
            fmt::format("The resource that you specified for the {} parameter doesn't exist.", parameter)};
}

class OnMoveTask : public Action {
public:
    using Action::Action;

    Step refused(const Error& error) override {
        return error.code == ErrorCode::queue_does_not_exist ? no_such_resource("SourceArn") : fault_of(error);
    }

protected:
    std::string read_queue(const Input& input, std::string_view parameter, std::string_view arn) const {
        const std::optional<std::string> name = caller_.queue_of(arn);
        if (!name) input.complain(invalid_value(parameter, arn, "It is not the ARN of a queue."));
        if (name && is_foreign(*name)) input.complain(no_such_resource(parameter));
        return name.value_or("");
    }
    std::string id_of(QueueId queue, uint64_t redrive) const { return caller_.id_of({queue, MessageSeq(~redrive)}); }
    std::string handle_of(QueueId queue, uint64_t redrive) const {
        Output json(Protocol::json);
        json.text("taskId", id_of(queue, redrive));
        json.text("sourceArn", caller_.arn_of(source_));
        return to_base64(json.take());
    }
    // The first partition keeps the tasks, so the others need no leader. If it has none, the catalogue responds.
    Step ask_for_tasks() const { return ask(source_, wire::queue_record_request); }
    bool lacks_tasks(const wire::Response& response) {
        return response.group && !response.leader && !std::exchange(waits_for_leader_, true);
    }

    std::string source_;
    bool waits_for_leader_ = false;
};

// SQS refuses more than the cluster does, so this looks at the queues first. A user who may not look goes on without.
class StartMoveTask final : public OnMoveTask {
public:
    using OnMoveTask::OnMoveTask;

    Step begin(const Input& input) override {
        source_ = read_queue(input, "SourceArn", input.required("SourceArn"));
        if (const auto arn = input.text("DestinationArn"); arn && !arn->empty()) {
            redrive_.destination = read_queue(input, "DestinationArn", *arn);
        }
        if (const auto text = input.text("MaxNumberOfMessagesPerSecond")) {
            const int64_t rate = parse_integer(*text).value_or(0);
            if (rate < 1 || rate > 500) {
                input.complain({FaultKind::invalid_parameter_value,
                                "Value for parameter MaxNumberOfMessagesPerSecond is invalid. Reason: You must enter a "
                                "number that's between 1 and 500."});
            }
            redrive_.per_second = static_cast<uint32_t>(rate);
        }
        return ask(source_, wire::QueueStatusRequest{});
    }
    Step answered(const wire::Response& response) override {
        const auto* status = std::get_if<wire::QueueStatusResponse>(&response.body);
        const auto* sources = std::get_if<wire::ListQueuesResponse>(&response.body);
        if (asked_ == Asked::source && status != nullptr && status->transfers.dead_letters_taken == 0) {
            asked_ = Asked::its_sources;
            return ask({}, wire::ListQueuesRequest{{}, {}, 1, {}, source_});
        }
        if (sources != nullptr && sources->names.empty()) {
            return Fault{FaultKind::invalid_parameter_value, "Source queue must be configured as a Dead Letter Queue."};
        }
        if (asked_ != Asked::start) return go_on();
        const auto* started = std::get_if<wire::RedriveResponse>(&response.body);
        if (started == nullptr) return misunderstood();
        output_.text("TaskHandle", handle_of(response.queue, started->id));
        return Done{};
    }
    Step refused(const Error& error) override {
        if (asked_ != Asked::start && error.code == ErrorCode::access_denied) return go_on();
        if (asked_ == Asked::destination && error.code == ErrorCode::queue_does_not_exist)
            return no_such_resource("DestinationArn");
        if (error.code != ErrorCode::already_exists) return OnMoveTask::refused(error);
        return Fault{FaultKind::invalid_parameter_value,
                     "There is already a task running. Only one active task is allowed for a source queue arn at a "
                     "given time."};
    }

private:
    enum class Asked : uint8_t { source, its_sources, destination, start };

    Step go_on() {
        asked_ = asked_ == Asked::destination || redrive_.destination.empty() ? Asked::start : Asked::destination;
        if (asked_ == Asked::destination) return ask(redrive_.destination, wire::queue_record_request);
        return ask(source_, wire::StartRedriveRequest{redrive_});
    }

    Asked asked_ = Asked::source;
    queue::StartRedrive redrive_;
};

class CancelMoveTask final : public OnMoveTask {
public:
    using OnMoveTask::OnMoveTask;

    Step begin(const Input& input) override {
        const Checked<Parameter> handle = parse_json(from_base64(input.required("TaskHandle")).value_or(""));
        std::optional<Fault> fault;
        if (handle) {
            const Input fields(Protocol::json, *handle, fault);
            task_ = fields.required("taskId");
            source_ = caller_.queue_of(fields.required("sourceArn")).value_or("");
        }
        if (fault || source_.empty())
            return Fault{FaultKind::invalid_parameter_value, "Value for parameter TaskHandle is invalid."};
        if (is_foreign(source_)) return no_such_resource("SourceArn");
        return ask_for_tasks();
    }
    Step answered(const wire::Response& response) override {
        if (const auto* cancelled = std::get_if<wire::RedriveResponse>(&response.body)) {
            output_.number("ApproximateNumberOfMessagesMoved", cancelled->moved);
            return Done{};
        }
        const auto* status = std::get_if<wire::QueueStatusResponse>(&response.body);
        if (status == nullptr) return misunderstood();
        if (lacks_tasks(response)) return ask(source_, wire::QueueStatusRequest{});
        is_cancelling_ = true;
        for (const queue::Redrive& redrive : status->transfers.redrives) {
            if (id_of(status->record.id, redrive.id) == task_)
                return ask(source_, wire::CancelRedriveRequest{redrive.id});
        }
        return refused(Error(ErrorCode::not_found));
    }
    Step refused(const Error& error) override {
        if (error.code == ErrorCode::access_denied && !std::exchange(is_cancelling_, true)) return cancel_unseen();
        if (error.code == ErrorCode::not_found) return Fault{FaultKind::resource_not_found, "Task does not exist."};
        if (error.code == ErrorCode::invalid_argument)
            return Fault{FaultKind::invalid_parameter_value, "Only active tasks can be cancelled."};
        return OnMoveTask::refused(error);
    }

private:
    // A user who may not look at the queue names it by the id in the handle, which no later queue of that name has.
    Step cancel_unseen() {
        std::string digits = task_;
        std::erase(digits, '-');
        const Result<queue::MessageId> bits =
            queue::message_id_from_text(digits.size() == 32 ? digits.insert(16, "-") : "");
        if (!bits) return refused(Error(ErrorCode::not_found));
        const queue::MessageId task = message_of({bits->queue.value, bits->seq.value}, caller_.cluster);
        wire::Request request = ask(source_, wire::CancelRedriveRequest{~task.seq.value << 2 >> 2});
        request.queue = task.queue;
        return task.queue ? Step(std::move(request)) : refused(Error(ErrorCode::not_found));
    }

    std::string task_;
    bool is_cancelling_ = false;
};

class ListMoveTasks final : public OnMoveTask {
public:
    using OnMoveTask::OnMoveTask;

    Step begin(const Input& input) override {
        source_ = read_queue(input, "SourceArn", input.required("SourceArn"));
        count_ = static_cast<size_t>(
            input.number("MaxResults", {1, 10, "Must be between 1 and 10, if provided."}).value_or(1));
        return ask_for_tasks();
    }
    Step answered(const wire::Response& response) override {
        static constexpr Collection results{"Results", "ListMessageMoveTasksResultEntry"};
        const auto* status = std::get_if<wire::QueueStatusResponse>(&response.body);
        if (status == nullptr) return misunderstood();
        if (lacks_tasks(response)) return ask(source_, wire::QueueStatusRequest{});
        const std::vector<queue::Redrive>& all = status->transfers.redrives;
        output_.begin(results);
        for (size_t i = 0; i < std::min(count_, all.size()); ++i) write(status->record.id, all[all.size() - 1 - i]);
        output_.end();
        return Done{};
    }

private:
    void write(QueueId queue, const queue::Redrive& redrive) {
        constexpr std::array<std::string_view, 5> states = {"RUNNING", "CANCELLING", "COMPLETED", "CANCELLED",
                                                            "FAILED"};
        output_.begin_item();
        if (redrive.state == queue::RedriveState::running) output_.text("TaskHandle", handle_of(queue, redrive.id));
        output_.text("Status", states[static_cast<size_t>(redrive.state)]);
        output_.text("SourceArn", caller_.arn_of(source_));
        if (!redrive.destination.empty()) output_.text("DestinationArn", caller_.arn_of(redrive.destination));
        if (redrive.per_second != 0) output_.number("MaxNumberOfMessagesPerSecond", redrive.per_second);
        output_.number("ApproximateNumberOfMessagesMoved", redrive.moved);
        output_.number("ApproximateNumberOfMessagesToMove", redrive.to_move);
        if (redrive.state == queue::RedriveState::failed) {
            output_.text("FailureReason", redrive.obstacle == ErrorCode::not_found ? "CouldNotDetermineMessageSource"
                                          : redrive.obstacle == ErrorCode::access_denied
                                              ? "AccessDenied"
                                              : "AWS.SimpleQueueService.NonExistentQueue");
        }
        output_.number("StartedTimestamp", static_cast<uint64_t>(caller_.timestamp_ms(redrive.started)));
        output_.end();
    }

    size_t count_ = 1;
};

}  // namespace

std::unique_ptr<Action> start_message_move_task(const Scope& scope) { return std::make_unique<StartMoveTask>(scope); }
std::unique_ptr<Action> cancel_message_move_task(const Scope& scope) { return std::make_unique<CancelMoveTask>(scope); }
std::unique_ptr<Action> list_message_move_tasks(const Scope& scope) { return std::make_unique<ListMoveTasks>(scope); }

}  // namespace quern::sqs
