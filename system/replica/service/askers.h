// Knows who waits for an answer of a group's leader. Each asker has a number and a user. The next step of a request is
// done when its user's turn comes, so a user who asks for little does not wait for all that others have asked.
#pragma once

#include <map>
#include <optional>
#include <utility>

#include "system/base/open_work.h"
#include "system/base/shares.h"
#include "system/io/env.h"
#include "system/io/user_turns.h"
#include "system/wire/client_messages.h"

namespace quern::replica {

using Responder = Callback<void(wire::Encoded)>;

class Askers {
public:
    // All requests that wait for their user's turn, or for a read, may take `waiting_bytes_max` together. Beyond it the
    // user who has most is refused.
    explicit Askers(uint64_t waiting_bytes_max) : waiting_(waiting_bytes_max, 4096) {}

    // Adds an asker. `done` gets the answer, unless cancel() comes first. Returns the asker's number, never 0.
    uint64_t add(UserId user, Responder done);
    bool has(uint64_t id) const { return askers_.contains(id); }
    bool empty() const { return askers_.empty(); }
    // Forgets the asker: no answer is wanted any more, and work that waits for its turn will not be done.
    void cancel(uint64_t id);
    // Gives the answer, and forgets the asker.
    void answer(uint64_t id, wire::Encoded response);
    // Keeps `next`, and counts the request's `bytes` for its user, until the request is answered or cancelled. Returns
    // an error if no more requests can wait.
    std::optional<Error> hold(uint64_t id, size_t bytes, Callback<void()> next);
    // Runs what hold() kept for the request, unless that was cancelled.
    void go_on(uint64_t id);

    // Does `work` at once if there is time, else when the user's turn comes; never after cancel().
    template <typename Work>
    void in_turn(UserTurns& turns, uint64_t id, Work work);
    // Does the same for a request that holds `bytes` while it waits. Returns an error if no more can wait; then `work`
    // is not done.
    template <typename Work>
    std::optional<Error> in_turn(UserTurns& turns, uint64_t id, size_t bytes, Work work);

    void list_work(OpenWork& work) const {
        work.add("requests that wait for their answer", askers_.size() + waiting_.total());
    }

private:
    struct Asker {
        UserId user;
        Responder done;
        UserTurns* waits_for = nullptr;
        uint64_t turn = 0;           // the number of its place in `waits_for`
        uint64_t waiting_bytes = 0;  // see waiting_bytes_max
        Callback<void()> next{};     // of hold()
    };
    static bool goes_at_once(UserTurns& turns, UserId user);
    // Counts `bytes` for the asker's user. Returns an error if no more can wait.
    std::optional<Error> hold(Asker& asker, size_t bytes);
    void release(Asker& asker);
    template <typename Work>
    void wait(UserTurns& turns, Asker& asker, Work work);

    uint64_t next_ = 1;
    std::map<uint64_t, Asker> askers_;
    Shares<UserId> waiting_;
    LifeGuard guard_;
};

template <typename Work>
void Askers::in_turn(UserTurns& turns, uint64_t id, Work work) {
    const auto asker = askers_.find(id);
    if (asker == askers_.end()) return;
    if (goes_at_once(turns, asker->second.user)) return work();
    wait(turns, asker->second, std::move(work));
}

template <typename Work>
std::optional<Error> Askers::in_turn(UserTurns& turns, uint64_t id, size_t bytes, Work work) {
    const auto asker = askers_.find(id);
    if (asker == askers_.end()) return std::nullopt;
    if (goes_at_once(turns, asker->second.user)) {
        work();
        return std::nullopt;
    }
    if (std::optional<Error> full = hold(asker->second, bytes)) return full;
    wait(turns, asker->second, [this, id, work = std::move(work)]() mutable {
        release(askers_.at(id));
        work();
    });
    return std::nullopt;
}

template <typename Work>
void Askers::wait(UserTurns& turns, Asker& asker, Work work) {
    asker.waits_for = &turns;
    asker.turn = turns.wait(asker.user, guard_.wrap(std::move(work)));
}

}  // namespace quern::replica
