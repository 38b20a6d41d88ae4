#include "system/disk/salvage/survivor.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>

#include "system/storage/bodies/body_format.h"
#include "system/storage/bytes.h"
#include "system/storage/snapshot_file.h"
#include "system/storage/snapshot_format.h"
#include "system/storage/wal/segment_set.h"
#include "system/storage/wal/wal_replay.h"

namespace quern::disk {

namespace {

constexpr std::string_view no_log = "the write-ahead log is missing";

std::vector<std::string> names_in(NodeFiles& files, const char* folder) {
    return files.list(folder).value_or(std::vector<std::string>{});
}

std::vector<uint64_t> segments_in(NodeFiles& files) { return files.segments().value_or(std::vector<uint64_t>{}); }

std::vector<std::pair<GroupId, LogIndex>> snapshots_in(NodeFiles& files) {
    std::vector<std::pair<GroupId, LogIndex>> found;
    for (const std::string& name : names_in(files, storage::snapshot_folder)) {
        const size_t dash = name.find('-', 1);
        if (dash == std::string::npos) continue;
        GroupId group;
        LogIndex index;
        std::from_chars(name.data() + 1, name.data() + dash, group.value);
        std::from_chars(name.data() + dash + 1, name.data() + name.size(), index.value, 16);
        if (storage::snapshot_path(group, index).ends_with("/" + name)) found.emplace_back(group, index);
    }
    return found;
}

// Each WAL segment and each snapshot begins with the node's uuid. Returns 0 if none can be read.
Uuid uuid_without_superblock(NodeFiles& files) {
    for (const uint64_t number : segments_in(files)) {
        const Result<Buffer> start = files.range(storage::segment_path(number), 0, storage::head_bytes_max);
        const std::optional<storage::DecodedHead> first = start ? storage::decode_head(start->span()) : std::nullopt;
        if (!first || first->head.records.empty()) continue;
        if (const auto* record = first->head.records.front().as<storage::SegmentRecord>()) return record->node_uuid;
    }
    for (const auto& [group, index] : snapshots_in(files)) {
        const auto header = files.range(storage::snapshot_path(group, index), 0, storage::snapshot_header_bytes);
        if (!header || header->size() < storage::snapshot_header_bytes) continue;
        ByteReader in(header->span().subspan(8));
        const Uuid uuid{in.u64(), in.u64()};
        if (storage::snapshot_header_matches(header->span(), {uuid, group, index})) return uuid;
    }
    return {};
}

Result<storage::ParsedSegment> segment_of(NodeFiles& files, const Uuid& node_uuid, uint64_t number) {
    Result<storage::WholeFile> file = files.contents(storage::segment_path(number));
    if (!file) return fail(file.error());
    return storage::parse_segment(std::move(file->bytes), number, storage::node_tag(node_uuid), file->unreadable_end);
}

// Replays the segments as one log, and adds its groups. If a segment cannot follow those before it, nothing is added, and
// the result is the number of those before it.
size_t add_log(Survivor& survivor, std::span<const uint64_t> segments, const Report& report) {
    const Uuid& uuid = survivor.identity.node_uuid;
    storage::PayloadCache cache(0);
    storage::WalReplay replay(uuid, cache, survivor.durable_end);
    for (size_t i = 0; i < segments.size(); ++i) {
        Result<storage::ParsedSegment> segment = segment_of(*survivor.files, uuid, segments[i]);
        const Result<void> added = segment ? replay.add(std::move(*segment)) : fail(segment.error());
        if (added) continue;
        survivor.log_damage = storage::segment_path(segments[i]) + ": " + added.error().detail;
        if (segment && added.error().code != ErrorCode::data_foreign) return i;
    }
    if (const Result<void> finished = replay.finish(); !finished) survivor.log_damage = finished.error().detail;
    if (!replay.empty() && survivor.log_damage == no_log) survivor.log_damage.clear();
    // Earlier releases kept no watermark. A node also skips numbers while its disk is full, so a gap is no proof.
    const auto spare = std::ranges::upper_bound(segments, replay.last_segment());
    const bool has_gap = !replay.empty() && spare != segments.end() && *spare != replay.last_segment() + 1;
    if (has_gap && survivor.durable_end.segment < replay.last_segment()) {
        report.may_be_missing(fmt::format("the end of the log of {}, if {} has been lost", survivor.files->name(),
                                          storage::segment_path(replay.last_segment() + 1)));
    }
    if (replay.torn_tail_dropped()) {
        report.note(survivor.files->name() + ": the log ends with an unfinished write, which was ignored");
    }
    for (auto& [group, log] : replay.take_groups()) {
        survivor.replicas.push_back({survivor.files, uuid, survivor.identity.node, group, std::move(log)});
    }
    return segments.size();
}

// Pieces of a WAL that do not fit together count as the logs of different nodes.
void add_logs(Survivor& survivor, std::span<const uint64_t> segments, const Report& report) {
    while (!segments.empty()) {
        const size_t fitting = add_log(survivor, segments, report);
        if (fitting == segments.size()) return;
        add_logs(survivor, segments.first(fitting), report);
        segments = segments.subspan(std::max<size_t>(fitting, 1));
    }
}

// The files of a group that an intact log does not name are left over from a replica that was erased.
void add_files(Survivor& survivor) {
    std::map<GroupId, Replica> found;
    for (const auto& [group, index] : snapshots_in(*survivor.files)) found[group].snapshots.push_back(index);
    for (const std::string& name : names_in(*survivor.files, storage::body_folder)) {
        GroupId group;
        uint64_t number = 0;
        if (storage::parse_body_name(name, group, number)) found[group].body_files.push_back(number);
    }
    for (const auto& [group, files] : found) {
        if (survivor.log_damage.empty() || std::ranges::count(survivor.replicas, group, &Replica::group) > 0) continue;
        survivor.replicas.push_back({survivor.files, survivor.identity.node_uuid, survivor.identity.node, group});
    }
    for (Replica& replica : survivor.replicas) {
        replica.snapshots = found[replica.group].snapshots;
        replica.body_files = found[replica.group].body_files;
    }
    std::erase_if(survivor.replicas, [&](const Replica& replica) {
        const bool has_orphans = !survivor.log_damage.empty() && !replica.body_files.empty();
        return !replica.log.last() && replica.snapshots.empty() && !has_orphans;
    });
}

// Follows the records of one group as GroupLog does, but keeps the entries that its own snapshots replace.
class CoveredEntries {
public:
    explicit CoveredEntries(GroupId group) : group_(group) {}

    void add(const storage::ParsedBatch& batch) {
        // A lost batch may have replaced any entry that was not committed yet.
        if (batch.head.previous_hash != std::exchange(hash_, batch.hash)) cut(committed_.next());
        for (size_t i = 0; i < batch.head.records.size(); ++i) {
            if (batch.head.records[i].group == group_) add(batch.head, batch.head.records[i], batch.damaged[i]);
        }
    }
    std::map<LogIndex, storage::Position> take() {
        cut(committed_.next());
        return std::move(entries_);
    }

private:
    void add(const storage::Head& head, const storage::Record& record, bool damaged) {
        if (const auto* entry = record.as<storage::EntryRecord>()) {
            if (entry->index > committed_ && !has(entry->index, entry->term)) cut(entry->index);
            entries_[entry->index] = storage::Position::make(*entry, head.segment, head.offset_bytes, damaged);
        } else if (const auto* truncate = record.as<storage::TruncateRecord>()) {
            cut(truncate->index);
        } else if (const auto* snapshot = record.as<storage::SnapshotRecord>()) {
            // A snapshot from a peer may have been made of other entries than these.
            if (!has(snapshot->index, snapshot->term)) cut(committed_.next());
            committed_ = std::max(committed_, snapshot->index);
            if (!snapshot->keep_suffix || snapshot->distrust_suffix) cut(committed_.next());
        } else if (record.is<storage::CreateRecord>() || record.is<storage::RemoveRecord>()) {
            entries_.clear();
            committed_ = {};
        }
    }
    bool has(LogIndex index, Term term) const { return entries_.contains(index) && entries_.at(index).term() == term; }
    void cut(LogIndex from) { entries_.erase(entries_.lower_bound(from), entries_.end()); }

    GroupId group_;
    std::map<LogIndex, storage::Position> entries_;
    LogIndex committed_;
    uint64_t hash_ = 0;
};

}  // namespace

Result<Survivor> survey(NodeFiles& files, const Report& report) {
    Survivor survivor{&files};
    const Result<storage::PickedSuperblock> picked = files.superblock();
    if (picked) {
        survivor.identity = picked->superblock;
        survivor.durable_end = picked->watermark.end;
    } else if (picked.error().code == ErrorCode::data_version_unknown) {
        return fail(picked.error().code, files.name() + " has another format; use the quern-disk of its version");
    } else if ((survivor.identity.node_uuid = uuid_without_superblock(files))) {
        report.note(files.name() + ": the superblock is damaged or missing; the other files are read without it");
    } else {
        survivor.log_damage = "neither the superblock nor the start of any other file can be read";
        return survivor;
    }
    if (!picked || picked->wal_began) survivor.log_damage = no_log;  // until one is found
    add_logs(survivor, segments_in(files), report);
    add_files(survivor);
    return survivor;
}

std::map<LogIndex, storage::Position> covered_entries(const Replica& replica) {
    CoveredEntries entries(replica.group);
    for (const uint64_t number : segments_in(*replica.files)) {
        const Result<storage::ParsedSegment> segment = segment_of(*replica.files, replica.node_uuid, number);
        if (!segment) continue;
        for (const storage::ParsedBatch& batch : segment->batches) entries.add(batch);
    }
    return entries.take();
}

}  // namespace quern::disk
