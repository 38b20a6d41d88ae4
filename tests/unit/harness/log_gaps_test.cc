// Tests the rules against logs whose parts do not fit together.
#include <gtest/gtest.h>

#include "harness/invariants/decision_rules.h"

namespace quern::harness {
namespace {

struct LogGaps : testing::Test {
    // A log whose first entry makes s1 the only voter.
    struct Log final : DecisionRules::View {
        Term term_at(LogIndex index) const override { return Term(index ? terms.at(index.value - 1) : 0); }
        std::optional<raft::Configuration> configuration_in(LogIndex index) const override {
            return index == LogIndex(1) ? std::optional(members) : std::nullopt;
        }
        const raft::Configuration& believed_configuration(LogIndex) const override { return members; }
        bool is_on_disk(LogPosition) const override { return true; }
        bool is_recent(Instant) const override { return true; }

        raft::Configuration members{{NodeId(1)}, {}, {}};
        std::vector<uint64_t> terms;
    };

    void step(uint32_t node, raft::Role role, std::vector<uint64_t> terms, uint64_t snapshot = 0) {
        log.terms = std::move(terms);
        const LogPosition end{Term(log.terms.back()), LogIndex(log.terms.size())};
        decisions.stepped({NodeId(node), {}}, {role, end.term, LogIndex(snapshot), {}, end}, log);
    }
    RaftRules::Found note() {
        return [this](const char* invariant, const std::string& text) { broken += invariant + (" " + text); };
    }

    Log log;
    std::string broken;
    DecisionRules decisions{note()};
};

TEST_F(LogGaps, no_entry_is_skipped) {
    RaftRules rules(note());
    const auto apply = [&rules](uint32_t node, uint64_t index) {
        rules.applied({NodeId(node), {}}, {LogIndex(index), Term(1), 7, index});
    };
    for (const uint64_t index : {1, 2, 3}) apply(1, index);
    apply(2, 1);
    EXPECT_EQ(broken, "");
    apply(2, 3);
    EXPECT_EQ(broken, "R6 s2 group 0 applied index 3 after 1");
}

TEST_F(LogGaps, the_log_after_a_snapshot_stays_only_if_the_terms_match) {
    decisions.starts({NodeId(1), {}}, log.members);
    step(1, raft::Role::leader, {1, 1, 1});
    for (const uint32_t node : {2, 3}) step(node, raft::Role::follower, {1, 1, 1});
    step(2, raft::Role::follower, {1, 1, 1}, 2);
    EXPECT_EQ(broken, "");
    step(3, raft::Role::follower, {1, 2, 1}, 2);
    EXPECT_EQ(broken, "R3 s3 group 0 has a log that no leader wrote, up to entry 3 of term 1");
}

}  // namespace
}  // namespace quern::harness
