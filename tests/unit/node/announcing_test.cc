// Balancers announce themselves, so that clients find them and the planner counts them.
#include "system/client/client.h"
#include "system/node/node_pages.h"
#include "system/replica/host/peer_requests.h"
#include "tests/unit/node/cluster_fixture.h"

namespace quern::sim {
namespace {

struct Announcing : ClusterFixture {
    using Addresses = std::vector<std::string>;

    explicit Announcing(uint32_t balancers = 3)
        : ClusterFixture({.balance = metadata::Balance::on, .balancers = balancers, .announce = true}) {}
    void SetUp() override {
        ClusterFixture::SetUp();
        world.run_for(Duration::seconds(2));
    }

    client::Options knowing_only(const Machine& balancer) const {
        client::Options options;
        options.endpoints = {{balancer.name(), client_port}};
        options.key_id = admin_key_id;
        options.secret = admin_secret;
        options.learn_endpoints = true;
        return options;
    }
    bool sends(client::Client& sender) {
        const auto ok = std::make_shared<std::optional<bool>>();
        sender.send("orders", client::OutgoingMessage::of(Buffer::copy_of("x")),
                    [ok](const Result<queue::MessageId>& sent) { *ok = sent.has_value(); });
        return world.run_until([&] { return ok->has_value(); }, Duration::seconds(10)) && **ok;
    }
    void drain(Machine& machine) {
        bool drained = false;
        cluster.node_on(machine)->drain(Duration::seconds(2), [&] { drained = true; });
        ASSERT_TRUE(world.run_until([&] { return drained; }, Duration::seconds(5)));
        machine.kill();
    }
    // Returns the addresses that the leader of group 0 names.
    Addresses named() {
        const auto answer = std::make_shared<std::optional<wire::QueryReply>>();
        const wire::Watch watch{{}, wire::Announcement{.node = NodeId(9), .leaving = true}};
        cluster.leader_of(metadata_group)->requests().query(watch, [answer](wire::QueryReply reply) {
            *answer = std::move(reply);
        });
        EXPECT_TRUE(world.run_until([&] { return answer->has_value(); }, Duration::seconds(2)));
        return std::get<wire::WatchAnswer>(answer->value().answer).balancers;
    }
    Machine& balancer(size_t number) { return *cluster.balancer_machines().at(number - 1); }

    Machine& user = world.add_machine({.name = "user"});
};

TEST_F(Announcing, a_client_that_knows_one_balancer_survives_its_death) {
    client::Client sender(user.env(), knowing_only(balancer(1)));
    ASSERT_TRUE(sends(sender));
    balancer(1).kill();
    EXPECT_TRUE(sends(sender));
}

TEST_F(Announcing, a_client_goes_on_after_one_goodbye_and_another) {
    client::Client sender(user.env(), knowing_only(balancer(1)));
    ASSERT_TRUE(sends(sender));
    for (const size_t number : {1u, 2u}) {
        drain(balancer(number));
        EXPECT_TRUE(sends(sender));
    }
}

TEST_F(Announcing, a_balancer_that_drains_is_taken_out_at_once_and_a_dead_one_later) {
    EXPECT_EQ(named(), (Addresses{"b1:9100", "b2:9100", "b3:9100"}));
    balancer(2).kill();
    drain(balancer(3));
    EXPECT_EQ(named(), (Addresses{"b1:9100", "b2:9100"}));
    world.run_for(Duration::seconds(6));
    EXPECT_EQ(named(), Addresses{"b1:9100"});
}

TEST_F(Announcing, the_planner_says_how_many_balancers_it_wants) {
    world.run_for(Duration::seconds(20));
    const auto status =
        std::get<wire::ClusterStatusResponse>(client.call("", wire::ClusterStatusRequest{}).value().body);
    EXPECT_EQ(status.moves.capacity.value().balancers, 3u);
    EXPECT_EQ(status.moves.capacity.value().balancers_wanted, 3u);
    Machine& leader = leading_machine(metadata_group);
    node::NodePages pages(leader.env(), *cluster.node_on(leader));
    const std::string text = pages.page("/metrics").value().body;
    EXPECT_NE(text.find("\nquern_balancers_wanted 3\n"), std::string::npos);
}

struct AnnouncingWithBothRoles : Announcing {
    AnnouncingWithBothRoles() : Announcing(0) {}
};

TEST_F(AnnouncingWithBothRoles, a_client_that_knows_only_the_leader_of_group_0_survives_its_death) {
    Machine& leader = leading_machine(metadata_group);
    client::Client sender(user.env(), knowing_only(leader));
    ASSERT_TRUE(sends(sender));
    leader.kill();
    EXPECT_TRUE(sends(sender));
}

}  // namespace
}  // namespace quern::sim
