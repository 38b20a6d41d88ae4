#include "harness/drills/group_drills.h"

namespace quern::harness {

void GroupDrill::cut(const sim::Machine& one, const sim::Machine& other, bool cut) const {
    sim::Fabric& fabric = bed.world().fabric();
    for (const auto& [from, to] : {std::pair{one.index(), other.index()}, std::pair{other.index(), one.index()}}) {
        cut ? fabric.block(from, to) : fabric.unblock(from, to);
    }
}

void GroupDrill::cut_off(const sim::Machine& machine, bool cut) const {
    for (uint32_t other = 0; other < bed.world().machine_count(); ++other) {
        if (other != machine.index()) this->cut(machine, bed.world().machine(other), cut);
    }
}

void GroupDrill::add_latency(const sim::Machine& one, const sim::Machine& other, Duration more) const {
    sim::Fabric& fabric = bed.world().fabric();
    for (const auto& [from, to] : {std::pair{one.index(), other.index()}, std::pair{other.index(), one.index()}}) {
        sim::LinkOptions options = fabric.link_options(from, to);
        options.latency.least = options.latency.least + more;
        fabric.set_link(from, to, options);
    }
}

void GroupDrill::restart(sim::Machine& voter) const {
    bed.clock().run_until([&] { return !voter.disk().write_pending(); }, Duration::seconds(1));
    const bool at_rest = !voter.disk().write_pending();
    voter.kill();
    voter.start();
    const auto torn_tails = [&] { return voter.env().metrics.counter("wal_torn_tails_total").value; };
    const uint64_t before = torn_tails();
    const auto runs = [&] { return status(&voter).last != LogIndex{}; };
    if (!ground.expect("R18", voter.name() + " runs again", Duration::seconds(5), runs) || !at_rest) return;
    if (torn_tails() > before || status(&voter).recovering) {
        bed.found("R18", voter.name() + " finds damage on a disk that has none");
    }
}

uint64_t GroupDrill::sum_of(uint64_t balancer::Stats::*figure) const {
    uint64_t sum = 0;
    for (const sim::Machine* machine : bed.cluster().machines()) {
        node::Node* node = bed.cluster().node_on(*machine);
        if (node != nullptr && node->balancer() != nullptr) sum += node->balancer()->stats().*figure;
    }
    return sum;
}

}  // namespace quern::harness
