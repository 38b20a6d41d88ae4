// A connection without the client library, whose user lets the world run until the next frame is there.
#pragma once

#include <deque>
#include <optional>

#include "harness/hostile/raw_connection.h"
#include "harness/testbed/test_bed.h"

namespace quern::harness {

class Conversation {
public:
    using Login = hostile::RawConnection::Login;

    // `bed` and `env` must outlive this object.
    Conversation(TestBed& bed, Env& env, const Endpoint& to, hostile::Credentials as, Login login = Login::whole);

    void say(BufferChain bytes) { connection_.send(std::move(bytes)); }
    void say(uint64_t id, const wire::Request& request);
    bool has_heard() const { return !heard_.empty(); }
    // These wait for at most a second.
    std::optional<wire::Frame> next();
    // Returns nothing unless the next frame is the answer to this request.
    std::optional<wire::Response> answer(uint64_t id);
    // True if the next frame is a goodbye with this code, and the connection ends right after it.
    bool ends_with(ErrorCode code);

private:
    TestBed& bed_;
    std::deque<wire::Frame> heard_;
    hostile::RawConnection connection_;
};

inline bool has_code(const std::optional<wire::Response>& answer, ErrorCode code) {
    return answer && answer->error.code == code;
}

}  // namespace quern::harness
