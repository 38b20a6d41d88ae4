#include "harness/scenarios/cluster_operator.h"

#include <algorithm>

#include <fmt/format.h>

#include "harness/plan/concerns.h"
#include "harness/testbed/footprint.h"
#include "system/replica/host/membership/membership.h"

namespace quern::harness {

namespace {

using metadata::NodeStateKind;
using metadata::Setting;

constexpr Duration operator_call_timeout = Duration::seconds(3);

// Returns the most voters of group 0 that survive the loss of any zone, or `most` if no number from `least` on does.
// They are dealt to the zones in turns, so after `round` rounds no zone has more than that.
int64_t voters_for_zones(const std::vector<metadata::NodeRecord>& nodes, int64_t most, int64_t least) {
    std::map<std::string, int64_t> in_zone;
    for (const metadata::NodeRecord& node : nodes) in_zone[node.zone] += node.state == NodeStateKind::active;
    int64_t best = most;
    int64_t dealt = 0;
    for (int64_t round = 1; round <= most; ++round) {
        for (const auto& [zone, active] : in_zone) {
            if (active >= round && ++dealt > 2 * round && dealt >= least && dealt <= most) best = dealt;
        }
    }
    return best;
}

wire::Request setting(Setting which, int64_t value) {
    wire::Request request;
    request.operation = wire::SetClusterRequest{{which, value}};
    return request;
}

wire::Request state_change(NodeId node, NodeStateKind state, bool gone = false) {
    wire::Request request;
    request.operation = wire::SetNodeStateRequest{{node, state, gone}};
    return request;
}

}  // namespace

bool ClusterOperator::prepare() { return set(Setting::replace_after_ms, bed_.plan().replace_after_ms); }

bool ClusterOperator::set(Setting which, int64_t value) {
    return administrator_.ask(setting(which, value)).has_value();
}

void ClusterOperator::begin_setting(Setting which, int64_t value) {
    calls_.push_back(std::make_unique<AwaitedCall>(crew_.first().library(), setting(which, value)));
}

void ClusterOperator::start(Duration within) {
    for (uint64_t number = 0; number < static_cast<uint64_t>(bed_.plan().member_changes); ++number) {
        const uint64_t at =
            bounded(draw(bed_.plan().seed, Concern::members, number, 0), static_cast<uint64_t>(within.ns));
        after(Duration::nanoseconds(static_cast<int64_t>(at)), number, [this, number] { change(number); });
    }
}

void ClusterOperator::begin_change() {
    const MembershipAudit& audit = bed_.auditor().members();
    const auto has_begun = [&audit, before = audit.swaps()] { return audit.swaps() > before; };
    for (uint64_t more = 0; more < 8 && !has_begun() && bed_.clock().time_left(); ++more) {
        change(static_cast<uint64_t>(bed_.plan().member_changes) + more);
        supervisor_.run_until(has_begun, Duration::milliseconds(500));
    }
    // The change takes two rounds of replication, and the heal may fall anywhere in them.
    const auto rounds_us = static_cast<uint64_t>(2 * (2 * bed_.plan().latency_us + bed_.plan().sync_us));
    supervisor_.wait(Duration::microseconds(
        static_cast<int64_t>(bounded(draw(bed_.plan().seed, Concern::core, 0, 3), rounds_us + 1))));
}

// Goes by what any running node believes, which may be old.
NodeId ClusterOperator::draw_node(uint64_t random, bool active) {
    std::vector<NodeId> nodes;
    for (const sim::Machine* machine : bed_.cluster().storage_machines()) {
        const replica::ReplicaHost* host = bed_.cluster().host_on(*machine);
        if (host == nullptr) continue;
        for (const auto& [id, node] : host->view().nodes()) {
            if (node.state != NodeStateKind::removed && (node.state == NodeStateKind::active) == active)
                nodes.push_back(id);
        }
    }
    return nodes.empty() ? NodeId(1) : nodes[bounded(random, nodes.size())];
}

void ClusterOperator::change(uint64_t number) {
    const uint64_t random = draw(bed_.plan().seed, Concern::members, number, 2);
    const uint64_t lot = bounded(draw(bed_.plan().seed, Concern::members, number, 1), 16);
    const std::vector<sim::Machine*>& storage = bed_.cluster().storage_machines();
    const auto spare =
        std::find_if(storage.begin() + bed_.plan().founders, storage.end(), [this](const sim::Machine* machine) {
            return !bed_.cluster().in_service(*machine) && machine->disk().platter().paths().empty();
        });
    if (lot < 6 && spare != storage.end()) {
        bed_.tell("operator", "starts " + (*spare)->name());
        return bed_.cluster().put_into_service(**spare);
    }
    const int64_t voters = bed_.plan().replication + static_cast<int64_t>(random % 3);
    wire::Request request = lot == 15   ? setting(Setting::replication, voters)
                            : lot == 14 ? setting(Setting::metadata_replicas, voters)
                            : lot == 13
                                ? state_change(draw_node(random, false), NodeStateKind::removed, random % 2 == 0)
                            : lot % 2 ? state_change(draw_node(random, false), NodeStateKind::active)
                                      : state_change(draw_node(random, true), NodeStateKind::draining);
    if (const auto* set = std::get_if<wire::SetNodeStateRequest>(&request.operation)) {
        bed_.tell("operator",
                  fmt::format("node {} is to be {}", set->change.node.value, state_name(set->change.state)));
    } else {
        bed_.tell("operator", fmt::format("{} is to be {}", lot == 15 ? "replication" : "metadata_replicas", voters));
    }
    calls_.push_back(std::make_unique<AwaitedCall>(crew_.first().library(), std::move(request),
                                                   client::CallOptions{operator_call_timeout}));
}

bool ClusterOperator::set_state(NodeId node, NodeStateKind state) {
    return administrator_.ask(state_change(node, state)).has_value();
}

const metadata::Catalogue* ClusterOperator::catalogue() {
    const replica::ReplicaHost* leader = bed_.cluster().leader_of(metadata_group);
    return leader == nullptr ? nullptr : &leader->catalogue();
}

bool ClusterOperator::runs(const metadata::NodeRecord& node) {
    const sim::Machine* machine = bed_.cluster().machine_of(node.id);
    const replica::ReplicaHost* host = machine == nullptr ? nullptr : bed_.cluster().host_on(*machine);
    return host != nullptr && host->self() == node.id;
}

// True if so few nodes have memory for the group's messages that it cannot get its voters, and the planner says so.
bool ClusterOperator::waits_for_room(const metadata::GroupRecord& group, int64_t voters) {
    const replica::ReplicaHost* leader = bed_.cluster().leader_of(group.id);
    if (group.id == metadata_group || leader == nullptr) return false;
    // A target with a node that is not active any more has to be changed, which takes room as a new one does.
    const auto is_active = [this](NodeId node) { return catalogue()->find_node(node)->state == NodeStateKind::active; };
    if (!group.target.empty() && std::ranges::all_of(group.target, is_active)) return false;
    const uint64_t messages = leader->data(group.id)->state().messages();
    const auto has_room = [&](const metadata::NodeRecord& node) {
        if (node.state != NodeStateKind::active || !runs(node)) return false;
        return metadata::has(group.replicas, node.id) ||
               !is_memory_crowded(bed_.cluster(), *bed_.cluster().machine_of(node.id), messages);
    };
    if (messages == 0 || std::ranges::count_if(catalogue()->nodes(), has_room) >= voters) return false;
    wire::GroupStatusAnswer status;
    bed_.cluster().leader_of(metadata_group)->membership().describe(status);
    return std::ranges::any_of(status.moves.waits, [&](const std::string& wait) {
        return wait.starts_with(fmt::format("group {} has to move", group.id.value)) &&
               wait.find("has no room") != std::string::npos;
    });
}

// Says what is wrong with where the group is; empty if nothing, or if there are too few nodes to mend it.
std::string ClusterOperator::misplaced(const metadata::GroupRecord& group) {
    const metadata::Catalogue& now = *catalogue();
    const std::vector<metadata::NodeRecord> nodes = now.nodes();
    const auto is_active = [&](NodeId node) { return now.find_node(node)->state == NodeStateKind::active; };
    const auto active = std::ranges::count_if(nodes, [&](const auto& node) { return is_active(node.id); });
    const auto fit = std::ranges::count_if(nodes, [&](const auto& node) { return is_active(node.id) && runs(node); });
    int64_t voters = now.settings().replication;
    if (group.id == metadata_group) {
        const int64_t least = voters;
        const int64_t most = std::min<int64_t>(now.settings().metadata_replicas, std::max(least, active));
        voters = voters_for_zones(nodes, most, least);
        // The group keeps more voters for as long as fewer of them could not spare each zone.
        std::vector<metadata::NodeRecord> held;
        for (const NodeId node : group.replicas) held.push_back(*now.find_node(node));
        if (voters_for_zones(held, most, least) != voters) voters = std::clamp(std::ssize(held), voters, most);
    }
    for (const NodeId node : group.leaving) {
        if (runs(*now.find_node(node))) return fmt::format("is not erased on node {}", node.value);
    }
    if (fit < voters || group.has_ended()) return {};
    if (excuses_room_ && waits_for_room(group, voters)) {
        waited_for_room_ = true;
        return {};
    }
    if (!group.target.empty()) return "has not reached its target";
    if (std::ssize(group.replicas) != voters)
        return fmt::format("has {} voters, not {}", group.replicas.size(), voters);
    if (!std::ranges::all_of(group.replicas, is_active)) return "is on a node that is not active";
    const replica::ReplicaHost* leader = bed_.cluster().leader_of(group.id);
    if (leader == nullptr) return "has no leader";
    const raft::Configuration& members = leader->groups().at(group.id)->configuration();
    return members == raft::Configuration{group.replicas, {}, {}} ? "" : "has other members than its record says";
}

// Says what keeps the cluster from being as it should; empty if nothing does.
std::string ClusterOperator::unfinished() {
    if (catalogue() == nullptr) return "group 0 has no leader";
    for (const sim::Machine* machine : bed_.cluster().storage_machines()) {
        if (!bed_.cluster().in_service(*machine)) continue;
        const replica::ReplicaHost* host = bed_.cluster().host_on(*machine);
        if (host == nullptr && faults_.damaged(*machine) && bed_.cluster().fails_to_start(*machine)) continue;
        const metadata::NodeRecord* node = host == nullptr ? nullptr : catalogue()->find_node(host->self());
        if (node == nullptr) return machine->name() + " has not joined";
        if (node->state == NodeStateKind::removed) return machine->name() + " was removed, and goes on running";
        if (node->state == NodeStateKind::lost) return machine->name() + " runs, and counts as lost";
    }
    for (const metadata::GroupRecord& group : catalogue()->groups()) {
        const std::string wrong = misplaced(group);
        if (!wrong.empty()) return fmt::format("group {} {}", group.id.value, wrong);
    }
    return {};
}

Duration ClusterOperator::silence_until_lost() const {
    return std::max(Duration::milliseconds(bed_.plan().replace_after_ms), bed_.cluster().shape().ping_interval * 6);
}

void ClusterOperator::check_receivers() {
    if (catalogue() == nullptr) return;
    std::map<NodeId, size_t> receives;
    for (const metadata::GroupRecord& group : catalogue()->groups()) {
        if (group.id == metadata_group) continue;
        for (const NodeId node : group.target) receives[node] += metadata::has(group.replicas, node) ? 0 : 1;
    }
    for (const auto& [node, groups] : receives) {
        if (groups <= bed_.cluster().shape().tuning.groups_received_at_once) continue;
        bed_.found("L30", fmt::format("node {} receives {} groups at once", node.value, groups));
    }
}

bool ClusterOperator::await_targets() {
    // A planner that has just taken office waits for three pings, and a node that has died may be lost only now.
    const Duration rest = bed_.cluster().shape().ping_interval * 8 + silence_until_lost();
    const sim::SimTime limit = bed_.now() + liveness_bound + rest;
    const sim::SimTime usual = bed_.now() + Duration::seconds(120) + rest;
    sim::SimTime changed = bed_.now();
    CatalogueVersion version;
    std::string left;
    while (bed_.now() < changed + rest && bed_.clock().time_left()) {
        if (bed_.now() > limit) {
            bed_.found(left.empty() ? "L30" : "L29",
                       left.empty() ? "the planner does not come to rest" : "long after the last change " + left);
            return false;
        }
        supervisor_.wait(Duration::milliseconds(200));
        check_receivers();
        left = unfinished();
        if (!left.empty() || std::exchange(version, catalogue()->placement_version()) != version) changed = bed_.now();
    }
    if (bed_.now() > usual) bed_.late("L29", "groups still change their members");
    return bed_.clock().time_left();
}

void ClusterOperator::check_empty(const sim::Machine& machine) {
    for (const char* folder : {"bodies", "snapshots"}) {
        const std::vector<std::string> files = machine.disk().platter().list(folder);
        if (!files.empty())
            bed_.found("L29", fmt::format("{} is drained, but still has {}/{}", machine.name(), folder, files.front()));
    }
}

// Until the queues are drained, a group may wait for a node that has memory for its messages.
void ClusterOperator::check(Stage stage) {
    if (stage == Stage::stopped && bed_.plan().bare_quorum == 2) begin_change();
    excuses_room_ = stage == Stage::serving;
    if (excuses_room_ || (stage == Stage::stable && waited_for_room_)) settle();
}

void ClusterOperator::settle() {
    const auto answered = [](const auto& call) { return call->answer().has_value(); };
    supervisor_.run_until([&] { return std::ranges::all_of(calls_, answered); }, operator_call_timeout * 2);
    calls_.clear();
    if (!await_targets()) return;
    const std::vector<metadata::GroupRecord> groups = catalogue()->groups();
    bool removed = false;
    for (const metadata::NodeRecord& node : catalogue()->nodes()) {
        const auto holds = [&](const metadata::GroupRecord& group) { return metadata::has(group.held, node.id); };
        if (node.state != NodeStateKind::draining || std::ranges::any_of(groups, holds) || !runs(node)) continue;
        check_empty(*bed_.cluster().machine_of(node.id));
        removed = true;
        if (set_state(node.id, NodeStateKind::removed) || !bed_.clock().time_left()) continue;
        bed_.found("L29", fmt::format("node {} is drained, but cannot be removed", node.id.value));
    }
    if (removed) await_targets();
}

}  // namespace quern::harness
