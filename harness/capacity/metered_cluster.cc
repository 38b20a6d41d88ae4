#include "harness/capacity/metered_cluster.h"
#include "system/replica/group/group_replica.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>

namespace quern::harness::capacity {

namespace {

sim::WorldOptions metered_world(const MeteredCluster::Options& options) {
    sim::WorldOptions world{.seed = options.seed};
    world.fabric.link.latency.tail_per_million = 0;
    if (options.through != 0) world.fabric.link.latency = world.fabric.loopback;
    return world;
}

sim::ClusterShape metered_shape(const Costs& costs, const MeteredCluster::Options& options, WorkMeter& meter) {
    const node::Config usual;
    sim::ClusterShape shape;
    shape.storage_nodes = options.machines;
    shape.founders = MeteredCluster::founders;
    shape.balancers = 0;
    shape.data_groups = options.groups;
    shape.balance = options.through == 0 ? metadata::Balance::on : metadata::Balance::repair;
    shape.announce = usual.announce;
    shape.names_askers = usual.names_askers;
    shape.election_timeout = usual.election_timeout;
    shape.snapshot_entries = usual.snapshot_entries;
    shape.segment_bytes = usual.storage.segment_bytes;
    shape.payload_cache_bytes = usual.storage.payload_cache_bytes;
    shape.disk.sync = {costs.disk_sync / 2, costs.disk_sync / 2, 0, {}};
    for (sim::LatencyShape* other : {&shape.disk.read, &shape.disk.write, &shape.disk.names}) {
        other->tail_per_million = 0;
    }
    shape.observer = &meter;
    if (options.quick_planner) {
        shape.tuning.leader_rest = Duration::seconds(1);
        shape.tuning.pings_per_report = 1;
    }
    return shape;
}

}  // namespace

MeteredCluster::MeteredCluster(const Costs& costs, const Options& options)
    : options_(options),
      world_(metered_world(options)),
      cluster_(world_, metered_shape(costs, options, meter_)),
      clients_(world_.add_machine({.name = "clients"})),
      administrator_(clients_.env(), client_options()) {
    meter_.observe(cluster_);
    const auto new_core = [this] { cores_.push_back(std::make_unique<sim::Core>(world_.scheduler())); };
    for (const sim::Machine* machine : cluster_.storage_machines()) {
        cluster_.config_of(*machine).join.resize(founders);
        if (options.through == 0 || cores_.empty()) new_core();
        cores_.back()->add(machine->owner(), costs.prices);
    }
    if (options.through == 0) return;
    new_core();
    cores_.back()->add(clients_.owner(), costs.prices);
}

client::Options MeteredCluster::client_options() const {
    client::Options options;
    options.endpoints = cluster_.client_endpoints();
    options.endpoints.resize(nodes_);
    if (options_.through != 0) options.endpoints = {options.endpoints.at(options_.through - 1)};
    options.key_id = sim::admin_key_id;
    options.secret = sim::admin_secret;
    return options;
}

Result<wire::Response> MeteredCluster::ask(wire::Request request) {
    auto response = std::make_shared<std::optional<Result<wire::Response>>>();
    administrator_.call(std::move(request), [response](Result<wire::Response> came) { *response = std::move(came); });
    world_.run_until([&] { return response->has_value(); }, Duration::seconds(60));
    Result<wire::Response> result = response->value_or(fail(ErrorCode::timed_out, "no response"));
    if (result && result->error.code != ErrorCode::ok) return fail(result->error);
    return result;
}

const metadata::Catalogue& MeteredCluster::catalogue() {
    const metadata::Catalogue* newest = nullptr;
    for (const sim::Machine* machine : cluster_.storage_machines()) {
        const replica::ReplicaHost* host = cluster_.host_on(*machine);
        if (host == nullptr) continue;
        if (newest == nullptr || host->catalogue().version() > newest->version()) newest = &host->catalogue();
    }
    QUERN_ASSERT(newest != nullptr);
    return *newest;
}

bool MeteredCluster::groups_move() {
    return std::ranges::any_of(catalogue().groups(), [](const metadata::GroupRecord& group) {
        return !group.target.empty() || !group.leaving.empty();
    });
}

NodeId MeteredCluster::node_id(uint32_t index) {
    const replica::ReplicaHost* host = cluster_.host_on(*cluster_.storage_machines().at(index));
    return host != nullptr ? host->self() : NodeId{};
}

void MeteredCluster::grow_to(uint32_t nodes) {
    for (; nodes_ < nodes; ++nodes_) cluster_.put_into_service(*cluster_.storage_machines().at(nodes_));
}

std::vector<NodeUse> MeteredCluster::use() {
    std::vector<NodeUse> nodes;
    for (uint32_t i = 0; i < nodes_; ++i) {
        const sim::Machine& machine = *cluster_.storage_machines()[i];
        const sim::Cpu& cpu = *world_.scheduler().cpu(machine.owner());
        nodes.push_back({cpu.busy(), cpu.counts()});
        const replica::ReplicaHost* host = cluster_.host_on(machine);
        if (host == nullptr) continue;
        for (const auto& [id, group] : host->groups()) {
            if (id == metadata_group || !group->started()) continue;
            ++nodes.back().replicas;
            nodes.back().leaders += group->status().leader_ready ? 1 : 0;
        }
    }
    return nodes;
}

// The planner is done when neither the catalogue nor any leader has changed for longer than it waits between steps.
Result<void> MeteredCluster::settle() {
    const sim::ClusterShape& shape = cluster_.shape();
    const Duration quiet =
        shape.tuning.leader_rest + shape.ping_interval * (2 * static_cast<int64_t>(shape.tuning.pings_per_report) + 1);
    const sim::SimTime limit = world_.now() + Duration::seconds(900);
    sim::SimTime changed = world_.now();
    std::pair<CatalogueVersion, std::vector<const replica::ReplicaHost*>> seen;
    while (world_.now() < changed + quiet) {
        if (world_.now() > limit) return fail(ErrorCode::timed_out, "the planner did not finish within 15 minutes");
        world_.run_for(Duration::milliseconds(250));
        decltype(seen) present{catalogue().version(), {}};
        for (const GroupId group : cluster_.groups()) present.second.push_back(cluster_.leader_of(group));
        if (present != seen || groups_move() || !cluster_.healthy()) changed = world_.now();
        seen = std::move(present);
    }
    return {};
}

// As bench/scaling/calibrate.sh does with the real nodes.
Result<void> MeteredCluster::place_leaders() {
    for (uint32_t group = 1; group <= options_.groups; ++group) {
        wire::Request request;
        request.operation = wire::TransferLeaderRequest{GroupId(group), NodeId((group - 1) % founders + 1)};
        if (Result<wire::Response> response = ask(std::move(request)); !response) return fail(response.error());
    }
    return {};
}

Result<std::vector<metadata::QueueRecord>> MeteredCluster::start(uint32_t nodes, uint32_t queues, uint32_t partitions) {
    if (!cluster_.wait_healthy(Duration::seconds(60))) return fail(ErrorCode::timed_out, "the cluster did not start");
    if (Result<void> placed = options_.through != 0 ? place_leaders() : Result<void>{}; !placed) {
        return fail(placed.error());
    }
    std::vector<metadata::QueueRecord> records;
    for (uint32_t i = 0; i < queues; ++i) {
        // As in `quern bench`, no lease expires, so a message that is received twice is an error.
        wire::CreateQueueRequest create;
        create.attributes.visibility_ms = int64_t{12} * 3600 * 1000;
        create.attributes.leased_messages_max = 1'000'000'000;
        create.attributes.partitions = partitions;
        if (partitions > 1)
            create.policies = metadata::QueuePolicies{.min_partitions = static_cast<uint8_t>(partitions)};
        wire::Request request;
        request.queue_name = fmt::format("queue-{}", i);
        request.operation = std::move(create);
        const Result<wire::Response> response = ask(std::move(request));
        if (!response) return fail(response.error());
        records.push_back(std::get<wire::QueueResponse>(response->body).record);
    }
    grow_to(nodes);
    if (Result<void> settled = settle(); !settled) return fail(settled.error());
    for (metadata::QueueRecord& record : records) {
        record = *catalogue().find_queue(record.id);
        if (partitions > 1 && record.parts.all.size() != partitions) {
            return fail(ErrorCode::timed_out,
                        fmt::format("the queue got {} of {} partitions", record.parts.all.size(), partitions));
        }
    }
    return records;
}

std::vector<NodeUse> use_since(const std::vector<NodeUse>& earlier, std::vector<NodeUse> later) {
    QUERN_ASSERT(earlier.size() == later.size());
    for (size_t i = 0; i < later.size(); ++i) {
        later[i].busy = later[i].busy - earlier[i].busy;
        for (size_t work = 0; work < later[i].counts.size(); ++work) later[i].counts[work] -= earlier[i].counts[work];
    }
    return later;
}

}  // namespace quern::harness::capacity
