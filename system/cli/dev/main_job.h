// Runs `quern dev --once FILE`: the product's main job on real input, in which a leader dies half-way.
#pragma once

#include <string>

#include "system/cli/dev/dev_session.h"

namespace quern::cli {

// Checks that the file can be read and has lines.
Result<void> check_main_job_file(const std::string& path);

// Sends every line through 8 producers, and receives and deletes them through 8 consumers. Half-way it kills the
// leader of the queue's group and restarts it a second later. Then it judges the result and prints a summary. Returns
// the exit status: 0 only if nothing was lost or delivered twice and all counters agree.
Result<int> run_main_job(DevSession& session, const std::string& path, bool json);

}  // namespace quern::cli
