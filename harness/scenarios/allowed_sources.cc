#include "harness/scenarios/scripts.h"

#include <algorithm>
#include <memory>

#include "harness/plan/concerns.h"
#include "system/metadata/validate.h"

namespace quern::harness {

namespace {

constexpr const char* allowing_queue = "allow-dead.fifo";
constexpr const char* allowed_queue = "allow-source.fifo";
// A balancer that has heard nothing for two seconds no longer uses its cache.
constexpr Duration policy_known_within = Duration::seconds(3);

class AllowedSources : Script {
public:
    explicit AllowedSources(const Script& script)
        : Script(script), random_(draw(bed_.plan().seed, Concern::features, 0, 4)) {
        SqsOptions options = sqs_options(1, {sim::admin_key_id, sim::admin_secret}, random_.next());
        if (bed_.plan().uses_sqs()) sdk_.emplace(bed_.host().client_env(1), std::move(options)).settle();
    }

    void run() {
        const wire::CreateQueueRequest creation{{.content_deduplication = 1, .group_deduplication = 1}, {}};
        using enum metadata::Sources;
        const bool good = call(OpKind::create_queue, allowing_queue, creation) &&
                          call(OpKind::create_queue, allowed_queue, creation) && try_policy({.sources = none}) &&
                          try_policy({.sources = all}) &&
                          try_policy({.sources = listed, .listed_sources = {"allow-other.fifo"}}) &&
                          try_policy({.sources = listed, .listed_sources = {"allow-other.fifo", allowed_queue}});
        if (good) try_dead_letter();
        if (good && sdk_ && try_timestamps()) try_access_policy();
        sdk_.reset();
        delete_queues("allow-", "L15");
    }

private:
    // Returns the response if it is ok or invalid_argument.
    std::optional<wire::Response> call(OpKind kind, const char* queue, wire::Operation operation, bool native = false) {
        const wire::Request request = request_by_name(queue, std::move(operation));
        std::optional<wire::Response> response =
            sdk_ && !native ? call_over_sqs(kind, request) : administrator_.ask(request, {ErrorCode::invalid_argument});
        expect(response.has_value(), "L15", std::string(op_kind_name(kind)) + " fails on queue " + queue);
        return response;
    }

    std::optional<wire::Response> call_over_sqs(OpKind kind, const wire::Request& request) {
        wire::Response response = call_sqs(*sdk_, kind, request, random_);
        const ErrorCode code = response.error.code;
        if (code != ErrorCode::ok && code != ErrorCode::invalid_argument) return std::nullopt;
        return response;
    }

    bool set_policy(metadata::QueuePolicies policy) {
        policy.throughput_per_group = random_.chance(1, 2);
        const wire::SetAttributesRequest change{{}, metadata::sources_bit | metadata::throughput_bit, policy};
        if (!call(OpKind::set_attributes, allowing_queue, change)) return false;
        const auto reads_back = [&](bool native) {
            const auto response = call(OpKind::status, allowing_queue, wire::QueueStatusRequest{}, native);
            const auto* status = response ? std::get_if<wire::QueueStatusResponse>(&response->body) : nullptr;
            // The SQS client sometimes sets this as well, and checks it itself.
            if (status != nullptr) policy.encryption = status->record.policies->encryption;
            return response && expect(status != nullptr && *status->record.policies == policy, "Q33",
                                      "a redrive allow policy or FifoThroughputLimit does not read back as it was set");
        };
        return reads_back(true) && reads_back(false);
    }

    bool try_policy(const metadata::QueuePolicies& policy) {
        const uint32_t mask = metadata::attribute_bit("receives_max") | metadata::dead_letter_queue_bit;
        if (!call(OpKind::set_attributes, allowed_queue, wire::SetAttributesRequest{{}, mask}) || !set_policy(policy))
            return false;
        const wire::SetAttributesRequest naming{{.receives_max = 1}, mask, metadata::QueuePolicies{allowing_queue}};
        const std::optional<wire::Response> response = call(OpKind::set_attributes, allowed_queue, naming);
        const bool allowed =
            policy.sources == metadata::Sources::all || std::ranges::count(policy.listed_sources, allowed_queue) > 0;
        return response && expect((response->error.code == ErrorCode::ok) == allowed, "Q32",
                                  allowed ? "a redrive allow policy refuses a source that it allows"
                                          : "a redrive allow policy accepts a source that it does not allow");
    }

    std::optional<metadata::QueueRecord> read_record(bool native) {
        const auto response = call(OpKind::status, allowing_queue, wire::QueueStatusRequest{}, native);
        const auto* status = response ? std::get_if<wire::QueueStatusResponse>(&response->body) : nullptr;
        return status != nullptr ? std::optional(status->record) : std::nullopt;
    }

    // The queue was last changed some seconds after its creation. The SQS client does not always ask for the times.
    bool try_timestamps() {
        const auto real = read_record(true);
        const auto told = read_record(false);
        const auto agree = [](ClusterTime a, ClusterTime b) { return a.ms == 0 || a.ms / 1000 == b.ms / 1000; };
        return real && told &&
               expect(agree(told->created, real->created) && agree(told->modified, real->modified), "Q33",
                      "CreatedTimestamp or LastModifiedTimestamp is not that of the queue");
    }

    // The statements that the cluster enforces must be those of the text.
    void try_access_policy() {
        using metadata::Action;
        const metadata::QueuePolicies policy{
            .statements = {{metadata::Effect::allow, action_bit(Action::send), {"111122223333"}},
                           {metadata::Effect::deny, action_bit(Action::purge), {"444455556666/guest"}}},
            .document = R"({"Statement":[)"
                        R"({"Effect":"Allow","Principal":{"AWS":"111122223333"},"Action":"sqs:SendMessage"},)"
                        R"({"Effect":"Deny","Principal":{"AWS":"arn:aws:iam::444455556666:user/guest"},)"
                        R"("Action":"sqs:PurgeQueue"}]})"};
        for (const metadata::QueuePolicies& wanted : {policy, metadata::QueuePolicies{}}) {
            const wire::SetAttributesRequest change{{}, metadata::policy_bit, wanted};
            const auto record = call(OpKind::set_attributes, allowing_queue, change) ? read_record(true) : std::nullopt;
            if (!record || !expect(record->policies->statements == wanted.statements, "Q33",
                                   "a queue does not have the statements of the Policy that was set"))
                return;
        }
    }

    bool has_waiting_dead_letter() {
        const auto response = call(OpKind::status, allowed_queue, wire::QueueStatusRequest{}, true);
        const auto* status = response ? std::get_if<wire::QueueStatusResponse>(&response->body) : nullptr;
        return status != nullptr && status->transfers.leaving > 0;
    }

    void try_dead_letter() {
        if (!set_policy({.sources = metadata::Sources::none})) return;
        supervisor_.wait(policy_known_within);
        const client::OutgoingMessage message = client::OutgoingMessage::of("x", {"g"});
        call(OpKind::send, allowed_queue, wire::SendRequest{{{message.content.span(), 1, -1, message.label_bytes}}},
             true);
        for (int round = 0; round < 2; ++round)
            call(OpKind::receive, allowed_queue, wire::ReceiveRequest{1, 0, 0}, true);
        supervisor_.wait(Duration::milliseconds(500));
        if (!expect(has_waiting_dead_letter(), "Q32", "a dead letter does not wait for a queue that allows no source"))
            return;
        if (!set_policy({.sources = metadata::Sources::all})) return;
        expect(supervisor_.poll([this] { return !has_waiting_dead_letter(); }), "L11",
               "a dead letter does not move once its source is allowed");
    }

    Prng random_;
    std::optional<SqsClient> sdk_;
};

}  // namespace

void try_allowed_sources(const Script& script) { AllowedSources(script).run(); }

}  // namespace quern::harness
