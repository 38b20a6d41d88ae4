// Tests a group whose snapshot is damaged, or that is offered another one.
#include "system/replica/group/local_snapshot.h"
#include "tests/unit/replica/mailbox.h"

namespace quern::replica {
namespace {

// A group with a snapshot of two messages, and a third message in the log.
struct LostSnapshot : MailboxTest {
    void SetUp() override {
        MailboxTest::SetUp();
        ASSERT_NO_FATAL_FAILURE(begin());
        send('a');
        send('b');
        life->group->take_snapshot();
        run();
        snapshot = state.text();
        index = state.applied;
        send('c');
        messages = state.messages;
        end();
        sim::Platter& platter = machine.disk().platter();
        for (const std::string& path : platter.paths()) {
            if (path.starts_with("snapshots/")) platter.find(path)->flip_bit(platter.find(path)->durable_used() / 2, 3);
        }
        options.payload_cache_bytes = 0;
        life = live(machine.env());
        ASSERT_NE(life, nullptr);
        life->peers = {NodeId(2), NodeId(3)};
        life->answer = [](const Life::Question&) { return wire::RepairReply{}; };
        life->start(state);
        run();
    }
    // Writes the file of an offered snapshot and lets the group install it.
    Result<void> install(const wire::SnapshotOffer& offer, const std::string& text) {
        const std::unique_ptr<storage::SnapshotWriter> writer = storage().write_snapshot(group, offer.meta.index);
        const auto ignore = [](const Result<void>&) {};
        writer->append(encode_snapshot_header(offer.meta), ignore);
        run();
        writer->append(Buffer::copy_of(text), ignore);
        run();
        writer->finish(ignore);
        run();
        Result<void> installed = fail(ErrorCode::timed_out);
        life->group->install_snapshot(offer.meta, offer.from, offer.term, {Buffer::copy_of(text)},
                                      [&](Result<void> done) { installed = std::move(done); });
        run(Duration::seconds(5));
        return installed;
    }
    wire::SnapshotOffer offer_of(LogIndex at, uint64_t term) const {
        wire::SnapshotOffer made = offer(at.value, term);
        made.meta.configuration = {{NodeId(1)}, {}, {}};
        return made;
    }

    std::string snapshot;
    LogIndex index;
    std::vector<BodyRef> messages;
};

TEST_F(LostSnapshot, peers_are_asked_for_it_again_and_again_but_not_while_one_arrives) {
    EXPECT_TRUE(life->ready.has_value());  // the node's other groups still work
    EXPECT_FALSE(life->group->started());
    ASSERT_EQ(life->questions.size(), 1u);
    EXPECT_EQ(life->questions[0].request.snapshot_for, NodeId(1));
    EXPECT_EQ(life->questions[0].request.lost_index, index);
    EXPECT_EQ(life->questions[0].request.lost_term, Term(1));
    run();
    run();
    ASSERT_EQ(life->questions.size(), 2u);
    EXPECT_EQ(life->questions[1].peer, NodeId(3));
    for (int i = 0; i < 10; ++i) {
        run();
        life->group->snapshot_arrives();
    }
    EXPECT_EQ(life->questions.size(), 2u);
    run(Duration::seconds(3));
    EXPECT_EQ(life->questions.size(), 3u);
}

// A node that has joined knows no peers while its groups load.
TEST_F(LostSnapshot, it_is_asked_for_again_when_there_are_peers) {
    const std::vector<NodeId> peers = std::exchange(life->peers, {});
    run(Duration::seconds(10));
    const size_t asked = life->questions.size();
    life->peers = peers;
    run(Duration::seconds(10));
    EXPECT_GT(life->questions.size(), asked);
}

TEST_F(LostSnapshot, a_peers_takes_its_place_and_the_log_goes_on_from_it) {
    const wire::SnapshotOffer older = offer_of(LogIndex(index.value - 1), 1);
    EXPECT_FALSE(life->group->wants_snapshot(older.meta, older.from, older.term));
    ASSERT_TRUE(install(offer_of(index, 7), snapshot).has_value());
    ASSERT_TRUE(life->group->started());
    EXPECT_FALSE(life->group->lacks_snapshot());
    EXPECT_EQ(life->group->status().role, raft::Role::leader);
    EXPECT_GT(life->group->status().term, Term(7));  // the sender's term was known by then
    EXPECT_EQ(state.messages, messages);
}

TEST_F(LostSnapshot, one_that_cannot_be_recorded_stops_the_node) {
    machine.disk().fail_writes(1, "");
    const wire::SnapshotOffer made = offer_of(index, 1);
    Result<void> installed;
    life->group->install_snapshot(made.meta, made.from, made.term, {}, [&](Result<void> done) { installed = done; });
    run();
    EXPECT_FALSE(life->ready.has_value());
    EXPECT_FALSE(life->group->started());
}

}  // namespace
}  // namespace quern::replica
