// A pipe for a child's stderr. All that comes through it goes on to this process's stderr, and the last line is kept.
#pragma once

#include <memory>
#include <string>

#include "system/os/os_env.h"

namespace quern::os {

class LastLine {
public:
    // Keeps at most `bytes_max` of a line. Errors: io_failed.
    static Result<std::unique_ptr<LastLine>> open(OsEnv& env, size_t bytes_max);
    // What a grandchild writes later is still passed on, as long as the loop runs.
    ~LastLine();
    LastLine(const LastLine&) = delete;
    LastLine& operator=(const LastLine&) = delete;

    int descriptor() const;  // for ChildOptions::errors
    // Returns the last line that is not blank, without the blanks around it. Call it when the child has ended,
    // and not from a callback: it runs the loop until the child's output has been written.
    std::string take();

private:
    struct State;
    explicit LastLine(std::shared_ptr<State> state) : state_(std::move(state)) {}
    std::shared_ptr<State> state_;
};

}  // namespace quern::os
