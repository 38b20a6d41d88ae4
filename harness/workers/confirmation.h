// Turns runs into verdicts that do not blame a correct worker.
//
// A fast run skips time, and stops the workers as soon as the queues are drained. Neither ages a worker's own locks or
// lets its background threads finish, so a failure counts only if it recurs in a run without these shortcuts. What the
// runs show about the workers' speed is kept for the later ones.
//
// The state that a run leaves is compared with a reference: that of a run without faults on the same input.
//
// The relay to the dependencies is a suspect too, until the workers have passed a run through it.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "harness/gateway/gateway.h"

namespace quern::harness::workers {

// RunResult::check of a run whose state command has failed.
constexpr std::string_view state_command_check = "state command";

// One run of a scenario.
struct Attempt {
    consumer::RunResult result{};
    gateway::Observations observed{};
    std::string state{};  // the output of the scenario's state command
    // The output before the input was sent. Only runs without faults have it, and only if the command succeeded.
    std::optional<std::string> state_before{};
    std::string state_errors{};  // the last line of its standard error
};

struct ConfirmationOptions {
    Duration settle_limit = Duration::seconds(15);
    bool learns_work_limit = true;
    bool confirms = true;
};

class Confirmation {
public:
    using AttemptFunction = std::function<Attempt(const consumer::Scenario&, const gateway::Patience&)>;
    // Gets a line for the user before a long wait.
    using AnnounceFunction = std::function<void(const std::string&)>;

    Confirmation(const ConfirmationOptions& options, AttemptFunction attempt, AnnounceFunction announce);

    consumer::RunResult run(const consumer::Scenario& scenario);
    // After one confirmed failure, later ones are taken as they come. This makes an exception of the next run.
    void confirm_next() { confirms_next_ = true; }
    const std::set<std::string>& notes() const { return notes_; }

private:
    struct Reference {
        std::string state;
        uint32_t linger_step = 0;  // the longest wait after the drain that is known to give this state
        Duration running{};
        bool background_work = false;
    };

    Attempt decide(const consumer::Scenario& scenario);
    Attempt try_without_faults(const consumer::Scenario& scenario, Attempt fast);
    std::optional<Attempt> blame_relay(const consumer::Scenario& plain, Attempt relayed);
    Attempt find_reference(const consumer::Scenario& plain);
    Attempt require_change(const consumer::Scenario& plain, Attempt known);
    Attempt verify_reference(const consumer::Scenario& plain, Attempt known, uint32_t step);
    uint32_t reference_step_needed(const consumer::Scenario& scenario, const Attempt& fast,
                                   const Attempt& patient) const;
    std::optional<Attempt> correct_reference(const consumer::Scenario& plain, uint32_t step);
    Attempt attempt(consumer::Scenario scenario, const gateway::Patience& patience);
    Attempt run_fast(const consumer::Scenario& scenario);
    bool learn_work_limit(const consumer::Scenario& scenario, const gateway::Observations& observed);
    Attempt confirm(const consumer::Scenario& scenario, Attempt failure);
    std::pair<consumer::MessageName, Duration> longest_skip(const Attempt& made, bool only_unfinished) const;
    Attempt excuse_outlasted_wait(const consumer::Scenario& scenario, Attempt patient, Duration wait);
    gateway::Patience patience_for(const Attempt& failure, Duration skip, Duration wait) const;
    Attempt explain_pass(const consumer::Scenario& scenario, Attempt failure, Attempt patient);
    bool always_fails_fast(const consumer::Scenario& scenario);
    Attempt repeat_patiently(const consumer::Scenario& scenario, const Attempt& failure, gateway::Patience patience);
    Duration linger(uint32_t step) const;
    bool linger_longer();
    bool learn_linger(const consumer::Scenario& plain, uint32_t last_step);
    uint32_t confirming_step() const;
    Duration real_wait_max(const consumer::Scenario& scenario) const;

    const ConfirmationOptions options_;
    const AttemptFunction attempt_;
    const AnnounceFunction announce_;
    Duration work_limit_{};  // as learnt
    uint32_t linger_step_ = 0;
    std::set<consumer::MessageName> poison_messages_;  // unfinished in a run that passed without faults
    std::map<std::string, Reference> references_;      // by the text of the scenario without faults
    bool passes_without_faults_ = false;
    bool works_in_background_ = false;  // without faults, the outcome depends on the wait after the drain
    bool is_wronged_by_shortcuts_ = false;
    bool has_checked_relay_ = false;
    bool has_confirmed_failure_ = false;
    bool confirms_next_ = false;
    bool has_outlasted_wait_ = false;
    std::set<std::string> notes_;
};

}  // namespace quern::harness::workers
