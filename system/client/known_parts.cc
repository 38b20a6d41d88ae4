#include "system/client/known_parts.h"

#include "system/base/planted/planted_bug.h"
#include "system/base/prng.h"

namespace quern::client {

void QueueParts::learn(const wire::PartsResponse& told) {
    if (told.record_version <= known_.record_version) return;
    known_ = told;
    desk_.parts_changed();
}

void QueueParts::lose(QueueId part) {
    QUERN_ASSERT(part != id_);
    std::erase_if(known_.parts.all, [part](const metadata::Parts::Part& one) { return one.id == part; });
    desk_.parts_changed();
}

QueueId QueueParts::next_for_a_send() {
    const std::vector<metadata::Parts::Part>& all = known_.parts.all;
    if (!is_confirmed()) return id_;
    for (size_t tried = 0; tried < all.size(); ++tried) {
        const metadata::Parts::Part& part = all[++sends_ % all.size()];
        if (!part.closing || PLANTED(closing_part_takes_sends)) return part.id;
    }
    return id_;
}

// Rendezvous hashing (Thaler and Ravishankar, 1998).
QueueId QueueParts::part_for(SessionId session) const {
    std::pair<uint64_t, QueueId> best{0, id_};
    for (const metadata::Parts::Part& part : known_.parts.all) {
        if (!part.closing) best = std::max(best, {mix64(session.value ^ mix64(part.id.value)), part.id});
    }
    return best.second;
}

std::vector<QueueId> QueueParts::in_turn() {
    std::vector<QueueId> ids;
    for (const metadata::Parts::Part& part : known_.parts.all) ids.push_back(part.id);
    std::rotate(ids.begin(), ids.begin() + static_cast<ptrdiff_t>(turns_ / 2 % ids.size()), ids.end());
    if (turns_++ % 2 == 0)
        std::stable_partition(ids.begin(), ids.end(), [this](QueueId id) { return known_.parts.is_closing(id); });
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
