// No user can keep others from the catalogue by the number of his requests.
#include <gtest/gtest.h>

#include <list>

#include "system/balancer/catalogue_client.h"
#include "tests/unit/balancer/fake_cluster.h"

namespace quern::balancer {
namespace {

struct CatalogueShares : testing::Test {
    FakeCluster cluster;
    std::list<Client> clients;

    Client& client(const Credentials& as) {
        Client& made =
            clients.emplace_back(cluster.world, *cluster.client_machine, cluster.balancer->client_endpoint(), as);
        made.connect(Duration::seconds(6));
        return made;
    }
    Credentials user(const std::string& name) {
        return cluster.add_user(name, {{metadata::Effect::allow, metadata::all_actions, ""}});
    }
    // Lets nodes hold back queries of this kind and answer all others.
    template <typename Kind>
    void keep() {
        for (auto& [id, node] : cluster.nodes) {
            node->on_query = [this](NodeId at, const wire::Query& query) {
                return std::holds_alternative<Kind>(query) ? std::nullopt : cluster.answer_query(at, query);
            };
        }
    }
    static wire::Request receive(const std::string& name) { return on_queue(name, wire::ReceiveRequest{1, 0, -1}); }
    // Makes requests from several connections, since each may have only a few thousand under way.
    template <typename Make>
    void ask(const Credentials& as, int count, Make make) {
        Client* one = nullptr;
        for (int i = 0; i < count; ++i) {
            if (i % 4000 == 0) one = &client(as);
            one->send(make(i));
        }
        cluster.run(Duration::milliseconds(100));
    }
};

// Before each refusal the balancer must ask the catalogue whether somebody has just granted the permission.
TEST_F(CatalogueShares, refusals_of_one_user_keep_nobody_else_waiting) {
    const Credentials denied = cluster.add_user("denied", {});
    const Credentials modest = user("modest");
    cluster.create("a");
    client(denied);
    keep<wire::Watch>();
    ask(denied, 20'000, [](int) { return on_queue("a", wire::PurgeRequest{}); });
    Client& other = client(modest);
    ASSERT_TRUE(other.up());
    EXPECT_EQ(other.code(receive("a")), ErrorCode::ok);
    EXPECT_EQ(clients.back().last_error().code, ErrorCode::ok);
    size_t refused = 0;
    for (const Client& one : clients) {
        for (const auto& [number, answer] : one.answers)
            refused += answer.has_value() && answer->error.code == ErrorCode::overloaded;
    }
    EXPECT_GE(refused, 20'000u - usual_tuning.users_waiting_max);
}

TEST_F(CatalogueShares, queues_that_are_invented_are_looked_up_so_often_and_no_more) {
    const Credentials greedy = user("greedy");
    const Credentials modest = user("modest");
    cluster.create("a");
    ask(greedy, 12'000, [](int i) { return receive("invented" + std::to_string(i)); });
    EXPECT_LE(cluster.count_queries<wire::FindQueue>(), 10'000u);
    EXPECT_EQ(clients.back().answers.rbegin()->second->error.code, ErrorCode::overloaded);
    EXPECT_EQ(clients.back().answers.rbegin()->second->error.limit, 10'000);
    EXPECT_EQ(client(modest).code(receive("a")), ErrorCode::ok);
}

TEST_F(CatalogueShares, a_queue_that_is_not_there_is_looked_up_once) {
    Client& one = client(user("u"));
    for (int i = 0; i < 20; ++i) EXPECT_EQ(one.code(receive("late")), ErrorCode::queue_does_not_exist);
    EXPECT_EQ(cluster.count_queries<wire::FindQueue>(), 1u);
    cluster.create("late");
    EXPECT_EQ(one.code(receive("late")), ErrorCode::ok);
}

TEST_F(CatalogueShares, nothing_is_read_for_those_who_have_gone) {
    Client& one = client(user("u"));
    cluster.leaders[metadata_group] = NodeId{};
    for (int i = 0; i < 100; ++i) one.send(receive("invented" + std::to_string(i)));
    cluster.run(Duration::milliseconds(100));
    EXPECT_GE(cluster.count_queries<wire::FindQueue>(), 100u);
    one.stop();
    cluster.run(Duration::milliseconds(100));
    const size_t before = cluster.count_queries<wire::FindQueue>();
    cluster.run(Duration::seconds(1));
    EXPECT_EQ(cluster.count_queries<wire::FindQueue>(), before);
}

TEST(Places, whoever_has_most_loses_the_newest) {
    Places<std::string, int> places(20);
    for (int i = 0; i < 20; ++i) {
        const auto claim = places.claim("greedy", 100);
        ASSERT_TRUE(claim.granted && !claim.leaves);
        places.enter("greedy", 100, i);
    }
    EXPECT_FALSE(places.claim("greedy", 100).granted);
    EXPECT_EQ(places.claim("greedy", 100).limit, 20u);
    const auto claim = places.claim("modest", 100);
    ASSERT_TRUE(claim.granted);
    EXPECT_EQ(claim.leaves, 19);
    EXPECT_EQ(claim.held, 20u);
    places.leave("greedy", 19);
    places.enter("modest", 100, 20);
    EXPECT_EQ(places.held("greedy"), 19u);
    EXPECT_TRUE(places.full());
}

}  // namespace
}  // namespace quern::balancer
