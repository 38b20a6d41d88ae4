#include "system/replica/group/own_snapshots.h"

#include "tests/unit/replica/mailbox.h"

namespace quern::replica {
namespace {

struct OwnSnapshotsTest : MailboxTest {
    void SetUp() override {
        MailboxTest::SetUp();
        ASSERT_NO_FATAL_FAILURE(begin());
    }
    LogIndex taken() { return storage().log_of(group).snapshot_index; }
};

TEST_F(OwnSnapshotsTest, stand_for_the_log_before_them_with_the_messages_that_live) {
    const BodyRef first = send('a');
    const BodyRef second = send('b');
    life->group->take_snapshot();
    run();
    take_away(first);
    const BodyRef third = send('c');
    life->group->take_snapshot();
    run();
    EXPECT_EQ(taken(), third.index);
    EXPECT_EQ(life->group->status().first, third.index.next());
    const BodyRef fourth = send('d');
    end();
    begin();
    EXPECT_EQ(state.messages, (std::vector{second, third, fourth}));
    EXPECT_EQ(state.log.front().index, fourth.index);
    EXPECT_EQ(read(first), "not_found");  // although the disk had forgotten that it was dropped
    EXPECT_EQ(read(second), content('b'));
}

TEST_F(OwnSnapshotsTest, a_message_that_goes_before_its_body_is_copied_is_left_out) {
    const BodyRef first = send('a');
    const BodyRef second = send('b');
    life->group->take_snapshot();
    take_away(first);
    run();
    EXPECT_EQ(taken(), second.index);
    EXPECT_EQ(read(first), "not_found");
    EXPECT_EQ(read(second), content('b'));
    EXPECT_EQ(storage().body_file_bytes(), storage::body_header_bytes + storage::body_record_bytes(second.size_bytes));
}

// The snapshot was frozen with the message, and may be about to move its body out of the log.
TEST_F(OwnSnapshotsTest, a_message_that_goes_while_one_is_written_goes_from_the_disk) {
    for (int step = 0; step < 24; ++step) {
        const BodyRef body = send(static_cast<char>('a' + step));
        life->group->take_snapshot();
        run(Duration::microseconds(100 * step));
        take_away(body);
        run();
        ASSERT_EQ(taken(), body.index) << step;
        ASSERT_EQ(read(body), "not_found") << step;
    }
}

// As after a purge.
TEST_F(OwnSnapshotsTest, very_many_that_went_meanwhile_are_dropped_over_several_turns) {
    const BodyRef first = send('a');
    life->group->take_snapshot();
    for (uint32_t i = 1; i <= 10'000; ++i) life->group->drop_body({first.index, first.offset_bytes + i, 1});
    const auto left = [this] {
        OpenWork work;
        life->group->list_work(work);
        const auto found = work.amounts().find("bodies dropped during a snapshot");
        return found == work.amounts().end() ? 0 : found->second;
    };
    for (const uint64_t expected : {10'000 - 4096, 10'000 - 2 * 4096, 0}) {
        const uint64_t before = left();
        ASSERT_TRUE(world.run_until([&] { return left() < before; }, Duration::seconds(1)));
        EXPECT_EQ(left(), expected);
    }
    EXPECT_EQ(read(first), content('a'));
}

TEST_F(OwnSnapshotsTest, a_damaged_message_comes_from_a_peer_before_the_log_is_cut) {
    const BodyRef first = send('a');
    ASSERT_TRUE(spoil("wal/", 'a'));
    life->peers = {NodeId(2)};
    life->answer = [&](const Life::Question&) {
        return wire::RepairReply{{}, {first}, {Buffer::copy_of(content('a'))}};
    };
    life->group->take_snapshot();
    ASSERT_TRUE(world.run_until([&] { return taken() == first.index; }, Duration::seconds(1)));
    machine.power_loss(sim::CrashLoss::everything);
    end();
    machine.start();
    ASSERT_NO_FATAL_FAILURE(begin());
    EXPECT_EQ(read(first), content('a'));
}

// Each attempt reads all messages, so a group whose snapshots fail must not keep the disk busy.
TEST_F(OwnSnapshotsTest, after_a_failure_the_next_one_waits_for_half_a_second) {
    send('a');
    ASSERT_TRUE(spoil("wal/", 'a'));
    life->peers = {NodeId(2)};  // which does not answer
    const auto try_again = [this] {
        life->group->take_snapshot();
        run(Duration::milliseconds(20));
        return life->questions.size();
    };
    EXPECT_EQ(try_again(), 1u);
    run(Duration::milliseconds(440));
    EXPECT_EQ(try_again(), 1u);
    run(Duration::milliseconds(40));
    EXPECT_EQ(try_again(), 2u);
    EXPECT_EQ(taken(), LogIndex{});
    EXPECT_TRUE(life->ready.has_value());  // the node still works
}

TEST_F(OwnSnapshotsTest, a_power_cut_at_any_moment_leaves_a_whole_state) {
    std::vector<BodyRef> sent;
    size_t recorded = 0;
    for (int step = 0; step < 24; ++step) {
        sent.push_back(send(static_cast<char>('a' + step)));
        const LogIndex before = taken();
        life->group->take_snapshot();
        run(Duration::microseconds(150 * step));
        recorded += taken() > before;
        machine.power_loss(sim::CrashLoss::everything);
        end();
        machine.start();
        ASSERT_NO_FATAL_FAILURE(begin());
        ASSERT_TRUE(life->ready.has_value()) << step << ": " << life->ready.error().to_string();
        ASSERT_TRUE(life->group->started()) << step;
        ASSERT_EQ(state.messages, sent) << step;
    }
    for (size_t i = 0; i < sent.size(); ++i) EXPECT_EQ(read(sent[i]), content(static_cast<char>('a' + i))) << i;
    EXPECT_GT(recorded, 0u);  // some power cuts came too late
    EXPECT_LT(recorded, sent.size());
}

}  // namespace
}  // namespace quern::replica
