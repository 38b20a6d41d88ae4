#include "system/base/shared_map.h"

#include <gtest/gtest.h>

#include <map>

#include "system/base/prng.h"

namespace quern {
namespace {

// Narrow nodes make deep trees.
using Narrow = SharedMap<uint64_t, uint64_t, 8>;
using Plain = std::map<uint64_t, uint64_t>;

Plain items_of(const Narrow& map) {
    Plain items;
    for (const auto* item = map.first(); item != nullptr; item = map.after(item->key)) items[item->key] = item->value;
    return items;
}

TEST(SharedMap, agrees_with_a_plain_map_while_it_grows_and_shrinks_and_its_copies_stay_as_they_were) {
    Prng random(1);
    Narrow map;
    Plain plain;
    std::vector<std::pair<Narrow, Plain>> copies;
    const auto key_of = [](const Narrow::Item* item) { return item == nullptr ? UINT64_MAX : item->key; };
    for (uint64_t step = 0; step < 60'000; ++step) {
        const uint64_t key = step % 7 == 0 ? step / 30 : random.below(2000);
        if (step / 10'000 % 2 == 0 && random.chance(4, 5)) {
            map.edit(key) = plain[key] = step;
        } else {
            map.erase(key);
            plain.erase(key);
        }
        const uint64_t asked = random.below(2001);
        const auto from = plain.lower_bound(asked);
        ASSERT_EQ(key_of(map.from(asked)), from == plain.end() ? UINT64_MAX : from->first);
        ASSERT_EQ(key_of(map.before(asked)), from == plain.begin() ? UINT64_MAX : std::prev(from)->first);
        ASSERT_EQ(map.find(asked) != nullptr, plain.contains(asked));
        ASSERT_EQ(map.size(), plain.size());
        if (step % 1000 == 0) copies.emplace_back(map, plain);
    }
    for (const auto& [copy, then] : copies) EXPECT_EQ(items_of(copy), then);
    for (const auto& [key, value] : plain) map.erase(key);
    EXPECT_EQ(map.first(), nullptr);
}

}  // namespace
}  // namespace quern
