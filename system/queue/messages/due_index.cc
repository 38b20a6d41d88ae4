#include "system/queue/messages/due_index.h"

#include <algorithm>

#include "system/base/planted/planted_bug.h"

namespace quern::queue {

namespace {

std::vector<DueMessage> waiting(const MessageTable& table) {
    std::vector<DueMessage> found;
    uint64_t number = 0;
    for (const MessagePage* page = table.next_page(0, number); page != nullptr;
         page = table.next_page(number + 1, number)) {
        for (uint64_t left = page->live & ~page->marks[0]; left != 0; left &= left - 1) {
            const auto bit = static_cast<unsigned>(std::countr_zero(left));
            if (is_leaving(page->record(bit))) continue;
            found.push_back({page->record(bit).due_ms, MessageSeq{number * page_messages + bit}});
        }
    }
    std::sort(found.begin(), found.end());
    return found;
}

}  // namespace

DueIndex::Runs::iterator DueIndex::run_of(const DueMessage& item) {
    const auto after = runs_->upper_bound(item);
    return after == runs_->begin() ? after : std::prev(after);
}

void DueIndex::add(int64_t due_ms, MessageSeq seq) {
    const DueMessage item{due_ms, seq};
    if (!runs_) {
        runs_ = std::make_unique<Runs>();
        runs_->emplace(item, Run{item});
        return;
    }
    auto at = run_of(item);
    if (item < at->first) {
        auto first = runs_->extract(at);
        first.key() = item;
        at = runs_->insert(std::move(first)).position;
    }
    if (at->second.size() == run_max_) {
        // Most leases end after all others: then the full run stays full.
        const bool last = item > at->second.back();
        const auto half = last ? at->second.end() : at->second.begin() + static_cast<ptrdiff_t>(run_max_ / 2);
        Run upper(half, at->second.end());
        at->second.erase(half, at->second.end());
        const DueMessage key = last ? item : upper.front();
        const auto next = runs_->emplace_hint(std::next(at), key, std::move(upper));
        if (item >= key) at = next;
    }
    Run& run = at->second;
    run.insert(std::upper_bound(run.begin(), run.end(), item), item);
}

void DueIndex::remove(int64_t due_ms, MessageSeq seq) {
    if (!runs_ || PLANTED(stale_due_times_stay)) return;
    const DueMessage item{due_ms, seq};
    const auto at = run_of(item);
    Run& run = at->second;
    const auto found = std::lower_bound(run.begin(), run.end(), item);
    if (found == run.end() || *found != item) return;
    run.erase(found);
    if (run.empty()) {
        runs_->erase(at);
        if (runs_->empty()) clear();
        return;
    }
    if (run.size() >= run_max_ / 4) return;
    if (const auto next = std::next(at); next != runs_->end()) merge_into_previous(next);
    if (at != runs_->begin()) merge_into_previous(at);
}

void DueIndex::merge_into_previous(Runs::iterator run) {
    Run& before = std::prev(run)->second;
    if (before.size() + run->second.size() > run_max_ / 2) return;
    before.insert(before.end(), run->second.begin(), run->second.end());
    runs_->erase(run);
}

void DueIndex::rebuild(const MessageTable& table) {
    clear();
    const std::vector<DueMessage> all = waiting(table);
    if (!all.empty()) runs_ = std::make_unique<Runs>();
    for (size_t from = 0; from < all.size(); from += run_max_) {
        const auto first = all.begin() + static_cast<ptrdiff_t>(from);
        const auto count = static_cast<ptrdiff_t>(std::min(run_max_, all.size() - from));
        runs_->emplace_hint(runs_->end(), *first, Run(first, first + count));
    }
}

size_t DueIndex::size() const {
    if (!runs_) return 0;
    size_t count = 0;
    for (const auto& [key, run] : *runs_) count += run.size();
    return count;
}

size_t DueIndex::memory_bytes() const {
    if (!runs_) return 0;
    size_t bytes = sizeof(Runs);
    for (const auto& [key, run] : *runs_) bytes += sizeof(Runs::value_type) + run.capacity() * sizeof(DueMessage);
    return bytes;
}

bool DueIndex::matches(const MessageTable& table) const {
    if (!runs_) return waiting(table).empty();
    std::vector<DueMessage> all;
    for (const auto& [key, run] : *runs_) {
        if (run.empty() || run.size() > run_max_ || run.front() < key) return false;
        all.insert(all.end(), run.begin(), run.end());
    }
    return !all.empty() && all == waiting(table);
}

}  // namespace quern::queue
