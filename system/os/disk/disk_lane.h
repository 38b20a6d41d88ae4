// A disk thread and its jobs. A job is made on the loop, performed on the lane's thread and comes
// back to the loop, where it completes and is destroyed; Buffers inside it are therefore never
// copied or destroyed elsewhere. Private to this room.
#pragma once

#include <semaphore.h>

#include <deque>
#include <memory>
#include <mutex>
#include <optional>
#include <thread>
#include <utility>

#include "system/base/result.h"
#include "system/os/event_loop.h"

namespace quern::os {

class DiskJob {
public:
    virtual ~DiskJob() = default;
    // Does the work, on the lane's thread. False: it is not finished, and is to be called again after the jobs that
    // wait now.
    virtual bool perform() = 0;
    // Reports the result. Runs on the loop, once.
    virtual void complete() = 0;
};

// A job made of two functions: `work` runs on the lane, and `after` gets its result on the loop.
template <typename T, typename Work, typename After>
class CallJob final : public DiskJob {
public:
    CallJob(Work work, After after) : work_(std::move(work)), after_(std::move(after)) {}
    bool perform() override {
        result_.emplace(work_());
        return true;
    }
    void complete() override { after_(std::move(*result_)); }

private:
    Work work_;
    After after_;
    std::optional<Result<T>> result_;
};

template <typename T, typename Work, typename After>
std::unique_ptr<DiskJob> make_job(Work work, After after) {
    return std::make_unique<CallJob<T, Work, After>>(std::move(work), std::move(after));
}

// Performs jobs in the order they were submitted. The thread starts with the first job.
class DiskLane {
public:
    // The thread of an urgent lane gets a CPU sooner when it wakes on a busy machine (time_slice.h).
    enum class Urgency : uint8_t { normal, urgent };

    DiskLane(EventLoop& loop, const char* name, Urgency urgency = Urgency::normal);
    ~DiskLane();
    DiskLane(const DiskLane&) = delete;
    DiskLane& operator=(const DiskLane&) = delete;

    // Loop thread only.
    void submit(std::unique_ptr<DiskJob> job);
    // Waits for the job that is being performed. No other is performed or completed after that.
    void stop();
    // Destroys the jobs that wait in a stopped lane. Returns false if there were none.
    bool drop_jobs() { return !std::exchange(jobs_, {}).empty(); }
    EventLoop& loop() { return loop_; }

private:
    void push(std::unique_ptr<DiskJob> job);
    // Waits for the next job. Returns null once the lane is stopping.
    std::unique_ptr<DiskJob> pop();
    void run();

    EventLoop& loop_;
    const char* name_;
    Urgency urgency_;
    std::mutex mutex_;
    // Posted once per job and once by stop(). Waking through a condition variable takes a third futex call, and
    // std::counting_semaphore spins.
    sem_t pending_;
    std::deque<std::unique_ptr<DiskJob>> jobs_;  // guarded by mutex_
    bool stopping_ = false;                      // guarded by mutex_
    std::thread thread_;
};

}  // namespace quern::os
