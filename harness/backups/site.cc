#include "harness/backups/site.h"

#include "harness/audit/turn_steps.h"
#include "sim/faults/plan_generate.h"

namespace quern::harness {

namespace {

sim::ClusterShape shape_of_new_cluster(TestBed& bed, Prng& prng) {
    bed.auditor().stop();
    for (uint32_t i = 0; i < bed.world().machine_count(); ++i) bed.world().machine(i).pause();
    const uint32_t several = bed.plan().storage_nodes == 3 ? 4 : 3;
    sim::ClusterShape shape{.storage_nodes = prng.chance(1, 3) ? 1 : several, .balancers = prng.chance(1, 4) ? 1u : 0u};
    shape.name_prefix = "r";
    shape.sqs_region = bed.plan().region();
    shape.data_groups = static_cast<uint32_t>(prng.between(1, 3));
    shape.snapshot_entries = prng.between(10, 100);
    shape.segment_bytes = 256u << 10;
    shape.observer = &bed.auditor();  // which only marks the ends of turns now (H3)
    return shape;
}

std::vector<std::string> host_names(const std::vector<sim::Machine*>& machines) {
    std::vector<std::string> names;
    names.reserve(machines.size());
    for (const sim::Machine* machine : machines) names.push_back(machine->name());
    return names;
}

}  // namespace

RestoreSite::RestoreSite(TestBed& bed, Prng& prng)
    : bed_(bed),
      prng_(prng),
      cluster_(bed.world(), shape_of_new_cluster(bed, prng)),
      atlas_(prng.next(), host_names(cluster_.storage_machines()), cluster_.storage_machines().size() > 1 ? 1 : 0,
             sim::AtlasScope::machines),
      deadline_(bed.now() + Duration::seconds(300)),
      calls_(connect(sim::admin_key_id, sim::admin_secret)) {
    run_until([this] { return calls_.interrupted() || cluster_.healthy(); }, Duration::seconds(60));
}

backup::Calls RestoreSite::connect(const std::string& key_id, const std::string& secret, uint64_t waits_max) {
    Env& env = bed_.world().add_machine({.name = "rc" + std::to_string(clients_.size() + 1)}).env();
    clients_.push_back(
        std::make_unique<client::Client>(env, client::Options{cluster_.client_endpoints(), key_id, secret}));
    const auto waits = std::make_shared<uint64_t>(0);
    const auto wait = [this, waits](Callback<bool()> done, Duration within) {
        run_until(std::move(done), within);
        ++*waits;
    };
    return {*clients_.back(), wait, [this, waits, waits_max] {
                return *waits >= waits_max || bed_.now() > deadline_ || !bed_.clock().time_left();
            }};
}

void RestoreSite::run_until(Callback<bool()> done, Duration within) {
    turn_steps = 0;  // the operator's work is no turn of a node
    // `backup send` waits for the response to a write even when it is interrupted.
    if (!bed_.clock().time_left()) return void(bed_.world().run_until(std::move(done), within));
    bed_.clock().run_until(std::move(done), within);
    if (bed_.now() < next_restart_) return;
    next_restart_ = bed_.now() + Duration::seconds(1);
    const auto restart = [this](const auto& stops, size_t& seen) {
        for (const size_t count = stops.size(); seen < count; ++seen) {
            sim::Machine& machine = *bed_.world().find(stops[seen].machine);
            if (cluster_.node_on(machine) != nullptr) continue;
            machine.kill();
            machine.start();
        }
    };
    restart(cluster_.fatal_stops(), stops_seen_);
    restart(cluster_.start_failures(), failures_seen_);
}

Result<void> RestoreSite::eventually(const std::function<Result<void>()>& attempt) {
    const sim::SimTime start = bed_.now();
    for (;; calls_.wait(Duration::milliseconds(100) + Duration{(bed_.now() - start).ns / 4})) {
        Result<void> done = attempt();
        if (done || calls_.interrupted() || bed_.now() > start + Duration::seconds(120)) return done;
    }
}

Result<std::vector<wire::PeekResponse::Message>> RestoreSite::peek_all(const std::string& queue) {
    for (std::vector<wire::PeekResponse::Message> all;;) {
        const MessageSeq from = all.empty() ? MessageSeq(1) : all.back().message.seq.next();
        const auto page = request_to<wire::PeekResponse>(calls_, queue, wire::PeekRequest{from, 1000});
        if (!page) return fail(page.error());
        if (page->messages.empty()) return all;
        all.insert(all.end(), page->messages.begin(), page->messages.end());
    }
}

void RestoreSite::strike(Duration length) {
    if (!has_faults()) return;
    sim::PlanShape shape{{}, length, {"superblock", "wal", "snapshots", "bodies"}};
    for (const std::string& name : host_names(cluster_.machines())) shape.hosts.push_back({name, "", name[1] == 's'});
    sim::PlanKnobs knobs{.quiet_per_cent = 15, .faults_max = 6, .lasts_max = length};
    using enum sim::FaultKind;
    // The first two need an operator, and the last two could stop cluster time for long.
    for (const auto kind : {disk_lost, disks_swapped, group_cut, clock_jump, clock_freeze}) knobs.forbid(kind);
    faults_ =
        std::make_unique<sim::FaultRun>(bed_.world(), atlas_, sim::generate_plan(prng_.next(), shape, knobs, atlas_));
    faults_->start();
    bed_.world().fault_points().set(FaultPoint::answer_lost, prng_.chance(2, 3) ? 200'000 : 0);
    calls_.wait(Duration{static_cast<int64_t>(prng_.below(static_cast<uint64_t>(length.ns / 2)))});
}

void RestoreSite::heal() {
    bed_.world().fault_points().silence();
    if (faults_) std::exchange(faults_, nullptr)->heal_core(cluster_.machines());
}

}  // namespace quern::harness
