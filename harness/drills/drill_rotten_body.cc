// Drill 11 judges a receive that meets damage. In other runs a message that is held back comes again after its lease,
// when the damage has long been repaired.
#include <algorithm>

#include <fmt/format.h>

#include "harness/drills/group_drills.h"
#include "harness/plan/concerns.h"
#include "harness/testbed/rot.h"
#include "system/base/checksum.h"

namespace quern::harness {

namespace {

// Sends more than the node's caches hold. The log may be cut meanwhile; then the older bodies move into files of their
// own.
void push_out_of_caches(const GroupDrill& drill) {
    constexpr uint32_t body_bytes = 32 * 1024;
    const sim::ClusterShape& shape = drill.bed.cluster().shape();
    const uint64_t cache_bytes = shape.payload_cache_bytes != 0 ? shape.payload_cache_bytes : 4 * shape.segment_bytes;
    PlannedOperation send;
    send.queue = drill.ground.calm();
    send.bodies.assign(4, {body_bytes, 3'000});
    const uint64_t more = draw(drill.bed.plan().seed, Concern::drill, 0, 7) % 2 == 0
                              ? 0
                              : 8 * std::min<uint64_t>(shape.segment_bytes, 256 << 10);
    for (uint64_t bytes = 0; bytes <= cache_bytes + more; bytes += 4 * body_bytes) drill.ground.ask(send);
}

}  // namespace

bool drill_rotten_body(const GroupDrill& drill) {
    PlannedOperation send;
    send.queue = drill.ground.calm();
    send.bodies.assign(3, {1'000, 0});
    const uint32_t ordinal = drill.ground.ask(send);
    if (ordinal == 0) return false;
    push_out_of_caches(drill);
    drill.supervisor.wait(Duration::milliseconds(500));
    sim::Machine& leader = *drill.voters[0];
    if (!drill.status(&leader).leader_ready) return false;
    const Buffer content = drill.client.content(ordinal, 1, 1'000);
    if (rot_copies(leader, content.text().substr(0, 64)) == 0) return false;

    // The queue begins with the message that every group drill sends, and these three.
    PlannedOperation receive = DrillGround::receive(drill.ground.calm(), 1'000);
    receive.messages_max = 4;
    receive.wait_ms = 0;
    const size_t before = drill.bed.history().operations.size();
    drill.ground.ask(receive);
    if (!drill.bed.clock().time_left()) return false;
    const Operation& first = drill.bed.history().operations.at(before);
    const auto is_it = [hash = hash64(content.span())](const SeenMessage& seen) { return seen.hash == hash; };
    if (first.ok() && std::ranges::none_of(first.seen, is_it)) {
        drill.bed.found("L21", fmt::format("a body has rotted on {} alone, and a receive lacks it: {}", leader.name(),
                                           to_string(first)));
    }
    return first.ok();
}

}  // namespace quern::harness
