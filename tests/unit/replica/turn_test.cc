#include "system/replica/host/registry/turn.h"

#include "tests/unit/replica/node_parts.h"

namespace quern::replica {
namespace {

constexpr size_t kib = 1024;

// A log whose writes the test can hold back or fail.
struct HeldWrites {
    explicit HeldWrites(Env& env) : env_(env) {}
    void write(std::vector<storage::GroupChange> changes, Callback<void(Result<void>)> durable) {
        std::vector<GroupId> groups;
        for (const storage::GroupChange& change : changes) groups.push_back(change.group);
        writes.push_back(std::move(groups));
        waiting.push_back(std::move(durable));
        if (!hold) end_all({});
    }
    void end_all(const Result<void>& result) {
        for (auto& durable : std::exchange(waiting, {})) {
            env_.loop.post([durable = std::move(durable), result]() mutable { durable(result); });
        }
    }

    bool hold = false;
    std::vector<std::vector<GroupId>> writes;  // the groups of each write
    std::vector<Callback<void(Result<void>)>> waiting;

private:
    Env& env_;
};

// Three groups of which this node is the only voter.
struct TurnTest : OneVoter {
    void SetUp() override {
        OneVoter::SetUp();
        HostOptions with;
        with.self = NodeId(1);
        storage::NodeStorage::open(env, options, [&](Result<std::unique_ptr<storage::NodeStorage>> opened) {
            ASSERT_TRUE(opened.has_value()) << opened.error().to_string();
            parts = std::make_unique<Parts>(env, with, std::move(*opened));
        });
        world.run_for(Duration::seconds(1));
        ASSERT_NE(parts, nullptr);
        parts->turn.set_log([this](std::vector<storage::GroupChange> changes, Callback<void(Result<void>)> durable) {
            disk.write(std::move(changes), std::move(durable));
        });
        for (uint32_t id = 1; id <= 3; ++id) {
            GroupReplica::Options group;
            group.raft.group = GroupId(id);
            group.raft.self = NodeId(1);
            group.incarnation = {5, id};
            group.initial.voters = {NodeId(1)};
            groups.push_back(std::make_unique<GroupReplica>(*parts, group, states[id - 1]));
            groups.back()->start({}, [](const Result<void>& started) { ASSERT_TRUE(started.has_value()); });
        }
        world.run_for(Duration::seconds(5));
        for (const auto& group : groups) ASSERT_TRUE(group->status().leader_ready);
        disk.writes.clear();
        disk.hold = true;
    }
    void propose(size_t group, size_t bytes) {
        ASSERT_TRUE(groups[group - 1]->propose(Buffer::copy_of(std::string(bytes, 'x'))).has_value());
    }
    void wait() { world.run_for(Duration::milliseconds(10)); }

    Env& env = machine.env();
    HeldWrites disk{env};
    NoState states[3];
    std::unique_ptr<Parts> parts;
    std::vector<std::unique_ptr<GroupReplica>> groups;
};

using Writes = std::vector<std::vector<GroupId>>;

TEST_F(TurnTest, groups_of_one_turn_share_a_write) {
    for (const size_t group : {2, 1, 3}) propose(group, 10);
    EXPECT_TRUE(disk.writes.empty());
    wait();
    EXPECT_EQ(disk.writes, (Writes{{GroupId(2), GroupId(1), GroupId(3)}}));
}

TEST_F(TurnTest, a_heavy_payload_goes_by_itself_after_the_light_ones) {
    propose(1, 256 * kib + 1);
    propose(2, 256 * kib - 10);
    propose(3, 10);
    wait();
    EXPECT_EQ(disk.writes, (Writes{{GroupId(2), GroupId(3)}, {GroupId(1)}}));
}

// Otherwise the log would take small writes of several groups together for a large one.
TEST_F(TurnTest, light_payloads_share_a_write_while_that_stays_light) {
    propose(1, 200 * kib);
    propose(2, 200 * kib);
    propose(3, 10);
    wait();
    EXPECT_EQ(disk.writes, (Writes{{GroupId(1)}, {GroupId(2), GroupId(3)}}));
}

TEST_F(TurnTest, an_entry_is_applied_once_it_is_written) {
    const size_t before = states[0].entries;
    propose(1, 10);
    wait();
    EXPECT_EQ(states[0].entries, before);
    disk.end_all({});
    wait();
    EXPECT_EQ(states[0].entries, before + 1);
}

TEST_F(TurnTest, a_write_that_failed_is_told_and_nothing_of_it_is_applied) {
    const size_t before = states[0].entries;
    propose(1, 10);
    wait();
    disk.end_all(fail(ErrorCode::io_failed));
    wait();
    EXPECT_EQ(parts->failures, (std::vector<ErrorCode>{ErrorCode::io_failed}));
    EXPECT_EQ(states[0].entries, before);
}

TEST_F(TurnTest, after_its_end_nothing_is_written_or_applied) {
    const size_t before = states[0].entries;
    propose(1, 10);
    wait();
    parts->turn.stop();
    propose(2, 10);
    disk.end_all({});
    wait();
    EXPECT_EQ(disk.writes.size(), 1u);
    EXPECT_EQ(states[0].entries, before);
}

TEST_F(TurnTest, a_disk_is_stuck_whose_oldest_write_takes_more_than_three_seconds) {
    propose(1, 10);
    wait();
    world.run_for(Duration::milliseconds(2'980));
    propose(2, 10);
    EXPECT_FALSE(parts->turn.disk().is_stuck());
    world.run_for(Duration::milliseconds(20));
    EXPECT_TRUE(parts->turn.disk().is_stuck());
    const Gauge& told = parts->env().metrics.gauge("disk_stuck");
    EXPECT_EQ(told.value, 1);
    disk.end_all({});
    wait();
    EXPECT_FALSE(parts->turn.disk().is_stuck());
    EXPECT_EQ(told.value, 0);
}

}  // namespace
}  // namespace quern::replica
