#include "harness/scenarios/calm_watch.h"

#include <algorithm>

#include <fmt/format.h>

#include "harness/scenarios/tours.h"
#include "harness/testbed/judging.h"

namespace quern::harness {

namespace {

// Entries go on being applied while a snapshot is written. A backup puts snapshots off.
bool lacks_snapshot(const replica::ReplicaHost& host, uint64_t snapshot_entries) {
    return std::ranges::any_of(host.groups(), [&](const auto& group) {
        const LogIndex snapshot = host.node_storage()->log_of(group.first).snapshot_index;
        return !group.second->body_hold().holds() &&
               group.second->status().applied > snapshot.plus(2 * snapshot_entries + 300);
    });
}

}  // namespace

bool CalmWatch::applies(TestBed& bed) {
    return has_usual_limits(bed.plan()) && bed.plan().sessions_max == 0 &&
           bed.cluster().shape().balance != metadata::Balance::on;
}

CalmWatch::CalmWatch(TestBed& bed) : bed_(bed) {
    for (const sim::Machine* machine : bed.cluster().machines()) {
        warnings_.push_back(machine->log().warnings());
        for (uint32_t from = 0; from < bed.world().machine_count(); ++from) {
            connects_[{from, machine->index()}] = bed.world().fabric().streams_made(from, machine->index());
        }
    }
    bed.auditor().messages().watch_for_trouble();
}

void CalmWatch::judge() {
    const auto found = [this](const std::string& what) { bed_.found("L19", "before any fault " + what); };
    if (const std::string& trouble = bed_.auditor().messages().trouble(); !trouble.empty()) found(trouble);
    const std::vector<sim::Machine*> machines = bed_.cluster().machines();
    for (size_t i = 0; i < machines.size(); ++i) {
        const sim::SimLog& log = machines[i]->log();
        if (log.warnings() > warnings_[i]) found(machines[i]->name() + " warned: " + log.last_warning());
        const replica::ReplicaHost* host = bed_.cluster().host_on(*machines[i]);
        if (host != nullptr && lacks_snapshot(*host, bed_.cluster().shape().snapshot_entries)) {
            found(machines[i]->name() + " has not taken a snapshot that was due long ago");
        }
    }
    // Tours and other accounts log in again and again, and SQS clients hang up at will.
    // All others need one connection for each role.
    const std::string tourist = fmt::format("c{}", Tours::client_number);
    sim::World& world = bed_.world();
    for (uint32_t from = 0; from < world.machine_count(); ++from) {
        const std::string& name = world.machine(from).name();
        if (name == tourist || name == fmt::format("c{}", client_numbers::accounts) ||
            (from >= machines.size() && bed_.cluster().shape().doors))
            continue;
        const uint64_t roles = from < machines.size() && bed_.plan().balancers == 0 ? 2 : 1;
        for (const sim::Machine* to : machines) {
            const uint64_t made = world.fabric().streams_made(from, to->index());
            if (made <= std::max(roles, connects_[{from, to->index()}])) continue;
            found(fmt::format("{} connected {} times to {}", name, made, to->name()));
        }
    }
}

}  // namespace quern::harness
