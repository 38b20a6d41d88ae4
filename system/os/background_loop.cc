#include "system/os/background_loop.h"

#include <signal.h>

#include <mutex>

#include "system/os/quiet_thread.h"

namespace quern::os {

struct BackgroundLoop::Shared {
    std::mutex mutex;
    bool open = true;           // guarded by the mutex
    std::unique_ptr<OsEnv> os;  // stays while the loop is open; then its thread destroys it
};

Result<std::unique_ptr<BackgroundLoop>> BackgroundLoop::start(const OsOptions& options) {
    // An OsEnv ignores SIGPIPE for the process. Here its thread takes no signals, and the rest of the program may
    // want to end when its output is closed.
    struct sigaction before {};
    ::sigaction(SIGPIPE, nullptr, &before);
    Result<std::unique_ptr<OsEnv>> os = OsEnv::open(options);
    ::sigaction(SIGPIPE, &before, nullptr);
    if (!os) return fail(std::move(os.error()));
    auto shared = std::make_shared<Shared>();
    shared->os = std::move(*os);
    return std::unique_ptr<BackgroundLoop>(new BackgroundLoop(std::move(shared)));
}

BackgroundLoop::BackgroundLoop(std::shared_ptr<Shared> shared) : shared_(std::move(shared)) {
    thread_ = start_quiet_thread("quern-loop", [loop = shared_] {
        loop->os->run();
        // A busy loop finds the last task by itself, while end() may still be waking it. This waits for end().
        { const std::lock_guard lock(loop->mutex); }
        loop->os.reset();
    });
    thread_id_ = thread_.get_id();
}

BackgroundLoop::~BackgroundLoop() { end({}); }

Env BackgroundLoop::env() const { return shared_->os->env(); }

// The lock keeps the environment alive. A task that is refused is destroyed only once the lock is released: its
// destructor may call post() again.
void BackgroundLoop::post(Callback<void()> task) {
    const std::lock_guard lock(shared_->mutex);
    if (shared_->open) shared_->os->post(std::move(task));
}

bool BackgroundLoop::is_current_thread() const { return std::this_thread::get_id() == thread_id_; }

void BackgroundLoop::end(Callback<void()> last) {
    {
        const std::lock_guard lock(shared_->mutex);
        if (!shared_->open) return;
        shared_->open = false;
        shared_->os->post([os = shared_->os.get(), last = std::move(last)]() mutable {
            if (last) last();
            last.reset();
            os->stop();
        });
    }
    if (is_current_thread()) return thread_.detach();
    thread_.join();
}

}  // namespace quern::os
