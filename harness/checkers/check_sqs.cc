#include "harness/checkers/check_sqs.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>

namespace quern::harness {

void check_sqs(const History& history, const CheckOptions& options, Verdict& verdict) {
    // A message that a retry withheld may have been gone. If it is delivered later, it was not.
    std::map<queue::MessageId, const Operation*> withheld;
    for (const Operation& op : history.operations) {
        if (!op.sqs.violation.empty()) {
            verdict.add(op.sqs.forgery_accepted ? "Q19" : "Q31",
                        fmt::format("{}: {}: {}", op.sqs.action, op.sqs.violation, to_string(op)), op.returned_ns);
        }
        // Wrong clocks can end a lease early.
        const bool was_asked = std::ranges::count(op.sqs.skipped, op.sqs.withheld.queue) == 0;
        if (op.sqs.withheld.seq && was_asked && options.started_wall_ms_at(op.returned_ns) != 0)
            withheld[op.sqs.withheld] = &op;
        for (size_t i = 0; i < op.seen.size() && !withheld.empty(); ++i) {
            const auto found = withheld.find({op.at.queue, op.seen[i].seq});
            if (found == withheld.end() || op.invoked_ns < found->second->returned_ns) continue;
            verdict.add("Q10",
                        fmt::format("a retried receive did not return message {} of its lost response: {}; later {}",
                                    op.seen[i].seq.value, to_string(*found->second), to_string(op)),
                        op.returned_ns);
            withheld.erase(found);
        }
    }
}

}  // namespace quern::harness
