// One client connection. It decodes requests, keeps those under way, and answers them in any order. The Balancer owns
// it, and destroys it from the loop after session_ended().
//
// Bounds: frames of limits::frame_bytes_max_client, heads of limits::request_head_bytes_max, and of Tuning:
// requests_per_connection_max (beyond: overloaded), unread_answer_bytes_max (beyond: requests for messages are
// overloaded) and connection_out_bytes_max (beyond: closed). All memory that is held for the connection counts for its
// user (budget.h). If there is none left, requests are overloaded, and answers that are not read end the connection. A
// frame that cannot be decoded, or is not complete within Tuning::frame_time_max, ends the connection with a goodbye.
// Answers to changes, and refused permissions, go to the audit log (audit.h).
//
// Users take turns to have their frames handled (io/user_turns.h): beyond its part of a turn of the loop, a connection
// is not read.
//
// States: open → (draining: new requests are refused, ends when none is under way) → ended.
#pragma once

#include <map>
#include <memory>

#include "system/balancer/requests/active_request.h"
#include "system/base/open_work.h"
#include "system/link/frame_connection.h"

namespace quern::balancer {

class Session;

class SessionOwner {
public:
    virtual ~SessionOwner() = default;
    // Reports that the connection has ended. The owner destroys the session later, from the loop. Before that it
    // withdraws the requests that were under way, a slice in each turn.
    virtual void session_ended(Session& session) = 0;
};

class Session final : private link::FrameHandler, private AnswerSink, private Yielding {
public:
    // `number` is what the owner finds the session by.
    Session(const Context& context, SessionOwner& owner, uint64_t number,
            std::unique_ptr<link::FrameConnection> connection, Identity identity);
    ~Session() override;

    // Takes a place among the connections, or ends if there is none.
    void start();
    // Refuses new requests, and ends when nothing is under way.
    void drain();
    // Answers the next long poll, after drain(). Returns false once none is left.
    bool end_next_poll();
    // Sends the client the reason, and ends the connection.
    void end(const Error& reason);
    // Withdraws one request of an ended session that was under way. Returns false if there is none.
    bool withdraw_one();
    uint64_t number() const { return number_; }
    bool prepaid() const { return identity_.tenant.prepaid; }
    // Called regularly. Ends the connection if its client has taken nothing of what is queued for it since the last
    // call (scenarios.md S125), does not finish a frame that it began, or was deleted.
    void check_progress();
    // Holds between two turns of the loop, until the session has ended.
    void check_invariants() const;

    void list_work(OpenWork& work) const { work.add("requests of clients", active_.size() + requests_bytes_); }

private:
    enum class State : uint8_t { open, draining, ended };

    void on_frame(link::FrameConnection& connection, wire::Frame frame) override;
    void on_closed(link::FrameConnection& connection, const Error& reason) override;
    bool on_frame_begins(link::FrameConnection& connection, size_t bytes) override;
    void on_sent(link::FrameConnection& connection) override;
    void answer(uint64_t id, ErrorCode code, wire::Encoded response) override;
    void holds_less(size_t bytes) override;
    void yield(const Error& why) override;

    void handle(wire::Frame frame);
    void take_large(wire::Frame frame);
    void take_turns();
    size_t held_bytes() const;
    Result<void> hold(size_t more, Budget::Need need);
    void settle();
    void on_request(wire::Frame frame);
    void answer_ping(const wire::Frame& frame);
    Result<void> admit(const Arrived& arrived);
    Instant deadline_of(const wire::Request& request, Instant now) const;
    void refuse(uint64_t id, const wire::Operation* operation, Error error);
    void send(uint64_t id, wire::Encoded response);
    void abandon(uint64_t id);
    void withdraw(uint64_t id);
    void check_user();
    void end_if_drained();
    void ended();

    const Context& context_;
    SessionOwner& owner_;
    const uint64_t number_;
    std::unique_ptr<link::FrameConnection> connection_;
    Identity identity_;
    State state_ = State::open;
    std::map<uint64_t, std::unique_ptr<ActiveRequest>> active_;
    size_t frames_free_ = 0;     // how many frames may be handled before the next turn is asked for
    uint64_t turn_ = 0;          // the number of the turn that it waits for
    uint64_t drained_ = 0;       // polls up to this request have ended
    size_t requests_bytes_ = 0;  // held by the requests of `active_`, and by a frame that waits for its turn
    Error no_room_;              // why the frame that is being skipped had no room
    CatalogueClient::Waiter user_fetch_;
    uint64_t delivered_bytes_before_ = 0;  // at the last check_progress()
};

}  // namespace quern::balancer
