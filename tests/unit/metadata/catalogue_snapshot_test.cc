#include <fmt/ranges.h>

#include "system/metadata/catalogue.h"
#include "system/metadata/catalogue/frozen_catalogue.h"
#include "tests/golden.h"
#include "tests/unit/metadata/catalogue_fixture.h"

namespace quern::metadata {
namespace {

// Gives every field of format 5 a value: group 1 has moved, and is moving again.
void move_a_group(Catalogue& catalogue) {
    const auto apply = [&](decltype(Command::operation) operation) {
        catalogue.begin_entry(catalogue.index().next(), ClusterTime{});
        EXPECT_FALSE(std::holds_alternative<Error>(catalogue.apply({{}, UserId(1), std::move(operation)}).result));
    };
    NodeRecord node = make_node(4);
    node.zone = "b";
    node.certificate = NodeId(3);
    apply(Join{node});
    apply(Join{make_node(5)});
    apply(SetNodeState{NodeId(3), NodeStateKind::lost});
    apply(SetCluster{Setting::balance, 1});
    const Nodes target{NodeId(1), NodeId(2), NodeId(4)};
    apply(SetTarget{GroupId(1), target, catalogue.groups().at(1).version});
    apply(SettleGroup{GroupId(1), target, LogIndex(17), catalogue.version()});
    apply(SetTarget{GroupId(1), {NodeId(1), NodeId(4), NodeId(5)}, catalogue.version()});
}

Catalogue filled() {
    Catalogue catalogue;
    uint64_t index = 0;
    const auto run = [&](auto operation, Token token = {}) {
        ++index;
        catalogue.begin_entry(LogIndex(index), ClusterTime{static_cast<int64_t>(index) * 10});
        catalogue.apply(Command{token, UserId(1), operation});
    };
    const auto token = [](uint64_t seq) { return Token{SessionId(7), seq, 0, ClusterTime{100'000}}; };
    run(make_bootstrap());
    for (const char* name : {"a", "b", "c"}) run(make_queue(name), token(index));
    run(TagQueue{queue_name("a"), {{"team", "x"}}, {}});
    run(DeleteQueue{queue_name("b")}, token(index));
    run(DeleteQueue{queue_name("none")}, token(index));
    run(CreateUser{"ann", default_account, make_key("QKANN")}, token(index));
    run(AddGrant{"ann", Grant{Effect::allow, 3, "a"}});
    NodeRecord node = make_node(1);
    node.host = "moved";
    run(UpdateNode{node}, token(index));
    move_a_group(catalogue);
    return catalogue;
}

std::vector<uint8_t> bytes_of(const Catalogue& catalogue) {
    std::vector<uint8_t> bytes;
    for (const Buffer& chunk : catalogue.snapshot(64)) {
        bytes.insert(bytes.end(), chunk.span().begin(), chunk.span().end());
    }
    return bytes;
}

Result<Catalogue> restore_bytes(const std::vector<uint8_t>& bytes) {
    return Catalogue::restore({Buffer::copy_of(ByteSpan(bytes.data(), bytes.size()))});
}

// Corrects the checksum of changed bytes, so that the decoder looks at them.
void seal(std::vector<uint8_t>& bytes) {
    const uint32_t checksum = crc32c({bytes.data(), bytes.size() - 4});
    for (int i = 0; i < 4; ++i) {
        bytes[bytes.size() - 4 + static_cast<size_t>(i)] = static_cast<uint8_t>(checksum >> (8 * i));
    }
}

TEST(CatalogueSnapshot, restores_an_equal_state) {
    const Catalogue original = filled();
    const Result<Catalogue> restored = Catalogue::restore(original.snapshot(4096));
    ASSERT_TRUE(restored.has_value());
    restored->check_invariants();
    EXPECT_EQ(restored->state_hash(), original.state_hash());
    EXPECT_EQ(restored->rolling_hash(), original.rolling_hash());
    EXPECT_EQ(restored->index(), original.index());
    EXPECT_EQ(restored->time(), original.time());
    EXPECT_EQ(restored->cluster(), original.cluster());
    EXPECT_EQ(restored->policy_version(), original.policy_version());
    EXPECT_EQ(restored->deleting_queues(), original.deleting_queues());
    EXPECT_EQ(restored->settings(), original.settings());
    EXPECT_EQ(restored->nodes(), original.nodes());
    EXPECT_EQ(restored->groups(), original.groups());
    EXPECT_EQ(*restored->find_queue(queue_name("a")), *original.find_queue(queue_name("a")));
    EXPECT_EQ(*restored->find_user_by_key("QKANN"), *original.find_user_by_key("QKANN"));
}

TEST(CatalogueSnapshot, an_empty_catalogue_restores) {
    const Catalogue original;
    const Result<Catalogue> restored = Catalogue::restore(original.snapshot(64));
    ASSERT_TRUE(restored.has_value());
    EXPECT_FALSE(restored->bootstrapped());
    EXPECT_EQ(restored->state_hash(), original.state_hash());
}

TEST(CatalogueSnapshot, the_bytes_do_not_depend_on_chunks) {
    const Catalogue catalogue = filled();
    for (const size_t chunk_bytes : {1u, 7u, 100u, 1'000'000u}) {
        const std::vector<Buffer> chunks = catalogue.snapshot(chunk_bytes);
        std::vector<uint8_t> joined;
        for (size_t i = 0; i < chunks.size(); ++i) {
            EXPECT_LE(chunks[i].size(), chunk_bytes);
            EXPECT_TRUE(i + 1 == chunks.size() || chunks[i].size() == chunk_bytes);
            joined.insert(joined.end(), chunks[i].span().begin(), chunks[i].span().end());
        }
        EXPECT_EQ(joined, bytes_of(catalogue));
        EXPECT_TRUE(Catalogue::restore(chunks).has_value());
    }
}

TEST(CatalogueSnapshot, what_was_frozen_stays_as_it_was) {
    Catalogue catalogue = filled();
    const std::vector<uint8_t> before = bytes_of(catalogue);
    const auto frozen = catalogue.freeze(64);
    const auto later = catalogue.freeze(64);
    std::vector<uint8_t> read;
    uint64_t seq = 100;
    const auto change = [&](auto operation) {
        const Buffer chunk = frozen->next_chunk();
        read.insert(read.end(), chunk.span().begin(), chunk.span().end());
        catalogue.begin_entry(catalogue.index().next(), ClusterTime{});
        const Token token{SessionId(7), ++seq, 0, ClusterTime{100'000}};
        const Reply reply = catalogue.apply(Command{token, UserId(1), operation});
        EXPECT_FALSE(std::holds_alternative<Error>(reply.result));
    };
    change(TagQueue{queue_name("a"), {{"team", "y"}}, {}});
    change(DeleteQueue{queue_name("c")});
    change(ForgetQueue{catalogue.deleting_queues().front()});
    change(make_queue("d"));
    change(AddGrant{"ann", Grant{Effect::allow, 3, "b"}});
    change(DeleteUser{"ann"});
    EXPECT_NE(bytes_of(catalogue), before);
    for (const auto& one : {frozen.get(), later.get()}) {
        for (Buffer chunk = one->next_chunk(); !chunk.empty(); chunk = one->next_chunk())
            read.insert(read.end(), chunk.span().begin(), chunk.span().end());
        EXPECT_EQ(read, before);
        read.clear();
    }
}

TEST(CatalogueSnapshot, ids_stay_unique_after_a_restore) {
    Catalogue original = filled();
    const QueueId deleted = original.deleting_queues().front();
    Catalogue restored = std::move(*Catalogue::restore(original.snapshot(4096)));
    restored.begin_entry(restored.index().next(), ClusterTime{});
    const Reply reply = restored.apply(Command{{}, UserId(1), make_queue("z")});
    EXPECT_GT(std::get<QueueRecord>(reply.result).id, deleted);
    EXPECT_EQ(std::get<QueueRecord>(reply.result).id.value, original.version().value + 1);
}

TEST(CatalogueSnapshot, first_replies_survive_a_restore) {
    Catalogue restored = std::move(*Catalogue::restore(filled().snapshot(4096)));
    restored.begin_entry(restored.index().next(), ClusterTime{});
    const Reply reply =
        restored.apply(Command{Token{SessionId(7), 1, 0, ClusterTime{100'000}}, UserId(1), make_queue("a")});
    EXPECT_TRUE(reply.repeated);
    EXPECT_TRUE(std::get<QueueRecord>(reply.result).tags.empty());
}

TEST(CatalogueSnapshot, watchers_of_before_start_anew_after_a_restore) {
    const Catalogue original = filled();
    const Catalogue restored = std::move(*Catalogue::restore(original.snapshot(4096)));
    EXPECT_TRUE(original.changes_since(CatalogueVersion(0), 100).has_value());
    EXPECT_FALSE(restored.changes_since(original.version().prev(), 100).has_value());
    EXPECT_TRUE(restored.changes_since(original.version(), 100).has_value());
}

TEST(CatalogueSnapshot, watchers_start_anew_after_changes_were_forgotten) {
    Catalogue catalogue = filled();
    const uint64_t hash = catalogue.state_hash();
    ASSERT_TRUE(catalogue.changes_since(catalogue.version().prev(), 100).has_value());
    catalogue.forget_changes();
    EXPECT_FALSE(catalogue.changes_since(catalogue.version().prev(), 100).has_value());
    EXPECT_TRUE(catalogue.changes_since(catalogue.version(), 100)->empty());
    EXPECT_EQ(catalogue.state_hash(), hash);
}

TEST(CatalogueSnapshot, every_changed_bit_is_noticed) {
    const std::vector<uint8_t> good = bytes_of(filled());
    for (size_t bit = 0; bit < good.size() * 8; bit += 3) {
        std::vector<uint8_t> bytes = good;
        bytes[bit / 8] ^= static_cast<uint8_t>(1u << (bit % 8));
        const Result<Catalogue> restored = restore_bytes(bytes);
        ASSERT_FALSE(restored.has_value()) << bit;
        EXPECT_EQ(restored.error().code, ErrorCode::corrupt);
    }
}

TEST(CatalogueSnapshot, every_cut_is_noticed_even_with_a_right_checksum) {
    const std::vector<uint8_t> good = bytes_of(filled());
    for (size_t size = 0; size < good.size(); ++size) {
        std::vector<uint8_t> bytes(good.begin(), good.begin() + static_cast<ptrdiff_t>(size));
        if (size >= 4) seal(bytes);
        EXPECT_FALSE(restore_bytes(bytes).has_value()) << size;
    }
    std::vector<uint8_t> longer = good;
    longer.push_back(0);
    seal(longer);
    EXPECT_FALSE(restore_bytes(longer).has_value());
}

// If changed bytes decode, the state must be consistent and encode to the same bytes.
TEST(CatalogueSnapshot, changed_bytes_with_a_right_checksum_never_break_the_state) {
    const std::vector<uint8_t> good = bytes_of(filled());
    size_t refused = 0;
    for (size_t position = 0; position + 4 < good.size(); ++position) {
        for (const unsigned value : {0x00u, 0xffu, 0x01u}) {
            std::vector<uint8_t> bytes = good;
            bytes[position] = static_cast<uint8_t>(bytes[position] ^ value);
            seal(bytes);
            const Result<Catalogue> restored = restore_bytes(bytes);
            if (!restored) {
                ++refused;
                continue;
            }
            restored->check_invariants();
            EXPECT_EQ(bytes_of(*restored), bytes) << position;
        }
    }
    EXPECT_GT(refused, good.size() / 4);
}

// Version 1 did not say whose the replies were, so nobody may get them.
TEST(CatalogueSnapshot, of_version_1_is_read_without_its_replies) {
    Result<Catalogue> restored = Catalogue::restore({Buffer::copy_of(tests::golden("catalogue_v1.hex"))});
    ASSERT_TRUE(restored.has_value());
    restored->check_invariants();
    EXPECT_NE(restored->find_queue(queue_name("a")), nullptr);
    EXPECT_NE(restored->find_user_by_key("QKANN"), nullptr);
    EXPECT_EQ(Catalogue::restore(restored->snapshot(4096))->state_hash(), restored->state_hash());
    restored->begin_entry(restored->index().next(), ClusterTime{});
    const Token token{SessionId(7), 1, 0, ClusterTime{1'030'000}};
    const Reply late = restored->apply(Command{token, UserId(1), make_queue("a")});
    EXPECT_EQ(std::get<Error>(late.result).code, ErrorCode::session_expired);
    const Token next{SessionId(9), 1, 0, ClusterTime{1'030'001}};
    EXPECT_TRUE(std::holds_alternative<QueueRecord>(restored->apply(Command{next, UserId(1), make_queue("b")}).result));
}

// Version 2 did not say who had created a queue, so it counts for nobody.
TEST(CatalogueSnapshot, of_version_2_is_read_without_owners) {
    Result<Catalogue> restored = Catalogue::restore({Buffer::copy_of(tests::golden("catalogue_v2.hex"))});
    ASSERT_TRUE(restored.has_value());
    restored->check_invariants();
    ASSERT_NE(restored->find_queue(queue_name("orders")), nullptr);
    EXPECT_EQ(restored->find_queue(queue_name("orders"))->owner, UserId{});
    restored->begin_entry(restored->index().next(), ClusterTime{});
    const Token token{SessionId(1), 1, 0, ClusterTime{1000}};
    EXPECT_TRUE(restored->apply(Command{token, UserId(1), make_queue("orders")}).repeated);
    EXPECT_EQ(Catalogue::restore(restored->snapshot(4096))->state_hash(), restored->state_hash());
}

// Version 3 did not say when a name had last lost its queue, so that may have been a moment ago.
TEST(CatalogueSnapshot, of_version_3_is_read_without_the_last_deletion) {
    Result<Catalogue> restored = Catalogue::restore({Buffer::copy_of(tests::golden("catalogue_v3.hex"))});
    ASSERT_TRUE(restored.has_value());
    restored->check_invariants();
    EXPECT_EQ(restored->find_queue(queue_name("orders"))->owner, UserId(1));
    EXPECT_EQ(restored->time(), ClusterTime{900});
    EXPECT_EQ(restored->freed_names(0).since, ClusterTime{900});
    EXPECT_EQ(Catalogue::restore(restored->snapshot(4096))->state_hash(), restored->state_hash());
}

Catalogue with_one_queue(uint32_t level) {
    Bootstrap bootstrap = make_bootstrap();
    bootstrap.level = level;
    Catalogue catalogue;
    catalogue.begin_entry(LogIndex(1), ClusterTime{10});
    catalogue.apply({{}, UserId(1), bootstrap});
    catalogue.begin_entry(LogIndex(2), ClusterTime{20});
    catalogue.apply({Token{SessionId(1), 1, 0, ClusterTime{1000}}, UserId(1), make_queue("orders")});
    return catalogue;
}

void expect_golden(const Catalogue& catalogue, const std::string& name) {
    const std::string text = tests::golden(name);
    const std::vector<uint8_t> golden(text.begin(), text.end());
    const auto hex = [](const std::vector<uint8_t>& bytes) { return fmt::format("{:02x}", fmt::join(bytes, "")); };
    EXPECT_EQ(hex(bytes_of(catalogue)), hex(golden));
    const Result<Catalogue> restored = restore_bytes(golden);
    ASSERT_TRUE(restored.has_value());
    EXPECT_EQ(restored->settings(), catalogue.settings());
    EXPECT_EQ(restored->nodes(), catalogue.nodes());
    EXPECT_EQ(restored->groups(), catalogue.groups());
    EXPECT_EQ(restored->state_hash(), catalogue.state_hash());
}

// Until the level is raised, every node may go back to a version that knows only format 4.
TEST(CatalogueSnapshot, level_1_writes_the_very_bytes_of_version_4) {
    expect_golden(with_one_queue(fixed_level), "catalogue_v4.hex");
}

TEST(CatalogueSnapshot, golden_bytes_of_version_5) {
    Catalogue catalogue = with_one_queue(elastic_level);
    move_a_group(catalogue);
    expect_golden(catalogue, "catalogue_v5.hex");
}

TEST(CatalogueSnapshot, golden_bytes_of_version_6) {
    Catalogue catalogue = with_one_queue(mobile_level);
    move_a_group(catalogue);
    expect_golden(catalogue, "catalogue_v6.hex");
}

TEST(CatalogueSnapshot, golden_bytes_of_version_7) {
    Catalogue catalogue = with_one_queue(ordered_level);
    CreateQueue create = make_queue("jobs");
    create.attributes.receives_max = 3;
    create.attributes.priority_levels = 4;
    create.attributes.paused = sends_paused;
    create.policies = QueuePolicies{"orders", Sources::listed, {"a", "b"}, {{Effect::deny, 5, {"*"}}}, "{}"};
    catalogue.begin_entry(LogIndex(3), ClusterTime{30});
    catalogue.apply({{}, UserId(1), create});
    expect_golden(catalogue, "catalogue_v7.hex");
    EXPECT_EQ(*restore_bytes(bytes_of(catalogue))->find_queue(create.name)->policies, *create.policies);
}

// Version 4 does not say how many replicas were asked for.
TEST(CatalogueSnapshot, of_version_4_takes_the_replication_from_its_groups) {
    Bootstrap bootstrap = make_bootstrap(5, 2, 2);
    bootstrap.level = fixed_level;
    Catalogue catalogue;
    catalogue.begin_entry(LogIndex(1), ClusterTime{10});
    catalogue.apply({{}, UserId(1), bootstrap});
    EXPECT_EQ(catalogue.settings().replication, 2u);
    EXPECT_EQ(restore_bytes(bytes_of(catalogue))->settings(), catalogue.settings());
}

TEST(CatalogueSnapshot, tells_when_a_name_last_lost_its_queue) {
    Catalogue catalogue;
    const auto apply = [&](const auto& operation, int64_t at_ms) {
        catalogue.begin_entry(catalogue.index().next(), ClusterTime{at_ms});
        catalogue.apply(Command{{}, UserId(1), operation});
    };
    apply(make_bootstrap(), 100);
    apply(make_queue("a"), 200);
    EXPECT_EQ(Catalogue::restore(catalogue.snapshot(4096))->freed_names(0).since, ClusterTime{});
    apply(DeleteQueue{queue_name("a"), {}}, 300);
    apply(make_queue("b"), 400);
    EXPECT_EQ(Catalogue::restore(catalogue.snapshot(4096))->freed_names(9).since, ClusterTime{300});
    const FreedNames freed = catalogue.freed_names(9);
    EXPECT_EQ(freed.since, ClusterTime{});
    EXPECT_EQ(freed.until, ClusterTime{300});
    ASSERT_EQ(freed.names.size(), 1u);
    EXPECT_EQ(std::get<QueueRemoved>(freed.names[0].record).name, queue_name("a"));
    EXPECT_TRUE(catalogue.freed_names(0).names.empty());
    EXPECT_EQ(catalogue.freed_names(0).since, ClusterTime{300});
    // While the deletion is under way the queue may still be used.
    apply(ForgetQueue{std::get<QueueRemoved>(freed.names[0].record).id}, 500);
    EXPECT_EQ(catalogue.freed_names(9).until, ClusterTime{500});
}

// The name is not in the list of freed names, so it counts as freed before them.
TEST(CatalogueSnapshot, a_deletion_that_ends_after_it_was_forgotten_still_frees_its_name) {
    Catalogue catalogue;
    const auto apply = [&](const auto& operation, int64_t at_ms) {
        catalogue.begin_entry(catalogue.index().next(), ClusterTime{at_ms});
        catalogue.apply(Command{{}, UserId(1), operation});
    };
    apply(make_bootstrap(), 100);
    apply(make_queue("a"), 200);
    apply(DeleteQueue{queue_name("a"), {}}, 300);  // the last change before the snapshot
    catalogue.forget_changes();
    EXPECT_EQ(catalogue.freed_names(9).since, ClusterTime{300});
    apply(ForgetQueue{catalogue.deleting_queues().front()}, 500);
    EXPECT_TRUE(catalogue.freed_names(9).names.empty());
    EXPECT_EQ(catalogue.freed_names(9).since, ClusterTime{500});
}

TEST(CatalogueSnapshot, golden_bytes_of_an_empty_catalogue) {
    const std::vector<uint8_t> bytes = bytes_of(Catalogue());
    ASSERT_EQ(bytes.size(), 8u + 8 * 8 + 7 * 8 + 4);
    const std::vector<uint8_t> head(bytes.begin(), bytes.begin() + 8);
    EXPECT_EQ(head, (std::vector<uint8_t>{'Q', 'C', 'A', 'T', 4, 0, 0, 0}));
    for (size_t i = 8; i < bytes.size() - 4; ++i) {
        const bool in_rolling_hash = i >= 8 + 6 * 8 && i < 8 + 7 * 8;
        EXPECT_TRUE(in_rolling_hash || bytes[i] == 0) << i;
    }
}

}  // namespace
}  // namespace quern::metadata
