#include "system/disk/check.h"

#include <fmt/format.h>

#include <set>

#include "system/base/number_text.h"
#include "system/metadata/catalogue.h"
#include "system/queue/group_state.h"
#include "system/raft/types.h"
#include "system/storage/bodies/body_format.h"
#include "system/storage/snapshot_file.h"
#include "system/storage/wal/segment_set.h"
#include "system/storage/wal/wal_replay.h"
#include "system/wire/command_codec.h"

namespace quern::disk {

namespace {

using namespace storage;

class Check {
public:
    explicit Check(NodeFiles& files) : files_(files) {}
    Result<Findings> run();

private:
    Result<WholeFile> whole_file(const std::string& path);
    Result<GroupLogs> replay_log(const WalEnd& durable);
    Result<std::vector<Buffer>> snapshot_of(GroupId group, LogIndex index);
    std::optional<queue::GroupState> state_of(GroupId group, const GroupLog& log);
    bool apply_log(const GroupLog& log, queue::GroupState& state);
    Result<std::vector<BodyRef>> sound_bodies(GroupId group, const GroupLog& log);
    Result<void> check_group(GroupId group, const GroupLog& log);

    NodeFiles& files_;
    Uuid node_uuid_;
    std::vector<std::string> body_files_;
    Findings found_;
};

Result<WholeFile> Check::whole_file(const std::string& path) {
    Result<WholeFile> read = files_.contents(path);
    if (!read) return read;
    ++found_.files;
    found_.bytes += read->bytes.size();
    return read;
}

Result<GroupLogs> Check::replay_log(const WalEnd& durable) {
    const Result<std::vector<uint64_t>> numbers = files_.segments();
    if (!numbers) return fail(numbers.error());
    PayloadCache cache(0);
    WalReplay replay(node_uuid_, cache, durable);
    for (const uint64_t number : *numbers) {
        Result<WholeFile> file = whole_file(segment_path(number));
        if (!file) return fail(file.error());
        const Result<void> added =
            replay.add(parse_segment(std::move(file->bytes), number, node_tag(node_uuid_), file->unreadable_end));
        if (!added) return fail(added.error());
    }
    if (const Result<void> finished = replay.finish(); !finished) return fail(finished.error());
    if (replay.empty()) return fail(ErrorCode::corrupt, "the write-ahead log is missing");
    for (const std::string& finding : replay.findings()) found_.notes.push_back("the log: " + finding);
    return replay.take_groups();
}

// Returns the chunks of the state, without the header before them.
Result<std::vector<Buffer>> Check::snapshot_of(GroupId group, LogIndex index) {
    Result<Snapshot> snapshot = files_.snapshot(node_uuid_, group, index);
    if (!snapshot) return fail(snapshot.error());
    ++found_.files;
    for (const Buffer& chunk : snapshot->chunks) found_.bytes += chunk.size();
    return std::move(snapshot->chunks);
}

// Returns false if an entry cannot be read. The last ones may never be committed; that only hides a few bodies.
bool Check::apply_log(const GroupLog& log, queue::GroupState& state) {
    wire::CommandBatch batch;
    for (LogIndex index = log.snapshot_index.next(); index <= log.last(); index = index.next()) {
        const Position& at = *log.at(index);
        if (at.damaged()) return false;
        if (at.kind() != static_cast<uint8_t>(raft::EntryKind::command)) {
            state.begin_entry(index, {}, same_level);
            continue;
        }
        const Result<Buffer> payload =
            files_.range(segment_path(at.segment_number()), at.offset_bytes(), at.size_bytes);
        if (!payload || !wire::decode_commands(*payload, batch)) return false;
        state.begin_entry(index, batch.time, batch.level);
        for (const queue::Command& command : batch.commands) state.apply(command, payload->data());
        state.take_dead_bodies();
    }
    return true;
}

// Returns nothing for the catalogue, and if there is damage.
std::optional<queue::GroupState> Check::state_of(GroupId group, const GroupLog& log) {
    Result<queue::GroupState> state = queue::GroupState();
    if (log.snapshot_index) {
        const Result<std::vector<Buffer>> chunks = snapshot_of(group, log.snapshot_index);
        if (!chunks) {
            state = fail(chunks.error());
        } else if (group != metadata_group) {
            state = queue::GroupState::restore(*chunks);
        } else if (const auto catalogue = metadata::Catalogue::restore(*chunks); !catalogue) {
            state = fail(catalogue.error());
        }
    }
    if (!state) found_.damage.push_back(snapshot_path(group, log.snapshot_index) + ": " + state.error().detail);
    if (const std::vector<LogIndex> lost = log.faulty(SIZE_MAX); !lost.empty()) {
        found_.damage.push_back(fmt::format("the log of group {} lacks {} of its entries, the first at {}", group.value,
                                            lost.size(), lost.front().value));
    }
    if (!state || group == metadata_group || !apply_log(log, *state)) return std::nullopt;
    return std::move(*state);
}

Result<std::vector<BodyRef>> Check::sound_bodies(GroupId group, const GroupLog& log) {
    std::vector<BodyRef> sound;
    for (const std::string& name : body_files_) {
        BodySegmentId id{node_uuid_, log.incarnation, {}};
        if (!parse_body_name(name, id.group, id.number) || id.group != group) continue;
        const Result<WholeFile> file = whole_file(body_path(group, id.number));
        if (!file) return fail(file.error());
        const BodyScan scan = scan_body_segment(file->bytes.span(), body_tag(id));
        for (const BodyLine& line : scan.lines) sound.push_back(line.body);
        if (scan.damaged || !body_header_matches(file->bytes.span(), id))
            found_.notes.push_back(body_path(group, id.number) + " has bytes that fail their checksum");
    }
    std::ranges::sort(sound);
    return sound;
}

Result<void> Check::check_group(GroupId group, const GroupLog& log) {
    const std::optional<queue::GroupState> state = state_of(group, log);
    const Result<std::vector<BodyRef>> sound = sound_bodies(group, log);
    if (!sound) return fail(sound.error());
    if (!state) return {};
    uint64_t lacking = 0;
    const std::unique_ptr<queue::FrozenGroup> frozen = state->freeze();
    for (std::vector<BodyRef> some = frozen->next_bodies(4096); !some.empty(); some = frozen->next_bodies(4096)) {
        found_.messages += some.size();
        lacking += std::ranges::count_if(some, [&](const BodyRef& body) {
            return body.size_bytes > 0 && body.index <= log.snapshot_index && !std::ranges::binary_search(*sound, body);
        });
    }
    if (lacking > 0) {
        found_.damage.push_back(fmt::format("group {} has {} whose body is damaged or missing", group.value,
                                            counted_text(lacking, "message")));
    }
    return {};
}

Result<Findings> Check::run() {
    const Result<PickedSuperblock> picked = files_.superblock();
    if (!picked) return fail(picked.error());
    found_.node = picked->superblock.node;
    node_uuid_ = picked->superblock.node_uuid;
    ++found_.files;
    if (picked->degraded) found_.damage.emplace_back("some copies of the superblock are damaged");
    if (picked->contradicted) return fail(contradiction_error(*picked->contradicted));
    if (!picked->wal_began) return found_;
    const Result<GroupLogs> logs = replay_log(picked->watermark.end);
    if (!logs) return fail(logs.error());
    const Result<std::vector<std::string>> names = files_.list(body_folder);
    if (!names) return fail(names.error());
    body_files_ = *names;
    for (const auto& [group, log] : *logs) {
        found_.groups += log.last() ? 1 : 0;
        if (const Result<void> read = check_group(group, log); !read) return fail(read.error());
    }
    return found_;
}

}  // namespace

Result<Findings> check_directory(NodeFiles& files) { return Check(files).run(); }

}  // namespace quern::disk
