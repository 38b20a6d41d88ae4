// Salvage of damaged disks, alone and together.
#include "tests/unit/disk/scripted_cluster.h"

namespace quern::disk {
namespace {

// The entries of group 1: the queue, five sends, a receive of three, and the deletes of the first and the third.
Script five_jobs(uint32_t level) {
    Script script(level);
    script.create("jobs");
    for (const char* body : {"job-1", "job-2", "job-3", "job-4", "job-5"}) script.send("jobs", body);
    script.apply("jobs", queue::Receive{3});
    script.remove("jobs", 1);
    script.remove("jobs", 3);
    return script;
}
const Bodies live_jobs{"job-2", "job-4", "job-5"};

TEST_AT_EACH_LEVEL(SalvageDamage, an_intact_disk_gives_the_live_messages_and_stays_unchanged) {
    Stopped node(five_jobs(level));
    const uint64_t changes = node.world.disk.changes;
    Salvaged result({&node});
    EXPECT_EQ(result.queues["jobs"], live_jobs);
    EXPECT_TRUE(result.complete && result.says("too few replicas are left to tell in groups 0, 1")) << result.said;
    EXPECT_EQ(std::tuple(result.manifest->messages, result.manifest->queues, result.manifest->users),
              std::tuple(3u, 1u, 1u));
    EXPECT_EQ(node.world.disk.changes, changes);
}

TEST_AT_EACH_LEVEL(SalvageDamage, a_skipped_send_does_not_make_a_later_delete_hit_another_message) {
    Stopped node(five_jobs(level));
    node.spoil("wal", "job-2");
    Salvaged result({&node});
    EXPECT_EQ(result.queues["jobs"], (Bodies{"job-3", "job-4", "job-5"}));
    EXPECT_FALSE(result.complete);
    EXPECT_TRUE(result.says("damage: skipped log entry 3 of group 1") && result.says("1 delete and 0 purges"))
        << result.said;
}

TEST_AT_EACH_LEVEL(SalvageDamage, whichever_entry_is_damaged_only_its_own_messages_vanish) {
    const Script script = five_jobs(level);
    for (const auto& [group, log] : script.logs) {
        for (const Buffer& payload : log) {
            Stopped node(script);
            node.spoil("wal", payload.text());
            const Salvaged result({&node});
            EXPECT_FALSE(result.complete);
            for (const std::string& body : live_jobs) {
                const bool was_in_it = payload.text().find(body) != std::string_view::npos;
                EXPECT_EQ(std::ranges::count(result.all, body), was_in_it ? 0 : 1) << body << "\n" << result.said;
            }
        }
    }
}

TEST_AT_EACH_LEVEL(SalvageDamage, what_is_damaged_on_one_disk_is_taken_from_another) {
    const Script script = five_jobs(level);
    Stopped one(script, 1);
    Stopped two(script, {{0, 2}, {1, 4}}, 2);
    one.spoil("wal", "job-2");
    two.spoil("wal", "job-3");
    for (const auto& nodes : {std::vector{&one, &two}, std::vector{&two, &one}}) {
        Salvaged result(nodes);
        EXPECT_EQ(result.queues["jobs"], live_jobs);
        EXPECT_TRUE(result.complete && !result.says("may be missing")) << result.said;
    }
}

TEST_AT_EACH_LEVEL(SalvageDamage, a_later_term_beats_a_longer_log_and_replaced_entries_are_not_borrowed) {
    Script winner(level);
    winner.create("jobs");
    winner.send("jobs", "elected");
    winner.send("jobs", "kept");
    Stopped deposed(five_jobs(level), 1);
    Stopped elected(winner, {{0, 2}, {1, 1}}, 2);
    for (const uint64_t index : {2u, 3u}) elected.append(1, index, 2, winner.logs[1][index - 1]);
    EXPECT_EQ(Salvaged({&deposed, &elected}).all, (Bodies{"elected", "kept"}));
    elected.spoil("wal", "elected");
    EXPECT_EQ(Salvaged({&deposed, &elected}).all, Bodies{"kept"});
}

TEST_AT_EACH_LEVEL(SalvageDamage, a_damaged_body_comes_from_the_wal_or_another_disk_or_is_named) {
    const Script script = five_jobs(level);
    Stopped one(script, 1);
    Stopped behind(script, {{1, 5}}, 2);
    one.snapshot(1, 8);
    one.spoil("bodies", "job-4");
    EXPECT_EQ(Salvaged({&one}).all, live_jobs);
    one.spoil("wal", "job-4");
    EXPECT_EQ(Salvaged({&one, &behind}).all, live_jobs);
    const Salvaged alone({&one});
    EXPECT_EQ(alone.all, (Bodies{"job-2", "job-5"}));
    EXPECT_EQ(alone.manifest->left_out, 1u);
    EXPECT_TRUE(!alone.complete && alone.says("-0000000000000004 of queue jobs")) << alone.said;
}

TEST_AT_EACH_LEVEL(SalvageDamage, a_damaged_snapshot_is_replaced_by_the_log_that_it_covers) {
    Stopped node(five_jobs(level));
    node.snapshot(1, 8);
    node.spoil("snapshots", "QWC1");
    Salvaged result({&node});
    EXPECT_EQ(result.queues["jobs"], live_jobs);
    EXPECT_TRUE(result.complete && result.says(".snap is damaged")) << result.said;
}

TEST_AT_EACH_LEVEL(SalvageDamage, without_snapshot_and_log_the_stored_bodies_go_into_a_queue_of_their_own) {
    Script script = five_jobs(level);
    script.send("jobs", "job-6");
    Stopped node(script);
    node.snapshot(1, 9);
    node.lose("snapshots");
    for (const std::string& body : live_jobs) node.spoil("wal", body);
    Salvaged result({&node});
    EXPECT_EQ(result.queues["salvaged-group-1"], live_jobs);
    EXPECT_EQ(result.queues["jobs"].back(), "job-6");
    EXPECT_FALSE(result.complete);
}

TEST_AT_EACH_LEVEL(SalvageDamage, the_superblock_is_not_needed_and_a_snapshot_outlasts_the_wal) {
    Stopped node(five_jobs(level));
    node.snapshot(1, 9);
    node.lose("superblock");
    Salvaged result({&node});
    EXPECT_EQ(result.queues["jobs"], live_jobs);
    EXPECT_TRUE(result.complete) << result.said;
    node.lose("wal");
    const Salvaged bare({&node});
    EXPECT_EQ(bare.all, live_jobs);
    EXPECT_TRUE(!bare.complete && bare.says("the write-ahead log is missing")) << bare.said;
    node.lose("snapshots");
    EXPECT_FALSE(Salvaged({&node}).manifest);
}

TEST_AT_EACH_LEVEL(SalvageDamage, a_torn_tail_is_no_damage) {
    Script script = five_jobs(level);
    const std::string torn(2000, 't');
    script.send("jobs", torn);
    Stopped node(script);
    std::vector<uint8_t>& bytes = node.world.disk.inode("wal/0000000001.seg").bytes;
    std::fill(bytes.begin() + static_cast<ptrdiff_t>(as_text(bytes).find(torn)), bytes.end(), 0);
    const Salvaged result({&node});
    EXPECT_EQ(result.all, live_jobs);
    EXPECT_TRUE(result.complete && result.says("unfinished write")) << result.said;
}

TEST_AT_EACH_LEVEL(SalvageDamage, a_truncated_log_is_damage_unless_the_intact_disks_must_have_everything) {
    const Script script = five_jobs(level);
    Stopped truncated(script, 1);
    std::vector<uint8_t>& bytes = truncated.world.disk.inode("wal/0000000001.seg").bytes;
    bytes.resize(as_text(bytes).find("job-4") / storage::block_bytes * storage::block_bytes);
    Stopped current(script, 2);
    Stopped stale(script, {{0, 2}, {1, 2}}, 3);
    Stopped without_the_data_group(script, {{0, 2}}, 2);
    Stopped older_copy(script, {{0, 2}, {1, 2}}, 1);
    for (const auto& nodes :
         {std::vector{&truncated}, std::vector{&truncated, &stale}, std::vector{&stale, &truncated},
          std::vector{&truncated, &stale, &without_the_data_group}, std::vector{&truncated, &stale, &older_copy}}) {
        const Salvaged result(nodes);
        EXPECT_EQ(result.all, (Bodies{"job-1", "job-2", "job-3"}));
        EXPECT_TRUE(!result.complete && result.says("damage: node1: the last WAL segment was cut short"))
            << result.said;
    }
    const Salvaged result({&truncated, &stale, &current});
    EXPECT_EQ(result.all, live_jobs);
    EXPECT_TRUE(result.complete && result.says("note: node1: the last WAL segment was cut short")) << result.said;
}

TEST_AT_EACH_LEVEL(SalvageDamage, a_missing_last_segment_is_pointed_out) {
    Script script = five_jobs(level);
    for (int i = 0; i < 3; ++i) script.send("jobs", std::string(100'000, 'x'));
    Stopped node(script);
    EXPECT_FALSE(Salvaged({&node}).says("the end of the log"));
    node.lose("wal/0000000002.seg");
    const Salvaged marked({&node});
    EXPECT_TRUE(!marked.complete && marked.says("wal/0000000002.seg is missing")) << marked.said;

    // Earlier releases kept no watermark.
    for (const size_t slot : {storage::durable_watermark_offset, storage::recent_watermark_offset})
        std::fill_n(node.world.disk.inode("superblock").bytes.data() + slot, storage::watermark_bytes, 0);
    const Salvaged result({&node});
    EXPECT_TRUE(result.says("the end of the log of node1, if wal/0000000002.seg has been lost")) << result.said;
}

TEST_AT_EACH_LEVEL(SalvageDamage, an_unreadable_block_costs_at_most_its_own_entry) {
    const Script script = five_jobs(level);
    for (uint64_t block = 0; block < 16; ++block) {
        Stopped node(script);
        node.world.disk.unreadable.emplace("wal/0000000001.seg", block);
        const Salvaged result({&node});
        const auto lacking = std::ranges::count_if(
            live_jobs, [&](const std::string& body) { return std::ranges::count(result.all, body) == 0; });
        EXPECT_LE(lacking, result.complete ? 0 : 1) << block << "\n" << result.said;
    }
}

TEST_AT_EACH_LEVEL(SalvageDamage, after_a_damaged_catalogue_entry_no_message_goes_into_the_wrong_queue) {
    Script script(level);
    for (const std::string name : {"before", "damaged", "after"}) {
        script.create(name);
        script.send(name, "for " + name);
    }
    script.change(metadata::CreateUser{"carol", metadata::default_account, {"CAROL", Buffer::copy_of("sealed")}});
    Stopped node(script);
    node.spoil("wal", script.logs[0][2].text());
    const Salvaged result({&node});
    EXPECT_EQ(result.queues,
              (std::map<std::string, Bodies>{
                  {"before", {"for before"}}, {"salvaged-3", {"for damaged"}}, {"salvaged-4", {"for after"}}}));
    EXPECT_NE(result.record("after"), nullptr);
    EXPECT_TRUE(result.says("queue after was created after a skipped entry")) << result.said;
    EXPECT_EQ(result.manifest->users, 2u);
}

TEST_AT_EACH_LEVEL(SalvageDamage, disks_of_different_clusters_are_refused) {
    const Script script = five_jobs(level);
    Stopped one(script, 1);
    Stopped founded_again(script, {{0, 1}}, 2);
    EXPECT_TRUE(founded_again.world.commit(*founded_again.node, {test::create_group(1)}));
    founded_again.append(1, 1, 1, script.logs.at(1)[0]);
    const Salvaged result({&one, &founded_again});
    ASSERT_FALSE(result.manifest);
    EXPECT_EQ(result.manifest.error().code, ErrorCode::data_foreign);
    EXPECT_TRUE(result.files.empty());
}

}  // namespace
}  // namespace quern::disk
