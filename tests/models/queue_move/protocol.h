// The commands as the catalogue and the groups apply them, one at a time. This is what an implementation must do.
//
// MoveQueue -> SealQueue at the old group -> AdoptQueue at the new one -> DecideMove -> EnsureQueue at the queue's
// group and DropCopy at the other -> ForgetCopy
//
// A command for a group is made from the record as its sender saw it, and goes to the group that this record names.
#pragma once

#include "tests/models/queue_move/setup.h"
#include "tests/models/queue_move/state.h"
#include "tests/models/search/successor.h"

namespace quern::models::queue_move {

struct Answer {
    bool done = false;
    Harm harm = {};
};

// The sender has read the record at the version `as_of`.
Answer ensure_queue(const Flaws& flaws, State& state, Version as_of);
Answer seal_queue(const Flaws& flaws, State& state, Version as_of);
Answer adopt_precopy(const Flaws& flaws, State& state, Version as_of);
Answer adopt_queue(const Flaws& flaws, State& state, Version as_of);
void drop_copy(const Flaws& flaws, State& state, Version as_of);
void drop_queue(State& state, Version as_of);

struct Attempt {
    GroupId group = 0;
    Request request = 0;
};
Harm apply_request(const Flaws& flaws, State& state, Attempt attempt);

enum class Decision { moved, stayed };

// Gives the catalogue a new version, and returns its record, which is a copy of the last one.
Record& change_record(State& state);
void decide_move(State& state, Decision decision);
void forget_copy(State& state);

}  // namespace quern::models::queue_move
