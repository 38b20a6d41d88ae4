// Tests the service of a data group without the rest of a node: requests go in, answers come out.
#include "system/replica/service/queue_service.h"

#include "tests/unit/replica/one_voter.h"

namespace quern::replica {
namespace {

constexpr QueueId orders{7};
constexpr UserId alice{1};

struct Service : OneVoter {
    void SetUp() override {
        OneVoter::SetUp();
        life = live(machine.env());
        ASSERT_NE(life, nullptr);
        QueueService::Options of;
        of.self = NodeId(1);
        of.keys = &keys;
        of.traffic = &traffic;
        of.room = &room;
        of.users = &users;
        of.requests = &requests;
        of.answers = &answers;
        service = std::make_unique<QueueService>(*life, clock, of);
        life->start(*service, service.get());
        service->set_replica(*life->group);
    }
    ~Service() override { life.reset(); }

    void lead() {
        clock.own(machine.env().clock.now(), machine.env().clock.wall());
        world.run_for(Duration::seconds(3));
        ASSERT_TRUE(life->group->status().leader_ready);
        wire::Forward ensure;
        ensure.header.kind = wire::ForwardHeader::Kind::ensure_queue;
        ASSERT_EQ(ask(std::move(ensure)).error.code, ErrorCode::ok);
    }
    wire::Response ask(wire::Forward forward) {
        forward.header.group = GroupId(1);
        forward.header.queue = orders;
        forward.header.record_version = record_version;
        forward.header.authorised_at = CatalogueVersion(1);
        forward.header.principal = alice;
        if (forward.header.deadline_ms == 0) forward.header.deadline_ms = 1000;
        std::optional<wire::Response> response;
        last = service->forward(forward, policy_version, [&](const wire::Encoded& answer) {
            BufferChain body(answer.head);
            body.append(answer.attachments);
            response = *wire::decode_response(body.flatten(), static_cast<uint32_t>(answer.head.size()));
        });
        if (meanwhile) std::exchange(meanwhile, nullptr)();
        world.run_until([&] { return response.has_value(); }, Duration::seconds(30));
        return response.value_or(wire::Response{});
    }
    wire::Response ask(wire::Operation operation) {
        wire::Request request;
        request.token = token;
        request.operation = std::move(operation);
        const wire::Encoded encoded = wire::encode(request);
        BufferChain body(encoded.head);
        body.append(encoded.attachments);
        wire::Forward forward;
        forward.request = body.flatten();
        forward.header.request_head_bytes = static_cast<uint32_t>(encoded.head.size());
        return ask(std::move(forward));
    }
    wire::Response send() {
        wire::SendRequest request;
        request.entries.emplace_back();
        return ask(std::move(request));
    }
    uint64_t messages() const { return service->state().counters(orders).live(); }
    size_t receive(int64_t wait_ms, int64_t visibility_ms) {
        const wire::Response response = ask(wire::ReceiveRequest{10, wait_ms, visibility_ms});
        EXPECT_EQ(response.error.code, ErrorCode::ok) << response.error.to_string();
        const auto* received = std::get_if<wire::ReceiveResponse>(&response.body);
        return received == nullptr ? 0 : received->messages.size();
    }

    // The version that the next requests carry.
    CatalogueVersion record_version{1};
    CatalogueVersion policy_version{1};
    Token token;
    Callback<void()> meanwhile;  // called once while the next request is under way
    uint64_t last = 0;           // the number of the latest request

    ClusterKeys keys{{std::vector<uint8_t>(32, 0x42)}};
    MessageRoom room{1 << 20};
    RecentUsers users;
    UserTurns requests{machine.env(), users, 1};
    UserTurns answers{machine.env(), users, 1};
    ClusterClock clock{ClusterClock::Options{}, NodeId(1), {NodeId(1)}};
    std::unique_ptr<Life> life;
    Metrics metrics;
    Traffic traffic{metrics};
    std::unique_ptr<QueueService> service;
};

TEST_F(Service, refuses_while_it_does_not_lead) { EXPECT_EQ(send().error.code, ErrorCode::not_leader); }

TEST_F(Service, serves_what_was_sent_and_again_after_the_lease) {
    lead();
    ASSERT_EQ(send().error.code, ErrorCode::ok);
    EXPECT_EQ(receive(0, 2'000), 1u);
    EXPECT_EQ(receive(0, 2'000), 0u);
    const sim::SimTime leased = world.now();
    EXPECT_EQ(receive(20'000, 2'000), 1u) << "a tick ends the lease, as no other command comes";
    EXPECT_LE((world.now() - leased).to_milliseconds(), 2'050);
}

TEST_F(Service, refuses_too_long_a_lease_though_no_message_is_ready) {
    constexpr int64_t longest_ms = 12 * 3'600'000;
    lead();
    EXPECT_EQ(receive(0, longest_ms), 0u);
    EXPECT_EQ(ask(wire::ReceiveRequest{1, 1'000, longest_ms + 1}).error.code, ErrorCode::invalid_argument);
}

TEST_F(Service, takes_no_message_without_room) {
    lead();
    life->room_left.disk_bytes = 0;
    EXPECT_EQ(send().error.code, ErrorCode::insufficient_storage);
    EXPECT_EQ(receive(0, 2'000), 0u);
    life->room_left = {};
    EXPECT_EQ(send().error.code, ErrorCode::ok);
}

TEST_F(Service, counts_its_messages_in_the_nodes_memory) {
    lead();
    ASSERT_EQ(send().error.code, ErrorCode::ok);
    EXPECT_EQ(room.held(), 1u);
    life.reset();
    service.reset();
    EXPECT_EQ(room.held(), 0u);
}

// --- repeated requests

TEST_F(Service, a_repeated_request_gets_the_first_answer_and_adds_nothing) {
    lead();
    token = {SessionId(5), 1, 0, ClusterTime::never()};
    const wire::Response first = send();
    ASSERT_EQ(first.error.code, ErrorCode::ok);
    const wire::Response again = send();
    EXPECT_EQ(std::get<wire::SendResponse>(again.body).results.at(0).seq,
              std::get<wire::SendResponse>(first.body).results.at(0).seq);
    EXPECT_EQ(messages(), 1u);
    token.seq = 2;
    ASSERT_EQ(send().error.code, ErrorCode::ok);
    EXPECT_EQ(messages(), 2u);
}

// An answer with an index holds for all attempts.
TEST_F(Service, only_what_the_state_machine_refused_is_final) {
    lead();
    token = {SessionId(5), 1, 0, ClusterTime{1}};
    const wire::Response late = send();
    EXPECT_EQ(late.error.code, ErrorCode::deadline_exceeded);
    EXPECT_TRUE(late.index);
    meanwhile = [this] { life->group->step_down(); };
    const wire::Response elsewhere = send();
    EXPECT_EQ(elsewhere.error.code, ErrorCode::not_leader);
    EXPECT_FALSE(elsewhere.index);
}

// --- leadership and permissions

TEST_F(Service, a_leader_that_was_deposed_unawares_answers_no_reads) {
    lead();
    EXPECT_EQ(ask(wire::QueueStatusRequest{}).error.code, ErrorCode::ok);
    for (const wire::Operation& read :
         {wire::Operation(wire::QueueStatusRequest{}), wire::Operation(wire::PeekRequest{MessageSeq{}, 1}),
          wire::Operation(wire::DeleteRequest{{wire::ReceiptBytes{}}})}) {
        ASSERT_TRUE(world.run_until([&] { return life->group->status().leader_ready; }, Duration::seconds(20)));
        meanwhile = [this] { life->group->step_down(); };
        EXPECT_EQ(ask(read).error.code, ErrorCode::not_leader);
    }
}

TEST_F(Service, a_request_is_judged_by_the_catalogue_that_it_saw) {
    lead();
    const LogIndex before = service->index();
    record_version = CatalogueVersion(2);
    EXPECT_EQ(send().error.code, ErrorCode::needs_attributes) << "the queue's record is older here";
    record_version = CatalogueVersion(0);
    EXPECT_EQ(send().error.code, ErrorCode::stale_catalogue) << "it is newer here";
    record_version = CatalogueVersion(1);
    policy_version = CatalogueVersion(2);
    EXPECT_EQ(send().error.code, ErrorCode::stale_catalogue) << "a permission was taken away since";
    EXPECT_EQ(service->index(), before) << "the log was spared";
}

// --- receives

TEST_F(Service, a_receive_that_was_withdrawn_takes_nothing) {
    lead();
    meanwhile = [this] {
        world.run_for(Duration::milliseconds(100));
        EXPECT_EQ(service->polls().parked(), 1u);
        service->cancel(last);
        EXPECT_EQ(service->polls().parked(), 0u);
    };
    EXPECT_EQ(ask(wire::ReceiveRequest{1, 20'000, 2'000}).group, GroupId{}) << "it was answered";
    ASSERT_EQ(send().error.code, ErrorCode::ok);
    EXPECT_EQ(receive(0, 2'000), 1u);
}

TEST_F(Service, a_receipt_deletes_its_message_and_a_false_one_nothing) {
    lead();
    ASSERT_EQ(send().error.code, ErrorCode::ok);
    const wire::Response received = ask(wire::ReceiveRequest{1, 0, 2'000});
    const wire::ReceiptBytes receipt = std::get<wire::ReceiveResponse>(received.body).messages.at(0).receipt;
    const wire::Response deleted = ask(wire::DeleteRequest{{wire::ReceiptBytes{}, receipt}});
    EXPECT_EQ(std::get<wire::DeleteResponse>(deleted.body).results,
              (std::vector<ErrorCode>{ErrorCode::receipt_invalid, ErrorCode::ok}));
    EXPECT_EQ(messages(), 0u);
}

}  // namespace
}  // namespace quern::replica
