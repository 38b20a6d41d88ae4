// The program model_queue_move. tests/models/README.md lists its options.
#include <fmt/core.h>

#include "tests/models/queue_move/checks.h"
#include "tests/models/queue_move/expansion.h"
#include "tests/models/search/breadth_first.h"
#include "tests/models/search/options.h"

namespace quern::models::queue_move {

namespace {

class Model {
public:
    using State = queue_move::State;
    using Step = queue_move::Step;

    explicit Model(const Setup& setup) : setup_(setup) {}

    State initial() const { return {}; }

    void expand(const State& state, Successors& successors) const {
        const Expansion expansion = {setup_.flaws, setup_.bounds, state, successors};
        add_catalogue_steps(expansion);
        add_group_commands(expansion);
        add_session_steps(expansion);
    }

    Harm judge(const State& state, uint32_t) {
        count_sights(state);
        Harm harm = check_copies(state);
        if (harm.empty()) harm = check_ending(setup_.flaws, state, Decision::moved);
        if (harm.empty()) harm = check_ending(setup_.flaws, state, Decision::stayed);
        return harm;
    }

    bool ran_out_of_versions() const { return ran_out_of_versions_; }

    // These show whether a search held only for want of anything to see.
    void print_sights() const {
        fmt::print("{:12} open after the last move\n", open_at_the_end_count_);
        fmt::print("{:12} deleted before the copy was dropped\n", deleted_with_copy_count_);
        fmt::print("{:12} a queue of the same name moves\n", second_queue_moving_count_);
    }

private:
    void count_sights(const State& state) {
        const Record& record = state.record();
        const bool open = state.groups[record.group].copies[record.queue].is_open();
        open_at_the_end_count_ += record.is_at_rest() && state.move_count == setup_.bounds.moves && open;
        deleted_with_copy_count_ += record.life == Life::deleting && record.other != no_group;
        second_queue_moving_count_ += record.queue == 1 && record.move != 0;
        if (!has_version_left(state)) ran_out_of_versions_ = true;
    }

    Setup setup_;
    uint64_t open_at_the_end_count_ = 0;
    uint64_t deleted_with_copy_count_ = 0;
    uint64_t second_queue_moving_count_ = 0;
    bool ran_out_of_versions_ = false;
};

std::vector<Options::Word> words_of(Flaws& flaws) {
    return {
        {"owner_not_told", &flaws.owner_not_told},
        {"stayed_unheard", &flaws.stayed_unheard},
        {"both_decisions_win", &flaws.both_decisions_win},
        {"forget_by_group", &flaws.forget_by_group},
        {"forget_while_moving", &flaws.forget_while_moving},
        {"deletion_keeps_home", &flaws.deletion_keeps_home},
        {"forgets_early", &flaws.forgets_early},
        {"begun_anew", &flaws.begun_anew},
        {"copy_opens_itself", &flaws.copy_opens_itself},
        {"any_change_opens", &flaws.any_change_opens},
        {"seal_ignored", &flaws.seal_ignored},
        {"seal_takes_older", &flaws.seal_takes_older},
        {"late_adoption_taken", &flaws.late_adoption_taken},
        {"adopt_without_as_of", &flaws.adopt_without_as_of},
        {"older_adoption_taken", &flaws.older_adoption_taken},
        {"adopted_too_early", &flaws.adopted_too_early},
        {"late_drop_takes_all", &flaws.late_drop_takes_all},
        {"precopy_counts_as_image", &flaws.precopy_counts_as_image},
        {"results_left_behind", &flaws.results_left_behind},
        {"acknowledged_left_behind", &flaws.acknowledged_left_behind},
        {"forgotten_left_behind", &flaws.forgotten_left_behind},
        {"session_begins_anew", &flaws.session_begins_anew},
        {"moving_is_final", &flaws.moving_is_final},
        {"late_seal_may_close", &flaws.late_seal_may_close},
    };
}

int run(std::span<char*> arguments) {
    Setup setup;
    uint64_t states_max = 40'000'000;
    Options options;
    options.add_number("--moves", setup.bounds.moves, moves_max);
    options.add_number("--deletions", setup.bounds.deletions, incarnation_count);
    options.add_number("--other-drops", setup.bounds.other_drops, versions_max);
    options.add_number("--requests", setup.bounds.requests, requests_max);
    options.add_number("--edits", setup.bounds.edits, versions_max);
    options.add_number("--forgetting", setup.bounds.forgetting, 1);
    options.add_number("--precopies", setup.bounds.precopies, 1);
    options.add_number("--states", states_max, states_limit);
    options.add_words("--with", true, words_of(setup.flaws));
    if (!options.parse(arguments)) return exit_wrong_arguments;

    Model model(setup);
    const Finding finding = BreadthFirst(model).run(states_max);
    if (!finding.harm.empty()) {
        print_harm(finding);
        return exit_broken;
    }
    const bool whole = finding.complete && !model.ran_out_of_versions();
    fmt::print("{} states, {} steps: {}\n", finding.state_count, finding.step_count,
               whole ? "all there are, and nothing broke" : "CUT SHORT");
    model.print_sights();
    return whole ? exit_holds : exit_cut_short;
}

}  // namespace

}  // namespace quern::models::queue_move

int main(int count, char** arguments) {
    return quern::models::queue_move::run({arguments, static_cast<size_t>(count)});
}
