#include "system/os/event_loop.h"

#include <asio/executor_work_guard.hpp>
#include <asio/post.hpp>
#include <chrono>
#include <ctime>

namespace quern::os {

namespace {
constexpr int rounds_max = 8;
// Once the rounds have taken this long, no further one begins.
constexpr std::chrono::microseconds rounds_time{100};
// The loop counts as idle if so much time has passed since its last turn. A poll that does not sleep takes far less.
constexpr std::chrono::microseconds idle_time_min{20};
}  // namespace

EventLoop::EventLoop() : work_(asio::make_work_guard(context_)) {}

EventLoop::~EventLoop() = default;

void EventLoop::post(Callback<void()> task) {
    posted_.push_back(std::move(task));
    if (!in_turn_) schedule();
}

Duration EventLoop::busy() const {
    timespec used{};
    ::clock_gettime(CLOCK_THREAD_CPUTIME_ID, &used);
    return Duration::seconds(used.tv_sec) + Duration::nanoseconds(used.tv_nsec);
}

void EventLoop::schedule() {
    if (posted_scheduled_) return;
    posted_scheduled_ = true;
    asio::post(context_, [this] {
        posted_scheduled_ = false;
        begin_turn();
        run_tasks();
        end_turn();
    });
}

// Returns whether the loop was idle.
bool EventLoop::begin_turn() {
    QUERN_ASSERT(!in_turn_);
    in_turn_ = true;
    return !posted_scheduled_ && std::chrono::steady_clock::now() - turn_ended_ >= idle_time_min;
}

void EventLoop::end_turn() {
    in_turn_ = false;
    if (posted_scheduled_) return;
    turn_ended_ = std::chrono::steady_clock::now();
    if (!posted_.empty() || has_mail_.load()) schedule();
}

// Runs the mail and the posted tasks, then a few rounds of the tasks that these post: each round saves a look at the
// sockets. Then sockets and timers get their share.
void EventLoop::run_tasks() {
    QUERN_ASSERT(posted_running_.empty());
    const auto until = std::chrono::steady_clock::now() + rounds_time;
    for (int round = 0; round < rounds_max; ++round) {
        const bool mail = has_mail_.load();
        if (!mail && posted_.empty()) return;
        if (round > 0 && std::chrono::steady_clock::now() >= until) return;
        if (mail) {
            run_mail();
            if (stop_wanted_.load()) return;
        }
        posted_running_.swap(posted_);
        run_batch(posted_running_);
    }
}

void EventLoop::post_from_any_thread(Callback<void()> task) {
    bool wake = false;
    {
        const std::lock_guard lock(mail_mutex_);
        mail_.push_back(std::move(task));
        wake = !has_mail_.exchange(true);
    }
    if (wake) asio::post(context_, [this] { handle([] {}); });
}

void EventLoop::run_mail() {
    QUERN_ASSERT(mail_running_.empty());
    {
        const std::lock_guard lock(mail_mutex_);
        has_mail_.store(false);
        mail_running_.swap(mail_);
    }
    run_batch(mail_running_);
}

void EventLoop::run_batch(std::vector<Callback<void()>>& batch) {
    for (Callback<void()>& task : batch) {
        Callback<void()> once = std::move(task);
        once();
    }
    batch.clear();
}

void EventLoop::run() {
    QUERN_ASSERT(!running_);
    running_ = true;
    context_.restart();
    // A stop before this line is seen here, a later one by the context.
    if (!stop_wanted_.load()) context_.run();
    stop_wanted_.store(false);
    running_ = false;
}

bool EventLoop::run_until(Callback<bool()> done, Instant deadline) {
    QUERN_ASSERT(!running_);
    running_ = true;
    const std::chrono::steady_clock::time_point end{std::chrono::nanoseconds(deadline.ns)};
    bool reached = done();
    while (!reached && !stop_wanted_.load() && std::chrono::steady_clock::now() < end) {
        context_.restart();
        context_.run_one_until(end);
        reached = done();
    }
    stop_wanted_.store(false);
    running_ = false;
    return reached;
}

void EventLoop::discard() {
    const std::vector<Callback<void()>> posted = std::move(posted_);
    std::vector<Callback<void()>> mail;
    const std::lock_guard lock(mail_mutex_);
    mail.swap(mail_);
}

void EventLoop::stop() {
    stop_wanted_.store(true);
    context_.stop();
}

}  // namespace quern::os
