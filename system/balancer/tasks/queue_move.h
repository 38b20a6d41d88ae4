// Takes one queue through its move, from wherever that stands. It goes by the queue's record alone, and each step may
// be repeated. So any balancer may do any step, and none remembers anything that a crash could lose.
//
//   the record says               steps
//   a move is under way           seal at the queue's group → adopt at the other → decide
//                                 (a long queue first answers with a pre-copy, which is adopted before the real seal)
//   a part is to end              seal → decide: it ends if it is unused, else it stays
//   decided, and a copy is left   open at the queue's group → rest → drop the copy → forget it
//
// After a failure it pauses, and reads the record again.
#pragma once

#include "system/balancer/routing/group_call.h"

namespace quern::balancer {

class QueueMoveOwner {
public:
    virtual ~QueueMoveOwner() = default;
    virtual bool is_awaited(QueueId queue) const = 0;
    // Reports that the queue takes requests in the group that the cache names now, or that it is deleted.
    virtual void on_open(QueueId queue) = 0;
    // Reports that there is nothing more to do for now. This destroys the QueueMove.
    virtual void on_end(QueueId queue) = 0;
};

class QueueMove {
public:
    QueueMove(const Context& context, QueueMoveOwner& owner, QueueId queue);

    // Goes on with the move to its end, or until it has failed for some seconds.
    void drive();
    // Finds out when the queue is open again. Whoever began the move is left to it for a moment.
    void watch();
    // Returns why this balancer let the queue stay; code ok if it did not.
    const Error& refusal() const { return refusal_; }

private:
    enum class State : uint8_t { idle, moving, resting, clearing };
    using Kind = wire::ForwardHeader::Kind;
    using Answered = void (QueueMove::*)(const Error&, const Answer&);

    Instant now() const { return context_.env.clock.now(); }
    void read();
    void change(decltype(metadata::Command::operation) operation);
    void on_catalogue_reply(Result<GroupReply> result);
    void go_on();
    void pause();
    void tell(GroupId group, Kind kind, CatalogueVersion version, Answered answered);

    void seal() { tell(record_.group, Kind::seal_queue, record_.move, &QueueMove::sealed); }
    void sealed(const Error& error, const Answer& answer);
    void ensured(const Error& error, const Answer&);
    void given_up(const Error& error, const Answer&);
    void adopted(const Error& error, const Answer&);
    void stay(GroupId refuser, const Error& why);
    void opened(const Error& error, const Answer&);
    void rest_or_clear();
    void dropped(const Error& error, const Answer&);

    const Context& context_;
    QueueMoveOwner& owner_;
    GroupCall call_;
    OwnedTimer timer_;
    State state_ = State::idle;
    bool drives_ = false;
    bool only_clears_ = false;  // the queue has opened, and nobody has asked to drive since
    metadata::QueueRecord record_;
    CatalogueVersion as_of_;  // the record was the newest at this version
    Instant changed_;         // when the record was first seen at its present step
    // These belong to the record's present step.
    struct Progress {
        Buffer image;
        MessageSeq precopy_end{};        // 0 unless `image` is a pre-copy
        MessageSeq contents_from{1};     // the other group has those of earlier messages
        std::optional<Instant> done_at;  // when the image came, or the queue was opened
    } step_;
    Error refusal_;
};

}  // namespace quern::balancer
