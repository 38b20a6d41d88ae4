#include "harness/gateway/cluster/simulated_cluster.h"

#include <fmt/format.h>

#include <algorithm>

#include "harness/plan/roles.h"
#include "harness/testbed/awaited_call.h"
#include "harness/testbed/world_watch.h"
#include "sim/faults/fault_run.h"

namespace quern::harness::gateway {

namespace {

constexpr GroupId queue_group{1};
constexpr Duration cluster_patience = Duration::seconds(60);
constexpr size_t injected_faults_max = 1000;

// Skipping time executes every heartbeat, so they are rarer than in production.
RunPlan cluster_plan(uint64_t seed) {
    RunPlan plan;
    plan.seed = seed;
    plan.balancers = 0;
    plan.data_groups = 1;
    plan.sqs_json = 1;
    plan.heartbeat_ms = 400;
    plan.election_ms = 2000;
    plan.deep_per_million = 200;
    return plan;
}

bool is_outage(const sim::Fault& fault) {
    using enum sim::FaultKind;
    constexpr std::array kinds{clog,       partition,   partition_one_way, slow_link,     refuse,    reset,
                               half_open,  short_reads, short_writes,      back_pressure, disk_full, disk_slow,
                               disk_stuck, kill,        power_loss,        pause,         group_cut};
    return std::ranges::count(kinds, fault.kind) > 0 && fault.parameter("rot_newest_bytes", 0) == 0 &&
           fault.parameter("lost_sectors", 0) == 0;
}

std::vector<std::string> machine_names(const std::vector<sim::Machine*>& machines) {
    std::vector<std::string> names;
    names.reserve(machines.size());
    for (const sim::Machine* machine : machines) names.push_back(machine->name());
    return names;
}

}  // namespace

struct SimulatedCluster::Parts {
    explicit Parts(uint64_t seed) : plan(cluster_plan(seed)) {
        bed.auditor().excuse_disks([](NodeId) { return false; });
        faults.make_room(injected_faults_max);
        faults.place_by([this](sim::Fault& fault) { place(fault); });
    }

    // A leader that is paused or cut off does not know that it was replaced, so the term decides.
    const sim::Machine* leader(GroupId group) {
        const sim::Machine* best = nullptr;
        Term term;
        for (const sim::Machine* machine : bed.cluster().storage_machines()) {
            const replica::ReplicaHost* host = bed.cluster().host_on(*machine);
            if (host == nullptr) continue;
            const auto found = host->groups().find(group);
            if (found == host->groups().end() || !found->second->started()) continue;
            const raft::Status& status = found->second->status();
            if (status.term > term) best = nullptr;
            term = std::max(term, status.term);
            if (status.leader_ready && status.term == term) best = machine;
        }
        return best;
    }

    const queue::GroupState* queue_state() {
        const sim::Machine* machine = leader(queue_group);
        return machine == nullptr ? nullptr : &bed.cluster().host_on(*machine)->data(queue_group)->state();
    }

    const metadata::Catalogue* newest_catalogue() {
        const metadata::Catalogue* newest = nullptr;
        for (const sim::Machine* machine : bed.cluster().storage_machines()) {
            const replica::ReplicaHost* host = bed.cluster().host_on(*machine);
            if (host != nullptr && (newest == nullptr || host->catalogue().version() > newest->version())) {
                newest = &host->catalogue();
            }
        }
        return newest;
    }

    void place(sim::Fault& fault) {
        Roles roles{nodes, nodes, clients, nodes};
        roles.clients.push_back(client_machine.name());
        const sim::Machine* first = leader(GroupId(static_cast<uint32_t>(fault.parameter("group", 0))));
        if (first != nullptr) std::swap(roles.replicas.front(), *std::ranges::find(roles.replicas, first->name()));
        place_roles(fault, roles, plan.seed);
    }

    bool await_health() {
        const auto healthy = [this] { return bed.cluster().healthy() && bed.cluster().connected(); };
        return bed.clock().run_until(healthy, cluster_patience);
    }

    const RunPlan plan;
    RunOptions options;
    TestBed bed{plan, options};
    WorldWatch watch{bed, options};
    sim::Machine& client_machine = bed.host().machine(1);
    const std::vector<std::string> nodes = machine_names(bed.cluster().storage_machines());
    std::vector<std::string> clients;
    const sim::Atlas atlas{plan.seed, nodes, 1, sim::AtlasScope::machines};
    sim::FaultRun faults{bed.world(), atlas, {}};
    std::unique_ptr<client::Client> client;
    uint64_t sent = 0;
};

SimulatedCluster::SimulatedCluster(uint64_t seed) : parts_(std::make_unique<Parts>(seed)) {}

SimulatedCluster::~SimulatedCluster() = default;

Result<std::unique_ptr<SimulatedCluster>> SimulatedCluster::start(uint64_t seed) {
    std::unique_ptr<SimulatedCluster> cluster(new SimulatedCluster(seed));
    Parts& parts = *cluster->parts_;
    if (!parts.await_health()) return fail(ErrorCode::unavailable, "the simulated cluster did not start");
    parts.faults.start();
    parts.client = std::make_unique<client::Client>(cluster->client_env(), cluster->client_options());
    return cluster;
}

sim::World& SimulatedCluster::world() { return parts_->bed.world(); }

Env& SimulatedCluster::client_env() { return parts_->client_machine.env(); }

client::Options SimulatedCluster::client_options() const {
    return {parts_->bed.cluster().client_endpoints(), sim::admin_key_id, sim::admin_secret};
}

std::vector<Endpoint> SimulatedCluster::sqs_endpoints() const {
    std::vector<Endpoint> endpoints;
    for (const sim::Machine* machine : parts_->bed.cluster().storage_machines()) {
        if (machine->running() && !machine->paused()) endpoints.push_back({machine->name(), sim::sqs_port});
    }
    return endpoints;
}

ClusterId SimulatedCluster::id() const {
    sim::Cluster& cluster = parts_->bed.cluster();
    return cluster.config_of(*cluster.storage_machines().front()).cluster;
}

bool SimulatedCluster::run_until(Callback<bool()> done, Duration within) {
    return world().run_until(std::move(done), within);
}

void SimulatedCluster::run_for(Duration length) { world().run_for(length); }

Result<wire::Response> SimulatedCluster::call(wire::Request request) {
    AwaitedCall call(*parts_->client, std::move(request));
    run_until([&call] { return call.answer().has_value(); }, cluster_patience);
    std::optional<wire::Response>& response = call.answer();
    if (!response) return fail(ErrorCode::timed_out, "the simulated cluster did not respond");
    if (response->error.code != ErrorCode::ok) return fail(std::move(response->error));
    return std::move(*response);
}

Result<queue::MessageId> SimulatedCluster::send(const std::string& queue, const std::string& body,
                                                const std::string& group) {
    const std::string unique = fmt::format("input-{}", ++parts_->sent);
    queue::Label label{.group = group};
    if (metadata::is_fifo_name(queue)) {
        label.deduplication = unique;
        if (group.empty()) label.group = "default";
    }
    const auto result = std::make_shared<std::optional<Result<queue::MessageId>>>();
    parts_->client->send(queue, client::OutgoingMessage::of(body, label),
                         [result](Result<queue::MessageId> id) { *result = std::move(id); });
    run_until([&result] { return result->has_value(); }, cluster_patience);
    return result->value_or(fail(ErrorCode::timed_out, "the simulated cluster did not respond"));
}

Result<void> SimulatedCluster::publish(const std::string& topic, const std::string& body, const std::string& group) {
    return send(metadata::topic_mark + topic, body, group).map([](queue::MessageId) {});
}

void SimulatedCluster::await_deliveries(Duration within) {
    const auto is_blocked = [](const PendingDeliveries& pending) { return !pending.obstacle.empty(); };
    run_until(
        [this, is_blocked] {
            const auto pending = pending_deliveries();
            return pending && std::ranges::all_of(*pending, is_blocked);
        },
        within);
}

std::optional<std::vector<QueueState>> SimulatedCluster::queues() {
    const queue::GroupState* state = parts_->queue_state();
    if (state == nullptr) return std::nullopt;
    std::vector<QueueState> all;
    for (const metadata::QueueRecord* record :
         parts_->newest_catalogue()->list_queues(metadata::default_account, "", "", SIZE_MAX)) {
        if (record->is_topic()) continue;
        QueueState& queue = all.emplace_back(
            QueueState{record->name.name, record->id, record->attributes, record->policies->dead_letter_queue});
        if (!state->has_queue(record->id)) continue;
        const queue::Counters counters = state->counters(record->id);
        queue.messages = counters.live();
        queue.in_flight = counters.leased;
        queue.receivable = state->has_ready(record->id);
    }
    return all;
}

std::optional<std::vector<PendingDeliveries>> SimulatedCluster::pending_deliveries() {
    const queue::GroupState* state = parts_->queue_state();
    if (state == nullptr) return std::nullopt;
    std::vector<PendingDeliveries> all;
    for (const metadata::QueueRecord* topic :
         parts_->newest_catalogue()->list_queues(metadata::default_account, {metadata::topic_mark}, "", SIZE_MAX)) {
        if (!state->has_queue(topic->id)) continue;
        for (const queue::BacklogStatus& backlog : state->transfers(topic->id).backlogs) {
            const metadata::Subscription* subscription = topic->find_subscription(backlog.subscription);
            PendingDeliveries& pending = all.emplace_back(
                PendingDeliveries{std::string(metadata::without_topic_mark(topic->name.name)),
                                  subscription == nullptr ? "" : subscription->queue.name, backlog.messages});
            if (backlog.obstacle != ErrorCode::ok) pending.obstacle = error_name(backlog.obstacle);
            if ((topic->attributes.paused & receives_paused) != 0) pending.obstacle = "paused";
        }
    }
    return all;
}

std::optional<bool> SimulatedCluster::contains(queue::MessageId message) {
    const queue::GroupState* state = parts_->queue_state();
    if (state == nullptr) return std::nullopt;
    if (!state->has_queue(message.queue)) return false;
    const auto found = state->peek(message.queue, message.seq, 1);
    return !found.empty() && found.front().message.seq == message.seq;
}

bool SimulatedCluster::inject(sim::Fault fault, const std::vector<std::string>& clients) {
    const size_t injected = parts_->faults.plan().faults.size();
    if (!is_outage(fault) || injected == injected_faults_max) return false;
    fault.id = static_cast<uint32_t>(injected + 1);
    fault.parameters.try_emplace("group", queue_group.value);
    parts_->clients = clients;
    return parts_->faults.add(std::move(fault), Duration::zero());
}

void SimulatedCluster::heal() { parts_->faults.heal_all(); }

void SimulatedCluster::recover() {
    heal();
    if (!parts_->await_health()) parts_->bed.found("L1", "the cluster did not recover after the faults had ended");
}

std::string SimulatedCluster::violation() {
    const sim::Cluster& cluster = parts_->bed.cluster();
    const std::vector<Violation>& violations = parts_->bed.verdict().violations();
    if (!violations.empty()) return violations.front().invariant + ": " + violations.front().text;
    for (const auto* stops : {&cluster.fatal_stops(), &cluster.start_failures()}) {
        if (stops->empty()) continue;
        return fmt::format("R10: {} stopped although its disk is good: {}", stops->front().machine,
                           stops->front().error.to_string());
    }
    return {};
}

}  // namespace quern::harness::gateway
