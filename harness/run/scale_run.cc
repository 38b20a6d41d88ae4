#include "harness/run/scale_run.h"

#include <algorithm>
#include <memory>

#include <fmt/format.h>

#include "harness/scenarios/cluster_operator.h"
#include "harness/settle/settling.h"
#include "harness/testbed/disturbance_log.h"
#include "harness/testbed/judging.h"
#include "harness/testbed/world_watch.h"

namespace quern::harness {

namespace {

RunPlan plan_at_scale(const ScaleShape& shape) {
    RunPlan plan = swarm_plan(shape.seed, {.faults = false, .kind = PlanKind::small});
    plan.storage_nodes = shape.nodes;
    plan.founders = scale_founders;
    plan.replication = scale_replication;
    plan.zones = 3;
    plan.data_groups = shape.groups;
    plan.member_changes = shape.nodes - scale_founders;
    plan.replace_after_ms = 5'000;
    plan.segment_kib = 256;  // the simulated disks are in memory
    plan.queues = scale_groups_min;
    plan.clients = 4;
    plan.think_ms = 400;
    return plan;
}

class ScaleRun {
public:
    explicit ScaleRun(const ScaleShape& shape);
    ScaleResult execute(Callback<uint64_t()>& heap);

private:
    static constexpr Duration slice = Duration::milliseconds(100);

    // The phases, in order. Each returns false if the run is over.
    bool come_up();
    bool grow();
    bool settle();
    bool make_idle_queues(std::string_view prefix, uint32_t count);
    void measure(Callback<uint64_t()>& heap);

    bool ask_all(const std::vector<wire::Request>& requests);
    void await_last_move();

    const ScaleShape shape_;
    const RunPlan plan_;
    RunOptions options_;
    TestBed bed_{plan_, options_};
    WorldWatch watch_{bed_, options_};
    FaultInjector faults_{bed_, options_};
    Supervisor supervisor_{bed_, faults_};
    ClientCrew crew_;
    Settling settling_{bed_, faults_, supervisor_, crew_};
    ClusterOperator members_{Script(bed_, faults_, supervisor_, crew_)};
    ScaleResult result_;
};

ScaleRun::ScaleRun(const ScaleShape& shape)
    : shape_(shape),
      plan_(plan_at_scale(shape)),
      crew_(bed_.host(), plan_, bed_.recorder(),
            {bed_.cluster().client_endpoints(), sim::admin_key_id, sim::admin_secret, {}}) {
    // As in a real cluster, the configurations name only a few nodes.
    for (const sim::Machine* machine : bed_.cluster().machines()) {
        bed_.cluster().config_of(*machine).join.resize(scale_founders);
    }
}

ScaleResult ScaleRun::execute(Callback<uint64_t()>& heap) {
    bed_.disturbances().open("membership");
    const bool whole = come_up() && grow() && settle() && make_idle_queues("more", shape_.queues);
    if (whole) judge_history(bed_, faults_.faults());
    if (whole) measure(heap);
    result_.violations = bed_.verdict().violations();
    result_.violation_count = bed_.verdict().count();
    result_.operations = bed_.history().operations.size();
    return std::move(result_);
}

bool ScaleRun::come_up() {
    const sim::SimTime limit = bed_.now() + Duration::seconds(60);
    while (!bed_.cluster().healthy() && bed_.now() < limit) supervisor_.wait(slice);
    if (!bed_.cluster().healthy() || !crew_.create_queues() || !crew_.create_worker() || !members_.prepare()) {
        bed_.found("L1", "the founders did not come up, without any fault");
        return false;
    }
    crew_.add_others();
    return make_idle_queues("idle", shape_.groups - scale_groups_min);
}

// The operator's own patience is made for a few groups.
void ScaleRun::await_last_move() {
    const sim::SimTime began = bed_.now();
    const sim::SimTime limit = began + Duration::seconds(60 + int64_t{2} * (shape_.groups + shape_.nodes));
    CatalogueVersion version;
    while (bed_.now() < began + result_.rested_after + Duration::seconds(15) && bed_.now() < limit) {
        supervisor_.wait(slice);
        const replica::ReplicaHost* leader = bed_.cluster().leader_of(metadata_group);
        if (leader == nullptr || leader->catalogue().placement_version() == version) continue;
        version = leader->catalogue().placement_version();
        result_.rested_after = bed_.now() - began;
    }
}

bool ScaleRun::grow() {
    sim::Cluster& cluster = bed_.cluster();
    faults_.start({});  // there are none, but the judges ask which disks are sound
    crew_.start(options_.written);
    for (const sim::Machine* machine : cluster.storage_machines()) cluster.put_into_service(*machine);
    await_last_move();
    result_.rested = members_.await_targets();
    crew_.stop();
    for (const sim::Machine* machine : cluster.storage_machines()) {
        result_.joined += cluster.host_on(*machine) != nullptr ? 1 : 0;
    }
    return result_.rested;
}

bool ScaleRun::settle() {
    // Otherwise further queues would get further groups.
    if (!members_.set(metadata::Setting::balance, static_cast<int64_t>(metadata::Balance::repair))) {
        bed_.found("L2", "a setting could not be changed, without any fault");
    }
    supervisor_.keep_up(bed_.cluster().machines());
    settling_.await_answers();
    settling_.drain(plan_.queues);
    settling_.converge();
    return bed_.verdict().good();
}

// Asks all at once. Then it rests, so that the balancer's limit for changes of the catalogue is not reached.
bool ScaleRun::ask_all(const std::vector<wire::Request>& requests) {
    std::vector<std::unique_ptr<AwaitedCall>> calls;
    for (const wire::Request& request : requests) {
        calls.push_back(std::make_unique<AwaitedCall>(crew_.first().library(), request));
    }
    supervisor_.wait(slice);
    for (const auto& call : calls) {
        bed_.clock().run_until([&call] { return call->answer().has_value(); }, Duration::seconds(60));
        if (call->answer() && call->answer()->error.code == ErrorCode::ok) continue;
        bed_.found("L2", "an idle queue could not be made, without any fault: " +
                             (call->answer() ? call->answer()->error.to_string() : "no answer"));
        return false;
    }
    return true;
}

bool ScaleRun::make_idle_queues(std::string_view prefix, uint32_t count) {
    constexpr uint32_t at_once = 80;
    for (uint32_t first = 0; first < count; first += at_once) {
        std::vector<wire::Request> requests(std::min(at_once, count - first));
        for (size_t i = 0; i < requests.size(); ++i) {
            requests[i].queue_name = fmt::format("{}-{}", prefix, first + i);
            requests[i].operation = wire::CreateQueueRequest{};
        }
        if (!ask_all(requests)) return false;
    }
    return true;
}

// This ends the storage nodes.
void ScaleRun::measure(Callback<uint64_t()>& heap) {
    sim::Cluster& cluster = bed_.cluster();
    supervisor_.wait(Duration::seconds(20));  // groups begin to hibernate
    const uint64_t events = bed_.world().scheduler().executed();
    result_.idle_for = Duration::seconds(20);
    supervisor_.wait(result_.idle_for);
    result_.idle_events = bed_.world().scheduler().executed() - events;
    const std::vector<NodeId> nodes = cluster.node_ids();
    for (const sim::Machine* machine : cluster.storage_machines()) {
        const replica::ReplicaHost* host = cluster.host_on(*machine);
        if (host == nullptr) return bed_.found("R10", machine->name() + " has stopped, without any fault");
        result_.replicas.push_back(host->groups().size());
        const auto links = std::ranges::count_if(nodes, [host](NodeId peer) { return host->is_ready(peer); });
        result_.links.push_back(static_cast<uint64_t>(links));
    }
    std::ranges::sort(result_.replicas);
    std::ranges::sort(result_.links);
    bed_.auditor().stop();
    const uint64_t before = heap();
    for (sim::Machine* machine : cluster.storage_machines()) machine->kill();
    result_.memory_bytes = before - std::min(before, heap());
}

}  // namespace

ScaleResult run_at_scale(const ScaleShape& shape, Callback<uint64_t()> heap) { return ScaleRun(shape).execute(heap); }

}  // namespace quern::harness
