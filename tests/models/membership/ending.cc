#include "tests/models/membership/ending.h"

#include <fmt/core.h>

#include "tests/models/membership/expansion.h"
#include "tests/models/search/fingerprints.h"

namespace quern::models::membership {

namespace {

// A change counts as stuck if no end is found within so many steps.
constexpr int tries_max = 4000;

// Steps with a higher number lead on more surely, and are tried first.
int urgency(const Step& step) {
    switch (step.kind) {
        case Kind::settle: return 9;
        case Kind::say_settle: return 8;
        case Kind::leave_joint: return 7;
        case Kind::propose_voters: return 6;
        case Kind::propose_learners: return 5;
        case Kind::install_snapshot:
        case Kind::append: return 4;
        case Kind::start_replica: return 3;
        case Kind::vote: return step.node == step.candidate ? 4 : 2;
        case Kind::step_down: return 2;
        case Kind::stand: return 1;
        default: return 0;
    }
}

// Searches depth first for a settled record.
bool can_end(const Setup& setup, const State& from, NodeSet gone) {
    std::vector<State> stack = {from};
    Fingerprints seen;
    Successors successors;
    for (int tries = 0; tries < tries_max && !stack.empty(); ++tries) {
        const State state = stack.back();
        stack.pop_back();
        if (state.record().settled) return true;
        if (!seen.insert(bytes_of(state))) continue;
        successors.clear();
        expand({.setup = setup, .state = state, .successors = successors, .calm = true, .gone = gone});
        std::vector<std::pair<int, size_t>> order;
        for (size_t index = 0; index < successors.size(); ++index) {
            order.emplace_back(urgency(successors[index].step), index);
        }
        std::sort(order.begin(), order.end());
        for (const auto& urgency_and_index : order) stack.push_back(successors[urgency_and_index.second].state);
    }
    return false;
}

// The loss of a newcomer is not borne: it takes another target to replace it.
bool bears_loss(const Setup& setup, const Configuration& configuration, NodeSet target, NodeId lost) {
    const NodeSet alive = NodeSet::below(nodes_max) - NodeSet::of(lost);
    return setup.is_quorum(alive, configuration) && is_majority(alive, target) &&
           !(target - configuration.voters).contains(lost);
}

// Configurations that are not committed count as well.
bool can_be_spared(const Setup& setup, const State& state, NodeId lost) {
    const NodeSet target = state.record().target;
    for (const Node& node : state.nodes) {
        if (node.replica != Replica::member) continue;
        if (!bears_loss(setup, setup.configuration_of(state, node), target, lost)) return false;
    }
    return bears_loss(setup, state.configuration(state.committed), target, lost);
}

}  // namespace

std::string EndingJudge::judge(const State& state) {
    if (!can_end(setup_, state, {})) return "a change cannot end";
    ++ending_count_;
    for (NodeId lost = 0; lost < setup_.bounds.nodes; ++lost) {
        if (!can_be_spared(setup_, state, lost)) continue;
        const NodeSet gone = NodeSet::of(lost);
        if (!can_end(setup_, state, gone)) return fmt::format("a change cannot end without {}", describe(gone));
        ++ending_count_;
    }
    return {};
}

}  // namespace quern::models::membership
