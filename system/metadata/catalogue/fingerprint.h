// Computes a number from what a command asks for, so that its token does not get another command's reply. What may
// differ between two copies of one request does not count: the key that is drawn anew at each attempt, and the
// incarnation of a queue, which a repeated deletion no longer finds.
#pragma once

#include "system/metadata/command.h"

namespace quern::metadata {

// With `ignores_values`, the values that a change of attributes sets do not count.
uint64_t fingerprint(const Command& command, bool ignores_values = false);

}  // namespace quern::metadata
