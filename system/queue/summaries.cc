// What a group's state tells people who watch it. Each answer takes a short time, however many queues there are.
#include "system/queue/group_impl.h"

namespace quern::queue {

namespace {

uint64_t leaving_of(const QueueData& data) {
    if (!data.extras) return 0;
    const Transfers transfers = data.extras->transfers();
    if (transfers.redrives.empty() || data.extras->current_share() != nullptr) return transfers.leaving;
    const Redrive& last = transfers.redrives.back();
    const bool waits = last.is_active() && last.obstacle != ErrorCode::ok;
    return std::max(transfers.leaving, waits ? last.to_move - std::min(last.moved, last.to_move) : 0);
}

GroupState::Summary summary_of(const QueueState& queue, ClusterTime now) {
    const QueueData& data = queue.data();
    const MessageSeq first = data.next_unexpired({}, now);
    const bool holds_dead_letters = data.dead_letters_taken() > 0 && first != no_message &&
                                    (data.mark_of(first).source || data.mark_of(data.next_seq().prev()).source);
    return {queue.id(),
            data.counters,
            holds_dead_letters ? std::min(data.dead_letters_taken(), data.counters.live()) : 0,
            first == no_message ? ClusterTime::never() : ClusterTime{data.table.find(first)->sent_ms},
            (data.attributes.paused & receives_paused) != 0,
            leaving_of(data),
            data.extras ? data.extras->moved : 0,
            data.attributes.topic};
}

}  // namespace

const MessageCounts& GroupState::message_counts() const { return impl_->totals.counts; }

MessageEvents GroupState::take_events() { return std::exchange(impl_->totals.events, {}); }

std::optional<GroupState::Summary> GroupState::summary(QueueId queue) const {
    const QueueState* state = impl_->find_open(queue);
    return state == nullptr ? std::nullopt : std::optional(summary_of(*state, impl_->time));
}

QueueId GroupState::survey(QueueId after, size_t count_max, const std::function<void(const Summary&)>& visit) const {
    auto next = impl_->queues.upper_bound(after);
    for (; next != impl_->queues.end() && count_max > 0; ++next, --count_max) {
        after = next->first;
        if (!next->second.data().move) visit(summary_of(next->second, impl_->time));
    }
    return next == impl_->queues.end() ? QueueId{} : after;
}

std::optional<ClusterTime> GroupState::lease_begun(const Receipt& lease) const {
    const QueueState* state = impl_->find_open(lease.queue);
    const MessageRecord* record = state == nullptr ? nullptr : state->data().table.find(lease.seq);
    const bool stands = record != nullptr && record->epoch == lease.epoch.value &&
                        state->data().table.state(lease.seq) == MessageState::leased;
    return stands ? std::optional(ClusterTime{record->received_ms}) : std::nullopt;
}

}  // namespace quern::queue
