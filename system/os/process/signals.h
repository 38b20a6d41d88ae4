// Signals as callbacks on the loop.
#pragma once

#include <memory>
#include <vector>

#include "system/os/os_env.h"

namespace quern::os {

// While this object lives, its signals do not end the process. Its destructor restores their default effect.
class Signals {
public:
    // `came` runs from the loop with the signal's number, once for each signal that arrives.
    Signals(OsEnv& env, const std::vector<int>& numbers, Callback<void(int)> came);
    ~Signals();
    Signals(const Signals&) = delete;
    Signals& operator=(const Signals&) = delete;

private:
    struct State;
    std::shared_ptr<State> state_;
};

// SIGINT and SIGTERM: stop.
class StopSignals : public Signals {
public:
    StopSignals(OsEnv& env, Callback<void(int)> stop);
};

// SIGHUP: read your files again.
class ReloadSignal : public Signals {
public:
    ReloadSignal(OsEnv& env, Callback<void()> reload);
};

}  // namespace quern::os
