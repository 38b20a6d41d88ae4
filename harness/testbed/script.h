// What scenarios work with. Each call lets the world run until it has its result.
#pragma once

#include <memory>
#include <string>

#include "harness/testbed/administrator.h"
#include "harness/testbed/awaited_call.h"
#include "harness/workload/sqs/sqs_client.h"

namespace quern::harness {

class Script {
public:
    // All must outlive this object and its copies.
    Script(TestBed& bed, FaultInjector& faults, Supervisor& supervisor, ClientCrew& crew)
        : bed_(bed), faults_(faults), supervisor_(supervisor), crew_(crew), administrator_(bed, supervisor, crew) {}

protected:
    // TestBed::expect(), for a healed cluster.
    bool expect(bool holds, const char* invariant, const std::string& text);
    void delete_queues(const std::string& prefix, const char* invariant);

    // After the heal these name only healed balancers.
    client::Options native_options(const hostile::Credentials& key = {sim::admin_key_id, sim::admin_secret}) const;
    SqsOptions sqs_options(uint32_t machine, const hostile::Credentials& key, uint64_t seed) const;

    // An error of the client itself is in the response's `error`, too.
    wire::Response call_native(client::Client& client, wire::Request request, const client::CallOptions& how = {});
    // Uses one of the plan's SQS protocols, and checks the response against the API (Q31).
    wire::Response call_sqs(SqsClient& client, OpKind kind, const wire::Request& request, Prng& random,
                            const std::string& label = {});

    TestBed& bed_;
    FaultInjector& faults_;
    Supervisor& supervisor_;
    ClientCrew& crew_;
    Administrator administrator_;
};

}  // namespace quern::harness
