// Reads files outside the data directory in another thread, since a pipe or a network file system may block. One job
// runs at a time, and one that takes long is logged. Pipes and devices time out (text_file.h).
#pragma once

#include <future>
#include <memory>
#include <string>
#include <thread>

#include "system/os/os_env.h"

namespace quern::os {

class BackgroundRead {
public:
    // A job may outlive this object, so it owns all that it uses. What it returns runs in the loop, unless this object
    // is gone by then.
    using Job = Callback<Callback<void()>()>;

    // `name` says what is read, for the log.
    BackgroundRead(OsEnv& os, std::string name);
    // Waits up to two seconds for a running job.
    ~BackgroundRead();
    BackgroundRead(const BackgroundRead&) = delete;
    BackgroundRead& operator=(const BackgroundRead&) = delete;

    // If a job is running, this one runs after it, in place of any other that waits.
    void start(Job job);
    bool is_running() const { return thread_.joinable(); }

private:
    struct Mailbox;
    void finish(Callback<void()> result);

    OsEnv& os_;
    const std::string name_;
    std::shared_ptr<Mailbox> mailbox_;
    std::thread thread_;
    std::future<void> ended_;  // of the job
    Job waiting_;
    OwnedTimer slow_timer_;
};

}  // namespace quern::os
