// Waits for input without a system call. Asio's own waits each cost one: async_wait() registers the descriptor again,
// and async_read_some() first tries to read. These use its reactor directly, where every descriptor is edge-triggered.
// No other file depends on Asio's internals. Private to this module.
#pragma once

#include "system/os/asio.h"

#include <asio/ip/tcp.hpp>
#include <memory>

#include "system/base/callback.h"

namespace quern::os {

// Runs `came` from the loop once something has arrived at the socket since the last such wait ended: data, the end of
// the stream or an error. So the caller must have read all that arrived before. `came` may run without cause, and
// also runs if the socket is cancelled or closed. Do not use the socket's async_read_some() afterwards.
void await_next_input(asio::io_context& context, asio::ip::tcp::socket& socket, Callback<void()> came);

// Lets any thread wake a loop, with one system call and no lock. asio::post() wakes the loop while it holds a lock that
// the loop needs at once.
class LoopWaker {
public:
    // `woken` runs from the loop after one or more calls of wake(), and may run without cause.
    LoopWaker(asio::io_context& context, Callback<void()> woken);
    // The context must not run again.
    ~LoopWaker();
    LoopWaker(const LoopWaker&) = delete;
    LoopWaker& operator=(const LoopWaker&) = delete;

    void wake();

private:
    void await_wake();

    struct Event;
    std::unique_ptr<Event> event_;
    Callback<void()> woken_;
};

}  // namespace quern::os
