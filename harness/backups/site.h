// The new cluster into which a backup is restored. It lives in the run's world, on machines rs1, rs2, … and rb1. If
// the run's plan has any fault, it gets short bursts of its own.
#pragma once

#include "harness/testbed/test_bed.h"
#include "sim/faults/fault_run.h"
#include "system/backup/calls.h"
#include "system/base/prng.h"

namespace quern::harness {

inline Failure wrong(std::string what) { return fail(Error(ErrorCode::corrupt, std::move(what))); }

template <typename Body>
Result<Body> request_to(backup::Calls& calls, const std::string& queue, wire::Operation operation) {
    wire::Request request = backup::request_of(std::move(operation));
    request.queue_name = queue;
    request.is_topic = metadata::is_topic_name(queue);
    Result<backup::Calls::Answers> responses = calls.ask_all({request});
    if (!responses) return fail(responses.error());
    return backup::body_of<Body>(std::move(responses->front()));
}

class RestoreSite {
public:
    // Both outlive this object. It stops the run's first cluster for good.
    RestoreSite(TestBed& bed, Prng& prng);

    TestBed& bed() { return bed_; }
    Prng& prng() { return prng_; }
    sim::Cluster& cluster() { return cluster_; }
    backup::Calls& calls() { return calls_; }
    // Returns the calls of a new client. They count as interrupted after `waits_max` waits, or when the run is over.
    backup::Calls connect(const std::string& key_id, const std::string& secret, uint64_t waits_max = UINT64_MAX);
    // Repeats `attempt` until it succeeds, or for two minutes. Returns its last result.
    Result<void> eventually(const std::function<Result<void>()>& attempt);
    Result<std::vector<wire::PeekResponse::Message>> peek_all(const std::string& queue);

    // Injects faults for so long from now, and loses responses until heal().
    void strike(Duration length);
    void heal();
    bool has_faults() const { return !bed_.plan().faults.faults.empty(); }

private:
    void run_until(Callback<bool()> done, Duration within);

    TestBed& bed_;
    Prng& prng_;
    sim::Cluster cluster_;
    sim::Atlas atlas_;
    std::unique_ptr<sim::FaultRun> faults_;
    sim::SimTime deadline_;
    sim::SimTime next_restart_;
    size_t stops_seen_ = 0;
    size_t failures_seen_ = 0;
    std::vector<std::unique_ptr<client::Client>> clients_;
    backup::Calls calls_;
};

}  // namespace quern::harness
