#include "system/os/process/bounded_exit.h"

#include <unistd.h>

#include <csignal>
#include <cstdlib>
#include <exception>
#include <system_error>

#include "system/os/append_file.h"
#include "system/os/line_writer.h"
#include "system/os/quiet_thread.h"

namespace quern::os {

namespace {

// The message that follows is written by the failing thread, which may block in it.
void prepare_abort() {
    constexpr unsigned limit_seconds = 3;
    (void)std::signal(SIGABRT, SIG_DFL);
    (void)std::signal(SIGALRM, [](int) { std::abort(); });
    ::alarm(limit_seconds);
    await_line_writers();
}

void on_fatal_signal(int number) {
    await_line_writers();
    (void)std::raise(number);
}

}  // namespace

void print_to_stderr(std::string text) {
    await_line_writers();
    LineWriter(appender_to({}), {}).write(std::move(text));
}

void flush_logs_on_crash() {
    set_assert_hook(prepare_abort);
    static const std::terminate_handler print_exception = std::get_terminate();
    std::set_terminate([] {
        prepare_abort();
        print_exception();
    });
    for (const int number : {SIGABRT, SIGBUS, SIGFPE, SIGILL, SIGSEGV}) {
        struct sigaction action {};
        // A sanitizer's handler stays.
        if (::sigaction(number, nullptr, &action) != 0 || action.sa_handler != SIG_DFL) continue;
        action.sa_handler = on_fatal_signal;
        action.sa_flags = static_cast<int>(SA_RESETHAND);
        ::sigaction(number, &action, nullptr);
    }
}

ExitDeadline::~ExitDeadline() {
    met_.set_value();
    if (thread_.joinable()) thread_.join();
}

void ExitDeadline::start(std::chrono::seconds limit, int status, std::string text) {
    try {
        thread_ = start_quiet_thread("quern-exit", [met = met_.get_future(), limit, status, text = std::move(text)] {
            if (met.wait_for(limit) == std::future_status::ready) return;
            print_to_stderr(text);
            ::_exit(status);
        });
    } catch (const std::system_error&) {
        return;  // the process ends without a deadline
    }
}

}  // namespace quern::os
