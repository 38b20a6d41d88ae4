// A queue that nobody empties takes memory and disk space, but must leave some to all others.
#include "system/replica/host/peer_requests.h"
#include "system/replica/service/message_room.h"
#include "tests/unit/node/cluster_fixture.h"

namespace quern::sim {
namespace {

struct Room : ClusterFixture {
    explicit Room(const ClusterShape& shape) : ClusterFixture(shape) {}
    void SetUp() override {
        ClusterFixture::SetUp();
        for (const char* name : {"a", "b", "c", "d"}) {  // at least one of them is in the group of "orders"
            ASSERT_TRUE(client.call(name, wire::CreateQueueRequest{}).has_value());
        }
    }
    wire::Response send_many(const std::string& queue, size_t count, size_t bytes) {
        return send_many(client, queue, count, bytes);
    }
    static wire::Response send_many(DirectClient& by, const std::string& queue, size_t count, size_t bytes) {
        wire::SendRequest request;
        const std::string body(bytes, 'x');
        for (size_t i = 0; i < count; ++i) {
            request.entries.push_back({as_bytes(body), static_cast<uint32_t>(bytes), -1});
        }
        std::optional<wire::Response> sent = by.call(queue, std::move(request));
        if (!sent) return {};
        return std::move(*sent);
    }
    // Lets another user, who may do everything, create these queues and fill each until sends are refused.
    void fill_of_another(size_t queues, size_t count, size_t bytes) {
        const auto made = client.call("", wire::CreateUserRequest{"greedy", ""});
        ASSERT_TRUE(made.has_value());
        const auto& key = std::get<wire::CreateUserResponse>(made->body);
        const metadata::Grant grant{metadata::Effect::allow, metadata::all_actions, ""};
        ASSERT_TRUE(client.call("", wire::GrantRequest{"greedy", grant, false}).has_value());
        DirectClient greedy(world, "greedy", cluster.client_endpoints()[1], key.key_id, key.secret);
        ASSERT_TRUE(greedy.connect()) << greedy.last_error.to_string();
        for (size_t i = 0; i < queues; ++i) {
            const std::string name = "many" + std::to_string(i);
            const auto created = greedy.call(name, wire::CreateQueueRequest{});
            ASSERT_TRUE(created && created->error.code == ErrorCode::ok);
            for (int round = 0; round < 200; ++round) {
                if (send_many(greedy, name, count, bytes).error.code != ErrorCode::ok) break;
            }
        }
    }
    // Sends until a send is refused, and returns how many messages were accepted.
    size_t fill(size_t count, size_t bytes, size_t rounds_max) {
        for (size_t round = 0; round < rounds_max; ++round) {
            const wire::Response sent = send_many("orders", count, bytes);
            if (sent.error.code == ErrorCode::ok) continue;
            EXPECT_EQ(sent.error.code, ErrorCode::insufficient_storage) << sent.error.to_string();
            EXPECT_EQ(sent.error.outcome, Outcome::not_applied);
            EXPECT_GT(sent.error.actual, 0);
            return round * count;
        }
        ADD_FAILURE() << "never refused";
        return 0;
    }
    void others_find_room(size_t count, size_t bytes) {
        for (const char* name : {"a", "b", "c", "d"}) {
            const Error error = send_many(name, count, bytes).error;
            EXPECT_EQ(error.code, ErrorCode::ok) << name << ": " << error.to_string();
        }
    }
};

struct MessageMemory : Room {
    static ClusterShape shape() {
        ClusterShape shape;
        shape.message_memory_bytes = 9'000 * replica::MessageRoom::message_bytes;
        return shape;
    }
    MessageMemory() : Room(shape()) {}
};

TEST_F(MessageMemory, is_not_taken_by_one_queue_alone) {
    EXPECT_EQ(fill(100, 0, 90), 7'200u);  // four fifths of what there is
    others_find_room(100, 0);
    auto purged = client.call("orders", wire::PurgeRequest{});
    ASSERT_TRUE(purged.has_value());
    world.run_for(Duration::seconds(2));
    EXPECT_EQ(send_many("orders", 100, 0).error.code, ErrorCode::ok);
}

TEST_F(MessageMemory, is_not_taken_by_many_queues_of_one_user) {
    for (int i = 0; i < 5; ++i) ASSERT_EQ(send_many("orders", 100, 0).error.code, ErrorCode::ok);
    fill_of_another(40, 100, 0);
    EXPECT_EQ(send_many("orders", 100, 0).error.code, ErrorCode::ok);
}

TEST_F(MessageMemory, that_a_precopy_takes_does_not_keep_its_image_out) {
    ASSERT_GT(fill(10, 200, 1'000) * 200, usual_tuning.precopy_bytes_min);
    const GroupId from = client.call("orders", wire::QueueStatusRequest{})->group;
    const Error error = client.call("orders", wire::MoveQueueRequest{GroupId(from == GroupId(1) ? 2 : 1)})->error;
    EXPECT_EQ(error.code, ErrorCode::ok) << error.to_string();
}

TEST_F(MessageMemory, is_shared_by_owners_of_queues) {
    ASSERT_TRUE(client.call("", wire::CreateUserRequest{"team", ""}).has_value());
    for (int i = 0; i < 40; ++i) {
        const std::string name = "of-team" + std::to_string(i);
        ASSERT_TRUE(client.call(name, wire::CreateQueueRequest{}).has_value());
        const auto given = client.call(name, wire::SetOwnerRequest{"team"});
        ASSERT_TRUE(given && given->error.code == ErrorCode::ok);
    }
    for (int i = 0; i < 5; ++i) ASSERT_EQ(send_many("orders", 100, 0).error.code, ErrorCode::ok);
    for (int i = 0; i < 40; ++i) {
        while (send_many("of-team" + std::to_string(i), 100, 0).error.code == ErrorCode::ok) {}
    }
    EXPECT_EQ(send_many("orders", 100, 0).error.code, ErrorCode::ok);
}

// A follower may become the leader at any time, so its limit counts as well.
struct SmallFollower : Room {
    static ClusterShape shape() {
        ClusterShape shape;
        shape.least_message_memory_bytes = 2'000 * replica::MessageRoom::message_bytes;
        return shape;
    }
    SmallFollower() : Room(shape()) {}

    Machine& small() { return *cluster.storage_machines()[0]; }
    void make_it_follow() {
        for (GroupId group : {GroupId(1), GroupId(2)})
            cluster.host_on(small())->requests().query(wire::TransferLeader{group, NodeId(2)}, [](const auto&) {});
        world.run_for(Duration::seconds(3));
    }
    size_t fill_slowly(const std::string& queue) {
        size_t taken = 0;
        while (taken < 3'000 && send_many(queue, 50, 0).error.code == ErrorCode::ok) {
            taken += 50;
            world.run_for(Duration::milliseconds(1100));  // until its next pong
        }
        return taken;
    }
};

TEST_F(SmallFollower, is_not_filled_by_one_queue) {
    make_it_follow();
    EXPECT_LT(fill_slowly("orders"), 2'000u);
    others_find_room(10, 0);
}

TEST_F(SmallFollower, is_not_overrun_by_many_users_who_hold_little) {
    ASSERT_EQ(client.call("", wire::SetClusterRequest{{metadata::Setting::balance, 0}})->error.code, ErrorCode::ok);
    make_it_follow();
    size_t taken = 0;
    for (int i = 0; i < 30; ++i) {
        const std::string name = "team" + std::to_string(i);
        ASSERT_EQ(client.call("", wire::CreateUserRequest{name, ""})->error.code, ErrorCode::ok);
        ASSERT_EQ(client.call(name, wire::CreateQueueRequest{})->error.code, ErrorCode::ok);
        ASSERT_EQ(client.call(name, wire::SetOwnerRequest{name})->error.code, ErrorCode::ok);
        taken += fill_slowly(name);
    }
    EXPECT_GT(taken, 2'000u);
    EXPECT_LE(taken, 2'300u);  // an eighth above its limit, and one batch
}

TEST_F(SmallFollower, is_not_overrun_while_it_is_down) {
    make_it_follow();
    small().kill();
    world.run_for(Duration::seconds(5));
    const size_t taken = fill_slowly("orders");
    EXPECT_GT(taken, 1'000u);
    EXPECT_LT(taken, 2'000u);
    ASSERT_EQ(client.call("orders", wire::PurgeRequest{})->error.code, ErrorCode::ok);
    world.run_for(Duration::seconds(2));
    EXPECT_EQ(send_many("orders", 50, 0).error.code, ErrorCode::ok);
}

struct SmallDisk : Room {
    static ClusterShape shape() {
        ClusterShape shape;
        shape.disk.quota_bytes = 64u << 20;
        return shape;
    }
    SmallDisk() : Room(shape()) {}
};

TEST_F(SmallDisk, is_not_taken_by_one_queue_alone) {
    EXPECT_GT(fill(1, 256 * 1024, 1000), 100u);
    others_find_room(1, 64 * 1024);
}

TEST_F(SmallDisk, is_not_taken_by_many_queues_of_one_user) {
    for (int i = 0; i < 20; ++i) ASSERT_EQ(send_many("orders", 1, 64 * 1024).error.code, ErrorCode::ok);
    fill_of_another(30, 1, 256 * 1024);
    EXPECT_EQ(send_many("orders", 1, 64 * 1024).error.code, ErrorCode::ok);
}

}  // namespace
}  // namespace quern::sim
