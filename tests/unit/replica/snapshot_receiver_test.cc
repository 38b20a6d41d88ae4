#include "system/replica/transfer/snapshot_receiver.h"

#include "tests/unit/replica/mailbox.h"

namespace quern::replica {
namespace {

// A follower that is offered a state of two messages, one of which it has.
struct SnapshotReceiverTest : MailboxTest {
    static constexpr const char* their_state = "9 2 3000 8 3000";
    static constexpr BodyRef common{LogIndex(2), 0, 3000};
    static constexpr BodyRef third{LogIndex(3), 0, 3000};
    static constexpr BodyRef theirs{LogIndex(8), 0, 3000};

    void SetUp() override {
        MailboxTest::SetUp();
        ASSERT_NO_FATAL_FAILURE(follow());
        begin_with(offer(9));
    }
    static wire::SnapshotOffer of_second_term() {
        wire::SnapshotOffer later = offer(9, 2);
        later.meta.term = Term(2);
        return later;
    }
    void begin_with(const wire::SnapshotOffer& offered) {
        receiver.emplace(machine.env(), storage(), *life->group, offered);
        welcome = reply_to([this](auto done) { receiver->start(std::move(done)); });
        ASSERT_TRUE(welcome.accepted);
    }
    // Hands these chunks over in one turn. Returns whether each was accepted.
    std::vector<bool> send_together(std::vector<wire::SnapshotChunk> chunks) {
        std::vector<std::optional<bool>> replies(chunks.size());
        for (size_t i = 0; i < chunks.size(); ++i) {
            if (chunks[i].attempt == 0) chunks[i].attempt = welcome.attempt;
            receiver->chunk(chunks[i], [&, i](const wire::SnapshotReply& reply) { replies[i] = reply.accepted; });
        }
        run();
        std::vector<bool> accepted;
        for (const std::optional<bool>& reply : replies) accepted.push_back(reply.value());
        return accepted;
    }
    wire::SnapshotReply reply_to(const std::function<void(SnapshotReceiver::Done)>& ask) {
        std::optional<wire::SnapshotReply> reply;
        ask([&](const wire::SnapshotReply& said) { reply = said; });
        world.run_until([&] { return reply.has_value(); }, Duration::seconds(1));
        return reply.value();
    }
    wire::SnapshotReply send_chunk(wire::SnapshotChunk chunk) {
        return reply_to([&](auto done) { receiver->chunk(std::move(chunk), std::move(done)); });
    }
    static wire::SnapshotChunk body_chunk(uint64_t ordinal) {
        wire::SnapshotChunk bodies = chunk(9, ordinal, content('x'));
        bodies.bodies = {theirs};
        return bodies;
    }
    void receive_all(std::vector<BodyRef> absent) {
        EXPECT_TRUE(send_chunk(chunk(9, 0, their_state)).accepted);
        wire::SnapshotChunk bodies = body_chunk(1);
        bodies.absent = std::move(absent);
        EXPECT_TRUE(send_chunk(bodies).accepted);
        EXPECT_EQ(state.applied, LogIndex(2));
        const wire::SnapshotReply last = send_chunk(chunk(9, 2, ""));
        EXPECT_TRUE(last.accepted && last.done);
    }
    void restart_with_a_cache() {
        machine.kill();
        receiver.reset();
        end();
        machine.start();
        options.payload_cache_bytes = 1 << 20;
        life = live(machine.env());
        ASSERT_NE(life, nullptr);
        life->start(state, nullptr, {NodeId(1), NodeId(2), NodeId(3)});
        run(Duration::seconds(5));
    }
    void receive_without_bodies() {
        EXPECT_TRUE(send_chunk(chunk(9, 0, "9 2 3000 3 3000")).accepted);
        wire::SnapshotChunk absent = chunk(9, 1, "");
        absent.last = false;
        absent.absent = {common, third};
        EXPECT_TRUE(send_chunk(absent).accepted);
        EXPECT_TRUE(send_chunk(chunk(9, 2, "")).done);
    }

    std::optional<SnapshotReceiver> receiver;
    wire::SnapshotReply welcome;  // to the offer
};

TEST_F(SnapshotReceiverTest, the_state_is_replaced_with_its_messages) {
    life->group->take_snapshot();  // it has messages that the other one lacks
    run();
    receive_all({common});  // damaged at the sender, and good here
    EXPECT_EQ(state.text(), their_state);
    EXPECT_EQ(read({LogIndex(1), 0, 3000}), "not_found");
    EXPECT_EQ(read(common), content('c'));
    EXPECT_EQ(read(theirs), content('x'));
    EXPECT_EQ(life->group->status().last, LogIndex(9));
}

TEST_F(SnapshotReceiverTest, what_is_said_to_be_installed_outlives_a_power_cut) {
    receive_all({});
    machine.power_loss(sim::CrashLoss::everything);
    receiver.reset();
    end();
    machine.start();
    ASSERT_NO_FATAL_FAILURE(begin({NodeId(1), NodeId(2), NodeId(3)}));
    EXPECT_EQ(state.text(), their_state);
    EXPECT_EQ(read(theirs), content('x'));
}

// The follower does not know that its third entry is committed. The leader that wrote it wrote the snapshot's last one.
TEST_F(SnapshotReceiverTest, an_own_entry_of_the_snapshots_term_gives_the_body_that_the_sender_lacks) {
    receive_without_bodies();
    EXPECT_EQ(read(common), content('c'));
    EXPECT_EQ(read(third), content('d'));
}

// A later leader may have written another entry there.
TEST_F(SnapshotReceiverTest, an_own_entry_of_an_earlier_term_gives_it_only_if_it_is_committed) {
    receive(NodeId(2), Term(2), {});
    run();
    begin_with(of_second_term());
    receive_without_bodies();
    EXPECT_EQ(read(common), content('c'));
    EXPECT_NE(read(third), content('d'));
}

// The follower has restarted, and an election has passed since. Only the sender can tell what is committed.
TEST_F(SnapshotReceiverTest, an_own_entry_gives_it_if_the_snapshot_names_its_term_that_far) {
    ASSERT_NO_FATAL_FAILURE(restart_with_a_cache());
    wire::SnapshotOffer offered = of_second_term();
    offered.meta.earlier_terms = {{Term(1), LogIndex(2)}};
    begin_with(offered);
    receive_without_bodies();
    EXPECT_EQ(read(common), content('c'));
    EXPECT_NE(read(third), content('d'));
}

// The core knows that another third entry is committed, while storage still has the old one.
TEST_F(SnapshotReceiverTest, an_own_entry_gives_nothing_while_it_is_being_replaced) {
    begin_with(of_second_term());
    EXPECT_TRUE(send_chunk(chunk(9, 0, "9 3 3000")).accepted);
    wire::SnapshotChunk absent = chunk(9, 1, "");
    absent.last = false;
    absent.absent = {third};
    raft::Message append;
    append.kind = raft::MessageKind::append_request;
    append.group = group;
    append.from = NodeId(2);
    append.to = NodeId(1);
    append.term = Term(2);
    append.index = LogIndex(2);
    append.log_term = Term(1);
    append.commit = LogIndex(3);
    append.entries = {{LogIndex(3), Term(2), raft::EntryKind::command, Buffer::copy_of(content('y'))}};
    life->group->receive(std::move(append));
    EXPECT_TRUE(send_chunk(absent).accepted);
    EXPECT_TRUE(send_chunk(chunk(9, 2, "")).done);
    EXPECT_NE(read(third), content('d'));
}

// The follower has not heard of the snapshot's term before, and is killed as soon as it has installed it.
TEST_F(SnapshotReceiverTest, its_term_and_the_earlier_ones_are_known_after_a_restart) {
    wire::SnapshotOffer offered = of_second_term();
    offered.meta.earlier_terms = {{Term(1), LogIndex(3)}};
    begin_with(offered);
    receive_all({});
    ASSERT_NO_FATAL_FAILURE(restart_with_a_cache());
    EXPECT_TRUE(life->ready);
    EXPECT_EQ(life->group->applied_meta().earlier_terms, offered.meta.earlier_terms);
}

TEST_F(SnapshotReceiverTest, it_is_refused_if_there_is_no_room_for_the_last_copy_of_a_body) {
    EXPECT_TRUE(send_chunk(chunk(9, 0, their_state)).accepted);
    machine.disk().set_full(true);
    wire::SnapshotChunk absent = chunk(9, 1, "");
    absent.last = false;
    absent.absent = {common};
    EXPECT_FALSE(send_chunk(absent).accepted);
    machine.disk().set_full(false);
    EXPECT_FALSE(send_chunk(chunk(9, 2, "")).done);
    EXPECT_EQ(read(common), content('c'));
}

// The follower's fourth entry was never committed, and is still in its cache. The snapshot has another message there.
TEST_F(SnapshotReceiverTest, a_message_of_the_snapshot_is_not_read_from_the_entry_that_it_replaced) {
    ASSERT_NO_FATAL_FAILURE(restart_with_a_cache());
    const BodyRef fourth{LogIndex(4), 0, 3000};
    hear({command(4)}, LogIndex(3), LogIndex(2));
    begin_with(of_second_term());
    EXPECT_TRUE(send_chunk(chunk(9, 0, "9 4 3000")).accepted);
    wire::SnapshotChunk bodies = body_chunk(1);
    bodies.bodies = {fourth};
    EXPECT_TRUE(send_chunk(bodies).accepted);
    EXPECT_TRUE(send_chunk(chunk(9, 2, "")).done);
    EXPECT_EQ(read(fourth), content('x'));
    ASSERT_NO_FATAL_FAILURE(restart_with_a_cache());
    EXPECT_EQ(read(fourth), content('x'));
}

TEST_F(SnapshotReceiverTest, a_chunk_out_of_order_ends_it_and_its_bodies_are_handed_on) {
    EXPECT_TRUE(send_chunk(body_chunk(0)).accepted);
    EXPECT_EQ(read(theirs), content('x'));
    EXPECT_FALSE(send_chunk(chunk(9, 2, their_state)).accepted);
    EXPECT_TRUE(receiver->ended());
    EXPECT_EQ(read(theirs), content('x'));
    EXPECT_EQ(receiver->take_stored(), std::vector<BodyRef>{theirs});
    EXPECT_FALSE(send_chunk(chunk(9, 1, their_state)).accepted);
    EXPECT_EQ(state.applied, LogIndex(2));
}

// A sender of an earlier version repeats its question while the first one is still being answered.
TEST_F(SnapshotReceiverTest, a_chunk_that_comes_while_another_is_written_is_refused_alone) {
    std::optional<wire::SnapshotReply> first;
    receiver->chunk(chunk(9, 0, their_state), [&](const wire::SnapshotReply& reply) { first = reply; });
    EXPECT_TRUE(receiver->busy());
    EXPECT_FALSE(send_chunk(chunk(9, 0, their_state)).accepted);
    run();
    EXPECT_TRUE(first.has_value() && first->accepted);
    EXPECT_FALSE(receiver->ended());
    EXPECT_TRUE(send_chunk(chunk(9, 1, "")).done);
}

TEST_F(SnapshotReceiverTest, chunks_that_come_together_are_written_in_order) {
    EXPECT_EQ(send_together({chunk(9, 0, "9 8"), chunk(9, 1, " 3000"), body_chunk(2)}), std::vector(3, true));
    EXPECT_TRUE(send_chunk(chunk(9, 3, "")).done);
    EXPECT_EQ(state.text(), "9 8 3000");
    EXPECT_EQ(read(theirs), content('x'));
}

TEST_F(SnapshotReceiverTest, it_holds_no_more_chunks_than_it_has_announced) {
    std::vector<wire::SnapshotChunk> chunks;
    for (uint64_t i = 0; i <= welcome.chunks_max; ++i) chunks.push_back(chunk(9, i, " "));
    std::vector<bool> expected(welcome.chunks_max, true);
    expected.push_back(false);
    EXPECT_EQ(send_together(chunks), expected);
}

TEST_F(SnapshotReceiverTest, a_full_disk_refuses_all_chunks_that_wait) {
    machine.disk().set_full(true);
    EXPECT_EQ(send_together({body_chunk(0), chunk(9, 1, their_state), chunk(9, 2, "")}), std::vector(3, false));
    EXPECT_TRUE(receiver->ended() && receiver->met_full_disk());
    EXPECT_FALSE(receiver->busy());
    EXPECT_EQ(state.applied, LogIndex(2));
}

TEST_F(SnapshotReceiverTest, a_chunk_that_has_overtaken_another_ends_it) {
    EXPECT_EQ(send_together({chunk(9, 0, "9 8"), body_chunk(2), chunk(9, 1, " 3000")}),
              (std::vector{true, false, false}));
    EXPECT_TRUE(receiver->ended());
}

// It took another route, and happens to have the index and the ordinal that are expected.
TEST_F(SnapshotReceiverTest, a_chunk_of_an_earlier_attempt_is_refused_alone) {
    wire::SnapshotChunk late = chunk(9, 0, "9 3 3000");
    late.attempt = welcome.attempt;
    begin_with(offer(9));
    EXPECT_EQ(send_together({late, chunk(9, 0, "9"), chunk(9, 1, "")}), (std::vector{false, true, true}));
    EXPECT_EQ(state.text(), "9");
}

// A steady stream of chunks keeps the disk busy, and so would keep the new leader's offers out.
TEST_F(SnapshotReceiverTest, the_next_chunk_of_a_deposed_leader_ends_it) {
    receive(NodeId(3), Term(2), {});
    EXPECT_FALSE(send_chunk(chunk(9, 0, their_state)).accepted);
    EXPECT_TRUE(receiver->ended());
}

TEST_F(SnapshotReceiverTest, a_log_that_gets_there_first_overtakes_it) {
    EXPECT_TRUE(send_chunk(chunk(9, 0, their_state)).accepted);
    std::vector<raft::Entry> entries;
    for (uint64_t i = 4; i <= 9; ++i) entries.push_back(command(i));
    hear(entries, LogIndex(3), LogIndex(8));
    EXPECT_FALSE(receiver->overtaken());
    hear({}, LogIndex(9), LogIndex(9));
    EXPECT_TRUE(receiver->overtaken());
    EXPECT_FALSE(send_chunk(chunk(9, 1, "")).accepted);
    EXPECT_EQ(state.messages.size(), 9u);  // the replica's own messages, not those of the snapshot
}

}  // namespace
}  // namespace quern::replica
