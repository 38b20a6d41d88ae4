#include "system/storage/read_turns.h"

#include "system/base/planted/planted_bug.h"

namespace quern::storage {

void ReadTurns::wait(UserId reader, uint64_t bytes, Callback<void()> start) {
    auto& entry = *readers_.try_emplace(reader).first;
    entry.second.waiting.push_back({next_ordinal_++, bytes, std::move(start)});
    if (entry.second.waiting.size() == 1) line_.insert(place(entry));
}

Callback<void()> ReadTurns::next() {
    if (line_.empty()) return {};
    auto& entry = *readers_.find(std::get<UserId>(*line_.begin()));
    Reader& reader = entry.second;
    const uint64_t bytes = reader.waiting.front().bytes;
    const bool room = under_way_ == 0 || under_way_ + bytes <= bytes_max_;
    if (!room && !PLANTED(bodies_read_without_bound) && !PLANTED(each_body_reads_its_entry)) return {};
    line_.erase(line_.begin());
    Callback<void()> start = std::move(reader.waiting.front().start);
    reader.waiting.pop_front();
    reader.under_way += bytes;
    under_way_ += bytes;
    if (!reader.waiting.empty()) line_.insert(place(entry));
    return start;
}

void ReadTurns::ended(UserId reader, uint64_t bytes) {
    const auto entry = readers_.find(reader);
    QUERN_ASSERT(entry != readers_.end() && entry->second.under_way >= bytes);
    const bool waits = !entry->second.waiting.empty();
    if (waits) line_.erase(place(*entry));
    entry->second.under_way -= bytes;
    under_way_ -= bytes;
    if (waits) {
        line_.insert(place(*entry));
    } else if (entry->second.under_way == 0) {
        readers_.erase(entry);
    }
}

}  // namespace quern::storage
