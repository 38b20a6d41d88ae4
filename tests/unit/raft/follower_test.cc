// Tests a single replica with hand-made messages.
#include <gtest/gtest.h>

#include "tests/unit/raft/cluster.h"

namespace quern::raft::testing {
namespace {

constexpr NodeId self{1};
constexpr NodeId leader{2};

Message message(MessageKind kind, uint64_t term) {
    Message m;
    m.kind = kind;
    m.group = GroupId(1);
    m.from = leader;
    m.to = self;
    m.term = Term(term);
    return m;
}

Message append(uint64_t term, uint64_t previous, uint64_t previous_term, std::vector<uint64_t> terms,
               uint64_t commit = 0) {
    Message m = message(MessageKind::append_request, term);
    m.index = LogIndex(previous);
    m.log_term = Term(previous_term);
    m.commit = LogIndex(commit);
    for (uint64_t entry_term : terms) {
        m.entries.push_back({LogIndex(++previous), Term(entry_term), EntryKind::command, Buffer::copy_of("x")});
    }
    return m;
}

// A follower among three voters, in term 2. Its log has entries of the terms 1 1 1 2 2.
class Follower : public ::testing::Test {
protected:
    Follower() {
        Restored restored;
        restored.hard_state = {Term(2), NodeId{}};
        restored.snapshot.configuration = {ids({1, 2, 3}), {}, {}};
        uint64_t index = 0;
        for (uint64_t term : {1, 1, 1, 2, 2}) {
            restored.entries.push_back({LogIndex(++index), Term(term), EntryKind::command, Buffer::copy_of("x")});
        }
        Options options;
        options.group = GroupId(1);
        options.self = self;
        raft = std::make_unique<Raft>(options, std::move(restored), now);
    }

    Output step(const Message& m) {
        raft->step(m, now);
        raft->check_invariants();
        return raft->take_output();
    }

    Instant now{Duration::seconds(100).ns};
    std::unique_ptr<Raft> raft;
};

// It would overtake the candidate that it voted for. With five replicas and slow disks one death once took up to
// thirty terms.
TEST_F(Follower, does_not_stand_because_its_vote_is_given_away) {
    step(message(MessageKind::heartbeat_request, 2));
    raft->link_changed(leader, LinkChange::gone, now);
    const auto ask = [&](uint32_t candidate) {
        Message request = message(MessageKind::vote_request, 3);
        request.from = NodeId(candidate);
        request.index = LogIndex(5);
        request.log_term = Term(2);
        return step(request);
    };
    const Output first = ask(3);
    ASSERT_EQ(first.messages_after_persist.size(), 1u);
    EXPECT_FALSE(first.messages_after_persist[0].reject);
    const Output second = ask(2);
    ASSERT_EQ(second.messages.size(), 1u);
    EXPECT_TRUE(second.messages[0].reject);
    EXPECT_GT(raft->next_deadline(), now + Duration::milliseconds(50));
}

// The request of a replica with a short log was on its way while another replica won our vote (seed 4259).
TEST_F(Follower, stands_for_a_short_log_only_while_its_vote_is_free) {
    step(message(MessageKind::heartbeat_request, 2));
    raft->link_changed(leader, LinkChange::gone, now);
    const auto ask = [&](MessageKind kind, uint32_t candidate, uint64_t term, uint64_t last) {
        Message request = message(kind, term);
        request.from = NodeId(candidate);
        request.index = LogIndex(last);
        request.log_term = Term(2);
        step(request);
    };
    ask(MessageKind::vote_request, 3, 3, 5);
    for (const MessageKind kind : {MessageKind::pre_vote_request, MessageKind::vote_request}) {
        ask(kind, 2, 3, 4);
        EXPECT_GT(raft->next_deadline(), now + Duration::milliseconds(50));
    }
    ask(MessageKind::pre_vote_request, 2, 4, 4);
    EXPECT_EQ(raft->next_deadline(), now);
}

// Only once, because the other one may not hear the answer, and ask for ever.
TEST_F(Follower, gives_way_once_to_a_longer_log) {
    step(message(MessageKind::heartbeat_request, 2));
    raft->link_changed(leader, LinkChange::gone, now);
    Message request = message(MessageKind::pre_vote_request, 3);
    request.from = NodeId(3);
    request.index = LogIndex(6);
    request.log_term = Term(2);
    for (const Role then : {Role::follower, Role::pre_candidate}) {
        now = raft->next_deadline();
        raft->on_deadline(now);
        ASSERT_EQ(raft->role(), Role::pre_candidate);
        EXPECT_FALSE(step(request).messages.back().reject);
        EXPECT_EQ(raft->role(), then);
    }
}

// The candidate's request for our vote may still wait for its disk.
TEST_F(Follower, waits_for_an_election_that_it_hears_of) {
    step(message(MessageKind::heartbeat_request, 2));
    raft->link_changed(leader, LinkChange::gone, now);
    ASSERT_LT(raft->next_deadline(), now + Duration::milliseconds(100));
    Message refusal = message(MessageKind::pre_vote_response, 3);
    refusal.from = NodeId(3);
    refusal.reject = true;
    step(refusal);
    EXPECT_GE(raft->next_deadline(), now + Duration::milliseconds(100));
}

TEST_F(Follower, stops_asking_for_pre_votes_when_it_votes_for_another) {
    raft->campaign(now);
    ASSERT_EQ(raft->role(), Role::pre_candidate);
    Message request = message(MessageKind::vote_request, 2);
    request.index = LogIndex(5);
    request.log_term = Term(2);
    EXPECT_EQ(step(request).messages_after_persist.size(), 1u);
    EXPECT_EQ(raft->role(), Role::follower);
}

// Two nodes seldom notice a death in the same instant. Otherwise the first one would have to ask again.
TEST_F(Follower, grants_a_vote_that_was_asked_for_just_before_it_saw_the_leader_die) {
    for (const int64_t later_ms : {20, 40}) {
        step(message(MessageKind::heartbeat_request, 2));
        Message request = message(MessageKind::pre_vote_request, 3);
        request.from = NodeId(3);
        request.index = LogIndex(5);
        request.log_term = Term(2);
        EXPECT_TRUE(step(request).messages.empty());
        now = now + Duration::milliseconds(later_ms);
        raft->link_changed(leader, LinkChange::gone, now);
        const Output output = raft->take_output();
        EXPECT_EQ(output.messages.size(), later_ms == 20 ? 1u : 0u);
        for (const Message& answer : output.messages) EXPECT_FALSE(answer.reject);
    }
}

TEST_F(Follower, acknowledges_only_after_the_disk) {
    const Output output = step(append(2, 5, 2, {2}));
    EXPECT_TRUE(output.messages.empty());
    ASSERT_EQ(output.messages_after_persist.size(), 1u);
    EXPECT_EQ(output.messages_after_persist[0].index, LogIndex(6));
    EXPECT_NE(output.sequence, 0u);
    EXPECT_EQ(raft->status().persisted, LogIndex(5));
    raft->persisted(output.sequence, now);
    EXPECT_EQ(raft->status().persisted, LogIndex(6));
}

// That holds even if nothing has to be written, since what the answer confirms may still be on its way to the disk.
TEST_F(Follower, repeated_append_waits_for_the_disk_too) {
    (void)step(append(2, 5, 2, {2}));
    const Output again = step(append(2, 5, 2, {2}));
    EXPECT_TRUE(again.entries.empty());
    EXPECT_TRUE(again.messages.empty());
    ASSERT_EQ(again.messages_after_persist.size(), 1u);
    EXPECT_EQ(again.sequence, 2u);
}

TEST_F(Follower, acknowledgements_of_one_output_are_one) {
    raft->step(append(2, 5, 2, {2}), now);
    raft->step(append(2, 6, 2, {2, 2}), now);
    const Output output = raft->take_output();
    ASSERT_EQ(output.messages_after_persist.size(), 1u);
    EXPECT_EQ(output.messages_after_persist[0].index, LogIndex(8));
    EXPECT_EQ(output.entries.size(), 3u);
}

TEST_F(Follower, conflict_truncates_and_says_so) {
    const Output output = step(append(3, 3, 1, {3}));
    EXPECT_EQ(output.truncate_from, LogIndex(4));
    ASSERT_EQ(output.entries.size(), 1u);
    EXPECT_EQ(output.entries[0].term, Term(3));
    EXPECT_EQ(raft->status().last, LogIndex(4));
    EXPECT_EQ(raft->status().persisted, LogIndex(3));
}

// An output on its way to the disk does not count for entries that were truncated meanwhile.
TEST_F(Follower, persisted_does_not_count_truncated_entries) {
    const Output first = step(append(2, 5, 2, {2, 2}));
    const Output second = step(append(3, 3, 1, {3}));
    raft->persisted(first.sequence, now);
    EXPECT_EQ(raft->status().persisted, LogIndex(3));
    raft->persisted(second.sequence, now);
    EXPECT_EQ(raft->status().persisted, LogIndex(4));
}

// Entries that no output contained need no truncation on the disk.
TEST_F(Follower, truncation_before_writing_is_silent) {
    raft->step(append(2, 5, 2, {2, 2}), now);
    raft->step(append(3, 5, 2, {3}), now);
    const Output output = raft->take_output();
    EXPECT_EQ(output.truncate_from, LogIndex(0));
    ASSERT_EQ(output.entries.size(), 1u);
    EXPECT_EQ(output.entries[0].term, Term(3));
}

// Pitfall 10, S51.
TEST_F(Follower, shorter_append_truncates_nothing) {
    const Output output = step(append(2, 2, 1, {1}));
    EXPECT_EQ(raft->status().last, LogIndex(5));
    EXPECT_EQ(output.truncate_from, LogIndex(0));
    ASSERT_EQ(output.messages_after_persist.size(), 1u);
    EXPECT_EQ(output.messages_after_persist[0].index, LogIndex(3));
}

TEST_F(Follower, refusal_says_where_to_continue) {
    Output output = step(append(2, 9, 2, {2}));
    ASSERT_EQ(output.messages.size(), 1u);
    EXPECT_TRUE(output.messages[0].reject);
    EXPECT_EQ(output.messages[0].index, LogIndex(9));
    EXPECT_EQ(output.messages[0].hint_index, LogIndex(5));
    EXPECT_EQ(output.messages[0].hint_term, Term(2));
    // The hint skips the whole run of the conflicting term at once.
    output = step(append(4, 5, 1, {4}));
    ASSERT_EQ(output.messages.size(), 1u);
    EXPECT_EQ(output.messages[0].hint_index, LogIndex(3));
    EXPECT_EQ(output.messages[0].hint_term, Term(1));
}

TEST_F(Follower, commits_no_further_than_what_matched) {
    Output output = step(append(2, 2, 1, {1}, 5));
    EXPECT_EQ(raft->status().commit, LogIndex(3));
    EXPECT_EQ(output.committed.size(), 3u);
    Message beat = message(MessageKind::heartbeat_request, 2);
    beat.commit = LogIndex(99);
    output = step(beat);
    EXPECT_EQ(raft->status().commit, LogIndex(5));
    EXPECT_EQ(output.committed.size(), 2u);
}

// Thesis 3.5: if another node has the same index and term, the logs are equal up to there.
TEST_F(Follower, takes_what_another_has_applied_for_committed_where_it_matches) {
    raft->known_committed(LogIndex(6), Term(2), now);  // beyond the log
    raft->known_committed(LogIndex(4), Term(1), now);  // another entry
    raft->known_committed(LogIndex{}, Term{}, now);
    EXPECT_EQ(raft->status().commit, LogIndex{});
    raft->known_committed(LogIndex(4), Term(2), now);
    EXPECT_EQ(raft->status().commit, LogIndex(4));
    EXPECT_EQ(raft->take_output().committed.size(), 4u);
    raft->known_committed(LogIndex(3), Term(1), now);
    EXPECT_EQ(raft->status().commit, LogIndex(4));
}

TEST_F(Follower, append_below_the_commit_index_adds_what_is_new) {
    (void)step(append(2, 4, 2, {2}, 5));
    const Output output = step(append(2, 2, 1, {1, 2, 2, 2, 2}));
    EXPECT_EQ(raft->status().last, LogIndex(7));
    ASSERT_EQ(output.messages_after_persist.size(), 1u);
    EXPECT_EQ(output.messages_after_persist[0].index, LogIndex(7));
    const Output old = step(append(2, 1, 1, {1}));
    ASSERT_EQ(old.messages_after_persist.size(), 1u);
    EXPECT_EQ(old.messages_after_persist[0].index, LogIndex(5));
}

TEST_F(Follower, malformed_appends_are_ignored) {
    std::vector<Message> bad;
    bad.push_back(append(2, 5, 2, {3}));     // an entry of a later term than the message
    bad.push_back(append(3, 5, 2, {3, 2}));  // terms that fall
    bad.push_back(append(2, 5, 2, {2, 2}));
    bad.back().entries[1].index = LogIndex(9);
    bad.push_back(append(2, 5, 2, {2}));
    bad.back().entries[0].kind = EntryKind::configuration;  // unreadable
    bad.push_back(append(2, 5, 2, {2}));
    bad.back().entries[0].payload = Buffer();
    for (const Message& m : bad) {
        const Output output = step(m);
        EXPECT_TRUE(output.entries.empty());
        EXPECT_TRUE(output.messages_after_persist.empty());
        EXPECT_EQ(raft->status().last, LogIndex(5));
    }
}

// Tests thesis figure 3.1, and R7.
TEST_F(Follower, votes_once_and_after_the_disk) {
    Message request = message(MessageKind::vote_request, 3);
    request.index = LogIndex(5);
    request.log_term = Term(2);
    const Output granted = step(request);
    EXPECT_TRUE(granted.messages.empty());
    ASSERT_EQ(granted.messages_after_persist.size(), 1u);
    ASSERT_TRUE(granted.hard_state.has_value());
    EXPECT_EQ(*granted.hard_state, (HardState{Term(3), leader}));
    // A repeated request gets the same answer, again after the disk. Another candidate gets no vote.
    EXPECT_EQ(step(request).messages_after_persist.size(), 1u);
    request.from = NodeId(3);
    const Output refused = step(request);
    ASSERT_EQ(refused.messages.size(), 1u);
    EXPECT_TRUE(refused.messages[0].reject);
}

// A candidate must not count its own vote before its disk has it.
TEST(Candidate, counts_its_own_vote_when_durable) {
    Restored restored;
    restored.snapshot.configuration = {ids({1}), {}, {}};
    Options options;
    options.group = GroupId(1);
    options.self = self;
    const Instant now{};
    Raft raft(options, restored, now);
    Message request = message(MessageKind::vote_request, 5);
    raft.step(request, now);
    const Output first = raft.take_output();
    raft.campaign(now);
    const Output second = raft.take_output();
    ASSERT_TRUE(second.hard_state.has_value());
    raft.persisted(first.sequence, now);
    EXPECT_EQ(raft.status().role, Role::candidate);
    raft.persisted(second.sequence, now);
    EXPECT_EQ(raft.status().role, Role::leader);
    EXPECT_EQ(raft.status().term, Term(6));
}

// Thesis 3.6.1.
TEST_F(Follower, does_not_vote_for_a_shorter_log) {
    Message request = message(MessageKind::vote_request, 3);
    request.index = LogIndex(4);
    request.log_term = Term(2);
    const Output output = step(request);
    ASSERT_EQ(output.messages.size(), 1u);
    EXPECT_TRUE(output.messages[0].reject);
    EXPECT_EQ(raft->status().term, Term(3));
}

// Pitfall 16, thesis 4.1: the candidate's configuration decides whom it asks for votes.
TEST_F(Follower, votes_for_strangers) {
    Message request = message(MessageKind::vote_request, 3);
    request.from = NodeId(77);
    request.index = LogIndex(5);
    request.log_term = Term(2);
    EXPECT_EQ(step(request).messages_after_persist.size(), 1u);
}

// Thesis 9.6.
TEST_F(Follower, pre_vote_leaves_no_trace) {
    Message request = message(MessageKind::pre_vote_request, 9);
    request.index = LogIndex(5);
    request.log_term = Term(2);
    const Output output = step(request);
    ASSERT_EQ(output.messages.size(), 1u);
    EXPECT_FALSE(output.messages[0].reject);
    EXPECT_EQ(output.messages[0].term, Term(9));
    EXPECT_FALSE(output.hard_state.has_value());
    EXPECT_EQ(raft->status().term, Term(2));
}

TEST_F(Follower, snapshot_in_the_log_keeps_the_suffix) {
    const SnapshotMeta meta{LogIndex(4), Term(2), {ids({1, 2, 3}), {}, {}}};
    EXPECT_TRUE(raft->wants_snapshot(meta, leader, Term(2)));
    raft->snapshot_installed(meta, leader, Term(2), now);
    raft->check_invariants();
    EXPECT_EQ(raft->status().first, LogIndex(5));
    EXPECT_EQ(raft->status().last, LogIndex(5));
    EXPECT_EQ(raft->status().applied, LogIndex(4));
    const Output output = raft->take_output();
    EXPECT_EQ(output.truncate_from, LogIndex(0));
    ASSERT_EQ(output.messages_after_persist.size(), 1u);
    EXPECT_EQ(output.messages_after_persist[0].index, LogIndex(4));
    // S66: an older snapshot that is sent again is useless.
    EXPECT_FALSE(raft->wants_snapshot({LogIndex(2), Term(1), meta.configuration}, leader, Term(2)));
    EXPECT_FALSE(raft->wants_snapshot({LogIndex(9), Term(2), meta.configuration}, leader, Term(1)));
}

// R14, S65: the log conflicts with the snapshot's position, so everything after it is wrong as well.
TEST_F(Follower, snapshot_against_the_log_discards_it) {
    const SnapshotMeta meta{LogIndex(3), Term(2), {ids({1, 2, 3}), {}, {}}};
    raft->snapshot_installed(meta, leader, Term(3), now);
    raft->check_invariants();
    EXPECT_EQ(raft->status().last, LogIndex(3));
    EXPECT_EQ(raft->status().commit, LogIndex(3));
    EXPECT_EQ(raft->term_at(LogIndex(3)), Term(2));
    const Output output = raft->take_output();
    EXPECT_EQ(output.truncate_from, LogIndex(4));
    EXPECT_TRUE(output.entries.empty());
}

TEST_F(Follower, steps_down_means_it_lets_others_go_first) {
    const Instant stepped_down = now;
    raft->step_down(now);
    EXPECT_EQ(raft->next_deadline(), stepped_down + Duration::seconds(3));
    now = now + Duration::milliseconds(2999);
    raft->on_deadline(now);
    EXPECT_EQ(raft->role(), Role::follower);
    now = stepped_down + Duration::seconds(3);
    raft->on_deadline(now);
    EXPECT_EQ(raft->role(), Role::pre_candidate);
}

TEST_F(Follower, stepped_down_is_an_ordinary_follower_once_a_leader_speaks) {
    raft->step_down(now);
    (void)step(message(MessageKind::heartbeat_request, 2));
    EXPECT_LT(raft->next_deadline(), now + Duration::seconds(3));
}

// The disk lost its last write although it had confirmed it. Only the leader can tell that entries 6 and 7 were
// acknowledged.
TEST_F(Follower, learns_from_a_heartbeat_that_it_lost_what_it_acknowledged) {
    Message heartbeat = message(MessageKind::heartbeat_request, 2);
    heartbeat.commit = LogIndex(5);
    EXPECT_FALSE(step(heartbeat).messages.at(0).recovering);
    heartbeat.commit = LogIndex(7);
    EXPECT_TRUE(step(heartbeat).messages.at(0).recovering);
    EXPECT_TRUE(raft->status().recovering);

    // Nobody knows the terms of the lost entries, so meanwhile the node neither votes nor stands.
    Message vote = message(MessageKind::vote_request, 3);
    vote.from = NodeId(3);
    vote.transfer = true;
    vote.index = LogIndex(6);
    vote.log_term = Term(2);
    const Output refused = step(vote);
    ASSERT_EQ(refused.messages.size(), 1u);
    EXPECT_TRUE(refused.messages[0].reject);
    raft->campaign(now);
    EXPECT_EQ(raft->status().role, Role::follower);

    // The refusal says that it holds even for entries which were acknowledged.
    const Output behind = step(append(3, 7, 2, {3}));
    ASSERT_EQ(behind.messages.size(), 1u);
    EXPECT_TRUE(behind.messages[0].reject && behind.messages[0].recovering);
    const Output whole = step(append(3, 5, 2, {2, 2, 3}));
    ASSERT_EQ(whole.messages_after_persist.size(), 1u);
    EXPECT_FALSE(whole.messages_after_persist[0].recovering);
    raft->persisted(whole.sequence, now);
    EXPECT_FALSE(raft->status().recovering);
}

TEST_F(Follower, that_was_contradicted_neither_campaigns_nor_takes_a_snapshot) {
    SnapshotMeta meta;
    meta.index = LogIndex(9);
    meta.term = Term(3);
    meta.configuration = raft->configuration();
    step(append(2, 5, 2, {}, 5));
    ASSERT_TRUE(raft->wants_snapshot(meta, leader, Term(3)));
    step(append(3, 4, 2, {3}, 5));
    ASSERT_TRUE(raft->contradicted());
    EXPECT_FALSE(raft->wants_snapshot(meta, leader, Term(3)));
    EXPECT_EQ(raft->next_deadline(), Instant::never());
    raft->on_deadline(now + Duration::seconds(60));
    raft->campaign(now + Duration::seconds(60));
    EXPECT_EQ(raft->role(), Role::follower);
    EXPECT_TRUE(raft->take_output().messages.empty());
}

}  // namespace
}  // namespace quern::raft::testing
