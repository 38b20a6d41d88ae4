// The answering end of one HTTP connection. It hands over one request at a time, and takes the next one when the answer
// is written. So requests that are sent ahead are answered in order, and hold no memory here.
//
// Each step has a time limit, except the handler's own. What cannot be read is answered with a sentence, and ends the
// connection.
//
// States: reading → waiting (for respond) → writing → reading again, or (lingering →) ended.
#pragma once

#include "system/http/request_parser.h"
#include "system/http/visitor.h"
#include "system/io/env.h"

namespace quern::http {

struct Limits {
    size_t body_bytes_max = 0;
    Duration first_byte_time = Duration::seconds(5);  // of a new connection
    Duration idle_time = Duration::seconds(75);       // between requests; most proxies give up after a minute
    Duration head_time = Duration::seconds(10);       // from its first byte on
    // A body, and an answer, may take this long, and a second more for so many bytes.
    Duration body_time = Duration::seconds(10);
    size_t bytes_per_second_min = 16 * 1024;
    // A client that is still sending may not see the last answer if the connection is closed at once.
    Duration linger_time = Duration::seconds(1);
};

// No call may destroy the connection. Each may end() it.
class ServerHandler {
public:
    virtual ~ServerHandler() = default;
    // Takes a request, which is answered by respond(), at once or later.
    virtual void on_request(Request request) = 0;
    // True if the answer to the request that was taken may be long in coming. The connection then keeps less memory.
    virtual bool may_wait_long() const = 0;
    // Reports that more of a request has come. If this returns false, there is no room for it and it is refused.
    virtual bool on_request_grows() = 0;
    // Reports that the client has closed its side while it waits for an answer. It may be gone.
    virtual void on_input_closed() = 0;
    // Reports that an answer has left, and the connection stays open.
    virtual void on_answered() = 0;
    // The last call.
    virtual void on_ended() = 0;
};

class ServerConnection {
public:
    // `limits` and `handler` must outlive this object.
    ServerConnection(Env& env, std::unique_ptr<Connection> connection, const Limits& limits, ServerHandler& handler);

    // A proxy may open connections before it needs them, so it gets the idle time for its first byte.
    void start(bool of_proxy = false);
    // Answers the request that was handed over. Does nothing if the connection has ended.
    void respond(Response response, ClusterTime now);
    // Ends the connection after the answer to the present request, or now if none has begun.
    void finish();
    // Ends the connection now.
    void end();

    bool ended() const { return state_ == State::ended; }
    bool input_closed() const { return input_closed_; }
    size_t held_bytes() const;
    const Endpoint& peer() const { return connection_->peer(); }
    bool encrypted() const { return !connection_->channel().binding.empty(); }
    // Returns the request that is being read, once its head is complete; else null.
    const Request* head() const;
    Visitor visitor(const Request& request, std::span<const AddressRange> trusted_proxies) const {
        return visitor_of(request, peer(), connection_->channel(), trusted_proxies);
    }

private:
    enum class State : uint8_t { reading, waiting, writing, lingering, ended };
    enum class WhenLate : uint8_t { end, refuse };

    size_t space_wanted() const;
    void read();
    void on_read(Result<size_t> size);
    void parse();
    void await_more(RequestParser::State before);
    void refuse(Response response);
    void send(BufferChain bytes);
    void on_written(Result<void> written);
    Duration time_for(size_t bytes) const;
    void set_deadline(Instant deadline, WhenLate action);
    void on_timer();

    Env& env_;
    const Limits& limits_;
    ServerHandler& handler_;
    State state_ = State::reading;
    RequestParser parser_;
    MutableBuffer space_;
    std::string_view unparsed_;  // in `space_`
    BufferChain queued_;         // waits for the write before it
    size_t out_bytes_ = 0;
    Instant body_begun_;
    bool read_under_way_ = false;
    bool write_under_way_ = false;
    bool input_closed_ = false;
    bool last_ = false;       // no further request is taken
    bool head_only_ = false;  // the present request's method is HEAD
    bool cut_short_ = false;  // a request was refused before it was whole
    WhenLate when_late_ = WhenLate::end;
    Instant deadline_ = Instant::never();     // of the present step
    OwnedTimer timer_;                        // expires at the deadline or earlier
    std::unique_ptr<Connection> connection_;  // is destroyed first, since it reads into `space_`
};

}  // namespace quern::http
