#include "harness/scenarios/poison_messages.h"

#include "harness/audit/turn_steps.h"
#include "harness/plan/concerns.h"
#include "harness/scenarios/state_trial.h"
#include "harness/testbed/judging.h"

namespace quern::harness {

namespace {

constexpr size_t trial_steps = 1500;
constexpr Duration poison_moves_within = Duration::seconds(240);
constexpr const char* poisoned_queue = "poison";
constexpr const char* poison_target = "poison-dead";

// Returns what went wrong; empty if nothing did.
std::string send_many_poison_messages(TestBed& bed, Supervisor& supervisor, Administrator& administrator) {
    bool good = administrator.create_queue(poison_target);
    const auto call = [&](wire::Operation operation) {
        wire::Request request;
        request.queue_name = poisoned_queue;
        request.operation = std::move(operation);
        std::optional<wire::Response> response = good ? administrator.ask(request) : std::nullopt;
        good = response.has_value();
        return response;
    };
    const auto count = static_cast<uint32_t>(bed.cluster().shape().tables.group.passed_per_receive_max + 1);
    const queue::SendEntry entry{as_bytes(std::string_view("x")), 1};
    call(wire::CreateQueueRequest{{.receives_max = 2}, {}, metadata::QueuePolicies{poison_target}});
    call(wire::SendRequest{std::vector(count, entry)});
    for (int round = 0; round < 2; ++round) call(wire::ReceiveRequest{count, 0, 0});
    call(wire::SendRequest{{entry}});
    const std::optional<wire::Response> received = call(wire::ReceiveRequest{1, 0, 0});
    if (!received) return "a queue with many dead letters does not respond";
    if (std::get<wire::ReceiveResponse>(received->body).messages.empty())
        return "a receive finds nothing behind many dead letters";
    for (const sim::SimTime limit = bed.now() + poison_moves_within; good && bed.now() < limit;) {
        const std::optional<wire::Response> status = call(wire::QueueStatusRequest{});
        if (status && std::get<wire::QueueStatusResponse>(status->body).transfers.leaving == 0) return {};
        supervisor.wait(Duration::milliseconds(200));
    }
    return "many dead letters have not moved";
}

}  // namespace

void maybe_run_state_trial(TestBed& bed) {
    const uint64_t seed = draw(bed.plan().seed, Concern::features, 0, 0);
    if (bed.plan().dead_letters == 0 || seed % 8 != 0) return;
    run_state_trial(seed, trial_steps, bed.verdict());
    turn_steps = 0;  // no node has taken these
}

void maybe_send_many_poison_messages(TestBed& bed, Supervisor& supervisor, Administrator& administrator) {
    const RunPlan& plan = bed.plan();
    if (plan.dead_letters == 0 || plan.seed % 8 != 0 || !has_usual_limits(plan)) return;
    std::string wrong = send_many_poison_messages(bed, supervisor, administrator);
    if (!administrator.delete_queues(poisoned_queue) && wrong.empty())
        wrong = "queues with dead letters cannot be deleted";
    if (!wrong.empty() && bed.clock().time_left()) bed.found("L11", "long after the heal " + wrong);
}

}  // namespace quern::harness
