#include "system/os/disk/disk_lane.h"

#include "system/os/quiet_thread.h"

namespace quern::os {

void DiskLane::stop() {
    {
        const std::lock_guard lock(mutex_);
        stopping_ = true;
    }
    wake_.notify_one();
    if (thread_.joinable()) thread_.join();
}

void DiskLane::submit(std::unique_ptr<DiskJob> job) {
    if (!thread_.joinable() && !stopping_) thread_ = start_quiet_thread(name_, [this] { run(); });
    bool idle = false;
    {
        const std::lock_guard lock(mutex_);
        idle = jobs_.empty();
        jobs_.push_back(std::move(job));
    }
    if (idle) wake_.notify_one();
}

void DiskLane::run() {
    std::unique_lock lock(mutex_);
    for (;;) {
        wake_.wait(lock, [this] { return stopping_ || !jobs_.empty(); });
        if (stopping_) {
            // The jobs that are left belong to the loop's thread, which waits in stop().
            return;
        }
        std::unique_ptr<DiskJob> job = std::move(jobs_.front());
        jobs_.pop_front();
        lock.unlock();
        if (job->perform()) {
            loop_.post_from_any_thread([done = std::move(job)] { done->complete(); });
        }
        lock.lock();
        if (job) jobs_.push_back(std::move(job));
    }
}

}  // namespace quern::os
