#include "harness/invariants/liveness_rules.h"

#include <fmt/format.h>

namespace quern::harness::liveness_rules {

void sends_go_on(int64_t pause_ns, int64_t bound_ns, int64_t at_ns, Verdict& verdict) {
    if (pause_ns <= bound_ns) return;
    verdict.add("L1",
                fmt::format("sends stood still for {} ms when their leader went away; {} are the most",
                            pause_ns / 1'000'000, bound_ns / 1'000'000),
                at_ns);
}

void disk(const Space& space, int64_t at_ns, Verdict& verdict) {
    if (space.retained_bytes <= 3 * space.live_bytes + space.fixed_bytes) return;
    verdict.add(
        "L7", fmt::format("{} retains {} bytes for {} that live", space.where, space.retained_bytes, space.live_bytes),
        at_ns);
}

void memory(const std::string& where, uint64_t before_bytes, uint64_t after_bytes, int64_t at_ns, Verdict& verdict) {
    if (after_bytes <= before_bytes + before_bytes / 4) return;
    verdict.add("L8",
                fmt::format("{} took {} bytes of memory before the backlog, {} after it was drained", where,
                            before_bytes, after_bytes),
                at_ns);
}

void resumed(int64_t freed_ns, int64_t sent_ns, int64_t within_ns, Verdict& verdict) {
    if (sent_ns <= freed_ns + within_ns) return;
    verdict.add("L9", "sends are refused though the disk has had room for long", freed_ns + within_ns);
}

}  // namespace quern::harness::liveness_rules
