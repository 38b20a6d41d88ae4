// Tests long polls while the catalogue revokes permissions.
#include <gtest/gtest.h>

#include "system/balancer/permit_renewals.h"
#include "system/base/tuning.h"
#include "tests/unit/balancer/fake_cluster.h"

namespace quern::balancer {
namespace {

using metadata::Action;
using metadata::action_bit;
using metadata::Effect;
using metadata::Grant;

const Grant may_receive{Effect::allow, action_bit(Action::receive), "shop-"};
const Grant may_send{Effect::allow, action_bit(Action::send), "shop-"};

// Leaders that do not check permissions, and hold polls until the test answers them.
struct Renewal : testing::Test {
    FakeCluster cluster;
    metadata::QueueRecord record = cluster.create("shop-a");
    Credentials credentials = cluster.add_user("u", {may_receive});
    std::unique_ptr<Client> user = cluster.connected(credentials);
    std::vector<Forwarded> parked;

    void SetUp() override {
        for (auto& [id, node] : cluster.nodes) {
            node->on_forward = [this](const Forwarded& seen) -> std::optional<wire::Response> {
                if (seen.node != leader()) return refusal(ErrorCode::not_leader, leader());
                parked.push_back(seen);
                return std::nullopt;
            };
        }
    }
    NodeId leader() const { return cluster.leaders.at(record.group); }
    uint64_t poll() {
        const size_t before = parked.size();
        const uint64_t number = user->send(on_queue("shop-a", wire::ReceiveRequest{1, 3'600'000, -1}));
        cluster.run(Duration::milliseconds(100));
        EXPECT_EQ(parked.size(), before + 1);
        return number;
    }
    // Answers the poll that came last.
    void answer(const wire::Response& response) { cluster.nodes.at(leader())->respond(parked.back(), response); }
    wire::Response one_message() const {
        wire::Response response;
        response.queue = record.id;
        response.group = record.group;
        response.index = LogIndex(100);
        wire::ReceiveResponse body;
        body.messages.emplace_back().seq = MessageSeq(1);
        response.body = body;
        return response;
    }
    // Refuses the poll like a leader that knows of a newer change of permissions.
    void send_back() {
        const auto policy_version = static_cast<int64_t>(cluster.catalogue.policy_version().value);
        wire::Response response;
        response.error = Error(ErrorCode::stale_catalogue, "", policy_version, 1);
        answer(response);
    }
    ErrorCode code_of(uint64_t number) const {
        const auto found = user->answers.find(number);
        return found == user->answers.end() ? ErrorCode::timed_out : found->second->error.code;
    }
};

TEST_F(Renewal, a_revocation_ends_a_poll_though_its_leader_has_not_heard_of_it) {
    const uint64_t number = poll();
    cluster.change(metadata::RemoveGrant{"u", may_receive});
    cluster.run(Duration::seconds(2));
    ASSERT_EQ(code_of(number), ErrorCode::access_denied);
    EXPECT_EQ(user->answers.at(number)->error.outcome,
              Outcome::unknown);  // a message may have been on its way
    EXPECT_EQ(cluster.nodes.at(leader())->cancelled.size(), 1u);
}

TEST_F(Renewal, a_denial_ends_a_poll) {
    const uint64_t number = poll();
    cluster.change(metadata::AddGrant{"u", {Effect::deny, action_bit(Action::receive), "shop-a"}});
    cluster.run(Duration::seconds(2));
    EXPECT_EQ(code_of(number), ErrorCode::access_denied);
}

TEST_F(Renewal, a_user_that_is_deleted_is_disconnected_while_it_waits) {
    const uint64_t number = poll();
    cluster.change(metadata::DeleteUser{"u"});
    cluster.run(Duration::seconds(2));
    EXPECT_EQ(code_of(number), ErrorCode::unauthenticated);
    EXPECT_FALSE(user->up());
}

TEST_F(Renewal, what_others_lose_leaves_a_poll_where_it_is) {
    const uint64_t number = poll();
    cluster.add_user("v", {may_receive});
    cluster.change(metadata::RemoveGrant{"v", may_receive});
    cluster.run(Duration::seconds(2));
    EXPECT_EQ(parked.size(), 1u);
    answer(one_message());
    cluster.run(Duration::milliseconds(100));
    EXPECT_EQ(code_of(number), ErrorCode::ok);
}

TEST_F(Renewal, a_poll_is_sent_back_and_parked_again_any_number_of_times) {
    const uint64_t number = poll();
    cluster.add_user("v", {});
    for (size_t i = 1; i <= 50; ++i) {
        cluster.change(metadata::AddGrant{"v", may_send});
        cluster.change(metadata::RemoveGrant{"v", may_send});
        send_back();
        cluster.run(Duration::milliseconds(50));
        ASSERT_EQ(parked.size(), 1 + i);
        ASSERT_GE(parked.back().header.authorised_at, cluster.catalogue.policy_version());
    }
    cluster.run(Duration::seconds(600));  // long after a request without a wait would have timed out
    cluster.change(metadata::AddGrant{"v", may_send});
    cluster.change(metadata::RemoveGrant{"v", may_send});
    send_back();
    cluster.run(Duration::seconds(1));
    answer(one_message());
    cluster.run(Duration::seconds(1));
    EXPECT_EQ(code_of(number), ErrorCode::ok);
}

TEST_F(Renewal, a_poll_that_was_sent_back_to_be_refused_is_known_not_to_have_taken_anything) {
    const uint64_t number = poll();
    cluster.change(metadata::RemoveGrant{"u", may_receive});
    send_back();
    cluster.run(Duration::milliseconds(100));
    ASSERT_EQ(code_of(number), ErrorCode::access_denied);
    EXPECT_EQ(user->answers.at(number)->error.outcome, Outcome::not_applied);
}

// When all other polls were checked, this one was not parked: the balancer was still telling the queue's group of the
// queue.
TEST_F(Renewal, a_poll_that_was_passed_over_is_judged_when_it_is_sent_back) {
    const uint64_t number = poll();
    answer(refusal(ErrorCode::needs_attributes));
    cluster.run(Duration::milliseconds(100));
    ASSERT_EQ(parked.size(), 2u);
    ASSERT_EQ(parked.back().header.kind, wire::ForwardHeader::Kind::ensure_queue);
    cluster.add_user("v", {may_send});
    cluster.change(metadata::RemoveGrant{"v", may_send});
    cluster.run(Duration::seconds(1));
    answer(refusal(ErrorCode::ok));
    cluster.run(Duration::milliseconds(100));
    ASSERT_EQ(parked.size(), 3u);
    ASSERT_LT(parked.back().header.authorised_at, cluster.catalogue.policy_version());
    send_back();
    cluster.run(Duration::milliseconds(100));
    ASSERT_EQ(parked.size(), 4u);
    EXPECT_GE(parked.back().header.authorised_at, cluster.catalogue.policy_version());
    answer(one_message());
    cluster.run(Duration::milliseconds(100));
    EXPECT_EQ(code_of(number), ErrorCode::ok);
}

// Neither the leader nor the balancer can have learned of the revocation.
TEST_F(Renewal, no_message_is_handed_out_while_the_catalogue_cannot_be_read) {
    const uint64_t number = poll();
    const NodeId leads = std::exchange(cluster.leaders[metadata_group], NodeId{});
    cluster.change(metadata::RemoveGrant{"u", may_receive});
    cluster.run(Duration::seconds(3));
    answer(one_message());
    cluster.run(Duration::seconds(1));
    EXPECT_FALSE(user->answers.contains(number));
    cluster.leaders[metadata_group] = leads;
    cluster.run(Duration::seconds(2));
    ASSERT_EQ(code_of(number), ErrorCode::access_denied);
    EXPECT_EQ(user->answers.at(number)->error.outcome, Outcome::unknown);
}

TEST_F(Renewal, very_many_polls_are_judged_a_slice_a_turn) {
    struct Holder final : PermitHolder {
        void renew_permit() override { ++renewed; }
        size_t renewed = 0;
    } holder;
    PermitRenewals renewals(cluster.client_machine->env());
    for (int i = 0; i < 100'000; ++i) renewals.join(holder);
    renewals.followed(CatalogueVersion(5));
    for (size_t before = 0; holder.renewed < 100'000; before = holder.renewed) {
        ASSERT_TRUE(cluster.world.scheduler().step());
        ASSERT_LE(holder.renewed, before + Tuning{}.permits_renewed_per_turn);
    }
    renewals.followed(CatalogueVersion(5));  // nothing new
    cluster.run(Duration::milliseconds(1));
    EXPECT_EQ(holder.renewed, 100'000u);
}

TEST_F(Renewal, a_user_who_loses_the_right_while_the_queue_is_looked_up_is_judged_again) {
    poll();  // from here on the balancer knows the user's record
    const metadata::QueueRecord fresh = cluster.create("shop-fresh");
    cluster.leaders[fresh.group] = leader();
    bool revoked = false;
    for (auto& [id, node] : cluster.nodes) {
        node->on_query = [this, &revoked](NodeId at, const wire::Query& query) {
            const bool looks_up =
                std::holds_alternative<wire::FindQueue>(query) || std::holds_alternative<wire::FindQueueById>(query);
            if (looks_up && !std::exchange(revoked, true)) cluster.change(metadata::RemoveGrant{"u", may_receive});
            return cluster.answer_query(at, query);
        };
    }
    const uint64_t number = user->send(on_queue(fresh.id, wire::ReceiveRequest{1, 3'600'000, -1}));
    cluster.run(Duration::seconds(3));
    ASSERT_TRUE(revoked);
    EXPECT_EQ(code_of(number), ErrorCode::access_denied);
}

TEST_F(Renewal, a_change_while_polls_are_judged_has_all_judged_again) {
    struct Holder final : PermitHolder {
        void renew_permit() override { seen = renewals->policy_version(); }
        PermitRenewals* renewals = nullptr;
        CatalogueVersion seen;
    };
    PermitRenewals renewals(cluster.client_machine->env());
    std::vector<Holder> holders(10 * Tuning{}.permits_renewed_per_turn);
    for (Holder& holder : holders) {
        holder.renewals = &renewals;
        renewals.join(holder);
    }
    renewals.followed(CatalogueVersion(5));
    while (holders.front().seen != CatalogueVersion(5)) ASSERT_TRUE(cluster.world.scheduler().step());
    renewals.followed(CatalogueVersion(6));
    cluster.run(Duration::milliseconds(10));
    for (const Holder& holder : holders) ASSERT_EQ(holder.seen, CatalogueVersion(6));
}

}  // namespace
}  // namespace quern::balancer
