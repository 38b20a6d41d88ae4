// Which rules of the protocol are in force, and how far a search looks.
#pragma once

#include <vector>

#include "tests/models/membership/state.h"

namespace quern::models::membership {

struct Rules {
    bool snapshot_first = true;       // A newcomer's first configuration comes with a snapshot.
    bool floor = true;                // That snapshot is younger than the configuration that was settled last.
    bool newcomers_mute = true;       // A replica without a configuration does not vote.
    bool learners_behind = true;      // A learner is sent only what is committed.
    bool joint = true;                // A joint configuration needs both majorities.
    bool vote_kept = true;            // Erasing a replica keeps its term and vote.
    bool fresh_node = true;           // After its start a node reads the record through a barrier.
    bool late_founds = true;          // A founder that starts late is a founder, not a newcomer.
    bool fresh_leader = true;         // A leader reads the record through a barrier in its own term.
    bool settle_barrier = true;       // A leader says SettleGroup after a read barrier of its group.
    bool caught_up = true;            // Learners hold the log before they become voters.
    bool settle_version = true;       // SettleGroup is taken only at its version.
    bool forget_version = true;       // ForgetReplica is taken only at its version.
    bool erased_before_named = true;  // SetTarget names no node that has yet to erase.
    bool founders_end = true;         // A node is no founder once the group has settled without it.
};

struct Bounds {
    NodeId nodes = 3;
    Term terms = 3;
    LogIndex entries = 9;
    int commands = 0;
    int restarts = 0;
    NodeSet founders = NodeSet::below(3);
    NodeSet late;                  // These founders have not started yet.
    std::vector<NodeSet> targets;  // They are set in this order, and each may be skipped.
};

inline bool is_majority(NodeSet present, NodeSet voters) {
    return voters.empty() || 2 * (voters & present).size() > voters.size();
}

struct Setup {
    Rules rules;
    Bounds bounds;

    bool is_quorum(NodeSet present, const Configuration& configuration) const {
        return is_majority(present, configuration.voters) &&
               (!rules.joint || is_majority(present, configuration.old_voters));
    }

    Configuration configuration_of(const State& state, const Node& node) const {
        const Configuration in_log = state.configuration(node.log);
        return in_log.voters.empty() && node.founds ? Configuration{.voters = bounds.founders} : in_log;
    }
};

}  // namespace quern::models::membership
