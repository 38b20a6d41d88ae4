#include "harness/audit/audited_cluster.h"
#include "system/balancer/balancer.h"
#include "system/replica/service/queue_service.h"

namespace quern::harness {

AuditedCluster::AuditedCluster(sim::World& world, Verdict& verdict)
    : world_(world),
      verdict_(verdict),
      rules_([this](const char* invariant, std::string text) { found(invariant, std::move(text)); }),
      decisions_([this](const char* invariant, std::string text) { found(invariant, std::move(text)); }) {}

void AuditedCluster::watch(sim::Cluster& cluster) {
    cluster_ = &cluster;
    for (const sim::Machine* machine : cluster.storage_machines()) {
        disks_.push_back(std::make_unique<DurableLog>(*machine));
    }
}

const balancer::Balancer* AuditedCluster::balancer(uint64_t n) const {
    const std::vector<sim::Machine*> machines = cluster_->machines();
    node::Node* node = cluster_->node_on(*machines[n % machines.size()]);
    return node != nullptr ? node->balancer() : nullptr;
}

replica::ReplicaHost* AuditedCluster::host(NodeId node) const {
    const sim::Machine* machine = cluster_->machine_of(node);
    replica::ReplicaHost* host = machine == nullptr ? nullptr : cluster_->host_on(*machine);
    return host != nullptr && host->self() == node ? host : nullptr;
}

const raft::Raft* AuditedCluster::core(NodeId node, GroupId group) const {
    const replica::ReplicaHost* on = host(node);
    if (on == nullptr) return nullptr;
    const auto found = on->groups().find(group);
    if (found == on->groups().end() || !found->second->started()) return nullptr;
    return &found->second->core();
}

const replica::QueueService* AuditedCluster::data(NodeId node, GroupId group) const {
    const replica::ReplicaHost* on = host(node);
    return on != nullptr ? on->data(group) : nullptr;
}

const metadata::QueueRecord* AuditedCluster::queue_record(QueueId queue) const {
    for (const sim::Machine* machine : cluster_->storage_machines()) {
        const replica::ReplicaHost* on = cluster_->host_on(*machine);
        const auto* record = on != nullptr ? on->catalogue().find_queue(queue) : nullptr;
        if (record != nullptr) return record;
    }
    return nullptr;
}

ClusterTime AuditedCluster::created(QueueId queue) const {
    const metadata::QueueRecord* record = queue_record(queue);
    return record != nullptr ? record->created : ClusterTime{};
}

ReplicaRecord& AuditedCluster::record(NodeId node, GroupId group) {
    ReplicaRecord& record = records_[{node, group}];
    const uint32_t life = machine(node).life();
    if (record.life != life) {
        record.life = life;
        record.led = {};
        record.known = false;
        rules_.restarted({node, group});
    }
    return record;
}

bool AuditedCluster::durable_on(NodeId node, GroupId group, LogIndex index, Term term, Look how) {
    if (!has_run(node)) return false;
    if (has_lost_disk(node)) return true;
    DurableLog& log = disk(node);
    auto holds = [&] {
        const DurableLog::Group* found = log.find(group);
        return found != nullptr && found->holds(index, term);
    };
    if (holds()) return true;
    log.look();
    if (holds()) return true;
    if (how == Look::quick) return false;
    log.start_over();
    return holds();
}

bool AuditedCluster::is_truth(GroupId group, const LogPosition& position) const {
    return position.index && position.index <= rules_.last(group) &&
           rules_.term_at(group, position.index) == position.term;
}

void AuditedCluster::found(const char* invariant, std::string text) {
    if (world_.trace().enabled()) world_.trace().line("auditor", invariant, text);
    verdict_.add(invariant, std::move(text), world_.now().ns);
}

}  // namespace quern::harness
