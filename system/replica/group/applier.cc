#include "system/replica/group/applier.h"

#include <iterator>

#include "system/base/tuning.h"

namespace quern::replica {

namespace {

bool payload_missing(const raft::Entry& entry) { return entry.kind != raft::EntryKind::noop && entry.payload.empty(); }

}  // namespace

void Applier::add(std::vector<raft::Entry> committed) {
    for (raft::Entry& entry : committed) {
        QUERN_ASSERT(entry.index == (entries_.empty() ? applied() : entries_.back().index).next());
        entries_.push_back(std::move(entry));
    }
}

bool Applier::apply(Instant until) {
    for (size_t n = 0; n < host_.env().tuning.applied_per_turn && !entries_.empty(); ++n) {
        if (n > 0 && host_.env().clock.now() >= until) break;
        if (payload_missing(entries_.front())) {
            load_payloads();
            return false;
        }
        const raft::Entry entry = std::move(entries_.front());
        entries_.pop_front();
        QUERN_ASSERT(entry.index == applied().next());
        if (entry.kind == raft::EntryKind::configuration) {
            Result<raft::Configuration> configuration = raft::decode_configuration(entry.payload.span());
            QUERN_ASSERT(configuration.has_value());  // the core took it from the same bytes
            applied_.configuration = std::move(*configuration);
        }
        machine_.apply(entry);
        applied_.advance(entry.term, host_.env().tuning.earlier_terms_kept);
        QUERN_ASSERT(machine_.index() == applied());
        if (ReplicaObserver* observer = host_.observer()) {
            observer->applied(host_.self(), group_, entry, machine_.rolling_hash());
        }
    }
    return true;
}

void Applier::load_payloads() {
    if (loading_) return;
    loading_ = true;
    auto last = entries_.begin();
    while (last != entries_.end() && payload_missing(*last)) ++last;
    const LogIndex from = entries_.front().index;
    host_.storage().load_entries(
        group_, from, std::prev(last)->index, host_.env().tuning.apply_load_bytes,
        guard_.wrap([this](Result<std::vector<storage::WalEntry>> loaded) {
            loading_ = false;
            // The entry is committed and was read by recovery or written by this process.
            if (!loaded) return host_.storage_failed(loaded.error());
            if (loaded->empty()) {
                return host_.storage_failed(Error(ErrorCode::corrupt, "a committed entry is missing from the log"));
            }
            size_t i = 0;
            for (raft::Entry& entry : entries_) {
                if (i == loaded->size()) break;
                if (entry.index == (*loaded)[i].index) entry.payload = std::move((*loaded)[i++].payload);
            }
            wake_();
        }));
}

void Applier::restored(const raft::SnapshotMeta& meta) {
    QUERN_ASSERT(!loading_);  // what comes would belong to other entries
    QUERN_ASSERT(meta.index >= applied());
    while (!entries_.empty() && entries_.front().index <= meta.index) entries_.pop_front();
    applied_ = meta;
}

}  // namespace quern::replica
