// A small node for the tests of what happens to stored bodies in a crash, and after damage.
#pragma once

#include <gtest/gtest.h>

#include <functional>

#include "tests/unit/storage/mem_world.h"

namespace quern::test {

// A node whose log has a hundred entries with a body each.
class HundredBodies {
public:
    static constexpr uint64_t count = 100;

    HundredBodies() {
        world.tuning.rewrite_patience = {};  // the tests aim at the steps of a rewrite
        EXPECT_TRUE(world.format());
        node_ = world.open().value();
        EXPECT_TRUE(world.commit(*node_, {create_group(1)}));
        for (uint64_t i = 1; i <= count; ++i) EXPECT_TRUE(world.commit(*node_, {entries(1, i, 1, {content(i)})}));
    }
    void store(uint64_t index) {
        node_->store_body(GroupId(1), ref(index), Buffer::copy_of(content(index)), [](const Result<void>&) {});
        world.run();
    }
    void store_with_another_size(uint64_t index) {
        node_->store_body(GroupId(1), {LogIndex(index), 0, 1}, Buffer::copy_of("x"), [](const Result<void>&) {});
        world.run();
    }
    void drop(uint64_t index) { node_->drop_body(GroupId(1), ref(index)); }
    // Carries all bodies over, and lets the log go.
    void take_snapshot() {
        std::vector<BodyRef> live;
        for (uint64_t i = 1; i <= count; ++i) live.push_back(ref(i));
        node_->carry_over(GroupId(1), std::move(live), [](const Result<void>& done) { EXPECT_TRUE(done); });
        world.run();
        forget_log(count);
    }
    void forget_log(uint64_t through) { EXPECT_TRUE(world.commit(*node_, {snapshot_at(1, through)})); }
    void retain(std::initializer_list<uint64_t> indexes) {
        std::vector<BodyRef> live;
        for (const uint64_t index : indexes) live.push_back(ref(index));
        node_->retain_bodies(GroupId(1), {}, ref(count), live);
        world.run();
    }
    // Starts the node again, after a power loss if there is a seed for it.
    void restart(std::optional<uint64_t> seed = {}) {
        node_.reset();
        world.forget();
        Prng random(seed.value_or(0));
        seed ? world.disk.crash(random) : world.disk.kill();
        world.options.payload_cache_bytes = 0;
        node_ = world.open().value();
    }
    void lose_power(uint64_t seed) { restart(seed); }
    bool sync() {
        bool good = false;
        node_->sync_bodies(GroupId(1), [&](const Result<void>& done) { good = done.has_value(); });
        world.run();
        return good;
    }
    bool lacks_bodies() const { return !node_->missing_bodies(GroupId(1)).empty(); }
    std::string first_file() const {
        const std::vector<std::string> paths = world.disk.paths();
        return *std::ranges::find_if(paths, [](const auto& path) { return path.starts_with("bodies/"); });
    }
    void drop_all() { node_->drop_all_bodies(GroupId(1)); }
    // Runs `action` when the loop has gone round so many times.
    void after_turns(int turns, std::function<void()> action) {
        world.post([=, this] { turns == 0 ? action() : after_turns(turns - 1, action); });
    }
    // Flips a bit of this body in the segment that has it. Only the first 26 bodies differ from all before them.
    void damage(uint64_t index) {
        for (const std::string& path : world.disk.paths()) {
            if (!path.starts_with("bodies/")) continue;
            const std::vector<uint8_t>& bytes = world.disk.inode(path).bytes;
            const auto wanted = content(index);
            const auto found = std::search(bytes.begin(), bytes.end(), wanted.begin(), wanted.end());
            if (found != bytes.end()) return world.disk.flip(path, found - bytes.begin() + size_bytes / 2);
        }
        FAIL() << "no segment has body " << index;
    }
    // Leaves the first `last` bodies durable in segments, and nowhere else.
    void keep_only_in_segments(uint64_t last) {
        for (uint64_t i = 1; i <= last; ++i) store(i);
        EXPECT_TRUE(sync());
        forget_log(last);
    }
    bool can_read(uint64_t index) {
        bool good = false;
        node_->read_bodies(GroupId(1), {ref(index)}, UserId{}, [&](std::vector<Result<Buffer>> read) {
            good = read.at(0) && read[0]->text() == content(index);
            world.disk.unreadable.clear();  // the disk fails one read only
        });
        world.run();
        return good;
    }

    MemWorld world;

private:
    static constexpr uint32_t size_bytes = 1'000;
    static std::string content(uint64_t index) { return std::string(size_bytes, static_cast<char>('a' + index % 26)); }
    static BodyRef ref(uint64_t index) { return {LogIndex(index), 0, size_bytes}; }

    std::unique_ptr<storage::NodeStorage> node_;
};

}  // namespace quern::test
