#include "harness/scenarios/subscription_run.h"

#include <fmt/format.h>

#include "harness/plan/concerns.h"
#include "harness/testbed/client_numbers.h"

namespace quern::harness {

namespace {

constexpr Duration subscription_ends_within = Duration::seconds(120);

wire::Request on_subscribed_queue(wire::Operation operation) {
    wire::Request request;
    request.queue_name = Subscriber::queue;
    request.operation = std::move(operation);
    return request;
}

// The library's consumers have the subscriber's user, and keep up to three long polls each waiting on an empty queue.
bool consumers_may_take_all_polls(TestBed& bed) {
    constexpr size_t polls_per_consumer_max = 3;
    const auto consumers = static_cast<size_t>(bed.plan().library_clients);
    return consumers * polls_per_consumer_max >= bed.cluster().shape().tables.polls_max;
}

}  // namespace

SubscriptionRun::SubscriptionRun(TestBed& bed, Supervisor& supervisor)
    : bed_(bed),
      supervisor_(supervisor),
      client_(bed.host().client_env(client_numbers::subscriber),
              client_options(bed.plan(), bed.cluster().client_endpoints(), sim::admin_key_id, sim::admin_secret)),
      subscriber_(client_, draw(bed.plan().seed, Concern::features, 0, 3),
                  [&bed](const char* invariant, std::string text) { bed.found(invariant, std::move(text)); }) {}

bool SubscriptionRun::prepare(Administrator& administrator) {
    return administrator.ask(on_subscribed_queue(wire::CreateQueueRequest{{.content_deduplication = 1}, {}}))
        .has_value();
}

// Messages expire if most clocks jump by days.
bool SubscriptionRun::has_expired_messages(Administrator& administrator) {
    const std::optional<wire::Response> status = administrator.ask(on_subscribed_queue(wire::QueueStatusRequest{}));
    return status && std::get<wire::QueueStatusResponse>(status->body).counters.expired > 0;
}

void SubscriptionRun::settle(Administrator& administrator) {
    const auto done = [this] { return subscriber_.unfinished() == 0; };
    const sim::SimTime limit = bed_.now() + subscription_ends_within;
    while (!done() && bed_.now() < limit && bed_.clock().time_left())
        supervisor_.run_until(done, Duration::milliseconds(100));
    const bool starved = subscriber_.is_throttled() && consumers_may_take_all_polls(bed_);
    if (!done() && !starved && !has_expired_messages(administrator) && bed_.clock().time_left()) {
        bed_.found("C4", fmt::format("long after the heal a subscription has not handed over {} acknowledged messages",
                                     subscriber_.unfinished()));
    }
    subscriber_.stop();
    if (!administrator.delete_queues(Subscriber::queue) && bed_.clock().time_left()) {
        bed_.found("L15", "the subscriber's queue cannot be deleted after the heal");
    }
}

}  // namespace quern::harness
