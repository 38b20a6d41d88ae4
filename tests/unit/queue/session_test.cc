// Tests client tokens (scenarios S76, S102, S108; Q10, Q13).
#include "tests/unit/queue/group_fixture.h"

namespace quern::queue::test {
namespace {

constexpr int64_t far = 60'000;

Token token(const GroupFixture& f, uint64_t seq, uint64_t acked_below = 0) {
    return {SessionId{77}, seq, acked_below, ClusterTime{f.now + far}};
}

const Error& error_in(const Reply& reply) { return std::get<Error>(reply.result); }

TEST_AT_EACH_LEVEL(Token, repeated_send_stores_once_and_gives_the_first_reply) {
    GroupFixture f(level);
    const Token t = token(f, 1);
    EXPECT_EQ(f.send(10, -1, t).seq.value, 1u);
    EXPECT_EQ(f.send(10, -1, t).seq.value, 1u);
    EXPECT_EQ(f.counters().sent, 1u);
    EXPECT_EQ(f.send(10, -1, token(f, 2)).seq.value, 2u);
}

TEST_AT_EACH_LEVEL(Token, repeated_receive_gives_what_is_still_leased_under_the_same_epoch) {
    GroupFixture f(level);
    f.send_many(4);
    const Token t = token(f, 1);
    const auto first = std::get<ReceiveReply>(f.receive_reply(4, 1000, t).result).deliveries;
    ASSERT_EQ(first.size(), 4u);
    f.remove(f.receipt(first[0]));
    f.change(f.receipt(first[1]), 0);
    f.change(f.receipt(first[2]), 5000);
    const Reply again = f.receive_reply(4, 1000, t);
    EXPECT_TRUE(again.repeated);
    const auto& still = std::get<ReceiveReply>(again.result).deliveries;
    EXPECT_EQ(seqs(still), (std::vector<uint64_t>{3, 4}));
    EXPECT_EQ(still[0].epoch, first[2].epoch);
    EXPECT_EQ(still[0].leased_until.ms, f.now + 5000);
    EXPECT_EQ(f.counters().received, 4u);
    f.receive(1, 3000);  // leases message 2 again, with a new epoch
    f.now += 1000;       // the lease of message 4 has ended
    EXPECT_EQ(seqs(std::get<ReceiveReply>(f.receive_reply(4, 1000, t).result).deliveries), (std::vector<uint64_t>{3}));
}

TEST_AT_EACH_LEVEL(Token, repeated_delete_and_change_and_purge_take_effect_once) {
    GroupFixture f(level);
    f.send_many(3);
    const auto d = f.receive(2, 1000);
    const Delete one{{f.receipt(d[0])}};
    EXPECT_FALSE(f.apply(orders, one, token(f, 1)).repeated);
    EXPECT_TRUE(f.apply(orders, one, token(f, 1)).repeated);
    const ChangeVisibility change{{{f.receipt(d[1]), 9000}}};
    const Reply changed = f.apply(orders, change, token(f, 2));
    f.now += 500;
    Token kept = token(f, 2);
    const Reply again = f.apply(orders, change, kept);
    EXPECT_EQ(std::get<ChangeVisibilityReply>(again.result).results,
              std::get<ChangeVisibilityReply>(changed.result).results);
    EXPECT_EQ(f.group.next_deadline().ms, f.now + 8500);
    EXPECT_EQ(std::get<PurgeReply>(f.apply(orders, Purge{}, token(f, 3)).result).purged, 2u);
    f.send();
    EXPECT_EQ(std::get<PurgeReply>(f.apply(orders, Purge{}, token(f, 3)).result).purged, 2u);
    EXPECT_EQ(f.counters().ready, 1u);
}

TEST_AT_EACH_LEVEL(Token, a_refusal_is_a_result_too) {
    Attributes a;
    a.leased_messages_max = 1;
    GroupFixture f(level, a);
    f.send_many(2);
    const Delivery d = f.receive().at(0);
    const Token t = token(f, 1);
    EXPECT_EQ(error_of(f.receive_reply(1, -1, t)), ErrorCode::over_limit);
    f.remove(f.receipt(d));
    const Reply again = f.receive_reply(1, -1, t);
    EXPECT_TRUE(again.repeated);
    EXPECT_EQ(error_of(again), ErrorCode::over_limit);
    EXPECT_EQ(error_in(again).limit, 1);
    EXPECT_EQ(error_in(again).detail, "too many leased messages");
}

TEST_AT_EACH_LEVEL(Token, of_a_receive_that_found_nothing_may_ask_again) {
    GroupFixture f(level);
    const Token t = token(f, 1);
    EXPECT_TRUE(std::get<ReceiveReply>(f.receive_reply(1, -1, t).result).deliveries.empty());
    f.send();
    const Reply reply = f.receive_reply(1, -1, t);
    EXPECT_FALSE(reply.repeated);
    EXPECT_EQ(std::get<ReceiveReply>(reply.result).deliveries.size(), 1u);
}

TEST_AT_EACH_LEVEL(Token, routing_errors_are_not_results) {
    GroupFixture f(level);
    f.send();
    f.version = f.version.next();
    const Token t = token(f, 1);
    EXPECT_EQ(error_of(f.receive_reply(1, -1, t)), ErrorCode::needs_attributes);
    f.ensure(orders, {});
    f.version = f.version.prev();
    EXPECT_EQ(error_of(f.receive_reply(1, -1, t)), ErrorCode::stale_catalogue);
    f.version = f.version.next();
    const Reply reply = f.receive_reply(1, -1, t);
    EXPECT_FALSE(reply.repeated);
    EXPECT_EQ(std::get<ReceiveReply>(reply.result).deliveries.size(), 1u);
}

TEST_AT_EACH_LEVEL(Token, applied_after_its_expiry_is_refused_unless_its_result_is_known) {
    GroupFixture f(level);
    const Token in_time = token(f, 1);
    const Token late = token(f, 2);
    f.now += far;
    EXPECT_EQ(f.send(10, -1, in_time).seq.value, 1u);  // at its last millisecond
    f.now += 1;
    EXPECT_EQ(f.send(10, -1, in_time).seq.value, 1u);
    const Reply refused = f.receive_reply(1, -1, late);
    EXPECT_EQ(error_of(refused), ErrorCode::deadline_exceeded);
    EXPECT_EQ(error_in(refused).outcome, Outcome::not_applied);
    EXPECT_EQ(f.counters().sent, 1u);
}

TEST_AT_EACH_LEVEL(Token, below_acknowledged_ones_is_expired_with_outcome_unknown) {
    GroupFixture f(level);
    f.send(10, -1, token(f, 1));
    f.send(10, -1, token(f, 2, 2));
    const Reply again = f.receive_reply(1, -1, token(f, 1));
    EXPECT_EQ(error_of(again), ErrorCode::session_expired);
    EXPECT_EQ(error_in(again).outcome, Outcome::unknown);
    EXPECT_EQ(f.send(10, -1, token(f, 2)).seq.value, 2u);
}

TEST_AT_EACH_LEVEL(Token, out_of_order_within_the_window_is_fine) {
    GroupFixture f(level);
    EXPECT_EQ(f.send(10, -1, token(f, 9)).seq.value, 1u);
    EXPECT_EQ(f.send(10, -1, token(f, 3)).seq.value, 2u);
    EXPECT_EQ(f.send(10, -1, token(f, 9)).seq.value, 1u);
    EXPECT_EQ(f.send(10, -1, token(f, 3)).seq.value, 2u);
}

TEST_AT_EACH_LEVEL(Token, window_forgets_the_lowest_and_never_applies_them_again) {
    GroupFixture f(level);
    for (uint64_t i = 1; i <= limits::session_inflight_max; ++i) f.send(1, -1, token(f, i));
    EXPECT_EQ(f.send(1, -1, token(f, 1)).seq.value, 1u);
    f.send(1, -1, token(f, limits::session_inflight_max + 1));
    EXPECT_EQ(error_of(f.receive_reply(1, -1, token(f, 1))), ErrorCode::session_expired);
    EXPECT_EQ(f.send(1, -1, token(f, 2)).seq.value, 2u);
}

TEST_AT_EACH_LEVEL(Token, used_for_another_request_is_refused) {
    GroupFixture f(level);
    f.send(10, -1, token(f, 1));
    EXPECT_EQ(error_of(f.receive_reply(1, -1, token(f, 1))), ErrorCode::invalid_argument);
    f.ensure(QueueId{8}, {});
    const Send same{{SendEntry{f.content(10), 10, -1}}};
    const Reply reply = f.apply(QueueId{8}, same, token(f, 1));
    EXPECT_EQ(error_of(reply), ErrorCode::invalid_argument);
    // Another incarnation may have the queue's name since the request was first applied.
    EXPECT_EQ(std::get<Error>(reply.result).outcome, Outcome::unknown);
}

// The leader would read results from such a reply that are not there.
TEST_AT_EACH_LEVEL(Token, used_for_another_number_of_entries_is_refused) {
    GroupFixture f(level);
    f.send_many(3);
    const auto d = f.receive(3);
    f.apply(orders, Delete{{f.receipt(d[0])}}, token(f, 1));
    const Delete more{{f.receipt(d[0]), f.receipt(d[1]), f.receipt(d[2])}};
    const Reply reply = f.apply(orders, more, token(f, 1));
    EXPECT_EQ(error_of(reply), ErrorCode::invalid_argument);
    EXPECT_EQ(error_in(reply).outcome, Outcome::unknown);
    EXPECT_EQ(f.counters().deleted, 1u);
}

TEST_AT_EACH_LEVEL(Token, used_for_other_contents_is_refused) {
    GroupFixture f(level);
    f.contents[20] = 'y';
    const auto send = [&f](size_t offset, int64_t delay_ms) {
        return Send{{SendEntry{f.content(10, offset), 10, delay_ms}}};
    };
    f.apply(orders, send(0, -1), token(f, 1));
    EXPECT_EQ(error_of(f.apply(orders, send(15, -1), token(f, 1))), ErrorCode::invalid_argument);
    EXPECT_EQ(error_of(f.apply(orders, send(0, 7), token(f, 1))), ErrorCode::invalid_argument);
    EXPECT_TRUE(f.apply(orders, send(2, -1), token(f, 1)).repeated);  // the same bytes
    EXPECT_EQ(f.counters().sent, 1u);
}

TEST_AT_EACH_LEVEL(Token, used_for_other_receipts_or_spans_is_refused) {
    GroupFixture f(level);
    f.send_many(2);
    const auto d = f.receive(2);
    f.apply(orders, Delete{{f.receipt(d[0])}}, token(f, 1));
    EXPECT_EQ(error_of(f.apply(orders, Delete{{f.receipt(d[1])}}, token(f, 1))), ErrorCode::invalid_argument);
    f.apply(orders, ChangeVisibility{{{f.receipt(d[1]), 5000}}}, token(f, 2));
    EXPECT_EQ(error_of(f.apply(orders, ChangeVisibility{{{f.receipt(d[1]), 0}}}, token(f, 2))),
              ErrorCode::invalid_argument);
    EXPECT_EQ(f.counters().leased, 1u);
}

TEST_AT_EACH_LEVEL(Token, that_acknowledges_itself_is_refused) {
    GroupFixture f(level);
    const Reply reply = f.receive_reply(1, -1, token(f, 1, 2));
    EXPECT_EQ(error_of(reply), ErrorCode::invalid_argument);
    EXPECT_EQ(error_in(reply).outcome, Outcome::unknown);
    EXPECT_EQ(f.group.session_memory_bytes(), 0u);
    EXPECT_EQ(f.send(10, -1, token(f, 1)).seq.value, 1u);
}

TEST_AT_EACH_LEVEL(Session, belongs_to_its_user) {
    GroupFixture f(level);
    f.send(10, -1, token(f, 1));
    Command stranger;
    stranger.queue = orders;
    stranger.record_version = f.version;
    stranger.principal = UserId{alice.value + 1};
    stranger.token = token(f, 1);
    stranger.operation = Receive{};
    f.entry();
    const Reply reply = f.group.apply(stranger, f.payload());
    EXPECT_FALSE(reply.repeated);
    EXPECT_EQ(std::get<ReceiveReply>(reply.result).deliveries.size(), 1u);
}

TEST_AT_EACH_LEVEL(Session, idle_one_ends_and_its_tokens_are_never_applied_again) {
    GroupFixture f(level);
    Token t = token(f, 1);
    t.expires = ClusterTime{f.now + limits::request_horizon_ms_max};
    f.send(10, -1, t);
    f.now += limits::session_idle_ms_max - 1;
    EXPECT_EQ(f.send(10, -1, t).seq.value, 1u);  // this uses the session
    f.now += limits::session_idle_ms_max;
    const Reply again = f.receive_reply(1, -1, t);
    EXPECT_EQ(error_of(again), ErrorCode::session_expired);
    EXPECT_EQ(error_in(again).outcome, Outcome::unknown);
    EXPECT_EQ(f.counters().sent, 1u);
    EXPECT_EQ(f.send(10, -1, token(f, 2)).seq.value, 2u);
}

// A token that expired in a million years once kept every new session out of the group.
TEST_AT_EACH_LEVEL(Session, no_token_keeps_others_out_for_longer_than_the_horizon) {
    GroupFixture f(level);
    f.send(10, -1, {SessionId{1}, 1, 0, ClusterTime{INT64_MAX - 1}});
    f.now += limits::session_idle_ms_max;
    f.tick();
    EXPECT_EQ(f.send(10, -1, token(f, 1)).seq.value, 2u);
}

TEST_AT_EACH_LEVEL(Session, survives_snapshots) {
    GroupFixture f(level);
    const Token t = token(f, 1);
    f.send(10, -1, t);
    f.group = GroupState::restore(snapshot(f.group)).value();
    EXPECT_EQ(f.send(10, -1, t).seq.value, 1u);
    EXPECT_EQ(f.counters().sent, 1u);
}

}  // namespace
}  // namespace quern::queue::test
