#include "system/disk/salvage/group_history.h"

#include <fmt/format.h>

#include <algorithm>

#include "system/base/checksum.h"
#include "system/json/texts.h"
#include "system/storage/bodies/body_format.h"
#include "system/storage/bytes.h"
#include "system/storage/snapshot_file.h"
#include "system/storage/wal/segment_set.h"

namespace quern::disk {

namespace {

// Returns 0 if the log does not know the term.
Term term_at(const storage::GroupLog& log, LogIndex index) {
    if (index == log.snapshot_index) return log.snapshot_term;
    return log.at(index) == nullptr ? Term{} : log.at(index)->term();
}

std::pair<Term, LogIndex> advance_of(const storage::GroupLog& log) {
    LogIndex known = log.last();
    while (known > log.snapshot_index && !term_at(log, known)) known = known.prev();
    return {term_at(log, known), log.last()};
}

bool has_entry(const storage::GroupLog& log, LogIndex index, Term term) {
    return term == (index <= log.snapshot_index ? log.snapshot_term : term_at(log, index));
}

}  // namespace

raft::SnapshotMeta GroupHistory::start(Replayed& machine, const Report& report) {
    std::vector<std::pair<LogIndex, const Replica*>> candidates;
    for (const Source& source : sources_) {
        const Replica& replica = *source.replica;
        for (const LogIndex index : replica.snapshots) candidates.emplace_back(index, &replica);
        const LogIndex current = replica.log.snapshot_index;
        if (current && std::ranges::count(replica.snapshots, current) == 0) candidates.emplace_back(current, &replica);
    }
    std::ranges::stable_sort(candidates, std::greater<>(), [](const auto& candidate) { return candidate.first; });
    for (const auto& [index, replica] : candidates) {
        const Result<Snapshot> snapshot = replica->files->snapshot(replica->node_uuid, group_, index);
        if (snapshot && machine.start_from(snapshot->chunks)) return snapshot->meta;
        report.note(fmt::format("{}/{} is damaged or missing; using other snapshots or the log instead",
                                replica->files->name(), storage::snapshot_path(group_, index)));
    }
    return {};
}

// Finds out how far each log agrees with the most advanced one, and returns where the history ends.
LogIndex GroupHistory::match_logs(const raft::SnapshotMeta& base) {
    const storage::GroupLog* best = nullptr;
    for (const Source& source : sources_) {
        const storage::GroupLog& log = source.replica->log;
        const Term term = term_at(log, base.index);
        if (log.last() < base.index || (term && term != base.term)) continue;
        if (best == nullptr || advance_of(log) > advance_of(*best)) best = &log;
    }
    LogIndex last = best == nullptr ? base.index : best->last();
    for (Source& source : sources_) {
        const storage::GroupLog& log = source.replica->log;
        const auto is_in_history = [&](LogIndex index) {
            const Term term = term_at(log, index);
            return term && (base.includes(index, term) || (best != nullptr && has_entry(*best, index, term)));
        };
        source.trusted = log.last();
        while (&log != best && source.trusted > log.snapshot_index && !is_in_history(source.trusted))
            source.trusted = source.trusted.prev();
        // Even a damaged snapshot shows that so many entries were committed.
        for (const LogIndex index : source.replica->snapshots) last = std::max(last, index);
    }
    return last;
}

const std::map<LogIndex, storage::Position>& GroupHistory::covered(Source& source) {
    if (!source.covered) source.covered = covered_entries(*source.replica);
    return *source.covered;
}

const storage::Position* GroupHistory::position(Source& source, LogIndex index) {
    const storage::GroupLog& log = source.replica->log;
    if (index > log.snapshot_index) return index <= source.trusted ? log.at(index) : nullptr;
    const auto found = covered(source).find(index);
    return found == covered(source).end() ? nullptr : &found->second;
}

std::optional<Buffer> GroupHistory::entry(LogIndex index) {
    for (Source& source : sources_) {
        const storage::Position* at = position(source, index);
        if (at == nullptr || at->segment_number() == 0) continue;
        if (at->kind() != static_cast<uint8_t>(raft::EntryKind::command)) return Buffer();
        Result<Buffer> payload = source.replica->files->range(storage::segment_path(at->segment_number()),
                                                              at->offset_bytes(), at->size_bytes);
        if (payload && payload->size() == at->size_bytes && crc32c(payload->span()) == at->crc()) return *payload;
    }
    return std::nullopt;
}

// Returns the first entry from this one on that a replica may have. A lost snapshot can stand for billions of entries.
LogIndex GroupHistory::next_candidate(LogIndex from) {
    LogIndex first{UINT64_MAX};
    for (Source& source : sources_) {
        const LogIndex snapshot = source.replica->log.snapshot_index;
        if (const LogIndex in_log = std::max(from, snapshot.next()); in_log <= source.trusted)
            first = std::min(first, in_log);
        if (from > snapshot) continue;
        const auto found = covered(source).lower_bound(from);
        if (found != covered(source).end()) first = std::min(first, found->first);
    }
    return first;
}

std::string GroupHistory::describe(const Gap& gap) const {
    const bool is_one = gap.first == gap.last;
    std::string text = is_one ? fmt::format("entry {}", gap.first.value)
                              : fmt::format("entries {} to {}", gap.first.value, gap.last.value);
    text = fmt::format("skipped log {} of group {}, of which no intact copy is left", text, group_.value);
    text += group_ == metadata_group ? "; changes to queues and users" : "; messages sent";
    if (gap.after.ms != 0) text += " from " + json::time_text(gap.after);
    if (gap.before.ms != 0) text += " until " + json::time_text(gap.before);
    return text + " may be missing";
}

Result<void> GroupHistory::replay(Replayed& machine, Report& report) {
    const raft::SnapshotMeta base = start(machine, report);
    const LogIndex last = match_logs(base);
    size_t dated = 0;  // so many gaps know the time that follows them
    for (LogIndex index = base.index.next(); index <= last; index = index.next()) {
        const std::optional<Buffer> payload = entry(index);
        if (!payload) {
            if (gaps_.empty() || gaps_.back().last.next() != index) gaps_.push_back({index, index, machine.time()});
            index = gaps_.back().last = std::min(last, next_candidate(index.next()).prev());
            machine.skip();
            continue;
        }
        if (!machine.apply(index, *payload)) {
            return fail(ErrorCode::data_version_unknown,
                        fmt::format("log entry {} of group {} was written by a newer version; use its quern-disk",
                                    index.value, group_.value));
        }
        for (; dated < gaps_.size() && !payload->empty(); ++dated) gaps_[dated].before = machine.time();
    }
    for (const Gap& gap : gaps_) report.damage(describe(gap));
    return {};
}

const GroupHistory::BodyFiles& GroupHistory::stored(Source& source) {
    if (source.stored) return *source.stored;
    const Replica& replica = *source.replica;
    BodyFiles& found = source.stored.emplace();
    found.tags.resize(replica.body_files.size());
    for (uint32_t i = 0; i < replica.body_files.size(); ++i) {
        storage::BodySegmentId id{replica.node_uuid, replica.log.incarnation, replica.group, replica.body_files[i]};
        const Result<storage::WholeFile> file = replica.files->contents(storage::body_path(id.group, id.number));
        if (!file || file->bytes.size() < storage::body_header_bytes) continue;
        if (!id.incarnation) {  // the log is lost, but the file's header names it too
            ByteReader in(file->bytes.span().subspan(24));
            id.incarnation = {in.u64(), in.u64()};
        }
        found.tags[i] = storage::body_tag(id);
        for (const storage::BodyLine& line : storage::scan_body_segment(file->bytes.span(), found.tags[i]).lines)
            found.bodies.push_back({line.body, i, line.unit});
    }
    std::ranges::sort(found.bodies, {}, &StoredBody::ref);
    return found;
}

std::optional<Buffer> GroupHistory::body_in_files(Source& source, const BodyRef& ref) {
    const Replica& replica = *source.replica;
    const BodyFiles& found = stored(source);
    for (auto at = std::ranges::lower_bound(found.bodies, ref, {}, &StoredBody::ref);
         at != found.bodies.end() && at->ref == ref; ++at) {
        const StoredBody& copy = *at;
        const Result<Buffer> record =
            replica.files->range(storage::body_path(replica.group, replica.body_files[copy.file]),
                                 copy.unit * storage::body_align_bytes, storage::body_record_bytes(ref.size_bytes));
        if (!record) continue;
        if (std::optional<Buffer> bytes = storage::decode_body_record(*record, found.tags[copy.file], ref))
            return bytes;
    }
    return std::nullopt;
}

// The entry's checksum was verified when the WAL was read.
std::optional<Buffer> GroupHistory::body_in_log(Source& source, const BodyRef& ref) {
    const storage::Position* at = position(source, ref.index);
    if (at == nullptr || at->damaged() || uint64_t{ref.offset_bytes} + ref.size_bytes > at->size_bytes) return {};
    const Result<Buffer> bytes = source.replica->files->range(storage::segment_path(at->segment_number()),
                                                              at->offset_bytes() + ref.offset_bytes, ref.size_bytes);
    if (!bytes || bytes->size() != ref.size_bytes) return {};
    return *bytes;
}

// The places where a body should be come first, since the others take long to search.
std::optional<Buffer> GroupHistory::body(const BodyRef& ref) {
    if (ref.size_bytes == 0) return Buffer();
    for (const bool usual : {true, false}) {
        for (Source& source : sources_) {
            const bool in_log = (ref.index > source.replica->log.snapshot_index) == usual;
            if (auto bytes = in_log ? body_in_log(source, ref) : body_in_files(source, ref)) return bytes;
        }
    }
    return std::nullopt;
}

std::vector<BodyRef> GroupHistory::orphans() {
    std::vector<BodyRef> found;
    for (const Gap& gap : gaps_) {
        for (Source& source : sources_) {
            const std::vector<StoredBody>& bodies = stored(source).bodies;
            auto next = std::ranges::lower_bound(bodies, BodyRef{gap.first}, {}, &StoredBody::ref);
            for (; next != bodies.end() && next->ref.index <= gap.last; ++next) found.push_back(next->ref);
        }
    }
    std::ranges::sort(found);
    found.erase(std::unique(found.begin(), found.end()), found.end());
    return found;
}

}  // namespace quern::disk
