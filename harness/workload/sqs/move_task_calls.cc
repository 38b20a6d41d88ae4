// The actions on message move tasks, which are redrives. A task's handle is JSON in base64, and its `taskId` is a message
// ID whose sequence number is the complement of the redrive's ID.
#include <algorithm>
#include <array>

#include "harness/workload/sqs/api_call.h"
#include "harness/workload/sqs/encoding.h"

namespace quern::harness::aws {

namespace {

constexpr std::array<std::string_view, 5> task_states{"RUNNING", "CANCELLING", "COMPLETED", "CANCELLED", "FAILED"};

class TaskCall : public ApiCall {
public:
    TaskCall(std::string_view action, std::string source, Session& session)
        : session_(session), source_(std::move(source)) {
        request.action = action;
    }

    bool on_error(const ApiError& error, SqsResult& into) override {
        if (error.code == "ResourceNotFoundException" && error.says("SourceArn")) {
            into.response.error().code = ErrorCode::queue_does_not_exist;
            return true;
        }
        if (error.native == ErrorCode::queue_does_not_exist) return error.outcome == Outcome::unknown;
        return error.native != ErrorCode::ok;
    }

protected:
    // Returns the ID of the redrive, and remembers its handle.
    uint64_t read_handle(const Reader& parent, wire::Response& response) {
        const std::string_view text = parent.text("TaskHandle");
        const std::optional<Node> document = from_json(from_base64(text).value_or(""));
        if (!parent.expect(document.has_value(), "TaskHandle is not JSON in base64")) return 0;
        const Reader handle = parent.nested(*document);
        handle.expect_text("sourceArn", session_.arn_of(source_));
        const std::optional<queue::MessageId> task = to_message_id(handle.text("taskId"), session_.options.cluster());
        if (!handle.expect(task.has_value(), "taskId is no UUID of version 4")) return 0;
        response.queue = task->queue;
        const uint64_t id = ~task->seq.value << 2 >> 2;
        session_.task_handles[{source_, id}] = text;
        return id;
    }

    Session& session_;
    const std::string source_;
};

class StartTaskCall final : public TaskCall {
public:
    explicit StartTaskCall(const CallSource& source)
        : TaskCall("StartMessageMoveTask", source.request.queue_name, source.session) {
        const queue::StartRedrive& redrive = std::get<wire::StartRedriveRequest>(source.request.operation).redrive;
        Node& parameters = request.parameters.add_text("SourceArn", session_.arn_of(source_));
        has_destination_ = !redrive.destination.empty();
        if (has_destination_) parameters.add_text("DestinationArn", session_.arn_of(redrive.destination));
        if (redrive.per_second != 0) parameters.add_number("MaxNumberOfMessagesPerSecond", redrive.per_second);
    }

    void on_result(const Reader& result, SqsResult& into) override {
        into.response->body = wire::RedriveResponse{read_handle(result, *into.response)};
    }

    bool on_error(const ApiError& error, SqsResult& into) override {
        if (error.code == "ResourceNotFoundException" && error.says("DestinationArn")) return has_destination_;
        if (error.code != "InvalidParameterValue") return TaskCall::on_error(error, into);
        if (!error.says("already a task running"))
            return error.says("Dead Letter Queue") || error.native != ErrorCode::ok;
        into.response.error().code = ErrorCode::already_exists;
        return true;
    }

    bool on_repeated(const wire::Response& first, SqsResult& retry, Duration) override {
        if (first.queue != retry.response->queue) return false;
        if (std::get<wire::RedriveResponse>(first.body).id != std::get<wire::RedriveResponse>(retry.response->body).id)
            note(retry.details, "a retry has started a second move task");
        return true;
    }

private:
    bool has_destination_ = false;
};

class CancelTaskCall final : public TaskCall {
public:
    CancelTaskCall(const std::string& queue, uint64_t id, Session& session)
        : TaskCall("CancelMessageMoveTask", queue, session), id_(id) {
        Node unknown;
        unknown.add_text("taskId", to_text({})).add_text("sourceArn", session.arn_of(queue));
        const auto known = session.task_handles.find({queue, id});
        is_known_ = known != session.task_handles.end();
        request.parameters.add_text("TaskHandle", is_known_ ? known->second : to_base64(to_json(unknown)));
    }

    void on_result(const Reader& result, SqsResult& into) override {
        result.expect(is_known_, "a handle that names no task has cancelled one");
        const auto moved = static_cast<uint64_t>(result.number("ApproximateNumberOfMessagesMoved"));
        into.response->body = wire::RedriveResponse{id_, moved};
    }

    bool on_error(const ApiError& error, SqsResult& into) override {
        if (error.code == "ResourceNotFoundException" && error.says("Task does not exist")) return true;
        if (error.code == "InvalidParameterValue" && error.says("Only active tasks")) return is_known_;
        return TaskCall::on_error(error, into);
    }

private:
    const uint64_t id_;
    bool is_known_ = false;
};

class ListTasksCall final : public TaskCall {
public:
    ListTasksCall(const std::string& queue, uint32_t count_max, Session& session)
        : TaskCall("ListMessageMoveTasks", queue, session), count_max_(count_max) {
        request.parameters.add_text("SourceArn", session.arn_of(queue));
        if (count_max > 1) request.parameters.add_number("MaxResults", count_max);
    }

    void on_result(const Reader& result, SqsResult& into) override {
        wire::QueueStatusResponse status;
        status.record.name = {std::string(account_id), source_};
        std::vector<queue::Redrive>& redrives = status.transfers.redrives;
        for (const Reader& task : result.list("Results", "ListMessageMoveTasksResultEntry")) {
            queue::Redrive redrive = read_task(task, *into.response);
            task.expect(redrives.empty() || (!redrive.is_active() && redrive.started <= redrives.back().started),
                        "the move tasks are not listed newest first");
            redrives.push_back(std::move(redrive));
        }
        result.expect(redrives.size() <= count_max_, "there are more move tasks than MaxResults");
        std::ranges::reverse(redrives);
        into.response->body = std::move(status);
    }

private:
    queue::Redrive read_task(const Reader& task, wire::Response& response) {
        queue::Redrive redrive;
        const auto* state = std::ranges::find(task_states, task.text("Status"));
        if (task.expect(state != task_states.end(), "a move task has an unknown Status"))
            redrive.state = static_cast<queue::RedriveState>(state - task_states.begin());
        if (redrive.state == queue::RedriveState::running) redrive.id = read_handle(task, response);
        if (redrive.state == queue::RedriveState::failed) {
            const std::string_view reason = task.text("FailureReason");
            redrive.obstacle = reason == "CouldNotDetermineMessageSource" ? ErrorCode::not_found
                               : reason == "AccessDenied"                 ? ErrorCode::access_denied
                                                                          : ErrorCode::queue_does_not_exist;
            if (redrive.obstacle == ErrorCode::queue_does_not_exist)
                task.expect_text("FailureReason", "AWS.SimpleQueueService.NonExistentQueue");
        }
        task.expect_text("SourceArn", session_.arn_of(source_));
        if (const std::string_view arn = task.optional_text("DestinationArn"); !arn.empty()) {
            redrive.destination = session_.queue_of(arn).value_or("");
            task.expect(!redrive.destination.empty(), "DestinationArn is wrong");
        }
        if (task.find("MaxNumberOfMessagesPerSecond")) {
            redrive.per_second = static_cast<uint32_t>(task.number("MaxNumberOfMessagesPerSecond"));
            task.expect(redrive.per_second > 0, "MaxNumberOfMessagesPerSecond is 0");
        }
        redrive.moved = static_cast<uint64_t>(task.number("ApproximateNumberOfMessagesMoved"));
        redrive.to_move = static_cast<uint64_t>(task.number("ApproximateNumberOfMessagesToMove"));
        redrive.started = {task.number("StartedTimestamp")};
        task.expect(redrive.started.ms > session_.time().ms / 2, "StartedTimestamp is not in milliseconds");
        return redrive;
    }

    const uint32_t count_max_;
};

}  // namespace

std::unique_ptr<ApiCall> make_start_task(const CallSource& source) { return std::make_unique<StartTaskCall>(source); }

std::unique_ptr<ApiCall> make_list_tasks(const std::string& queue, uint32_t count_max, Session& session) {
    return std::make_unique<ListTasksCall>(queue, count_max, session);
}

std::unique_ptr<ApiCall> make_cancel_task(const std::string& queue, uint64_t id, Session& session) {
    return std::make_unique<CancelTaskCall>(queue, id, session);
}

}  // namespace quern::harness::aws
