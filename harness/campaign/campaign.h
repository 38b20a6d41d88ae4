// Runs many seeds: deals them out to processes and merges the results in the order of seeds. So the outcome depends
// neither on the number of processes nor on the number of machines (campaign_file.h).
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "harness/campaign/result_text.h"
#include "harness/run/runner.h"
#include "system/base/checksum.h"

namespace quern::harness {

struct CampaignOptions {
    uint64_t first_seed = 1;
    uint64_t last_seed = 1;
    uint32_t jobs = 1;
    bool faults = true;
    PlanKind kind = PlanKind::swarm;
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
    int64_t time_limit_s = 0;             // no seed begins later than this; 0: no limit
    std::string program = "quern-sim";    // these two are only for the commands that replay failures
    std::string bug{};
    bool stop_at_first = false;  // ends with the first seed that fails, in the order of seeds
};

struct CampaignResult {
    uint64_t seeds = 0;     // how many ran
    uint64_t verified = 0;  // how many of them ran twice
    uint64_t violations = 0;
    std::vector<uint64_t> failed_seeds;
    std::vector<std::string> failures;  // a few lines about each of the first ones
    std::string first_invariant;        // what the first of failed_seeds violated; empty: nothing
    std::string first_text;             // what was found then
    int64_t simulated_ns = 0;
    int64_t cpu_ns = 0;
    int64_t wall_ns = 0;
    uint64_t events = 0;
    RollingHash trace_hash;
    RunResult total;  // the sums of all counts

    bool good() const { return failed_seeds.empty() && seeds > 0; }
    std::string to_json() const;
    // Returns the result as text for a terminal.
    std::string to_text() const;
};

// Returns the seed's plan, bent by the weights and aims of the options.
RunPlan plan_of_seed(const CampaignOptions& options, uint64_t seed);

// Returns how many seeds the shard has.
uint64_t seeds_of_shard(const CampaignOptions& options);

// Runs the campaign. `each` is called with each seed's report, in the order of seeds.
CampaignResult run_campaign(const CampaignOptions& options, Callback<void(const SeedReport&)> each = {});

// Adds a run's report to the result. Reports must come in the order of seeds, since the trace hash depends on it.
void add_report(CampaignResult& result, const SeedReport& report, const CampaignOptions& options);

// Returns the command that shows the story of a seed.
std::string replay_command(uint64_t seed, bool faults = true, PlanKind kind = PlanKind::swarm,
                           std::string_view program = "quern-sim");

}  // namespace quern::harness
