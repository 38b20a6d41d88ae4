#include "system/os/net/hang_up_watch.h"

#include <sys/epoll.h>
#include <unistd.h>

#include <array>

namespace quern::os {

HangUpWatch::HangUpWatch(EventLoop& loop) : set_(loop.context()) {
    const int set = ::epoll_create1(EPOLL_CLOEXEC);
    if (set < 0) return;
    asio::error_code error;
    set_.assign(set, error);
    if (error) {
        ::close(set);
        return;
    }
    await_events();
}

bool HangUpWatch::watch(int socket, Callback<void()> hung_up) {
    epoll_event event{};
    event.events = EPOLLRDHUP | EPOLLONESHOT;  // errors are always reported
    event.data.fd = socket;
    if (!set_.is_open() || ::epoll_ctl(set_.native_handle(), EPOLL_CTL_ADD, socket, &event) != 0) return false;
    watched_.insert_or_assign(socket, std::move(hung_up));
    return true;
}

void HangUpWatch::await_events() {
    set_.async_wait(asio::posix::stream_descriptor::wait_read, [this](const asio::error_code& error) {
        if (error == asio::error::operation_aborted) return;
        report_events();
        await_events();  // ends at once if events are left
    });
}

void HangUpWatch::report_events() {
    std::array<epoll_event, 64> events{};
    const int count = ::epoll_wait(set_.native_handle(), events.data(), static_cast<int>(events.size()), 0);
    for (int i = 0; i < count; ++i) {
        const int socket = events[static_cast<size_t>(i)].data.fd;
        if (auto entry = watched_.extract(socket)) entry.mapped()();
    }
}

}  // namespace quern::os
