// A process that runs every n-th seed of a campaign and sends a line of results for each through a pipe. An assertion
// ends the process. The reader of the pipe then knows the seed, and starts another process behind it.
#pragma once

#include <string>

#include "harness/campaign/campaign.h"
#include "harness/campaign/result_text.h"
#include "harness/process/forked_process.h"

namespace quern::harness {

class Worker {
public:
    // Runs the seeds first, first + step, … up to options.last_seed. After `deadline_ns`, by wall_ns(), it starts no
    // seed, and gives up the current one unless that hangs.
    Worker(const CampaignOptions& options, uint64_t first, uint64_t step, int64_t deadline_ns);

    int descriptor() const { return process_ ? process_->descriptor() : -1; }
    // Adds the reports that have come, and starts a new process behind a seed that killed the old one. Returns false
    // once all seeds are done.
    bool read(std::vector<SeedReport>& reports);
    // The seed that the deadline ended; 0: none.
    uint64_t cut_off_seed() const { return cut_off_seed_; }
    // Kills the process if its seed takes longer than allowed. read() reports a seed as failed when it has
    // been killed twice.
    void end_if_late();
    // Kills the process.
    void stop() { process_.reset(); }

private:
    void spawn();
    [[noreturn]] void work();
    void reap(std::vector<SeedReport>& reports);
    void take_lines(std::vector<SeedReport>& reports);

    const CampaignOptions& options_;
    uint64_t next_;  // the seed whose result comes next
    uint64_t step_;
    int64_t deadline_ns_;
    uint64_t cut_off_seed_ = 0;
    std::optional<ForkedProcess> process_;
    int64_t waited_since_ns_ = 0;
    uint64_t late_seed_ = 0;     // the seed for whose lateness the process was killed
    uint64_t retried_seed_ = 0;  // the last seed whose process was killed
    std::string words_;          // the other lines of the process since its last report
};

// Returns the CPU time that this process has used.
int64_t cpu_time_ns();
// Returns the wall clock's time, for rates and limits. Nothing in a run depends on it.
int64_t wall_ns();

}  // namespace quern::harness
