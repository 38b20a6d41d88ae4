// Each test has a legal history, and an illegal one that differs from it in one step.
#include "harness/invariants/decision_rules.h"

#include <gtest/gtest.h>

namespace quern::harness {
namespace {

struct Decisions : testing::Test {
    using Ids = std::initializer_list<uint32_t>;
    using Members = raft::Configuration;
    using enum raft::MessageKind;

    struct Replica final : DecisionRules::View {
        Term term_at(LogIndex index) const override {
            return index.value < log.size() ? log[index.value].first : Term{};
        }
        std::optional<Members> configuration_in(LogIndex index) const override { return log[index.value].second; }
        const Members& believed_configuration(LogIndex index) const override {
            while (!log[index.value].second) index = index.prev();
            return belief ? *belief : *log[index.value].second;
        }
        bool is_on_disk(LogPosition) const override { return is_synced; }
        bool is_recent(Instant) const override { return hears_peers; }

        DecisionRules::State state;
        std::vector<std::pair<Term, std::optional<Members>>> log{{Term{}, Members{}}};
        std::optional<Members> belief;
        bool is_synced = true;
        bool hears_peers = true;
    };

    static Members members(Ids voters, Ids old = {}, Ids learners = {}) {
        return {{voters.begin(), voters.end()}, {old.begin(), old.end()}, {learners.begin(), learners.end()}};
    }
    static raft::Message message(raft::MessageKind kind, uint32_t from, uint32_t to, Term term) {
        raft::Message made;
        made.kind = kind;
        made.from = NodeId(from);
        made.to = NodeId(to);
        made.term = term;
        return made;
    }

    // These return the rules that were broken.
    std::string step(uint32_t node) {
        Replica& replica = replicas[node];
        replica.state.end = {replica.log.back().first, LogIndex(replica.log.size() - 1)};
        rules.stepped({NodeId(node), {}}, replica.state, replica);
        return std::exchange(broken, {});
    }
    std::string append(std::optional<Members> configuration = {}) {
        replicas[leader].log.emplace_back(term, std::move(configuration));
        return step(leader);
    }
    std::string elect(uint32_t node, Ids voters) {
        leader = node;
        replicas[node].state.term = term = term.next();
        replicas[node].state.role = raft::Role::candidate;
        const std::string as_candidate = step(node);
        for (const uint32_t voter : voters) rules.arrives(message(vote_response, voter, node, term), {});
        replicas[node].state.role = raft::Role::leader;
        return as_candidate + step(node);
    }
    void acknowledge(Ids peers) {
        for (const uint32_t peer : peers) {
            raft::Message response = message(append_response, peer, leader, term);
            response.index = replicas[leader].state.end.index;
            rules.arrives(response, {});
        }
    }
    std::string commit(Ids peers) {
        acknowledge(peers);
        replicas[leader].state.commit = replicas[leader].state.end.index;
        return step(leader);
    }
    std::string append_and_commit(Ids peers) {
        const std::string appended = append();
        return appended + commit(peers);
    }
    std::string copy_to(uint32_t node) {
        replicas[node].log = replicas[leader].log;
        return step(node);
    }

    void SetUp() override {
        rules.starts({NodeId(1), {}}, first);
        ASSERT_EQ(elect(1, {2}), "");
        ASSERT_EQ(append(first), "");
        ASSERT_EQ(commit({2, 3, 4, 5}), "");
        for (const uint32_t node : {2, 3, 4}) ASSERT_EQ(copy_to(node), "");
    }

    const Members first = members({1, 2, 3}, {}, {4, 5});
    const Members joint = members({1, 4, 5}, {1, 2, 3});
    const Members last = members({1, 4, 5});
    std::string broken;
    DecisionRules rules{[this](const char* invariant, const std::string&) { broken += invariant; }};
    std::map<uint32_t, Replica> replicas;
    uint32_t leader = 0;
    Term term;
};

TEST_F(Decisions, a_joint_configuration_needs_both_majorities) {
    EXPECT_EQ(append(joint), "");
    EXPECT_EQ(append_and_commit({2, 4}), "");
    EXPECT_EQ(append_and_commit({4, 5}), "R9");
    EXPECT_EQ(append_and_commit({2, 3}), "R9");
    EXPECT_EQ(elect(1, {2, 4}), "");
    EXPECT_EQ(elect(1, {4, 5}), "R1");
    EXPECT_EQ(elect(1, {2, 3}), "R1");
}

TEST_F(Decisions, the_next_configuration_does_not_justify_a_commit) {
    EXPECT_EQ(append(joint), "");
    replicas[1].log.emplace_back(term, last);
    EXPECT_EQ(commit({4, 5}), "R9");
}

TEST_F(Decisions, learners_never_count) {
    EXPECT_EQ(append_and_commit({4, 5}), "R9");
    EXPECT_EQ(elect(1, {4, 5}), "R1");
    EXPECT_EQ(elect(4, {2, 3}), "R12");
}

TEST_F(Decisions, a_leader_counts_only_what_its_disk_has) {
    replicas[1].is_synced = false;
    EXPECT_EQ(append_and_commit({2, 3}), "");
    EXPECT_EQ(append_and_commit({2}), "R9");
}

TEST_F(Decisions, only_the_leader_of_its_term_commits_an_entry) {
    append();
    copy_to(2);
    replicas[2].state.commit = LogIndex(2);
    EXPECT_EQ(step(2), "R4");
    append();
    elect(1, {2});
    EXPECT_EQ(commit({2, 3}), "R4");
    EXPECT_EQ(append_and_commit({2}), "");
    elect(3, {2});
    EXPECT_EQ(append_and_commit({2}), "R4");
}

TEST_F(Decisions, the_commit_index_neither_falls_nor_passes_the_end) {
    for (const uint64_t index : {0, 2}) {
        replicas[1].state.commit = LogIndex(index);
        EXPECT_EQ(step(1), "R6");
    }
}

TEST_F(Decisions, one_change_of_members_at_a_time) {
    EXPECT_EQ(append(joint), "");
    EXPECT_EQ(append(last), "R12");
    commit({4});
    EXPECT_EQ(append(first), "R12");
    commit({2});
    elect(1, {2});
    acknowledge({2, 4});
    EXPECT_EQ(append(joint), "R12");
    commit({2, 4});
    EXPECT_EQ(append(last), "");
}

TEST_F(Decisions, a_change_begins_only_while_its_voters_respond) {
    replicas[1].hears_peers = false;
    EXPECT_EQ(append(joint), "R25");
    commit({2, 4});
    EXPECT_EQ(append(last), "");
}

TEST_F(Decisions, truncation_and_snapshots_bring_the_configuration_of_the_log) {
    append(joint);
    copy_to(3);
    copy_to(4);
    EXPECT_EQ(rules.voter_sets({}).size(), 2U);
    elect(2, {1});
    append_and_commit({3});
    EXPECT_EQ(rules.voter_sets({}).size(), 1U);
    EXPECT_EQ(copy_to(3), "");
    replicas[4].belief = joint;
    EXPECT_EQ(copy_to(4), "R12");
    replicas[4].state.snapshot = LogIndex(1);
    EXPECT_EQ(step(4), "R14R12");
}

TEST_F(Decisions, entries_go_only_for_a_conflict) {
    append();
    copy_to(2);
    for (const uint32_t node : {1, 2}) replicas[node].log.pop_back();
    EXPECT_EQ(step(2), "R3");
    EXPECT_EQ(step(1), "R2R3");
}

TEST_F(Decisions, a_log_is_one_that_a_leader_wrote) {
    append();
    copy_to(3);
    elect(2, {1});
    append();
    append();
    replicas[3].log.push_back(replicas[2].log.back());
    EXPECT_EQ(step(3), "R3");
}

TEST_F(Decisions, a_vote_goes_only_to_a_log_that_is_as_long) {
    append();
    copy_to(2);
    for (const uint32_t voter : {3, 2}) {
        raft::Message request = message(vote_request, 4, voter, Term(2));
        request.log_term = Term(1);
        request.index = LogIndex(1);
        rules.arrives(request, {});
        rules.leaves(message(vote_response, voter, 4, Term(2)));
        EXPECT_EQ(broken, voter == 2 ? "R4" : "");
    }
}

}  // namespace
}  // namespace quern::harness
