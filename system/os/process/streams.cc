#include "system/os/process/streams.h"

#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "system/os/asio.h"

#include <asio/posix/stream_descriptor.hpp>
#include <atomic>
#include <cerrno>
#include <system_error>

#include "system/os/os_env_parts.h"
#include "system/os/quiet_thread.h"

namespace quern::os {

namespace {

constexpr size_t stream_read_bytes = 64 * 1024;

// Returns true if the call that has just failed should be repeated. Another process may have made the descriptor
// non-blocking, so this waits until it is ready.
bool may_repeat_stream_call(int descriptor, short events) {
    if (errno != EAGAIN) return errno == EINTR;
    pollfd ready{descriptor, events, 0};
    return ::poll(&ready, 1, -1) >= 0 || errno == EINTR;
}

// Shrinks `bytes` to what was read. Returns errno, or 0.
int read_stream(int descriptor, std::string& bytes) {
    for (;;) {
        const ssize_t got = ::read(descriptor, bytes.data(), bytes.size());
        if (got >= 0) {
            bytes.resize(static_cast<size_t>(got));
            return 0;
        }
        if (!may_repeat_stream_call(descriptor, POLLIN)) return errno;
    }
}

// Returns errno, or 0.
int write_stream(int descriptor, std::string& bytes) {
    for (std::string_view rest = bytes; !rest.empty();) {
        const ssize_t written = ::write(descriptor, rest.data(), rest.size());
        if (written >= 0) {
            rest.remove_prefix(static_cast<size_t>(written));
        } else if (!may_repeat_stream_call(descriptor, POLLOUT)) {
            return errno;
        }
    }
    return 0;
}

Result<std::string> stream_result(int error, std::string bytes) {
    if (error == 0) return bytes;
    return fail(ErrorCode::io_failed, std::generic_category().message(error));
}

// What the thread and the loop share. It has its own descriptors, since the thread may outlive the caller's.
struct StreamOperation {
    StreamOperation() = default;
    StreamOperation(const StreamOperation&) = delete;
    StreamOperation& operator=(const StreamOperation&) = delete;
    ~StreamOperation() {
        for (const int own : {descriptor, finished}) {
            if (own >= 0) ::close(own);
        }
    }

    int descriptor = -1;
    int finished = -1;  // an eventfd
    std::string bytes;
    std::atomic<int> error = 0;  // storing it hands `bytes` back to the loop
};

using StreamCall = int (*)(int descriptor, std::string& bytes);

// Returns errno, or 0.
int start_stream_thread(const std::shared_ptr<StreamOperation>& operation, StreamCall call) {
    const auto run = [operation, call] {
        // With these blocked, a background job that uses its terminal would get an error instead of being stopped.
        sigset_t job_control;
        sigemptyset(&job_control);
        sigaddset(&job_control, SIGTTIN);
        sigaddset(&job_control, SIGTTOU);
        pthread_sigmask(SIG_UNBLOCK, &job_control, nullptr);
        operation->error = call(operation->descriptor, operation->bytes);
        ::eventfd_write(operation->finished, 1);
    };
    try {
        start_quiet_thread("stream", run).detach();
    } catch (const std::system_error& error) {
        return error.code().value();
    }
    return 0;
}

void start_stream_operation(OsEnv& env, int descriptor, std::string bytes, StreamCall call,
                            Callback<void(Result<std::string>)> done) {
    EventLoop& loop = OsAccess::loop(env);
    const auto operation = std::make_shared<StreamOperation>();
    operation->bytes = std::move(bytes);
    operation->descriptor = ::fcntl(descriptor, F_DUPFD_CLOEXEC, 0);
    if (operation->descriptor >= 0) operation->finished = ::eventfd(0, EFD_CLOEXEC);
    const int watched = operation->finished < 0 ? -1 : ::fcntl(operation->finished, F_DUPFD_CLOEXEC, 0);
    if (const int error = watched < 0 ? errno : start_stream_thread(operation, call); error != 0) {
        if (watched >= 0) ::close(watched);
        return loop.post([error, done = std::move(done)]() mutable { done(stream_result(error, {})); });
    }
    const auto finished = std::make_shared<asio::posix::stream_descriptor>(loop.context(), watched);
    finished->async_wait(asio::posix::stream_descriptor::wait_read,
                         [finished, operation, done = std::move(done)](const asio::error_code& aborted) mutable {
                             if (aborted) return;
                             const int error = operation->error;
                             done(stream_result(error, std::move(operation->bytes)));
                         });
}

}  // namespace

Result<std::string> read_some(int descriptor) {
    std::string bytes(stream_read_bytes, '\0');
    const int error = read_stream(descriptor, bytes);
    return stream_result(error, std::move(bytes));
}

void read_in_background(OsEnv& env, int descriptor, Callback<void(Result<std::string>)> done) {
    start_stream_operation(env, descriptor, std::string(stream_read_bytes, '\0'), read_stream, std::move(done));
}

void write_in_background(OsEnv& env, int descriptor, std::string bytes, Callback<void(Result<void>)> done) {
    start_stream_operation(env, descriptor, std::move(bytes), write_stream,
                           [done = std::move(done)](const Result<std::string>& written) mutable {
                               done(written ? Result<void>() : fail(written.error()));
                           });
}

void reserve_standard_descriptors() {
    // open() returns the lowest free number.
    for (const int descriptor : {STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO}) {
        if (::fcntl(descriptor, F_GETFD) < 0) ::open("/dev/null", descriptor == STDOUT_FILENO ? O_RDONLY : O_WRONLY);
    }
}

}  // namespace quern::os
