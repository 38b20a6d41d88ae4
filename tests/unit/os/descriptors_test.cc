// Tests that no descriptor stays open after its owner is gone.
#include <gtest/gtest.h>
#include <netinet/in.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>

#include <filesystem>

#include "system/os/os_env.h"
#include "system/os/process/process_limits.h"
#include "tests/conformance/temporary_folder.h"

namespace quern::os {
namespace {

size_t open_descriptors() {
    const std::filesystem::directory_iterator folder("/proc/self/fd");
    return static_cast<size_t>(std::distance(begin(folder), end(folder)));
}

class Descriptors : public testing::Test {
protected:
    Descriptors() {
        OsOptions options;
        options.data_directory = folder_.path();
        env_ = std::move(*OsEnv::open(options));
    }
    bool run_until(Callback<bool()> done) {
        return env_->run_until(std::move(done), env_->env().clock.now() + Duration::seconds(5));
    }

    conformance::TemporaryFolder folder_;
    std::unique_ptr<OsEnv> env_;
};

TEST_F(Descriptors, of_connections_are_closed) {
    Env env = env_->env();
    std::vector<std::unique_ptr<Connection>> ends;
    auto listener =
        env.network.listen({"127.0.0.1", 0}, [&](std::unique_ptr<Connection> c) { ends.push_back(std::move(c)); });
    ASSERT_TRUE(listener.has_value());
    const size_t before = open_descriptors();
    for (int i = 0; i < 10; ++i) {
        env.network.connect((*listener)->local(), [&](Result<std::unique_ptr<Connection>> c) {
            ASSERT_TRUE(c.has_value());
            ends.push_back(std::move(*c));
        });
    }
    ASSERT_TRUE(run_until([&] { return ends.size() == 20; }));
    EXPECT_EQ(open_descriptors(), before + 20);
    ends.resize(10);  // leaves some whole pairs and some single ends, whose lingering close must end
    ASSERT_TRUE(run_until([&] { return open_descriptors() == before + 10; }));
    ends.clear();
    EXPECT_TRUE(run_until([&] { return open_descriptors() == before; }));
}

// Each of these connections could keep a descriptor for a second after it was refused, and is no longer counted.
TEST_F(Descriptors, of_strangers_who_do_not_go_are_few) {
    constexpr size_t strangers = 400;
    Env env = env_->env();
    size_t refused = 0;
    auto listener = env.network.listen({"127.0.0.1", 0}, [&](std::unique_ptr<Connection> stranger) {
        stranger->close();
        ++refused;
    });
    ASSERT_TRUE(listener.has_value());
    const size_t before = open_descriptors();
    std::vector<int> sockets;
    for (size_t i = 0; i < strangers; ++i) {
        sockets.push_back(::socket(AF_INET, SOCK_STREAM, 0));
        sockaddr_in to{};
        to.sin_family = AF_INET;
        to.sin_port = htons((*listener)->local().port);
        to.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
        ASSERT_EQ(::connect(sockets.back(), reinterpret_cast<sockaddr*>(&to), sizeof(to)), 0);
        ASSERT_TRUE(run_until([&] { return refused == i + 1; }));
    }
    EXPECT_LE(open_descriptors() - before, strangers + 130);
    for (const int socket : sockets) ::close(socket);
}

TEST_F(Descriptors, of_files_are_closed) {
    Env env = env_->env();
    const size_t before = open_descriptors();
    std::vector<std::unique_ptr<File>> files;
    const auto keep = [&](Result<std::unique_ptr<File>> f) {
        ASSERT_TRUE(f.has_value());
        files.push_back(std::move(*f));
    };
    for (int i = 0; i < 10; ++i) {
        env.disk.open("f" + std::to_string(i), OpenMode::create_new, keep);
    }
    ASSERT_TRUE(run_until([&] { return files.size() == 10; }));
    EXPECT_EQ(open_descriptors(), before + 10);
    env.disk.open_log("log", OpenMode::create_new, keep);  // it may have two
    ASSERT_TRUE(run_until([&] { return files.size() == 11; }));
    for (const auto& file : files) {
        file->write_at_durable(0, Buffer::copy_of("x"), [](Result<void>) {});
    }
    files.clear();
    bool seen = false;
    // Files are closed on a disk thread, so the timer asks again and again and keeps the loop awake.
    std::function<void()> look = [&] {
        seen = open_descriptors() == before;
        if (!seen) env.timers.start(env.clock.now() + Duration::milliseconds(1), [&] { look(); });
    };
    look();
    EXPECT_TRUE(run_until([&] { return seen; }));
}

TEST_F(Descriptors, limit_is_raised_to_the_hard_one) {
    const auto first = raise_descriptor_limit();
    ASSERT_TRUE(first.has_value());
    EXPECT_EQ(raise_descriptor_limit().value_or(0), *first);
}

// Runs in a process of its own, since the limit cannot be raised again.
TEST(ProcessLimits, a_process_without_core_files_leaves_none) {
    const auto forbidden = [] {
        rlimit limit{};
        return forbid_core_files().has_value() && ::getrlimit(RLIMIT_CORE, &limit) == 0 && limit.rlim_max == 0 &&
               ::prctl(PR_GET_DUMPABLE, 0, 0, 0, 0) == 0;
    };
    EXPECT_EXIT(std::_Exit(forbidden() ? 0 : 1), ::testing::ExitedWithCode(0), "");
}

// Lowers this process's limit for a while, and uses up the descriptors that are left.
class Scarcity {
public:
    explicit Scarcity(rlim_t limit) {
        ::getrlimit(RLIMIT_NOFILE, &before_);
        rlimit low = before_;
        low.rlim_cur = limit;
        ::setrlimit(RLIMIT_NOFILE, &low);
    }
    ~Scarcity() {
        release(taken_.size());
        ::setrlimit(RLIMIT_NOFILE, &before_);
    }
    void take(size_t count) {
        for (size_t i = 0; i < count; ++i) {
            const int one = ::dup(1);
            if (one < 0) return;
            taken_.push_back(one);
        }
    }
    void release(size_t count) {
        for (; count > 0 && !taken_.empty(); --count) {
            ::close(taken_.back());
            taken_.pop_back();
        }
    }

private:
    rlimit before_{};
    std::vector<int> taken_;
};

TEST_F(Descriptors, without_any_left_files_wait_as_for_a_full_disk) {
#ifdef __SANITIZE_ADDRESS__
    GTEST_SKIP() << "the sanitizer takes descriptors to look at objects";
#endif
    Env env = env_->env();
    Scarcity scarcity(open_descriptors() + 20);
    scarcity.take(100);
    std::optional<Error> opened;
    env.disk.open("folder/f", OpenMode::create_new,
                  [&](Result<std::unique_ptr<File>> f) { opened = f ? Error(ErrorCode::ok) : f.error(); });
    ASSERT_TRUE(run_until([&] { return opened.has_value(); }));
    EXPECT_EQ(opened->code, ErrorCode::no_space);
    EXPECT_TRUE(opened->to_string().ends_with("LimitNOFILE under systemd")) << opened->to_string();
    std::optional<bool> synced;
    env.disk.sync_directory(".", [&](Result<void> done) { synced = done.has_value(); });
    env.timers.start(env.clock.now() + Duration::milliseconds(50), [&] {
        EXPECT_FALSE(synced.has_value());
        scarcity.release(10);
    });
    ASSERT_TRUE(run_until([&] { return synced.has_value(); }));
    EXPECT_TRUE(*synced);  // otherwise no later sync would be trusted
}

TEST_F(Descriptors, a_log_makes_do_with_one_of_the_last_ones) {
    Env env = env_->env();
    Scarcity scarcity(open_descriptors() + 40);
    scarcity.take(100);
    scarcity.release(6);
    const size_t before = open_descriptors();
    std::unique_ptr<File> log;
    std::optional<bool> written;
    env.disk.open_log("log", OpenMode::create_new, [&](Result<std::unique_ptr<File>> opened) {
        ASSERT_TRUE(opened.has_value());
        log = std::move(*opened);
        log->write_at_durable(0, Buffer::zeros(log_block_bytes), [&](Result<void> r) { written = r.has_value(); });
    });
    ASSERT_TRUE(run_until([&] { return written.has_value(); }));
    EXPECT_TRUE(*written);
    EXPECT_EQ(open_descriptors(), before + 1);
}

TEST_F(Descriptors, connections_wait_and_leave_the_last_ones_to_files) {
    Env env = env_->env();
    std::vector<std::unique_ptr<Connection>> accepted;
    std::vector<std::unique_ptr<Connection>> dialled;
    auto listener =
        env.network.listen({"127.0.0.1", 0}, [&](std::unique_ptr<Connection> c) { accepted.push_back(std::move(c)); });
    ASSERT_TRUE(listener.has_value());
    Scarcity scarcity(open_descriptors() + 120);
    for (int i = 0; i < 50; ++i) {
        env.network.connect((*listener)->local(), [&](Result<std::unique_ptr<Connection>> c) {
            if (c) dialled.push_back(std::move(*c));
        });
    }
    ASSERT_TRUE(run_until([&] { return dialled.size() == 50; }));
    const auto later = [&](int ms) {
        bool over = false;
        env.timers.start(env.clock.now() + Duration::milliseconds(ms), [&over] { over = true; });
        ASSERT_TRUE(run_until([&over] { return over; }));
    };
    later(300);
    EXPECT_GT(accepted.size(), 10u);
    EXPECT_LT(accepted.size(), 50u);
    std::optional<bool> opened;
    env.disk.open("f", OpenMode::create_new, [&](Result<std::unique_ptr<File>> f) { opened = f.has_value(); });
    ASSERT_TRUE(run_until([&] { return opened.has_value(); }));
    EXPECT_TRUE(*opened);
    const size_t before = accepted.size();
    accepted.clear();
    EXPECT_TRUE(run_until([&] { return accepted.size() == 50 - before; }));
}

TEST_F(Descriptors, a_stop_before_the_run_is_not_lost) {
    env_->stop();
    env_->run();
    bool posted = false;
    env_->env().loop.post([&] { posted = true; });
    EXPECT_TRUE(run_until([&] { return posted; }));
}

// A removed node ends while a segment of its log is being made. The callback that held the file was destroyed after the
// disk, and the file then gave its last job to a lane that was gone.
TEST(EndOfEnvironment, closes_files_that_only_jobs_under_way_hold) {
    const conformance::TemporaryFolder folder;
    OsOptions options;
    options.data_directory = folder.path();
    OsEnv::open(options).value().reset();  // what is made once in a process is not counted
    const auto before = open_descriptors();
    for (int round = 0; round < 20; ++round) {
        const std::unique_ptr<OsEnv> os = OsEnv::open(options).value();
        for (const char* name : {"first", "second", "third"}) {
            std::shared_ptr<File> file;
            os->env().disk.open(name, OpenMode::create_or_open,
                                [&file](Result<std::unique_ptr<File>> opened) { file = std::move(opened).value(); });
            os->run_until([&file] { return file != nullptr; }, Instant::never());
            file->write_at_durable(0, Buffer::copy_of(std::string(1 << 20, 'x')), [file](const Result<void>&) {});
        }
    }
    EXPECT_EQ(open_descriptors(), before);
}

}  // namespace
}  // namespace quern::os
