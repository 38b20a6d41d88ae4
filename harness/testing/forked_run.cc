#include "harness/testing/forked_run.h"

#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <cstring>
#include <ctime>
#include <iostream>

#include <fmt/format.h>

#include "harness/process/forked_process.h"

namespace quern::testing {

namespace {

constexpr size_t kept_output_bytes = 256 * 1024;  // a sanitizer's stack traces are long

// A pipe from the run, and what came through it.
struct Capture {
    std::array<int, 2> ends{-1, -1};
    std::string text;

    Capture() {
        if (pipe2(ends.data(), O_CLOEXEC) == 0) fcntl(ends[0], F_SETFL, O_NONBLOCK);
    }
    ~Capture() {
        for (const int end : ends) {
            if (end >= 0) close(end);
        }
    }
    Capture(const Capture&) = delete;
    Capture& operator=(const Capture&) = delete;

    // Returns the result of one read().
    ssize_t take() {
        std::array<char, 65'536> buffer;
        const ssize_t count = read(ends[0], buffer.data(), buffer.size());
        if (count > 0) text.append(buffer.data(), static_cast<size_t>(count));
        return count;
    }
    void keep_tail() { text.erase(0, text.size() - std::min(text.size(), kept_output_bytes)); }
};

Duration reading_of(clockid_t clock) {
    timespec time{};
    clock_gettime(clock, &time);
    return Duration::seconds(time.tv_sec) + Duration::nanoseconds(time.tv_nsec);
}

enum class Stall : uint8_t { none, spinning, blocked };

// Reads both pipes until the process has ended or stalls.
Stall watch(harness::ForkedProcess& child, const Heartbeat& heartbeat, Duration spin_limit, Capture& output) {
    const pid_t process = child.id();
    fcntl(child.descriptor(), F_SETFL, O_NONBLOCK);
    clockid_t cpu = CLOCK_MONOTONIC;
    clock_getcpuclockid(process, &cpu);
    int64_t seen_ns = 0;
    Duration cpu_then = reading_of(cpu);
    Duration real_then = reading_of(CLOCK_MONOTONIC);
    std::array<pollfd, 2> pipes{{{child.descriptor(), POLLIN, 0}, {output.ends[0], POLLIN, 0}}};
    for (;;) {
        const int ready = poll(pipes.data(), pipes.size(), 50);
        if (output.take() == 0) pipes[1].fd = -1;
        output.keep_tail();
        if (child.read()) return Stall::none;
        // A process that the test has forked may hold the pipe open.
        siginfo_t ended{};
        if (ready == 0 && waitid(P_PID, process, &ended, WEXITED | WNOHANG | WNOWAIT) == 0 && ended.si_pid != 0) {
            return Stall::none;
        }
        // The watchdog leaves the start of the cluster alone, during which the time is 0.
        if (const int64_t now_ns = heartbeat.now_ns; now_ns != seen_ns || now_ns == 0 || spin_limit.ns <= 0) {
            seen_ns = now_ns;
            cpu_then = reading_of(cpu);
            real_then = reading_of(CLOCK_MONOTONIC);
        }
        if (spin_limit.ns <= 0) continue;
        if (reading_of(cpu) - cpu_then > spin_limit) return Stall::spinning;
        if ((reading_of(CLOCK_MONOTONIC) - real_then).ns / 12 > spin_limit.ns) return Stall::blocked;
    }
}

// Returns a sanitizer's summary, or else the last line.
std::string telling_line(std::string_view output) {
    while (output.ends_with('\n')) output.remove_suffix(1);
    const size_t summary = output.rfind("SUMMARY: ");
    output.remove_prefix(summary != std::string_view::npos ? summary : output.rfind('\n') + 1);
    return std::string(output.substr(0, std::min<size_t>(output.find('\n'), 300)));
}

// Gives a verdict to a run that ended without one.
void explain_end(consumer::RunResult& result, Stall stall, int status, const std::string& thread,
                 const std::string& output) {
    const std::string who = thread.empty() ? "the simulator" : thread;
    result.status = thread.empty() ? consumer::Status::quern_bug : consumer::Status::failed;
    if (stall == Stall::spinning) {
        result.check = "spin";
        result.reason = fmt::format(
            "spin: {} keeps running without waiting, so no other thread can run and simulated time stands still. Put "
            "a sleep or a yield into the loop, or raise Options::spin_limit if this is a long computation",
            who);
    } else if (stall == Stall::blocked) {
        result.check = "blocked";
        result.reason = fmt::format(
            "blocked: {} waits in a call that is not simulated, such as read() or poll(), so no other thread can run",
            who);
    } else {
        const std::string how = WIFSIGNALED(status)
                                    ? fmt::format("signal {} ({})", WTERMSIG(status), strsignal(WTERMSIG(status)))
                                    : fmt::format("status {}", WEXITSTATUS(status));
        const std::string line = telling_line(output);
        result.check = "crash";
        result.reason =
            fmt::format("crash: {} ended the process with {}{}{}", who, how, line.empty() ? "" : ": ", line);
    }
}

void prepare_child(const Capture& output) {
    const rlimit no_core{0, 0};  // shrinking repeats a crash many times
    setrlimit(RLIMIT_CORE, &no_core);
    dup2(output.ends[1], STDOUT_FILENO);
    dup2(output.ends[1], STDERR_FILENO);
    std::setvbuf(stdout, nullptr, _IONBF, 0);
}

RunRecord system_failure(const char* call) {
    RunRecord record;
    record.result.status = consumer::Status::setup_error;
    record.result.reason = fmt::format("cannot start a run: {}: {}", call, std::strerror(errno));
    return record;
}

}  // namespace

RunRecord run_forked(size_t rules, Duration spin_limit, Callback<void(RunLog, Heartbeat&)> run) {
    Capture output;
    if (output.ends[0] < 0) return system_failure("pipe");
    void* shared = mmap(nullptr, sizeof(Heartbeat), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    if (shared == MAP_FAILED) return system_failure("mmap");  // NOLINT(performance-no-int-to-ptr)
    const auto unmap = [](Heartbeat* memory) { munmap(memory, sizeof *memory); };
    const std::unique_ptr<Heartbeat, decltype(unmap)> heartbeat(new (shared) Heartbeat, unmap);

    std::cout.flush();
    harness::ForkedProcess child;
    if (child.id() < 0) return system_failure("fork");
    if (child.is_child()) {
        prepare_child(output);
        run(RunLog(child.descriptor()), *heartbeat);
        _exit(1);
    }
    close(std::exchange(output.ends[1], -1));

    const Stall stall = watch(child, *heartbeat, spin_limit, output);
    const int status = child.end();
    child.read();  // one read empties a pipe
    output.take();
    output.keep_tail();

    RunRecord record = collect_records(child.text(), rules);
    consumer::RunResult& result = record.result;
    result.trace_hash = stall == Stall::none ? heartbeat->trace_hash.load() : heartbeat->now_ns.load();
    if (!record.has_verdict) explain_end(result, stall, status, heartbeat->running.data(), output.text);
    // Without its adapter, GoogleTest only prints a failure, which must not go unnoticed.
    if (result.status == consumer::Status::passed && output.text.find(": Failure\n") != std::string::npos) {
        result.status = consumer::Status::failed;
        result.check = "GoogleTest";
        result.reason = "an assertion of GoogleTest failed; include <quern/testing_gtest.h> to have it named here";
    }
    if (!output.text.empty()) result.output.push_back({"the test", std::move(output.text)});
    return record;
}

}  // namespace quern::testing
