// Runs many seeds: deals them out to processes and merges the results in the order of seeds. So the outcome depends
// neither on the number of processes nor on the number of machines (campaign_file.h).
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "harness/campaign/result_text.h"
#include "harness/plan/switches.h"
#include "harness/run/runner.h"
#include "system/base/checksum.h"

namespace quern::harness {

struct CampaignOptions {
    uint64_t first_seed = 1;
    uint64_t last_seed = 1;
    uint32_t jobs = 1;
    bool faults = true;
    PlanKind kind = PlanKind::swarm;
    // A plan that every seed runs, instead of one that it generates; and the file that it came from.
    std::optional<RunPlan> plan{};
    std::string plan_file{};
    // The part to run, counted from 0, of `shards` equal parts: the seeds first_seed + shard + k * shards.
    uint64_t shard = 0;
    uint64_t shards = 1;
    // Aims the seeds of each epoch at the situations that faults have met least until then. An epoch's seeds follow
    // from the order of seeds alone, not from the number of processes.
    bool steer = false;
    uint64_t epoch_seeds = 256;
    std::vector<CoverageCell> cells{};    // each seed is aimed at a few of these (cells_of_seed)
    SwarmWeights weights{};               // each seed's plan is drawn with these
    uint32_t hostile = hostile_per_cent;  // of a hundred seeds, so many have hostile clients
    uint32_t verify_per_cent = 5;         // so many seeds, keyed by the seed, run twice and must have equal hashes
    int64_t seed_limit_s = 300;           // by the wall clock; a seed that takes longer has failed
    bool progress = false;                // rewrites a line on stderr
    int64_t time_limit_s = 0;             // seeds that make progress are cut off then; 0: no limit
    std::string program = "quern-sim";    // these three are only for the commands that replay failures
    std::string program_path{};           // how to start the program if its name alone does not
    std::string bug{};
    bool stop_at_first = false;  // ends with the first seed that makes it fail, in the order of seeds
};

struct SeedFailure {
    uint64_t seed = 0;
    int64_t cpu_ns = 0;
    Violation violation;    // the first
    std::string arguments;  // that select this run for `replay`, `shrink` and the like
    std::string replay;     // the whole command
    std::string text;       // a few lines: the guarantee, the violations and the command
};

// The text of the violation of a seed whose two runs differ.
constexpr std::string_view not_deterministic = "the same seed gave another run the second time";

struct ShrunkFailure {
    std::string plan;  // empty: none was found
    std::string file;  // where it was saved
    std::string text;  // for a terminal; empty: nobody tried
};

constexpr size_t failures_shown_max = 20;
constexpr size_t sqs_action_count = 23;

struct CampaignResult {
    uint64_t seeds = 0;     // how many ran
    uint64_t verified = 0;  // how many of them ran twice
    uint64_t violations = 0;
    std::vector<uint64_t> failed_seeds;
    std::vector<SeedFailure> failed;                   // the first thousand
    std::vector<std::pair<uint64_t, int64_t>> passed;  // the first ten thousand, with their CPU time
    std::vector<uint64_t> cut_off;                     // seeds that the time limit ended
    uint64_t not_started = 0;                          // because of the time limit
    std::string first_invariant;                       // what the first of failed_seeds violated; empty: nothing
    std::string first_text;                            // what was found then
    int64_t simulated_ns = 0;
    int64_t cpu_ns = 0;
    int64_t wall_ns = 0;
    uint64_t events = 0;
    RollingHash trace_hash;
    RunResult total;  // the sums of all counts
    PairCoverage pairs;
    // Rated calls that were slow or failed, of which each seed counts only a few; and the seeds with most of them.
    uint64_t slow_calls = 0;
    std::vector<std::pair<uint64_t, uint64_t>> slowest;  // calls and seed
    std::vector<uint64_t> late_seeds;                    // in which a recovery took unusually long
    std::vector<uint64_t> retried_seeds;                 // whose process was killed, and which ran again
    RunPlan first_failed_plan;                           // only run_campaign() sets it
    bool is_default = false;                             // the seeds are consecutive, and generate their usual plans
    std::string plan_file;                               // empty: the seeds generated their plans

    // The caller adds these.
    ShrunkFailure shrunk;      // of the first failure
    std::string canary;        // what it showed; empty: nothing
    std::string void_because;  // why the campaign does not count; empty: it does

    bool has_failed() const { return !failed_seeds.empty() || !why_it_is_too_slow().empty(); }
    std::string why_it_is_too_slow() const;
    bool good() const { return !has_failed() && why_it_is_void().empty(); }
    std::string why_it_is_void() const;
    uint64_t tally(const std::string& name) const;
    // Returns the SQS actions that never succeeded.
    std::vector<std::string> missing_sqs_actions() const;

    std::string to_json() const;
    std::string to_junit() const;
    // The parts of the text for a terminal: the first failures, every counter, and about ten lines with the verdict.
    std::string failures_text(size_t most) const;
    std::string details_text() const;
    std::string summary_text() const;
    std::string to_text() const { return failures_text(failures_shown_max) + details_text() + summary_text(); }
};

// Returns the seed's plan, bent by the weights and aims of the options.
RunPlan plan_of_seed(const CampaignOptions& options, uint64_t seed);

// Returns how many seeds the shard has.
uint64_t seeds_of_shard(const CampaignOptions& options);

// Runs the campaign. `each` is called with each seed's report, in the order of seeds.
CampaignResult run_campaign(const CampaignOptions& options, Callback<void(const SeedReport&)> each = {});

// Adds a run's report to the result. Reports must come in the order of seeds, since the trace hash depends on it.
void add_report(CampaignResult& result, const SeedReport& report, const CampaignOptions& options);

// Returns the arguments that select the run of a seed, such as "7 --shape small".
std::string seed_arguments(uint64_t seed, const CampaignOptions& options);
// Quotes the text for a shell, if it needs that.
std::string shell_word(const std::string& text);

// Returns the command that shows the story of a seed.
std::string replay_command(uint64_t seed, bool faults = true, PlanKind kind = PlanKind::swarm,
                           std::string_view program = "quern-sim");

}  // namespace quern::harness
