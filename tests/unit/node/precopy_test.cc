// The contents of a long queue go to its new group while the queue is still open.
#include "system/replica/service/queue_service.h"
#include "tests/unit/node/site.h"

namespace quern::sim::site {
namespace {

struct Precopy : testing::Test, Site {
    explicit Precopy(const ClusterShape& shape = {.storage_nodes = 3, .balancers = 2}) : Site(shape) {}
    void SetUp() override {
        ASSERT_TRUE(settle());
        ASSERT_TRUE(mover.connect() && user.connect());
        id = user.call("orders", wire::CreateQueueRequest{})->queue;
    }
    void send(const std::string& body) {
        ASSERT_EQ(user.call("orders", send_request(body))->error.code, ErrorCode::ok);
        sent.push_back(body);
    }
    const queue::GroupState& state_of(uint32_t group) {
        return cluster.leader_of(GroupId(group))->data(GroupId(group))->state();
    }
    void slow_down_the_mover() {
        for (const uint32_t number : {1u, 2u, 3u}) {
            world.fabric().set_link(machine(number).index(), balancer.index(), {.bytes_per_second = 400'000});
        }
    }
    // Moves the queue to the second group. Returns true if that had a copy while the first was still open.
    bool went_ahead() {
        bool ahead = false;
        const auto move = mover.begin("orders", wire::MoveQueueRequest{GroupId(2)});
        const auto look = [&] {
            ahead = ahead || (state_of(1).has_queue(id) && state_of(2).closed_by(id));
            return move->done;
        };
        EXPECT_TRUE(world.run_until(look, Duration::seconds(5)));
        EXPECT_EQ(move->answer.value().error.code, ErrorCode::ok) << move->answer->error.to_string();
        return ahead;
    }
    std::vector<std::string> receive_all() {
        std::vector<std::string> bodies;
        for (size_t before = SIZE_MAX; before != bodies.size();) {
            before = bodies.size();
            const wire::Response response = user.call("orders", wire::ReceiveRequest{10}).value();
            EXPECT_EQ(response.group, GroupId(2));
            for (const auto& message : std::get<wire::ReceiveResponse>(response.body).messages) {
                bodies.emplace_back(message.content.text());
            }
        }
        return bodies;
    }

    Machine& balancer = *cluster.machines().back();
    DirectClient mover{world, "mover", {balancer.name(), client_port}};
    DirectClient user{world, "user", cluster.client_endpoints()[0]};
    QueueId id;
    std::vector<std::string> sent;
};

TEST_F(Precopy, is_made_from_its_limit_on) {
    send(std::string(usual_tuning.precopy_bytes_min, 'x'));
    EXPECT_TRUE(went_ahead());
    EXPECT_TRUE(receive_all() == sent);
}

TEST_F(Precopy, is_not_made_below_its_limit) {
    send(std::string(usual_tuning.precopy_bytes_min - 1, 'x'));
    EXPECT_FALSE(went_ahead());
}

TEST_F(Precopy, keeps_the_queue_open_while_a_slow_link_carries_its_contents) {
    for (const char letter : {'a', 'b', 'c'}) send(std::string(200'000, letter));
    slow_down_the_mover();
    const SimTime began = world.now();
    const auto move = mover.begin("orders", wire::MoveQueueRequest{GroupId(2)});
    while (!move->done && world.now() - began < Duration::seconds(10)) {
        const SimTime asked = world.now();
        send(fmt::format("meanwhile {}", sent.size()));
        EXPECT_LT(world.now() - asked, Duration::milliseconds(100));
        world.run_for(Duration::milliseconds(50));
    }
    ASSERT_EQ(move->answer.value().error.code, ErrorCode::ok);
    EXPECT_GT(world.now() - began, Duration::seconds(1));
    ASSERT_TRUE(until([this] { return catalogue().moving_queues().empty(); }));
    restart({1, 2, 3});
    ASSERT_TRUE(settle());
    EXPECT_TRUE(receive_all() == sent);
}

TEST_F(Precopy, that_the_other_group_does_not_take_never_closes_the_queue) {
    send(std::string(200'000, 'x'));
    balancer.fault_points().set_cut_groups({GroupId(2)});
    const auto move = mover.begin("orders", wire::MoveQueueRequest{GroupId(2)});
    ASSERT_TRUE(world.run_until([&] { return move->done || !state_of(1).has_queue(id); }, Duration::seconds(10)));
    ASSERT_TRUE(move->done);
    EXPECT_NE(move->answer.value().error.detail.find("stays in group 1"), std::string::npos);
}

TEST_F(Precopy, lets_the_queue_move_there_and_back_and_there_again) {
    send(std::string(200'000, 'x'));
    ASSERT_TRUE(went_ahead());
    send("between");
    for (const uint32_t to : {1u, 2u}) {
        ASSERT_EQ(mover.call("orders", wire::MoveQueueRequest{GroupId(to)})->error.code, ErrorCode::ok);
    }
    EXPECT_TRUE(receive_all() == sent);
}

// Bodies are soon out of the log and of memory, and are read one after the other.
struct PrecopyFromDisk : Precopy {
    PrecopyFromDisk() : Precopy(shape()) {}
    static ClusterShape shape() {
        ClusterShape shape{.storage_nodes = 3, .balancers = 2, .snapshot_entries = 20, .payload_cache_bytes = 1};
        shape.tuning.body_reads_at_once = 1;
        shape.tuning.body_run_bytes = 1;
        return shape;
    }
    // Leases twenty messages, and begins a move whose pre-copy takes 400 ms to read. Returns in the middle of that.
    void begin_a_slow_move() {
        for (char letter = 'a'; letter <= 't'; ++letter) send(std::string(4'000, letter));
        leased = std::get<wire::ReceiveResponse>(user.call("orders", wire::ReceiveRequest{20})->body).messages;
        ASSERT_EQ(leased.size(), 20u);
        ASSERT_EQ(user.call("others", wire::CreateQueueRequest{})->error.code, ErrorCode::ok);
        ASSERT_EQ(user.call("others", wire::MoveQueueRequest{GroupId(1)})->error.code, ErrorCode::ok);
        const std::string large(100'000, 'x');
        for (int i = 0; i < 80; ++i) ASSERT_EQ(user.call("others", send_request(large))->error.code, ErrorCode::ok);
        world.run_for(Duration::seconds(1));
        for (const uint32_t number : {1u, 2u, 3u}) machine(number).disk().set_slow_extra(Duration::milliseconds(20));
        move = mover.begin("orders", wire::MoveQueueRequest{GroupId(2)});
        world.run_for(Duration::milliseconds(150));
    }

    decltype(wire::ReceiveResponse::messages) leased;
    std::shared_ptr<DirectClient::Call> move;
};

TEST_F(PrecopyFromDisk, leaves_out_messages_that_are_deleted_while_the_bodies_are_read) {
    ASSERT_NO_FATAL_FAILURE(begin_a_slow_move());
    const wire::DeleteRequest read_and_unread{{leased.front().receipt, leased.back().receipt}};
    ASSERT_EQ(user.call("orders", read_and_unread)->group, GroupId(1));
    // There is no time to read all bodies a second time.
    ASSERT_TRUE(world.run_until([&] { return bool(state_of(2).closed_by(id)); }, Duration::milliseconds(500)));
    ASSERT_TRUE(until([&] { return move->done; }));
    ASSERT_EQ(move->answer.value().error.code, ErrorCode::ok) << move->answer->error.to_string();
    world.run_for(Duration::seconds(31));  // the leases end
    EXPECT_TRUE(receive_all() == std::vector(sent.begin() + 1, sent.end() - 1));
}

}  // namespace
}  // namespace quern::sim::site
