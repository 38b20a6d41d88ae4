#include "harness/backups/cut_ledger.h"

#include <fmt/format.h>

namespace quern::harness {

void CutLedger::sending(const std::string& queue, const std::string& body) {
    ++lives_.try_emplace({queue, body}, Life{latest_[queue]}).first->second.sends;
}

void CutLedger::sent(const std::string& queue, const std::string& body, ClusterTime time) {
    Life& life = lives_.at({queue, body});
    life.sent_by = std::min(life.sent_by, time);
    life.number = ++acknowledged_;
}

void CutLedger::deleting(const std::string& queue, const std::string& body) {
    Life& life = lives_.at({queue, body});
    life.deleted_after = std::min(life.deleted_after, latest_[queue]);
}

void CutLedger::deleted(const std::string& queue, const std::string& body, ClusterTime time) {
    Life& life = lives_.at({queue, body});
    life.deleted_by = std::min(life.deleted_by, time);
}

// A FIFO queue has one sender, who waits for each answer.
void CutLedger::judge_order(const std::string& queue, const std::vector<std::string>& bodies, Verdict& verdict) const {
    uint64_t last = 0;
    for (const std::string& body : bodies) {
        const auto life = lives_.find({queue, body});
        if (life == lives_.end() || life->second.number == 0) continue;
        if (std::exchange(last, life->second.number) > life->second.number)
            verdict.wrong.push_back(fmt::format("{} has {} behind a later message", queue, body));
    }
}

CutLedger::Verdict CutLedger::judge(const QueueContents& restored, ClusterTime cut, bool one_moment) const {
    Verdict verdict;
    std::map<Key, uint64_t> copies;
    for (const auto& [queue, bodies] : restored) {
        std::string home = queue;
        for (const auto& [source, path] : paths_) {
            if (path.target == queue && !path.by_clients) home = source;
        }
        for (const std::string& body : bodies) ++copies[{home, body}];
        if (queue.ends_with(".fifo")) judge_order(queue, bodies, verdict);
    }
    const auto count = [&copies](const Key& key) { return copies.contains(key) ? copies.at(key) : 0; };
    const auto wrong = [&verdict](const Key& key, std::string_view what) {
        verdict.wrong.push_back(fmt::format("message {} of {} {}", key.second.substr(0, 20), key.first, what));
    };
    for (const auto& [key, number] : copies) {
        if (!lives_.contains(key)) wrong(key, "was never sent");
    }
    for (const auto& [key, life] : lives_) {
        const Path* path = paths_.contains(key.first) ? &paths_.at(key.first) : nullptr;
        const bool required = life.sent_by <= cut && life.deleted_after > cut;
        const bool came_later = times_are_exact && life.sends == 1 && life.number != 0 && life.sent_by > cut;
        const bool forbidden = came_later || life.sent_after > cut || (life.deleted_by <= cut && life.sends == 1);
        verdict.required += required ? 1 : 0;
        verdict.forbidden += forbidden ? 1 : 0;
        if (required && count(key) == 0) wrong(key, "was acknowledged before the cut, and is missing");
        if (forbidden && count(key) > 0) wrong(key, "was deleted before the cut or sent after it, and is there");
        if (count(key) > life.sends + (path != nullptr && !path->by_clients && !one_moment ? 1 : 0))
            wrong(key, "is there twice");
        if (path != nullptr && path->by_clients && one_moment && life.sent_by <= cut &&
            count(key) + count({path->target, key.second}) == 0)
            wrong(key, "was passed on to another queue, and is in neither");
    }
    return verdict;
}

}  // namespace quern::harness
