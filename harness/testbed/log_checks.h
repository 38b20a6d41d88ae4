// Compares the history of a simulated run with the committed logs, as the reference models followed them.
#pragma once

#include <vector>

#include "harness/history/check_options.h"
#include "harness/history/history_index.h"
#include "harness/testbed/test_bed.h"

namespace quern::harness {

void check_against_logs(TestBed& bed, const HistoryIndex& index, const CheckOptions& options,
                        const std::vector<sim::Fault>& faults);

}  // namespace quern::harness
