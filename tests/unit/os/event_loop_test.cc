// Tests that the loop saves system calls, and misses no event for it.
#include <gtest/gtest.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/ptrace.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <csignal>
#include <functional>
#include <map>
#include <thread>

#include "system/os/awaited.h"
#include "system/os/background_loop.h"
#include "system/os/os_env.h"

namespace quern::os {
namespace {

constexpr int counted_events = 100;

using SystemCallCounts = std::map<uint64_t, int>;

void start_counting() { std::ignore = std::raise(SIGSTOP); }
[[noreturn]] void end_counting(bool succeeded) { std::_Exit(succeeded ? 0 : 1); }

// Runs `work` in a child process, and counts its system calls from start_counting() to end_counting(). Returns nothing
// where processes may not be traced.
std::optional<SystemCallCounts> count_system_calls(const std::function<void()>& work) {
    constexpr int not_traceable = 2;
    const pid_t child = ::fork();
    if (child == 0) {
        if (::ptrace(PTRACE_TRACEME, 0, nullptr, nullptr) != 0) std::_Exit(not_traceable);
        work();
        end_counting(false);
    }
    SystemCallCounts counts;
    int status = 0;
    bool can_count = true;
    while (::waitpid(child, &status, 0) == child && WIFSTOPPED(status)) {
        if (WSTOPSIG(status) == SIGSTOP) {
            ::ptrace(PTRACE_SETOPTIONS, child, nullptr, long{PTRACE_O_TRACESYSGOOD | PTRACE_O_EXITKILL});
        } else if (WSTOPSIG(status) != (SIGTRAP | 0x80)) {
            ::kill(child, SIGKILL);
        }
        __ptrace_syscall_info call{};
        if (::ptrace(PTRACE_GET_SYSCALL_INFO, child, sizeof(call), &call) < 0 && errno == EIO) can_count = false;
        if (call.op == PTRACE_SYSCALL_INFO_ENTRY) ++counts[call.entry.nr];
        ::ptrace(PTRACE_SYSCALL, child, nullptr, nullptr);
    }
    if (!can_count || (WIFEXITED(status) && WEXITSTATUS(status) == not_traceable)) return std::nullopt;
    EXPECT_EQ(status, 0);
    return counts;
}

int polls_of(SystemCallCounts& counts) {
#ifdef SYS_epoll_wait
    return counts[SYS_epoll_wait] + counts[SYS_epoll_pwait];
#else
    return counts[SYS_epoll_pwait];
#endif
}

// Causes events in an idle loop, each of which has to post a task that increments `ran`.
[[noreturn]] void count_events(OsEnv& os, const int& ran, const std::function<void()>& cause) {
    constexpr int warm_up_events = 5;
    for (int i = 0; i < warm_up_events + counted_events; ++i) {
        if (i == warm_up_events) start_counting();
        std::this_thread::sleep_for(std::chrono::microseconds(100));  // at least so long, which makes the loop idle
        cause();
        if (!os.run_until([&] { return ran > i; }, os.env().clock.now() + Duration::seconds(10))) end_counting(false);
    }
    end_counting(true);
}

TEST(IdleLoop, runs_the_task_that_a_read_posts_without_polling_again) {
    std::optional<SystemCallCounts> counts = count_system_calls([] {
        const std::unique_ptr<OsEnv> os = std::move(*OsEnv::open({}));
        const Env env = os->env();
        int ran = 0;
        std::unique_ptr<Connection> reader;
        std::array<uint8_t, 100> space{};
        const std::function<void()> read = [&] {
            reader->read(space, [&](const Result<size_t>&) {
                env.loop.post([&ran] { ++ran; });
                read();
            });
        };
        const auto listener = env.network.listen({"127.0.0.1", 0}, [&](std::unique_ptr<Connection> accepted) {
            reader = std::move(accepted);
            read();
        });
        const int socket = ::socket(AF_INET, SOCK_STREAM, 0);
        const int on = 1;
        ::setsockopt(socket, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on));
        sockaddr_in to{};
        to.sin_family = AF_INET;
        to.sin_port = htons((*listener)->local().port);
        to.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
        if (::connect(socket, reinterpret_cast<sockaddr*>(&to), sizeof(to)) != 0) return;
        count_events(*os, ran, [socket] { ::send(socket, "x", 1, 0); });
    });
    if (!counts) GTEST_SKIP() << "ptrace is not allowed, or Linux is older than 5.3";
    EXPECT_EQ(polls_of(*counts), counted_events);
}

TEST(IdleLoop, runs_the_task_that_mail_posts_without_polling_again) {
    std::optional<SystemCallCounts> counts = count_system_calls([] {
        const std::unique_ptr<OsEnv> os = std::move(*OsEnv::open({}));
        int ran = 0;
        count_events(*os, ran, [&] { os->post([&] { os->env().loop.post([&ran] { ++ran; }); }); });
    });
    if (!counts) GTEST_SKIP() << "ptrace is not allowed, or Linux is older than 5.3";
    EXPECT_EQ(polls_of(*counts), counted_events);
}

// A lost wake-up would leave a thread waiting for ever.
TEST(LoopMail, every_task_of_several_threads_runs_in_its_order) {
    constexpr int tasks = 2'000;
    const std::unique_ptr<BackgroundLoop> loop = std::move(*BackgroundLoop::start({}));
    std::array<int, 3> next{};
    std::vector<std::thread> threads;
    threads.reserve(next.size());
    for (int& expected : next) {
        threads.emplace_back([&loop, counter = &expected] {
            for (int i = 0; i < tasks; i += 2) {
                const auto done = std::make_shared<Awaited<bool>>();
                loop->post([counter, i] { *counter += *counter == i ? 1 : 0; });
                loop->post([counter, done] {
                    ++*counter;
                    done->bring(true);
                });
                done->wait();
            }
        });
    }
    for (std::thread& thread : threads) thread.join();
    EXPECT_EQ(next, (std::array{tasks, tasks, tasks}));
}

}  // namespace
}  // namespace quern::os
