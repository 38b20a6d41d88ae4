#include "system/os/line_writer.h"

#include <fmt/format.h>
#include <poll.h>

#include <algorithm>
#include <atomic>
#include <chrono>
#include <condition_variable>
#include <deque>
#include <mutex>
#include <system_error>

#include "system/os/quiet_thread.h"

namespace quern::os {

namespace {

constexpr std::chrono::seconds line_retry_pause{1};
constexpr std::chrono::seconds line_stall_limit{2};
constexpr std::chrono::seconds line_flush_limit{5};

std::atomic<uint64_t> all_dropped_lines = 0;
std::atomic<int> busy_line_writers = 0;

}  // namespace

struct LineWriter::State {
    void run();
    bool write_next(std::unique_lock<std::mutex>& lock);
    void set_busy(bool value);
    void report(LogLevel level, std::string_view event, const std::string& text);
    void report_dropped(uint64_t count);

    Destination destination;
    Options options;
    std::mutex report_mutex;  // guards options.log; a report may write to this very writer
    std::string unwritten;    // the thread's: what is left of the first `taken_count` lines
    size_t taken_count = 0;   // the thread's
    bool failing = false;     // the thread's

    std::mutex mutex;  // guards the rest
    std::condition_variable changed;
    std::deque<std::string> lines;
    size_t bytes = 0;
    uint64_t unreported_count = 0;
    std::chrono::steady_clock::time_point write_began;
    bool busy = false;
    bool pausing = false;  // before a retry
    bool closed = false;
    std::thread thread;
};

void LineWriter::State::set_busy(bool value) {
    if (std::exchange(busy, value) == value) return;
    busy_line_writers += value ? 1 : -1;
    write_began = std::chrono::steady_clock::now();
    changed.notify_all();
}

void LineWriter::State::run() {
    std::unique_lock lock(mutex);
    while (!closed || !lines.empty()) {
        if (lines.empty()) {
            set_busy(false);
            changed.wait(lock);
        } else if (!write_next(lock)) {
            if (closed) break;
            pausing = true;
            changed.notify_all();
            changed.wait_for(lock, line_retry_pause, [this] { return !pausing; });
            pausing = false;
        }
    }
    set_busy(false);
}

// Holds the lock only while it uses the queue.
bool LineWriter::State::write_next(std::unique_lock<std::mutex>& lock) {
    for (; taken_count < lines.size(); ++taken_count) {
        if (taken_count > 0 && unwritten.size() + lines[taken_count].size() > options.joined_bytes_max) break;
        unwritten += lines[taken_count];
    }
    write_began = std::chrono::steady_clock::now();
    lock.unlock();
    const Result<void> written = destination(unwritten);
    lock.lock();
    for (; written && taken_count > 0; --taken_count) {
        bytes -= lines.front().size();
        lines.pop_front();
    }
    const uint64_t dropped_count = written && bytes <= bytes_max / 2 ? std::exchange(unreported_count, 0) : 0;
    lock.unlock();
    if (!written && !failing) report(LogLevel::error, "file_state", written.error().to_string());
    if (written && failing) report(LogLevel::info, "file_state", "the " + options.name + " is writable again");
    failing = !written;
    report_dropped(dropped_count);
    lock.lock();
    return written.has_value();
}

void LineWriter::State::report(LogLevel level, std::string_view event, const std::string& text) {
    const std::lock_guard lock(report_mutex);
    if (options.log != nullptr) options.log->write(level, {options.module, event}, text);
}

void LineWriter::State::report_dropped(uint64_t count) {
    if (count == 0) return;
    report(LogLevel::error, "lines_dropped",
           fmt::format("{} lines of the {} were dropped because its reader or disk did not take them", count,
                       options.name));
}

LineWriter::LineWriter(Destination destination, Options options) : state_(std::make_shared<State>()) {
    state_->destination = std::move(destination);
    state_->options = std::move(options);
}

LineWriter::~LineWriter() {
    flush();
    std::unique_lock lock(state_->mutex);
    const uint64_t left_count = std::exchange(state_->unreported_count, 0) + state_->lines.size();
    lock.unlock();
    state_->report_dropped(left_count);
    close();
}

bool LineWriter::write(std::string line, Priority priority) {
    State& state = *state_;
    const std::lock_guard lock(state.mutex);
    if (state.closed || state.bytes + line.size() > bytes_max + (priority == Priority::high ? bytes_max / 16 : 0)) {
        ++state.unreported_count;
        ++all_dropped_lines;
        return false;
    }
    state.bytes += line.size();
    state.lines.push_back(std::move(line));
    try {
        if (!state.thread.joinable()) state.thread = start_quiet_thread("quern-log", [own = state_] { own->run(); });
    } catch (const std::system_error&) {
        return true;  // the next line tries again
    }
    state.set_busy(true);
    return true;
}

bool LineWriter::is_idle() const {
    const std::lock_guard lock(state_->mutex);
    return state_->lines.empty();
}

void LineWriter::flush() {
    State& state = *state_;
    const auto limit = std::chrono::steady_clock::now() + line_flush_limit;
    std::unique_lock lock(state.mutex);
    state.pausing = false;
    state.changed.notify_all();
    while (state.busy && !state.pausing && !state.closed) {
        const auto deadline = std::min(limit, state.write_began + line_stall_limit);
        if (std::chrono::steady_clock::now() >= deadline) return;
        state.changed.wait_until(lock, deadline);
    }
}

void LineWriter::close() {
    State& state = *state_;
    {
        const std::lock_guard lock(state.report_mutex);
        state.options.log = nullptr;
    }
    std::unique_lock lock(state.mutex);
    state.closed = true;
    state.changed.notify_all();
    const bool may_block = state.busy;
    lock.unlock();
    if (state.thread.joinable()) may_block ? state.thread.detach() : state.thread.join();
}

uint64_t dropped_line_count() { return all_dropped_lines; }

void await_line_writers() {
    constexpr int step_ms = 5;
    for (int waited_ms = 0; busy_line_writers > 0 && waited_ms < 1000; waited_ms += step_ms)
        ::poll(nullptr, 0, step_ms);
}

}  // namespace quern::os
