#include "system/replica/service/transfer_service.h"

#include "system/base/planted/planted_bug.h"
#include "system/base/tuning.h"
#include "system/replica/service/deliveries.h"
#include "system/wire/command_codec.h"

namespace quern::replica {

namespace {

// Below lossless_level, applying a batch drops messages of a drop_oldest queue to make room. So the leader proposes only
// what fits, and the source offers the rest again. Sends that are still in flight may take some of that room.
void keep_what_fits(const queue::GroupState& state, QueueId queue, queue::AdmitTransfer& batch) {
    const queue::Attributes& rules = *state.attributes(queue);
    if (state.level() >= lossless_level || rules.overflow != Overflow::drop_oldest) return;
    const queue::Counters counters = state.counters(queue);
    uint64_t bytes = counters.live_bytes;
    size_t count = 0;
    for (; count < std::min(batch.entries.size(), batch.numbers.size()); ++count) {
        bytes += batch.entries[count].content.size();
        if (rules.queue_messages_max != 0 && counters.live() + count >= rules.queue_messages_max) break;
        if (rules.queue_bytes_max != 0 && bytes > rules.queue_bytes_max) break;
    }
    batch.entries.resize(count);
    batch.numbers.resize(count);
}

// A courier repeats this command to see how far the share is.
bool changes_nothing(const queue::TakeShare& take, const queue::Redrive& last) {
    const bool cancels = take.cancels && last.id == take.redrive && last.state == queue::RedriveState::running;
    return last.id >= take.redrive && !cancels;
}

// A delivery's courier begins a batch without asking first. That is logged only if there is one to begin.
bool begins_nothing(const queue::GroupState& state, QueueId topic, const queue::BeginTransfer& begin) {
    if (!begin.subscription) return false;
    const queue::TransferWork work = state.transfer_work(topic, begin.subscription);
    return work.batch != 0 || work.backlog.messages == 0;
}

}  // namespace

// --- who attends to which queue

void TransferService::note(QueueId queue, const Visit& visit) {
    if (const auto found = visits_.find(queue); found != visits_.end()) due_.erase({found->second.until, queue});
    visits_[queue] = visit;
    due_.emplace(visit.until, queue);
}

void TransferService::forget(QueueId queue) {
    const auto found = visits_.find(queue);
    if (found == visits_.end()) return;
    due_.erase({found->second.until, queue});
    visits_.erase(found);
    deliveries_.erase(deliveries_.lower_bound({queue, {}}), deliveries_.lower_bound({queue.next(), {}}));
}

void TransferService::needs_courier(QueueId queue) {
    if (!visits_.contains(queue)) note(queue, {});
    host_.call_couriers();
}

void TransferService::leadership_lost() {
    visits_.clear();
    due_.clear();
    deliveries_.clear();
}

void TransferService::take_unattended(std::vector<QueueId>& queues) {
    const Tuning& tuning = host_.env().tuning;
    for (size_t n = 0; n < tuning.courier_calls_max && !due_.empty() && due_.begin()->first <= now(); ++n) {
        const QueueId queue = due_.begin()->second;
        const bool has_work = state_.courier_queues().contains(queue);
        if (const Instant until = has_work ? attended_until(queue) : Instant(); until > now()) {
            note(queue, {0, until});
            continue;
        }
        if (has_work) queues.push_back(queue);
        has_work && !PLANTED(courier_called_once) ? note(queue, {0, now() + tuning.courier_patience}) : forget(queue);
    }
}

// Returns false if another courier is at work.
bool TransferService::attend(QueueId queue, uint64_t courier) {
    const auto found = visits_.find(queue);
    if (found == visits_.end()) return true;
    const Visit& last = found->second;
    if (last.courier != 0 && last.courier != courier && now() < last.until) return false;
    note(queue, {courier, now() + host_.env().tuning.courier_patience});
    return true;
}

bool TransferService::attend_backlog(const wire::ForwardHeader& header) {
    if (!visits_.contains(header.queue)) return true;
    Visit& last = deliveries_[{header.queue, header.subscription}];
    if (last.courier != 0 && last.courier != header.courier && now() < last.until) return false;
    last = {header.courier, now() + host_.env().tuning.courier_patience};
    return true;
}

// Returns until when each backlog has a courier; zero for a queue.
Instant TransferService::attended_until(QueueId topic) const {
    const std::vector<SubscriptionId> backlogs = state_.backlogs_to_deliver(topic);
    Instant until = backlogs.empty() ? Instant() : Instant::never();
    for (const SubscriptionId subscription : backlogs) {
        const auto found = deliveries_.find({topic, subscription});
        until = std::min(until, found == deliveries_.end() ? Instant() : found->second.until);
    }
    return until;
}

// Returns the backlogs that have no courier, and notes that one is called for each.
std::vector<SubscriptionId> TransferService::call_for_backlogs(QueueId topic) {
    if (!visits_.contains(topic)) return {};
    const Instant time = now();
    std::vector<SubscriptionId> unattended;
    for (const SubscriptionId subscription : state_.backlogs_to_deliver(topic)) {
        Visit& visit = deliveries_[{topic, subscription}];
        if (time < visit.until) continue;
        visit = {0, time + host_.env().tuning.courier_patience};
        unattended.push_back(subscription);
    }
    return unattended;
}

wire::SendResponse TransferService::send_response(QueueId queue, std::vector<queue::SendResult> results) {
    wire::SendResponse response{std::move(results)};
    if (!state_.has_queue(queue) || !state_.attributes(queue)->topic) return response;
    response.unattended = call_for_backlogs(queue);
    if (std::ranges::count(response.results, ErrorCode::queue_full, &queue::SendResult::error) == 0) return response;
    const std::vector<queue::BacklogStatus> backlogs = state_.transfers(queue).backlogs;
    const auto slowest = std::ranges::min_element(
        backlogs, {}, [](const queue::BacklogStatus& one) { return std::pair(one.first, UINT64_MAX - one.messages); });
    if (slowest != backlogs.end()) response.slowest = slowest->subscription;
    return response;
}

// --- steps

std::optional<Error> TransferService::check(const wire::ForwardHeader& header, const queue::Command& command) {
    const auto* admit = std::get_if<queue::AdmitTransfer>(&command.operation);
    const bool of_source = std::holds_alternative<queue::Tick>(command.operation) ||
                           std::holds_alternative<queue::BeginTransfer>(command.operation) ||
                           std::holds_alternative<queue::EndTransfer>(command.operation) ||
                           std::holds_alternative<queue::NoteShare>(command.operation) ||
                           std::holds_alternative<queue::DiscardBacklog>(command.operation);
    const bool takes_share = std::holds_alternative<queue::TakeShare>(command.operation);
    if (admit == nullptr && !of_source && !takes_share)
        return Error(ErrorCode::protocol_error, "that is no step of a transfer");
    if (!state_.has_queue(header.queue)) {
        return Error(state_.closed_by(header.queue) > header.home ? ErrorCode::queue_moving
                                                                  : ErrorCode::needs_attributes);
    }
    const CatalogueVersion held = state_.record_version(header.queue);
    if (header.record_version < held) return Error(ErrorCode::stale_catalogue);
    if (header.record_version > held) return Error(ErrorCode::needs_attributes);
    if (takes_share) return std::nullopt;  // it comes from the courier of the first partition
    if (admit != nullptr) {
        // Contents that would be refused stay out of the log. The courier then offers the batch without them.
        if (admit->entries.empty()) return std::nullopt;
        const ErrorCode obstacle = state_.obstacle(header.queue, admit->entries[0].content.size(), admit->like_sends);
        return obstacle == ErrorCode::ok ? space_.refusal(header.queue) : Error(obstacle);
    }
    if (std::holds_alternative<queue::EndTransfer>(command.operation) && cuts_.holds_batches())
        return Error(ErrorCode::overloaded, "batches are held until the backup point has passed");
    if (!(header.subscription ? attend_backlog(header) : attend(header.queue, header.courier)))
        return Error(ErrorCode::already_exists, "another worker is already moving this queue's messages");
    return std::nullopt;
}

void TransferService::handle(uint64_t request, const wire::Forward& forward, Instant deadline) {
    const wire::ForwardHeader& header = forward.header;
    wire::CommandBatch batch;
    if (!wire::decode_commands(forward.request, batch) || batch.commands.size() != 1 ||
        forward.request.size() > limits::batch_bytes_max) {
        return answers_.refuse(request, header.queue, Error(ErrorCode::protocol_error, "that is no single command"));
    }
    queue::Command command{
        header.queue, header.record_version, header.principal, {}, std::move(batch.commands[0].operation)};
    if (std::optional<Error> error = check(header, command))
        return answers_.refuse(request, header.queue, std::move(*error));
    const Source source{header.queue, header.subscription};
    // A delivery's courier gets the messages only once it has a slot for them, and then begins the batch again.
    if (std::holds_alternative<queue::Tick>(command.operation)) return show_work(request, source, !header.subscription);
    const auto* begin = std::get_if<queue::BeginTransfer>(&command.operation);
    if (begin != nullptr && begins_nothing(state_, header.queue, *begin)) return show_work(request, source, true);
    if (const auto* take = std::get_if<queue::TakeShare>(&command.operation);
        take != nullptr && changes_nothing(*take, state_.transfer_work(header.queue).last_redrive))
        return show_work(request, source, false);
    if (auto* admit = std::get_if<queue::AdmitTransfer>(&command.operation))
        keep_what_fits(state_, header.queue, *admit);
    const bool with_batch = begin != nullptr;
    proposals_.submit(std::move(command), forward.request, deadline,
                      [this, request, source, with_batch](Result<queue::Reply> reply) {
                          applied(request, source, with_batch, std::move(reply));
                      });
}

void TransferService::applied(uint64_t request, Source source, bool with_batch, Result<queue::Reply> reply) {
    const QueueId queue = source.first;
    const Error* error = reply ? std::get_if<Error>(&reply->result) : &reply.error();
    // That a batch is over is final. With the code's usual outcome the balancer would ask again and again.
    if (reply && error != nullptr && error->code == ErrorCode::cancelled) {
        return answers_.refuse(request, queue, Error(*error).with_outcome(Outcome::not_applied));
    }
    if (error != nullptr) return answers_.refuse(request, queue, *error);
    const auto* admitted = std::get_if<queue::AdmitReply>(&reply->result);
    if (admitted == nullptr) return show_work(request, source, with_batch);
    wire::Response response = answers_.at_now(queue);
    response.body = wire::TransferResponse{.admitted = *admitted};
    answers_.give(request, std::move(response));
}

void TransferService::show_work(uint64_t request, Source source, bool with_batch) {
    const QueueId queue = source.first;
    if (!state_.has_queue(queue)) return answers_.refuse(request, queue, Error(state_.absence(queue)));
    if (!state_.courier_queues().contains(queue)) forget(queue);
    queue::TransferWork work = state_.transfer_work(queue, source.second);
    if (!source.second) work.unattended = call_for_backlogs(queue);
    if (work.backlog.messages == 0) deliveries_.erase(source);
    wire::Response response = answers_.at_now(queue);
    response.time = answers_.time();
    response.body = wire::TransferResponse{std::move(work)};
    std::vector<queue::Delivery> batch =
        with_batch ? state_.batch(queue, source.second) : std::vector<queue::Delivery>();
    if (batch.empty() || !askers_.has(request)) return answers_.give(request, std::move(response));
    std::get<wire::TransferResponse>(response.body).errors = state_.errors_of_batch(queue);
    std::vector<BodyRef> bodies;
    for (const queue::Delivery& message : batch) bodies.push_back(message.content);
    // The target's answer covers all messages up to one, so none may be missing in between.
    auto give = [this, request, response = std::move(response),
                 batch = std::move(batch)](std::vector<Result<Buffer>> found) mutable {
        auto& messages = std::get<wire::TransferResponse>(response.body).batch;
        for (size_t i = 0; i < batch.size() && found[i]; ++i) {
            messages.push_back(message_of(batch[i], std::move(*found[i])));
        }
        answers_.give(request, std::move(response));
    };
    replica_->bodies().gather(bodies, {state_.owner(queue), nullptr, [] { return false; }}, false,
                              guard_.wrap(std::move(give)));
}

}  // namespace quern::replica
