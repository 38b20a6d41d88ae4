#include "harness/scenarios/feature_queues.h"

#include <fmt/format.h>

#include "harness/audit/turn_steps.h"
#include "harness/plan/concerns.h"
#include "harness/plan/small_limits.h"
#include "harness/scenarios/state_trial.h"
#include "harness/testbed/judging.h"
#include "system/metadata/validate.h"

namespace quern::harness {

namespace {

constexpr Duration dead_letters_move_within = Duration::seconds(240);
constexpr Duration partitioned_within = Duration::seconds(20);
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

std::vector<FeatureClient::Queue> all_feature_queues() {
    std::vector<FeatureClient::Queue> all(FeatureClient::queues.begin(), FeatureClient::queues.end());
    all.insert(all.end(), {{DoorClient::queue, nullptr}, {Subscriber::queue, nullptr}});
    return all;
}

DoorClient::Options door_options(TestBed& bed) {
    DoorClient::Options options{bed.cluster().client_endpoints(), sim::admin_key_id, sim::admin_secret};
    for (Endpoint& door : options.doors) door.port = sim::sqs_port;
    options.repeats_invocation_ids = !throttles(bed.plan().limits);
    const uint32_t host = bed.host().machine(client_numbers::of_sqs).index();
    options.corrupted = [&bed, host] { return bed.world().fabric().corrupted_for(host); };
    return options;
}

}  // namespace

FeatureQueues::FeatureQueues(TestBed& bed, Supervisor& supervisor)
    : bed_(bed),
      supervisor_(supervisor),
      found_([&bed](const char* invariant, std::string text) { bed.found(invariant, std::move(text)); }),
      ledger_([this](const char* invariant, std::string text) { found_(invariant, std::move(text)); }) {
    const auto seed_of = [&bed](uint64_t who, uint64_t what) {
        return draw(bed.plan().seed, Concern::features, who, what);
    };
    const bool careful = seed_of(0, 1) % 2 == 0;
    for (uint32_t number = first_client; number < first_client + clients; ++number) {
        clients_.push_back(std::make_unique<FeatureClient>(
            bed.host().client_env(number),
            client_options(bed.plan(), bed.cluster().client_endpoints(), sim::admin_key_id, sim::admin_secret),
            seed_of(number, 0), careful, ledger_, found_));
    }
    door_client_.emplace(bed.host().client_env(client_numbers::of_sqs), door_options(bed), seed_of(0, 2), ledger_,
                         found_);
    subscriber_.emplace(clients_.back()->library(), seed_of(0, 3), ledger_, found_);
}

bool FeatureQueues::prepare(Administrator& administrator) {
    run_state_trial(draw(bed_.plan().seed, Concern::features, 0, 0), trial_steps, bed_.verdict());
    turn_steps = 0;  // no node has taken these
    const bool created = std::ranges::all_of(all_feature_queues(), [&](const FeatureClient::Queue& queue) {
        wire::CreateQueueRequest creation = FeatureClient::creation(queue);
        if (std::string_view(queue.name) == DoorClient::queue) {
            creation.attributes.message_bytes_max = DoorClient::message_bytes_max;
        }
        return administrator.ask(on_feature_queue(queue.name, std::move(creation))).has_value();
    });
    if (created && bed_.plan().hot_queue != 0) partition_sqs_queue(administrator);
    return created;
}

// Partitions seldom come while faults strike, so the queue gets its second one beforehand. That closes during the run
// for lack of load. None is added later: a send that its own retry has overtaken may then be stored twice.
void FeatureQueues::partition_sqs_queue(Administrator& administrator) {
    const auto ask = [&](wire::Operation operation) {
        return administrator.ask(on_feature_queue(DoorClient::queue, std::move(operation)));
    };
    wire::SetAttributesRequest change{{.partitions = 2}, metadata::partitions_mask()};
    ask(change);
    const std::string body(DoorClient::message_bytes_max, 'x');
    const queue::SendEntry entry{as_bytes(body), static_cast<uint32_t>(body.size())};
    for (const sim::SimTime limit = bed_.now() + partitioned_within; bed_.now() < limit && bed_.clock().time_left();
         supervisor_.wait(Duration::milliseconds(200))) {
        const std::optional<wire::QueueStatusResponse> status = status_of(administrator, DoorClient::queue);
        if (status && status->parts.size() > 1)
            return bed_.tell("operator", "the SQS client's queue has two partitions");
        ask(wire::SendRequest{std::vector(4, entry)});
        ask(wire::PurgeRequest{});
    }
    change.attributes.partitions = 1;
    ask(change);
}

void FeatureQueues::start() {
    for (const auto& client : clients_) client->start();
    door_client_->start();
    subscriber_->start();
}

void FeatureQueues::rest() {
    for (const auto& client : clients_) client->stop();
    door_client_->stop();
    subscriber_->stop();
    const RunPlan& plan = bed_.plan();
    const bool had_time =
        plan.faults.faults.empty() && plan.aims.empty() && has_usual_limits(plan) && plan.chaos_ms >= 20'000;
    if (had_time && door_client_->messages_received() == 0)
        bed_.found("L19", "without any fault no message got through the door");
    if (had_time && subscriber_->finished() == 0) bed_.found("L19", "without any fault a subscriber finished nothing");
}

// Returns false if the time has passed first.
bool FeatureQueues::await(Callback<bool()> reached) {
    for (const sim::SimTime limit = bed_.now() + dead_letters_move_within; !reached();
         supervisor_.wait(Duration::milliseconds(500))) {
        if (bed_.now() >= limit || !bed_.clock().time_left()) return false;
    }
    return true;
}

bool FeatureQueues::await_quiet() {
    return await(
        [this] { return std::ranges::all_of(clients_, [](const auto& one) { return one->calls_under_way() == 0; }); });
}

// Returns what has not happened; nothing if all has. A call that its client has given up may still change a queue, so
// each look sets the attributes right again.
std::string FeatureQueues::come_to_rest(Administrator& administrator) {
    if (!await_quiet()) return "calls on the feature queues have not ended";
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

// Takes what the queue hands out now, and makes no dead letters by that. Returns true if it was empty.
bool FeatureQueues::drain_once(Administrator& administrator, const char* queue) {
    const std::optional<wire::QueueStatusResponse> status = status_of(administrator, queue);
    if (!status) return false;
    if (status->counters.expired > 0) ledger_.excuse_expiry();
    if (status->counters.live() == 0) return true;
    if (status->record.attributes.receives_max != 0 || status->record.attributes.paused != 0) {
        const uint32_t mask = metadata::attribute_mask_all() | metadata::dead_letter_queue_bit;
        const QueueAttributes plain = FeatureClient::creation({queue, nullptr}).attributes;
        if (!administrator.ask(on_feature_queue(queue, wire::SetAttributesRequest{plain, mask}))) return false;
    }
    const auto answer = administrator.ask(on_feature_queue(queue, wire::ReceiveRequest{1000, 0, 40'000}));
    if (!answer) return false;
    wire::DeleteRequest deletion;
    for (const wire::ReceivedMessage& message : std::get<wire::ReceiveResponse>(answer->body).messages) {
        ledger_.drained(message.body(), fmt::format("{} of {}", message.seq.value, queue));
        deletion.receipts.push_back(message.receipt);
    }
    if (!deletion.receipts.empty()) administrator.ask(on_feature_queue(queue, std::move(deletion)));
    return false;
}

// A message may move to a queue that was just looked at, so all must be empty twice in a row.
std::string FeatureQueues::drain(Administrator& administrator) {
    std::string full;
    int empty_rounds = 0;
    const bool drained = await([&] {
        full.clear();
        for (const FeatureClient::Queue& queue : all_feature_queues()) {
            if (!drain_once(administrator, queue.name)) full = queue.name;
        }
        empty_rounds = full.empty() ? empty_rounds + 1 : 0;
        return empty_rounds == 2;
    });
    if (drained) ledger_.close();
    return drained ? "" : fmt::format("queue {} cannot be drained", full);
}

void FeatureQueues::abandon(Administrator& administrator) {
    const bool deleted = await_quiet() && administrator.delete_queues("f-");
    if (!deleted && bed_.clock().time_left()) bed_.found("L11", "the feature queues cannot be deleted after the heal");
}

void FeatureQueues::settle(Administrator& administrator) {
    std::string left = come_to_rest(administrator);
    if (left.empty()) left = drain(administrator);
    if (left.empty() && bed_.plan().seed % 4 == 0 && has_usual_limits(bed_.plan())) left = poison_many(administrator);
    if (!administrator.delete_queues("f-") && left.empty()) left = "the feature queues cannot be deleted";
    if (!left.empty() && bed_.clock().time_left()) bed_.found("L11", "long after the heal " + left);
}

}  // namespace quern::harness
