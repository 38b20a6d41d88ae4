// Q26: a queue is open in one group at a time, and opens as it was closed. The judge of the new group goes on with the
// reference queue of the old one, so all other promises are checked across the move.
#include <algorithm>

#include <fmt/format.h>

#include "harness/model/group_judge.h"

namespace quern::harness {

namespace {

// Only a pre-copy has no time. That stands behind the state's size, and the kind, size, version and index of its first
// item (docs/formats/group_state.md).
bool is_precopy(const queue::AdoptQueue& adoption) {
    constexpr size_t time_at = 4 + 1 + 4 + 4 + 8;
    return adoption.image.size() >= time_at + 8 && std::ranges::count(adoption.image.subspan(time_at, 8), 0) == 8;
}

// An image names its feature level in the item after the first.
uint32_t level_of(const queue::AdoptQueue& adoption) {
    constexpr size_t kind_at = 4 + 1 + 4 + 44;
    constexpr uint8_t level_kind = 12;
    return adoption.image.size() > kind_at + 5 && adoption.image[kind_at] == level_kind ? adoption.image[kind_at + 5]
                                                                                        : 0;
}

}  // namespace

// Returns true if nothing else is to be judged of the command.
bool GroupJudge::judge_move(const queue::Command& command, const queue::Reply& reply) {
    const Error* error = std::get_if<Error>(&reply.result);
    const QueueId id = command.queue;
    if (std::holds_alternative<queue::SealQueue>(command.operation)) {
        if (error == nullptr) seal(id, command.record_version);
    } else if (const auto* adoption = std::get_if<queue::AdoptQueue>(&command.operation)) {
        if (error == nullptr) adopt(id, command.record_version, *adoption);
    } else if (std::holds_alternative<queue::DropCopy>(command.operation)) {
        drop_copy(id, command.record_version);
    } else {
        const bool moving = error != nullptr && error->code == ErrorCode::queue_moving;
        if (moving != closed_.contains(id)) {
            found("Q26", fmt::format("queue {} is {}", id.value,
                                     moving ? "called closed, but is not" : "closed, but answers"));
        }
        return moving || closed_.contains(id);
    }
    return true;
}

bool GroupJudge::is_early(const queue::Command& command) const {
    const auto* adoption = std::get_if<queue::AdoptQueue>(&command.operation);
    return adoption != nullptr && !effects_.seals.contains({command.queue, command.record_version}) &&
           !is_precopy(*adoption);
}

void GroupJudge::seal(QueueId id, CatalogueVersion move) {
    const auto queue = queues_.find(id);
    if (queue == queues_.end() || queue->second.home > move) {
        const auto copy = closed_.find(id);
        if (copy != closed_.end() && copy->second.move == move) return;
        return found("Q26",
                     fmt::format("queue {} is closed for move {}, which is not its next one", id.value, move.value));
    }
    effects_.seals[{id, move}] = {this, time_, queue->second};
    effects_.places[id] = {GroupId{}, move};
    effects_.journal.add_closing(id, now_ns_);
    closed_[id] = {move, std::move(queue->second)};
    queues_.erase(queue);
}

void GroupJudge::adopt(QueueId id, CatalogueVersion move, const queue::AdoptQueue& adoption) {
    const auto copy = closed_.find(id);
    if (copy != closed_.end() && copy->second.move == move) return;
    const auto seal = effects_.seals.find({id, move});
    const char* wrong = nullptr;
    const bool precopy = is_precopy(adoption);
    if (adoption.as_of < floor_) wrong = "its copy may have been dropped since";
    if (queues_.contains(id) || (copy != closed_.end() && copy->second.move > move))
        wrong = "the group has a later one";
    if (!precopy && (seal == effects_.seals.end() || seal->second.time > time_))
        wrong = "no group had closed it by then";
    if (wrong != nullptr) {
        return found("Q26", fmt::format("queue {} is adopted for move {}, but {}", id.value, move.value, wrong));
    }
    if (precopy) {
        closed_[id] = {move.prev(), {}};  // it must never open
        return;
    }
    raise_level(level_of(adoption));
    closed_[id] = {move, seal->second.queue};
    old_turns_.erase(id);
    due_turns_.erase(id);
    take_past(id, *seal->second.judge);
}

// Takes over what answers are compared with. A message that is gone there counts as gone here from now on.
void GroupJudge::take_past(QueueId id, const GroupJudge& from) {
    sources_.insert(from.sources_.begin(), from.sources_.end());
    sources_[from.group_] = &from;
    const ReferenceQueue& queue = closed_.at(id).queue;
    for (auto at = from.births_.lower_bound({id, {}}); at != from.births_.end() && at->first.first == id; ++at) {
        if (at->first.second >= queue.next_seq()) break;
        const auto [mine, fresh] = births_.insert(*at);
        if (fresh) mine->second.born = index_;
        const bool live = queue.find(at->first.second) != nullptr;
        mine->second.gone = live ? LogIndex(UINT64_MAX) : fresh ? index_ : std::min(mine->second.gone, index_);
    }
    for (auto at = from.leases_.lower_bound({id, {}, {}}); at != from.leases_.end() && get<0>(at->first) == id; ++at) {
        leases_[at->first] = at->second;
    }
    for (const auto& [session, below] : from.acknowledged_)
        acknowledged_[session] = std::max(acknowledged_[session], below);
}

void GroupJudge::drop_copy(QueueId id, CatalogueVersion home) {
    floor_ = std::max(floor_, home);
    const auto copy = closed_.find(id);
    if (copy != closed_.end() && copy->second.move < home) closed_.erase(copy);
    const auto queue = queues_.find(id);
    if (queue == queues_.end()) return;
    // A partition ends by a move to its own group. If its queue is deleted meanwhile, it is its own copy. It may not come
    // back then, and the history must account for its messages.
    const QueueJournal* journal = effects_.journal.find(id);
    if (queue->second.home < home && journal != nullptr && journal->name && journal->name->first != id) {
        return drop({id, home, {}, {}, queue::DropQueue{}});
    }
    if (queue->second.home < home)
        found("Q26", fmt::format("queue {} is dropped as a copy while it is open", id.value));
    touched_.insert(id);  // it must still be there
}

// Follows an EnsureQueue. Returns false if the queue stays closed.
bool GroupJudge::open(QueueId id, CatalogueVersion home) {
    if (queues_.contains(id)) return true;
    const auto copy = closed_.find(id);
    if (copy != closed_.end() && home <= copy->second.move) return false;
    Effects::Place& place = effects_.places[id];
    const CatalogueVersion closed_by = copy == closed_.end() ? CatalogueVersion{} : copy->second.move;
    if (place.open_in && (closed_by || place.closed_by)) {
        found("Q26", fmt::format("queue {} opens, and is open in group {}", id.value, place.open_in.value));
    } else if (closed_by < place.closed_by) {
        found("Q26", fmt::format("queue {} opens without what was done to it before move {}", id.value,
                                 place.closed_by.value));
    }
    place.open_in = group_;
    if (copy == closed_.end()) return true;
    queues_[id] = std::move(copy->second.queue);
    closed_.erase(copy);
    touched_.insert(id);
    return true;
}

// Looks in other groups, too, since the replies of a queue move with it.
const GroupJudge::Remembered* GroupJudge::find_token(const TokenKey& key, QueueId queue) const {
    if (const Remembered* here = tokens_.find(key)) return here;
    for (const auto& [group, judge] : sources_) {
        const Remembered* there = judge->tokens_.find(key);
        if (there != nullptr && there->queue == queue) return there;
    }
    return nullptr;
}

}  // namespace quern::harness
