#include "harness/scenarios/scripts.h"

namespace quern::harness {

namespace {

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

struct PoisonMessages : Script {
    void run() {
        const std::string wrong = send_many_poison_messages(bed_, supervisor_, administrator_);
        expect(wrong.empty(), "L11", wrong);
        delete_queues(poisoned_queue, "L11");
    }
};

}  // namespace

void try_poison_messages(const Script& script) { PoisonMessages{script}.run(); }

}  // namespace quern::harness
