#include "system/balancer/tasks/mover.h"

namespace quern::balancer {

Mover::Wait::Wait(Mover& mover, QueueId queue, UserId user, Instant deadline, Callback<void()> go_on)
    : mover_(mover), queue_(queue), timer_(mover.context_.env.timers), go_on_(std::move(go_on)) {
    place_ = mover_.lines_.wait(queue, user, [this] {
        place_ = {};
        end();
    });
    timer_.start(deadline, [this] { end(); });
    mover_.move_of(queue).watch();
}

Mover::Wait::~Wait() {
    if (place_) mover_.lines_.leave(queue_, place_);
}

void Mover::Wait::end() {
    if (place_) mover_.lines_.leave(queue_, std::exchange(place_, {}));
    timer_.cancel();
    Callback<void()> go_on = std::move(go_on_);
    go_on();
}

QueueMove& Mover::move_of(QueueId queue) {
    std::unique_ptr<QueueMove>& move = moves_[queue];
    QueueMoveOwner& owner = *this;
    if (move == nullptr) move = std::make_unique<QueueMove>(context_, owner, queue);
    return *move;
}

Error Mover::refusal(QueueId queue) const {
    const auto found = moves_.find(queue);
    return found == moves_.end() ? Error() : found->second->refusal();
}

void Mover::on_end(QueueId queue) {
    lines_.wake(queue);
    moves_.erase(queue);
}

}  // namespace quern::balancer
