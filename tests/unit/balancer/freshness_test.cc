// Tests how old the knowledge may be by which a balancer allows or refuses.
#include <gtest/gtest.h>

#include "system/metadata/validate.h"
#include "tests/unit/balancer/fake_cluster.h"

namespace quern::balancer {
namespace {

using metadata::Action;

metadata::Grant may(Action action, std::string prefix = "") {
    return {metadata::Effect::allow, metadata::action_bit(action), std::move(prefix)};
}

struct Freshness : testing::Test {
    // From now on each answer to a watch is empty, and says that more follows.
    void watch_never_ends() {
        for (auto& [id, node] : cluster.nodes) {
            node->on_query = [this](NodeId at, const wire::Query& query) {
                auto reply = cluster.answer_query(at, query);
                const auto* watch = std::get_if<wire::Watch>(&query);
                if (watch == nullptr || !behind || reply->error.code != ErrorCode::ok) return reply;
                reply->version = watch->since;
                reply->answer.emplace<wire::WatchAnswer>().more = true;
                return reply;
            };
        }
        cluster.run(Duration::seconds(3));
    }
    // Starts a request whose read of its user takes `delay` to come back.
    void begin_slow_read(Client& client, Duration delay) {
        watch_never_ends();
        cluster.tuning.fetch_attempt_timeout = delay * 2;
        for (auto& [id, node] : cluster.nodes) node->user_answer_delay = delay;
        client.send(list_users);
        cluster.run(Duration::milliseconds(100));
        for (auto& [id, node] : cluster.nodes) node->user_answer_delay = Duration::zero();
    }

    FakeCluster cluster;
    bool behind = true;
    wire::Request list_users = on_queue("", wire::ListUsersRequest{});
};

TEST_F(Freshness, a_watch_that_has_not_caught_up_renews_no_lease) {
    const auto admin = cluster.admin();
    ASSERT_TRUE(cluster.balancer->stats().catalogue_fresh);
    watch_never_ends();
    EXPECT_FALSE(cluster.balancer->stats().catalogue_fresh);
}

TEST_F(Freshness, a_read_for_another_request_allows_only_within_the_lease) {
    const auto user = cluster.connected(cluster.add_user("u", {may(Action::administer)}));
    begin_slow_read(*user, Duration::seconds(4));
    cluster.change(metadata::DeleteUser{"u"});
    cluster.run(Duration::milliseconds(1'800));
    const uint64_t within = user->send(list_users);
    cluster.run(Duration::milliseconds(200));
    EXPECT_EQ(user->code(list_users), ErrorCode::unauthenticated);
    cluster.run(Duration::milliseconds(100));
    EXPECT_EQ(user->answers.at(within)->error.code, ErrorCode::ok);
}

TEST_F(Freshness, a_read_for_another_request_refuses_nothing) {
    const auto user = cluster.connected(cluster.add_user("u", {}));
    begin_slow_read(*user, Duration::seconds(1));
    cluster.change(metadata::AddGrant{"u", may(Action::administer)});
    const uint64_t after_grant = user->send(list_users);
    cluster.run(Duration::milliseconds(100));
    behind = false;
    cluster.run(Duration::seconds(2));
    EXPECT_EQ(user->answers.at(after_grant)->error.code, ErrorCode::ok);
}

TEST_F(Freshness, what_an_older_policy_allowed_does_not_pass_to_a_newer_record) {
    const QueueId queue = cluster.create("q").id;
    const auto user = cluster.connected(cluster.add_user("u", {may(Action::send), may(Action::get_attributes)}));
    const auto admin = cluster.admin();
    const wire::Request send = on_queue(queue, send_of("x"));
    behind = false;
    watch_never_ends();
    for (int i = 0; i < 2; ++i) ASSERT_EQ(user->code(send), ErrorCode::ok);
    behind = true;
    const metadata::QueuePolicies deny{
        .statements = {{metadata::Effect::deny, metadata::action_bit(Action::send), {"*"}}}};
    wire::Request change = on_queue("q", wire::SetAttributesRequest{{}, metadata::policy_bit, deny});
    change.token = token(1);
    ASSERT_EQ(admin->code(change), ErrorCode::ok);
    for (int i = 0; i < 2; ++i) ASSERT_EQ(user->code(on_queue(queue, wire::QueueStatusRequest{})), ErrorCode::ok);
    const uint64_t after_deny = user->send(send);
    cluster.run(Duration::milliseconds(10));
    behind = false;
    cluster.run(Duration::seconds(2));
    EXPECT_EQ(user->answers.at(after_deny)->error.code, ErrorCode::access_denied);
}

// Seed 8376: the user was read anew, and that was taken for a read of the queue, too.
TEST_F(Freshness, the_cached_record_of_a_deleted_queue_refuses_nothing) {
    cluster.tuning.cached_users_max = 1;
    cluster.balancer.reset();
    cluster.balancer = std::make_unique<Balancer>(cluster.balancer_machine->env(), cluster.options, nullptr);
    ASSERT_TRUE(cluster.balancer->start());
    const metadata::QueueRecord queue = cluster.create("q");
    const auto user = cluster.connected(cluster.add_user("u", {may(Action::list_queues)}));
    cluster.run(Duration::seconds(1));
    // The administrator brings the queue into the cache, and pushes the user out.
    ASSERT_EQ(cluster.admin()->code(on_queue("q", send_of("hello"))), ErrorCode::ok);
    cluster.change(metadata::DeleteQueue{queue.name});
    EXPECT_EQ(user->code(on_queue(queue.id, wire::PeekRequest{})), ErrorCode::queue_does_not_exist);
}

TEST_F(Freshness, a_list_shows_at_once_what_was_granted_elsewhere) {
    cluster.create("mail-a");
    cluster.create("shop-a");
    const auto user = cluster.connected(cluster.add_user("u", {may(Action::list_queues, "shop-")}));
    const auto names = [&] {
        return std::get<wire::ListQueuesResponse>(user->ask(on_queue("", wire::ListQueuesRequest{}))->body).names;
    };
    EXPECT_EQ(names().size(), 1u);
    cluster.change(metadata::AddGrant{"u", may(Action::list_queues, "mail-")});
    EXPECT_EQ(names().size(), 2u);
}

}  // namespace
}  // namespace quern::balancer
