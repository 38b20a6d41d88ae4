// One Raft group, the nodes that may hold its replicas, and its record in the catalogue.
//
// No message is stored. A leader's log only grows within its term, so all that it ever sent is a part of that log, and
// a node may take any such part at any time. A replica's log is therefore the beginning of some leader's log.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <span>

#include "tests/models/search/small_set.h"

namespace quern::models::membership {

using NodeId = uint8_t;  // Nodes count from 0 here, and from 1 in traces and options.
using Term = uint8_t;
using LogIndex = uint8_t;
using Version = uint8_t;  // It counts the changes of the group's record.
using NodeSet = SmallSet<uint8_t>;

constexpr NodeId nodes_max = 5;
constexpr Term terms_max = 6;
constexpr LogIndex entries_max = 16;
constexpr Version first_version = 1;
constexpr Version records_max = 14;
constexpr NodeId nobody = nodes_max;

struct Configuration {
    NodeSet voters = {};
    NodeSet old_voters = {};  // Only a joint configuration has them.
    NodeSet learners = {};

    NodeSet all_voters() const { return voters | old_voters; }
    NodeSet members() const { return all_voters() | learners; }
    bool operator==(const Configuration&) const = default;
};

struct Entry {
    Term term = 0;
    Configuration configuration = {};  // It has no voters in a command, or in a leader's first entry.

    bool is_configuration() const { return !configuration.voters.empty(); }
    bool operator==(const Entry&) const = default;
};

// The log of the leader of `term`, up to `size`.
struct LogPrefix {
    Term term = 0;
    LogIndex size = 0;
};

// What the leader of one term did. It stays when the term is over, since its messages may still arrive.
struct Leadership {
    NodeId leader = nobody;
    LogIndex size = 0;
    LogIndex committed = 0;
    std::array<LogIndex, nodes_max> acknowledged = {};  // An acknowledgement counts for the rest of the term.
    std::array<Entry, entries_max + 1> entries = {};    // The first has the index 1.
};

enum class Role : uint8_t { follower, candidate, leader };

// A newcomer has no configuration yet.
enum class Replica : uint8_t { none, newcomer, member };

struct Node {
    Term term = 0;
    NodeId vote = nobody;
    Role role = Role::follower;
    NodeSet votes;
    LogPrefix log;
    Replica replica = Replica::none;
    bool founds = false;           // While its log is empty, it takes the founders for the voters.
    LogIndex floor = 0;            // Snapshots up to here were meant for an earlier stay.
    Version seen = first_version;  // It takes no record older than this.
    bool read_record = false;      // As a leader it has read the record in this term.
    Version erases_by = 0;         // It has read in this record that it must erase its replica, and has yet to.

    void become_follower() {
        role = Role::follower;
        votes = {};
        read_record = false;
    }
};

struct Record {
    NodeSet target;
    NodeSet held;      // These nodes may have a replica.
    NodeSet leaving;   // These must erase theirs.
    NodeSet founders;  // These start theirs as founders, until the group has settled without them.
    bool settled = false;
    LogIndex settled_at = 0;  // This is the index of the configuration that was settled last.
};

struct State {
    std::array<Node, nodes_max> nodes;
    std::array<Leadership, terms_max + 1> terms;
    LogPrefix committed;

    std::array<Record, records_max> records;
    Version version = first_version;

    // These count how much of the bounds is used up.
    uint8_t target_count = 0;
    uint8_t command_count = 0;
    uint8_t restart_count = 0;

    // Commands that were sent to the catalogue may arrive at any time: SettleGroup with its index for each version of
    // the record, and ForgetReplica with its versions for each node.
    std::array<LogIndex, records_max> settle_said = {};
    std::array<SmallSet<uint16_t>, nodes_max> forget_said;

    const Record& record() const { return records[version]; }
    const Entry& last_entry(LogPrefix log) const { return terms[log.term].entries[log.size]; }
    std::span<const Entry> entries(LogPrefix log) const { return {terms[log.term].entries.data() + 1, log.size}; }

    // Returns the log up to its last configuration, which is empty if there is none.
    LogPrefix up_to_configuration(LogPrefix log) const {
        while (log.size > 0 && !last_entry(log).is_configuration()) --log.size;
        return log;
    }
    Configuration configuration(LogPrefix log) const { return last_entry(up_to_configuration(log)).configuration; }

    // Is `part` the beginning of the log of `node`?
    bool holds(const Node& node, LogPrefix part) const {
        const std::span<const Entry> wanted = entries(part);
        return part.size <= node.log.size && std::equal(wanted.begin(), wanted.end(), entries(node.log).begin());
    }

    bool is_leading(Term term) const {
        const NodeId leader = terms[term].leader;
        return leader != nobody && nodes[leader].role == Role::leader && nodes[leader].term == term;
    }
};

}  // namespace quern::models::membership
