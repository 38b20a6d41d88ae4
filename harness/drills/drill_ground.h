// Owns what every drill of a run works with: two queues that nobody else knows, loads on them at fixed rates, and the
// phases that its checkers will compare in the history.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "harness/testbed/supervisor.h"
#include "harness/workload/client_crew.h"
#include "harness/workload/steady_load.h"

namespace quern::harness {

class DrillGround {
public:
    static constexpr int64_t queues = 2;  // made by it, after those of the plan
    static constexpr Duration warm_up = Duration::seconds(1);
    // Once a leader's silence is noticed, the other followers give its successor this long at most.
    static constexpr Duration head_start = Duration::milliseconds(250);
    static constexpr Duration usual_interval = Duration::milliseconds(15);

    // All must outlive this object.
    DrillGround(TestBed& bed, Supervisor& supervisor, ClientCrew& crew)
        : bed_(bed), supervisor_(supervisor), crew_(crew) {}

    bool create_queues() { return crew_.create_queue(calm(), {}) && crew_.create_queue(other(), {}); }
    // The numbers of the two queues. Load on the first one is what most drills judge.
    uint64_t calm() const { return static_cast<uint64_t>(bed_.plan().queues); }
    uint64_t other() const { return calm() + 1; }

    enum class Who { all, first_half, second_half };
    // Returns clients whose permissions nobody takes away.
    std::vector<WorkClient*> clients(Who who) const;
    // Returns a load that has not started. It lives as long as this object, since answers may come late.
    SteadyLoad& load(uint64_t queue, Duration interval, uint32_t body_bytes = 64, bool sends_only = false,
                     Who who = Who::all);
    // Returns the load on the calm queue whose calls are counted; it has had time to begin.
    SteadyLoad& usual_load(Who who = Who::all);
    void stop_loads();
    // Repeats one call of the first client until it is ok. Returns the call's number, by which its receipts are
    // named; 0 if it never succeeded.
    uint32_t ask(PlannedOperation planned, client::CallOptions options = {});
    // Returns a receive for ask().
    static PlannedOperation receive(uint64_t queue, int64_t visibility_ms);
    // Begins one send of the first client to the calm queue. Once it has ended, the result says whether it was accepted.
    std::shared_ptr<const std::optional<bool>> begin_send(client::CallOptions options, uint32_t body_bytes = 64);

    // Lets time pass and records it as a phase of the history.
    void phase(const char* name, Duration length, std::string subject = {});

    // Returns the group of the calm queue; 0 if nothing was sent there.
    GroupId group_of_calm() const;
    // Returns the machines of that group's voters; empty if nobody leads it.
    std::vector<sim::Machine*> replicas_of_calm() const;
    // Returns the same, with the leader first.
    std::vector<sim::Machine*> leader_and_followers() const;
    // Returns the status of the group's replica on that machine; a default one while none runs there.
    raft::Status status_on(const sim::Machine& machine, GroupId group) const;
    // Sends one message to the calm queue. Returns false if that never succeeded.
    bool send_one();
    // Waits until `done` holds. If that takes longer than `within`, it is a violation of `invariant`, and the text says
    // what did not happen.
    bool expect(const char* invariant, const std::string& what, Duration within, Callback<bool()> done);
    // Returns how long an election and the first commit may take on the plan's network and disks.
    Duration election_time() const;

private:
    PlannedOperation send_of(uint32_t body_bytes) const;

    TestBed& bed_;
    Supervisor& supervisor_;
    ClientCrew& crew_;
    uint32_t ordinals_ = 1'000'000;  // the next load's first
    std::vector<std::unique_ptr<SteadyLoad>> loads_;
};

}  // namespace quern::harness
