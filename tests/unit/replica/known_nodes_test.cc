#include "system/replica/host/membership/known_nodes.h"

#include <gtest/gtest.h>

#include "sim/world/inode.h"
#include "sim/world/world.h"
#include "tests/unit/metadata/catalogue_fixture.h"

namespace quern::replica {
namespace {

struct KnownNodesTest : testing::Test {
    KnownNodes::Records read() {
        world.run_for(Duration::seconds(1));
        std::optional<KnownNodes::Records> found;
        KnownNodes::read(machine.env(), false, [&](KnownNodes::Records records) { found = std::move(records); });
        world.run_for(Duration::seconds(1));
        return found.value();
    }

    sim::World world{{.seed = 3}};
    sim::Machine& machine = world.add_machine({.name = "n1"});
    KnownNodes known{machine.env()};
    const KnownNodes::Records three = metadata::make_bootstrap(3).nodes;
};

TEST_F(KnownNodesTest, the_last_records_that_were_set_outlive_a_power_cut) {
    EXPECT_TRUE(read().empty());
    known.set(metadata::make_bootstrap(5).nodes);
    known.set(three);  // while the first are being written
    world.run_for(Duration::seconds(1));
    machine.power_loss(sim::CrashLoss::everything);
    machine.start();
    EXPECT_EQ(read(), three);
}

TEST_F(KnownNodesTest, a_file_that_is_damaged_anywhere_counts_as_empty) {
    known.set(three);
    ASSERT_EQ(read(), three);
    sim::Inode& file = *machine.disk().platter().find("nodes");
    for (uint64_t at = 0; at < file.size(); ++at) {
        ASSERT_TRUE(file.flip_bit(at, 3));
        EXPECT_TRUE(read().empty()) << at;
        ASSERT_TRUE(file.flip_bit(at, 3));
    }
    EXPECT_EQ(read(), three);
}

TEST_F(KnownNodesTest, a_write_that_failed_is_wanted_again) {
    machine.disk().set_full(true);
    known.set(three);
    EXPECT_TRUE(read().empty());
    ASSERT_TRUE(known.wants_write());
    machine.disk().set_full(false);
    known.write();
    EXPECT_EQ(read(), three);
    EXPECT_FALSE(known.wants_write());
}

}  // namespace
}  // namespace quern::replica
