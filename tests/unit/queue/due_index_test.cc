#include "system/queue/messages/due_index.h"

#include <gtest/gtest.h>

#include <set>

#include "system/base/prng.h"

namespace quern::queue {
namespace {

DueMessage item(int64_t due_ms, uint64_t seq) { return {due_ms, MessageSeq{seq}}; }

TEST(DueIndex, gives_the_earliest_and_of_several_the_oldest) {
    DueIndex due(256);
    EXPECT_EQ(due.first(), nullptr);
    due.add(20, MessageSeq{1});
    due.add(10, MessageSeq{3});
    due.add(10, MessageSeq{2});
    EXPECT_EQ(*due.first(), item(10, 2));
    due.remove(10, MessageSeq{2});
    due.remove(10, MessageSeq{7});  // was never there
    EXPECT_EQ(*due.first(), item(10, 3));
    due.remove(10, MessageSeq{3});
    due.remove(20, MessageSeq{1});
    EXPECT_EQ(due.first(), nullptr);
    EXPECT_EQ(due.memory_bytes(), 0u);
}

// Compares the index with a set: times rise, fall and repeat, and the first, the last or any entry is removed.
TEST(DueIndex, agrees_with_a_set) {
    Prng prng(5);
    DueIndex due(256);
    std::set<DueMessage> model;
    for (uint64_t step = 1; step <= 60'000; ++step) {
        const bool grows = step / 10'000 % 2 == 0;
        if (model.empty() || prng.below(8) < (grows ? 6u : 2u)) {
            const auto any = static_cast<int64_t>(prng.below(100'000));
            const int64_t due_ms = prng.below(3) == 0 ? any : static_cast<int64_t>(step / 4);
            due.add(due_ms, MessageSeq{step});
            model.insert(item(due_ms, step));
        } else {
            auto gone = model.begin();
            if (const uint64_t which = prng.below(4); which == 0)
                gone = std::prev(model.end());
            else if (which > 1)
                gone = model.lower_bound(item(static_cast<int64_t>(prng.below(15'000)), 0));
            if (gone == model.end()) gone = model.begin();
            due.remove(gone->due_ms, gone->seq);
            model.erase(gone);
        }
        ASSERT_EQ(due.size(), model.size());
        if (model.empty()) {
            ASSERT_EQ(due.first(), nullptr);
        } else {
            ASSERT_EQ(*due.first(), *model.begin()) << step;
        }
        // At worst there are two full runs of 4 KiB for each that is a quarter full.
        ASSERT_LE(due.memory_bytes(), 160 * model.size() + 16 * 1024);
    }
}

}  // namespace
}  // namespace quern::queue
