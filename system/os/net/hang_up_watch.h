// Tells streams that their peer has ended or reset them. A read that does not fill its buffer has taken all the data, so
// the reader can wait for the next event without trying again. But the end of the stream may have arrived in the same
// event as that data, and Asio does not ask for EPOLLRDHUP. So a second epoll set reports nothing else. Private to
// this module (includes Asio).
#pragma once

#include "system/os/asio.h"

#include <asio/posix/stream_descriptor.hpp>
#include <map>

#include "system/os/event_loop.h"

namespace quern::os {

class HangUpWatch {
public:
    explicit HangUpWatch(EventLoop& loop);

    // Runs `hung_up` from the loop, once, when the socket's input has ended or ends. It may also run without cause.
    // Returns false if the kernel cannot watch the socket.
    bool watch(int socket, Callback<void()> hung_up);
    // To be called before a watched socket is closed.
    void forget(int socket) { watched_.erase(socket); }

private:
    void await_events();
    void report_events();

    asio::posix::stream_descriptor set_;
    std::map<int, Callback<void()>> watched_;
};

}  // namespace quern::os
