#include "system/os/next_input.h"

#include <asio/detail/eventfd_select_interrupter.hpp>
#include <asio/detail/reactor.hpp>
#include <asio/detail/reactor_op.hpp>
#include <asio/detail/throw_error.hpp>

namespace quern::os {

namespace {

using Reactor = asio::detail::reactor;

// The reactor performs an operation when an event comes, or at once if one has come since an operation last reported
// that the descriptor is exhausted.
class NextInputWait final : public asio::detail::reactor_op {
public:
    static void start(Reactor& reactor, int descriptor, Reactor::per_descriptor_data& data, Callback<void()> came) {
        constexpr bool is_continuation = false;
        constexpr bool may_perform_at_once = true;
        reactor.start_op(Reactor::read_op, descriptor, data, new NextInputWait(std::move(came)), is_continuation,
                         may_perform_at_once);
    }

private:
    explicit NextInputWait(Callback<void()> came)
        : reactor_op(asio::error_code(), &on_event, &on_end), came_(std::move(came)) {}

    static status on_event(reactor_op* /*self*/) { return done_and_exhausted; }
    // There is no scheduler if the context is being destroyed.
    static void on_end(void* scheduler, asio::detail::operation* self, const asio::error_code& /*error*/,
                       size_t /*bytes*/) {
        const std::unique_ptr<NextInputWait> wait(static_cast<NextInputWait*>(self));
        if (scheduler != nullptr) wait->came_();
    }

    Callback<void()> came_;
};

// Gives access to a protected member of sockets.
struct SocketInternals : asio::ip::tcp::socket {
    static Reactor::per_descriptor_data& registration(asio::ip::tcp::socket& socket) {
        return (socket.*&SocketInternals::impl_).get_implementation().reactor_data_;
    }
};

}  // namespace

void await_next_input(asio::io_context& context, asio::ip::tcp::socket& socket, Callback<void()> came) {
    NextInputWait::start(asio::use_service<Reactor>(context), socket.native_handle(),
                         SocketInternals::registration(socket), std::move(came));
}

// An eventfd that is never read: each write to it is a new edge.
struct LoopWaker::Event {
    explicit Event(asio::io_context& context) : reactor(asio::use_service<Reactor>(context)) {}

    Reactor& reactor;
    asio::detail::eventfd_select_interrupter counter;
    Reactor::per_descriptor_data registration = nullptr;
};

LoopWaker::LoopWaker(asio::io_context& context, Callback<void()> woken)
    : event_(std::make_unique<Event>(context)), woken_(std::move(woken)) {
    event_->reactor.init_task();
    const int error = event_->reactor.register_descriptor(event_->counter.read_descriptor(), event_->registration);
    asio::detail::throw_error(asio::error_code(error, asio::system_category()), "epoll");  // as the context itself does
    await_wake();
}

LoopWaker::~LoopWaker() {
    event_->reactor.deregister_descriptor(event_->counter.read_descriptor(), event_->registration, false);
    event_->reactor.cleanup_descriptor_data(event_->registration);
}

void LoopWaker::wake() { event_->counter.interrupt(); }

void LoopWaker::await_wake() {
    NextInputWait::start(event_->reactor, event_->counter.read_descriptor(), event_->registration, [this] {
        await_wake();
        woken_();
    });
}

}  // namespace quern::os
