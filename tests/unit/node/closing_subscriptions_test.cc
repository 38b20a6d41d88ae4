// Tests how the catalogue's leader names closing subscriptions, and that janitors remove them.
#include "system/replica/host/peer_requests.h"
#include "tests/unit/node/cluster_fixture.h"

namespace quern::sim {
namespace {

struct ClosingSubscriptions : ClusterFixture {
    wire::QueryReply ask_leader(wire::Query query) {
        std::optional<wire::QueryReply> reply;
        cluster.leader_of(GroupId{})->requests().query(std::move(query),
                                                       [&](const wire::QueryReply& got) { reply = got; });
        EXPECT_TRUE(world.run_until([&] { return reply.has_value(); }, Duration::seconds(5)));
        return reply.value();
    }
    // No balancer takes part, as if it had died right after the change.
    metadata::QueueRecord change(decltype(metadata::Command::operation) operation) {
        const wire::QueryReply reply = ask_leader(wire::Change{{{}, {}, std::move(operation)}});
        return std::get<metadata::QueueRecord>(std::get<wire::ChangeAnswer>(reply.answer).reply.result);
    }
};

TEST_F(ClosingSubscriptions, are_listed_by_their_ids_alone_and_removed_by_a_janitor) {
    using Command = metadata::ChangeSubscription;
    const metadata::QueueName name{metadata::default_account, "~events"};
    change(metadata::CreateQueue{name, {}, {}});
    change(Command{Command::Step::subscribe, {.queue = {name.account, "stays"}}, 0, name});
    const metadata::Subscription goes{.queue = {name.account, "goes"}, .filter = R"({"a":[1]})"};
    change(Command{Command::Step::subscribe, goes, 0, name});
    const metadata::QueueRecord topic = change(Command{Command::Step::unsubscribe, goes, 0, name});

    const auto page = std::get<wire::QueueListAnswer>(ask_leader(wire::ListDeleting{}).answer);
    ASSERT_EQ(page.records.size(), 1U);
    EXPECT_EQ(page.records[0].name.name, "");
    const metadata::Subscription listed{.id = topic.policies->subscriptions[1].id, .closed_at = topic.version};
    EXPECT_EQ(page.records[0].policies->subscriptions, std::vector{listed});

    const metadata::Catalogue& catalogue = cluster.leader_of(GroupId{})->catalogue();
    EXPECT_TRUE(world.run_until([&] { return catalogue.topics_with_closing().empty(); }, Duration::seconds(20)));
    EXPECT_EQ(catalogue.find_queue(name)->policies->subscriptions, std::vector{topic.policies->subscriptions[0]});
}

}  // namespace
}  // namespace quern::sim
