#include "system/replica/group/membership_step.h"

#include <gtest/gtest.h>

namespace quern::replica {
namespace {

using Kind = MembershipStep::Kind;

std::vector<NodeId> nodes(std::initializer_list<uint32_t> ids) {
    std::vector<NodeId> list;
    for (const uint32_t id : ids) list.push_back(NodeId(id));
    return list;
}

// Node 1 leads nodes 1 to 3 and these learners. All answer and are caught up.
MembershipState leading(const std::vector<NodeId>& learners = {}) {
    MembershipState state{NodeId(1), {nodes({1, 2, 3}), {}, learners}, true, {}, LogIndex(50)};
    for (const NodeId id : nodes({2, 3})) state.peers.push_back({id, LogIndex(50), LogIndex(51), true, false});
    for (const NodeId id : learners) state.peers.push_back({id, LogIndex(50), LogIndex(51), true, true});
    return state;
}

void expect_proposal(const MembershipStep& step, const std::vector<NodeId>& voters,
                     const std::vector<NodeId>& learners) {
    EXPECT_EQ(step.kind, Kind::propose);
    EXPECT_EQ(step.configuration, (raft::Configuration{voters, {}, learners}));
}

TEST(MembershipStep, newcomers_come_as_learners_and_no_voter_leaves_yet) {
    expect_proposal(next_membership_step(leading(), nodes({1, 4, 5})), nodes({1, 2, 3}), nodes({4, 5}));
}

TEST(MembershipStep, a_learner_that_the_target_lacks_is_dropped_though_it_is_silent) {
    MembershipState state = leading(nodes({4}));
    state.peers.back().active = false;
    expect_proposal(next_membership_step(state, nodes({1, 2, 5})), nodes({1, 2, 3}), nodes({5}));
    expect_proposal(next_membership_step(state, nodes({1, 2, 3})), nodes({1, 2, 3}), {});
}

TEST(MembershipStep, the_target_votes_once_each_learner_holds_log_and_bodies) {
    const std::pair<void (*)(raft::PeerStatus&), std::string> lacks[] = {
        {[](raft::PeerStatus& peer) { peer.snapshotting = true; }, "node 5 is receiving"},
        {[](raft::PeerStatus& peer) { peer.active = false; }, "node 5 does not answer"},
        {[](raft::PeerStatus& peer) { peer.recovering = true; }, "node 5 is repairing"},
        {[](raft::PeerStatus& peer) { peer.match = LogIndex(49); }, "node 5 is catching up"},
        {[](raft::PeerStatus& peer) { peer.lacks_bodies = true; }, "node 5 lacks messages"},
    };
    for (const auto& [spoil, reason] : lacks) {
        MembershipState state = leading(nodes({4, 5}));
        spoil(state.peers.front());  // a voter is not waited for
        expect_proposal(next_membership_step(state, nodes({1, 4, 5})), nodes({1, 4, 5}), {});
        spoil(state.peers.back());
        const MembershipStep step = next_membership_step(state, nodes({1, 4, 5}));
        EXPECT_EQ(step.kind, Kind::wait);
        EXPECT_TRUE(step.reason.starts_with(reason)) << step.reason;
    }
}

TEST(MembershipStep, a_group_shrinks_without_learners) {
    expect_proposal(next_membership_step(leading(), nodes({1})), nodes({1}), {});
}

TEST(MembershipStep, a_group_shrinks_only_when_one_who_stays_has_all_bodies) {
    MembershipState state = leading();
    state.lacks_bodies = true;
    EXPECT_TRUE(next_membership_step(state, nodes({1})).reason.starts_with("node 1 lacks messages"));
    expect_proposal(next_membership_step(state, nodes({1, 2})), nodes({1, 2}), {});
    state.peers[0].lacks_bodies = true;
    EXPECT_TRUE(next_membership_step(state, nodes({1, 2})).reason.starts_with("node 2 lacks messages"));
    state.lacks_bodies = false;
    EXPECT_EQ(next_membership_step(state, nodes({2})).kind, Kind::wait);
    expect_proposal(next_membership_step(state, nodes({1, 2})), nodes({1, 2}), {});
}

TEST(MembershipStep, a_leader_that_leaves_names_a_voter_that_stays_and_is_ready) {
    MembershipState state = leading(nodes({4}));
    EXPECT_FALSE(next_membership_step(state, nodes({1, 2, 4})).successor);
    state.peers[1].active = false;
    EXPECT_EQ(next_membership_step(state, nodes({2, 3, 4})).successor, NodeId(2));
    EXPECT_FALSE(next_membership_step(state, nodes({3, 4})).successor);
}

TEST(MembershipStep, a_group_is_settled_only_when_its_target_alone_is_committed) {
    MembershipState state = leading();
    EXPECT_EQ(next_membership_step(state, nodes({1, 2, 3})).kind, Kind::settle);
    for (const bool joint : {false, true}) {
        state.committed = joint;
        if (joint) state.configuration.voters_old = nodes({1, 2, 4});
        EXPECT_EQ(next_membership_step(state, nodes({1, 2, 3})).kind, Kind::wait);
        EXPECT_EQ(next_membership_step(state, nodes({1, 2, 5})).kind, Kind::wait);
    }
}

}  // namespace
}  // namespace quern::replica
