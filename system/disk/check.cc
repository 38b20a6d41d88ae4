#include "system/disk/check.h"

#include <fmt/format.h>

#include <set>

#include "system/base/number_text.h"
#include "system/metadata/catalogue.h"
#include "system/queue/group_state.h"
#include "system/raft/types.h"
#include "system/storage/bodies/body_format.h"
#include "system/storage/file_read.h"
#include "system/storage/snapshot_file.h"
#include "system/storage/superblock_file.h"
#include "system/storage/wal/segment_set.h"
#include "system/storage/wal/wal_replay.h"
#include "system/wire/command_codec.h"

namespace quern::disk {

namespace {

using namespace storage;

class Check {
public:
    explicit Check(os::OsEnv& os) : os_(os), env_(os.env()) {}
    Result<Findings> run();

private:
    // Begins an operation of the disk, and waits for its result.
    template <typename T, typename Begin>
    Result<T> await(Begin begin) {
        std::optional<Result<T>> result;
        begin([&result](Result<T> done) { result = std::move(done); });
        os_.run_until([&result] { return result.has_value(); }, Instant::never());
        return std::move(*result);
    }
    Result<std::vector<std::string>> list(const char* folder) {
        return await<std::vector<std::string>>([&](auto done) { env_.disk.list(folder, done); });
    }
    Result<std::unique_ptr<File>> open(const std::string& path) {
        return await<std::unique_ptr<File>>([&](auto done) { env_.disk.open(path, OpenMode::existing, done); });
    }
    Result<WholeFile> whole_file(const std::string& path);
    Result<GroupLogs> replay_log();
    Result<std::vector<Buffer>> snapshot_of(GroupId group, LogIndex index);
    std::optional<queue::GroupState> state_of(GroupId group, const GroupLog& log);
    bool apply_log(const GroupLog& log, queue::GroupState& state);
    Result<std::vector<BodyRef>> sound_bodies(GroupId group, const GroupLog& log);
    Result<void> check_group(GroupId group, const GroupLog& log);

    os::OsEnv& os_;
    Env env_;
    Uuid node_uuid_;
    std::vector<std::string> body_files_;
    Findings found_;
};

Result<WholeFile> Check::whole_file(const std::string& path) {
    Result<std::unique_ptr<File>> file = open(path);
    if (!file) return fail(file.error());
    Result<WholeFile> read =
        await<WholeFile>([&](auto done) { read_whole(env_, std::move(*file), segment_bytes_max, done); });
    ++found_.files;
    found_.bytes += read ? read->bytes.size() : 0;
    return read;
}

Result<GroupLogs> Check::replay_log() {
    const Result<std::vector<std::string>> names = list(wal_folder);
    if (!names) return fail(names.error());
    PayloadCache cache(0);
    WalReplay replay(node_uuid_, cache);
    for (const std::string& name : *names) {
        const uint64_t number = segment_number(name, ".seg");
        if (number == 0) continue;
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
    SnapshotFiles files(env_, node_uuid_);
    const auto reader = await<std::unique_ptr<SnapshotReader>>([&](auto done) { files.read(group, index, done); });
    if (!reader) return fail(reader.error());
    ++found_.files;
    std::vector<Buffer> chunks;
    for (bool is_header = true;; is_header = false) {
        Result<Buffer> chunk = await<Buffer>([&](auto done) { (*reader)->next(done); });
        if (!chunk) return fail(chunk.error());
        if (chunk->empty()) return chunks;
        found_.bytes += chunk->size();
        if (!is_header) chunks.push_back(std::move(*chunk));
    }
}

// Returns false if an entry cannot be read. The last ones may never be committed; that only hides a few bodies.
bool Check::apply_log(const GroupLog& log, queue::GroupState& state) {
    std::pair<uint64_t, std::unique_ptr<File>> segment;
    wire::CommandBatch batch;
    for (LogIndex index = log.snapshot_index.next(); index <= log.last(); index = index.next()) {
        const Position& at = *log.at(index);
        if (at.damaged()) return false;
        if (at.kind() != static_cast<uint8_t>(raft::EntryKind::command)) {
            state.begin_entry(index, {});
            continue;
        }
        if (segment.first != at.segment_number()) {
            Result<std::unique_ptr<File>> file = open(segment_path(at.segment_number()));
            if (!file) return false;
            segment = {at.segment_number(), std::move(*file)};
        }
        const Result<Buffer> payload =
            await<Buffer>([&](auto done) { segment.second->read_at(at.offset_bytes(), at.size_bytes, done); });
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
    const auto picked = await<PickedSuperblock>([&](auto done) { read_superblock_file(env_, done); });
    if (!picked) return fail(picked.error());
    found_.node = picked->superblock.node;
    node_uuid_ = picked->superblock.node_uuid;
    ++found_.files;
    if (picked->degraded) found_.damage.emplace_back("some copies of the superblock are damaged");
    if (!picked->wal_began) return found_;
    const Result<GroupLogs> logs = replay_log();
    if (!logs) return fail(logs.error());
    const Result<std::vector<std::string>> names = list(body_folder);
    if (!names) return fail(names.error());
    body_files_ = *names;
    for (const auto& [group, log] : *logs) {
        found_.groups += log.last() ? 1 : 0;
        if (const Result<void> read = check_group(group, log); !read) return fail(read.error());
    }
    return found_;
}

}  // namespace

Result<Findings> check_directory(os::OsEnv& os) { return Check(os).run(); }

}  // namespace quern::disk
