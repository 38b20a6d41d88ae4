// The rules of Raft and storage (R1–R11, R14–R16 of docs/testing/invariants.md; R13 is in read_rules.h). They judge records of
// what servers did, which the auditor of a simulated run or a test provides, and know all servers at once.
//
// Which rule a differing entry breaks depends on the difference. Another term at an index that others have applied:
// R3. Other bytes under the same index and term: R15, since one leader makes the entries of a term, each once, so
// they were damaged later. The same entries but another state: R16 if both servers applied all entries themselves and
// had equal states before this one, so applying does not depend on the log alone. Otherwise R5: the difference is
// older, or came with a snapshot.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "system/base/callback.h"
#include "system/raft/types.h"

namespace quern::harness {

class RaftRules {
public:
    using Found = Callback<void(const char* invariant, std::string text)>;
    explicit RaftRules(Found found) : found_(std::move(found)) {}

    struct Who {
        NodeId node;
        GroupId group;
    };
    // An applied entry, and the hash of the state after it.
    struct Applied {
        LogIndex index;
        Term term;
        uint64_t payload_hash = 0;
        uint64_t rolling_hash = 0;
    };
    struct LogView {
        LogIndex first;
        LogIndex last;
        Callback<Term(LogIndex)> term_at;  // called for indexes from `first` to `last`
    };
    struct Voters {
        size_t size = 0;     // of the configuration, or of its old half
        size_t durable = 0;  // how many of them have the entry on their disk
    };

    // A replica's process was started again. What it has applied counts from its snapshot.
    void restarted(Who who);
    // Checks R1. Returns true if this is the first time that the leader of this term is seen.
    bool leads(Who who, Term term);
    // Checks R4 when a leader begins, and R2 whenever its log is looked at later in its term.
    void leader_log(Who who, Term term, LogView log);
    // Checks R8 over all lives of the server.
    void vote(Who who, Term term, NodeId grantee);
    // Checks R8 for the term and vote with which a server starts. Few restarts meet a second candidate of that term.
    void recovered_vote(Who who, const raft::HardState& state);
    // R7: when a promise leaves a server, its disk must hold it. `kept` says whether it does, `text` what was
    // promised.
    void promise(Who who, bool kept, const std::string& text);
    // Checks R3, R5, R6, R10, R15 and R16 for an entry that was applied.
    void applied(Who who, const Applied& entry);
    // Checks R15 for an entry that the server sends to others, from its memory or its disk.
    void sent(Who who, LogIndex index, Term term, uint64_t payload_hash);
    // Checks R15 for a payload that the server has cached at a committed index.
    void cached(Who who, LogIndex index, uint64_t payload_hash);
    // Checks R14 for a state that was restored from a snapshot.
    void restored(Who who, LogIndex index, uint64_t rolling_hash);
    // Checks R9 for an answer to a client. There are two sets of voters in a joint configuration, else one.
    void answer(Who who, LogIndex index, const std::vector<Voters>& voters);
    // Checks R10 for what a restarted server has: its snapshot, then the entries from `first` to `last`. Its disk
    // held those up to `durable`.
    void recovered(Who who, LogIndex snapshot, LogIndex first, LogIndex last, LogIndex durable);
    // Checks R11: a server keeps its promises on one disk. `disk` is a number that a wiped disk loses.
    void identity(Who who, uint64_t disk);

    // These describe the committed log, as far as any server has applied it.
    LogIndex last(GroupId group) const;
    Term term_at(GroupId group, LogIndex index) const;
    uint64_t rolling_hash(GroupId group) const;
    uint64_t term_count(GroupId group) const;

private:
    // An entry as the first server that applied it reported it.
    struct First {
        Applied entry;
        NodeId by;
        bool whole = false;  // copy of Replica::whole
        Term latest;         // the highest term that anybody had led when the entry was first applied
    };
    struct Payload {
        Term term;  // 0: no entry was seen
        uint64_t hash = 0;
    };
    struct Group {
        std::vector<First> entries;  // of the indexes 1, …
        // The first hash seen for each entry: by index for the first term there, and in the map for all other terms.
        std::vector<Payload> payloads;
        std::map<std::pair<LogIndex, Term>, uint64_t> other_payloads;
        std::map<Term, NodeId> leaders;
    };
    struct Replica {
        LogIndex applied;
        bool whole = true;   // it has applied all entries itself in this life
        bool apart = false;  // its state differed from the others' at `applied`
        std::map<Term, NodeId> votes;
        Term led;         // the last term in which it was seen to lead
        LogIndex led_to;  // its log's end then
        Term led_last;    // the term of the last entry then
        uint64_t disk = 0;
    };
    Replica& replica(Who who) { return replicas_[{who.node, who.group}]; }
    void found(const char* invariant, std::string text) { found_(invariant, std::move(text)); }
    void complete(Who who, Term term, LogView& log);
    uint64_t first_payload(GroupId group, LogIndex index, Term term, uint64_t if_new);
    bool bytes(Who who, LogIndex index, Term term, uint64_t payload_hash, const char* deed);
    void compare(Who who, const Applied& entry, const First& first);

    Found found_;
    std::map<GroupId, Group> groups_;
    std::map<std::pair<NodeId, GroupId>, Replica> replicas_;
};

// "s1 group 0"
std::string replica_name(RaftRules::Who who);

}  // namespace quern::harness
