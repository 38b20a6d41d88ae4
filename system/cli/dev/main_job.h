// Runs `quern dev --once FILE`: the product's main job on real input, in which a leader dies half-way.
#pragma once

#include <string>

#include "system/cli/dev/dev_session.h"
#include "system/cli/queue/line_file.h"

namespace quern::cli {

struct MainJobInput {
    LineFile file;  // at its first line
    uint64_t lines = 0;
};

// Reads the whole file, and checks that it has lines and that all of them can be sent. Input that can be read only
// once, such as a pipe, is copied to a temporary file.
Result<MainJobInput> open_main_job_input(const std::string& path);

// Sends every line through 8 producers, and receives and deletes them through 8 consumers. Half-way it kills the
// leader of the queue's group and restarts it a second later. Then it judges the result and prints a summary. Returns
// the exit status: 0 only if nothing was lost or delivered twice and all counters agree.
Result<int> run_main_job(DevSession& session, MainJobInput& input, bool json);

}  // namespace quern::cli
