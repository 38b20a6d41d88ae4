// Counts the round trips of requests and rebuilds between distant storage nodes. Balancers are close to all of them.
#include "system/replica/group/group_replica.h"
#include "tests/unit/node/cluster_fixture.h"

namespace quern::sim {
namespace {

struct DistantNodes : ClusterFixture {
    static constexpr GroupId data_group{1};
    static constexpr Duration round_trip = Duration::milliseconds(8);

    static ClusterShape distant_shape() {
        ClusterShape shape{.data_groups = 1, .snapshot_entries = 1'000'000, .segment_bytes = 8u << 20};
        shape.tuning.bodies_per_chunk = 1;
        shape.payload_cache_bytes = 4096;  // else deleted bodies can still be read
        shape.disk.write.tail_per_million = shape.disk.sync.tail_per_million = 0;
        return shape;
    }
    DistantNodes() : ClusterFixture(distant_shape()) {
        for (const Machine* from : cluster.machines()) {
            for (const Machine* to : cluster.machines()) {
                const bool is_far = std::ranges::count(cluster.storage_machines(), from) > 0 &&
                                    std::ranges::count(cluster.storage_machines(), to) > 0;
                const Duration delay = is_far ? round_trip / 2 : Duration::microseconds(20);
                if (from != to) world.fabric().set_link(from->index(), to->index(), {.latency = {delay, {}, 0, {}}});
            }
        }
    }
    void SetUp() override {
        ClusterFixture::SetUp();
        send("sets the queue up in its group");
        world.run_for(Duration::seconds(2));
    }

    double round_trips_since(SimTime began) const {
        return static_cast<double>((world.now() - began).ns) / static_cast<double>(round_trip.ns);
    }
    double round_trips_of(const std::function<void()>& step) {
        const SimTime began = world.now();
        step();
        return round_trips_since(began);
    }
    // Sends a message at each interval. Returns the round trips that the slowest one took.
    double send_steadily(size_t count, Duration interval) {
        std::deque<std::pair<std::shared_ptr<DirectClient::Call>, SimTime>> calls;
        double slowest = 0;
        for (size_t step = 0; step < count || !calls.empty(); ++step) {
            if (step < count) calls.emplace_back(client.begin("orders", send_request("a body")), world.now());
            world.run_for(interval);
            for (; !calls.empty() && calls.front().first->done; calls.pop_front()) {
                EXPECT_EQ(calls.front().first->answer.value().error.code, ErrorCode::ok);
                slowest = std::max(slowest, round_trips_since(calls.front().second));
            }
        }
        return slowest;
    }
    replica::GroupReplica& replica_on(const Machine& machine) {
        return *cluster.host_on(machine)->groups().at(data_group);
    }
    uint64_t body_bytes_sent() {
        return leading_machine().env().metrics.counter("snapshot_body_bytes_sent_total").value;
    }

    // Restarts a follower that has missed `chunks` messages and needs a snapshot. Returns once the first has left.
    Machine& begin_rebuild() {
        Machine& follower = *cluster.storage_machines()[cluster.storage_machines()[0] == &leading_machine() ? 1 : 0];
        follower.kill();
        world.run_for(Duration::seconds(3));
        send_steadily(chunks, Duration::microseconds(500));
        replica_on(leading_machine()).take_snapshot();
        world.run_for(Duration::seconds(1));
        follower.start();
        EXPECT_TRUE(world.run_until([this] { return body_bytes_sent() > 0; }, Duration::seconds(10)));
        return follower;
    }
    void finish_rebuild(const Machine& follower) {
        const auto has_all = [&] {
            return cluster.host_on(follower) != nullptr && replica_on(follower).started() &&
                   replica_on(follower).applied_meta().index >= replica_on(leading_machine()).status().first.prev();
        };
        ASSERT_TRUE(world.run_until(has_all, Duration::seconds(30)));
        EXPECT_FALSE(replica_on(follower).lacks_bodies());
    }

    static constexpr size_t chunks = 640;
};

TEST_F(DistantNodes, a_send_a_receive_and_a_delete_take_one_round_trip_each) {
    EXPECT_LT(round_trips_of([&] { send("hello"); }), 1.15);
    std::vector<wire::ReceivedMessage> messages;
    EXPECT_LT(round_trips_of([&] { messages = receive(0); }), 1.15);
    ASSERT_EQ(messages.size(), 2u);
    wire::DeleteRequest deletion;
    deletion.receipts = {messages[0].receipt};
    EXPECT_LT(round_trips_of([&] { EXPECT_EQ(client.call("orders", deletion).value().error.code, ErrorCode::ok); }),
              1.15);
}

TEST_F(DistantNodes, a_send_to_a_hibernating_group_takes_one_round_trip) {
    world.run_for(Duration::seconds(15));
    ASSERT_TRUE(replica_on(leading_machine()).status().hibernating);
    EXPECT_LT(round_trips_of([&] { send("hello"); }), 1.15);
}

TEST_F(DistantNodes, with_64_sends_in_flight_none_waits_long_for_earlier_entries) {
    EXPECT_LT(send_steadily(1000, round_trip / 64), 1.25);
}

TEST_F(DistantNodes, a_near_follower_that_is_down_does_not_hide_the_distance) {
    Machine& leader = leading_machine();
    Machine& near = *cluster.storage_machines()[cluster.storage_machines()[0] == &leader ? 1 : 0];
    const Duration delay = Duration::microseconds(20);
    world.fabric().set_link(leader.index(), near.index(), {.latency = {delay, {}, 0, {}}});
    world.fabric().set_link(near.index(), leader.index(), {.latency = {delay, {}, 0, {}}});
    world.run_for(Duration::seconds(3));
    EXPECT_LT(replica_on(leader).majority_round_trip(), round_trip / 8);
    near.kill();
    world.run_for(Duration::seconds(1));
    EXPECT_GE(replica_on(leader).majority_round_trip(), round_trip);
}

TEST_F(DistantNodes, a_rebuild_reports_no_damage_for_messages_that_are_deleted_meanwhile) {
    Machine& follower = begin_rebuild();
    wire::ReceiveRequest all;
    all.messages_max = chunks;
    const wire::Response received = client.call("orders", all).value();
    wire::DeleteRequest deletion;
    for (const auto& message : std::get<wire::ReceiveResponse>(received.body).messages)
        deletion.receipts.push_back(message.receipt);
    EXPECT_EQ(client.call("orders", deletion).value().error.code, ErrorCode::ok);
    ASSERT_TRUE(world.run_until([&] { return replica_on(follower).lacks_bodies(); }, Duration::seconds(10)));
    follower.kill();
    follower.start();
    world.run_for(Duration::seconds(10));
    EXPECT_FALSE(replica_on(follower).lacks_bodies());
    EXPECT_EQ(follower.env().metrics.counter("damage_found_total").value, 0U);
}

TEST_F(DistantNodes, a_rebuild_takes_far_fewer_round_trips_than_chunks) {
    const Machine& follower = begin_rebuild();
    EXPECT_LT(round_trips_of([&] { finish_rebuild(follower); }), chunks / 10);
}

TEST_F(DistantNodes, a_rebuild_that_loses_its_connection_sends_only_the_missing_bodies) {
    const Machine& follower = begin_rebuild();
    const size_t bytes = std::string_view("a body").size();
    ASSERT_TRUE(world.run_until([&] { return body_bytes_sent() > chunks * bytes / 2; }, Duration::seconds(10)));
    ASSERT_GT(world.fabric().reset_streams(leading_machine().index(), follower.index(), 1), 0u);
    finish_rebuild(follower);
    EXPECT_LE(body_bytes_sent(), (chunks + 2 * usual_tuning.chunks_at_once) * bytes);
}

}  // namespace
}  // namespace quern::sim
