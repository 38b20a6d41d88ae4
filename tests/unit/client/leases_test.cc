#include "system/client/leases.h"

#include <gtest/gtest.h>

#include "tests/unit/client/fake_balancer.h"

namespace quern::client {
namespace {

// A message is leased twice, and the extensions of both leases are under way. Nobody answers but the test.
struct LeasedTwice : testing::Test {
    static constexpr int64_t lease_ms = 1'000;
    ClientWorld w;
    FakeBalancer balancer{w.b1, [](FakeBalancer&, const FakeBalancer::Seen&) {}};
    Client client{w.host.env(), w.options()};
    size_t lost = 0;
    Leases leases{client, "q", true, [this](queue::MessageId, ErrorCode) { ++lost; }};

    void SetUp() override {
        Answer<std::vector<ErrorCode>> first;  // makes the connection, which brings the time
        client.change_visibility("q", {{{}, 1}}, first.callback());
        ASSERT_TRUE(w.wait([&] { return balancer.seen.size() == 1; }));
        answer(0, {ErrorCode::ok});
        ASSERT_TRUE(first.done());
        for (const uint8_t count : {uint8_t{1}, uint8_t{2}}) {
            leases.hold({delivery(7, count)});
            ASSERT_TRUE(w.wait([&] { return balancer.seen.size() == count + 1u; }));
        }
    }
    wire::ReceivedMessage delivery(uint64_t seq, uint8_t count) {
        wire::ReceivedMessage message;
        message.seq = MessageSeq(seq);
        message.receipt[0] = count;
        message.receive_count = count;
        message.leased_until = client.cluster_time().plus_ms(lease_ms);
        return message;
    }
    void answer(size_t request, std::vector<ErrorCode> results) {
        balancer.time = {1'000'000 + w.world.now().ns / 1'000'000};
        balancer.answer_body(balancer.seen.at(request), wire::ChangeVisibilityResponse{std::move(results)});
        w.world.run_for(Duration::milliseconds(10));
    }
};

TEST_F(LeasedTwice, the_refusal_of_the_old_receipt_does_not_end_the_new_lease) {
    answer(1, {ErrorCode::receipt_stale});
    answer(2, {ErrorCode::ok});
    w.world.run_for(Duration::milliseconds(lease_ms * 3 / 4));
    EXPECT_EQ(lost, 0u);
}

TEST_F(LeasedTwice, the_extension_of_the_old_lease_does_not_extend_the_new_one) {
    answer(1, {ErrorCode::ok});
    w.world.run_for(Duration::milliseconds(lease_ms * 3 / 4));
    EXPECT_EQ(lost, 1u);
}

TEST_F(LeasedTwice, the_same_number_in_another_part_has_a_lease_and_a_request_of_its_own) {
    wire::ReceivedMessage other = delivery(8, 1);
    other.receipt[8] = 5;  // the id of its part
    leases.hold({delivery(8, 1), other});
    ASSERT_TRUE(w.wait([&] { return balancer.seen.size() == 5; }));
    EXPECT_EQ(leases.release({{}, MessageSeq(8)}), delivery(8, 1).receipt);
    EXPECT_TRUE(leases.holds(id_of(other)));
}

TEST_F(LeasedTwice, the_other_leases_of_the_same_request_are_extended) {
    leases.release({{}, MessageSeq(7)});
    leases.hold({delivery(8, 1), delivery(9, 1)});
    ASSERT_TRUE(w.wait([&] { return balancer.seen.size() == 4; }));
    wire::ReceivedMessage again = delivery(8, 2);
    again.leased_until = client.cluster_time().plus_ms(lease_ms / 10);
    leases.hold({again});
    ASSERT_TRUE(w.wait([&] { return balancer.seen.size() == 5; }));
    answer(3, {ErrorCode::receipt_stale, ErrorCode::ok});
    w.world.run_for(Duration::milliseconds(lease_ms * 3 / 4));
    EXPECT_TRUE(leases.holds({{}, MessageSeq(9)}));
}

}  // namespace
}  // namespace quern::client
