#include "system/daemon/child_data.h"

#include <gtest/gtest.h>

#include <fstream>

#include "system/daemon/cores.h"
#include "system/daemon/disk_size.h"
#include "system/storage/superblock.h"
#include "tests/conformance/temporary_folder.h"

namespace quern::daemon {
namespace {

class ChildData : public testing::Test {
protected:
    ChildData() {
        config.data_directory = folder.path();
        config.node.nodes.resize(1);
    }
    std::string directory(uint32_t child) const { return child_directory(folder.path(), child); }
    void put_node(uint32_t child, uint32_t node) const {
        std::filesystem::create_directories(directory(child));
        const Buffer bytes =
            storage::encode_superblock({{storage::format_version_current, {1, 2}, {3, 4}, NodeId(node)}});
        std::ofstream(directory(child) + "/superblock") << bytes.text();
    }
    bool refuses(uint32_t count, const std::string& part) const {
        const Result<void> checked = check_none_left_out(config, count);
        return !checked && checked.error().detail.find(part) != std::string::npos;
    }

    const conformance::TemporaryFolder folder;
    DaemonConfig config;
};

TEST_F(ChildData, a_node_is_left_out_only_after_its_removal) {
    for (uint32_t child = 1; child <= 3; ++child) put_node(child, 10 + child);
    EXPECT_TRUE(check_none_left_out(config, 3));
    EXPECT_TRUE(refuses(2, "run with cores = 3 until `quern cluster drain 13 --wait`"));
    note_removal(directory(3));
    EXPECT_TRUE(check_none_left_out(config, 2));
    EXPECT_TRUE(refuses(1, "node 12 in " + directory(2)));
}

TEST_F(ChildData, the_last_directory_is_found_behind_a_gap) {
    put_node(cores_max, 5);
    EXPECT_TRUE(check_none_left_out(config, cores_max));
    EXPECT_TRUE(refuses(1, "node 5 in"));
}

TEST_F(ChildData, the_note_of_an_earlier_node_does_not_count) {
    put_node(2, 5);
    note_removal(directory(2));
    EXPECT_TRUE(holds_removed_node(directory(2)));
    put_node(2, 6);
    EXPECT_FALSE(holds_removed_node(directory(2)));
}

TEST_F(ChildData, a_directory_without_an_id_holds_nothing_but_a_damaged_one_may) {
    std::filesystem::create_directories(directory(2));
    put_node(3, 0);
    EXPECT_TRUE(check_none_left_out(config, 1));
    std::ofstream(directory(3) + "/superblock") << "rubbish";
    EXPECT_TRUE(refuses(1, "whose superblock cannot be read"));
}

TEST_F(ChildData, only_a_node_with_an_id_is_exempt_from_the_disk_size_check) {
    put_node(1, 0);
    EXPECT_FALSE(holds_node_data(config));
    put_node(2, 2);
    EXPECT_TRUE(holds_node_data(config));
    std::ofstream(directory(2) + "/superblock") << "rubbish";
    EXPECT_TRUE(holds_node_data(config));
}

TEST_F(ChildData, a_founder_founds_no_second_cluster_beside_its_children) {
    put_node(2, 0);
    EXPECT_FALSE(founder_must_join(config, 2));
    put_node(2, 2);
    EXPECT_TRUE(founder_must_join(config, 2));
    put_node(1, 1);
    EXPECT_FALSE(founder_must_join(config, 2));
    put_node(1, 0);
    config.node.nodes.resize(3);
    EXPECT_TRUE(founder_must_join(config, 2));
}

}  // namespace
}  // namespace quern::daemon
