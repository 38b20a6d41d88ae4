#include "system/base/bucket_map.h"

#include <gtest/gtest.h>

namespace quern {
namespace {

struct Itself {
    uint64_t operator()(uint64_t key) const { return key; }
};
struct Colliding {
    uint64_t operator()(uint64_t) const { return 7; }
};

// The table grows and shrinks twice, while a tree remembers where each value should be.
template <typename Fold>
void expect_values_stay_in_place() {
    BucketMap<uint64_t, int, Fold> table;
    std::map<uint64_t, int*> places;
    for (int round = 0; round < 2; ++round) {
        for (uint64_t n = 0; n < 1000; ++n) places[n * n] = &table.add(n * n);
        while (!places.empty()) {
            ASSERT_EQ(table.size(), places.size());
            for (const auto& [key, place] : places) ASSERT_EQ(table.find(key), place);
            const uint64_t key = places.extract(places.begin()).key();
            table.erase(key);
            ASSERT_EQ(table.find(key), nullptr);
        }
    }
}

TEST(BucketMap, values_keep_their_addresses) { expect_values_stay_in_place<Itself>(); }
TEST(BucketMap, keys_that_all_collide_are_told_apart) { expect_values_stay_in_place<Colliding>(); }

TEST(BucketMap, has_as_many_buckets_as_its_size_needs) {
    BucketMap<uint64_t, int, Itself> table;
    for (uint64_t key = 0; key < 1024; ++key) table.add(key);
    EXPECT_EQ(table.buckets(), 512u);
    table.add(1024);
    for (uint64_t key = 1024; key >= 256; --key) table.erase(key);
    EXPECT_EQ(table.buckets(), 1024u) << "keys that come and go at a boundary must not rebuild the table each time";
    for (uint64_t key = 0; key < 256; ++key) table.erase(key);
    EXPECT_LE(table.buckets(), 2u);
}

}  // namespace
}  // namespace quern
