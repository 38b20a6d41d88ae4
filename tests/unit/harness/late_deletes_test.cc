// Tests what the checkers demand of late deletes, with each value of the attribute and of the cluster's default.
#include <gtest/gtest.h>

#include "tests/unit/harness/written_history.h"

namespace quern::harness {
namespace {

struct LateDeleteHistory : WrittenHistory {
    LateDeleteHistory(uint8_t attribute, bool cluster_accepts) {
        history.operations[0].policy.late_deletes = attribute;
        history.accepts_late_deletes = cluster_accepts;
        send(10, "a", 1);
        receive(20, "a", 1, 1);
        receive(2'000, "a", 1, 2);
        remove(2'100, 1, 1);
    }
    void deliver_again() {
        receive(4'000, "a", 1, 3);
        remove(4'100, 1, 3);
    }
};

TEST(LateDeleteChecks, the_message_must_be_gone_if_and_only_if_the_queue_accepts_them) {
    for (const uint8_t attribute : {late_deletes_as_cluster, late_deletes_ignore, late_deletes_accept}) {
        for (const bool cluster_accepts : {false, true}) {
            const bool accepts =
                attribute == late_deletes_as_cluster ? cluster_accepts : attribute == late_deletes_accept;
            LateDeleteHistory h(attribute, cluster_accepts);
            EXPECT_EQ(h.fails("Q1"), !accepts) << h.words;
            h.deliver_again();
            EXPECT_EQ(h.fails("Q3"), accepts) << h.words;
        }
    }
}

TEST(LateDeleteChecks, either_may_happen_while_the_attribute_changes) {
    LateDeleteHistory h(late_deletes_ignore, false);
    Operation& change = h.add(OpKind::set_attributes, 2'100, 2'200);
    change.attribute_mask = late_deletes_mask;
    change.policy.late_deletes = late_deletes_accept;
    EXPECT_FALSE(h.fails("Q1")) << h.words;
    h.deliver_again();
    EXPECT_FALSE(h.fails("Q3")) << h.words;
}

TEST(LateDeleteChecks, a_status_counts_each_ignored_one_once) {
    LateDeleteHistory h(late_deletes_as_cluster, false);
    h.deliver_again();
    Operation& status = h.add(OpKind::status, 5'000, 5'001);
    status.counters = {.sent = 1, .received = 3, .deleted = 1};
    for (const uint64_t count : {0u, 1u, 2u}) {
        status.counters.late_deletes_ignored = count;
        EXPECT_EQ(h.fails("Q14"), count != 1) << h.words;
    }
}

TEST(LateDeleteChecks, a_hostile_delete_can_be_late_for_a_message_that_no_response_shows) {
    for (const bool accepts : {false, true}) {
        for (const int64_t deleted_at : {2'100, 6'000}) {
            WrittenHistory h;
            h.history.accepts_late_deletes = accepts;
            WrittenHistory::lose(h.send(10, "a", 1));
            Operation& deletion = h.remove(deleted_at, 1, 1);
            deletion.hostile = true;
            WrittenHistory::lose(deletion);
            Operation& status = h.add(OpKind::status, 5'000, 5'001);
            status.counters = {.ready = 1, .live_bytes = 1, .sent = 1, .received = 2, .late_deletes_ignored = 1};
            EXPECT_EQ(h.fails("Q14"), accepts || deleted_at > 5'001) << h.words;
        }
    }
}

TEST(LateDeleteChecks, a_duplicate_receive_can_make_a_delete_late_only_after_the_lease) {
    for (const int64_t deleted_at : {500, 2'100}) {
        WrittenHistory h;
        h.send(10, "a", 1);
        h.receive(20, "a", 1, 1);
        h.remove(deleted_at, 1, 1);
        Operation& status = h.add(OpKind::status, 5'000, 5'001);
        status.counters = {.ready = 1, .live_bytes = 1, .sent = 1, .received = 2, .late_deletes_ignored = 1};
        EXPECT_EQ(h.fails("Q14"), deleted_at < WrittenHistory::visibility) << h.words;
        status.counters.late_deletes_ignored = 2;
        EXPECT_TRUE(h.fails("Q14"));
    }
}

}  // namespace
}  // namespace quern::harness
