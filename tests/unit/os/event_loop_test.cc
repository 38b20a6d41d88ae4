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
#include "tests/certificates.h"
#include "tests/conformance/temporary_folder.h"

namespace quern::os {
namespace {

constexpr int warm_up_messages = 20;
constexpr int counted_messages = 100;

// A stream that the loop reads. Its other end is in the same loop, or is a plain socket.
class ReadStream {
public:
    explicit ReadStream(const std::optional<TlsFiles>& tls = {}) {
        OsOptions options;
        options.tls = tls;
        os = std::move(*OsEnv::open(options));
        listener_ = std::move(*os->env().network.listen(
            {"127.0.0.1", 0}, [this](std::unique_ptr<Connection> accepted) { reader_ = std::move(accepted); }));
    }
    bool run_until(Callback<bool()> done) const {
        return os->run_until(std::move(done), os->env().clock.now() + Duration::seconds(10));
    }
    bool connect_in_loop() {
        os->env().network.connect(listener_->local(), [this](Result<std::unique_ptr<Connection>> connected) {
            if (connected) writer = std::move(*connected);
        });
        return run_until([this] { return reader_ && writer; }) && start();
    }
    bool connect_socket() {
        socket = ::socket(AF_INET, SOCK_STREAM, 0);
        const int on = 1;
        ::setsockopt(socket, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on));
        sockaddr_in to{};
        to.sin_family = AF_INET;
        to.sin_port = htons(listener_->local().port);
        to.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
        return ::connect(socket, reinterpret_cast<sockaddr*>(&to), sizeof(to)) == 0 &&
               run_until([this] { return reader_ != nullptr; }) && start();
    }
    // Hands the bytes to the kernel without running the loop.
    void write(size_t bytes) {
        const std::string text(bytes, 'x');
        sent += bytes;
        if (writer == nullptr) {
            EXPECT_EQ(::write(socket, text.data(), bytes), static_cast<ssize_t>(bytes));
            return;
        }
        writing_ = true;
        writer->write(Buffer::copy_of(text), [this](const Result<void>&) { writing_ = false; });
    }
    bool pass(int messages, size_t bytes = 10) {
        for (int i = 0; i < messages; ++i) {
            write(bytes);
            if (!run_until([this] { return received == sent && !writing_; })) return false;
        }
        return true;
    }

    std::unique_ptr<OsEnv> os;
    std::unique_ptr<Connection> writer;
    int socket = -1;
    size_t sent = 0;
    size_t received = 0;
    std::optional<ErrorCode> end;  // ok: the stream ended in order

private:
    bool start() {
        read();
        return pass(warm_up_messages);
    }
    void read() {
        reader_->read(space_, [this](const Result<size_t>& got) {
            if (!got || *got == 0) {
                end = got ? ErrorCode::ok : got.error().code;
                return;
            }
            received += *got;
            read();
        });
    }

    std::unique_ptr<Listener> listener_;
    std::unique_ptr<Connection> reader_;
    std::array<uint8_t, 100> space_{};
    bool writing_ = false;
};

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
    while (::waitpid(child, &status, 0) == child && WIFSTOPPED(status)) {
        if (WSTOPSIG(status) == SIGSTOP) {
            ::ptrace(PTRACE_SETOPTIONS, child, nullptr, long{PTRACE_O_TRACESYSGOOD | PTRACE_O_EXITKILL});
        } else if (WSTOPSIG(status) != (SIGTRAP | 0x80)) {
            ::kill(child, SIGKILL);
        }
        __ptrace_syscall_info call{};
        ::ptrace(PTRACE_GET_SYSCALL_INFO, child, sizeof(call), &call);
        if (call.op == PTRACE_SYSCALL_INFO_ENTRY) ++counts[call.entry.nr];
        ::ptrace(PTRACE_SYSCALL, child, nullptr, nullptr);
    }
    if (WIFEXITED(status) && WEXITSTATUS(status) == not_traceable) return std::nullopt;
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

class StreamInput : public testing::TestWithParam<bool> {
protected:
    StreamInput() {
        if (GetParam()) tls_ = tests::TestAuthority(folder_.path()).sign("node", {"127.0.0.1"});
    }
    conformance::TemporaryFolder folder_;
    std::optional<TlsFiles> tls_;
};
INSTANTIATE_TEST_SUITE_P(WithTls, StreamInput, testing::Bool());

TEST_P(StreamInput, a_message_costs_one_read) {
    std::optional<SystemCallCounts> counts = count_system_calls([this] {
        ReadStream stream(tls_);
        const bool connected = stream.connect_in_loop();
        start_counting();
        end_counting(connected && stream.pass(counted_messages));
    });
    if (!counts) GTEST_SKIP() << "ptrace is not allowed";
    EXPECT_EQ((*counts)[SYS_recvfrom], counted_messages);
    EXPECT_EQ((*counts)[SYS_epoll_ctl], 0);
}

TEST_P(StreamInput, messages_that_fill_the_buffer_arrive_whole) {
    ReadStream stream(tls_);
    ASSERT_TRUE(stream.connect_in_loop());
    for (const size_t bytes : {99, 100, 101, 200, 16'384, 300'000, 1}) EXPECT_TRUE(stream.pass(2, bytes)) << bytes;
}

TEST_P(StreamInput, an_end_that_comes_with_data_is_reported) {
    ReadStream stream(tls_);
    ASSERT_TRUE(stream.connect_in_loop());
    stream.write(10);
    stream.writer->close();
    ASSERT_TRUE(stream.run_until([&] { return stream.end.has_value(); }));
    EXPECT_EQ(stream.end, ErrorCode::ok);
    EXPECT_EQ(stream.received, stream.sent);
}

TEST(SocketInput, a_half_close_that_comes_with_data_is_reported) {
    ReadStream stream;
    ASSERT_TRUE(stream.connect_socket());
    stream.write(10);
    ::shutdown(stream.socket, SHUT_WR);
    EXPECT_TRUE(stream.run_until([&] { return stream.end.has_value(); }));
    EXPECT_EQ(stream.end, ErrorCode::ok);
    EXPECT_EQ(stream.received, stream.sent);
    ::close(stream.socket);
}

TEST(SocketInput, a_reset_that_comes_with_data_is_reported) {
    ReadStream stream;
    ASSERT_TRUE(stream.connect_socket());
    stream.write(10);
    const linger reset{1, 0};
    ::setsockopt(stream.socket, SOL_SOCKET, SO_LINGER, &reset, sizeof(reset));
    ::close(stream.socket);
    EXPECT_TRUE(stream.run_until([&] { return stream.end.has_value(); }));
    EXPECT_EQ(stream.end, ErrorCode::connection_reset);
}

TEST(LoopMail, an_idle_loop_runs_a_task_and_those_that_it_posts_after_one_poll) {
    std::optional<SystemCallCounts> counts = count_system_calls([] {
        const std::unique_ptr<OsEnv> os = std::move(*OsEnv::open({}));
        const Env env = os->env();
        int ran = 0;
        const auto run_one = [&] {
            const int before = ran;
            std::this_thread::sleep_for(std::chrono::microseconds(100));  // at least so long, which makes the loop idle
            os->post([&] { env.loop.post([&ran] { ++ran; }); });
            return os->run_until([&] { return ran > before; }, env.clock.now() + Duration::seconds(10));
        };
        bool succeeded = run_one() && run_one() && run_one();
        start_counting();
        for (int i = 0; i < counted_messages; ++i) succeeded = succeeded && run_one();
        end_counting(succeeded);
    });
    if (!counts) GTEST_SKIP() << "ptrace is not allowed";
    EXPECT_EQ(polls_of(*counts), counted_messages);
    EXPECT_EQ((*counts)[SYS_write], counted_messages);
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
