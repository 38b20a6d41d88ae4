// Readers and files that stall hold up neither their caller nor the end of the process.
#include <fcntl.h>
#include <gtest/gtest.h>
#include <sys/stat.h>
#include <unistd.h>

#include <atomic>
#include <csignal>
#include <fstream>

#include "system/os/append_file.h"
#include "system/os/background_read.h"
#include "system/os/process/bounded_exit.h"
#include "tests/conformance/temporary_folder.h"

namespace quern::os {
namespace {

TEST(StalledLog, drops_and_reports_what_does_not_fit_but_keeps_errors) {
    const conformance::TemporaryFolder folder;
    const std::string path = folder.path() + "/fifo";
    ASSERT_EQ(::mkfifo(path.c_str(), 0600), 0);
    const int held = ::open(path.c_str(), O_RDWR | O_CLOEXEC);
    const std::unique_ptr<ProcessLog> log = std::move(*make_log(LogLevel::info, path));
    const uint64_t before = dropped_line_count();
    constexpr uint64_t count = 6000;
    for (uint64_t i = 0; i < count; ++i) log->write(LogLevel::info, {"test", "line"}, std::string(1000, 'x'));
    const uint64_t dropped = dropped_line_count() - before;
    ASSERT_GT(dropped, 0U);
    log->write(LogLevel::error, {"test", "line"}, std::string(2000, 'y'));
    ASSERT_EQ(dropped_line_count() - before, dropped);

    std::ifstream reader(path);
    std::string line;
    for (uint64_t i = 0; i < count - dropped; ++i) ASSERT_TRUE(std::getline(reader, line) && line.ends_with('x'));
    EXPECT_TRUE(std::getline(reader, line) && line.ends_with('y'));
    std::getline(reader, line);
    EXPECT_NE(line.find("log: " + std::to_string(dropped) + " lines of the log were dropped"), std::string::npos);
    ::close(held);
}

TEST(StalledRead, lets_the_loop_run_and_is_followed_by_the_newest_job) {
    const std::unique_ptr<OsEnv> os = std::move(*OsEnv::open({}));
    BackgroundRead reader(*os, "file");
    std::promise<void> resume;
    const std::shared_future<void> resumed = resume.get_future();
    std::string order;
    for (const char name : {'a', 'b', 'c'}) {
        reader.start([&order, name, resumed] {
            resumed.wait();
            return [&order, name] { order += name; };
        });
    }
    os->post([&resume] { resume.set_value(); });
    os->run_until([&] { return !reader.is_running(); }, os->env().clock.now() + Duration::seconds(60));
    EXPECT_EQ(order, "ac");
}

TEST(StalledRead, has_no_thread_left_when_its_result_arrives) {
    static std::atomic<bool> has_exited;
    struct SlowExit {
        ~SlowExit() {
            ::usleep(100'000);
            has_exited = true;
        }
    };
    has_exited = false;
    const std::unique_ptr<OsEnv> os = std::move(*OsEnv::open({}));
    BackgroundRead reader(*os, "file");
    reader.start([] {
        thread_local const SlowExit slow_exit;
        return [] {};
    });
    os->run_until([&] { return !reader.is_running(); }, os->env().clock.now() + Duration::seconds(60));
    EXPECT_TRUE(has_exited);
}

void crash_after_logging(void (*crash)()) {
    flush_logs_on_crash();
    LineWriter slow(
        [append = appender_to({})](std::string& text) mutable {
            ::usleep(20'000);
            return append(text);
        },
        {});
    slow.write("last line\n");
    crash();
}

void fail_an_assertion() { QUERN_UNREACHABLE(); }

void fail_with_stalled_stderr() {
    std::array<int, 2> ends{};
    ASSERT_EQ(::pipe(ends.data()), 0);
    const std::string filling(static_cast<size_t>(::fcntl(ends[1], F_GETPIPE_SZ)), 'x');
    ASSERT_GT(::write(ends[1], filling.data(), filling.size()), 0);
    ::dup2(ends[1], STDERR_FILENO);
    fail_an_assertion();
}

void hang_at_exit() {
    ExitDeadline deadline;
    deadline.start(std::chrono::seconds(0), 7, "given up\n");
    ::pause();
}

TEST(BoundedExitDeathTest, queued_lines_get_out_before_a_crash) {
    EXPECT_DEATH(crash_after_logging(fail_an_assertion), "last line.*assertion failed");
    EXPECT_DEATH(crash_after_logging(std::terminate), "last line");
    EXPECT_EXIT(crash_after_logging(std::abort), testing::KilledBySignal(SIGABRT), "last line");
}

TEST(BoundedExitDeathTest, an_assertion_aborts_although_stderr_has_stalled) {
    EXPECT_EXIT(crash_after_logging(fail_with_stalled_stderr), testing::KilledBySignal(SIGABRT), "");
}

TEST(BoundedExitDeathTest, a_missed_deadline_ends_the_process) {
    EXPECT_EXIT(hang_at_exit(), testing::ExitedWithCode(7), "given up");
}

}  // namespace
}  // namespace quern::os
