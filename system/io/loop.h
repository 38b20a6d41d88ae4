// The event loop of one node. Everything of a node runs in it, one callback after another.
#pragma once

#include "system/base/callback.h"
#include "system/base/time.h"

namespace quern {

class Loop {
public:
    virtual ~Loop() = default;
    // Runs `task` later from the loop, after callbacks posted before it.
    virtual void post(Callback<void()> task) = 0;
    // Returns for how long the loop has worked, and not waited, since it was made. Only the loop's own tasks may ask.
    virtual Duration busy() const = 0;
};

}  // namespace quern
