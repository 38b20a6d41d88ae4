// Applies logs to the product's state machines. Only here does the harness run them by itself.
#include <fmt/format.h>

#include "harness/model/group_judge.h"
#include "harness/stopped/log_judge.h"
#include "system/metadata/catalogue.h"
#include "system/queue/group_state.h"
#include "system/wire/command_codec.h"

namespace quern::harness {

namespace {

void add_undecodable(GroupId group, const raft::Entry& entry, int64_t now_ns, Verdict& verdict) {
    verdict.add("R15", fmt::format("group {}: entry {} does not decode", group.value, entry.index.value), now_ns);
}

struct Replay {
    const FollowedLog* followed = nullptr;
    queue::GroupState state{};
    size_t next = 0;
    bool broken = false;

    bool done() const { return broken || next == followed->log.entries.size(); }
};

// Applies the next entry. Returns false if there is none, or if it has to wait for another group's log.
bool apply_next(Replay& replay, int64_t now_ns, Verdict& verdict) {
    if (replay.done()) return false;
    const raft::Entry& entry = replay.followed->log.entries[replay.next];
    GroupJudge& judge = *replay.followed->judge;
    queue::GroupState& state = replay.state;
    wire::CommandBatch batch;
    if (entry.kind == raft::EntryKind::command && !wire::decode_commands(entry.payload, batch)) {
        add_undecodable(replay.followed->group, entry, now_ns, verdict);
        replay.broken = true;
        return false;
    }
    if (std::ranges::any_of(batch.commands, [&](const queue::Command& each) { return judge.is_early(each); }))
        return false;
    state.begin_entry(entry.index, batch.time, batch.level);
    judge.begin(entry.index, state.time(), now_ns, batch.level);
    for (const queue::Command& each : batch.commands) judge.command(each, state.apply(each, entry.payload.data()));
    // These lists grow until somebody takes them.
    (void)state.take_dead_bodies();
    (void)state.take_ready_queues();
    (void)state.take_dropped_queues();
    judge.end([&state](QueueId queue) { return state.counters(queue); });
    ++replay.next;
    return true;
}

}  // namespace

std::set<GroupId> follow_logs(const std::vector<FollowedLog>& logs, int64_t now_ns, Verdict& verdict) {
    std::vector<Replay> replays;
    for (const FollowedLog& followed : logs) {
        QUERN_ASSERT(!followed.log.base);
        replays.push_back({&followed});
    }
    for (bool went_on = true; std::exchange(went_on, false);) {
        for (Replay& replay : replays) {
            while (apply_next(replay, now_ns, verdict)) went_on = true;
        }
    }
    std::set<GroupId> whole;
    for (const Replay& replay : replays) {
        if (replay.done() && !replay.broken) whole.insert(replay.followed->group);
    }
    return whole;
}

std::map<QueueId, ClusterTime> queues_made(const StoppedLog::Group& log, int64_t now_ns, Verdict& verdict) {
    QUERN_ASSERT(!log.base);
    std::map<QueueId, ClusterTime> made;
    metadata::Catalogue catalogue;
    for (const raft::Entry& entry : log.entries) {
        std::vector<metadata::Command> commands;
        ClusterTime time;
        if (entry.kind == raft::EntryKind::command) {
            auto batch = wire::decode_metadata_commands(entry.payload);
            if (!batch) {
                add_undecodable(GroupId(0), entry, now_ns, verdict);
                break;
            }
            time = batch->time;
            commands = std::move(batch->commands);
        }
        catalogue.begin_entry(entry.index, time);
        for (const metadata::Command& command : commands) {
            const metadata::Reply reply = catalogue.apply(command);
            const auto* queue = std::get_if<metadata::QueueRecord>(&reply.result);
            if (queue != nullptr) made.emplace(queue->id, queue->created);
        }
    }
    return made;
}

}  // namespace quern::harness
