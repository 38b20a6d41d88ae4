#include "system/storage/log_reader.h"

#include <algorithm>

namespace quern::storage {

struct LogReader::Load {
    GroupId group;
    LogIndex next;
    LogIndex to;
    size_t bytes_left = 0;
    std::vector<WalEntry> entries;
    Callback<void(Result<std::vector<WalEntry>>)> done;
    Callback<void()> after_batch;  // if set, nothing is loaded; this runs once the next batch is durable

    void finish(Result<std::vector<WalEntry>> result) {
        Callback<void(Result<std::vector<WalEntry>>)> once = std::move(done);
        once(std::move(result));
    }
};

void LogReader::load(GroupId group, LogIndex from, LogIndex to, size_t bytes_max,
                     Callback<void(Result<std::vector<WalEntry>>)> done) {
    auto load = std::make_shared<Load>();
    load->group = group;
    load->next = from;
    load->to = to;
    load->bytes_left = bytes_max;
    load->done = std::move(done);
    env_.loop.post(guard_.wrap([this, load] { run(load); }));
}

void LogReader::run(std::shared_ptr<Load> load) {
    if (load->after_batch) return load->after_batch();
    const auto it = groups_.find(load->group);
    const bool beyond = it == groups_.end() || load->next > it->second.last();
    if (beyond && writer_.queue().pending(load->group) && !writer_.failed()) {
        waiting_.push_back(std::move(load));
        return;
    }
    step(load);
}

void LogReader::on_batch_durable() {
    for (auto& load : std::exchange(waiting_, {})) {
        env_.loop.post(guard_.wrap([this, load] { run(load); }));
    }
}

void LogReader::step(const std::shared_ptr<Load>& load) {
    const auto it = groups_.find(load->group);
    while (load->next <= load->to && it != groups_.end()) {
        const Position* at = it->second.at(load->next);
        if (at == nullptr) break;
        if (!load->entries.empty() && at->size_bytes > load->bytes_left) break;
        WalEntry entry;
        entry.group = load->group;
        entry.index = load->next;
        entry.term = at->term();
        entry.kind = at->kind();
        load->bytes_left -= std::min<size_t>(load->bytes_left, at->size_bytes);
        load->next = load->next.next();
        if (const Buffer* cached = cache_.find(load->group, entry.index)) {
            entry.payload = *cached;
            load->entries.push_back(std::move(entry));
            continue;
        }
        read(*at, guard_.wrap([this, load, entry](Result<Buffer> payload) mutable {
            if (!payload && load->entries.empty()) return load->finish(fail(payload.error()));
            if (!payload) load->to = entry.index.prev();
            if (!payload) return step(load);
            entry.payload = std::move(*payload);
            load->entries.push_back(std::move(entry));
            step(load);
        }));
        return;
    }
    // The log may have been cut and rewritten between two reads.
    for (size_t i = 0; i < load->entries.size(); ++i) {
        const WalEntry& entry = load->entries[i];
        const Position* at = it == groups_.end() ? nullptr : it->second.at(entry.index);
        if (at != nullptr && at->term() == entry.term) continue;
        load->entries.resize(i);
        break;
    }
    load->finish(std::move(load->entries));
}

const Position* LogReader::position(GroupId group, LogIndex index) const {
    const auto it = groups_.find(group);
    return it == groups_.end() ? nullptr : it->second.at(index);
}

const Buffer* LogReader::payload_in_memory(GroupId group, LogIndex index) const {
    if (!writer_.queue().cuts()) {
        const Buffer* cached = cache_.find(group, index);
        if (cached != nullptr || position(group, index) != nullptr) return cached;
    }
    const WriteQueue::Entry queued = writer_.queue().entry(group, index);
    return queued.decides ? queued.payload : cache_.find(group, index);
}

void LogReader::payload(GroupId group, LogIndex index, Callback<void(Result<Buffer>)> done) {
    const WriteQueue::Entry queued = writer_.queue().entry(group, index);
    const Position* at = position(group, index);
    if (!queued.decides && at != nullptr) return read(*at, std::move(done));
    Result<Buffer> payload = fail(ErrorCode::not_found, "the log does not hold the entry");
    if (queued.payload != nullptr) payload = *queued.payload;
    env_.loop.post(
        guard_.wrap([done = std::move(done), payload = std::move(payload)]() mutable { done(std::move(payload)); }));
}

// An entry has its position as soon as its write begins. So a read that fails while the group has writes in flight is
// repeated after the current batch, before it counts as damage.
void LogReader::check(GroupId group, LogIndex index, Callback<void(Result<Buffer>)> done) {
    const Position* at = position(group, index);
    if (at == nullptr || writer_.queue().entry(group, index).decides) return payload(group, index, std::move(done));
    const bool in_flight = writer_.queue().pending(group);
    auto on_read = [this, group, index, place = *at, in_flight, done = std::move(done)](Result<Buffer> bytes) mutable {
        if (bytes || !in_flight) return done(std::move(bytes));
        auto load = std::make_shared<Load>();
        load->after_batch = [this, group, index, place, done = std::move(done)]() mutable {
            const Position* now = position(group, index);
            const bool moved = now == nullptr || now->segment != place.segment || now->unit != place.unit;
            if (moved) return check(group, index, std::move(done));
            reads_.check(writer_.segments().file_of(place.segment_number()), place, std::move(done));
        };
        writer_.queue().pending(group) && !writer_.failed() ? waiting_.push_back(std::move(load))
                                                            : run(std::move(load));
    };
    reads_.check(writer_.segments().file_of(at->segment_number()), *at, guard_.wrap(std::move(on_read)));
}

void LogReader::entry(GroupId group, LogIndex index, Callback<void(Term, Result<Buffer>)> done) {
    const WriteQueue::Entry queued = writer_.queue().entry(group, index);
    const Position* at = position(group, index);
    const Term term = queued.decides || at == nullptr ? queued.term : at->term();
    const Buffer* held = term ? payload_in_memory(group, index) : nullptr;
    auto give = [term, done = std::move(done)](Result<Buffer> bytes) mutable { done(term, std::move(bytes)); };
    if (held == nullptr) return payload(group, index, std::move(give));
    env_.loop.post(guard_.wrap([give = std::move(give), bytes = *held]() mutable { give(std::move(bytes)); }));
}

void LogReader::read(const Position& position, Callback<void(Result<Buffer>)> done) {
    reads_.read(writer_.segments().file_of(position.segment_number()), position, std::move(done));
}

}  // namespace quern::storage
