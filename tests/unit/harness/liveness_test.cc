// Tests the checkers of what must happen eventually, as clients see it.
#include <gtest/gtest.h>

#include "harness/history/attribute_timeline.h"
#include "harness/history/disturbances.h"
#include "tests/unit/harness/written_history.h"

namespace quern::harness {
namespace {

constexpr int64_t ms = 1'000'000;

TEST(Answers, come_before_their_deadline) {
    WrittenHistory h;
    Operation& asked = h.receive_nothing(10);
    asked.deadline_ns = 1'000 * ms;
    h.receive_nothing(20'000);
    EXPECT_TRUE(h.passes()) << h.words;
    asked.returned_ns = 7'000 * ms;
    EXPECT_TRUE(h.fails("L2"));
    WrittenHistory::lose(asked);
    EXPECT_TRUE(h.fails("L2"));
}

// The client that empties the queue finds a message, while a lease keeps another one away.
TEST(Deliveries, whoever_empties_a_queue_comes_to_an_end) {
    WrittenHistory h;
    CheckOptions options;
    options.drain_ms = 3'000;
    h.send(10, "a", 1);
    h.send(15, "b", 2);
    h.receive(20, "b", 2, 1);
    std::vector<Operation*> drain = {&h.receive(100, "a", 1, 1), &h.remove(110, 1, 1),
                                     &h.receive_nothing(120),    &h.receive(1'500, "b", 2, 2),
                                     &h.remove(1'600, 2, 2),     &h.add(OpKind::status, 5'000, 5'010)};
    for (Operation* op : drain) op->draining = true;
    Operation& status = *drain.back();
    status.counters.sent = status.counters.deleted = 2;
    status.counters.received = 3;
    EXPECT_TRUE(h.passes(options)) << h.words;
    status.counters.ready = 1;
    EXPECT_TRUE(h.fails("L3", options));
    EXPECT_FALSE(h.fails("L3"));  // no limit is set
    options.drain_ms = 3'410;     // counted from when the last message was removed
    EXPECT_FALSE(h.fails("L3", options));
    options.drain_ms = 3'000;
    status.outcome = OpOutcome::fail;
    status.error = ErrorCode::queue_does_not_exist;
    EXPECT_FALSE(h.fails("L3", options));
    status.error = ErrorCode::deadline_exceeded;
    EXPECT_TRUE(h.fails("L3", options));
}

TEST(Membership, a_change_ends_and_says_how) {
    WrittenHistory h;
    Operation& change = h.add(OpKind::change_members, 10, 500);
    change.queue.clear();
    change.at = {};
    change.deadline_ns = 1'000 * ms;
    EXPECT_TRUE(h.passes()) << h.words;
    change.outcome = OpOutcome::info;
    EXPECT_TRUE(h.fails("L10"));
    change.outcome = OpOutcome::ok;
    change.returned_ns = 9'000 * ms;
    EXPECT_TRUE(h.fails("L10"));
}

TEST(Emptiness, is_claimed_of_an_empty_queue_alone) {
    WrittenHistory h;
    h.send(10, "a", 1);
    Operation& empty = h.receive_nothing(20);
    h.receive(30, "a", 1, 1);
    h.remove(40, 1, 1);
    EXPECT_TRUE(h.fails("L5"));
    EXPECT_FALSE(h.fails("L5", {.damage = true}));
    empty.invoked_ns = 5 * ms;  // asked before the message was there
    EXPECT_TRUE(h.passes()) << h.words;
}

TEST(Emptiness, a_second_answer_tells_what_is_still_leased) {
    WrittenHistory h;
    h.history.operations[0].attributes.visibility_ms = 500;
    h.send(10, "a", 1);
    h.receive_nothing(20).returned_ns = 600 * ms;
    h.receive(700, "a", 1, 1);
    h.remove(710, 1, 1);
    EXPECT_FALSE(h.fails("L5"));
}

TEST(Emptiness, a_lease_that_has_ended_keeps_nothing_away) {
    WrittenHistory h;
    CheckOptions options;
    options.started_wall_ms = 1;
    h.send(10, "a", 1);
    h.receive(20, "a", 1, 1);
    Operation& empty = h.receive_nothing(6'000);
    h.receive(7'000, "a", 1, 2);
    h.remove(7'010, 1, 2);
    EXPECT_TRUE(h.fails("L4", options));
    empty.invoked_ns = 900 * ms;
    EXPECT_FALSE(h.fails("L4", options));
}

TEST(Emptiness, a_slow_sweep_has_its_time_for_each_message_and_no_more) {
    WrittenHistory h;
    h.send(10, "a", 1);
    h.receive(20, "a", 1, 1);
    h.send(30, "b", 2);
    h.receive(40, "b", 2, 1);
    h.remove(50, 2, 1);
    h.receive_nothing(8'000);
    h.receive(9'000, "a", 1, 2);
    h.remove(9'010, 1, 2);
    EXPECT_TRUE(h.fails("L4", {.started_wall_ms = 1, .sweep_ms_per_message = 1'000}));
    EXPECT_FALSE(h.fails("L4", {.started_wall_ms = 1, .sweep_ms_per_message = 2'000}));
}

TEST(Waiting, who_waits_is_woken) {
    WrittenHistory h;
    CheckOptions options;
    options.prompt_ms = 1'000;
    h.send(10, "a", 1);
    Operation& waited = h.receive(20, "a", 1, 1);
    h.remove(4'000, 1, 1);
    EXPECT_TRUE(h.passes(options)) << h.words;
    waited.invoked_ns = 5 * ms;
    waited.returned_ns = 3'000 * ms;
    EXPECT_TRUE(h.fails("L5", options));
}

CheckOptions in_simulator(const Disturbances& disturbances) {
    return {.started_wall_ms = 1, .prompt_ms = 1'000, .disturbances = &disturbances};
}

TEST(Emptiness, a_skipped_partition_excuses_only_its_own_messages_and_needs_a_fault) {
    WrittenHistory h;
    h.history.operations[0].attributes.partitions = 2;
    h.send(10, "a", 1);
    Operation& empty = h.receive_nothing(20);
    h.receive(30, "a", 1, 1);
    Disturbances faults;
    empty.sqs.skipped = {QueueId(7)};
    EXPECT_TRUE(h.fails("L35", in_simulator(faults)));
    faults.add({"network"});
    EXPECT_FALSE(h.fails("L35", in_simulator(faults)));
    EXPECT_FALSE(h.fails("L5", in_simulator(faults)));
    empty.sqs.skipped = {QueueId(8)};
    EXPECT_TRUE(h.fails("L5", in_simulator(faults)));
}

TEST(Emptiness, damage_excuses_only_its_groups_while_it_lasts_and_peers_cannot_help) {
    WrittenHistory h;
    h.send(10, "a", 1);
    h.receive_nothing(20);
    h.receive(30, "a", 1, 1);
    const auto fails = [&h](uint32_t group, Interval when, bool peers_are_cut_off) {
        Disturbances disturbances;
        disturbances.place("orders", GroupId(1), {});
        disturbances.add({"damage", Excuse::damage, when, {GroupId(group)}});
        if (peers_are_cut_off) disturbances.add({"network"});
        return h.fails("L5", in_simulator(disturbances));
    };
    EXPECT_FALSE(fails(1, {15 * ms, 25 * ms}, true));
    EXPECT_TRUE(fails(2, {15 * ms, 25 * ms}, true));
    EXPECT_TRUE(fails(1, {5 * ms, 15 * ms}, true));
    EXPECT_TRUE(fails(1, {25 * ms, never_ns}, true));
    EXPECT_TRUE(fails(1, {15 * ms, 25 * ms}, false));
}

TEST(Emptiness, a_paused_queue_may_be_empty_until_it_resumes) {
    for (const int64_t at : {30, 50}) {
        WrittenHistory h;
        h.send(10, "a", 1);
        const auto pause = [&h](int64_t when, uint8_t paused) {
            Operation& set = h.add(OpKind::set_attributes, when, when + 1);
            set.attribute_mask = mask_of(Attribute::paused);
            set.attributes.paused = paused;
        };
        pause(20, receives_paused);
        pause(40, 0);
        h.receive_nothing(at);
        h.receive(60, "a", 1, 1);
        EXPECT_EQ(h.fails("L5"), at == 50);
    }
}

TEST(Emptiness, a_fifo_message_is_ready_once_those_before_it_in_its_group_are_deleted) {
    for (const int64_t at : {40, 60}) {
        WrittenHistory h;
        h.history.operations[0].policy.fifo = true;
        h.send(10, "a", 1).sent[0].group_id = "g";
        h.send(20, "b", 2).sent[0].group_id = "g";
        h.receive(30, "a", 1, 1).seen[0].group_id = "g";
        h.remove(50, 1, 1);
        h.receive_nothing(at);
        h.receive(70, "b", 2, 1).seen[0].group_id = "g";
        EXPECT_EQ(h.fails("L5"), at == 60);
    }
}

TEST(Emptiness, a_delay_keeps_a_message_away_no_longer_than_it_lasts) {
    WrittenHistory h;
    const Disturbances none;
    h.send(10, "a", 1).sent[0].delay_ms = 2'000;
    Operation& empty = h.receive_nothing(3'100);
    h.receive(9'000, "a", 1, 1);
    EXPECT_TRUE(h.fails("L5", in_simulator(none)));
    empty.invoked_ns = 2'900 * ms;
    EXPECT_FALSE(h.fails("L5", in_simulator(none)));
}

TEST(Emptiness, an_sqs_lease_ends_as_its_receive_or_its_last_change_says) {
    WrittenHistory h;
    const Disturbances none;
    h.send(10, "a", 1);
    Operation& first = h.receive(20, "a", 1, 1);
    first.protocol = Protocol::sqs_query;
    first.seen[0].leased_until = {};
    first.visibility_ms = 5'000;
    Operation& change = h.change(30, 1, 1, 0);
    h.receive_nothing(3'000);
    h.receive(9'000, "a", 1, 2);
    EXPECT_TRUE(h.fails("L4", in_simulator(none)));
    WrittenHistory::fail(change);
    EXPECT_FALSE(h.fails("L4", in_simulator(none)));
    first.visibility_ms = 1'000;
    EXPECT_TRUE(h.fails("L4", in_simulator(none)));
    h.history.operations[0].policy.receives_max = 1;  // it may be a dead letter that waits
    h.history.operations[0].attributes.receives_max = 1;
    EXPECT_FALSE(h.fails("L4", in_simulator(none)));
}

TEST(Waiting, a_fault_excuses_only_the_polls_that_overlap_it) {
    WrittenHistory h;
    Operation& poll = h.add(OpKind::receive, 5, 3'000);
    poll.wait_ms = 2'995;
    h.send(10, "a", 1);
    h.receive(2'000, "a", 1, 1);
    Disturbances faults;
    faults.add({"pause", Excuse::service, {3'001 * ms, never_ns}});
    EXPECT_TRUE(h.fails("L5", in_simulator(faults)));
    faults.add({"pause", Excuse::service, {0, 5 * ms}});
    EXPECT_FALSE(h.fails("L5", in_simulator(faults)));
}

TEST(Waiting, an_empty_poll_lasts_as_long_as_it_or_its_queue_says) {
    WrittenHistory h;
    const Disturbances none;
    Operation& poll = h.add(OpKind::receive, 10, 3'010);
    poll.wait_ms = 3'000;
    EXPECT_FALSE(h.fails("L5", in_simulator(none)));
    poll.wait_ms = 4'000;
    EXPECT_TRUE(h.fails("L5", in_simulator(none)));
    poll.default_wait = true;
    for (const int64_t wait_ms : {0, 3'000, 4'000}) {
        h.history.operations[0].attributes.receive_wait_ms = wait_ms;
        EXPECT_EQ(h.fails("L5", in_simulator(none)), wait_ms != 3'000) << wait_ms;
    }
}

// Adds a hundred statuses of that length, starting at that moment.
void add_statuses(WrittenHistory& h, int64_t from_ms, int64_t length_ms, const char* queue = "orders") {
    h.history.operations.reserve(10'000);
    for (int64_t i = 0; i < 100; ++i) {
        Operation& op = h.add(OpKind::peek, from_ms + i, from_ms + i + length_ms);
        op.queue = queue;
        op.at = {};
    }
}

TEST(Overload, is_recovered_from) {
    for (const bool recovers : {true, false}) {
        WrittenHistory h;
        add_statuses(h, 1'000, 2);
        add_statuses(h, 3'000, 2);
        h.history.phases = {{"before", 1'000 * ms, 1'100 * ms, ""},
                            {"after", 3'000 * ms, (recovers ? 3'100 : 3'200) * ms, ""}};
        EXPECT_EQ(h.fails("L12"), !recovers);
    }
}

TEST(Fairness, others_stay_quick_beside_a_hot_queue) {
    for (const int64_t length : {4, 400}) {
        WrittenHistory h;
        add_statuses(h, 1'000, 4);
        add_statuses(h, 3'000, 2'000, "hot");
        add_statuses(h, 3'000, length);
        h.history.phases = {{"calm", 1'000 * ms, 1'100 * ms, ""}, {"hot", 3'000 * ms, 3'100 * ms, "hot"}};
        EXPECT_EQ(h.fails("L13"), length == 400);
    }
}

// Calls that fail quickly or never return do not count as quick.
TEST(Fairness, refusals_are_no_quick_answers) {
    for (const char* invariant : {"L13", "L14"}) {
        for (const bool refused : {false, true}) {
            for (const bool returned : {true, false}) {
                WrittenHistory h;
                add_statuses(h, 1'000, 4);
                add_statuses(h, 3'000, 4);
                size_t number = 0;
                for (Operation& op : h.history.operations) {
                    if (!refused || op.invoked_ns < 3'000 * ms || number++ % 2 == 0) continue;
                    op.outcome = OpOutcome::fail;
                    if (!returned) op.returned_ns = never_ns;
                }
                const bool hot = invariant == std::string("L13");
                h.history.phases = {{hot ? "calm" : "sound", 1'000 * ms, 1'100 * ms, ""},
                                    {hot ? "hot" : "one_slow", 3'000 * ms, 3'100 * ms, ""}};
                EXPECT_TRUE(phases_tell(h.history));
                EXPECT_EQ(h.fails(invariant), refused) << invariant << " " << returned;
            }
        }
    }
}

TEST(Overload, answers_that_come_much_later_are_no_recovery) {
    for (const int64_t length : {2, 8'000}) {
        WrittenHistory h;
        add_statuses(h, 1'000, 2);
        add_statuses(h, 30'000, length);
        h.history.phases = {{"before", 1'000 * ms, 1'100 * ms, ""}, {"after", 30'000 * ms, 30'100 * ms, ""}};
        EXPECT_EQ(h.fails("L12"), length == 8'000);
    }
}

TEST(Growth, calls_take_twice_as_long_at_most) {
    for (const char* phase : {"growing", "twice_the_load"}) {
        for (const int64_t after : {23, 25}) {
            WrittenHistory h;
            add_statuses(h, 1'000, 12);
            add_statuses(h, 3'000, after);
            h.history.phases = {{"at_rest", 1'000 * ms, 1'100 * ms, ""}, {phase, 3'000 * ms, 3'100 * ms, ""}};
            EXPECT_EQ(h.fails("L31"), after == 25) << phase;
        }
    }
}

// Calls of the attackers themselves do not count.
TEST(Attacked, others_take_twice_as_long_at_most) {
    for (const auto& [after, fails] : {std::pair{23, false}, {25, true}}) {
        WrittenHistory h;
        add_statuses(h, 1'000, 12);
        add_statuses(h, 3'000, after);
        add_statuses(h, 3'000, 400);
        for (Operation& op : h.history.operations) op.hostile = op.returned_ns - op.invoked_ns >= 400 * ms;
        h.history.phases = {{"unharmed", 1'000 * ms, 1'100 * ms, ""}, {"attacked", 3'000 * ms, 3'100 * ms, ""}};
        EXPECT_EQ(h.fails("H5"), fails) << after;
    }
}

TEST(Phases, tell_nothing_if_the_first_went_wrong) {
    WrittenHistory h;
    EXPECT_FALSE(phases_tell(h.history));
    add_statuses(h, 3'000, 4);
    h.history.phases = {{"sound", 1'000 * ms, 1'100 * ms, ""}, {"one_slow", 3'000 * ms, 3'100 * ms, ""}};
    EXPECT_FALSE(phases_tell(h.history));
    add_statuses(h, 1'000, 4);
    EXPECT_TRUE(phases_tell(h.history));
    h.history.operations.back().outcome = OpOutcome::fail;  // one of a hundred calls may fail
    EXPECT_TRUE(phases_tell(h.history));
    h.history.operations[h.history.operations.size() - 2].outcome = OpOutcome::fail;
    EXPECT_FALSE(phases_tell(h.history));
}

// Calls may take twice as long as before, and are never called slow below 20 ms.
TEST(GrayFailure, one_slow_node_is_carried) {
    for (const auto& [before, after, fails] :
         {std::tuple{12, 23, false}, {12, 25, true}, {4, 19, false}, {4, 21, true}}) {
        WrittenHistory h;
        add_statuses(h, 1'000, before);
        add_statuses(h, 3'000, after);
        h.history.phases = {{"sound", 1'000 * ms, 1'100 * ms, ""}, {"one_slow", 3'000 * ms, 3'100 * ms, ""}};
        EXPECT_EQ(h.fails("L14"), fails) << before << " " << after;
    }
}

}  // namespace
}  // namespace quern::harness
