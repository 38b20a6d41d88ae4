// Changes the members of the cluster, as an operator or an autoscaler would: it puts spare machines into service, drains
// nodes, changes its mind, removes them, and sets the number of replicas. While faults strike it does so blindly, and
// waits for no answer. After the heal it judges where that has led (L29, L30).
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "harness/testbed/workload.h"

namespace quern::harness {

class ClusterOperator final : public Workload {
public:
    using Workload::Workload;

    // Sets after how long a silent node is lost. Returns false if that fails.
    bool prepare() override;
    // Lets the plan's changes happen within this time from now.
    void start(Duration within) override;
    void check(Stage stage) override;
    // Waits until the groups are where they should be, and the planner rests. Then removes the nodes that are drained.
    void settle();

    Duration silence_until_lost() const;

    // Asks for the setting, and returns before anything can have happened.
    void begin_setting(metadata::Setting setting, int64_t value);
    // These wait for their answer.
    bool set_state(NodeId node, metadata::NodeStateKind state);
    bool set(metadata::Setting setting, int64_t value);
    bool await_targets();

private:
    // Asks for a few more changes, and returns as soon as a leader has appended a joint configuration.
    void begin_change();
    void change(uint64_t number);
    NodeId draw_node(uint64_t random, bool active);
    const metadata::Catalogue* catalogue();  // of the leader of group 0; null if there is none
    bool runs(const metadata::NodeRecord& node);
    std::string unfinished();
    std::string misplaced(const metadata::GroupRecord& group);
    bool waits_for_room(const metadata::GroupRecord& group, int64_t voters);
    void check_receivers();
    void check_empty(const sim::Machine& machine);

    std::vector<std::unique_ptr<AwaitedCall>> calls_;
    bool excuses_room_ = false;
    bool waited_for_room_ = false;
};

}  // namespace quern::harness
