// A retry of an SDK's call takes effect once for the documented time, also across snapshots and moves.
#include "system/queue/stored_reply.h"
#include "tests/unit/queue/group_fixture.h"

namespace quern::queue::test {
namespace {

constexpr int64_t two_minutes_ms = 120'000;

// A group that does not check its invariants after every command, since it gets very many.
struct SdkGroup : GroupFixture {
    explicit SdkGroup(const GroupBounds& bounds = {}, uint32_t feature_level = newest_level, bool has_queue = true)
        : GroupFixture(feature_level) {
        group = GroupState(bounds);
        entry();
        if (has_queue) ensure(orders, {});
    }
    // Each attempt has a new expiry.
    Token attempt(uint64_t call, uint64_t number = 1) const {
        return {SessionId(call), number, 1, ClusterTime{now + 20'000}, true};
    }
    static Token fence(uint64_t call) { return {SessionId(call), 1, 1, Token::fence_expiry, true}; }
    static Token lookup(uint64_t call) { return {SessionId(call), 1, 1, Token::lookup_expiry, true}; }
    Reply call(const Token& token, decltype(Command::operation) operation, UserId user = alice) {
        entry();
        return group.apply({orders, version, user, token, std::move(operation)}, payload());
    }
    Send messages(size_t count = 1, uint32_t size = 5) const {
        return {std::vector(count, SendEntry{content(size), size})};
    }
    void remove_all(const Reply& received) {
        Delete deletion;
        for (const Delivery& one : std::get<ReceiveReply>(received.result).deliveries) {
            deletion.receipts.push_back(receipt(one));
        }
        call({}, std::move(deletion));
    }
    // Makes one call each millisecond: sends and receives of ten, in turn.
    void work(uint64_t first_call, uint64_t count) {
        for (uint64_t number = first_call; number < first_call + count; number += 2) {
            call(attempt(number), messages(10));
            ++now;
            remove_all(call(attempt(number + 1), Receive{10}));
            ++now;
        }
        (void)group.take_dead_bodies();
    }
    void reload() { group = GroupState::restore(snapshot(group)).value(); }
    QueueImageParts seal(uint64_t move, uint64_t contents_from = 0) {
        entry();
        EXPECT_EQ(error_of(group.apply({orders, CatalogueVersion(move), {}, {}, SealQueue{}}, payload())),
                  ErrorCode::ok);
        return group.image_of(orders, MessageSeq(contents_from)).value();
    }
    void adopt(const QueueImageParts& parts, uint64_t move) {
        std::string image(parts.head.text());
        for (const BodyRef& body : parts.bodies) image.append(body.size_bytes, 'x');
        entry();
        const AdoptQueue adoption{as_bytes(image), CatalogueVersion(move)};
        EXPECT_EQ(error_of(group.apply({orders, CatalogueVersion(move), {}, {}, adoption}, adoption.image.data())),
                  ErrorCode::ok);
    }
    void open(uint64_t home) {
        version = CatalogueVersion(home);
        apply(orders, EnsureQueue{{}, {}, {}, version});
    }
    void move_to(SdkGroup& other, uint64_t move) {
        other.now = now;
        other.adopt(seal(move), move);
        other.open(move + 1);
        version = other.version;
        apply(orders, DropCopy{});
    }
};

SdkGroup empty_group(const GroupBounds& bounds = {}) { return SdkGroup(bounds, newest_level, false); }
MessageSeq first_number(const Reply& reply) { return std::get<SendReply>(reply.result).results.at(0).seq; }

TEST(SdkCalls, four_minutes_at_a_thousand_calls_a_second_survive_a_snapshot_and_a_move) {
    SdkGroup from;
    const Token native{SessionId(1'000'000), 1, 1, ClusterTime{from.now + 1000}};
    from.call(native, Purge{});
    from.work(1, 2 * two_minutes_ms);
    EXPECT_TRUE(from.call(native, Purge{}).repeated) << "SDK calls do not evict sessions";
    EXPECT_LT(from.group.session_memory_bytes(), 19u << 20);
    const uint64_t hash = from.group.state_hash();
    from.reload();
    EXPECT_EQ(from.group.state_hash(), hash);
    SdkGroup to = empty_group();
    from.move_to(to, 10);
    for (const uint64_t call : {1, 1001, 239'999}) {
        EXPECT_EQ(first_number(to.call(to.attempt(call), to.messages(10))).value, call / 2 * 10 + 1);
    }
    EXPECT_EQ(to.counters().live(), 0u);
}

TEST(SdkCalls, a_full_table_moves_with_as_many_contents_as_a_queue_may_move_with) {
    SdkGroup from;
    for (uint64_t call = 1; call <= limits::sdk_calls_max + 10; ++call) {
        from.call(from.attempt(call), from.messages());
        if (call % 1000 == 0) from.call({}, Purge{});
    }
    from.call({}, Purge{});
    from.send_many(limits::moved_messages_max, limits::moved_bytes_max / limits::moved_messages_max);
    SdkGroup to = empty_group();
    const QueueImageParts contents = from.seal(10, 1);
    ASSERT_TRUE(contents.precopy_end);
    to.adopt(contents, 10);
    to.adopt(from.seal(10, contents.precopy_end.value), 10);
    to.open(11);
    EXPECT_EQ(to.counters().live(), limits::moved_messages_max);
    EXPECT_TRUE(to.call(to.attempt(11), to.messages()).repeated);
    EXPECT_FALSE(to.call(to.attempt(10), to.messages()).repeated);
}

TEST(SdkCalls, a_call_is_remembered_for_ten_minutes_wherever_its_queue_goes) {
    SdkGroup a;
    SdkGroup b = empty_group();
    const int64_t begun = a.now;
    a.call(a.attempt(1), a.messages(2));
    a.call(a.attempt(2), Receive{1, 3'600'000});
    for (uint64_t move = 10; move < 90; move += 4) {
        a.now += 25'000;
        a.move_to(b, move);
        b.move_to(a, move + 2);
    }
    EXPECT_LT(a.group.session_memory_bytes(), 2000u) << "moves multiply no calls";
    a.now = begun + limits::sdk_call_ms_max;
    EXPECT_TRUE(a.call(a.attempt(1), a.messages(2)).repeated);
    EXPECT_EQ(seqs(std::get<ReceiveReply>(a.call(a.attempt(2), Receive{1}).result).deliveries),
              std::vector<uint64_t>{1});
    ++a.now;
    a.tick();
    EXPECT_EQ(a.group.session_memory_bytes(), 0u);
}

TEST(SdkCalls, old_calls_that_move_in_do_not_outlast_newer_ones) {
    const GroupBounds small{.sdk_calls = {.calls_max = 3000}};
    SdkGroup from(small);
    for (uint64_t call = 1; call <= 2000; ++call) from.call(from.attempt(call), from.messages());
    SdkGroup to = empty_group(small);
    from.now = to.now = from.now + 1000;
    to.ensure(QueueId{8}, {});
    const auto purge_other = [&to](uint64_t call) {
        to.entry();
        return to.group.apply({QueueId{8}, to.version, alice, to.attempt(call), Purge{}}, to.payload());
    };
    for (uint64_t call = 1; call <= 2000; ++call) purge_other(call);
    from.move_to(to, 10);
    EXPECT_TRUE(purge_other(1).repeated);
    EXPECT_TRUE(to.call(to.attempt(1001), to.messages()).repeated);
    EXPECT_FALSE(to.call(to.attempt(1000), to.messages()).repeated);
}

TEST(SdkCalls, calls_older_than_two_minutes_go_first_and_then_those_of_the_busiest_user) {
    SdkGroup f(GroupBounds{.sdk_calls = {.calls_max = 10}});
    const UserId bob{4};
    const auto is_known = [&f](uint64_t call, UserId user) {
        return f.call(f.lookup(call), f.messages(), user).repeated;
    };
    f.call(f.attempt(1), f.messages(), bob);
    f.now += two_minutes_ms + 1;
    f.call(f.attempt(2), f.messages(), bob);
    for (uint64_t call = 11; call <= 19; ++call) f.call(f.attempt(call), f.messages());
    EXPECT_FALSE(is_known(1, bob));
    EXPECT_TRUE(is_known(11, alice));
    for (uint64_t call = 20; call <= 50; ++call) f.call(f.attempt(call), f.messages());
    EXPECT_TRUE(is_known(2, bob));
    EXPECT_FALSE(is_known(2, alice));
    EXPECT_FALSE(is_known(41, alice));
    EXPECT_TRUE(is_known(42, alice));
    f.group.check_invariants();
}

TEST(SdkCalls, a_partition_is_in_use_for_as_long_as_a_call_to_it_may_be_retried) {
    SdkGroup f;
    f.call(f.attempt(1), f.messages());
    f.now += 1000;
    f.call(f.attempt(2), Purge{});
    f.call(f.fence(3), f.messages());
    f.now += limits::sdk_call_ms_max - 1000;
    EXPECT_FALSE(f.seal(10).unused);
    ++f.now;
    EXPECT_TRUE(f.seal(10).unused);
}

TEST(SdkCalls, a_fence_finds_the_first_attempt_or_keeps_it_out) {
    SdkGroup f;
    EXPECT_EQ(error_of(f.call(f.lookup(1), f.messages())), ErrorCode::not_found);
    f.call(f.attempt(1), f.messages());
    EXPECT_EQ(first_number(f.call(f.fence(1), f.messages())), MessageSeq{1});
    for (int round = 0; round < 2; ++round) {
        EXPECT_EQ(error_of(f.call(f.fence(2), f.messages())), ErrorCode::not_found);
        f.reload();
        EXPECT_EQ(error_of(f.call(f.attempt(2, 7), f.messages())), ErrorCode::already_exists);
    }
    EXPECT_EQ(f.counters().sent, 1u);
}

TEST(SdkCalls, a_refusal_binds_its_own_token_number_but_not_the_next) {
    SdkGroup f;
    f.set_attributes({.queue_messages_max = 1});
    f.send();
    EXPECT_FALSE(first_number(f.call(f.attempt(1, 3), f.messages())));
    f.call({}, Purge{});
    const Error again = std::get<Error>(f.call(f.attempt(1, 1), f.messages()).result);
    EXPECT_EQ(std::tuple(again.code, again.outcome, again.limit),
              std::tuple(ErrorCode::cancelled, Outcome::not_applied, 3));
    EXPECT_EQ(first_number(f.call(f.attempt(1, 4), f.messages())), MessageSeq{2});
    EXPECT_EQ(first_number(f.call(f.attempt(1, 1), f.messages())), MessageSeq{2});
}

TEST(SdkCalls, a_receive_whose_leases_are_over_is_a_new_one_and_is_remembered_as_such) {
    SdkGroup f;
    f.send_many(2);
    f.call(f.attempt(1), Receive{1, 30'000});
    f.now += 60'000;
    EXPECT_FALSE(f.call(f.attempt(1), Receive{1, 30'000}).repeated);
    f.reload();
    EXPECT_TRUE(f.call(f.attempt(1), Receive{1, 30'000}).repeated);
    EXPECT_EQ(f.counters().leased, 1u);
}

TEST(SdkCalls, a_repeated_purge_tells_the_record_version_of_its_first_attempt) {
    SdkGroup f;
    const CatalogueVersion then = f.version;
    f.call(f.attempt(1), Purge{});
    f.set_attributes({});
    EXPECT_EQ(std::get<PurgeReply>(f.call(f.attempt(1), Purge{}).result).record_version, then);
}

TEST(SdkCalls, below_the_level_a_call_is_a_session_and_stays_one) {
    SdkGroup flagged({}, old_level);
    SdkGroup plain({}, old_level);
    Token token = flagged.attempt(1);
    flagged.call(token, flagged.messages());
    token.sdk_call = false;
    plain.call(token, plain.messages());
    EXPECT_EQ(flagged.group.state_hash(), plain.group.state_hash());
    plain.level = newest_level;
    EXPECT_TRUE(plain.call(plain.attempt(1), plain.messages()).repeated);
}

TEST(SdkCalls, a_trace_header_does_not_count_toward_the_maximum_message_size) {
    for (const uint32_t level : tested_levels) {
        SdkGroup f({}, level);
        f.set_attributes({.message_bytes_max = 1024});
        const auto result = [&f](uint32_t body_bytes, const std::string& attributes) {
            f.contents.replace(body_bytes, attributes.size(), attributes);
            const Send send{{{f.content(body_bytes + attributes.size()), body_bytes}}};
            return std::get<SendReply>(f.call({}, send).result).results.at(0).error;
        };
        const std::string own("\1\0\0\1\0\0kv", 8);
        const std::string trace("\4\15\0\6\0\0AWSTraceHeaderRoot=1", 26);
        EXPECT_EQ(result(1016, own + trace), level == old_level ? ErrorCode::message_too_large : ErrorCode::ok);
        EXPECT_EQ(result(1017, own + trace), ErrorCode::message_too_large);
        EXPECT_EQ(result(1016, trace + own), ErrorCode::message_too_large);
    }
}

TEST(SdkCalls, a_batch_with_mixed_results_is_stored_in_few_bytes) {
    const auto sent = [](uint64_t number) { return SendResult{ErrorCode::ok, MessageSeq{number}}; };
    const SendResult full{ErrorCode::queue_full, {}, 1000, 1001};
    const SendReply reply{{sent(500), sent(3), full, sent(3), full, sent(UINT64_MAX), sent(501), full, full, full}};
    const std::string bytes = store_short_reply(OperationKind::send, orders, {reply});
    EXPECT_LE(bytes.size(), 32u);
    const SendReply loaded = std::get<SendReply>(load_reply(bytes).value().reply.result);
    ASSERT_EQ(loaded.results.size(), reply.results.size());
    for (size_t i = 0; i < reply.results.size(); ++i) {
        const SendResult& one = reply.results[i];
        const SendResult& other = loaded.results[i];
        EXPECT_EQ(std::tuple(one.error, one.seq, one.limit), std::tuple(other.error, other.seq, other.limit)) << i;
    }
}

TEST(SdkCalls, each_first_attempt_keeps_its_own_result_through_a_snapshot_and_a_move) {
    for (const uint32_t level : {lossless_level, evidence_level}) {
        const auto send = [](SdkGroup& group, uint64_t attempt) {
            Token token = group.attempt(1);
            token.attempt = SdkAttempt::of(attempt, true);
            return first_number(group.call(token, group.messages())).value;
        };
        SdkGroup from({}, level);
        SdkGroup to({}, level, false);
        for (const uint64_t attempt : {1, 2, 1, 2})
            EXPECT_EQ(send(from, attempt), level == lossless_level ? 1 : attempt);
        from.reload();
        from.move_to(to, 10);
        for (const uint64_t attempt : {3, 2, 1}) EXPECT_EQ(send(to, attempt), level == lossless_level ? 1 : attempt);
    }
}

}  // namespace
}  // namespace quern::queue::test
