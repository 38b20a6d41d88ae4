// Judges what stopped nodes left on their disks: compares their logs with each other, with the model, and with what
// clients were answered. Nobody can look into real nodes while they run; this way their rounds are held to rules of
// Raft as well: R3, R4, R9, R10, and through the model all that GroupJudge knows.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "harness/history/history.h"
#include "harness/history/verdict.h"
#include "harness/model/effects.h"
#include "harness/stopped/stopped_snapshot.h"

namespace quern::harness {

struct LogJudgeOptions {
    uint32_t data_groups = 1;
    uint32_t replication = 3;  // voters of each group
};

struct LogFindings {
    uint64_t entries = 0;    // how many were compared, on all nodes together
    uint64_t commands = 0;   // how many the model followed
    uint64_t snapshots = 0;  // how many were compared with their log
    // A sentence for each group that the model could not follow from its beginning.
    std::vector<std::string> not_followed;
};

LogFindings judge_logs(const StoppedLogs& logs, const LogJudgeOptions& options, const History& history,
                       Verdict& verdict);

// Describes each node's log, in a line for each group.
std::string logs_text(const StoppedLogs& logs);

// --- its parts --------------------------------------------------------------------------------------------------

// Returns the log of one group that a leader elected by all these nodes would have: the longest among those with the
// highest last term. It has everything that is committed. Entries missing at its beginning are taken from other logs
// that lead to it.
StoppedLog::Group longest_log(const StoppedLogs& logs, GroupId group);

// Compares the logs of a group and returns how many entries it compared. R3: if two nodes have an entry of the same
// index and term, it is the same entry, and so are all before it and all that both snapshots cover. R4: what a
// snapshot covers is in the longest log. R10: nothing is missing between a log's snapshot and its first entry.
uint64_t compare_logs(const StoppedLogs& logs, GroupId group, const StoppedLog::Group& longest, int64_t now_ns,
                      Verdict& verdict);

// R9: the entry at the index of each answer is on a majority of disks, and in the longest log.
void check_kept_answers(const StoppedLogs& logs, uint32_t replication, const History& history, Verdict& verdict);

class GroupJudge;
struct FollowedLog {
    GroupId group;
    StoppedLog::Group log;  // from index 1
    GroupJudge* judge = nullptr;
};
// Applies the logs of data groups to state machines, and compares these with the model entry by entry. A log waits at
// an adoption until that of the queue's old group has come to the seal. Returns the groups that were followed to their
// end. An entry that does not decode is reported as R15.
std::set<GroupId> follow_logs(const std::vector<FollowedLog>& logs, int64_t now_ns, Verdict& verdict);
// Returns when the catalogue created each queue, from the log of group 0 if that goes back to index 1. An entry that
// does not decode is reported as R15 and ends the search.
std::map<QueueId, ClusterTime> queues_made(const StoppedLog::Group& log, int64_t now_ns, Verdict& verdict);

}  // namespace quern::harness
