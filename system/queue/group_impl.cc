// Time and sweeping, and what a group's state is made of.
#include "system/queue/group_impl.h"

#include "system/base/planted/planted_bug.h"

namespace quern::queue {

GroupState::Impl::Impl(GroupImage image, const GroupBounds& bounds)
    : index(image.index),
      time(image.time),
      level(image.level),
      floor(image.catalogue_floor),
      copies_dropped(image.copies_dropped),
      sessions(std::move(image.sessions), bounds.sessions),
      sdk_calls(bounds.sdk_calls, std::move(image.sdk_calls)),
      bounds_(bounds) {
    hash.set(image.rolling_hash);
    for (QueueImage& q : image.queues) {
        auto it = queues.emplace_hint(queues.end(), std::piecewise_construct, std::forward_as_tuple(q.id),
                                      std::forward_as_tuple(q.id, std::move(q.data), bounds));
        it->second.due_turn = q.due_turn;
        it->second.excess_turn = q.excess_turn;
        if (!it->second.data().move) totals.add(it->second.data().counted());
        changed(it->second);
    }
    for (RetiredTable& table : image.retired) retired.retire(std::move(table));
}

GroupImage GroupState::Impl::image() const {
    GroupImage image;
    image.index = index;
    image.time = time;
    image.level = level;
    image.catalogue_floor = floor;
    image.copies_dropped = copies_dropped;
    image.rolling_hash = hash.value();
    if (!PLANTED(tokens_not_in_snapshot)) image.sessions = sessions.image();
    image.sdk_calls = sdk_calls.image();
    image.queues.reserve(queues.size());
    for (const auto& [id, queue] : queues) {
        image.queues.push_back({id, queue.share(), queue.due_turn, queue.excess_turn});
    }
    image.retired.assign(retired.tables().begin(), retired.tables().end());
    return image;
}

QueueState* GroupState::Impl::find(QueueId id) const {
    if (last_found_ != nullptr && last_found_->id() == id) return last_found_;
    auto it = queues.find(id);
    if (it == queues.end()) return nullptr;
    last_found_ = const_cast<QueueState*>(&it->second);
    return last_found_;
}

QueueState* GroupState::Impl::find_open(QueueId id) const {
    QueueState* queue = find(id);
    return queue != nullptr && queue->data().move ? nullptr : queue;
}

template <bool due>
auto GroupState::Impl::finder() {
    return [this](QueueId id) -> std::pair<Scheduled*, ClusterTime> {
        auto it = queues.find(id);
        if (it == queues.end()) return {nullptr, ClusterTime::never()};
        QueueState& queue = it->second;
        return {due ? &queue.due_place : &queue.excess_place, deadline<due>(queue)};
    };
}

void GroupState::Impl::count(QueueState& queue, const Usage& now) {
    const Usage before = std::exchange(queue.counted, now);
    if (now == before) return;
    live += now.messages - before.messages;
    Usage& of_owner = usage[queue.data().owner];
    of_owner += now;
    of_owner -= before;
    if (of_owner == Usage()) usage.erase(queue.data().owner);
}

void GroupState::Impl::changed(QueueState& queue) {
    count(queue, queue.usage());
    if (queue.data().attributes.topic) topics.insert(queue.id());
    if (const QueueData& data = queue.data(); data.extras)
        chores.note(queue.id(), data.move ? nullptr : &*data.extras, data.has_deliveries());
    due_schedule_.note(queue.id(), queue.due_place, deadline<true>(queue));
    excess_schedule_.note(queue.id(), queue.excess_place, deadline<false>(queue));
    due_schedule_.limit_stale(queues.size(), finder<true>());
    excess_schedule_.limit_stale(queues.size(), finder<false>());
    if (const uint32_t count = queue.take_expired_unreceived(); count > 0) expired_unreceived[queue.id()] += count;
    if (queue.take_became_ready() && !queue.announced) {
        queue.announced = true;
        ready.push_back(queue.id());
    }
}

// Lets the queues that have work take turns, so that millions of due messages in one queue do not hold up the others.
template <bool due>
void GroupState::Impl::sweep(QueueSchedule& schedule) {
    ApplyContext ctx = context(nullptr);
    const size_t of_one_queue = std::max<size_t>(bounds_.swept_per_entry_max / 8, 1);
    size_t left = bounds_.swept_per_entry_max;
    while (left > 0) {
        const auto first = schedule.first(finder<due>());
        if (!first || first->at > time) return;
        QueueState& queue = *find(first->queue);
        hash.add(queue.id().value);
        const size_t part = std::min(left, of_one_queue);
        const Counters before = queue.data().counters;
        const size_t done = due ? queue.sweep_due(ctx, part) : queue.sweep_excess(ctx, part);
        QUERN_ASSERT(done > 0 && done <= part);
        left -= done;
        totals.change(before, queue.data().counters);
        if (due) totals.events.lease_ended += before.leased - queue.data().counters.leased;
        if (!PLANTED(first_queue_holds_up_all)) (due ? queue.due_turn : queue.excess_turn) = time;
        changed(queue);
    }
}

void GroupState::Impl::raise_level(uint32_t to) {
    if (to <= level) return;
    level = to;
    hash.add(uint64_t{level});
    for (auto& [id, queue] : queues) {
        queue.set_level(level);
        changed(queue);
    }
}

// Starts an entry: sets the time and sweeps. What is past retention goes first, so that a lease that ends at the same
// time brings nothing back.
void GroupState::Impl::begin_entry(LogIndex entry, ClusterTime stamped) {
    QUERN_ASSERT(entry == index.next());
    index = entry;
    time = std::max(time, std::min(stamped, ClusterTime{cluster_time_ms_max}));
    hash.add(index.value);
    hash.add(static_cast<uint64_t>(time.ms));
    removals_left_ = bounds_.removals_per_entry_max;
    sweep<false>(excess_schedule_);
    sweep<true>(due_schedule_);
    retired.free_slice(bounds_.swept_per_entry_max, dead);
    for (size_t left = bounds_.swept_per_entry_max; left > 0 && chores.next_freeing() <= time;) {
        QueueState& queue = *find(chores.next_to_free());
        left -= queue.free_expired(time, left);
        changed(queue);
    }
    // A leader's first entry of its term has no time.
    if (PLANTED(tokens_in_leader_memory) && stamped == ClusterTime{}) sessions = SessionTable(bounds_.sessions);
    sessions.expire(time);
    sdk_calls.expire(time, bounds_.sessions.expired_per_entry_max);
}

ClusterTime GroupState::Impl::next_deadline() {
    if (!retired.empty()) return time;
    ClusterTime next = chores.next_freeing();
    if (const auto due = due_schedule_.first(finder<true>())) next = std::min(next, due->at);
    if (const auto excess = excess_schedule_.first(finder<false>())) next = std::min(next, excess->at);
    return std::max(next, time);
}

const char* violated_in_extras(const QueueData& data) {
    if (data.attributes.topic) {
        if (!data.extras) return data.table.size() > 0 ? "a topic without backlogs" : nullptr;
        if (const char* wrong = data.extras->backlogs.violated(data.table, data.extras->batches)) return wrong;
    }
    if (data.extras) return data.extras->violated(data.table);
    return data.attributes.fifo && data.table.size() > 0 ? "a FIFO queue without lanes" : nullptr;
}

const char* violated_in_table(const QueueData& data, ClusterTime now) {
    const Counters& c = data.counters;
    if (!data.table.consistent()) return "masks of a table disagree";
    std::array<uint64_t, 3> count{};
    uint64_t bytes = 0;
    uint64_t leased_bytes = 0;
    int64_t sent_before = 0;
    uint64_t number = 0;
    for (const MessagePage* page = data.table.next_page(0, number); page != nullptr;
         page = data.table.next_page(number + 1, number)) {
        for (uint64_t left = page->live; left != 0; left &= left - 1) {
            const auto bit = static_cast<unsigned>(std::countr_zero(left));
            const MessageSeq seq{number * page_messages + bit};
            const MessageRecord& r = page->record(bit);
            const MessageState state = page->state(bit);
            ++count[static_cast<size_t>(state)];
            bytes += r.size_bytes;
            if (state == MessageState::leased) leased_bytes += r.size_bytes;
            if (seq.value == 0 || seq >= data.next_seq()) return "a message was never sent";
            if (r.sent_ms < sent_before || r.sent_ms > now.ms) return "messages out of order of time";
            sent_before = r.sent_ms;
            if (r.body_bytes > r.size_bytes) return "a body larger than its message";
            const bool leaves = is_leaving(r) && state == MessageState::delayed && data.extras;
            if ((r.due_ms == 0) != (state == MessageState::ready) || r.due_ms < 0 ||
                (r.due_ms > cluster_time_ms_max + span_ms_max && !leaves)) {
                return "a due time does not fit its state";
            }
            if ((state == MessageState::leased && r.epoch == 0) ||
                (state == MessageState::delayed && r.epoch != 0 && !leaves)) {
                return "a lease epoch does not fit its state";
            }
            if (r.received_ms < 0 || r.received_ms > now.ms || r.first_received_ms < 0 ||
                r.first_received_ms > r.received_ms) {
                return "receive times out of order";
            }
        }
    }
    if (count[0] != c.ready || count[1] != c.delayed || count[2] != c.leased) return "counts are wrong";
    if (bytes != c.live_bytes || leased_bytes != data.leased_bytes) return "byte counts are wrong";
    if (c.sent != c.live() + c.deleted + c.expired + c.purged + c.dropped) {
        return "messages are not conserved";
    }
    if (!data.next_seq()) return "sends are miscounted";
    return nullptr;
}

void GroupState::Impl::check_invariants() {
    uint64_t announced = 0;
    uint64_t held = 0;
    std::map<UserId, Usage> used;
    Totals open;
    for (const auto& [id, queue] : queues) {
        const QueueData& data = queue.data();
        const char* wrong = violated_in_table(data, time);
        if (wrong == nullptr) wrong = violated_in_extras(data);
        QUERN_ASSERT_MSG(wrong == nullptr, wrong);
        QUERN_ASSERT(!data.extras || data.extras->lanes.matches(data.table));
        QUERN_ASSERT(queue.id() == id && data.level == level);
        QUERN_ASSERT(queue.due().matches(queue.data().table));
        QUERN_ASSERT(queue.due_place.at <= deadline<true>(queue));
        QUERN_ASSERT(queue.excess_place.at <= deadline<false>(queue));
        if (queue.announced) ++announced;
        held += queue.usage().messages;
        if (!data.move) open.add(data.counted());
        if (queue.usage() != Usage()) used[queue.data().owner] += queue.usage();
    }
    QUERN_ASSERT(held == live);
    QUERN_ASSERT(used == usage);
    QUERN_ASSERT(open.counts == totals.counts);
    QUERN_ASSERT(announced == ready.size());
    QUERN_ASSERT(sessions.consistent(time));
    QUERN_ASSERT(sdk_calls.consistent(time));
    for (const RetiredTable& table : retired.tables()) {
        QUERN_ASSERT(table.messages.size() > 0 && table.messages.consistent());
    }
}

}  // namespace quern::queue
