#include "harness/backups/site.h"

#include <fmt/format.h>

#include "sim/faults/plan_generate.h"

namespace quern::harness {

BackupSite::BackupSite(uint64_t seed, const sim::ClusterShape& shape)
    : world_({.seed = seed}), cluster_(world_, shape), timer_(world_.add_machine({.name = "operator"}).env().timers) {
    restart_stopped();
}

client::Client& BackupSite::add_client(const std::string& key, const std::string& secret) {
    Env& env = world_.add_machine({.name = fmt::format("c{}", clients_.size() + 1)}).env();
    client::Options options{cluster_.client_endpoints(), key, secret};
    options.request_timeout = Duration::seconds(10);
    return *clients_.emplace_back(std::make_unique<client::Client>(env, std::move(options)));
}

backup::Calls BackupSite::calls_of(client::Client& client) {
    return {client, [this](Callback<bool()> done, Duration within) { world_.run_until(std::move(done), within); }};
}

void BackupSite::strike(Duration length) {
    sim::PlanShape shape{{}, length, {"superblock", "wal", "snapshots", "bodies"}};
    std::vector<std::string> storage;
    for (const sim::Machine* machine : cluster_.storage_machines()) storage.push_back(machine->name());
    for (const sim::Machine* machine : cluster_.machines())
        shape.hosts.push_back({machine->name(), "", std::ranges::count(storage, machine->name()) > 0});
    sim::PlanKnobs knobs{.quiet_per_cent = 15, .faults_max = 20, .lasts_max = Duration::seconds(3)};
    for (const auto kind : {sim::FaultKind::disk_lost, sim::FaultKind::disks_swapped, sim::FaultKind::group_cut})
        knobs.forbid(kind);
    const uint32_t replicas = std::min(cluster_.shape().replication, cluster_.shape().storage_nodes);
    atlas_ = std::make_unique<sim::Atlas>(world_.seed(), storage, (replicas - 1) / 2, sim::AtlasScope::machines);
    sim::FaultPlan plan = sim::generate_plan(world_.seed(), shape, knobs, *atlas_);
    // Time is promised only while a majority of clocks is right. In seeds 530 and 858 the only clock jumped ahead and back,
    // and tokens were refused until it had caught up with the catalogue's time.
    if (storage.size() == 1)
        std::erase_if(plan.faults, [](const sim::Fault& fault) { return fault.kind == sim::FaultKind::clock_jump; });
    for (sim::Fault& fault : plan.faults) fault.at.ns += world_.now().ns;
    if (!plan.faults.empty()) world_.fault_points().activate();
    for (const sim::Fault& fault : plan.faults) {
        if (!sim::rots(fault) && (fault.kind < sim::FaultKind::bit_rot || fault.kind >= sim::FaultKind::disk_full))
            continue;
        for (const std::string& machine : storage) {
            if (atlas_->permits_machine(machine)) bad_disks_.insert(machine);
        }
    }
    faults_ = std::make_unique<sim::FaultRun>(world_, *atlas_, std::move(plan));
    faults_->start();
}

void BackupSite::heal() {
    world_.fault_points().silence();
    faults_->heal_all();
}

bool BackupSite::keeps_time() const {
    using enum sim::FaultKind;
    return faults_ == nullptr || std::ranges::none_of(faults_->plan().faults, [](const sim::Fault& fault) {
               return std::ranges::count(
                          std::array{clock_jump, clock_drift, clock_freeze, clog, slow_link, pause, back_pressure},
                          fault.kind) > 0;
           });
}

bool BackupSite::fills_disks() const {
    return faults_ != nullptr &&
           std::ranges::count(faults_->plan().faults, sim::FaultKind::disk_full, &sim::Fault::kind) > 0;
}

bool BackupSite::lacks_a_disk() const {
    if (cluster_.start_failures().empty()) return false;
    const auto& last = cluster_.start_failures().back();
    return last.error.code == ErrorCode::corrupt && bad_disks_.contains(last.machine);
}

void BackupSite::restart_stopped() {
    const auto restart = [this](const auto& stops, size_t& seen) {
        for (const size_t count = stops.size(); seen < count; ++seen) {
            sim::Machine& machine = *world_.find(stops[seen].machine);
            if (cluster_.node_on(machine) != nullptr) continue;
            if (machine.running()) machine.kill();
            machine.start();
        }
    };
    restart(cluster_.fatal_stops(), stops_seen_);
    restart(cluster_.start_failures(), failures_seen_);
    timer_.start(world_.find("operator")->env().clock.now() + Duration::seconds(1), [this] { restart_stopped(); });
}

}  // namespace quern::harness
