#include "system/base/shared_hash_map.h"

#include <gtest/gtest.h>

#include <functional>

#include "system/base/prng.h"

namespace quern {
namespace {

// So many keys have one hash that no depth of the trie parts them.
struct Colliding {
    uint64_t operator()(uint64_t key) const { return key % 7; }
};

template <typename Fold>
void agree_with_a_plain_map() {
    using Small = SharedHashMap<uint64_t, uint64_t, Fold, 12>;
    constexpr uint64_t keys = 2000;
    Prng random(1);
    Small map;
    std::vector<uint64_t> plain(keys);
    size_t size = 0;
    std::vector<std::pair<Small, std::vector<uint64_t>>> copies;
    for (uint64_t step = 1; step < 60'000; ++step) {
        const uint64_t key = random.below(keys);
        const uint64_t value = step / 15'000 % 2 == 0 && random.chance(4, 5) ? step : 0;
        size = size + (value != 0) - (plain[key] != 0);
        map.set(key, plain[key] = value);
        const uint64_t asked = random.below(keys);
        ASSERT_EQ(map.get(asked), plain[asked]);
        ASSERT_EQ(map.size(), size);
        if (step % 1000 == 0) copies.emplace_back(map, plain);
    }
    for (const auto& [copy, then] : copies) {
        Small anew;
        for (uint64_t key = 0; key < keys; ++key) {
            ASSERT_EQ(copy.get(key), then[key]);
            anew.set(key, then[key]);
        }
        EXPECT_TRUE(anew == copy);
        anew.set(0, then[0] + 1);
        EXPECT_FALSE(anew == copy);
        EXPECT_FALSE(copy == anew);
    }
}

TEST(SharedHashMap, agrees_with_a_plain_map_while_it_grows_and_shrinks_and_its_copies_stay_as_they_were) {
    agree_with_a_plain_map<std::identity>();
}

TEST(SharedHashMap, tells_keys_apart_whose_hashes_are_equal) { agree_with_a_plain_map<Colliding>(); }

}  // namespace
}  // namespace quern
