#include "harness/scenarios/subscription_run.h"

#include <fmt/format.h>

#include "harness/plan/concerns.h"
#include "harness/testbed/client_numbers.h"

namespace quern::harness {

namespace {

// The library's consumers have the subscriber's user, and keep up to three long polls each waiting on an empty queue.
bool consumers_may_take_all_polls(TestBed& bed) {
    constexpr size_t polls_per_consumer_max = 3;
    const auto consumers = static_cast<size_t>(bed.plan().library_clients);
    return consumers * polls_per_consumer_max >= bed.cluster().shape().tables.polls_max;
}

}  // namespace

SubscriptionRun::SubscriptionRun(const Script& script)
    : Workload(script),
      client_(add_client_machine(client_numbers::subscriber), planned_options()),
      subscriber_(client_, draw(bed_.plan().seed, Concern::features, 0, 3),
                  bed_.cluster().shape().tuning.requests_per_connection_max,
                  [this](const char* invariant, std::string text) { bed_.found(invariant, std::move(text)); }) {}

bool SubscriptionRun::prepare() {
    return administrator_
        .ask(request_by_name(Subscriber::queue, wire::CreateQueueRequest{{.content_deduplication = 1}, {}}))
        .has_value();
}

// Messages expire if most clocks jump by days.
bool SubscriptionRun::has_expired_messages() {
    const std::optional<wire::Response> status =
        administrator_.ask(request_by_name(Subscriber::queue, wire::QueueStatusRequest{}));
    return status && std::get<wire::QueueStatusResponse>(status->body).counters.expired > 0;
}

void SubscriptionRun::check(Stage stage) {
    if (stage != Stage::answered) return;
    const sim::SimTime usual = bed_.now() + Duration::seconds(120);
    const bool done = supervisor_.await([this] { return subscriber_.unfinished() == 0; });
    // A starved subscription may get a poll through now and then, and reports the next refusal only at its timeout.
    const Duration between_refusals = Duration::milliseconds(bed_.plan().request_timeout_ms) + Duration::seconds(45);
    const bool starved = subscriber_.was_throttled_within(between_refusals) && consumers_may_take_all_polls(bed_);
    if (done && !starved && bed_.now() > usual) bed_.late("C4", "a subscription still hands over messages");
    expect(done || starved || has_expired_messages(), "C4",
           fmt::format("a subscription has not handed over {} acknowledged messages", subscriber_.unfinished()));
    subscriber_.stop();
    delete_queues(Subscriber::queue, "L15");
}

}  // namespace quern::harness
