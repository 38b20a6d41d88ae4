// Lets a campaign end in good order after Ctrl-C or SIGTERM.
#pragma once

#include <csignal>

namespace quern::harness {

// The signal that asked the campaign to end; 0 if none did. `quern-sim run` sets it.
inline volatile std::sig_atomic_t interrupting_signal = 0;

}  // namespace quern::harness
