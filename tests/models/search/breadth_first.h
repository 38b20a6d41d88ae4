// Visits the states of a model in order of depth, so that the first trace of harm is a shortest one. A model has:
//
//     State, Step                   A state is plain bytes, and `describe(step)` is a line of a trace.
//     initial()                     Returns the first state.
//     expand(state, successors)     Fills an empty list with all that may come next, always in the same order.
//     judge(state, number)          Returns what is wrong with the state, as text. States are numbered from 0.
//
// The model outlives the search, which runs once.
#pragma once

#include <algorithm>
#include <cstring>
#include <deque>
#include <vector>

#include "tests/models/search/finding.h"
#include "tests/models/search/fingerprints.h"
#include "tests/models/search/frontier.h"
#include "tests/models/search/successor.h"

namespace quern::models {

// A state's number has 32 bits.
constexpr uint64_t states_limit = 4'000'000'000;

template <typename Model>
class BreadthFirst {
public:
    explicit BreadthFirst(Model& model) : model_(model) {}

    // Ends at the first harm, when no state is left, or when `states_max` states were seen.
    Finding run(uint64_t states_max) {
        State state = model_.initial();
        remember(state, {});
        size_t depth_end = 1;
        for (uint32_t number = 0; !frontier_.empty() && origins_.size() < states_max; ++number) {
            if (number == depth_end) {
                ++finding_.depth;
                depth_end = origins_.size();
            }
            frontier_.pop({reinterpret_cast<uint8_t*>(&state), sizeof state});
            visit(state, number);
            if (!finding_.harm.empty()) break;
        }
        finding_.state_count = origins_.size();
        finding_.complete = frontier_.empty() && finding_.harm.empty();
        return finding_;
    }

private:
    using State = typename Model::State;
    using Successors = std::vector<Successor<State, typename Model::Step>>;

    // A state is the successor with the index `choice` of the state with the number `parent`.
    struct Origin {
        uint32_t parent = 0;
        uint32_t choice = 0;
    };

    void visit(const State& state, uint32_t number) {
        finding_.harm = model_.judge(state, number);
        if (!finding_.harm.empty()) return write_trace(choices_to(number));
        successors_.clear();
        model_.expand(state, successors_);
        finding_.step_count += successors_.size();
        for (uint32_t choice = 0; choice < successors_.size(); ++choice) {
            const auto& successor = successors_[choice];
            if (!successor.harm.empty()) {
                finding_.harm = successor.harm;
                std::vector<uint32_t> choices = choices_to(number);
                choices.push_back(choice);
                return write_trace(choices);
            }
            // Many steps change nothing, and comparing is faster than looking up.
            if (std::memcmp(&successor.state, &state, sizeof state) != 0) remember(successor.state, {number, choice});
        }
    }

    void remember(const State& state, Origin origin) {
        if (!seen_.insert(bytes_of(state))) return;
        origins_.push_back(origin);
        frontier_.push(bytes_of(state));
    }

    std::vector<uint32_t> choices_to(uint32_t number) const {
        std::vector<uint32_t> choices;
        for (; number != 0; number = origins_[number].parent) choices.push_back(origins_[number].choice);
        std::reverse(choices.begin(), choices.end());
        return choices;
    }

    // Neither states nor steps are kept, so the steps are taken again.
    void write_trace(const std::vector<uint32_t>& choices) {
        State state = model_.initial();
        for (const uint32_t choice : choices) {
            Successors successors;
            model_.expand(state, successors);
            finding_.trace.push_back(describe(successors[choice].step));
            state = successors[choice].state;
        }
    }

    Model& model_;
    Fingerprints seen_;
    Frontier frontier_;
    std::deque<Origin> origins_;
    Successors successors_;
    Finding finding_;
};

}  // namespace quern::models
