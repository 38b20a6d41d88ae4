// The program model_membership. tests/models/README.md lists its options.
#include <fmt/core.h>

#include "tests/models/membership/walks.h"
#include "tests/models/search/breadth_first.h"
#include "tests/models/search/options.h"

namespace quern::models::membership {

namespace {

struct Request {
    Setup setup;
    WalkPlan plan;
    uint64_t states_max = 40'000'000;
};

struct Model {
    using State = membership::State;
    using Step = membership::Step;

    State initial() const { return initial_state(setup.bounds); }
    void expand(const State& state, Successors& successors) const {
        membership::expand({.setup = setup, .state = state, .successors = successors});
    }
    std::string judge(const State& state, uint32_t number) const {
        if (ending_every == 0 || number % ending_every != 0 || state.record().settled) return {};
        return endings.judge(state);
    }

    const Setup& setup;
    EndingJudge& endings;
    uint64_t ending_every;
};

// Each digit names a node: "124" is the nodes 1, 2 and 4.
bool parse_nodes(std::string_view digits, NodeSet& nodes) {
    nodes = {};
    for (const char digit : digits) {
        if (digit < '1' || digit >= '1' + nodes_max) return false;
        nodes.insert(digit - '1');
    }
    return !nodes.empty();
}

std::vector<Options::Word> words_of(Rules& rules) {
    return {
        {"snapshot_first", &rules.snapshot_first},
        {"floor", &rules.floor},
        {"newcomers_mute", &rules.newcomers_mute},
        {"learners_behind", &rules.learners_behind},
        {"joint", &rules.joint},
        {"vote_kept", &rules.vote_kept},
        {"fresh_node", &rules.fresh_node},
        {"late_founds", &rules.late_founds},
        {"fresh_leader", &rules.fresh_leader},
        {"settle_barrier", &rules.settle_barrier},
        {"caught_up", &rules.caught_up},
        {"settle_version", &rules.settle_version},
        {"forget_version", &rules.forget_version},
        {"erased_before_named", &rules.erased_before_named},
        {"founders_end", &rules.founders_end},
    };
}

bool parse(std::span<char*> arguments, Request& request) {
    Bounds& bounds = request.setup.bounds;
    Options options;
    options.add_number("--nodes", bounds.nodes, nodes_max);
    options.add_number("--terms", bounds.terms, terms_max);
    options.add_number("--entries", bounds.entries, entries_max);
    options.add_number("--commands", bounds.commands, entries_max);
    options.add_number("--restarts", bounds.restarts, UINT8_MAX);
    options.add("--founders", [&](std::string_view text) { return parse_nodes(text, bounds.founders); });
    options.add("--late", [&](std::string_view text) { return parse_nodes(text, bounds.late); });
    options.add("--target", [&](std::string_view text) { return parse_nodes(text, bounds.targets.emplace_back()); });
    options.add_number("--states", request.states_max, states_limit);
    options.add_number("--walks", request.plan.walk_count, UINT64_MAX);
    options.add_number("--seed", request.plan.seed, UINT32_MAX);
    options.add_number("--ending-every", request.plan.ending_every, UINT64_MAX);
    options.add_words("--without", false, words_of(request.setup.rules));
    if (!options.parse(arguments)) return false;

    NodeSet named = bounds.founders;
    for (const NodeSet target : bounds.targets) named = named | target;
    if ((named - NodeSet::below(bounds.nodes)).empty() && (bounds.founders - bounds.late).contains(0)) return true;
    fmt::print(stderr, "founders and targets must be among the nodes, and node 1 a founder that is not late\n");
    return false;
}

Finding walk(const Request& request, EndingJudge& endings) {
    Walker walker(request.setup, request.plan, endings);
    Finding finding = walker.run();
    if (!finding.harm.empty()) return finding;
    fmt::print("{} walks, {} steps; {} went through all targets\n", request.plan.walk_count, finding.step_count,
               walker.arrival_count());
    return finding;
}

Finding search(const Request& request, EndingJudge& endings) {
    Model model{request.setup, endings, request.plan.ending_every};
    Finding finding = BreadthFirst(model).run(request.states_max);
    if (!finding.harm.empty()) return finding;
    fmt::print("{} states, {} steps: {} depth {}\n", finding.state_count, finding.step_count,
               finding.complete ? "all there are, to" : "all up to", finding.depth);
    return finding;
}

int run(std::span<char*> arguments) {
    Request request;
    if (!parse(arguments, request)) return exit_wrong_arguments;
    EndingJudge endings(request.setup);
    const Finding finding = request.plan.walk_count > 0 ? walk(request, endings) : search(request, endings);
    if (!finding.harm.empty()) {
        print_harm(finding);
        return exit_broken;
    }
    fmt::print("nothing broke; {} times a change had to end, and did\n", endings.ending_count());
    return exit_holds;
}

}  // namespace

}  // namespace quern::models::membership

int main(int count, char** arguments) {
    return quern::models::membership::run({arguments, static_cast<size_t>(count)});
}
