// A pipe through which a child process tells its parent, once, that it is ready. The parent owns this object, and gives
// descriptor() to the child (ChildOptions::inherited).
#pragma once

#include <memory>

#include "system/os/os_env.h"

namespace quern::os {

class ReadyPipe {
public:
    // `ready` runs from the loop when the child has called tell_ready(), and never after this object has ended.
    static Result<std::unique_ptr<ReadyPipe>> open(OsEnv& env, Callback<void()> ready);
    ~ReadyPipe();
    ReadyPipe(const ReadyPipe&) = delete;
    ReadyPipe& operator=(const ReadyPipe&) = delete;

    // Returns the end to which the child writes.
    int descriptor() const { return write_end_; }

private:
    struct State;
    ReadyPipe(std::shared_ptr<State> state, int write_end) : state_(std::move(state)), write_end_(write_end) {}
    std::shared_ptr<State> state_;
    int write_end_;
};

// The child's side. Further calls change nothing.
void tell_ready(int descriptor);

}  // namespace quern::os
