#include "harness/run/feature_queues.h"

#include <fmt/format.h>

#include "harness/plan/concerns.h"
#include "harness/run/judging.h"
#include "harness/run/state_trial.h"
#include "harness/run/turn_steps.h"
#include "system/metadata/validate.h"

namespace quern::harness {

namespace {

constexpr Duration dead_letters_move_within = Duration::seconds(240);
constexpr size_t trial_steps = 1500;

wire::Request on_feature_queue(const char* name, wire::Operation operation) {
    wire::Request request;
    request.queue_name = name;
    request.operation = std::move(operation);
    return request;
}

std::optional<wire::QueueStatusResponse> status_of(Administrator& administrator, const char* name) {
    const std::optional<wire::Response> answer = administrator.ask(on_feature_queue(name, wire::QueueStatusRequest{}));
    return answer ? std::optional(std::get<wire::QueueStatusResponse>(answer->body)) : std::nullopt;
}

}  // namespace

FeatureQueues::FeatureQueues(TestBed& bed, Supervisor& supervisor)
    : bed_(bed), supervisor_(supervisor), found_([&bed](std::string text) { bed.found("Q12", std::move(text)); }) {
    for (uint32_t number = first_client; number < first_client + clients; ++number) {
        clients_.push_back(std::make_unique<FeatureClient>(
            bed.host().client_env(number),
            client_options(bed.plan(), bed.cluster().client_endpoints(), sim::admin_key_id, sim::admin_secret),
            draw(bed.plan().seed, Concern::features, number, 0), found_));
    }
}

bool FeatureQueues::prepare(Administrator& administrator) {
    run_state_trial(draw(bed_.plan().seed, Concern::features, 0, 0), trial_steps, bed_.verdict());
    turn_steps = 0;  // no node has taken these
    return std::ranges::all_of(FeatureClient::queues, [&](const FeatureClient::Queue& queue) {
        return administrator.ask(on_feature_queue(queue.name, FeatureClient::creation(queue))).has_value();
    });
}

void FeatureQueues::start() {
    for (const auto& client : clients_) client->start();
}

void FeatureQueues::rest() {
    for (const auto& client : clients_) client->stop();
}

// Returns false if the time has passed first.
bool FeatureQueues::await(Callback<bool()> reached) {
    for (const sim::SimTime limit = bed_.now() + dead_letters_move_within; !reached();
         supervisor_.wait(Duration::milliseconds(500))) {
        if (bed_.now() >= limit || !bed_.clock().time_left()) return false;
    }
    return true;
}

// Returns what has not happened; nothing if all has. A call that its client has given up may still change a queue, so
// each look sets the attributes right again.
std::string FeatureQueues::come_to_rest(Administrator& administrator) {
    const auto quiet = [this] {
        return std::ranges::all_of(clients_, [](const auto& one) { return one->calls_under_way() == 0; });
    };
    if (!await(quiet)) return "calls on the feature queues have not ended";
    std::string left;
    await([&] {
        left.clear();
        for (const FeatureClient::Queue& queue : FeatureClient::queues) {
            const wire::CreateQueueRequest usual = FeatureClient::creation(queue);
            const uint32_t mask = metadata::attribute_mask_all() | metadata::dead_letter_queue_bit;
            administrator.ask(on_feature_queue(queue.name, usual), {ErrorCode::queue_already_exists});
            administrator.ask(
                on_feature_queue(queue.name, wire::SetAttributesRequest{usual.attributes, mask, usual.policies}));
            const std::optional<wire::QueueStatusResponse> status = status_of(administrator, queue.name);
            if (!status || status->transfers.leaving > 0)
                left = fmt::format("messages have not left queue {}", queue.name);
            if (status && !status->transfers.redrives.empty() && status->transfers.redrives.back().is_active()) {
                left = fmt::format("the redrive of queue {} has not ended", queue.name);
            }
        }
        return left.empty();
    });
    return left;
}

// More dead letters than one receive passes over stand before a good message.
std::string FeatureQueues::poison_many(Administrator& administrator) {
    const FeatureClient::Queue fresh{"f-poison", "f-dead"};
    const auto count = static_cast<uint32_t>(bed_.cluster().shape().tables.group.passed_per_receive_max + 1);
    const queue::SendEntry entry{as_bytes(std::string_view("x")), 1};
    bool good = true;
    const auto ask = [&](wire::Operation operation) {
        std::optional<wire::Response> answer = administrator.ask(on_feature_queue(fresh.name, std::move(operation)));
        good = good && answer;
        const auto* got = answer ? std::get_if<wire::ReceiveResponse>(&answer->body) : nullptr;
        return got == nullptr ? 0 : got->messages.size();
    };
    ask(FeatureClient::creation(fresh));
    ask(wire::SendRequest{std::vector(count, entry)});
    for (int round = 0; round < 2; ++round) ask(wire::ReceiveRequest{count, 0, 0});
    ask(wire::SendRequest{{entry}});
    if (ask(wire::ReceiveRequest{1, 0, 0}) == 0 && good) return "a receive finds nothing behind many dead letters";
    const bool moved = await([&] {
        const std::optional<wire::QueueStatusResponse> status = status_of(administrator, fresh.name);
        return status && status->transfers.leaving == 0;
    });
    return moved ? "" : "many dead letters have not moved";
}

void FeatureQueues::settle(Administrator& administrator) {
    std::string left = come_to_rest(administrator);
    if (left.empty() && bed_.plan().seed % 4 == 0 && has_usual_limits(bed_.plan())) left = poison_many(administrator);
    if (!administrator.delete_queues("f-") && left.empty()) left = "the feature queues cannot be deleted";
    if (!left.empty() && bed_.clock().time_left()) bed_.found("L11", "long after the heal " + left);
}

}  // namespace quern::harness
