// A client that goes through all operations, one call at a time, on users and queues of its own. So it knows each
// answer in full, where other judges only ask whether an answer may be true (Q23).
//
// A tour (tour_*.cc) is a straight script that lets the world run while it waits. When a fault leaves a call in doubt,
// the tour is lost: its further calls and checks do nothing, and the next tour begins with other names.
#pragma once

#include <initializer_list>

#include "harness/scenarios/conversation.h"
#include "harness/testbed/client_numbers.h"
#include "harness/testbed/workload.h"

namespace quern::harness {

class Tours final : public Workload {
public:
    static constexpr uint32_t client_number = client_numbers::tours;

    explicit Tours(const Script& script);
    // Makes tours, and returns at `end` at the latest.
    // No tour begins after `last_start`.
    void work(sim::SimTime end, sim::SimTime last_start) override;
    // Deletes the queues of lost tours.
    void check(Stage stage) override;

private:
    // The tours.
    void keys();
    void permissions();
    void missing_permission();
    void accounts();
    void records();
    void messages();
    void bounds();
    void cluster();
    void handshakes();
    void frames();
    void tokens();
    // Their parts.
    wire::CreateUserResponse new_key(wire::Operation operation);
    wire::ListUsersResponse::User listed_user();
    void try_actions(client::Client& guest, metadata::ActionSet allowed);
    void expect_shown(const std::vector<wire::ReceivedMessage>& shown, const std::vector<queue::SendEntry>& sent);
    void reuse_token(Conversation& client, wire::Request first, const std::vector<wire::Request>& others,
                     ErrorCode code = ErrorCode::ok);

    wire::Request on_queue(wire::Operation operation) const;
    // Asks about the tour's queue, and returns the answer if it has one of these codes. Any other answer loses the
    // tour, and is a violation unless faults explain it.
    wire::Response call(client::Client& client, wire::Operation operation, std::initializer_list<ErrorCode> codes);
    // Asks as the administrator. Returns an empty body if the tour is lost.
    template <typename Body = wire::OkResponse>
    Body ask(wire::Operation operation) {
        wire::Response response = call(client_, std::move(operation), {ErrorCode::ok});
        Body* body = std::get_if<Body>(&response.body);
        expect(body != nullptr, "an answer is of another kind than its request");
        return body != nullptr ? std::move(*body) : Body{};
    }
    void refused(wire::Operation operation, ErrorCode code) { call(client_, std::move(operation), {code}); }
    void expect(bool holds, const char* otherwise);
    bool explained(const Error& error) const;
    void wait(Duration length);
    // Waits until no balancer may go by a permission that was taken away.
    void await_revocation();
    // Returns a new client with this key. The one before ends.
    client::Client& guest(const std::string& key_id, const std::string& secret);
    // Returns a connection to some balancer. Nothing is repeated on it, so nothing may be in its way.
    Conversation converse(Conversation::Login login = Conversation::Login::whole);
    bool may_converse() const;
    // True while no fault is planned, and no aim has struck.
    bool calm() const;

    client::Client client_;
    std::unique_ptr<client::Client> guest_;
    Prng random_;
    sim::SimTime end_;
    uint64_t number_ = 0;  // of the next tour
    std::string name_;     // of the tour's user, and of its queue
    std::string queue_;    // that calls are about
    QueueId queue_id_;     // with which they name it; 0: by its name alone
    bool lost_ = false;
    std::vector<std::string> secrets_;  // and ids of all keys so far
};

}  // namespace quern::harness
