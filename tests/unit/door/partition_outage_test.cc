// The SQS attributes for partitions, and what an SDK's calls do while a partition has no majority.
#include <set>

#include "tests/unit/door/door_site.h"

namespace quern::sim {
namespace {

struct DoorPartitions : testing::Test, DoorSite {
    DoorPartitions() : DoorSite({.balancers = 0, .data_groups = 3}) {}
    void SetUp() override {
        const SqsAnswer created =
            sqs.call("CreateQueue", R"("QueueName":"q","Attributes":{"QuernPartitions":"4","QuernMinPartitions":"3"})");
        ASSERT_EQ(created.status, 200) << created.body;
        ASSERT_TRUE(until([this] { return record().parts.all.size() == 3; }));
        world.run_for(Duration::seconds(1));
    }
    const metadata::QueueRecord& record() {
        return *catalogue().find_queue(metadata::QueueName{metadata::default_account, "q"});
    }
    void cut(const std::set<GroupId>& groups) {
        for (Machine* one : cluster.storage_machines()) one->fault_points().set_cut_groups(groups);
    }
    // Each attempt has a connection of its own. Returns the messages' ids.
    std::vector<std::string> send_many(const std::string& name, int attempt, uint32_t gateway = 1) {
        std::vector<std::string> ids;
        for (int i = 0; i < 12; ++i) {
            SqsClient client(*this, gateway);
            client.set_invocation(name + std::to_string(i), attempt);
            const SqsAnswer answer = client.send("x");
            EXPECT_EQ(answer.status, 200) << answer.body;
            ids.push_back(answer.field("MessageId"));
        }
        return ids;
    }
    SqsAnswer attributes() { return sqs.call("GetQueueAttributes", R"("AttributeNames":["All"])"); }
    void expect_sends_to_avoid(size_t partition) {
        cut({catalogue().find_queue(record().parts.all.at(partition).id)->group});
        const SimTime start = world.now();
        const std::vector<std::string> ids = send_many("a", 1);
        EXPECT_LT(world.now() - start, Duration::seconds(4));
        for (int i = 0; i < 12; ++i) EXPECT_EQ(sqs.call("ReceiveMessage").field("Body"), "x");
        cut({});
        EXPECT_EQ(send_many("a", 2, 3), ids);
        const SqsAnswer counts = attributes();
        EXPECT_EQ(std::stoi(counts.field("ApproximateNumberOfMessages")) +
                      std::stoi(counts.field("ApproximateNumberOfMessagesNotVisible")),
                  12);
    }

    void expect_record_without(size_t partition) {
        cut({catalogue().find_queue(record().parts.all.at(partition).id)->group});
        world.run_for(Duration::seconds(5));
        EXPECT_TRUE(sqs.call("GetQueueUrl", R"("QueueName":"q")").field("QueueUrl").ends_with("/q"));
        EXPECT_TRUE(
            sqs.call("GetQueueAttributes", R"("AttributeNames":["QueueArn"])").field("QueueArn").ends_with(":q"));
        SqsClient other(*this, 2);
        // The catalogue takes these changes, even if the group cannot confirm them.
        other.call("TagQueue", R"("Tags":{"team":"a"})");
        EXPECT_EQ(sqs.call("ListQueueTags").field("team"), "a");
        other.call("SetQueueAttributes", R"("Attributes":{"DelaySeconds":"7"})");
        EXPECT_EQ(sqs.call("GetQueueAttributes", R"("AttributeNames":["DelaySeconds"])").field("DelaySeconds"), "7");
        EXPECT_EQ(attributes().status, 503) << "counts would be too low";
        EXPECT_EQ(sqs.call("GetQueueAttributes", R"("AttributeNames":["ApproximateNumberOfMessagesDelayed"])").status,
                  503);
    }

    SqsClient sqs{*this};
};

TEST_F(DoorPartitions, the_attributes_read_back_and_wrong_ones_are_refused) {
    EXPECT_EQ(attributes().field("QuernPartitions"), "4");
    EXPECT_EQ(attributes().field("QuernMinPartitions"), "3");
    const auto set = [this](const std::string& value) {
        return sqs.call("SetQueueAttributes", R"("Attributes":{"QuernMinPartitions":")" + value + "\"}");
    };
    for (const char* wrong : {"0", "65", "259", "many"}) EXPECT_TRUE(set(wrong).says("between 1 and 64")) << wrong;
    EXPECT_TRUE(set("5").says("cannot exceed")) << set("5").body;
    EXPECT_EQ(set("1").status, 200);
    EXPECT_FALSE(attributes().says("QuernMinPartitions"));
    const std::string fifo = R"("QueueName":"q.fifo","Attributes":{"FifoQueue":"true","QuernMinPartitions":"2"})";
    EXPECT_TRUE(sqs.call("CreateQueue", fifo).says("only for a standard queue"));
}

TEST_F(DoorPartitions, first_attempts_avoid_a_further_partition) { expect_sends_to_avoid(2); }

TEST_F(DoorPartitions, first_attempts_avoid_a_partition_after_the_queue_was_changed) {
    send_many("before", 1);
    ASSERT_EQ(sqs.call("PurgeQueue").status, 200);
    ASSERT_EQ(SqsClient(*this, 2).call("TagQueue", R"("Tags":{"team":"a"})").status, 200);
    world.run_for(Duration::seconds(1));
    const GroupId group = catalogue().find_queue(record().parts.all.at(2).id)->group;
    cut({group});
    // An idle leader notices its loss only when it gets a request.
    SqsClient(*this, 2).call("GetQueueAttributes", R"("AttributeNames":["All"])");
    ASSERT_EQ(cluster.leader_of(group), nullptr);
    expect_sends_to_avoid(2);
}

TEST_F(DoorPartitions, first_attempts_avoid_the_first_partition) { expect_sends_to_avoid(0); }

TEST_F(DoorPartitions, the_record_can_be_read_without_a_further_partition) { expect_record_without(2); }

TEST_F(DoorPartitions, the_record_can_be_read_without_the_first_partition) { expect_record_without(0); }

TEST_F(DoorPartitions, first_attempts_avoid_a_partition_without_a_minimum_too) {
    ASSERT_EQ(sqs.call("SetQueueAttributes", R"("Attributes":{"QuernMinPartitions":"1"})").status, 200);
    expect_sends_to_avoid(1);
}

TEST_F(DoorPartitions, first_attempts_avoid_the_first_partition_without_a_minimum_too) {
    ASSERT_EQ(sqs.call("SetQueueAttributes", R"("Attributes":{"QuernMinPartitions":"1"})").status, 200);
    expect_sends_to_avoid(0);
}

TEST_F(DoorPartitions, an_idle_receive_ends_at_its_wait_time_and_a_retry_is_served_at_once) {
    for (const size_t partition : {0U, 2U}) {
        const QueueId failed = record().parts.all.at(partition).id;
        cut({catalogue().find_queue(failed)->group});
        EXPECT_EQ(sqs.call("ReceiveMessage").status, 200);
        for (const int attempt : {1, 2}) {
            sqs.set_invocation(fmt::format("idle{}{}", partition, attempt), attempt);
            const SimTime start = world.now();
            const SqsAnswer empty = sqs.call("ReceiveMessage", R"("WaitTimeSeconds":3)");
            EXPECT_EQ(empty.body, "{}");
            EXPECT_NE(empty.head.find(fmt::format("X-Quern-Skipped-Partitions: {}\r\n", failed.value)),
                      std::string::npos);
            EXPECT_EQ((world.now() - start).to_milliseconds() / 100, 30);
        }
        ASSERT_EQ(SqsClient(*this).send("x").status, 200);
        sqs.set_invocation(fmt::format("retry{}", partition), 2);
        const SimTime start = world.now();
        EXPECT_EQ(sqs.call("ReceiveMessage", R"("VisibilityTimeout":3600)").field("Body"), "x");
        EXPECT_LT(world.now() - start, Duration::milliseconds(100));
        sqs.headers.clear();
        cut({});
        ASSERT_TRUE(settle());
    }
}

TEST_F(DoorPartitions, a_receive_in_doubt_leaves_its_partition_and_its_leases_expire) {
    const size_t count = send_many("a", 1).size();
    // Node 1's balancer is not cut off, so it passes a receive to a leader that cannot commit it.
    const GroupId group = catalogue().find_queue(record().parts.all.at(1).id)->group;
    for (const uint32_t node : {2U, 3U}) machine(node).fault_points().set_cut_groups({group});
    const SimTime start = world.now();
    std::set<std::string> ids;
    const auto receive_all = [&] {
        for (size_t i = 0; i < count; ++i) {
            const SqsAnswer answer = sqs.call("ReceiveMessage", R"("VisibilityTimeout":20)");
            ASSERT_EQ(answer.status, 200) << answer.body;
            if (!answer.says("Messages")) continue;
            ids.insert(answer.field("MessageId"));
            sqs.call("DeleteMessage", R"("ReceiptHandle":")" + answer.field("ReceiptHandle") + '"');
        }
    };
    receive_all();
    EXPECT_LT(world.now() - start, Duration::seconds(5));
    EXPECT_LT(ids.size(), count);
    cut({});
    world.run_for(Duration::seconds(30));
    receive_all();
    EXPECT_EQ(ids.size(), count);
}

TEST_F(DoorPartitions, a_receive_fails_if_no_partition_has_a_leader) {
    std::set<GroupId> groups;
    for (const metadata::Parts::Part& part : record().parts.all) groups.insert(catalogue().find_queue(part.id)->group);
    cut(groups);
    const SqsAnswer answer = sqs.call("ReceiveMessage");
    EXPECT_EQ(answer.status, 503) << answer.body;
}

TEST_F(DoorPartitions, a_retry_waits_for_the_partition_that_may_have_its_message) {
    const std::vector<std::string> ids = send_many("a", 1);
    cut({catalogue().find_queue(record().parts.all.at(1).id)->group});
    int unknown = 0;
    for (size_t i = 0; i < 4; ++i) {
        SqsClient client(*this, 2);
        client.set_invocation("a" + std::to_string(i), 2);
        const SqsAnswer answer = client.send("x");
        unknown += answer.status == 500 ? 1 : 0;
        EXPECT_TRUE(answer.status == 500 || answer.field("MessageId") == ids[i]) << answer.body;
    }
    EXPECT_GT(unknown, 0);
    cut({});
    EXPECT_EQ(send_many("a", 3), ids);
}

}  // namespace
}  // namespace quern::sim
