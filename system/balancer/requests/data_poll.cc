// How long a receive waits for messages.
#include <algorithm>

#include "system/balancer/requests/data_request.h"

namespace quern::balancer {

namespace {

// Returns how long a receive may wait for messages in the granted queue.
Duration wait_of(const wire::Request& receive, const Granted& granted) {
    const int64_t wait_ms =
        std::get<wire::ReceiveRequest>(receive.operation).wait_ms_in(granted.queue.attributes.receive_wait_ms);
    return Duration::milliseconds(std::min(wait_ms, limits::poll_wait_ms_max));
}

}  // namespace

// Makes a receive that may wait a long poll. Its wait comes on top of the deadline.
void DataRequest::plan_poll() {
    const auto* receive = std::get_if<wire::ReceiveRequest>(&arrived_.request.operation);
    if (receive == nullptr) return;
    poll_wait_ = wait_of(arrived_.request, granted_);
    if (poll_wait_ == Duration::zero() && !receive->within_queue_wait) return;
    poll_ = true;
    renewal_ = context_.catalogue.renewals().join(*this);
}

// A poll that leaves its wait to the queue may have taken it from an outdated record.
void DataRequest::follow_queue_wait(const Granted& newer) {
    const Duration wait = wait_of(arrived_.request, newer);
    if (wait == wait_of(arrived_.request, granted_)) return;
    poll_wait_ = std::max(poll_wait_, wait);  // it may have waited already, and needs time for its next attempt
    call_.become_poll(arrived_.request, arrived_.came + wait, arrived_.deadline + poll_wait_);
}

}  // namespace quern::balancer
