// A healed cluster on which a test runs one drill or scenario, after giving the nodes wrong settings or while it
// interferes. That shows that the checks of the drill or scenario can fail.
#pragma once

#include <gtest/gtest.h>

#include <string>

#include "harness/drills/run_drill.h"
#include "harness/testbed/world_watch.h"

namespace quern::harness {

class SpoiledCluster {
public:
    explicit SpoiledCluster(const std::string& lines) : plan(RunPlan::parse("weight_send 1\n" + lines).value()) {
        EXPECT_TRUE(cluster.wait_healthy(Duration::seconds(10)) && crew.create_queues());
        faults.start({});
        supervisor.keep_up(cluster.machines());
    }

    // All nodes read this object, so a change takes effect at once.
    Tuning& tuning() { return const_cast<Tuning&>(cluster.shape().tuning); }

    // Calls `step` every 10 ms until it returns true.
    void interfere(Callback<bool()> step) {
        bed.world().scheduler().after(Duration::milliseconds(10), sim::world_owner, sim::EventKind::user, 0,
                                      [this, step = std::move(step)]() mutable {
                                          if (!step()) interfere(std::move(step));
                                      });
    }

    void cut_off(const sim::Machine& machine) {
        for (uint32_t other = 0; other < bed.world().machine_count(); ++other) {
            if (other == machine.index()) continue;
            bed.world().fabric().block(machine.index(), other);
            bed.world().fabric().block(other, machine.index());
        }
    }

    // Performs the plan's drill.
    void drill() {
        RunDrill run(script, settling);
        run.perform();
        supervisor.wait(Duration::seconds(1));  // the next step needs equal replicas
        run.perform_after_history();
    }

    // If `spoiled`, the first violation must be of this invariant and contain the words. Otherwise there must be none.
    void expect(bool spoiled, const std::string& invariant, const std::string& words) {
        const std::vector<Violation>& all = bed.verdict().violations();
        const std::string first = all.empty() ? "" : all.front().invariant + " " + all.front().text;
        const bool matches = first.starts_with(invariant + " ") && first.find(words) != std::string::npos;
        EXPECT_TRUE(spoiled ? matches : all.empty()) << "spoiled: " << spoiled << "; violation: " << first;
    }

    RunPlan plan;
    RunOptions options;
    TestBed bed{plan, options};
    sim::Cluster& cluster = bed.cluster();
    WorldWatch watch{bed, options};
    FaultInjector faults{bed, options};
    Supervisor supervisor{bed, faults};
    ClientCrew crew{
        bed.host(), plan, bed.recorder(), {cluster.client_endpoints(), sim::admin_key_id, sim::admin_secret, {}}};
    Script script{bed, faults, supervisor, crew};
    Settling settling{bed, faults, supervisor, crew};
    Administrator administrator{bed, supervisor, crew};
};

}  // namespace quern::harness
