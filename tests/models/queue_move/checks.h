// What must hold in every state. What must hold of a single command is noted where it is applied.
#pragma once

#include "tests/models/queue_move/protocol.h"

namespace quern::models::queue_move {

// A queue is open in one group at most, with all that was done to it, and no copy is left over.
Harm check_copies(const State& state);

// A mover that nobody disturbs any more comes to the end, whatever it finds. If a move is under way, it aims at
// `wanted`.
Harm check_ending(const Flaws& flaws, State state, Decision wanted);

}  // namespace quern::models::queue_move
