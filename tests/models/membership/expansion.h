// All that may happen next in one state. Each function `add_...` appends the steps of one topic.
#pragma once

#include <vector>

#include "tests/models/membership/setup.h"
#include "tests/models/membership/step.h"
#include "tests/models/search/successor.h"

namespace quern::models::membership {

using Successors = std::vector<Successor<State, Step>>;

// It lives for one call of `expand`.
struct Expansion {
    const Setup& setup;
    const State& state;
    Successors& successors;
    // In a calm there are no faults, commands or new targets, nothing is late, and nobody stands in vain. Terms and
    // logs may then grow beyond the bounds of the search.
    bool calm = false;
    NodeSet gone = {};  // These nodes do nothing any more.

    Term last_term() const { return calm ? terms_max : setup.bounds.terms; }
    LogIndex last_index() const { return calm ? entries_max : setup.bounds.entries; }

    // Returns a copy of the state for the step to change. It is valid until the next step is added.
    State& add(const Step& step) const { return successors.emplace_back(state, step).state; }
    void note_of_last_step(Harm harm) const { successors.back().note(harm); }
};

// Node 0 leads term 1, and the founding configuration is committed.
State initial_state(const Bounds& bounds);

// Fills the list of successors, which is empty before. Outside a calm each has the harm that it does.
void expand(const Expansion& expansion);

// These are in elections.cc, replication.cc and leading.cc.
void add_election_steps(const Expansion& expansion, NodeId id);
void add_replication_steps(const Expansion& expansion, NodeId id);
void add_leader_steps(const Expansion& expansion, NodeId id);

// These are in placing.cc.
void add_restart(const Expansion& expansion, NodeId id);
void add_placing_steps(const Expansion& expansion, NodeId id);

// These are in catalogue.cc.
void add_forget_replica(const Expansion& expansion, NodeId id);
void add_settle_group(const Expansion& expansion);
void add_set_target(const Expansion& expansion);

}  // namespace quern::models::membership
