// Keeps the bodies of a backup's cut on this node's disk, though their messages are deleted meanwhile. Those in the log
// stay since the replica takes no snapshot; stored ones are dropped only when the hold ends.
//
//   free ─hold()→ held ─keep_through()→ keeping ─release(), or the time is over→ free
#pragma once

#include <deque>

#include "system/base/body_ref.h"
#include "system/base/open_work.h"
#include "system/base/tuning.h"
#include "system/io/env.h"

namespace quern::replica {

class BodyHold {
public:
    BodyHold(Env& env, Callback<void(const BodyRef&)> drop) : env_(env), drop_(std::move(drop)), timer_(env.timers) {}

    // Begins the hold, or prolongs it.
    void hold(Duration length) {
        timer_.start(env_.clock.now() + length, [this] { release(); });
    }
    bool holds() const { return timer_.pending(); }
    // From now on the bodies of the entries up to `index` are kept.
    void keep_through(LogIndex index) { through_ = index; }
    // Drops the body of a message that is gone, now or when the hold ends.
    void drop(const BodyRef& body) {
        if (body.index > through_ || body.size_bytes == 0) return drop_(body);
        kept_.push_back(body);
    }
    void release() {
        timer_.cancel();
        through_ = {};
        released_ = kept_.size();
        drop_some();
    }

    void list_work(OpenWork& work) const { work.add("bodies kept for a backup", kept_.size() + holds()); }

private:
    // They may be millions, so some go in each turn.
    void drop_some() {
        for (size_t n = 0; n < env_.tuning.bodies_dropped_per_turn && released_ > 0; ++n, --released_) {
            drop_(kept_.front());
            kept_.pop_front();
        }
        if (released_ > 0) env_.loop.post(guard_.wrap([this] { drop_some(); }));
    }

    Env& env_;
    Callback<void(const BodyRef&)> drop_;
    LogIndex through_;
    std::deque<BodyRef> kept_;
    size_t released_ = 0;  // so many at the front are of a hold that has ended
    OwnedTimer timer_;
    LifeGuard guard_;
};

}  // namespace quern::replica
