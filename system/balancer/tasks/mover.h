// The moves of queues that this balancer carries out or waits for, one QueueMove for each queue, and the requests that
// wait for them.
#pragma once

#include <map>
#include <memory>

#include "system/balancer/tasks/queue_move.h"

namespace quern::balancer {

class Mover final : private QueueMoveOwner {
public:
    // A request's wait until a queue takes requests again, or the copy of a deleted one is gone. It may end sooner, so
    // the request has to look for itself. Destroying it ends the wait.
    class Wait {
    public:
        // `go_on` runs from the loop, once, at `deadline` at the latest. It may destroy this object.
        Wait(Mover& mover, QueueId queue, UserId user, Instant deadline, Callback<void()> go_on);
        ~Wait();
        Wait(const Wait&) = delete;
        Wait& operator=(const Wait&) = delete;

    private:
        void end();

        Mover& mover_;
        QueueId queue_;
        WaitLines<QueueId>::Place place_;
        OwnedTimer timer_;
        Callback<void()> go_on_;
    };

    explicit Mover(const Context& context) : context_(context), lines_(context.env) {}

    // Goes on with the queue's move, wherever that stands.
    void drive(QueueId queue) { move_of(queue).drive(); }
    size_t size() const { return moves_.size(); }
    // Returns why this balancer has just let the queue stay; code ok if it did not.
    Error refusal(QueueId queue) const;

    void list_work(OpenWork& work) const {
        work.add("moves of queues", moves_.size());
        lines_.list_work(work);
    }

private:
    QueueMove& move_of(QueueId queue);
    bool is_awaited(QueueId queue) const override { return lines_.any_waits(queue); }
    void on_open(QueueId queue) override { lines_.wake(queue); }
    void on_end(QueueId queue) override;

    const Context& context_;
    WaitLines<QueueId> lines_;
    std::map<QueueId, std::unique_ptr<QueueMove>> moves_;
};

}  // namespace quern::balancer
