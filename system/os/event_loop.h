// The loop of one node: an Asio io_context run by one thread, with a queue of posted tasks and a
// mailbox for tasks from other threads. Private to this room (includes Asio).
#pragma once

#include <atomic>
#include <chrono>
#include <mutex>
#include <vector>

#include "system/base/time.h"
#include "system/io/loop.h"
#include "system/os/asio.h"

namespace quern::os {

class EventLoop final : public Loop {
public:
    EventLoop();
    ~EventLoop() override;
    EventLoop(const EventLoop&) = delete;
    EventLoop& operator=(const EventLoop&) = delete;

    void post(Callback<void()> task) override;
    Duration busy() const override;
    // As post(), but may be called from any thread; tasks of one thread keep their order. Several tasks that arrive
    // between two turns of the loop cost one wake-up.
    void post_from_any_thread(Callback<void()> task);
    // Runs the body of an Asio handler. If the loop was idle, the tasks that it posts follow at once. A busy loop first
    // handles the other sockets that are ready, and polls once more, so that one run of a task serves them all.
    template <typename Handler>
    void handle(const Handler& handler) {
        const bool was_idle = begin_turn();
        handler();
        if (was_idle && !stop_wanted_.load()) run_tasks();
        end_turn();
    }

    // Runs callbacks until stop(); may be called again afterwards.
    void run();
    // Runs callbacks until `done()` holds (asked between callbacks), the monotonic clock has
    // reached `deadline`, or stop(); returns done().
    bool run_until(Callback<bool()> done, Instant deadline);
    // Makes run() or run_until() return after the callback that runs now; if none runs, the next one returns at once.
    // May be called from any thread.
    void stop();
    // Destroys all posted tasks without running them. Called while what they refer to still exists.
    void discard();

    asio::io_context& context() { return context_; }

private:
    void schedule();
    bool begin_turn();
    void end_turn();
    void run_tasks();
    void run_mail();
    static void run_batch(std::vector<Callback<void()>>& batch);

    asio::io_context context_{1};
    asio::executor_work_guard<asio::io_context::executor_type> work_;
    std::vector<Callback<void()>> posted_;
    std::vector<Callback<void()>> posted_running_;
    bool posted_scheduled_ = false;
    bool in_turn_ = false;
    std::chrono::steady_clock::time_point turn_ended_;
    bool running_ = false;
    std::atomic<bool> stop_wanted_ = false;

    std::mutex mail_mutex_;
    std::vector<Callback<void()>> mail_;  // guarded by mail_mutex_
    std::vector<Callback<void()>> mail_running_;
    std::atomic<bool> has_mail_ = false;  // changed only under mail_mutex_
};

}  // namespace quern::os
