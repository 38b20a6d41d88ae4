// Checks each irreversible decision of a Raft replica when it is made: to run for election, vote, lead, commit, drop
// entries or change the members (R1 to R4, R6, R9, R12, R14, R25).
//
// The premises are the logs (log_tree.h) and the messages that had reached the replica before the decision. What the
// replica believes is only compared with them.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "harness/invariants/log_tree.h"
#include "harness/invariants/raft_rules.h"
#include "system/base/time.h"

namespace quern::harness {

class DecisionRules {
public:
    using Who = RaftRules::Who;

    struct State {
        raft::Role role = raft::Role::follower;
        Term term{};
        LogIndex snapshot{};
        LogIndex commit{};
        LogPosition end{};
        bool operator==(const State&) const = default;
    };
    // The replica that has taken a step.
    class View {
    public:
        virtual ~View() = default;
        virtual Term term_at(LogIndex index) const = 0;  // from the snapshot's index on
        // Returns the entry's contents if it is a configuration.
        virtual std::optional<raft::Configuration> configuration_in(LogIndex index) const = 0;
        virtual const raft::Configuration& believed_configuration(LogIndex index) const = 0;
        virtual bool is_on_disk(LogPosition entry) const = 0;
        // True if this time of the replica's clock is at most an election timeout ago.
        virtual bool is_recent(Instant time) const = 0;
    };

    explicit DecisionRules(RaftRules::Found found) : found_(std::move(found)) {}

    // A replica starts. `founders` counts only while its log is empty.
    void starts(Who who, raft::Configuration founders);
    void erased(Who who);
    // To be called before the receiver acts on the message. `now` is the time of its clock.
    void arrives(const raft::Message& message, Instant now);
    void leaves(const raft::Message& message);
    // To be called after each input of a replica.
    void stepped(Who who, const State& state, const View& view);

    const LogTree& tree(GroupId group) { return groups_[group].tree; }
    LogPosition committed(GroupId group) { return groups_[group].committed; }
    // Returns where the replica's log ended when it last ran.
    LogPosition end(Who who) { return groups_[who.group].replicas[who.node].state.end; }
    const raft::Configuration& configuration(Who who) { return tree(who.group).configuration(end(who)).members; }
    // Returns the voter sets that the group may need: the committed ones, and the later ones of every replica's log.
    std::set<std::vector<NodeId>> voter_sets(GroupId group);

private:
    // What has arrived from a peer in the replica's current term.
    struct Peer {
        bool voted = false;
        LogIndex acknowledged{};
        std::optional<Instant> responded{};
    };
    struct Replica {
        raft::Configuration founders{};
        State state{};  // before the step that is being checked
        std::map<NodeId, Peer> peers{};
        std::set<std::pair<Term, NodeId>> eligible{};  // candidates whose log was as up to date as its own
    };
    struct Group {
        LogTree tree;
        LogPosition committed;
        std::map<NodeId, Replica> replicas;
    };
    struct Step {
        Who who;
        Group& group;
        Replica& replica;
        const State& now;
        const View& view;

        const State& was() const { return replica.state; }
        bool has_led() const { return was().role == raft::Role::leader && was().term == now.term; }
        const raft::Configuration& earlier_members() const;
    };

    void check_candidacy(const Step& step);
    void check_election(const Step& step);
    void check_commit(const Step& step);
    void note_appended(const Step& step);
    void check_change(const Step& step, LogPosition after, const raft::Configuration& next);
    void check_log(const Step& step);
    void found(const char* invariant, Who who, const std::string& text);

    RaftRules::Found found_;
    std::map<GroupId, Group> groups_;
};

}  // namespace quern::harness
