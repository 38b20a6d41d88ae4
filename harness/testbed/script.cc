#include "harness/testbed/script.h"

#include <algorithm>

namespace quern::harness {

namespace {

wire::Response response_with(Error error) {
    wire::Response response;
    response.error = std::move(error);
    return response;
}

}  // namespace

bool Script::expect(bool holds, const char* invariant, const std::string& text) {
    return bed_.expect(holds, invariant, "after the heal " + text);
}

void Script::delete_queues(const std::string& prefix, const char* invariant) {
    expect(administrator_.delete_queues(prefix), invariant, "the queues " + prefix + "* cannot be deleted");
}

client::Options Script::native_options(const hostile::Credentials& key) const {
    client::Options options{bed_.cluster().client_endpoints(), key.key_id, key.secret};
    std::erase_if(options.endpoints, [this](const Endpoint& endpoint) {
        return !supervisor_.core().empty() &&
               std::ranges::count(supervisor_.core(), endpoint.host, &sim::Machine::name) == 0;
    });
    return options;
}

SqsOptions Script::sqs_options(uint32_t machine, const hostile::Credentials& key, uint64_t seed) const {
    SqsOptions options{native_options().endpoints, key.key_id, key.secret, seed};
    for (Endpoint& endpoint : options.endpoints) endpoint.port = sim::sqs_port;
    options.encrypted_disks = bed_.plan().encrypted_disks != 0;
    options.region = bed_.plan().region();
    options.cluster = [cluster = crew_.first().library().cluster()] { return cluster; };
    options.corrupted = bed_.host().corruption_counter(machine, options.endpoints);
    options.route = bed_.host().sqs_route(machine);
    return options;
}

wire::Response Script::call_native(client::Client& client, wire::Request request, const client::CallOptions& how) {
    AwaitedCall call(client, std::move(request), how);
    supervisor_.await([&call] { return call.answer().has_value(); });
    return call.answer().value_or(response_with(Error(ErrorCode::timed_out)));
}

wire::Response Script::call_sqs(SqsClient& client, OpKind kind, const wire::Request& request, Prng& random,
                                const std::string& label) {
    Operation op;
    op.kind = kind;
    op.queue = request.queue_name;
    op.label = label;
    const bool json = bed_.plan().sqs_query == 0 || (bed_.plan().sqs_json != 0 && random.chance(1, 2));
    op.protocol = json ? Protocol::sqs_json : Protocol::sqs_query;
    const auto result = std::make_shared<std::optional<SqsResult>>();
    client.call(
        op, request, random.next(), [result](SqsResult ended) { result->emplace(std::move(ended)); },
        [this](const LateRetry& retry) { expect(retry.violation.empty(), "Q10", retry.violation); });
    supervisor_.await([&result] { return result->has_value(); });
    if (!*result) return response_with(Error(ErrorCode::timed_out));
    const SqsResult& ended = **result;
    expect(ended.details.violation.empty(), "Q31", ended.details.violation);
    return ended.response ? *ended.response : response_with(ended.response.error());
}

}  // namespace quern::harness
