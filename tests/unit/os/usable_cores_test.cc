#include "system/os/process/usable_cores.h"

#include <gtest/gtest.h>
#include <sched.h>

#include <fstream>

#include "tests/conformance/temporary_folder.h"

namespace quern::os {
namespace {

TEST(UsableCores, the_least_quota_of_all_groups_above_counts) {
    const conformance::TemporaryFolder mount;
    std::filesystem::create_directories(mount.path() + "/slice/service");
    std::ofstream(mount.path() + "/slice/service/cpu.max") << "max 100000\n";
    EXPECT_EQ(quota_in_cores(mount.path(), "/slice/service"), std::nullopt);
    std::ofstream(mount.path() + "/cpu.max") << "400000 100000\n";
    EXPECT_EQ(quota_in_cores(mount.path(), "/"), 4u);
    EXPECT_EQ(quota_in_cores(mount.path(), "/slice/service"), 4u);
    std::ofstream(mount.path() + "/slice/cpu.max") << "250000 100000\n";
    EXPECT_EQ(quota_in_cores(mount.path(), "/slice/service"), 3u);
}

TEST(UsableCores, are_those_on_which_the_process_may_run) {
    cpu_set_t before;
    ASSERT_EQ(::sched_getaffinity(0, sizeof(before), &before), 0);
    cpu_set_t one;
    CPU_ZERO(&one);
    CPU_SET(::sched_getcpu(), &one);
    ASSERT_EQ(::sched_setaffinity(0, sizeof(one), &one), 0);
    EXPECT_EQ(usable_cores(), 1u);
    ASSERT_EQ(::sched_setaffinity(0, sizeof(before), &before), 0);
}

}  // namespace
}  // namespace quern::os
