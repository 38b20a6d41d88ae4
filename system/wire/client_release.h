// What a balancer knows about the release of the client on one connection, and the responses for a client of the first
// release, which rejects any value that it does not know (docs/formats/protocol.md, "Protocol versions").
//
// Protocol version 1 was spoken by two releases with the same handshake, so they are told apart by their requests. Only
// a retry can look the same in both. Until another request settles it, responses are in a form that both can read.
//
// States: undecided → first → second; undecided → second. A connection of protocol version 2 is always `current`.
#pragma once

#include "system/wire/client_messages.h"

namespace quern::wire {

class ClientRelease {
public:
    ClientRelease() = default;
    ClientRelease(uint16_t protocol_version, bool encrypted);

    // Call for each request, before it is handled.
    void note(const Request& request) {
        if (may_be_first()) classify(request);
    }
    // The first release never pings a balancer.
    void note_ping() { state_ = may_be_first() ? State::second : state_; }

    bool is_current() const { return state_ == State::current; }
    bool is_first() const { return state_ == State::first; }
    bool may_be_first() const { return state_ == State::first || state_ == State::undecided; }

    // Returns the grant that the client's user meant by "all", in a cluster at this feature level.
    metadata::Grant intended_grant(const GrantRequest& request, uint32_t level) const;
    // Returns the response in a form that the client can read.
    Encoded readable(Encoded response) const;

private:
    enum class State : uint8_t { undecided, first, second, current };

    void classify(const Request& request);

    State state_ = State::current;
};

// Returns the error for a request of the first release that has no true response. `feature` is a plural: "FIFO queues".
Error client_too_old(std::string_view feature);

// True if the queue's first partition alone gives the right response, so that the client need not know the others.
bool first_partition_suffices(const Operation& operation, const metadata::Parts& parts);

}  // namespace quern::wire
