#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "harness/checkers/check_reasons.h"
#include "harness/plan/concerns.h"
#include "harness/scenarios/scripts.h"

namespace quern::harness {

namespace {

class Regions : Script {
public:
    explicit Regions(const Script& script) : Script(script) {}

    void run() {
        std::array<Region, 3> regions{{{bed_.plan().region()}, {"us-east-1"}, {"sa-east-1"}}};
        for (Region& region : regions) {
            SqsOptions options = sqs_options(1, {sim::admin_key_id, sim::admin_secret}, random_.next());
            options.is_home_region = std::exchange(options.region, region.name) == region.name;
            region.sdk.emplace(bed_.host().client_env(1), std::move(options)).settle();
        }
        for (int i = 0; i < 30 && is_known_; ++i) step(regions.at(random_.below(regions.size())));
        for (const Region& region : regions) {
            const std::string name = region.name == bed_.plan().region()
                                         ? queue_
                                         : fmt::format("{}:{}:{}", region.name, metadata::default_account, queue_);
            const wire::Request deletion = request_by_name(name, wire::DeleteQueueRequest{});
            expect(administrator_.ask(deletion, {ErrorCode::queue_does_not_exist}).has_value(), "L15",
                   name + " cannot be deleted");
        }
    }

private:
    struct Region {
        std::string name;
        std::optional<SqsClient> sdk{};
        bool has_queue = false;
        size_t ready = 0;
    };

    void await_service(Region& region, OpKind kind, const wire::Request& request) {
        const std::string what = fmt::format("{} fails in {}", op_kind_name(kind), region.name);
        bed_.late("L15", what);
        supervisor_.eventually("L15", [&] {
            return comes_of_faults(call_sqs(*region.sdk, kind, request, random_).error.code) ? what : "";
        });
    }

    wire::Response call(Region& region, OpKind kind, wire::Operation operation) {
        const bool lists = kind == OpKind::list_queues;
        const wire::Request request = request_by_name(lists ? "" : queue_, std::move(operation));
        wire::Response response = call_sqs(*region.sdk, kind, request, random_);
        const ErrorCode code = response.error.code;
        is_known_ = code == ErrorCode::ok || !comes_of_faults(code);
        if (!is_known_) await_service(region, kind, request);
        ++bed_.tallies()[region.has_queue ? "regions.present" : "regions.absent"];
        holds(region, code == (region.has_queue || lists ? ErrorCode::ok : ErrorCode::queue_does_not_exist),
              fmt::format("{} ends with {}", op_kind_name(kind), response.error.to_string()));
        return response;
    }

    void holds(const Region& region, bool condition, const std::string& otherwise) {
        is_known_ = is_known_ && expect(condition, "Q35",
                                        fmt::format("in {}, where the queue {}, {}", region.name,
                                                    region.has_queue ? "exists" : "does not exist", otherwise));
    }

    void step(Region& region) {
        const uint64_t choice = random_.below(10);
        if (!region.has_queue && random_.chance(1, 2)) {
            region.has_queue = true;
            region.ready = 0;
            call(region, OpKind::create_queue, wire::CreateQueueRequest{});
        } else if (choice < 4) {
            const auto message = client::OutgoingMessage::of(region.name, {});
            call(region, OpKind::send,
                 wire::SendRequest{{{message.content.span(), message.body_bytes, -1, message.label_bytes}}});
            ++region.ready;
        } else if (choice < 7) {
            const wire::Response response = call(region, OpKind::receive, wire::ReceiveRequest{10, 0, 3'600'000});
            const auto* received = std::get_if<wire::ReceiveResponse>(&response.body);
            if (received == nullptr) return;
            const size_t own = std::min<size_t>(region.ready, 10);
            region.ready -= own;
            const auto is_own = [&](const auto& message) { return message.body() == region.name; };
            holds(region, received->messages.size() == own && std::ranges::all_of(received->messages, is_own),
                  "a receive does not return the messages that were sent there");
        } else if (choice < 9) {
            const wire::Response response = call(region, OpKind::list_queues, wire::ListQueuesRequest{queue_, ""});
            const auto* page = std::get_if<wire::ListQueuesResponse>(&response.body);
            holds(region, page != nullptr && page->names == std::vector(region.has_queue ? 1 : 0, queue_),
                  "a listing says otherwise");
        } else {
            call(region, OpKind::delete_queue, wire::DeleteQueueRequest{});
            region.has_queue = false;
        }
    }

    const std::string queue_ = "regional";
    Prng random_{draw(bed_.plan().seed, Concern::features, 6, 0)};
    bool is_known_ = true;  // no call has failed, so the regions are as modelled
};

}  // namespace

void try_regions(const Script& script) { Regions(script).run(); }

}  // namespace quern::harness
