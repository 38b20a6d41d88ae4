#include "harness/backups/salvage_check.h"

#include <algorithm>
#include <deque>

#include "harness/backups/backup_location.h"
#include "harness/model/group_judge.h"
#include "harness/testbed/footprint.h"
#include "system/disk/salvage/salvage.h"

namespace quern::harness {

namespace {

// Salvage also takes uncommitted entries, which the model does not know.
bool has_applied_its_log(TestBed& bed, GroupId group) {
    raft::Status newest;
    for (const sim::Machine* machine : bed.cluster().storage_machines()) {
        const replica::ReplicaHost* host = bed.cluster().host_on(*machine);
        if (host == nullptr || !host->groups().contains(group) || !host->groups().at(group)->started()) continue;
        const raft::Status own = host->groups().at(group)->status();
        if (std::pair(own.term, own.leader_ready) > std::pair(newest.term, newest.leader_ready)) newest = own;
    }
    return newest.leader_ready && newest.applied == newest.last;
}

// It runs in a world of its own, so that no time passes for the cluster.
Result<backup::Manifest> salvage_disks(TestBed& bed, backup::Store& store, disk::Report& report) {
    sim::World workshop(sim::WorldOptions{});
    const auto run_until = [&workshop](Callback<bool()> done) { workshop.run_until(std::move(done), liveness_bound); };
    std::deque<disk::NodeFiles> files;
    std::vector<disk::NodeFiles*> directories;
    for (sim::Machine* machine : bed.cluster().storage_machines()) {
        if (machine->disk().platter().list("wal").empty()) continue;
        sim::Machine& reader = workshop.add_machine({.name = machine->name()});
        reader.disk().swap_platter(machine->disk());
        directories.push_back(&files.emplace_back(reader.name(), reader.env(), reader.env().disk, run_until));
    }
    Result<backup::Manifest> salvaged = disk::salvage(directories, store, report);
    for (const disk::NodeFiles& one : files)
        workshop.find(one.name())->disk().swap_platter(bed.world().find(one.name())->disk());
    return salvaged;
}

}  // namespace

void check_salvage(TestBed& bed, const FaultInjector& faults, Supervisor& supervisor, BackupPoints& points) {
    sim::Cluster& cluster = bed.cluster();
    const auto is_quiet = [&] {
        return std::ranges::all_of(cluster.groups(), [&](GroupId group) { return has_applied_its_log(bed, group); }) &&
               newest_catalogue(cluster)->deleting_queues().empty();
    };
    if (!supervisor.await(is_quiet, Duration::seconds(1))) return;
    BackupLocation location(bed.plan().seed, BackupLocation::Use::salvage);
    backup::Store& store = location.store();
    disk::Report report([&bed](const std::string& line) { bed.tell("salvage", line); });
    const auto check = [&]() -> Result<void> {
        if (const auto salvaged = salvage_disks(bed, store, report); !salvaged) return fail(salvaged.error());
        const Result<backup::Contents> contents = backup::Contents::open(store, {});
        if (!contents) return fail(contents.error());
        if (Result<void> secret = location.check_secrecy(); !secret) return secret;
        ++bed.tallies()[report.is_complete() ? "salvages.complete" : "salvages.incomplete"];
        if (report.is_complete()) return points.check_present(*contents, *newest_catalogue(cluster));
        if (std::ranges::all_of(cluster.storage_machines(), [&](const auto* one) { return faults.is_sound(*one); }))
            return fail(ErrorCode::corrupt, "the report names a loss, though all disks are intact");
        return {};
    };
    if (const Result<void> good = check(); !good) bed.found("Q34", "in a salvage, " + good.error().detail);
}

}  // namespace quern::harness
