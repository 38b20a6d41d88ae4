// Queues move and groups end while a balancer or a replica is dead (docs/testing/scenarios.md).
#include "system/replica/service/queue_service.h"
#include "tests/unit/node/site.h"

namespace quern::sim::site {
namespace {

std::vector<std::string> bodies_received(const wire::Response& response) {
    std::vector<std::string> bodies;
    if (const auto* received = std::get_if<wire::ReceiveResponse>(&response.body)) {
        for (const wire::ReceivedMessage& message : received->messages) bodies.emplace_back(message.content.text());
    }
    std::ranges::sort(bodies);
    return bodies;
}

enum class MoveStep : uint8_t { begun, sealed, adopted, decided, opened, dropped };

// The first balancer moves a queue from group 1 to group 2, and dies. The queue's client uses the second balancer.
class BrokenMove : public Site {
public:
    BrokenMove() : Site({.storage_nodes = 3, .balancers = 2}) {}

    // The balancer dies when the step is applied, before it hears of that.
    void kill_mover_after(MoveStep step) {
        ASSERT_NO_FATAL_FAILURE(fill());
        operator_.begin("orders", wire::MoveQueueRequest{GroupId(2)});
        ASSERT_TRUE(watch_until([&] { return is_done(step); }));
        cluster.balancer_machines()[0]->kill();
        ASSERT_TRUE(record().other) << "nothing is left to do";
    }
    void cut_second_balancer_from(std::set<GroupId> groups) {
        cluster.balancer_machines()[1]->fault_points().set_cut_groups(std::move(groups));
    }
    void await_decision() {
        ASSERT_TRUE(watch_until([this] { return !record().move; }));
    }
    void send(const std::string& body) {
        const auto call = user_.begin("orders", send_request(body));
        ASSERT_TRUE(watch_until([&] { return call->done; }));
        ASSERT_EQ(call->answer.value().error.code, ErrorCode::ok) << call->answer->error.to_string();
        ready_.push_back(body);
    }
    void expect_whole_queue_in(uint32_t group) {
        ASSERT_TRUE(watch_until([this] { return !record().other; }));
        EXPECT_FALSE(was_open_twice_);
        EXPECT_EQ(record().group, GroupId(group));
        ASSERT_TRUE(state_of(group).has_queue(id_));
        EXPECT_TRUE(state_of(3 - group).queues().empty());
        std::ranges::sort(ready_);
        EXPECT_EQ(bodies_received(call(wire::ReceiveRequest{10, 0})), ready_) << "the leased one stays hidden";
        EXPECT_EQ(call(wire::DeleteRequest{{receipt_}}).error.code, ErrorCode::ok);
        EXPECT_EQ(state_of(group).counters(id_).deleted, 1u);
    }

private:
    wire::Response call(wire::Operation operation) { return user_.call("orders", std::move(operation)).value(); }
    void fill() {
        ASSERT_TRUE(settle() && operator_.connect() && user_.connect());
        for (const uint32_t group : {0u, 1u, 2u}) leaders_.push_back(cluster.leader_of(GroupId(group)));
        id_ = call(wire::CreateQueueRequest{}).queue;
        ASSERT_EQ(call(send_request("leased")).group, GroupId(1));
        const wire::Response leased = call(wire::ReceiveRequest{1, 0, 600'000});
        receipt_ = std::get<wire::ReceiveResponse>(leased.body).messages.at(0).receipt;
        send("before");
    }
    const metadata::QueueRecord& record() const { return *leaders_[0]->catalogue().find_queue(id_); }
    const queue::GroupState& state_of(uint32_t group) const { return leaders_[group]->data(GroupId(group))->state(); }
    bool is_done(MoveStep step) const {
        switch (step) {
            case MoveStep::begun: return bool(record().move);
            case MoveStep::sealed: return bool(state_of(1).closed_by(id_));
            case MoveStep::adopted: return bool(state_of(2).closed_by(id_));
            case MoveStep::decided: return record().group == GroupId(2);
            case MoveStep::opened: return state_of(2).has_queue(id_);
            case MoveStep::dropped: return state_of(1).queues().empty();
        }
        return false;
    }
    // Looks at both groups after every event.
    bool watch_until(const std::function<bool()>& reached) {
        const auto look = [&] {
            was_open_twice_ |= state_of(1).has_queue(id_) && state_of(2).has_queue(id_);
            return reached();
        };
        return world.run_until(look, patience);
    }

    DirectClient operator_{world, "operator", cluster.client_endpoints()[0]};
    DirectClient user_{world, "user", cluster.client_endpoints()[1]};
    std::vector<const replica::ReplicaHost*> leaders_;  // by group; no storage node fails, so they stay
    QueueId id_;
    decltype(wire::ReceivedMessage::receipt) receipt_{};
    std::vector<std::string> ready_;
    bool was_open_twice_ = false;
};

// Without a request the second balancer's janitor finds the move.
TEST(MoveScenario, another_balancer_finishes_the_move_after_whichever_step_the_mover_dies) {
    for (const MoveStep step : {MoveStep::begun, MoveStep::sealed, MoveStep::adopted, MoveStep::decided,
                                MoveStep::opened, MoveStep::dropped}) {
        for (const bool with_request : {false, true}) {
            SCOPED_TRACE(fmt::format("step {}, with a request: {}", static_cast<int>(step), with_request));
            BrokenMove move;
            ASSERT_NO_FATAL_FAILURE(move.kill_mover_after(step));
            if (with_request) move.send("meanwhile");
            move.expect_whole_queue_in(2);
        }
    }
}

TEST(MoveScenario, a_balancer_that_does_not_reach_the_new_group_undoes_the_move_of_a_dead_mover) {
    for (const MoveStep step : {MoveStep::begun, MoveStep::sealed, MoveStep::adopted}) {
        SCOPED_TRACE(fmt::format("step {}", static_cast<int>(step)));
        BrokenMove move;
        ASSERT_NO_FATAL_FAILURE(move.kill_mover_after(step));
        move.cut_second_balancer_from({GroupId(2)});
        move.send("meanwhile");
        ASSERT_NO_FATAL_FAILURE(move.await_decision());
        move.send("afterwards");
        move.cut_second_balancer_from({});
        move.expect_whole_queue_in(1);
    }
}

// Three nodes with few queues keep six groups, and the last of the empty ones ends. The replica that is away still has
// the queue open that has left it since.
TEST(MoveScenario, a_node_that_was_away_erases_a_group_that_has_ended) {
    constexpr GroupId last{7};
    ClusterShape shape{.storage_nodes = 3, .balancers = 0, .data_groups = last.value};
    shape.tuning.group_count_patience = Duration::seconds(5);
    Site site(shape);
    const auto third = [&]() -> const replica::ReplicaHost& { return *site.cluster.host_on(site.machine(3)); };
    const auto holders = [&] { return site.catalogue().groups().at(last.value).held; };
    ASSERT_TRUE(site.settle());
    site.send_messages();
    const QueueId id = site.ask("orders", wire::CreateQueueRequest{}).queue;
    ASSERT_EQ(site.ask("orders", wire::MoveQueueRequest{last}).error.code, ErrorCode::ok);
    ASSERT_EQ(site.ask("orders", send_request("early")).group, last);
    ASSERT_TRUE(site.until([&] { return site.catalogue().moving_queues().empty(); }));
    ASSERT_TRUE(site.until([&] { return third().data(last)->state().has_queue(id); }));

    site.machine(3).kill();
    site.world.run_for(Duration::seconds(3));
    ASSERT_EQ(site.ask("orders", wire::MoveQueueRequest{GroupId(1)}).error.code, ErrorCode::ok);
    ASSERT_EQ(site.ask("orders", send_request("late")).group, GroupId(1));
    const wire::SetClusterRequest balance{{metadata::Setting::balance, static_cast<int64_t>(metadata::Balance::on)}};
    ASSERT_EQ(site.ask("", balance).error.code, ErrorCode::ok);
    ASSERT_TRUE(site.until([&] { return holders() == metadata::Nodes{NodeId(3)}; }));
    ASSERT_TRUE(site.catalogue().groups().at(last.value).has_ended());

    site.machine(3).start();
    ASSERT_TRUE(site.until([&] { return holders().empty(); }));
    site.restart({3});  // it would start a replica that is still on its disk
    ASSERT_TRUE(site.settle());
    EXPECT_FALSE(third().groups().contains(last));
    site.entrance = 3;
    site.expect_messages();
    EXPECT_EQ(bodies_received(site.ask("orders", wire::ReceiveRequest{10, 0})),
              (std::vector<std::string>{"early", "late"}));
    EXPECT_TRUE(site.cluster.fatal_stops().empty());
}

}  // namespace
}  // namespace quern::sim::site
