// Changes the members of the cluster, as an operator or an autoscaler would: it puts spare machines into service, drains
// nodes, changes its mind, removes them, and sets the number of replicas. While faults strike it does so blindly, and
// waits for no answer. After the heal it judges where that has led (L29, L30).
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "harness/testbed/administrator.h"
#include "harness/testbed/awaited_call.h"

namespace quern::harness {

class ClusterOperator {
public:
    // All must outlive this object.
    ClusterOperator(TestBed& bed, const FaultInjector& faults, Supervisor& supervisor, ClientCrew& crew)
        : bed_(bed), faults_(faults), supervisor_(supervisor), crew_(crew), administrator_(bed, supervisor, crew) {}

    // Sets after how long a silent node is lost. Returns false if that fails.
    bool prepare();
    // Lets the plan's changes happen within this time from now.
    void start(Duration within);
    // Asks for a few more changes, and returns as soon as a leader has appended a joint configuration.
    void begin_change();
    // Waits until the groups are where they should be, and the planner rests. Then removes the nodes that are drained.
    void settle();
    // The same while queues are not drained: a group may wait until a node has memory for its messages. If one does,
    // settle() has to follow once they are gone.
    void settle_beside_messages();
    bool waited_for_room() const { return waited_for_room_; }

    Duration silence_until_lost() const;

    // Asks for the setting, and returns before anything can have happened.
    void begin_setting(metadata::Setting setting, int64_t value);
    // These wait for their answer.
    bool set_state(NodeId node, metadata::NodeStateKind state);
    bool set(metadata::Setting setting, int64_t value);
    bool await_targets();

private:
    void change(uint64_t number);
    NodeId draw_node(uint64_t random, bool active);
    const metadata::Catalogue* catalogue();  // of the leader of group 0; null if there is none
    bool runs(const metadata::NodeRecord& node);
    std::string unfinished();
    std::string misplaced(const metadata::GroupRecord& group);
    bool waits_for_room(const metadata::GroupRecord& group, int64_t voters);
    void check_receivers();
    void check_empty(const sim::Machine& machine);

    TestBed& bed_;
    const FaultInjector& faults_;
    Supervisor& supervisor_;
    ClientCrew& crew_;
    Administrator administrator_;
    std::vector<std::unique_ptr<AwaitedCall>> calls_;
    bool excuses_room_ = false;
    bool waited_for_room_ = false;
    LifeGuard guard_;
};

}  // namespace quern::harness
