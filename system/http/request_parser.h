// Reads requests from a byte stream, with llhttp in its strict mode. Pure.
//
// It refuses whatever a proxy in front might read differently: both Content-Length and Transfer-Encoding, either of
// them twice, any coding but "chunked", extensions and trailers of chunks, folded lines, a CR or LF alone, two hosts.
// After a refusal the stream cannot be read any further.
#pragma once

#include <memory>

#include "system/http/message.h"

namespace quern::http {

constexpr size_t head_bytes_max = 8 * 1024;
constexpr size_t headers_max = 100;

// Compares without regard to the case of `text`.
bool is_word(std::string_view text, std::string_view lower_case);
// True if it has only what a Host header may have.
bool is_authority(std::string_view text);

class RequestParser {
public:
    enum class State : uint8_t {
        idle,      // no byte of a request has come
        head,      // some of the head has
        body,      // the head is in request()
        complete,  // take() returns it
        refused,   // refusal() is the answer
    };

    // The framing of chunks counts for the body.
    explicit RequestParser(size_t body_bytes_max);
    ~RequestParser();

    // Takes bytes from the front of `bytes`, at most to the end of one request. The state must be before `complete`.
    void feed(std::string_view& bytes);
    State state() const { return state_; }
    const Request& request() const { return request_; }
    // Returns the complete request, and is idle again.
    Request take();
    const Response& refusal() const { return refusal_; }
    // Frees the body of a request that will not be taken.
    void drop_body() { std::string().swap(request_.body); }

    size_t body_bytes() const { return body_bytes_; }
    // Returns the Content-Length of the request that is being read; 0 if it has none, or that is not known yet.
    size_t announced_bytes() const { return announced_bytes_; }
    size_t held_bytes() const { return head_.capacity() + request_.head.size() + request_.body.capacity(); }

private:
    struct Machine;
    void feed_head(std::string_view& bytes);
    void parse_head();
    void check_head();
    void feed_body(std::string_view& bytes);
    size_t run(std::string_view bytes);
    void refuse(int status, std::string_view sentence);
    void refuse_long_body();

    const size_t body_bytes_max_;
    std::unique_ptr<Machine> machine_;
    State state_ = State::idle;
    std::string head_;       // until it is whole
    size_t line_begin_ = 0;  // in `head_`, of the line that is not whole yet
    size_t body_bytes_ = 0;
    size_t announced_bytes_ = 0;
    uint32_t last_bytes_ = 0;  // of the body with its framing
    Request request_;
    Response refusal_;
};

}  // namespace quern::http
