// Makes the runs of a hunt for drawn bugs, each in a process of its own. Their plans are those of `quern-sim run`.
#pragma once

#include "harness/campaign/campaign.h"
#include "harness/drawn/drawn_hunt.h"

namespace quern::harness {

// Runs `campaign.jobs` at a time. A run that takes ten times its usual CPU time and five seconds more has failed as
// "time-out", and one that takes 3 GiB as "memory".
std::vector<DrawnOutcome> run_with_drawn_bugs(const CampaignOptions& campaign, const std::vector<DrawnRun>& runs);

}  // namespace quern::harness
