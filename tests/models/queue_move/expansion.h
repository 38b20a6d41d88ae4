// All that may happen next in one state. Each function `add_...` appends the steps of one topic.
#pragma once

#include <vector>

#include "tests/models/queue_move/protocol.h"
#include "tests/models/queue_move/step.h"

namespace quern::models::queue_move {

using Successors = std::vector<Successor<State, Step>>;

// It lives while the successors of one state are listed.
struct Expansion {
    const Flaws& flaws;
    const Bounds& bounds;
    const State& state;
    Successors& successors;

    // Returns a copy of the state for the step to change. It is valid until the next step is added.
    State& add(const Step& step) const { return successors.emplace_back(state, step).state; }
    void note_of_last_step(Harm harm) const { successors.back().note(harm); }
};

// The last versions are kept for the mover that must come to the end.
inline bool has_version_left(const State& state) { return state.version + 3 < versions_max; }

// The first is in catalogue.cc, the others are in groups.cc.
void add_catalogue_steps(const Expansion& expansion);
void add_group_commands(const Expansion& expansion);
void add_session_steps(const Expansion& expansion);

}  // namespace quern::models::queue_move
