#include "system/os/background_read.h"

#include <mutex>
#include <system_error>

#include "system/os/quiet_thread.h"
#include "system/os/text_file.h"

namespace quern::os {

struct BackgroundRead::Mailbox {
    std::mutex mutex;
    BackgroundRead* owner = nullptr;  // guarded by the mutex; only the loop's thread writes it
};

BackgroundRead::BackgroundRead(OsEnv& os, std::string name)
    : os_(os), name_(std::move(name)), mailbox_(std::make_shared<Mailbox>()), slow_timer_(os.env().timers) {
    mailbox_->owner = this;
}

// A job that is not stuck should end before the process tears down the libraries that it uses.
BackgroundRead::~BackgroundRead() {
    if (is_running())
        ended_.wait_for(std::chrono::seconds(2)) == std::future_status::ready ? thread_.join() : thread_.detach();
    const std::lock_guard lock(mailbox_->mutex);
    mailbox_->owner = nullptr;
}

void BackgroundRead::start(Job job) {
    if (is_running()) {
        waiting_ = std::move(job);
        return;
    }
    std::promise<void> ending;
    ended_ = ending.get_future();
    auto run = [mailbox = mailbox_, job = std::move(job), ending = std::move(ending)]() mutable {
        limit_stream_reads_of_this_thread(std::chrono::seconds(1));
        Callback<void()> result = job();
        ending.set_value();
        const std::lock_guard lock(mailbox->mutex);
        if (mailbox->owner == nullptr) return;
        mailbox->owner->os_.post([mailbox, result = std::move(result)]() mutable {
            if (mailbox->owner != nullptr) mailbox->owner->finish(std::move(result));
        });
    };
    try {
        thread_ = start_quiet_thread("quern-read", std::move(run));
    } catch (const std::system_error& error) {
        return os_.log().write(LogLevel::error, {"files", "read_not_started"},
                               "cannot start a thread to read the " + name_ + ": " + error.code().message());
    }
    slow_timer_.start(os_.env().clock.now() + Duration::seconds(5), [this] {
        os_.log().write(LogLevel::warning, {"files", "read_stalled"},
                        "reading the " + name_ + " has stalled, so the old one stays in use; check its file system");
    });
}

void BackgroundRead::finish(Callback<void()> result) {
    thread_.join();  // it has only to exit
    slow_timer_.cancel();
    result();
    if (waiting_) start(std::exchange(waiting_, nullptr));
}

}  // namespace quern::os
