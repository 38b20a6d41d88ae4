// The index of stored bodies, and the packed vector that holds its slots.
#include "system/storage/bodies/body_index.h"

#include <gtest/gtest.h>
#include <rapidcheck.h>

#include "system/base/prng.h"

namespace quern::storage {
namespace {

TEST(BodyIndex, behaves_like_a_map) {
    EXPECT_TRUE(rc::check([](const std::vector<std::pair<uint16_t, bool>>& steps) {
        BodyIndex index(*rc::gen::element<size_t>(1, 3, 512));
        std::map<uint64_t, uint32_t> model;
        for (const auto& [key, insert] : steps) {
            // Keys are repeated and spread over several chunks.
            for (uint64_t k = key % 700; k < 1400; k += 7) {
                if (insert) {
                    const auto unit = static_cast<uint32_t>(k + 1);
                    RC_ASSERT(index.insert({k, 0, 8, 1, unit}) == model.emplace(k, unit).second);
                } else {
                    const std::optional<BodySlot> erased = index.erase({LogIndex(k), 0, 8});
                    RC_ASSERT(erased.has_value() == (model.erase(k) == 1));
                    if (erased) RC_ASSERT(erased->unit == k + 1);
                }
            }
        }
        RC_ASSERT(index.size() == model.size());
        RC_ASSERT(index.list({}, SIZE_MAX).size() == model.size());
        for (uint64_t k = 0; k < 1400; ++k) {
            const std::optional<BodySlot> slot = index.find({LogIndex(k), 0, 8});
            RC_ASSERT(slot.has_value() == model.contains(k));
            if (slot) RC_ASSERT(slot->unit == model.at(k));
        }
    }));
}

TEST(BodyIndex, a_relocated_body_is_found_in_its_new_place_and_its_neighbours_stay) {
    BodyIndex index(4);
    for (uint32_t i = 0; i < 10; ++i) index.insert({7, i * 100, 100, 1, i});
    const BodySlot moved{7, 500, 100, 70'000, 4'000'000'000};
    index.relocate(moved);
    for (uint32_t i = 0; i < 10; ++i) {
        const BodySlot expected = i == 5 ? moved : BodySlot{7, i * 100, 100, 1, i};
        EXPECT_EQ(index.find(expected.body()), expected);
    }
}

TEST(BodyIndex, a_backlog_takes_less_than_ten_bytes_per_body) {
    for (const uint32_t per_entry : {1U, 1000U}) {
        BodyIndex index(512);
        Prng random(1);
        uint32_t offset_bytes = 0;
        uint32_t unit = 0;
        for (uint32_t i = 0; i < 100'000; ++i) {
            const auto size_bytes = static_cast<uint32_t>(50 + random.below(100));
            if (i % per_entry == 0) offset_bytes = 40;
            index.insert({uint64_t{5'000'000'000} + i / per_entry, offset_bytes, size_bytes, 1 + i / 30'000, unit});
            offset_bytes += size_bytes;
            unit += size_bytes / 8 + 4;
        }
        EXPECT_LT(index.memory_bytes(), index.size() * 10) << per_entry;
    }
}

// Most slots resemble each other; a few differ in any byte.
BodySlot similar_slot(Prng& random) {
    const auto field = [&random] { return random.chance(1, 40) ? random.next() >> random.below(64) : random.below(3); };
    const auto half = [&field] { return static_cast<uint32_t>(field()); };
    return {field(), half(), half(), half(), half()};
}

void change_both(PackedSlots& packed, std::vector<BodySlot>& model, Prng& random) {
    const BodySlot slot = similar_slot(random);
    const size_t place = random.below(model.size() + 1);
    const auto at = model.begin() + static_cast<ptrdiff_t>(place);
    const uint64_t choice = place == model.size() ? 0 : random.below(40);
    if (choice < 20) {
        packed.insert(place, slot);
        model.insert(at, slot);
    } else if (choice < 32) {
        packed.erase(place);
        model.erase(at);
    } else if (choice < 38) {
        packed.set(place, slot);
        *at = slot;
    } else if (choice == 38) {
        packed.shrink_to_fit();
    } else if (random.chance(1, 2)) {
        packed = packed.split_off(place);
        model.erase(model.begin(), at);
    } else {
        packed.split_off(place);
        model.erase(at, model.end());
    }
}

TEST(PackedSlots, behaves_like_a_vector) {
    for (uint64_t seed = 1; seed <= 200; ++seed) {
        Prng random(seed);
        PackedSlots packed;
        std::vector<BodySlot> model;
        for (int step = 0; step < 300; ++step) {
            change_both(packed, model, random);
            std::vector<BodySlot> unpacked(packed.size());
            for (size_t i = 0; i < packed.size(); ++i) unpacked[i] = packed[i];
            ASSERT_EQ(unpacked, model) << "seed " << seed << ", step " << step;
        }
    }
}

TEST(PackedSlots, a_sliding_window_does_not_grow) {
    PackedSlots packed;
    for (uint32_t i = 0; i < 50'000; ++i) {
        packed.push_back({i, 0, 8, 1, 0});
        if (packed.size() > 10) packed.erase(0);
    }
    EXPECT_LT(packed.memory_bytes(), 200U);
}

}  // namespace
}  // namespace quern::storage
