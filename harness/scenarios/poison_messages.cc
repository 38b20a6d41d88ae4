#include "harness/scenarios/scripts.h"

namespace quern::harness {

namespace {

struct PoisonMessages : Script {
    bool good = true;

    std::optional<wire::Response> call(wire::Operation operation) {
        auto response = good ? administrator_.ask(request_by_name("poison", std::move(operation))) : std::nullopt;
        good = response.has_value();
        return response;
    }

    void run() {
        good = administrator_.create_queue("poison-dead");
        const auto count = static_cast<uint32_t>(bed_.cluster().shape().tables.group.passed_per_receive_max + 1);
        const queue::SendEntry entry{as_bytes(std::string_view("x")), 1};
        call(wire::CreateQueueRequest{{.receives_max = 2}, {}, metadata::QueuePolicies{"poison-dead"}});
        call(wire::SendRequest{std::vector(count, entry)});
        for (int round = 0; round < 2; ++round) call(wire::ReceiveRequest{count, 0, 0});
        call(wire::SendRequest{{entry}});
        // With a lease of no length, each retry would count as a receive, and make this message a dead letter too.
        const auto received = call(wire::ReceiveRequest{1, 0, liveness_bound.to_milliseconds()});
        const auto have_moved = [this] {
            const auto status = call(wire::QueueStatusRequest{});
            return status && std::get<wire::QueueStatusResponse>(status->body).transfers.leaving == 0;
        };
        if (expect(received && !std::get<wire::ReceiveResponse>(received->body).messages.empty(), "L11",
                   "a receive finds nothing behind many dead letters"))
            expect(supervisor_.poll(have_moved), "L11", "many dead letters have not moved");
        delete_queues("poison", "L11");
    }
};

}  // namespace

void try_poison_messages(const Script& script) { PoisonMessages{script}.run(); }

}  // namespace quern::harness
