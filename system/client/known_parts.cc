#include "system/client/known_parts.h"

#include "system/base/planted/planted_bug.h"
#include "system/base/prng.h"

namespace quern::client {

// A client's sends in flight gather at about so many partitions. Spread over dozens, each would cost the balancer and
// the leader system calls of its own.
constexpr size_t partitions_sent_to_at_once = 4;

QueueParts::QueueParts(PartCalls& calls, std::string name, const wire::PartsResponse& told)
    : id_(told.parts.all.front().id), name_(std::move(name)), known_(told), desk_(calls, name_, known_.parts) {
    if (told.parts.all.size() <= 1) return;
    // Otherwise short-lived clients would all receive from the first partition, and starve the others.
    const size_t start = bounded(calls.env().entropy.next(), told.parts.all.size());
    turns_ = 2 * start;
    desk_.start_at(told.parts.all[start].id);
    // Otherwise clients that start together would all use the same few partitions, and move on together.
    if (told.parts.all.size() > partitions_sent_to_at_once) last_sent_to_ = start;
}

void QueueParts::learn(const wire::PartsResponse& told) {
    if (told.record_version <= known_.record_version) return;
    known_ = told;
    std::erase_if(avoided_, [this](const auto& avoided) { return known_.parts.find(avoided.first) == nullptr; });
    desk_.parts_changed();
}

bool QueueParts::is_avoided(QueueId part, Instant now) const {
    const auto found = avoided_.find(part);
    return found != avoided_.end() && (now < found->second || PLANTED(partition_avoided_for_ever));
}

QueueId QueueParts::begin_send(Instant now) {
    const std::vector<metadata::Parts::Part>& all = known_.parts.all;
    QueueId best = is_confirmed() ? QueueId{} : id_;
    size_t fewest = is_confirmed() ? SIZE_MAX : 0;
    size_t in_flight = 1;
    for (const auto& [part, count] : sends_in_flight_) in_flight += count;
    const size_t kept_below = all.size() > partitions_sent_to_at_once ? in_flight / partitions_sent_to_at_once : 0;
    // Step 0 asks whether the partition of the last send is kept.
    for (size_t step = 0, last = last_sent_to_; step <= all.size() && fewest > 0; ++step) {
        const size_t place = (last + step) % all.size();
        const metadata::Parts::Part& part = all[place];
        // The first partition never closes, whatever a balancer says.
        const bool closing = part.closing && place > 0 && !PLANTED(closing_part_takes_sends);
        const auto sending = sends_in_flight_.find(part.id);
        const size_t count = sending == sends_in_flight_.end() ? 0 : sending->second;
        if (closing || count >= (step == 0 ? kept_below : fewest) || is_avoided(part.id, now)) continue;
        best = part.id;
        fewest = step == 0 ? 0 : count;
        last_sent_to_ = place;
    }
    if (best) ++sends_in_flight_[best];
    return best;
}

void QueueParts::end_send(QueueId part) {
    if (--sends_in_flight_.at(part) == 0) sends_in_flight_.erase(part);
}

// Rendezvous hashing (Thaler and Ravishankar, 1998).
QueueId QueueParts::part_for(SessionId session, const std::set<QueueId>& except) const {
    std::pair<uint64_t, QueueId> best{0, except.contains(id_) ? QueueId{} : id_};
    for (const metadata::Parts::Part& part : known_.parts.all) {
        if (part.closing || except.contains(part.id)) continue;
        best = std::max(best, {mix64(session.value ^ mix64(part.id.value)), part.id});
    }
    return best.second;
}

std::vector<QueueId> QueueParts::in_turn(Instant now) {
    std::vector<QueueId> ids;
    for (const metadata::Parts::Part& part : known_.parts.all) ids.push_back(part.id);
    std::rotate(ids.begin(), ids.begin() + static_cast<ptrdiff_t>(turns_ / 2 % ids.size()), ids.end());
    if (turns_++ % 2 == 0)
        std::stable_partition(ids.begin(), ids.end(), [this](QueueId id) { return known_.parts.is_closing(id); });
    if (!avoided_.empty() && !PLANTED(receive_waits_for_its_partition))
        std::stable_partition(ids.begin(), ids.end(), [&](QueueId id) { return !is_avoided(id, now); });
    return ids;
}

std::shared_ptr<QueueParts> KnownParts::find(QueueId queue) const {
    const auto found = queues_.find(queue);
    return found == queues_.end() ? nullptr : found->second;
}

std::shared_ptr<QueueParts> KnownParts::add(PartCalls& calls, const std::string& name,
                                            const wire::PartsResponse& told) {
    if (std::shared_ptr<QueueParts> known = find(told.parts.all.front().id)) {
        known->learn(told);
        return known;
    }
    if (queues_.size() >= count_max_) {
        const auto unused =
            std::ranges::find_if(queues_, [](const auto& queue) { return queue.second.use_count() == 1; });
        if (unused != queues_.end()) queues_.erase(unused);
    }
    return queues_[told.parts.all.front().id] = std::make_shared<QueueParts>(calls, name, told);
}

}  // namespace quern::client
