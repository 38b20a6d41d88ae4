// What a model gives to a search: for one state, each step that may come next.
#pragma once

#include <string_view>

namespace quern::models {

// The broken promise in words, which live as long as the program. It is empty if none is broken.
using Harm = std::string_view;

template <typename State, typename Step>
struct Successor {
    Successor(const State& before, const Step& taken) : state(before), step(taken) {}

    // Only the first harm of a step is told, since others follow from it.
    void note(Harm found) {
        if (harm.empty()) harm = found;
    }

    State state;
    Step step;
    Harm harm;
};

}  // namespace quern::models
