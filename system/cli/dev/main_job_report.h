// Prints the result of the main job.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "system/cli/job/ledger.h"
#include "system/queue/types.h"

namespace quern::cli {

struct MainJobReport {
    uint64_t lines = 0;
    LedgerTotals totals;
    queue::Counters counters;        // of the queue at the end
    Duration took;                   // time until the last message was deleted
    std::optional<Duration> outage;  // none: all lines were under way before the kill
    NodeId killed;
    std::vector<std::string> complaints;  // empty: all is well
};

// Adds a complaint unless the queue's counters agree with the ledger: sent = deleted = lines, and no live message.
void check_counters(MainJobReport& report);
// Prints the complaints, then one line that begins with "main job: " and says "lost 0" if nothing was lost.
void print_report(const MainJobReport& report, bool json);

}  // namespace quern::cli
