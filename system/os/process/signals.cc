#include "system/os/process/signals.h"

#include "system/os/asio.h"

#include <asio/signal_set.hpp>
#include <csignal>

#include "system/os/os_env_parts.h"

namespace quern::os {

struct Signals::State : std::enable_shared_from_this<State> {
    State(EventLoop& loop, const std::vector<int>& numbers, Callback<void(int)> callback)
        : signals(loop.context()), came(std::move(callback)) {
        for (int number : numbers) signals.add(number);
    }

    void wait() {
        signals.async_wait([self = shared_from_this()](const asio::error_code& error, int number) {
            if (error || !self->alive) return;
            self->came(number);
            if (self->alive) self->wait();
        });
    }

    asio::signal_set signals;
    Callback<void(int)> came;
    bool alive = true;
};

Signals::Signals(OsEnv& env, const std::vector<int>& numbers, Callback<void(int)> came)
    : state_(std::make_shared<State>(OsAccess::loop(env), numbers, std::move(came))) {
    state_->wait();
}

Signals::~Signals() {
    state_->alive = false;
    asio::error_code ignored;
    state_->signals.clear(ignored);
    state_->signals.cancel(ignored);
}

StopSignals::StopSignals(OsEnv& env, Callback<void(int)> stop) : Signals(env, {SIGINT, SIGTERM}, std::move(stop)) {}

ReloadSignal::ReloadSignal(OsEnv& env, Callback<void()> reload)
    : Signals(env, {SIGHUP}, [reload = std::move(reload)](int) mutable { reload(); }) {}

}  // namespace quern::os
