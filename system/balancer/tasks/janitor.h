// Finishes deletions of queues that a balancer began and did not live to end. It asks the metadata group which queues
// are being deleted, has each group drop its queue, and lets the catalogue forget it. All steps are idempotent, so any
// number of balancers may do it at once. When there are many, each round takes some from a random place on the next
// page of the list. So balancers seldom take the same ones, and deletions that cannot be finished now hold up no
// others. The same list names the queues that are moving, and it hands some of those to the Mover. It also
// names the closing subscriptions of topics, each of which gets a courier that removes it once its backlog is empty.
//
// States: resting (4 to 8 s) → listing → dropping → forgetting → dropping … → resting, or listing if there
// are more and some were finished.
#pragma once

#include <deque>

#include "system/balancer/routing/group_call.h"
#include "system/base/open_work.h"

namespace quern::balancer {

class Janitor {
public:
    explicit Janitor(const Context& context);
    void start() { rest(); }

    void list_work(OpenWork& work) const { work.add("deletions to finish", deleting_.size()); }

private:
    void rest();
    void list();
    void listed(Result<GroupReply> result);
    void take_some(wire::QueueListAnswer& page);
    void end_round();
    void drop_next();
    void dropped(Result<GroupReply> result);

    const Context& context_;
    GroupCall call_;
    OwnedTimer timer_;
    std::deque<metadata::QueueRecord> deleting_;
    QueueId listed_last_;  // the next page begins after it; 0: at the start of the list
    // These are about the present round.
    bool left_some_ = false;
    bool finished_some_ = false;
};

}  // namespace quern::balancer
