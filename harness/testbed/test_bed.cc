#include "harness/testbed/test_bed.h"

#include <fmt/format.h>

#include "harness/plan/drill.h"
#include "harness/plan/node_limits.h"
#include "harness/testbed/disturbance_log.h"

namespace quern::harness {

namespace {

sim::WorldOptions world_options(const RunPlan& plan) {
    sim::WorldOptions options;
    options.seed = plan.seed;
    options.fabric.link.latency.least = Duration::microseconds(plan.latency_us);
    options.fabric.link.latency.spread = Duration::microseconds(plan.latency_us / 2);
    return options;
}

// Makes tables so small that hostile clients can fill them.
void make_tables_small(sim::ClusterShape& shape) {
    shape.tables.group.sessions.sessions_max = 200;
    shape.tables.group.sessions.bytes_max = 1u << 20;
    shape.tables.polls_max = 200;
    shape.tables.waiters_max = 100;      // a balancer alone can fill them
    shape.tables.connections_max = 100;  // six users share them, and an honest one has up to a dozen
    shape.tables.catalogue.queues_max = 100;
    shape.client_memory_bytes = 16u << 20;
    shape.body_read_bytes = 4u << 20;
    shape.descriptors_max = 256;
}

void let_parts_come_and_go(Tuning& tuning) {
    tuning.part_work_max = std::min<uint64_t>(tuning.part_work_max, 60);
    tuning.part_closing_time = std::min(tuning.part_closing_time, Duration::seconds(1));
    tuning.load_period = std::min(tuning.load_period, Duration::seconds(2));
    tuning.moved_group_rest = std::min(tuning.moved_group_rest, Duration::seconds(30));
}

// The planner closes and removes partitions after each round of load reports.
void remove_partitions_quickly(const RunPlan& plan, Tuning& tuning) {
    tuning.part_closing_time = std::min(tuning.part_closing_time, Duration::milliseconds(500));
    tuning.pings_per_report = std::min<size_t>(tuning.pings_per_report, plan.ping_ms < 500 ? 3 : 1);
}

sim::ClusterShape cluster_shape(const RunPlan& plan, replica::ReplicaObserver& observer) {
    sim::ClusterShape shape;
    shape.storage_nodes = static_cast<uint32_t>(plan.storage_nodes);
    shape.founders = static_cast<uint32_t>(plan.founders);
    shape.founding_ordered = plan.whole_list == 0;
    shape.zones = static_cast<uint32_t>(plan.zones);
    shape.doors = plan.uses_sqs();
    if (plan.proxies != 0) shape.trusted_proxies = {AddressRange::parse(trusted_proxy_range).value()};
    if (plan.proxies == 2) shape.sqs_url = public_sqs_url;
    shape.sqs_region = plan.region();
    if (plan.rising_level != 0) shape.first_level = newest_level - 1;
    shape.announce = plan.announce != 0;
    shape.scrub.interval = Duration::milliseconds(plan.scrub_ms);
    shape.names_askers = plan.names_askers != 0;
    shape.notes_key_uses = plan.notes_key_uses != 0;
    // Drills switch it on when they begin.
    if (plan.member_changes > 0 || plan.hot_queue != 0) shape.balance = metadata::Balance::on;
    shape.balancers = static_cast<uint32_t>(plan.balancers);
    shape.data_groups = static_cast<uint32_t>(plan.data_groups);
    shape.replication = static_cast<uint32_t>(plan.replication);
    shape.election_timeout = Duration::milliseconds(plan.election_ms);
    shape.heartbeat_interval = Duration::milliseconds(plan.heartbeat_ms);
    shape.ping_interval = Duration::milliseconds(plan.ping_ms);
    shape.snapshot_entries = static_cast<size_t>(plan.snapshot_entries);
    shape.segment_bytes = static_cast<uint64_t>(plan.segment_kib) * 1024;
    shape.payload_cache_bytes = static_cast<uint64_t>(plan.payload_cache_kib) * 1024;
    if (plan.small_tables != 0) make_tables_small(shape);
    NodeLimits limits{.tables = shape.tables,
                      .resources = {shape.message_memory_bytes, shape.client_memory_bytes, shape.body_read_bytes,
                                    shape.descriptors_max}};
    set_limits(plan.limits, limits);
    shape.message_memory_bytes = limits.resources.message_memory_bytes;
    shape.client_memory_bytes = limits.resources.client_memory_bytes;
    shape.body_read_bytes = limits.resources.body_read_bytes;
    shape.descriptors_max = limits.resources.descriptors_max;
    shape.tuning = limits.tuning;
    if (plan.founders > 0) {  // no run lasts as long as these
        shape.tuning.leader_rest = std::min(shape.tuning.leader_rest, Duration::seconds(5));
        shape.tuning.load_period = std::min(shape.tuning.load_period, Duration::seconds(10));
    }
    if (plan.hot_queue != 0) let_parts_come_and_go(shape.tuning);
    if (plan.partitions != 0) remove_partitions_quickly(plan, shape.tuning);
    if (plan.drill == static_cast<int64_t>(Drill::hard_moves)) {  // a copy is many windows long, as a real one is
        shape.tuning.bodies_per_chunk = 4;
        shape.tuning.chunks_at_once = std::min<size_t>(shape.tuning.chunks_at_once, 4);
    }
    shape.tables = limits.tables;
    if (plan.sessions_max > 0) shape.tables.group.sessions.sessions_max = static_cast<size_t>(plan.sessions_max);
    shape.disk.sync.least = Duration::microseconds(plan.sync_us);
    shape.disk.quota_bytes = static_cast<uint64_t>(plan.disk_mib) << 20;
    shape.observer = &observer;
    return shape;
}

}  // namespace

TestBed::TestBed(const RunPlan& plan, RunOptions& options)
    : plan_(plan),
      world_(world_options(plan)),
      clock_(world_, verdict_, options),
      host_(world_, clock_, plan.seed, plan.proxies),
      recorder_(host_),
      auditor_(world_, verdict_, static_cast<uint64_t>(plan.deep_per_million)),
      cluster_(world_, cluster_shape(plan, auditor_)),
      disturbances_(std::make_unique<DisturbanceLog>(*this)) {
    auditor_.watch(cluster_);
}

TestBed::~TestBed() { auditor_.stop(); }

void TestBed::tell(std::string_view what, const std::string& text) {
    if (recorder_.telling()) recorder_.tell("run", what, text);
}

void TestBed::found(const char* invariant, std::string text) {
    tell(invariant, text);
    verdict_.add(invariant, std::move(text), world_.now().ns);
}

void TestBed::late(const char* invariant, const std::string& text) {
    if (!clock_.time_left()) return;
    ++tallies_["recoveries.late"];
    tell("late", fmt::format("{} {}", invariant, text));
}

bool TestBed::expect(bool holds, const char* invariant, std::string otherwise) {
    if (!holds && clock_.time_left()) found(invariant, std::move(otherwise));
    return holds;
}

void give_links_a_rate(TestBed& bed, const std::vector<sim::Machine*>& machines, uint64_t bytes_per_second) {
    sim::Fabric& fabric = bed.world().fabric();
    for (const sim::Machine* from : machines) {
        for (const sim::Machine* to : machines) {
            if (from == to) continue;
            sim::LinkOptions options = fabric.link_options(from->index(), to->index());
            options.bytes_per_second = bytes_per_second;
            fabric.set_link(from->index(), to->index(), options);
        }
    }
}

}  // namespace quern::harness
