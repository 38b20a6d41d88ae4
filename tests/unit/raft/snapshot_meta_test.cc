#include <gtest/gtest.h>

#include "system/raft/types.h"

namespace quern::raft {
namespace {

TEST(SnapshotMeta, includes_the_entries_that_it_was_made_of_and_no_others) {
    const std::vector<uint64_t> terms = {1, 1, 3, 4, 4};
    SnapshotMeta meta;
    for (const uint64_t term : terms) meta.advance(Term(term), 10);
    EXPECT_EQ(meta.index, LogIndex(5));
    for (size_t i = 0; i < terms.size(); ++i) EXPECT_TRUE(meta.includes(LogIndex(i + 1), Term(terms[i])));
    EXPECT_FALSE(meta.includes(LogIndex(3), Term(1)));
    EXPECT_FALSE(meta.includes(LogIndex(3), Term(2)));
    EXPECT_FALSE(meta.includes(LogIndex(4), Term(3)));
    EXPECT_FALSE(meta.includes(LogIndex(6), Term(4)));
    EXPECT_FALSE(meta.includes(LogIndex(5), Term(5)));
}

TEST(SnapshotMeta, forgets_the_oldest_terms) {
    SnapshotMeta meta;
    for (uint64_t term = 1; term <= 4; ++term) meta.advance(Term(term), 3);
    EXPECT_TRUE(meta.includes(LogIndex(1), Term(1)));
    meta.advance(meta.term.next(), 3);
    EXPECT_FALSE(meta.includes(LogIndex(1), Term(1)));
    EXPECT_TRUE(meta.includes(LogIndex(2), Term(2)));
    EXPECT_EQ(meta.earlier_terms.size(), 3u);
}

}  // namespace
}  // namespace quern::raft
