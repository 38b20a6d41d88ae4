#include "system/replica/service/queue_service.h"

#include "system/base/planted/planted_bug.h"
#include "system/base/tuning.h"

namespace quern::replica {

namespace {

class FrozenQueue final : public SnapshotSource {
public:
    explicit FrozenQueue(std::unique_ptr<queue::FrozenGroup> frozen) : frozen_(std::move(frozen)) {}
    Buffer next_chunk(size_t bytes_target) override { return frozen_->next_chunk(bytes_target); }
    std::vector<BodyRef> next_bodies(size_t count_max) override { return frozen_->next_bodies(count_max); }

private:
    std::unique_ptr<queue::FrozenGroup> frozen_;
};

}  // namespace

QueueService::QueueService(GroupHost& host, ClusterClock& clock, const Options& options)
    : host_(host),
      options_(options),
      state_(options.tables.group),
      space_(host, state_, *options.room),
      proposals_(host.env(), clock),
      ticks_(host.env(), clock, state_, proposals_),
      askers_(host.env().tuning.waiting_request_bytes_max),
      answers_(host.env(), options.self, clock, state_, status_, askers_, *options.answers),
      polls_(host.env(), *this, options.tables.waiters_max),
      catch_up_(host.env(), clock, state_, proposals_, askers_, *options.requests, polls_),
      transfers_(host, state_, space_, proposals_, askers_, answers_) {}

void QueueService::set_replica(GroupReplica& replica) {
    replica_ = &replica;
    answers_.set_replica(replica);
    proposals_.set_replica(replica);
    space_.set_replica(replica);
    transfers_.set_replica(replica);
}

std::vector<queue::Reply> QueueService::apply_commands(const raft::Entry& entry) {
    wire::CommandBatch& batch = decoder_.decode(entry.payload);
    if (PLANTED(apply_by_local_clock)) batch.time = answers_.clock().time(now()).value_or(batch.time);
    transfers_.cuts().before_entry(batch.time);
    state_.begin_entry(entry.index, batch.time, batch.level);
    answers_.clock().correction().on_logged(state_.time());
    if (batch.level != 0 && host_.observer() != nullptr)
        host_.observer()->level_raised(replica_->group(), entry.index, batch.level);
    std::vector<queue::Reply> replies;
    replies.reserve(batch.commands.size());
    UserId last;
    for (const queue::Command& command : batch.commands) {
        if (std::holds_alternative<queue::Tick>(command.operation)) ticks_.applied();
        if (command.principal != last) options_.users->came(last = command.principal, now());
        replies.push_back(state_.apply(command, entry.payload.data()));
        transfers_.cuts().applied(command);
        const auto* admit = std::get_if<queue::AdmitTransfer>(&command.operation);
        const auto* admitted = admit == nullptr ? nullptr : std::get_if<queue::AdmitReply>(&replies.back().result);
        if (admitted != nullptr && !admit->source_name.empty() && status_.leader_ready) {
            const auto count = std::ranges::upper_bound(admit->numbers, admitted->through) - admit->numbers.begin();
            options_.traffic->note_dead_letters(replica_->group(), command.queue, count);
        }
        const auto* deleted = std::get_if<queue::DeleteReply>(&replies.back().result);
        if (deleted != nullptr && status_.leader_ready) {
            options_.traffic->note_late_deletes(replica_->group(), command.queue, command.record_version,
                                                deleted->late_ignored);
        }
        if (ReplicaObserver* observer = host_.observer()) {
            observer->command_applied(options_.self, replica_->group(), entry.index, state_.time(), command,
                                      replies.back());
            if (std::holds_alternative<queue::SealQueue>(command.operation) ||
                std::holds_alternative<queue::AdoptQueue>(command.operation)) {
                for (const bool on : {true, false}) replica_->set_activity(Activity::queue_closed, on);
            }
        }
    }
    return replies;
}

void QueueService::apply(const raft::Entry& entry) {
    std::vector<queue::Reply> replies;
    if (entry.kind == raft::EntryKind::command) {
        replies = apply_commands(entry);
    } else {
        state_.begin_entry(entry.index, ClusterTime{}, same_level);
    }
    for (const BodyRef& body : state_.take_dead_bodies()) replica_->drop_body(body);
    space_.count_messages();
    for (const QueueId queue : state_.take_courier_queues()) {
        if (status_.leader_ready) transfers_.needs_courier(queue);
    }
    proposals_.resolve(entry.index, entry.term, replies);
    const std::vector<QueueId> ready = state_.take_ready_queues();
    const std::vector<QueueId> dropped = state_.take_dropped_queues();
    for (QueueId queue : dropped) {
        if (!PLANTED(drop_leaves_polls_parked)) polls_.queue_dropped(queue);
    }
    const queue::MessageEvents events = state_.take_events();
    const std::map<QueueId, uint64_t> expired = state_.take_expired_unreceived();
    if (!status_.leader_ready) return;
    options_.traffic->count(events);
    for (const auto& [queue, count] : expired) options_.traffic->note_expired(queue, count);
    for (QueueId queue : ready) polls_.wake(queue);
    ticks_.schedule();
}

void QueueService::flush() {
    const uint32_t level = host_.level();
    proposals_.announce_level(level >= lossless_level && level > state_.level() ? level : 0);
    proposals_.set_applied(state_.time(), state_.level());
    proposals_.flush([this](const std::vector<queue::Command>& entry) { polls_.hand_off(entry); });
}

void QueueService::leadership_lost() {
    proposals_.give_up();
    polls_.leadership_lost();
    transfers_.leadership_lost();
}

void QueueService::status_changed(const raft::Status& status) {
    const bool was_leader = status_.role == raft::Role::leader;
    const bool same_term = status_.term == status.term;
    const bool became_ready = status.leader_ready && !status_.leader_ready;
    status_ = status;
    proposals_.set_leading(status.leader_ready);
    if (was_leader && (status.role != raft::Role::leader || !same_term)) {
        ticks_.stop();
        leadership_lost();
    }
    if (!became_ready) return;
    ticks_.schedule();
    for (const QueueId queue : state_.courier_queues()) transfers_.needs_courier(queue);
}

std::unique_ptr<SnapshotSource> QueueService::freeze() { return std::make_unique<FrozenQueue>(state_.freeze()); }

Result<void> QueueService::restore(const std::vector<Buffer>& chunks) {
    Result<queue::GroupState> restored = queue::GroupState::restore(chunks, options_.tables.group);
    if (!restored) return fail(std::move(restored.error()));
    leadership_lost();
    state_ = std::move(*restored);
    answers_.clock().correction().on_logged(state_.time());
    space_.count_messages();
    return {};
}

}  // namespace quern::replica
