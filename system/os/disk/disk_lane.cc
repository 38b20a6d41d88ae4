#include "system/os/disk/disk_lane.h"

#include <cerrno>

#include "system/base/assert.h"
#include "system/os/disk/time_slice.h"
#include "system/os/quiet_thread.h"

namespace quern::os {

DiskLane::DiskLane(EventLoop& loop, const char* name, Urgency urgency) : loop_(loop), name_(name), urgency_(urgency) {
    ::sem_init(&pending_, 0, 0);
}

DiskLane::~DiskLane() {
    stop();
    ::sem_destroy(&pending_);
}

void DiskLane::stop() {
    {
        const std::lock_guard lock(mutex_);
        stopping_ = true;
    }
    ::sem_post(&pending_);
    if (thread_.joinable()) thread_.join();
}

void DiskLane::submit(std::unique_ptr<DiskJob> job) {
    if (!thread_.joinable() && !stopping_) thread_ = start_quiet_thread(name_, [this] { run(); });
    push(std::move(job));
}

void DiskLane::push(std::unique_ptr<DiskJob> job) {
    {
        const std::lock_guard lock(mutex_);
        jobs_.push_back(std::move(job));
    }
    ::sem_post(&pending_);
}

std::unique_ptr<DiskJob> DiskLane::pop() {
    while (::sem_wait(&pending_) != 0) QUERN_ASSERT(errno == EINTR);
    const std::lock_guard lock(mutex_);
    // The jobs that are left belong to the loop's thread, which waits in stop().
    if (stopping_) return nullptr;
    std::unique_ptr<DiskJob> job = std::move(jobs_.front());
    jobs_.pop_front();
    return job;
}

void DiskLane::run() {
    if (urgency_ == Urgency::urgent) shorten_time_slice();
    while (std::unique_ptr<DiskJob> job = pop()) {
        if (job->perform()) {
            loop_.post_from_any_thread([done = std::move(job)] { done->complete(); });
        } else {
            push(std::move(job));
        }
    }
}

}  // namespace quern::os
