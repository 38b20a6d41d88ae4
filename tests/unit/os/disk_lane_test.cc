#include "system/os/disk/disk_lane.h"

#include <gtest/gtest.h>
#include <sys/resource.h>

#include <algorithm>
#include <functional>
#include <future>
#include <string>
#include <vector>

#include "system/os/clock.h"
#include "system/os/disk/posix_disk.h"
#include "system/os/disk/time_slice.h"

namespace quern::os {
namespace {

class ScriptedJob final : public DiskJob {
public:
    ScriptedJob(std::function<bool()> step, int& completions) : step_(std::move(step)), completions_(completions) {}
    bool perform() override { return step_(); }
    void complete() override { ++completions_; }

private:
    std::function<bool()> step_;
    int& completions_;
};

class DiskLanes : public testing::Test {
protected:
    void submit(DiskLane& lane, std::function<bool()> step) {
        lane.submit(std::make_unique<ScriptedJob>(std::move(step), completions_));
    }
    bool wait_for_completions(int count) {
        const Instant deadline = SystemClock(Duration::zero()).now() + Duration::seconds(60);
        return loop_.run_until([&] { return completions_ == count; }, deadline);
    }

    int completions_ = 0;
    EventLoop loop_;
};

TEST_F(DiskLanes, an_unfinished_job_continues_after_the_jobs_that_wait) {
    std::promise<void> all_submitted;
    std::string steps;
    DiskLane lane(loop_, "test");
    submit(lane, [&] {
        if (steps.empty()) all_submitted.get_future().wait();
        steps += "a";
        return steps.size() == 5;
    });
    for (const char* name : {"b", "c"}) {
        submit(lane, [&steps, name] {
            steps += name;
            return true;
        });
    }
    all_submitted.set_value();
    ASSERT_TRUE(wait_for_completions(3));
    EXPECT_EQ(steps, "abcaa");
}

TEST_F(DiskLanes, stop_leaves_unfinished_and_later_jobs_to_the_loop) {
    const auto held = std::make_shared<int>();
    DiskLane lane(loop_, "test");
    submit(lane, [held] { return false; });
    submit(lane, [] { return true; });
    ASSERT_TRUE(wait_for_completions(1));
    lane.stop();
    submit(lane, [held] { return true; });
    EXPECT_EQ(held.use_count(), 3);
    EXPECT_TRUE(lane.drop_jobs());
    EXPECT_EQ(held.use_count(), 1);
    EXPECT_EQ(completions_, 1);
}

TEST_F(DiskLanes, only_the_log_thread_has_a_short_time_slice_and_it_keeps_its_nice_value) {
    const Duration usual = time_slice();
    if (usual <= shortest_time_slice) GTEST_SKIP() << "this needs Linux 6.12 and the default scheduling policy";
    const int nicer = std::min(::getpriority(PRIO_PROCESS, 0) + 1, 19);
    std::vector<std::pair<int64_t, int>> seen;
    // New threads inherit the nice value, which the test's own thread could not take back.
    std::thread([&] {
        ASSERT_EQ(::setpriority(PRIO_PROCESS, 0, nicer), 0);
        DiskCore core(loop_);
        for (DiskLane* lane : {&core.durable, &core.background, &core.reads}) {
            submit(*lane, [&] {
                seen.emplace_back(time_slice().ns, ::getpriority(PRIO_PROCESS, 0));
                return true;
            });
            ASSERT_TRUE(wait_for_completions(completions_ + 1));
        }
    }).join();
    EXPECT_EQ(seen, (decltype(seen){{shortest_time_slice.ns, nicer}, {usual.ns, nicer}, {usual.ns, nicer}}));
}

}  // namespace
}  // namespace quern::os
