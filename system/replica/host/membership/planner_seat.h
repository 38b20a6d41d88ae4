// Runs the planner (metadata/planner/planner.h) while this node leads group 0, and proposes its steps. What it knows of nodes
// comes from pings and from reports of their loads, and stays in memory. It also raises the cluster's level, once all
// nodes can work at a higher one.
#pragma once

#include <map>
#include <optional>

#include "system/metadata/planner/demand.h"
#include "system/replica/host/membership/balancer_roster.h"
#include "system/replica/host/membership/group_rests.h"
#include "system/replica/host/membership/load_reports.h"
#include "system/replica/host/membership/queue_planning.h"

namespace quern::replica {

class PlannerSeat {
public:
    PlannerSeat(GroupHost& host, HostedGroups& groups, PeerLinks& links, const LoadMeter& meter, uint32_t level_max)
        : host_(host), groups_(groups), links_(links), level_max_(level_max), loads_(host, links, meter, [this] {
              on_loads();
          }) {}

    // Asks for the nodes' loads, every few pings.
    void every_ping();
    // Plans anew, if anything has changed. To be called with each round of pings, and when records have changed.
    void act();
    // Checks a command against what only this node knows: who answers, and with which version. Returns why it must not
    // be proposed, if so.
    std::optional<Error> objection(const metadata::Command& command) const;
    // Takes what a balancer said of itself with a watch, and adds other balancers to the answer.
    void take_announcement(const wire::Announcement& balancer, wire::WatchAnswer& answer);
    // Adds the settings, and what the planner waits for.
    void describe(wire::GroupStatusAnswer& status) const;
    // Returns nothing unless this node plans, and has asked for the loads.
    std::optional<metadata::Capacity> capacity() const { return leads() ? capacity_ : std::nullopt; }

private:
    bool leads() const;
    bool is_seated();
    bool needs_loads() const;
    metadata::PlannerInput input();
    void on_loads();
    void propose_all(metadata::Plan plan);
    void describe_groups(wire::Moves& moves) const;
    void hand_over(const metadata::HandOver& step);
    bool is_heard(NodeId node) const;
    std::map<NodeId, metadata::NodeReport> reports(const std::vector<metadata::NodeRecord>& nodes);
    // Returns a node that is not known to have been able to work at this level since then; 0 if there is none.
    NodeId lacks_level(uint32_t level, Instant since) const;
    void propose(decltype(metadata::Command::operation) operation, std::string text);

    GroupHost& host_;
    HostedGroups& groups_;
    PeerLinks& links_;
    const uint32_t level_max_;
    struct {
        Term term;  // in which it was last seen to lead
        Instant since;
        Instant settled;  // the last time that no group had a target
    } office_;
    std::map<NodeId, Instant> heard_;
    // The last plan, and what it was made from.
    struct {
        std::vector<std::string> waits;
        std::map<GroupId, std::pair<metadata::Nodes, std::string>>
            targets;  // with their reasons; also of earlier plans
        CatalogueVersion version;
        std::map<NodeId, metadata::NodeReport> reports;
    } last_;
    size_t proposals_ = 0;         // under way
    CatalogueVersion hurried_at_;  // at which reports were last fetched early, for a queue below its minimum
    LoadReports loads_;
    GroupRests rests_;
    QueuePlanning queues_;
    BalancerRoster balancers_;
    metadata::Demand demand_;
    std::optional<metadata::Capacity> capacity_;
    LifeGuard guard_;
};

}  // namespace quern::replica
