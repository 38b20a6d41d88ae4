// Tests sends to a full queue. Senders may go on for long, so a refusal must not cost a log entry.
#include "system/client/client.h"
#include "system/metadata/validate.h"
#include "tests/unit/node/leader_fixture.h"

namespace quern::sim {
namespace {

struct FullQueue : LeaderFixture {
    void SetUp() override {
        LeaderFixture::SetUp();
        queue::Attributes small;
        small.queue_messages_max = 1;
        const auto set = client.call("orders", wire::SetAttributesRequest{small, metadata::attribute_mask_all()});
        ASSERT_TRUE(set && set->error.code == ErrorCode::ok);
        send({}, true);
        ASSERT_EQ(results(), (std::vector{ErrorCode::ok}));
    }
    void send(const Token& token, bool first_attempt) {
        const std::string body(1000, 'x');
        wire::Forward forward =
            forward_of(wire::SendRequest{{{as_bytes(body), 1000, -1}}}, token, UserId(1), first_attempt);
        ask(1, forward);
        world.run_for(Duration::seconds(1));
    }
    std::vector<ErrorCode> results() const {
        std::vector<ErrorCode> errors;
        const auto* sent = std::get_if<wire::SendResponse>(&last_answer.body);
        if (sent == nullptr) return errors;
        for (const queue::SendResult& result : sent->results) errors.push_back(result.error);
        return errors;
    }
    Token next_token() { return {SessionId(5), ++tokens, 0, ClusterTime::never()}; }
    LogIndex last() { return leader().groups().at(group)->status().last; }

    uint64_t tokens = 0;
};

TEST_F(FullQueue, refuses_the_first_attempt_without_a_log_entry) {
    const LogIndex before = last();
    for (int i = 0; i < 5; ++i) {
        send(next_token(), true);
        EXPECT_EQ(results(), (std::vector{ErrorCode::queue_full}));
        EXPECT_FALSE(last_answer.index);
        send({}, false);  // without a token each attempt counts for itself
        EXPECT_EQ(results(), (std::vector{ErrorCode::queue_full}));
    }
    EXPECT_EQ(last(), before);
}

// The earlier attempt may still be applied, and only the log can tell.
TEST_F(FullQueue, refuses_a_repetition_in_the_log) {
    const LogIndex before = last();
    send(next_token(), false);
    EXPECT_EQ(results(), (std::vector{ErrorCode::queue_full}));
    EXPECT_TRUE(last_answer.index);
    EXPECT_GT(last(), before);
}

DiskOptions slow_disk() {
    DiskOptions disk;
    disk.sync.least = Duration::milliseconds(40);
    return disk;
}

struct FullQueueOnSlowDisks : ClusterFixture {
    FullQueueOnSlowDisks() : ClusterFixture({.data_groups = 1, .disk = slow_disk()}) {}
};

TEST_F(FullQueueOnSlowDisks, has_room_when_retention_ends_though_no_entry_has_said_so_yet) {
    queue::Attributes small;
    small.queue_messages_max = 1;
    small.retention_ms = 60'000;
    const auto set = client.call("orders", wire::SetAttributesRequest{small, metadata::attribute_mask_all()});
    ASSERT_TRUE(set && set->error.code == ErrorCode::ok);
    world.run_for(Duration::seconds(1));
    client::Client sender(client.machine().env(),
                          {.endpoints = cluster.client_endpoints(), .key_id = admin_key_id, .secret = admin_secret});
    for (int round = 0; round < 3; ++round) {
        std::optional<bool> taken;
        sender.send("orders", client::OutgoingMessage::of(Buffer::copy_of("x")),
                    [&](const auto& sent) { taken = sent.has_value(); });
        ASSERT_TRUE(world.run_until([&] { return taken.has_value(); }, Duration::seconds(5)));
        EXPECT_TRUE(*taken) << round;
        world.run_for(Duration::milliseconds(59'980));  // the send took 40 ms, so the tick is being written then
    }
}

}  // namespace
}  // namespace quern::sim
