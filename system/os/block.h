// For commands that wait in their calls, and run no loop meanwhile.
#pragma once

#include <chrono>
#include <thread>

#include "system/base/time.h"

namespace quern::os {

inline void block_for(Duration length) { std::this_thread::sleep_for(std::chrono::nanoseconds(length.ns)); }

}  // namespace quern::os
