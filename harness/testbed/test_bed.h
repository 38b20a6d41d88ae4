// Owns what all other parts of a run work on: the simulated world with a cluster in it, the clock that ends the run,
// and what records it (history, verdict, replica auditor).
#pragma once

#include <map>
#include <memory>
#include <string>

#include "harness/audit/replica_auditor.h"
#include "harness/testbed/run_clock.h"
#include "harness/testbed/sim_workload_host.h"
#include "harness/workload/recorder.h"
#include "sim/cluster.h"

namespace quern::harness {

class DisturbanceLog;

class TestBed {
public:
    // Both must outlive this object. No event has run yet.
    TestBed(const RunPlan& plan, RunOptions& options);
    ~TestBed();

    const RunPlan& plan() const { return plan_; }
    sim::World& world() { return world_; }
    sim::SimTime now() const { return world_.now(); }
    sim::Cluster& cluster() { return cluster_; }
    RunClock& clock() { return clock_; }
    SimWorkloadHost& host() { return host_; }
    Recorder& recorder() { return recorder_; }
    History& history() { return recorder_.history(); }
    ReplicaAuditor& auditor() { return auditor_; }
    Verdict& verdict() { return verdict_; }
    DisturbanceLog& disturbances() { return *disturbances_; }
    // See RunResult::tallies.
    std::map<std::string, uint64_t>& tallies() { return tallies_; }

    // Adds a line to the story.
    void tell(std::string_view what, const std::string& text);
    // Adds a violation, also to the story.
    void found(const char* invariant, std::string text);
    // Returns `holds`. If that is false it is a violation, unless the run was stopped first.
    bool expect(bool holds, const char* invariant, std::string otherwise);
    // Notes that a recovery takes unusually long. That fails no seed, but a campaign bounds its rate.
    void late(const char* invariant, const std::string& text);

private:
    const RunPlan& plan_;
    Verdict verdict_;
    std::map<std::string, uint64_t> tallies_;
    sim::World world_;
    RunClock clock_;
    SimWorkloadHost host_;
    Recorder recorder_;
    ReplicaAuditor auditor_;
    sim::Cluster cluster_;
    std::unique_ptr<DisturbanceLog> disturbances_;
};

// Limits all links between these machines; 0: no limit.
void give_links_a_rate(TestBed& bed, const std::vector<sim::Machine*>& machines, uint64_t bytes_per_second);

}  // namespace quern::harness
