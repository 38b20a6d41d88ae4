#include "system/os/process/ready_pipe.h"

#include <fcntl.h>
#include <unistd.h>

#include "system/os/asio.h"

#include <asio/posix/stream_descriptor.hpp>
#include <cerrno>
#include <utility>

#include "system/os/os_env_parts.h"
#include "system/os/posix_error.h"

namespace quern::os {

struct ReadyPipe::State {
    State(EventLoop& loop, int descriptor, Callback<void()> callback)
        : read_end(loop.context(), descriptor), ready(std::move(callback)) {}

    asio::posix::stream_descriptor read_end;
    Callback<void()> ready;
    char byte = 0;
};

Result<std::unique_ptr<ReadyPipe>> ReadyPipe::open(OsEnv& env, Callback<void()> ready) {
    int ends[2];
    if (::pipe2(ends, O_CLOEXEC | O_NONBLOCK) != 0) return posix_failure(errno, "make a pipe");
    auto state = std::make_shared<State>(OsAccess::loop(env), ends[0], std::move(ready));
    state->read_end.async_read_some(asio::buffer(&state->byte, 1), [state](const asio::error_code& error, size_t) {
        if (!error && state->ready) std::exchange(state->ready, nullptr)();
    });
    return std::unique_ptr<ReadyPipe>(new ReadyPipe(std::move(state), ends[1]));
}

ReadyPipe::~ReadyPipe() {
    state_->ready.reset();
    asio::error_code ignored;
    state_->read_end.close(ignored);
    ::close(write_end_);
}

void tell_ready(int descriptor) {
    // The write fails only if nobody listens any more.
    const ssize_t ignored = ::write(descriptor, "!", 1);
    static_cast<void>(ignored);
}

}  // namespace quern::os
