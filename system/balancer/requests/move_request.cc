// An administrator's request to move a queue to another group. It goes by the queue's record, so a repetition needs no
// token: it finds the move under way, or done.
#include <fmt/format.h>

#include "system/balancer/requests/queue_requests.h"
#include "system/balancer/tasks/mover.h"
#include "system/base/telemetry/log.h"
#include "system/base/tuning.h"
#include "system/metadata/topics.h"
#include "system/metadata/validate.h"

namespace quern::balancer {

namespace {

class MoveRequest final : public CatalogueRequest {
public:
    using CatalogueRequest::CatalogueRequest;
    void start() override {
        Result<void> valid = check_kind(metadata::resolve_queue_name(arrived_.request.queue_name, {}).name);
        valid ? authorise(Target::none) : finish(std::move(valid.error()));
    }

private:
    const wire::MoveQueueRequest& order() const { return std::get<wire::MoveQueueRequest>(arrived_.request.operation); }
    void permitted() override { read(); }

    void read() {
        const std::string& account = order().account.empty() ? granted().account : order().account;
        ask(wire::FindQueue{metadata::resolve_queue_name(arrived_.request.queue_name, account)});
    }
    void begin_move(const metadata::QueueRecord& record) {
        metadata::Command command;
        command.principal = granted().user;
        command.authorised_at = granted().authorised_at;
        command.operation = metadata::MoveQueue{record.id, order().to, record.version};
        ask(wire::Change{std::move(command)});
    }
    void ask(wire::Query query) {
        GroupCall::Options options;
        options.group = metadata_group;
        options.deadline = arrived_.deadline;
        options.mutates = std::holds_alternative<wire::Change>(query);
        options.payer = identity_.tenant.user;
        call_.query(options, std::move(query), [this](Result<GroupReply> result) { on_reply(std::move(result)); });
    }

    void on_reply(Result<GroupReply> result) {
        in_doubt_ |= call_.ambiguous();
        if (!result) return refuse(std::move(result.error()));
        const wire::QueryReply& reply = *result->reply;
        if (reply.error.code != ErrorCode::ok) return refuse(reply.error);
        if (const auto* found = std::get_if<wire::QueueAnswer>(&reply.answer)) {
            if (found->record) return go_on(*found->record);
            const std::string& given = arrived_.request.queue_name;
            const std::string what = arrived_.request.is_topic
                                         ? metadata::describe_name(metadata::resolve_queue_name(given, {}).name)
                                         : "queue " + printable(given);
            return refuse(Error(ErrorCode::queue_does_not_exist, "there is no " + what));
        }
        const auto* changed = std::get_if<wire::ChangeAnswer>(&reply.answer);
        if (changed == nullptr) return refuse(Error(ErrorCode::protocol_error, "the catalogue's response is invalid"));
        if (const auto* record = std::get_if<metadata::QueueRecord>(&changed->reply.result)) return go_on(*record);
        const auto* error = std::get_if<Error>(&changed->reply.result);
        if (error != nullptr && error->code != ErrorCode::stale_catalogue) return refuse(*error);
        if (++corrections_ <= context_.env.tuning.change_corrections_max) return authorise_again();
        refuse(Error(ErrorCode::unavailable, "the queue's record is changing too fast"));
    }

    void go_on(const metadata::QueueRecord& record) {
        if (record.move && record.other == order().to) {
            in_doubt_ = tried_ = true;
            return await(record.id, Duration::zero());
        }
        if (!record.move && record.group == order().to) return finish_with(record);
        if (tried_) return finish(why_it_stayed(record));
        // An earlier move has to end first.
        if (record.other) return await(record.id, context_.env.tuning.move_look_max);
        begin_move(record);
    }
    void await(QueueId queue, Duration pause) {
        context_.mover.drive(queue);
        wait_ = std::make_unique<Mover::Wait>(
            context_.mover, queue, granted().user, arrived_.deadline, [this, queue, pause] {
                const Instant now = context_.env.clock.now();
                if (now >= arrived_.deadline) {
                    return refuse(Error(ErrorCode::unavailable,
                                        "the queue's move has not finished yet; `quern cluster plan` shows it"));
                }
                refusal_ = context_.mover.refusal(queue);
                timer_.start(std::min(now + pause, arrived_.deadline), [this] { read(); });
            });
    }

    // The code is none that clients repeat by themselves, since each attempt closes the queue for a while.
    Error why_it_stayed(const metadata::QueueRecord& record) const {
        const std::string why =
            refusal_.code != ErrorCode::ok
                ? refusal_.detail
                : fmt::format("{} {} stays in group {}; the reason is in the log of the balancer that handled the move",
                              record.is_topic() ? "topic" : "queue", metadata::without_topic_mark(record.name.name),
                              record.group.value);
        const ErrorCode code = refusal_.code == ErrorCode::over_limit ? refusal_.code : ErrorCode::invalid_argument;
        return Error(code, why, refusal_.limit, refusal_.actual);
    }
    void refuse(Error error) { finish(in_doubt_ ? std::move(error).with_outcome(Outcome::unknown) : std::move(error)); }

    std::unique_ptr<Mover::Wait> wait_;
    OwnedTimer timer_{context_.env.timers};
    Error refusal_;
    unsigned corrections_ = 0;
    bool tried_ = false;     // a move to the wanted group was seen under way
    bool in_doubt_ = false;  // one may be
};

}  // namespace

std::unique_ptr<ActiveRequest> make_move_request(const Context& context, AnswerSink& sink, Identity& identity,
                                                 Arrived arrived) {
    return std::make_unique<MoveRequest>(context, sink, identity, std::move(arrived));
}

}  // namespace quern::balancer
