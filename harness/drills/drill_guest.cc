#include "harness/drills/drill_guest.h"

#include "harness/testbed/client_numbers.h"

namespace quern::harness {

bool DrillGuest::visit(Callback<void()> script) {
    const std::optional<wire::Response> made = administrator_.ask(request(wire::CreateQueueRequest{}));
    if (!made) return false;
    group_ = std::get<wire::QueueResponse>(made->body).record.group;
    new_client();
    script();
    client_.reset();
    expect(administrator_.delete_queues(queue), "the queue of a drill cannot be deleted");
    return true;
}

sim::Machine& DrillGuest::machine() const { return drill_.bed.host().machine(client_numbers::guest); }

sim::Machine* DrillGuest::leader() const {
    for (sim::Machine* machine : drill_.bed.cluster().storage_machines()) {
        if (drill_.ground.status_on(*machine, group_).leader_ready) return machine;
    }
    return nullptr;
}

sim::Machine* DrillGuest::await_leader() const {
    drill_.ground.expect(invariant_, "a group has a leader", drill_.bed.cluster().shape().election_timeout * 10,
                         [this] { return leader() != nullptr; });
    return leader();
}

void DrillGuest::expect(bool holds, const std::string& otherwise) const {
    if (!holds && good()) drill_.bed.found(invariant_, otherwise);
}

client::Client& DrillGuest::new_client(Duration attempt_timeout) {
    client::Options options;
    options.endpoints = drill_.bed.cluster().client_endpoints();
    options.key_id = sim::admin_key_id;
    options.secret = sim::admin_secret;
    options.attempt_timeout = attempt_timeout;
    client_ = std::make_unique<client::Client>(drill_.bed.host().client_env(client_numbers::guest), std::move(options));
    return *client_;
}

Conversation DrillGuest::converse(size_t endpoint, hostile::Credentials as) const {
    return {drill_.bed, drill_.bed.host().client_env(client_numbers::guest),
            drill_.bed.cluster().client_endpoints()[endpoint], std::move(as)};
}

wire::Request DrillGuest::request(wire::Operation operation) {
    wire::Request request;
    request.queue_name = queue;
    request.operation = std::move(operation);
    return request;
}

wire::Request DrillGuest::stamped(wire::Operation operation, Duration deadline) {
    const ClusterTime now{drill_.bed.world().wall_now().ns / 1'000'000};
    wire::Request stamped = request(std::move(operation));
    stamped.token = {SessionId{++tokens_}, 1, 1, now.plus_ms(60'000)};
    stamped.deadline_ms = deadline.to_milliseconds();
    return stamped;
}

DrillGuest::Call DrillGuest::begin(wire::Operation operation, client::CallOptions options) {
    return std::make_unique<AwaitedCall>(*client_, request(std::move(operation)), options);
}

wire::Response DrillGuest::succeeds(const Call& call, const std::string& what, Duration within) {
    std::optional<wire::Response>& answer = call->answer();
    if (!good() || !drill_.ground.expect(invariant_, what, within, [&] { return answer.has_value(); })) return {};
    expect(answer->error.code == ErrorCode::ok, "this failed: " + what + ": " + answer->error.to_string());
    return std::move(*answer);
}

void DrillGuest::put_message() {
    expect(administrator_.ask(request(one_message())).has_value(), "no message can be sent");
}

void DrillGuest::purge() {
    expect(administrator_.ask(request(wire::PurgeRequest{})).has_value(), "a queue cannot be purged");
}

size_t messages_in(const std::optional<wire::Response>& answer) {
    const auto* received = answer ? std::get_if<wire::ReceiveResponse>(&answer->body) : nullptr;
    return received == nullptr ? 0 : received->messages.size();
}

}  // namespace quern::harness
