#include "system/os/process/last_line.h"

#include <fcntl.h>
#include <unistd.h>

#include "system/os/asio.h"

#include <asio/posix/stream_descriptor.hpp>
#include <cerrno>

#include "system/os/os_env_parts.h"
#include "system/os/posix_error.h"
#include "system/os/process/streams.h"

namespace quern::os {

struct LastLine::State : std::enable_shared_from_this<State> {
    State(OsEnv& its_env, const int (&ends)[2], size_t most)
        : env(its_env), from(OsAccess::loop(its_env).context(), ends[0]), to(ends[1]), bytes_max(most) {}

    void wait() {
        if (std::exchange(waiting, true)) return;
        from.async_wait(asio::posix::stream_descriptor::wait_read,
                        [self = shared_from_this()](const asio::error_code& error) {
                            self->waiting = false;
                            if (!error) self->forward();
                        });
    }
    // Reads what a pipe can hold, and reads again only when that is written. So a slow stderr holds up the child, but
    // not the loop.
    void forward() {
        if (writing) return;
        char bytes[64 * 1024];
        const ssize_t got = ::read(from.native_handle(), bytes, sizeof(bytes));
        if (got < 0 && (errno == EAGAIN || errno == EINTR)) return wait();
        if (got <= 0) return;  // all writers have gone
        std::string text(bytes, static_cast<size_t>(got));
        for (const char c : text) follow(c);
        writing = true;
        write_in_background(env, STDERR_FILENO, std::move(text), [self = shared_from_this()](const Result<void>&) {
            self->writing = false;
            self->wait();
        });
    }
    static bool is_blank(char c) { return static_cast<unsigned char>(c) <= ' '; }
    void follow(char c) {
        if (c == '\n' || c == '\r') has_ended = true;
        if (has_ended && is_blank(c)) return;
        if (std::exchange(has_ended, false)) line.clear();
        if (line.size() < bytes_max) line += c;
    }

    OsEnv& env;
    asio::posix::stream_descriptor from;
    const int to;
    const size_t bytes_max;
    std::string line;
    bool has_ended = true;
    bool waiting = false;
    bool writing = false;
};

Result<std::unique_ptr<LastLine>> LastLine::open(OsEnv& env, size_t bytes_max) {
    int ends[2];
    if (::pipe2(ends, O_CLOEXEC) != 0) return posix_failure(errno, "make a pipe");
    ::fcntl(ends[0], F_SETFL, O_NONBLOCK);
    auto state = std::make_shared<State>(env, ends, bytes_max);
    state->wait();
    return std::unique_ptr<LastLine>(new LastLine(std::move(state)));
}

LastLine::~LastLine() { ::close(state_->to); }

int LastLine::descriptor() const { return state_->to; }

std::string LastLine::take() {
    const auto written = [this] { return !state_->writing; };
    state_->env.run_until(written, Instant::never());
    state_->forward();
    state_->env.run_until(written, Instant::never());
    std::string line = state_->line;
    while (!line.empty() && State::is_blank(line.back())) line.pop_back();
    return line;
}

}  // namespace quern::os
