#include "harness/audit/link_audit.h"

#include <fmt/format.h>

namespace quern::harness {

LinkAudit::Belief& LinkAudit::belief(NodeId self, NodeId peer) {
    Belief& belief = beliefs_[{self, peer}];
    if (const uint32_t life = cluster_.machine(self).life(); belief.life != life) belief = {.life = life};
    return belief;
}

void LinkAudit::peer_met(NodeId self, NodeId peer, uint64_t process) {
    const uint64_t before = std::exchange(belief(self, peer).process, process);
    if (before == 0 || before == process) return;
    cluster_.found("R20", fmt::format("s{} meets a new process of s{}, and has not noticed that the old one died",
                                      self.value, peer.value));
}

void LinkAudit::peer_died(NodeId self, NodeId peer) {
    // A connection of the dead process may arrive late, and end at once. There is one for each of its two roles.
    constexpr uint32_t reports_per_death = 3;
    Belief& believed = belief(self, peer);
    believed.process = 0;
    if (!cluster_.has_run(peer)) return;
    const sim::Machine& machine = cluster_.machine(peer);
    const uint32_t deaths = machine.life() - (machine.running() ? 1 : 0);
    const bool may_look_dead = cluster_.world().counters().count(sim::FaultKind::refuse) > 0;
    if (++believed.deaths <= reports_per_death * deaths || may_look_dead) return;
    cluster_.found("R20", fmt::format("s{} has taken s{} for dead {} times, but it died {} times", self.value,
                                      peer.value, believed.deaths, deaths));
}

}  // namespace quern::harness
