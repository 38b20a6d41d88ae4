// One round against real nodes, with the same phases as a simulated run (harness/run/run.h): nodes start, clients
// work while faults strike, everything heals, open calls must be answered, the queues are drained, the history is
// judged. Then the nodes are stopped, and their logs are judged against each other, the model and the answers
// (harness/stopped/log_judge.h: R3, R4, R9). No node may end by itself (R10), and changes of
// members must end (L29). Other rules need a look inside of
// running nodes and are not judged here.
#pragma once

#include <array>
#include <memory>
#include <string>
#include <vector>

#include "harness/chaos/fault_player.h"
#include "harness/chaos/member_changer.h"
#include "harness/chaos/namespace_hosts.h"
#include "harness/chaos/small_disk.h"
#include "harness/checkers/checkers.h"
#include "harness/plan/run_plan.h"
#include "harness/stopped/log_judge.h"
#include "harness/workload/client_crew.h"
#include "harness/workload/drain.h"

namespace quern::harness::chaos {

struct RoundOptions {
    RunPlan plan;  // faults included
    std::vector<MemberChange> changes;
    bool namespaces = false;  // each node has a network namespace
    NetworkTools network;
    SmallDiskKind small_disk = SmallDiskKind::loop;
    std::string disk_program;  // quern-chaos-disk
    std::string folder;        // holds everything that this round writes
    NodeProcesses::Options nodes;
};

struct RoundResult {
    uint64_t seed = 0;
    std::vector<Violation> violations;
    uint64_t violation_count = 0;
    std::array<std::array<uint64_t, op_outcome_count>, op_kind_count> operations{};
    std::array<uint64_t, fault_class_count> faults{};  // how many struck
    LogFindings logs;
    std::vector<std::string> problems;  // of the test itself, such as a fault that could not be made
    int64_t took_ms = 0;
    bool interrupted = false;

    bool good() const { return violation_count == 0 && problems.empty(); }
    uint64_t operation_count() const;
    uint64_t outcome_count(OpOutcome outcome) const;
};

class Round {
public:
    // Both must outlive this object.
    Round(os::OsEnv& os, const RoundOptions& options);
    ~Round();
    RoundResult execute();
    // Ends the round soon, without a verdict.
    void interrupt() { workload_host_.interrupt(); }

private:
    bool set_up();
    Result<void> make_disks();
    bool come_up();
    bool prepare();
    void chaos();
    void change_members(int64_t began_ns);
    void settle();
    void drain();
    void judge();
    void write_down();
    void check_freed_disk();
    // Returns false if some node did not end.
    bool stop_nodes();
    void judge_stopped_logs();

    void on_node_ended(uint32_t node, const std::string& how);
    void found(const char* invariant, std::string text);
    void problem(std::string text);
    CheckOptions check_options() const;
    RoundResult result() const;

    const RoundOptions& options_;
    RunPlan plan_;  // its operations are those that clients really asked for
    ClusterFiles files_;
    RealWorkloadHost workload_host_;
    Recorder recorder_;
    Verdict verdict_;
    LogFindings log_findings_;
    std::vector<std::string> problems_;
    std::unique_ptr<Hosts> hosts_;
    Disks disks_;
    std::unique_ptr<NodeProcesses> nodes_;
    std::unique_ptr<FaultPlayer> faults_;
    std::unique_ptr<ClientCrew> crew_;
    std::unique_ptr<MemberChanger> members_;  // null: they do not change
    size_t changes_begun_ = 0;
    std::unique_ptr<Drain> drain_;
    WorkClient::Written written_;
};

}  // namespace quern::harness::chaos
