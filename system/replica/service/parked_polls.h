// The receives that wait for messages at the leader of a data group, found by number, queue, user,
// token and deadline, so that ending one never costs a walk over the others. Those of a queue stand
// in the order they came. Pure.
//
// Places are shared by users: once all are taken, whoever has most polls parked gives one back for
// the next.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <tuple>
#include <utility>

#include "system/base/open_work.h"
#include "system/base/shares.h"
#include "system/io/deadlines.h"
#include "system/queue/command.h"

namespace quern::replica {

// A receive on its way to messages, or to the end of its wait.
struct Poll {
    uint64_t request = 0;            // the request's number at the leader: later ones have higher numbers
    queue::Command command;          // its operation is a queue::Receive
    CatalogueVersion authorised_at;  // the version at which the permission was judged
    Instant deadline;                // of the wait
    bool reserved = false;           // its command has a place of its own among those that wait for an entry
    bool question = false;           // it takes nothing, and only wants to hear when messages are ready
    uint64_t ready = 0;              // the answer to a question
    uint32_t spoken_for = 0;         // what its command counts for while it is under way
    bool passed = false;             // its command has passed over messages
    uint32_t consumer = 0;           // its number in the node's ConsumerBook
    Instant proposed{};              // when its command was

    const queue::Receive& receive() const { return std::get<queue::Receive>(command.operation); }
};
using PollPtr = std::unique_ptr<Poll>;

class ParkedPolls {
public:
    explicit ParkedPolls(size_t count_max) : shares_(count_max, 1) {}

    // Parks a poll. If all places are taken, returns the poll that has to be answered instead: the oldest one of the
    // user who has most, or the new one itself.
    PollPtr add(PollPtr poll);
    // Removes a poll and returns it; null if it is not parked.
    PollPtr take(uint64_t request);

    size_t size() const { return polls_.size(); }
    // Returns a poll that is parked.
    const Poll& at(uint64_t request) const { return *polls_.at(request); }
    // Returns the first poll that came after this request; null if there is none.
    const Poll* next_after(uint64_t request) const;
    // These return the number of the first poll of a kind; 0 if there is none.
    uint64_t first_of(QueueId queue) const;
    uint64_t first_with(UserId principal, SessionId session, uint64_t seq, uint64_t after = 0) const;
    uint64_t first_due(Instant now) const;
    // Returns when the first wait ends; never() if none is parked.
    Instant earliest_deadline() const;
    // Returns the next queue after `after` for which a poll is parked; 0 if there is none.
    QueueId next_queue(QueueId after) const;

    void list_work(OpenWork& work) const {
        work.add("parked polls",
                 polls_.size() + by_queue_.size() + by_user_.size() + by_token_.size() + shares_.total());
    }

private:
    void check_invariants() const;

    std::map<uint64_t, PollPtr> polls_;
    std::set<std::pair<QueueId, uint64_t>> by_queue_;
    std::set<std::pair<UserId, uint64_t>> by_user_;
    Deadlines<uint64_t> deadlines_;
    std::set<std::tuple<UserId, SessionId, uint64_t, uint64_t>> by_token_;  // only polls that have a token
    Shares<UserId> shares_;
};

}  // namespace quern::replica
