// What runs beside the clients of the history: further clients, an operator, or a script. To add one, derive from this
// class, give it a switch (harness/plan/switches.h), and add a row to harness/run/workloads.cc.
#pragma once

#include <vector>

#include "harness/testbed/script.h"

namespace quern::harness {

// How far a run has come since its clients stopped, in this order.
enum class Stage : uint8_t {
    stopped,      // nothing has healed yet
    led,          // the core has healed, and its groups have leaders
    answered,     // the calls of the history have returned
    probed,       // new calls have succeeded
    serving,      // no backup keeps queues from moving
    transferred,  // dead letters have moved
    drained,
    stable,    // the leaders have stayed for a while
    finished,  // the history has been checked
};

class Workload : protected Script {
public:
    explicit Workload(const Script& script) : Script(script) {}
    virtual ~Workload() = default;

    // Creates users and queues before the faults. Returns false if that failed.
    virtual bool prepare() { return true; }
    // Begins work that goes on by itself until stop(), which follows after about `length`.
    virtual void start(Duration /*length*/) {}
    // Work that blocks has to take turns. Each workload works until the earliest turn that one has asked for, or takes
    // that turn. Then each may work again, with a `turn` that never comes.
    virtual sim::SimTime ask_for_turn() { return sim::SimTime::never(); }
    virtual void work(sim::SimTime /*end*/, sim::SimTime /*turn*/) {}
    virtual void stop() {}
    // Is called at each stage, and may let time pass.
    virtual void check(Stage /*stage*/) {}

    virtual void count(RunResult& /*result*/) const {}
    // Returns the cluster that has replaced the run's, if any.
    virtual sim::Cluster* new_cluster() { return nullptr; }
    // The machines of its well-behaved clients. Faults strike them, and they heal with the core.
    const std::vector<sim::Machine*>& machines() const { return machines_; }

protected:
    Env& add_client_machine(uint32_t number) {
        machines_.push_back(&bed_.host().machine(number));
        return bed_.host().client_env(number);
    }
    // For a client of the administrator that behaves as the plan says.
    client::Options planned_options() const {
        return client_options(bed_.plan(), bed_.cluster().client_endpoints(), sim::admin_key_id, sim::admin_secret);
    }
    // `identity` stands for the event in the trace hash.
    void after(Duration delay, uint64_t identity, Callback<void()> step) {
        bed_.world().scheduler().after(delay, sim::world_owner, sim::EventKind::user, identity,
                                       guard_.wrap(std::move(step)));
    }

    LifeGuard guard_;

private:
    std::vector<sim::Machine*> machines_;
};

}  // namespace quern::harness
