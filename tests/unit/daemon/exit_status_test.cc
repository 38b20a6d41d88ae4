#include "system/daemon/exit_status.h"

#include <gtest/gtest.h>

#include <csignal>

#include "system/replica/host/registry/cluster_view.h"

namespace quern::daemon {
namespace {

bool restarts(const Error& error, Phase phase) { return is_worth_a_restart({status_after(error, phase), 0}); }

TEST(ExitStatus, only_a_removal_counts_as_one) {
    EXPECT_EQ(status_after(replica::was_removed(NodeId(4)), Phase::running), status_removed);
    EXPECT_EQ(status_after(replica::has_another_disk(NodeId(4)), Phase::running), status_hopeless);
    const Error copy(ErrorCode::data_foreign, "so this process has a copy of its data directory");
    EXPECT_EQ(status_after(copy, Phase::running), status_usage);
    const Error refused_join(ErrorCode::invalid_argument, "node 4 was removed from the cluster, and never comes back");
    EXPECT_EQ(status_after(refused_join, Phase::starting), status_removed);
    const Error strangers_words(ErrorCode::unauthenticated, replica::was_removed(NodeId(4)).detail);
    EXPECT_EQ(status_after(strangers_words, Phase::starting), status_hopeless);
}

TEST(ExitStatus, a_child_is_started_again_only_if_that_may_help) {
    EXPECT_TRUE(is_worth_a_restart({0, SIGKILL}));
    EXPECT_TRUE(is_worth_a_restart({0, 0}));
    EXPECT_FALSE(is_worth_a_restart({status_usage, 0}));
    EXPECT_TRUE(restarts(Error(ErrorCode::no_space), Phase::starting));
    EXPECT_TRUE(restarts(Error(ErrorCode::corrupt), Phase::running));
    EXPECT_FALSE(restarts(Error(ErrorCode::corrupt), Phase::starting));
    EXPECT_FALSE(restarts(Error(ErrorCode::unauthenticated), Phase::starting));
    EXPECT_FALSE(restarts(Error(ErrorCode::data_version_unknown), Phase::running));
    EXPECT_FALSE(restarts(replica::was_removed(NodeId(4)), Phase::running));
}

TEST(ExitStatus, a_crash_during_a_stop_is_no_orderly_stop) {
    EXPECT_TRUE(is_orderly_stop({0, 0}));
    EXPECT_TRUE(is_orderly_stop({0, SIGTERM}));
    EXPECT_FALSE(is_orderly_stop({0, SIGKILL}));
    EXPECT_FALSE(is_orderly_stop({status_failed, 0}));
}

}  // namespace
}  // namespace quern::daemon
