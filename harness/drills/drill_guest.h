// A client of a drill, with a queue of its own and the library's usual options. Its calls are not in the history: the
// drill knows what each must be answered, and by when.
#pragma once

#include "harness/drills/group_drills.h"
#include "harness/scenarios/conversation.h"
#include "harness/testbed/awaited_call.h"

namespace quern::harness {

class DrillGuest {
public:
    static constexpr const char* queue = "visited";
    // Where a drill lets a balancer fall behind, that is the first one. Changes go through the second.
    static constexpr size_t late_balancer = 0;
    static constexpr size_t other_balancer = 1;
    using Call = std::unique_ptr<AwaitedCall>;

    // Both must outlive this object. What goes wrong is a violation of `invariant`.
    DrillGuest(const GroupDrill& drill, Administrator& administrator, const char* invariant)
        : drill_(drill), administrator_(administrator), invariant_(invariant) {}
    // Makes the queue, runs the script, and deletes the queue. Returns false if there was no queue.
    bool visit(Callback<void()> script);

    const GroupDrill& drill() const { return drill_; }
    Administrator& administrator() const { return administrator_; }
    sim::Machine& machine() const;
    GroupId group() const { return group_; }
    // Returns the machine that leads the queue's group; null if none does.
    sim::Machine* leader() const;
    // Waits for one. Returns null only after a violation, or if the run is over.
    sim::Machine* await_leader() const;
    bool good() const { return drill_.good(); }
    void expect(bool holds, const std::string& otherwise) const;

    // Replaces the client by one that has no connection yet. No call may be under way.
    client::Client& new_client(Duration attempt_timeout = client::Options{}.attempt_timeout);
    // Returns a connection without the library, which would hide a wrong first answer.
    Conversation converse(size_t endpoint, hostile::Credentials as = {sim::admin_key_id, sim::admin_secret}) const;

    static wire::Request request(wire::Operation operation);
    // The same with a token, for a conversation.
    wire::Request stamped(wire::Operation operation, Duration deadline);
    static wire::SendRequest one_message() { return {{queue::SendEntry{}}}; }

    Call begin(wire::Operation operation, client::CallOptions options = {});
    // Waits for the answer, which must be ok and come in time. Returns an empty response otherwise.
    wire::Response succeeds(const Call& call, const std::string& what, Duration within);
    // These are done by the administrator's client.
    void put_message();
    void purge();

private:
    const GroupDrill& drill_;
    Administrator& administrator_;
    const char* invariant_;
    GroupId group_;
    std::unique_ptr<client::Client> client_;
    uint64_t tokens_ = 0;
};

// Returns how many messages the answer to a receive holds; 0 for any other answer.
size_t messages_in(const std::optional<wire::Response>& answer);

}  // namespace quern::harness
