#include "harness/invariants/message_ledger.h"

#include <gtest/gtest.h>

namespace quern::harness {
namespace {

struct Ledger : testing::Test {
    Ledger() {
        ledger.offer("q #1 padding", true);
        ledger.acknowledge("q #1 padding");
    }
    std::string found;
    MessageLedger ledger{[this](const char* invariant, const std::string&) { found += invariant; }};
};

TEST_F(Ledger, a_message_may_be_seen_again_and_again_under_its_id) {
    for (int i = 0; i < 2; ++i) {
        ledger.identify("q #1", "a");
        ledger.drained("q #1", "a");
        ledger.received("not followed");
    }
    ledger.offer("q #2", true);
    ledger.close();
    EXPECT_EQ(found, "");
}

TEST_F(Ledger, an_acknowledged_message_must_be_drained_unless_somebody_deleted_it) {
    ledger.close();
    EXPECT_EQ(found, "Q1");
    ledger.may_be_deleted("q #1");
    ledger.close();
    EXPECT_EQ(found, "Q1");
}

TEST_F(Ledger, a_second_id_or_copy_is_found_and_so_is_a_body_of_nobody) {
    for (const char* id : {"a", "b"}) {
        ledger.identify("q #1", id);
        ledger.drained("q #1", id);
    }
    ledger.received("q #2");
    EXPECT_EQ(found, "Q10Q12Q19");
}

}  // namespace
}  // namespace quern::harness
