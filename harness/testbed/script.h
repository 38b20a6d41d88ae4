// The base of scenarios that run step by step in a healed cluster. Each call lets the world run until it has its result.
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
    Script(TestBed& bed, Supervisor& supervisor, ClientCrew& crew)
        : bed_(bed), supervisor_(supervisor), administrator_(bed, supervisor, crew), crew_(crew) {}

    TestBed& bed() const { return bed_; }

protected:
    // Reports a violation unless `holds`, and returns that.
    bool expect(bool holds, const char* invariant, const std::string& text);
    bool await(Callback<bool()> reached, Duration within = Duration::seconds(60));
    void delete_queues(const std::string& prefix, const char* invariant);

    // These name only healed balancers.
    client::Options native_options(const hostile::Credentials& key = {sim::admin_key_id, sim::admin_secret}) const;
    SqsOptions sqs_options(uint32_t machine, const hostile::Credentials& key, uint64_t seed) const;

    // An error of the client itself is in the response's `error`, too.
    wire::Response call_native(client::Client& client, wire::Request request, const client::CallOptions& how = {});
    // Uses one of the plan's SQS protocols, and checks the response against the API (Q31).
    wire::Response call_sqs(SqsClient& client, OpKind kind, const wire::Request& request, Prng& random,
                            const std::string& label = {});

    TestBed& bed_;
    Supervisor& supervisor_;
    Administrator administrator_;

private:
    ClientCrew& crew_;
};

}  // namespace quern::harness
