// Queues move between the groups of whole nodes: by command, and because the planner makes and ends groups.
#include "system/replica/service/queue_service.h"
#include "tests/unit/node/site.h"

namespace quern::sim::site {
namespace {

struct MovingQueue : testing::Test, Site {
    MovingQueue() : Site({.storage_nodes = 3, .balancers = 0}) {}
    void SetUp() override {
        ASSERT_TRUE(settle());
        id = ask("orders", wire::CreateQueueRequest{}).queue;
        ASSERT_EQ(ask("orders", send_request("first")).group, GroupId(1));
    }
    Error move(uint32_t to) { return ask("orders", wire::MoveQueueRequest{GroupId(to)}).error; }
    DirectClient& client_of(uint32_t number) {
        DirectClient& client = clients.emplace_back(world, fmt::format("c{}", clients.size()),
                                                    Endpoint{machine(number).name(), client_port});
        EXPECT_TRUE(client.connect());
        return client;
    }
    const queue::GroupState& state_of(uint32_t group) {
        return cluster.leader_of(GroupId(group))->data(GroupId(group))->state();
    }
    // Begins a move, and lets its balancer lose all groups but the first when that has closed the queue.
    void leave_a_move_half_done() {
        machine(1).fault_points().set_cut_groups({GroupId(2)});
        client_of(1).begin("orders", wire::MoveQueueRequest{GroupId(2)});
        ASSERT_TRUE(until([this] { return bool(state_of(1).closed_by(id)); }));
        machine(1).kill();
        entrance = 2;
        ASSERT_TRUE(until([this] { return cluster.leader_of(GroupId(1)) && cluster.leader_of(GroupId(2)); }));
    }
    bool is_at_rest() {
        return until([this] { return catalogue().moving_queues().empty(); });
    }
    QueueId id;
};

TEST_F(MovingQueue, receipts_tokens_and_bodies_hold_in_the_new_group_and_after_a_restart) {
    DirectClient& client = client_of(2);
    const auto leased =
        std::get<wire::ReceiveResponse>(client.call("orders", wire::ReceiveRequest{})->body).messages.at(0);
    ASSERT_EQ(client.call("orders", send_request("second"))->error.code, ErrorCode::ok);
    ASSERT_EQ(move(2).code, ErrorCode::ok);
    client.repeat();
    const wire::Response again = client.call("orders", send_request("second")).value();
    EXPECT_EQ(again.group, GroupId(2));
    EXPECT_EQ(std::get<wire::SendResponse>(again.body).results.at(0).seq, MessageSeq(2));
    EXPECT_EQ(client.call("orders", wire::DeleteRequest{{leased.receipt}})->error.code, ErrorCode::ok);
    ASSERT_TRUE(is_at_rest());
    EXPECT_EQ(state_of(1).queue_count(), 0u);
    restart({1, 2, 3});
    ASSERT_TRUE(settle());
    const auto left = std::get<wire::ReceiveResponse>(ask("orders", wire::ReceiveRequest{10}).body).messages;
    ASSERT_EQ(left.size(), 1u);
    EXPECT_EQ(left[0].content.text(), "second");
    EXPECT_EQ(state_of(2).counters(id).deleted, 1u);
}

TEST_F(MovingQueue, a_parked_poll_follows_the_queue_there_and_back) {
    ASSERT_EQ(ask("orders", wire::PurgeRequest{}).error.code, ErrorCode::ok);
    const auto poll = client_of(2).begin("orders", wire::ReceiveRequest{1, 15'000});
    world.run_for(Duration::milliseconds(100));
    for (const uint32_t to : {2u, 1u, 2u}) ASSERT_EQ(move(to).code, ErrorCode::ok);
    EXPECT_FALSE(poll->done);
    ask("orders", send_request("late"));
    ASSERT_TRUE(world.run_until([&] { return poll->done; }, Duration::milliseconds(100)));
    EXPECT_EQ(std::get<wire::ReceiveResponse>(poll->answer->body).messages.size(), 1u);
}

TEST_F(MovingQueue, a_request_that_finds_the_queue_closed_finishes_the_move) {
    leave_a_move_half_done();
    const SimTime asked = world.now();
    EXPECT_EQ(ask("orders", send_request("second")).group, GroupId(2));
    EXPECT_LT(world.now() - asked, Duration::seconds(1));
}

TEST_F(MovingQueue, a_janitor_finishes_a_move_that_nobody_waits_for) {
    leave_a_move_half_done();
    ASSERT_TRUE(is_at_rest());
    EXPECT_TRUE(state_of(2).has_queue(id));
    EXPECT_EQ(state_of(1).queue_count(), 0u);
}

TEST_F(MovingQueue, a_queue_that_is_deleted_after_a_move_frees_its_name_and_both_groups) {
    ASSERT_EQ(move(2).code, ErrorCode::ok);
    ASSERT_EQ(ask("orders", wire::DeleteQueueRequest{}).error.code, ErrorCode::ok);
    EXPECT_EQ(catalogue().find_queue(id), nullptr);
    EXPECT_EQ(state_of(1).queue_count() + state_of(2).queue_count(), 0u);
    EXPECT_EQ(ask("orders", send_request("none")).error.code, ErrorCode::queue_does_not_exist);
}

TEST_F(MovingQueue, it_stays_if_the_other_group_does_not_answer) {
    // Any balancer that reaches the group could finish the move.
    for (const uint32_t number : {1u, 2u, 3u}) machine(number).fault_points().set_cut_groups({GroupId(2)});
    const Error error = move(2);
    EXPECT_EQ(error.outcome, Outcome::not_applied);
    EXPECT_NE(error.detail.find("queue orders stays in group 1; group 2 says"), std::string::npos) << error.to_string();
    EXPECT_EQ(ask("orders", send_request("second")).group, GroupId(1));
}

TEST(SlowMove, a_queue_whose_image_never_arrives_in_time_opens_again) {
    Tuning tuning;
    tuning.precopy_bytes_min = SIZE_MAX;  // as if all had come since the pre-copy
    Site site({.storage_nodes = 3, .balancers = 1, .tuning = tuning});
    ASSERT_TRUE(site.settle());
    Machine& balancer = *site.cluster.machines().back();
    DirectClient client(site.world, "c", {balancer.name(), client_port});
    ASSERT_TRUE(client.connect());
    const QueueId id = client.call("orders", wire::CreateQueueRequest{})->queue;
    const std::string body(200'000, 'x');
    for (int i = 0; i < 15; ++i) ASSERT_EQ(client.call("orders", send_request(body))->error.code, ErrorCode::ok);
    for (const uint32_t number : {1u, 2u, 3u}) {
        site.world.fabric().set_link(site.machine(number).index(), balancer.index(), {.bytes_per_second = 400'000});
    }
    client.begin("orders", wire::MoveQueueRequest{GroupId(2)});
    const auto closed = [&] {
        return bool(site.cluster.leader_of(GroupId(1))->data(GroupId(1))->state().closed_by(id));
    };
    ASSERT_TRUE(site.until(closed));
    EXPECT_TRUE(site.until([&] { return !closed(); }));
    EXPECT_EQ(site.catalogue().find_queue(id)->group, GroupId(1));
}

// Both balancers once sealed the queue and copied it, which made its pause longer.
TEST(SecondMove, is_left_to_its_balancer_by_one_that_still_waits_to_clear_up_after_the_first) {
    Tuning tuning;
    tuning.closed_copy_time = Duration::seconds(20);  // every janitor finds the copy meanwhile
    Site site({.storage_nodes = 3, .balancers = 2, .tuning = tuning});
    ASSERT_TRUE(site.settle());
    DirectClient mover(site.world, "mover", site.cluster.client_endpoints()[0]);
    DirectClient user(site.world, "user", site.cluster.client_endpoints()[1]);
    ASSERT_TRUE(mover.connect() && user.connect());
    const QueueId id = user.call("orders", wire::CreateQueueRequest{})->queue;
    const auto is_closed_in = [&](uint32_t group) {
        return bool(site.cluster.leader_of(GroupId(group))->data(GroupId(group))->state().closed_by(id));
    };
    ASSERT_EQ(mover.call("orders", wire::MoveQueueRequest{GroupId(2)})->error.code, ErrorCode::ok);
    ASSERT_TRUE(site.world.run_until([&] { return !site.catalogue().find_queue(id)->other; }, Duration::seconds(21)));
    mover.begin("orders", wire::MoveQueueRequest{GroupId(1)});
    ASSERT_TRUE(site.world.run_until([&] { return is_closed_in(2); }, Duration::seconds(1)));
    site.cluster.balancer_machines()[0]->kill();
    const auto send = user.begin("orders", send_request("meanwhile"));
    EXPECT_FALSE(site.world.run_until([&] { return is_closed_in(1); }, tuning.mover_patience));
    ASSERT_TRUE(site.world.run_until([&] { return send->done; }, tuning.mover_patience));
    EXPECT_EQ(send->answer.value().group, GroupId(1));
}

TEST(SecondMove, is_driven_at_once_by_its_balancer_though_that_still_waits_to_clear_up_after_the_first) {
    Tuning tuning;
    tuning.closed_copy_time = Duration::seconds(20);  // every janitor finds the copy meanwhile
    Site site({.storage_nodes = 3, .balancers = 2, .tuning = tuning});
    ASSERT_TRUE(site.settle());
    DirectClient first(site.world, "first", site.cluster.client_endpoints()[0]);
    DirectClient second(site.world, "second", site.cluster.client_endpoints()[1]);
    ASSERT_TRUE(first.connect() && second.connect());
    const QueueId id = second.call("orders", wire::CreateQueueRequest{})->queue;
    ASSERT_EQ(first.call("orders", wire::MoveQueueRequest{GroupId(2)})->error.code, ErrorCode::ok);
    ASSERT_TRUE(site.world.run_until([&] { return !site.catalogue().find_queue(id)->other; }, Duration::seconds(21)));
    const SimTime asked = site.world.now();
    ASSERT_EQ(second.call("orders", wire::MoveQueueRequest{GroupId(1)})->error.code, ErrorCode::ok);
    EXPECT_LT(site.world.now() - asked, tuning.mover_patience);
}

TEST_F(MovingQueue, bad_orders_get_their_reasons) {
    EXPECT_EQ(move(7).code, ErrorCode::invalid_argument);
    EXPECT_EQ(ask("nothing", wire::MoveQueueRequest{GroupId(2)}).error.code, ErrorCode::queue_does_not_exist);
    const std::string body(200'000, 'x');
    for (int i = 0; i < 21; ++i) ASSERT_EQ(ask("orders", send_request(body)).error.code, ErrorCode::ok);
    const Error error = move(2);
    EXPECT_EQ(error.code, ErrorCode::over_limit);
    EXPECT_EQ(error.limit, limits::moved_bytes_max);
    EXPECT_TRUE(state_of(1).has_queue(id));
}

ClusterShape balanced(uint32_t data_groups) {
    ClusterShape shape{.storage_nodes = 3, .balancers = 0, .data_groups = data_groups};
    shape.balance = metadata::Balance::on;
    shape.tuning.group_count_patience = Duration::seconds(20);
    return shape;
}

TEST(GroupCount, more_queues_than_groups_get_more_groups_after_a_while) {
    Site site(balanced(1));
    ASSERT_TRUE(site.settle());
    site.send_messages();
    site.world.run_for(Duration::seconds(15));
    EXPECT_EQ(site.cluster.groups().size(), 2u);
    ASSERT_TRUE(site.until([&] { return site.cluster.groups().size() == 5 && site.cluster.healthy(); }));
    EXPECT_EQ(site.ask("new", wire::CreateQueueRequest{}).group, GroupId(2));
    EXPECT_EQ(site.ask("new", send_request("x")).error.code, ErrorCode::ok);
}

TEST(GroupCount, a_group_that_ends_gives_its_queues_away_and_is_erased) {
    Site site(balanced(49));
    ASSERT_TRUE(site.settle());
    site.send_messages();
    for (int i = 0; i < 45; ++i) site.ask("q" + std::to_string(i), wire::CreateQueueRequest{});
    ASSERT_EQ(site.ask("q44", send_request("kept")).group, GroupId(49));
    ASSERT_TRUE(site.until([&] { return site.catalogue().groups().back().held.empty(); }));
    for (const uint32_t number : {1u, 2u, 3u})
        EXPECT_EQ(site.cluster.host_on(site.machine(number))->groups().size(), 49u);
    site.restart({1, 2, 3});
    ASSERT_TRUE(site.settle());
    site.expect_messages();
    EXPECT_EQ(std::get<wire::ReceiveResponse>(site.ask("q44", wire::ReceiveRequest{}).body).messages.size(), 1u);
    const auto status = std::get<wire::ClusterStatusResponse>(site.ask("", wire::ClusterStatusRequest{}).body);
    EXPECT_TRUE(status.healthy);
    EXPECT_EQ(status.groups.size(), 49u);
}

}  // namespace
}  // namespace quern::sim::site
