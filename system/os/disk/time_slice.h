// The time slice of the calling thread. Since Linux 6.12 any thread may ask for a shorter one. It gets the same share
// of the CPU, but on waking it can preempt a thread with a longer slice instead of waiting for that slice to end.
#pragma once

#include "system/base/time.h"

namespace quern::os {

// The shortest slice that Linux grants.
constexpr Duration shortest_time_slice = Duration::microseconds(100);

// Keeps the thread's policy and nice value. Does nothing where the kernel lacks or forbids it, or if the thread
// does not have the default policy.
void shorten_time_slice();

// Returns zero if the kernel does not report it.
Duration time_slice();

}  // namespace quern::os
