// The planner's picture of the cluster: what each node will hold once all groups have reached their targets. Each
// target that is decided on counts for the decisions after it. Private to the planner's files.
#pragma once

#include <map>
#include <span>
#include <utility>
#include <vector>

#include "system/metadata/planner/planner.h"

namespace quern::metadata {

// What a node carries, as a replica or as a leader.
struct Burden {
    int64_t load = 0;  // of its busy groups, in thousandths of a core
    int64_t groups = 0;
};

// Says why a group with this load should go from one node to another; null if it should not. Neither burden includes
// the group. For its load alone it goes only if the giver keeps clearly more, so that noise moves nothing to and fro.
const char* reason_to_even_out(const Burden& giver, const Burden& taker, int64_t load, bool for_load_too);

class Layout {
public:
    // Disk or memory. The capacity is what groups take now, and what is free; files of other programs do not count.
    struct Store {
        uint64_t planned = 0;
        uint64_t capacity = 0;
        bool exceeds(uint64_t percent, uint64_t more = 0) const { return (planned + more) * 100 > capacity * percent; }
    };
    struct Node {
        NodeId id;
        NodeStateKind state = NodeStateKind::active;
        NodeReport report;
        bool reported = false;  // its load; else the stores say nothing
        size_t host = 0;
        size_t zone = 0;  // 0: none
        Burden burden;
        int64_t receives = 0;            // groups that are on their way to it
        int64_t neighbours_receive = 0;  // the same for the other nodes of its host
        bool erases = false;
        Store disk;
        Store memory;

        bool answers() const { return report.silent_ms == 0 && (report.impairments & impairment::disk_stuck) == 0; }
        // True if the health model would count a replica on this node.
        bool counts() const { return report.silent_ms == 0 && report.impairments == 0; }
        // Groups that come or go take room that is no part of the capacity, so the node looks fuller than it will be.
        bool is_in_flux() const { return receives > 0 || neighbours_receive > 0 || erases; }
        // True if the node stays within so many per cent of its disk and memory with this group. Null: not known.
        bool fits(const GroupLoad* group, uint64_t percent) const;
    };
    using Members = std::vector<const Node*>;
    // What it costs to have a replica on a node, beside the group's other replicas.
    struct Closeness {
        int64_t on_its_host = 0;
        int64_t in_its_zone = 0;
        auto operator<=>(const Closeness&) const = default;
    };
    static constexpr uint64_t full_percent = 80;

    explicit Layout(const PlannerInput& input);

    const PlannerInput& input() const { return input_; }
    std::span<const Node> nodes() const { return nodes_; }  // by id; none that was removed
    const Node& node(NodeId id) const { return nodes_[places_.at(id)]; }
    Members members(const Nodes& ids) const;
    static Closeness closeness(const Node& node, const Members& others);
    // Returns the share of a core that a replica of the group takes; 0 if that is too little to matter.
    int64_t load_of(GroupId group) const;
    Burden burden_without(const Node& node, const GroupRecord& group) const;
    bool is_busy(const Node& node) const {
        return std::cmp_greater_equal(node.receives, input_.groups_received_at_once);
    }
    // True if the node may be in the group's target, as far as it is not filled beyond `percent` by that.
    bool may_take(const Node& node, const GroupRecord& group, const GroupLoad* load, uint64_t percent) const;
    // True if all of the group's nodes have room, and a majority of them count, before and after any move.
    bool may_take_queues(const GroupRecord& group) const;

    void decide(const GroupRecord& group, Nodes target, const std::string& why, Plan& plan);

private:
    void count(const GroupRecord& group, const Nodes& target, int64_t by);

    const PlannerInput& input_;
    std::vector<Node> nodes_;
    std::map<NodeId, size_t> places_;
    uint64_t busy_ = 0;  // of all nodes
    uint64_t work_ = 0;  // of all replicas
};

Nodes without(Nodes nodes, NodeId node);
Nodes with(Nodes nodes, NodeId node);

// Returns how many voters group 0 would have if zones did not count (planner.cc).
size_t metadata_voters_max(const PlannerInput& input);
// Adds the steps that change the states of nodes (planner_nodes.cc).
void plan_node_states(const PlannerInput& input, Plan& plan);
// Gives the group the right number of active nodes. Returns false if it has them, or cannot change its voters
// (planner_repair.cc).
bool plan_repair(Layout& layout, const GroupRecord& group, Plan& plan);
// Moves the most costly replica for which there is a better place, if there is one (planner_spread.cc).
void plan_spread(Layout& layout, const GroupRecord& group, Plan& plan);

}  // namespace quern::metadata
