// A queue goes from one group to another, with commands that come twice or late (Q26).
#include "tests/unit/queue/group_fixture.h"

namespace quern::queue::test {
namespace {

constexpr ErrorCode ok = ErrorCode::ok;

// Applies a command with this version, which the fixture's next commands do not keep.
ErrorCode at(GroupFixture& f, uint64_t version, decltype(Command::operation) operation) {
    const CatalogueVersion before = std::exchange(f.version, CatalogueVersion(version));
    const Reply reply = f.apply(orders, std::move(operation));
    f.version = before;
    return error_of(reply);
}

struct Relocation : testing::TestWithParam<uint32_t> {
    Relocation() {
        b.group = GroupState();
        for (size_t i = 0; i < 1000; ++i) a.contents[i] = b.contents[i] = static_cast<char>('a' + i % 26);
    }
    static std::string image_of(GroupFixture& f, uint64_t contents_from = 0) {
        return bytes_of(f, f.group.image_of(orders, MessageSeq(contents_from)).value());
    }
    static constexpr CatalogueVersion first_move{10};
    static std::string precopy_of(GroupFixture& f) {
        return bytes_of(f, f.group.precopy_of(orders, first_move).value());
    }
    static std::string bytes_of(GroupFixture& f, const QueueImageParts& parts) {
        std::string image(parts.head.text());
        for (const BodyRef& body : parts.bodies) image += f.contents.substr(body.offset_bytes, body.size_bytes);
        return image;
    }
    static ErrorCode adopt(GroupFixture& f, const std::string& image, uint64_t move, uint64_t as_of = 0) {
        f.contents.replace(image_offset, image.size(), image);
        return at(f, move, AdoptQueue{f.content(image.size(), image_offset), CatalogueVersion(std::max(move, as_of))});
    }
    static ErrorCode open(GroupFixture& f, uint64_t home) {
        f.version = CatalogueVersion(home);
        return at(f, home, EnsureQueue{{}, {}, {}, CatalogueVersion(home)});
    }
    // The move begins at this version, and is decided at the next.
    static void move(GroupFixture& from, GroupFixture& to, uint64_t version) {
        ASSERT_EQ(at(from, version, SealQueue{}), ok);
        ASSERT_EQ(adopt(to, image_of(from), version), ok);
        ASSERT_EQ(open(to, version + 1), ok);
        ASSERT_EQ(at(from, version + 1, DropCopy{}), ok);
    }
    static Reply send(GroupFixture& f, Token token = {}) { return f.apply(orders, Send{{{f.content(5), 5}}}, token); }
    Token token(uint64_t seq, uint64_t acked_below = 0) {
        return {SessionId(9), seq, acked_below, ClusterTime{a.now + 500}};
    }

    static constexpr size_t image_offset = 4096;
    GroupFixture a{GetParam()};
    GroupFixture b{GetParam()};
};
INSTANTIATE_AT_EACH_LEVEL(Relocation);

TEST_P(Relocation, the_count_of_ignored_late_deletes_moves_with_the_queue) {
    a.level = newest_level;  // the move raises the other group's level, too
    a.send();
    const Delivery first = a.receive(1, 0).at(0);
    a.receive();
    a.remove(a.receipt(first));
    move(a, b, 10);
    EXPECT_EQ(b.counters().late_deletes_ignored, 1u);
    b.remove(b.receipt(first));
    EXPECT_EQ(b.counters().late_deletes_ignored, 2u);
}

TEST_P(Relocation, messages_leases_delays_and_counts_arrive_as_they_were) {
    a.send(3);
    a.send(0);
    a.send(7, 5000);
    a.send(4);
    const Delivery leased = a.receive(1, 1000).at(0);
    const Counters before = a.counters();
    move(a, b, 10);
    EXPECT_EQ(b.counters(), before);
    EXPECT_EQ(a.group.queue_count(), 0u);
    EXPECT_EQ(seqs(b.receive(10)), (std::vector<uint64_t>{2, 4}));
    EXPECT_EQ(b.change(b.receipt(leased), 2000), ok);
    b.now += 5000;
    const std::vector<Delivery> later = b.receive(10);
    ASSERT_EQ(seqs(later), (std::vector<uint64_t>{1, 3}));
    EXPECT_EQ(later[0].receive_count, 2u);
    EXPECT_EQ(b.contents.substr(later[1].content.offset_bytes, later[1].content.size_bytes), "abcdefg");
    EXPECT_EQ(b.send().seq, MessageSeq(5));
    a.tick();
    EXPECT_EQ(a.group.take_dead_bodies().size(), 4u);
}

TEST_P(Relocation, an_image_takes_over_the_bodies_of_its_precopy_and_frees_the_others) {
    a.send(3);
    a.send(0);
    a.send(7);
    const std::string precopy = precopy_of(a);
    ASSERT_EQ(adopt(b, precopy, 10), ok);
    const LogIndex ahead = b.group.index();
    a.remove(a.receipt(a.receive().at(0)));
    a.send(5);
    ASSERT_EQ(at(a, 10, SealQueue{}), ok);
    const std::string image = image_of(a, 4);
    EXPECT_EQ(image.size(), image_of(a).size() - 7);
    ASSERT_EQ(adopt(b, image, 10), ok);
    const LogIndex last = b.group.index();
    ASSERT_EQ(open(b, 11), ok);
    const auto end_of = [](const std::string& bytes) { return static_cast<uint32_t>(image_offset + bytes.size()); };
    const std::vector<Delivery> left = b.receive(10);
    ASSERT_EQ(seqs(left), (std::vector<uint64_t>{2, 3, 4}));
    EXPECT_EQ(left[1].content, (BodyRef{ahead, end_of(precopy) - 7, 7}));
    EXPECT_EQ(left[2].content, (BodyRef{last, end_of(image) - 5, 5}));
    EXPECT_EQ(b.group.take_dead_bodies(), (std::vector<BodyRef>{{ahead, end_of(precopy) - 10, 3}}));
}

TEST_P(Relocation, an_image_is_refused_without_the_precopy_that_it_needs) {
    a.send(3);
    const std::string early = precopy_of(a);
    a.send(4);
    const std::string late = precopy_of(a);
    ASSERT_EQ(at(a, 10, SealQueue{}), ok);
    EXPECT_EQ(adopt(b, image_of(a, 3), 10), ErrorCode::corrupt);
    ASSERT_EQ(adopt(b, early, 10), ok);
    EXPECT_EQ(adopt(b, image_of(a, 3), 10), ErrorCode::corrupt);
    ASSERT_EQ(adopt(b, late, 10), ok);
    ASSERT_EQ(adopt(b, early, 10), ok);  // of a slower mover
    EXPECT_EQ(adopt(b, image_of(a, 3), 10), ok);
    EXPECT_EQ(b.group.closed_by(orders), CatalogueVersion(10));
}

TEST_P(Relocation, an_image_whose_contents_do_not_fit_its_messages_or_its_precopy_is_refused) {
    GroupFixture empty(GetParam());
    ASSERT_EQ(at(empty, 10, SealQueue{}), ok);
    EXPECT_EQ(adopt(b, image_of(empty) + "x", 10), ErrorCode::corrupt);

    GroupFixture other(GetParam());
    other.send(4);
    a.send(3);
    const std::string precopy = precopy_of(a);
    ASSERT_EQ(at(a, 10, SealQueue{}), ok);
    ASSERT_EQ(adopt(b, precopy_of(other), 10), ok);
    EXPECT_EQ(adopt(b, image_of(a, 2), 10), ErrorCode::corrupt);

    b.group = GroupState();
    ASSERT_EQ(adopt(b, precopy, 10), ok);
    EXPECT_EQ(adopt(b, image_of(a, 2) + "x", 10), ErrorCode::corrupt);
    EXPECT_EQ(adopt(b, image_of(a, 2), 10), ok);
}

TEST_P(Relocation, a_precopy_counts_for_the_owner_of_its_queue) {
    a.version = a.version.next();
    ASSERT_EQ(error_of(a.apply(orders, EnsureQueue{{}, {}, alice})), ok);
    a.send(3);
    ASSERT_EQ(adopt(b, precopy_of(a), 10), ok);
    EXPECT_EQ(b.group.usage(alice), (Usage{1, 3}));
}

TEST_P(Relocation, a_precopy_outlasts_earlier_decisions_replaces_no_image_and_goes_if_the_queue_stays) {
    a.send(3);
    const std::string precopy = precopy_of(a);
    EXPECT_EQ(adopt(b, precopy, 1), ErrorCode::stale_catalogue);  // it would count as open
    ASSERT_EQ(adopt(b, precopy, 10), ok);
    EXPECT_EQ(open(b, 9), ok);
    EXPECT_EQ(at(b, 9, DropCopy{}), ok);
    EXPECT_EQ(b.group.closed_by(orders), CatalogueVersion(9));
    EXPECT_EQ(at(b, 11, DropCopy{}), ok);
    EXPECT_EQ(adopt(b, precopy, 10), ErrorCode::stale_catalogue);
    EXPECT_EQ(b.group.queue_count(), 0u);

    a.send(4);
    ASSERT_EQ(at(a, 20, SealQueue{}), ok);
    ASSERT_EQ(adopt(b, image_of(a), 20), ok);
    EXPECT_EQ(adopt(b, precopy, 20), ok);
    ASSERT_EQ(open(b, 21), ok);
    EXPECT_EQ(adopt(b, precopy, 20), ErrorCode::stale_catalogue);
    EXPECT_EQ(b.receive(10).size(), 2u);
}

TEST_P(Relocation, only_an_open_queue_that_may_move_has_a_precopy) {
    a.send_many(limits::moved_messages_max + 1, 1);
    EXPECT_FALSE(a.group.precopy_of(orders, first_move));
    a.remove(a.receipt(a.receive().at(0)));
    EXPECT_EQ(a.group.precopy_of(orders, first_move).value().bodies.size(), limits::moved_messages_max);
    EXPECT_EQ(a.group.precopy_of(orders, first_move, MessageSeq(4)).value().bodies.size(), 2u);
    ASSERT_EQ(at(a, 10, SealQueue{}), ok);
    EXPECT_FALSE(a.group.precopy_of(orders, first_move));
    EXPECT_FALSE(b.group.precopy_of(orders, first_move));
}

TEST_P(Relocation, a_move_that_was_given_up_gets_no_precopy_and_the_next_move_gets_one) {
    a.send(3);
    ASSERT_EQ(at(a, 11, EnsureQueue{}), ok);  // a change of the record does not end the move
    const std::string in_time = precopy_of(a);
    ASSERT_EQ(open(a, 12), ok);
    EXPECT_FALSE(a.group.precopy_of(orders, first_move));
    EXPECT_FALSE(a.group.precopy_of(orders, CatalogueVersion(11)));
    EXPECT_TRUE(a.group.precopy_of(orders, CatalogueVersion(13)));
    ASSERT_EQ(adopt(b, in_time, 10), ok);
    ASSERT_EQ(at(b, 12, DropCopy{}), ok);
    EXPECT_EQ(b.group.queue_count(), 0u);
}

TEST_P(Relocation, a_closed_queue_answers_nobody_and_time_does_not_pass_in_it) {
    ASSERT_EQ(error_of(send(a, token(1))), ok);
    a.receive(1, 100);
    (void)a.group.take_dropped_queues();
    ASSERT_EQ(at(a, 10, SealQueue{}), ok);
    EXPECT_EQ(a.group.take_dropped_queues(), std::vector{orders});
    EXPECT_EQ(error_of(send(a, token(1))), ErrorCode::queue_moving);
    EXPECT_EQ(error_of(send(a)), ErrorCode::queue_moving);
    EXPECT_EQ(a.group.next_deadline(), ClusterTime::never());
    EXPECT_EQ(a.group.absence(orders), ErrorCode::queue_moving);
    a.now += 200;
    EXPECT_EQ(at(a, 11, EnsureQueue{}), ok);  // new attributes
    EXPECT_FALSE(a.group.has_queue(orders));
    EXPECT_EQ(a.counters().leased, 1u);

    ASSERT_EQ(open(a, 12), ok);  // it stays
    EXPECT_EQ(a.receive().size(), 1u);
    EXPECT_EQ(at(a, 10, SealQueue{}), ErrorCode::stale_catalogue);
    EXPECT_TRUE(a.group.has_queue(orders));
}

TEST_P(Relocation, a_token_counts_once_in_both_groups) {
    ASSERT_EQ(error_of(send(a, token(1))), ok);
    ASSERT_EQ(error_of(send(a, token(2, 2))), ok);
    move(a, b, 10);
    EXPECT_TRUE(send(b, token(2, 2)).repeated);
    EXPECT_EQ(error_of(send(b, token(1))), ErrorCode::session_expired);
    const Token third = token(3, 2);
    EXPECT_FALSE(send(b, third).repeated);
    EXPECT_EQ(b.counters().sent, 3u);
    // The old group must not say that it came too late to be done.
    a.now += 1000;
    EXPECT_EQ(error_of(send(a, third)), ErrorCode::needs_attributes);
}

TEST_P(Relocation, a_session_that_the_old_group_has_forgotten_is_not_applied_again) {
    GroupBounds one_session;
    one_session.sessions.sessions_max = 1;
    a.group = GroupState(one_session);
    a.ensure(orders, {});
    b.ensure(QueueId(8), {});
    ASSERT_EQ(error_of(b.apply(QueueId(8), Purge{}, token(1))), ok);
    Token unknown_here = token(1);
    unknown_here.session = SessionId(10);
    ASSERT_EQ(error_of(send(a, token(2))), ok);
    ASSERT_EQ(error_of(send(a, unknown_here)), ok);
    ASSERT_EQ(error_of(send(a, {SessionId(11), 1, 0, ClusterTime{a.now + 600}})), ok);
    move(a, b, 10);
    EXPECT_EQ(error_of(send(b, token(2))), ErrorCode::session_expired);
    EXPECT_EQ(error_of(send(b, unknown_here)), ErrorCode::session_expired);
    EXPECT_TRUE(b.apply(QueueId(8), Purge{}, token(1)).repeated);
}

TEST_P(Relocation, a_session_that_was_forgotten_and_came_back_keeps_its_floor) {
    GroupBounds one_session;
    one_session.sessions.sessions_max = 1;
    a.group = GroupState(one_session);
    a.ensure(orders, {});
    const Token first = token(1);
    ASSERT_EQ(error_of(send(a, first)), ok);
    ASSERT_EQ(error_of(send(a, {SessionId(11), 1, 0, ClusterTime{a.now + 600}})), ok);
    ASSERT_EQ(error_of(send(a, {SessionId(9), 2, 0, ClusterTime{a.now + 700}})), ok);
    move(a, b, 10);
    EXPECT_EQ(error_of(send(b, first)), ErrorCode::session_expired);
}

TEST_P(Relocation, expired_sessions_take_no_places_in_the_new_group) {
    GroupBounds one_session;
    one_session.sessions.sessions_max = 1;
    b.group = GroupState(one_session);
    b.ensure(QueueId(8), {});
    const Token expired = token(1);
    ASSERT_EQ(error_of(send(a, expired)), ok);
    a.now += 1000;
    b.now += 1000;
    const Token live{SessionId(10), 1, 0, ClusterTime{b.now + 500}};
    ASSERT_EQ(error_of(b.apply(QueueId(8), Purge{}, live)), ok);
    move(a, b, 10);
    EXPECT_TRUE(b.apply(QueueId(8), Purge{}, live).repeated);
    EXPECT_EQ(error_of(send(b, expired)), ErrorCode::session_expired);
}

TEST_P(Relocation, a_queue_is_unused_once_it_is_empty_and_its_tokens_have_expired) {
    const auto unused = [this](uint64_t version) {
        EXPECT_EQ(at(a, version, SealQueue{}), ok);
        const bool is = a.group.image_of(orders).value().unused;
        EXPECT_EQ(open(a, version + 1), ok);
        return is;
    };
    a.send();
    EXPECT_FALSE(unused(10));
    ASSERT_EQ(error_of(a.apply(orders, Purge{}, token(1))), ok);
    a.now += 500;
    EXPECT_FALSE(unused(20));
    a.now += 1;
    EXPECT_TRUE(unused(30));
}

TEST_P(Relocation, late_commands_of_an_earlier_move_change_nothing) {
    a.send();
    ASSERT_EQ(at(a, 10, SealQueue{}), ok);
    const std::string image = image_of(a);
    move(a, b, 10);
    b.send();
    EXPECT_EQ(adopt(b, image, 10), ErrorCode::stale_catalogue);
    EXPECT_EQ(at(a, 5, EnsureQueue{}), ErrorCode::stale_catalogue);
    EXPECT_EQ(open(a, 11), ErrorCode::stale_catalogue);  // it is never begun anew
    move(b, a, 20);
    EXPECT_EQ(adopt(b, image, 10), ErrorCode::stale_catalogue);
    EXPECT_EQ(b.group.queue_count(), 0u);
    EXPECT_EQ(at(a, 11, DropCopy{}), ok);
    EXPECT_EQ(at(a, 10, SealQueue{}), ErrorCode::stale_catalogue);
    EXPECT_EQ(a.receive(10).size(), 2u);
}

TEST_P(Relocation, a_group_adopts_only_once_its_time_has_reached_that_of_the_queue) {
    a.now += 1;
    ASSERT_EQ(at(a, 10, SealQueue{}), ok);
    EXPECT_EQ(adopt(b, image_of(a), 10), ErrorCode::overloaded);
    b.now += 1;
    EXPECT_EQ(adopt(b, image_of(a), 10), ok);
    EXPECT_EQ(adopt(b, image_of(a), 10), ok);
    EXPECT_EQ(b.group.closed_by(orders), CatalogueVersion(10));
}

TEST_P(Relocation, a_queue_beyond_either_limit_stays_open) {
    a.send_many(limits::moved_messages_max + 1, 1);
    EXPECT_EQ(at(a, 10, SealQueue{}), ErrorCode::over_limit);
    a.remove(a.receipt(a.receive().at(0)));
    EXPECT_EQ(at(a, 10, SealQueue{}), ok);

    GroupFixture large(GetParam());
    large.send(1);
    large.send_many(limits::moved_bytes_max / 4096, 4096);
    EXPECT_EQ(at(large, 10, SealQueue{}), ErrorCode::over_limit);
    large.remove(large.receipt(large.receive().at(0)));
    EXPECT_EQ(at(large, 10, SealQueue{}), ok);
    EXPECT_TRUE(large.group.image_of(orders).has_value());
}

TEST_P(Relocation, too_many_remembered_replies_make_no_image) {
    const ChangeVisibility invalid{std::vector<VisibilityChange>(limits::batch_entries_max)};
    for (uint64_t n = 0; n < limits::queue_image_bytes_max / limits::batch_entries_max; ++n) {
        a.entry();
        a.group.apply({orders, a.version, alice, {SessionId(1 + n / 1000), 1 + n}, invalid}, a.payload());
    }
    ASSERT_EQ(at(a, 10, SealQueue{}), ok);
    const Error refusal = a.group.image_of(orders).error();
    EXPECT_EQ(refusal.code, ErrorCode::over_limit);
    EXPECT_EQ(refusal.limit, (GetParam() >= evidence_level ? 9 : 8) << 20);
}

TEST_P(Relocation, a_damaged_image_is_refused_or_valid) {
    ASSERT_EQ(error_of(send(a, token(1))), ok);
    ASSERT_EQ(at(a, 10, SealQueue{}), ok);
    const std::string image = image_of(a);
    for (size_t size = 0; size < image.size(); ++size)
        ASSERT_EQ(adopt(b, image.substr(0, size), 10), ErrorCode::corrupt);
    for (size_t i = 0; i < image.size(); ++i) {
        std::string damaged = image;
        damaged[i] = static_cast<char>(~damaged[i]);
        b.group = GroupState();
        (void)adopt(b, damaged, 10);  // the fixture checks the group's invariants
    }
}

TEST_P(Relocation, a_snapshot_keeps_closed_copies_homes_and_that_a_copy_was_dropped) {
    a.send();
    move(a, b, 10);
    ASSERT_EQ(at(b, 20, SealQueue{}), ok);
    for (GroupFixture* f : {&a, &b}) {
        GroupState restored = GroupState::restore(snapshot(f->group)).value();
        EXPECT_EQ(restored.state_hash(), f->group.state_hash());
        f->group = std::move(restored);
    }
    EXPECT_EQ(a.group.absence(orders), ErrorCode::queue_moving);
    EXPECT_EQ(b.group.closed_by(orders), CatalogueVersion(20));
    EXPECT_EQ(GroupState().absence(orders), ErrorCode::queue_does_not_exist);
}

TEST_P(Relocation, an_image_from_before_a_jump_of_time_is_refused) {
    a.ensure(orders, {});
    ASSERT_EQ(at(a, 10, SealQueue{}), ok);
    b.now += 3'600'000;
    EXPECT_EQ(adopt(b, image_of(a), 10), GetParam() >= evidence_level ? ErrorCode::overloaded : ok);
}

}  // namespace
}  // namespace quern::queue::test
