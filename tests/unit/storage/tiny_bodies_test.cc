// Tests that very many tiny bodies hold up no turn of the loop. Bounds in bytes alone would let a million pass.
#include <gtest/gtest.h>

#include "system/storage/bodies/group_bodies.h"
#include "tests/unit/storage/mem_world.h"

namespace quern::test {
namespace {

using namespace storage;

struct TinyBodies : ::testing::Test, GroupBodies::Listener {
    MemWorld world;
    GroupBodies bodies{world.env, {{1, 2}, {3, 4}, GroupId(1)}, 64 << 20, *this};
    uint32_t appended = 0;

    void on_bodies_failed(const Error& error) override { ADD_FAILURE() << error.to_string(); }
    void on_rewrite_wanted(GroupId) override {}
    static BodyRef ref(uint32_t number) { return {LogIndex(1), number, 1}; }
    void append(uint32_t count) {
        std::vector<GroupBodies::Item> items;
        while (items.size() < count) items.push_back({ref(appended++), Buffer::copy_of("x")});
        bodies.append(std::move(items), [](const Result<void>& written) { EXPECT_TRUE(written.has_value()); });
        world.run();
    }
    size_t files() const { return world.disk.paths().size(); }
};

TEST_F(TinyBodies, fill_a_segment_by_their_number) {
    append(256 * 1024 - 1);
    append(1);
    EXPECT_EQ(files(), 1u);
    append(1);
    EXPECT_EQ(files(), 2u);
}

TEST_F(TinyBodies, are_rewritten_some_thousand_at_a_time) {
    append(200'000);
    // The first steps find nothing alive, and must not be taken for the end.
    for (uint32_t number = 0; number < 150'000; ++number) bodies.drop(ref(number));
    world.run_for(world.tuning.rewrite_patience);
    bool done = false;
    uint64_t before = bodies.file_bytes();
    uint64_t most = 0;
    Callback<void()> look = [&] {
        const uint64_t now = bodies.file_bytes();
        most = std::max(most, now - std::min(now, std::exchange(before, now)));
        if (!done) world.post([&] { look(); });
    };
    bodies.rewrite([&] { done = true; });
    look();
    world.run();
    EXPECT_LE(most, body_header_bytes + 4096 * body_record_bytes(1));
    EXPECT_EQ(bodies.file_bytes(), body_header_bytes + 50'000 * body_record_bytes(1));
    bodies.check_invariants();
}

}  // namespace
}  // namespace quern::test
