// Every file and folder of one node is deleted, emptied, truncated or replaced by an older copy, while a second replica
// is behind and the third is down. No acknowledged message may be lost, and `quern-disk check` must agree with the node.
#include <gtest/gtest.h>

#include <map>
#include <set>

#include "system/disk/check.h"
#include "tests/unit/node/direct_client.h"
#include "tests/unit/storage/mem_world.h"

namespace quern::sim {
namespace {

using Files = std::map<std::string, Buffer>;
enum class Accident : uint8_t { deleted, emptied, truncated, older_copy, older_copy_in_place };

Files files_of(Machine& machine) {
    Files files;
    for (const auto& [path, inode] : machine.disk().platter().files()) {
        MutableBuffer bytes(inode->size());
        EXPECT_TRUE(inode->read(0, bytes.span()));
        files[path] = std::move(bytes).freeze();
    }
    return files;
}

void overwrite(Machine& machine, const std::string& path, const Buffer& bytes) {
    const InodeRef inode = *machine.disk().platter().open(path, OpenMode::create_or_open);
    inode->resize(0);
    if (!bytes.empty()) inode->write_done(inode->write_begin(0, bytes));
    inode->sync_done(inode->sync_point());
}

Result<disk::Findings> check_files(const Files& files) {
    test::MemWorld world;
    for (const auto& [path, bytes] : files) {
        world.disk.open(path, OpenMode::create_new, [](const Result<std::unique_ptr<File>>&) {});
        world.run();
        world.disk.inode(path).bytes.assign(bytes.span().begin(), bytes.span().end());
    }
    disk::NodeFiles directory("copy", world.env, world.disk, [&world](Callback<bool()>) { world.run(); });
    return disk::check_directory(directory);
}

// Node 2 has snapshots, stored bodies, several WAL segments, and messages that node 3 lacks.
struct ThreeNodes {
    World world;
    Cluster cluster{world, {.balancers = 1, .data_groups = 1, .snapshot_entries = 25, .segment_bytes = 256 << 10}};
    DirectClient client{world, "c1", cluster.client_endpoints()[0]};
    std::set<std::string> acknowledged;
    Files older;

    explicit ThreeNodes(uint64_t seed) : world({.seed = seed}) {
        EXPECT_TRUE(cluster.wait_healthy(Duration::seconds(20)) && client.connect());
        EXPECT_TRUE(client.call("orders", wire::CreateQueueRequest{}).has_value());
        send(30 + seed % 7);
        world.run_for(Duration::milliseconds(100));
        older = files_of(node(2));
        send(25);
        node(3).kill();
        send(10 + seed % 5);
    }
    Machine& node(size_t number) { return *cluster.storage_machines()[number - 1]; }

    void send(size_t count) {
        for (size_t attempt = 0; count > 0 && attempt < 100; ++attempt) {
            const std::string body = std::to_string(++bodies) + std::string(2000, 'x');
            const auto sent = client.call("orders", send_request(body));
            if (!sent || sent->error.code != ErrorCode::ok) continue;
            acknowledged.insert(body);
            --count;
        }
        EXPECT_EQ(count, 0U);
    }

    // Strikes the files whose paths begin with `target`. Returns false if that changes nothing.
    bool strike(const std::string& target, Accident accident) {
        const Files before = files_of(node(2));
        const bool restores = accident >= Accident::older_copy;
        if (restores && !target.ends_with("/") && !target.empty() && !older.contains(target)) return false;
        for (const auto& [path, bytes] : before) {
            if (!path.starts_with(target)) continue;
            if (accident == Accident::deleted || accident == Accident::older_copy) {
                EXPECT_TRUE(node(2).disk().platter().remove(path).has_value());
            } else if (!restores) {
                const uint64_t kept = accident == Accident::emptied ? 0 : mix64(world.seed()) % (bytes.size() + 1) / 2;
                overwrite(node(2), path, bytes.slice(0, kept));
            }
        }
        for (const auto& [path, bytes] : older) {
            if (restores && path.starts_with(target)) overwrite(node(2), path, bytes);
        }
        return true;
    }

    // Starts nodes 2 and 3, which may elect a leader before node 1 is back.
    void restart_without_node_1() {
        node(2).start();
        node(3).start();
        world.run_for(Duration::seconds(5));
    }

    size_t lost_messages() {
        std::set<std::string> missing = acknowledged;
        for (int attempt = 0; attempt < 5 && !missing.empty(); ++attempt) {
            world.run_for(Duration::seconds(2));
            const auto seen = client.call("orders", wire::PeekRequest{.from = {}, .messages_max = 1000});
            if (!seen || seen->error.code != ErrorCode::ok) continue;
            for (const auto& message : std::get<wire::PeekResponse>(seen->body).messages)
                missing.erase(std::string(message.message.body()));
        }
        return missing.size();
    }

    uint64_t damage_found() { return node(2).env().metrics.counter("damage_found_total").value; }

    size_t bodies = 0;
};

// Returns each file, and each folder.
std::set<std::string> targets_at(uint64_t seed) {
    ThreeNodes nodes(seed);
    std::set<std::string> targets;
    for (const auto& [path, bytes] : files_of(nodes.node(2))) {
        targets.insert(path);
        if (const size_t slash = path.find('/'); slash != std::string::npos) targets.insert(path.substr(0, slash + 1));
    }
    for (const char* expected : {"superblock", "nodes", "wal/", "snapshots/", "bodies/"})
        EXPECT_TRUE(targets.contains(expected)) << expected;
    return targets;
}

struct FileAccidents : testing::TestWithParam<Accident> {
    // Each accident has a seed of its own; --gtest_shuffle --gtest_repeat=N tries others.
    uint64_t seed =
        1 + static_cast<uint64_t>(GetParam()) +
        (GTEST_FLAG_GET(shuffle) ? static_cast<uint64_t>(testing::UnitTest::GetInstance()->random_seed()) : 0);
};

TEST_P(FileAccidents, on_a_stopped_node_lose_nothing) {
    for (const std::string& target : targets_at(seed)) {
        SCOPED_TRACE(target + ", seed " + std::to_string(seed));
        ThreeNodes nodes(seed);
        nodes.node(1).kill();
        nodes.node(2).kill();
        if (!nodes.strike(target, GetParam())) continue;
        const Result<disk::Findings> checked = check_files(files_of(nodes.node(2)));
        nodes.restart_without_node_1();
        EXPECT_EQ(nodes.cluster.fails_to_start(nodes.node(2)), !checked.has_value());
        if (checked && !checked->damage.empty()) {
            EXPECT_GT(nodes.damage_found(), 0U) << checked->damage.front();
        }
        nodes.node(1).start();
        EXPECT_EQ(nodes.lost_messages(), 0U);
        EXPECT_TRUE(nodes.cluster.fatal_stops().empty());
    }
}

TEST_P(FileAccidents, on_a_running_node_are_repaired_or_stop_it) {
    for (const std::string& target : targets_at(seed)) {
        SCOPED_TRACE(target + ", seed " + std::to_string(seed));
        ThreeNodes nodes(seed);
        if (!nodes.strike(target, GetParam())) continue;
        nodes.world.run_for(Duration::seconds(25));
        const bool has_stopped = !nodes.node(2).running();
        if (target != "superblock") {
            EXPECT_FALSE(has_stopped);
        }
        if (!has_stopped) {
            nodes.send(3);
            nodes.world.run_for(Duration::seconds(25));
            nodes.node(2).kill();
            const Result<disk::Findings> checked = check_files(files_of(nodes.node(2)));
            EXPECT_TRUE(checked && checked->damage.empty())
                << (checked ? checked->damage.front() : checked.error().to_string());
        }
        nodes.node(1).kill();
        nodes.restart_without_node_1();
        EXPECT_EQ(nodes.cluster.fails_to_start(nodes.node(2)), has_stopped);
        if (has_stopped) nodes.node(1).start();
        EXPECT_EQ(nodes.lost_messages(), 0U);
    }
}

std::string name_of_accident(const testing::TestParamInfo<Accident>& info) {
    constexpr std::array names{"deleted", "emptied", "truncated", "older_copy", "older_copy_in_place"};
    return names.at(info.index);
}

INSTANTIATE_TEST_SUITE_P(Each, FileAccidents,
                         testing::Values(Accident::deleted, Accident::emptied, Accident::truncated,
                                         Accident::older_copy, Accident::older_copy_in_place),
                         name_of_accident);

// Nothing on node 2 shows that all its files are older. It helps to elect node 3, and node 1 has the only copy.
void expect_salvage_after_whole_rollback(bool node_1_restarts) {
    ThreeNodes nodes(5);
    nodes.world.run_for(Duration::milliseconds(300));
    node_1_restarts ? nodes.node(1).kill() : nodes.node(1).pause();
    nodes.node(2).kill();
    ASSERT_TRUE(nodes.strike("", Accident::older_copy));
    nodes.restart_without_node_1();
    const size_t messages = nodes.acknowledged.size();
    nodes.send(1);
    const Files kept = files_of(nodes.node(1));
    ASSERT_EQ(check_files(kept).value().messages, messages);
    node_1_restarts ? nodes.node(1).start() : nodes.node(1).resume();
    nodes.world.run_for(Duration::seconds(5));
    ASSERT_EQ(nodes.cluster.fatal_stops().size(), 1U);
    EXPECT_NE(nodes.cluster.fatal_stops()[0].error.detail.find("quern-disk salvage"), std::string::npos);

    nodes.node(1).start();
    nodes.world.run_for(Duration::seconds(5));
    EXPECT_TRUE(nodes.cluster.fails_to_start(nodes.node(1)));
    Files left = files_of(nodes.node(1));
    EXPECT_FALSE(check_files(left).has_value());
    left["superblock"] = kept.at("superblock");
    EXPECT_EQ(check_files(left).value().messages, messages);
}

TEST(WholeRollback, stops_the_paused_replica_that_has_the_messages) { expect_salvage_after_whole_rollback(false); }
TEST(WholeRollback, stops_the_restarted_replica_that_has_the_messages) { expect_salvage_after_whole_rollback(true); }

}  // namespace
}  // namespace quern::sim
