#include "harness/backups/cut_ledger.h"

#include <gtest/gtest.h>

namespace quern::harness {
namespace {

TEST(CutLedger, names_what_is_missing_or_too_much) {
    CutLedger ledger;
    for (const char* body : {"kept", "deleted", "unsure"}) ledger.sending("q", body);
    for (const char* body : {"kept", "deleted"}) ledger.sent("q", body, {5});
    ledger.deleting("q", "deleted");
    ledger.deleted("q", "deleted", {10});
    ledger.seen("q", {11});
    ledger.deleting("q", "kept");
    ledger.sending("q", "late");
    const auto wrong = [&](std::vector<std::string> bodies) {
        return ledger.judge({{"q", bodies}}, {10}, true).wrong.size();
    };
    EXPECT_EQ(wrong({"kept"}), 0u);
    EXPECT_EQ(wrong({"kept", "unsure"}), 0u);
    EXPECT_EQ(wrong({}), 1u);
    for (const char* body : {"kept", "deleted", "late", "invented"}) EXPECT_EQ(wrong({"kept", body}), 1u) << body;
}

}  // namespace
}  // namespace quern::harness
