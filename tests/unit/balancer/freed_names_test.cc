#include "system/balancer/freed_names.h"

#include <gtest/gtest.h>

#include "system/base/tuning.h"
#include "tests/unit/balancer/fake_cluster.h"

namespace quern::balancer {
namespace {

class FreedNamesTest : public testing::Test {
protected:
    void pass(int64_t ms) {
        cluster.run(Duration::milliseconds(ms));
        cluster.now = cluster.now.plus_ms(ms);
    }
    void begin_deletion(const metadata::QueueRecord& queue) { cluster.change(metadata::DeleteQueue{queue.name}); }
    metadata::QueueRecord end_deletion_and_create(const metadata::QueueRecord& queue) {
        cluster.change(metadata::ForgetQueue{queue.id});
        cluster.known.erase(queue.id);
        cluster.floor = cluster.catalogue.version();
        return cluster.create(queue.name.name);
    }
    // Returns the answer to a repeated send by name.
    ErrorCode ask_again(ClusterTime begun) {
        wire::Request again = on_queue("new", send_of("hello"));
        again.begun = begun;
        return admin->code(again);
    }
    // Asks with the id of a queue that was just made anew, and with the name of another. Returns how often the balancer
    // then reads the other's record.
    size_t reads_caused_for_another_queue(wire::Operation operation) {
        const metadata::QueueRecord gone = cluster.create("gone");
        cluster.create("other");
        pass(600);
        EXPECT_EQ(admin->code(on_queue("gone", send_of("hello"))), ErrorCode::ok);
        EXPECT_EQ(admin->code(on_queue("other", send_of("hello"))), ErrorCode::ok);
        const size_t before = cluster.count_queries<wire::FindQueue>();

        begin_deletion(gone);
        end_deletion_and_create(gone);
        wire::Request request = on_queue(gone.id, std::move(operation));
        request.queue_name = "other";
        EXPECT_EQ(admin->code(request), ErrorCode::queue_does_not_exist);
        EXPECT_EQ(admin->code(on_queue("other", send_of("hello"))), ErrorCode::ok);
        return cluster.count_queries<wire::FindQueue>() - before;
    }

    FakeCluster cluster;
    decltype(cluster.admin()) admin = cluster.admin();
};

// For example, a connection was lost within a second after the queue was created.
TEST_F(FreedNamesTest, a_repetition_is_done_in_a_new_queue_whose_name_had_none_before) {
    pass(5'000);
    const metadata::QueueRecord made = cluster.create("new");
    EXPECT_EQ(ask_again(made.created.plus_ms(10)), ErrorCode::ok);

    begin_deletion(made);
    const metadata::QueueRecord anew = end_deletion_and_create(made);
    EXPECT_EQ(ask_again(anew.created.plus_ms(999)), ErrorCode::queue_does_not_exist);
    EXPECT_EQ(ask_again(anew.created.plus_ms(1'000)), ErrorCode::ok);
}

// Seed 11540: a first attempt came after its repetition, and went on to a queue that was made since.
TEST_F(FreedNamesTest, a_first_attempt_is_referred_to_the_id_of_a_queue_that_may_have_been_made_since) {
    pass(5'000);
    const metadata::QueueRecord made = cluster.create("new");
    pass(1'000);
    wire::Request first = on_queue("new", send_of("hello"));
    first.first_attempt = true;
    first.begun = made.created.plus_ms(10);
    EXPECT_EQ(admin->code(first), ErrorCode::ok);

    begin_deletion(made);
    const metadata::QueueRecord anew = end_deletion_and_create(made);
    const Result<wire::Response> referral = admin->ask(first);
    ASSERT_TRUE(referral);
    EXPECT_EQ(referral->error.code, ErrorCode::stale_catalogue);
    EXPECT_EQ(referral->error.outcome, Outcome::not_applied);
    EXPECT_EQ(referral->queue, anew.id);

    pass(1'000);
    first.begun = anew.created.plus_ms(999);
    EXPECT_EQ(admin->code(first), ErrorCode::stale_catalogue);
    first.begun = anew.created.plus_ms(1'000);
    EXPECT_EQ(admin->code(first), ErrorCode::ok);
}

TEST_F(FreedNamesTest, nobody_is_referred_to_an_id_that_its_group_has_called_gone) {
    pass(5'000);
    const metadata::QueueRecord first = cluster.create("new");
    begin_deletion(first);
    const metadata::QueueRecord second = end_deletion_and_create(first);
    wire::Request request = on_queue("new", send_of("hello"));
    request.first_attempt = true;
    request.begun = second.created;
    pass(600);  // the balancer follows the catalogue up to this queue, and keeps its record
    ASSERT_EQ(admin->ask(request)->queue, second.id);

    begin_deletion(second);
    const metadata::QueueRecord third = end_deletion_and_create(second);
    for (auto& [id, node] : cluster.nodes) {
        node->on_forward = [](const Forwarded&) { return std::optional(refusal(ErrorCode::queue_does_not_exist)); };
    }
    request.queue = second.id;
    ASSERT_EQ(admin->code(request), ErrorCode::queue_does_not_exist);
    request.queue = {};
    EXPECT_EQ(admin->ask(request)->queue, third.id);
}

TEST_F(FreedNamesTest, a_send_with_an_old_id_and_the_name_of_another_queue_leaves_that_queue_cached) {
    EXPECT_EQ(reads_caused_for_another_queue(send_of("hello")), 0u);
}

TEST_F(FreedNamesTest, a_deletion_with_an_old_id_and_the_name_of_another_queue_leaves_that_queue_cached) {
    EXPECT_EQ(reads_caused_for_another_queue(wire::DeleteQueueRequest{}), 0u);
}

// In a new cluster the first thing that users do is to create a queue and use it.
TEST_F(FreedNamesTest, a_balancer_that_has_just_begun_knows_when_a_name_was_last_freed) {
    const metadata::QueueRecord made = cluster.create("new");
    EXPECT_EQ(ask_again(made.created.plus_ms(10)), ErrorCode::ok);
}

TEST(FreedNames, a_balancer_that_begins_is_told_which_names_were_freed_lately) {
    FakeCluster cluster;
    for (const char* name : {"other", "again"}) {
        const metadata::QueueRecord old = cluster.create(name);
        cluster.change(metadata::DeleteQueue{old.name});
        cluster.change(metadata::ForgetQueue{old.id});
    }
    const metadata::QueueRecord made = cluster.create("new");
    cluster.create("again");
    const auto admin = cluster.admin();
    wire::Request again = on_queue("new", send_of("hello"));
    again.begun = made.created.plus_ms(10);
    EXPECT_EQ(admin->code(again), ErrorCode::ok);
    again.queue_name = "again";
    EXPECT_EQ(admin->code(again), ErrorCode::queue_does_not_exist);
}

// Seed 37 of the simulator: a new balancer took an old deletion for a recent one.
TEST(FreedNames, a_balancer_that_begins_is_told_when_the_last_one_was) {
    FakeCluster cluster;
    const metadata::QueueRecord old = cluster.create("again");
    cluster.change(metadata::DeleteQueue{old.name});
    cluster.change(metadata::ForgetQueue{old.id});
    cluster.now = cluster.now.plus_ms(10'000);
    const metadata::QueueRecord anew = cluster.create("again");
    const auto admin = cluster.admin();
    wire::Request again = on_queue("again", send_of("hello"));
    again.begun = anew.created.plus_ms(10);
    EXPECT_EQ(admin->code(again), ErrorCode::ok);
    again.begun = old.created;
    EXPECT_EQ(admin->code(again), ErrorCode::queue_does_not_exist);
}

// Another balancer and the old queue's group may not have learned of the deletion yet.
TEST_F(FreedNamesTest, a_queue_that_is_being_deleted_may_be_reached_by_its_name_for_a_while) {
    pass(5'000);
    const metadata::QueueRecord made = cluster.create("new");
    pass(5'000);
    begin_deletion(made);
    pass(1'900);
    const metadata::QueueRecord anew = end_deletion_and_create(made);
    EXPECT_EQ(ask_again(anew.created.plus_ms(-10)), ErrorCode::queue_does_not_exist);
}

TEST(FreedNames, what_was_before_the_last_deletion_is_not_known) {
    const metadata::QueueName name{"account", "name"};
    FreedNames names(usual_tuning.freed_names_max);
    EXPECT_TRUE(names.since(name, ClusterTime{1'000}));
    // No name was ever freed. A client that never heard the cluster's time asks for time 0 (seed 899).
    names.begin(ClusterTime{});
    EXPECT_FALSE(names.since(name, ClusterTime{-3'999}));
    names.begin(ClusterTime{500});
    EXPECT_TRUE(names.since(name, ClusterTime{500}));
    EXPECT_FALSE(names.since(name, ClusterTime{501}));
}

}  // namespace
}  // namespace quern::balancer
