// One client request under way. A session makes it from a decoded request, and owns it. It is destroyed when it was
// answered, or when nobody waits for it any more; this cancels whatever it has asked of others.
#pragma once

#include "system/balancer/context.h"
#include "system/balancer/identity.h"
#include "system/wire/client_messages.h"

namespace quern::balancer {

// A decoded request with the bytes it came in.
struct Arrived {
    uint64_t id = 0;  // the client's, unique among its requests in flight
    wire::Request request;
    Buffer body;
    uint32_t head_bytes = 0;
    Instant deadline;  // without the wait of a long poll
    Instant came{};
};

// Returns how much memory to count for a request, with all that is made to answer it.
inline size_t request_bytes(const Arrived& arrived) {
    constexpr size_t bytes_of_any = 4 * 1024;
    return bytes_of_any + arrived.body.size() + 2 * size_t{arrived.head_bytes};
}

class AnswerSink {
public:
    virtual ~AnswerSink() = default;
    // Sends the answer to the request of this id, and destroys the request.
    virtual void answer(uint64_t id, ErrorCode code, wire::Encoded response) = 0;
    // Notes that a request holds so many bytes less than before.
    virtual void holds_less(size_t bytes) = 0;
};

class ActiveRequest {
public:
    ActiveRequest(const Context& context, AnswerSink& sink, Identity& identity, Arrived arrived)
        : context_(context), identity_(identity), arrived_(std::move(arrived)), sink_(sink) {}
    virtual ~ActiveRequest() = default;
    ActiveRequest(const ActiveRequest&) = delete;
    ActiveRequest& operator=(const ActiveRequest&) = delete;

    // Starts the request. This may answer it at once, and so destroy this object.
    virtual void start() = 0;
    // Called when the balancer drains. A long poll gets shutting_down, and is destroyed. Other requests go on.
    virtual void end_poll() {}
    // True if the request may take effect even if nobody waits for it any more.
    virtual bool may_take_effect() const { return false; }
    // Returns how much memory this request keeps.
    size_t held_bytes() const { return request_bytes(arrived_); }
    // True if the request should have been answered by then. Always false for receives, which may wait.
    bool overdue(Instant time) const {
        return arrived_.deadline < time && !std::holds_alternative<wire::ReceiveRequest>(arrived_.request.operation);
    }
    // True if a request on messages has been allowed.
    bool was_granted() const { return was_granted_; }
    Instant came() const { return arrived_.came; }
    const wire::Request& request() const { return arrived_.request; }

protected:
    // Each of these answers the request, and destroys this object: nothing may follow it.
    void finish(ErrorCode code, wire::Encoded response) { sink_.answer(arrived_.id, code, std::move(response)); }
    void finish(const wire::Response& response) { finish(response.error.code, wire::encode(response)); }
    // The answer carries the present time. A client whose request came too late uses it for the next one.
    void finish(Error error);

    const Context& context_;
    Identity& identity_;
    Arrived arrived_;
    bool was_granted_ = false;

    // Frees the bytes in which the request came. `arrived_.request` must have no spans into them.
    void forget_body() {
        const size_t before = held_bytes();
        arrived_.body = {};
        arrived_.head_bytes = 0;
        sink_.holds_less(before - held_bytes());
    }

private:
    AnswerSink& sink_;
};

// Makes the handler of the request's operation.
std::unique_ptr<ActiveRequest> make_request(const Context& context, AnswerSink& sink, Identity& identity,
                                            Arrived arrived);

}  // namespace quern::balancer
