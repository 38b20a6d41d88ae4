#include "harness/audit/periodic_audit.h"

#include <algorithm>

#include <fmt/format.h>

#include "harness/audit/catalogue_audit.h"
#include "harness/plan/concerns.h"
#include "system/replica/service/queue_service.h"

namespace quern::harness {

namespace {

constexpr uint64_t events_between_nodes = 2'000;

}  // namespace

PeriodicAudit::PeriodicAudit(AuditedCluster& cluster, LeaderAudit& leaders, PromiseAudit& promises)
    : cluster_(cluster), leaders_(leaders), promises_(promises), next_node_event_(events_between_nodes) {}

void PeriodicAudit::after_event() {
    const bool watching = cluster_.watching();
    if (watching && polls_due_ <= events_) check_polls();
    if (++events_ < next_node_event_ || !watching) return;
    const uint64_t random = draw(cluster_.world().seed(), Concern::sample, 1, events_);
    next_node_event_ = events_ + 1 + bounded(random, 2 * events_between_nodes);
    const std::vector<NodeId> nodes = cluster_.nodes();
    const NodeId node = nodes[bounded(mix64(random), nodes.size())];
    check_node(node);
    if (const balancer::Balancer* balancer = cluster_.balancer(random)) check_balancer(*balancer, node);
}

// Holds the balancer's cache against the catalogue of this node.
void PeriodicAudit::check_balancer(const balancer::Balancer& balancer, NodeId node) {
    balancer.check_invariants();
    const replica::ReplicaHost* host = cluster_.host(node);
    const std::string outdated = host == nullptr ? "" : outdated_record(balancer.cache(), host->catalogue());
    if (!outdated.empty()) cluster_.found("Q24", "a balancer's cache has an outdated record of " + outdated);
}

void PeriodicAudit::check_node(NodeId node) {
    replica::ReplicaHost* host = cluster_.host(node);
    if (host == nullptr) return;
    ++checks_;
    host->check_invariants();
    if (one_user_owns_too_much(host->catalogue(), cluster_.shape().tables.catalogue.queues_max)) {
        cluster_.found("H7", "one user owns more than half of the queues that the cluster can have");
    }
    for (const auto& [group, replica] : host->groups()) {
        if (!replica->started()) continue;
        replica->core().check_invariants();
        promises_.check_kept(node, group);
        promises_.check_durable(node, group);
        // R4 can only be judged for the leader's own term. Later the next leader may commit an entry of an older
        // term.
        const bool known = cluster_.record(node, group).led == replica->core().term();
        if (known) leaders_.check_log(node, group, replica->core());
        const replica::QueueService* data = host->data(group);
        if (data == nullptr) continue;
        data->state().check_invariants();
        const std::string differs = record_differs(data->state(), host->catalogue());
        if (!differs.empty()) cluster_.found("Q24", replica_name(node, group) + " has " + differs);
        check_polls(node, group);
    }
}

void PeriodicAudit::leader_applied(NodeId self, GroupId group) {
    polls_.try_emplace({self, group}, events_ + 1);
    polls_due_ = std::min(polls_due_, events_ + 1);
}

// S82: soon after an entry that may have made messages ready, no long poll waits beside them.
void PeriodicAudit::check_polls() {
    constexpr uint64_t looks_until = 40;
    polls_due_ = UINT64_MAX;
    for (auto at = polls_.begin(); at != polls_.end();) {
        bool over = false;
        if (at->second <= events_) {
            check_polls(at->first.first, at->first.second);
            at->second = events_ + 1 + bounded(draw(cluster_.world().seed(), Concern::sample, 2, events_), 12);
            over = at->second % looks_until < 6;
        }
        if (!over) polls_due_ = std::min(polls_due_, at->second);
        at = over ? polls_.erase(at) : std::next(at);
    }
}

void PeriodicAudit::check_polls(NodeId node, GroupId group) {
    const replica::QueueService* data = cluster_.data(node, group);
    if (data == nullptr) return;
    if (data->ticks().forgotten()) {
        cluster_.found("L4", replica_name(node, group) + " leads, and will let no time pass for what is due next");
    }
    if (const char* wrong = data->polls().violated()) {
        cluster_.found("L5", fmt::format("s{} group {}: {}", node.value, group.value, wrong));
    }
}

}  // namespace quern::harness
