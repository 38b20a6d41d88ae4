#include "harness/capacity/queue_loads.h"

#include <algorithm>

namespace quern::harness::capacity {

namespace {

template <typename Done>
void await_loads(sim::World& world, const std::vector<std::unique_ptr<cli::Load>>& loads, Done done) {
    const sim::SimTime limit = world.now() + Duration::seconds(30);
    const auto is_done = [&](const std::unique_ptr<cli::Load>& load) { return done(*load); };
    while (!std::ranges::all_of(loads, is_done) && world.now() < limit) world.run_for(Duration::milliseconds(1));
}

}  // namespace

void QueueLoads::add(const std::string& queue, const QueueLoad& load) {
    cli::LoadOptions options;
    options.operation = load.sends_only ? cli::LoadOperation::send : cli::LoadOperation::cycle;
    options.queue = queue;
    options.in_flight = load.in_flight;
    options.size_bytes = load.size_bytes;
    options.producers = load.producers;
    options.consumers = load.consumers;
    options.sends_per_second = load.rate;
    options.batch = load.batch;
    // A queue with many partitions has more messages in flight than the usual bound allows.
    options.lead_max = std::max<uint64_t>(options.lead_max, uint64_t{8} * load.in_flight);
    options.client = cluster_.client_options();
    loads_.push_back(std::make_unique<cli::Load>(cluster_.client_env(), std::move(options)));
    if (!load.sends_only) cycles_.push_back(loads_.back().get());
}

void QueueLoads::start() {
    for (cli::Load* load : cycles_) load->start_receiving();
    for (const auto& load : loads_) {
        load->start_sending();
        load->stop_sending();
    }
    await_loads(cluster_.world(), loads_,
                [this](const cli::Load& load) { return cycles_.empty() ? load.idle_senders() : load.drained(); });
    // Paced producers must not all send at the same instant.
    for (const auto& load : loads_) {
        load->start_sending();
        cluster_.world().run_for(Duration::milliseconds(10) / static_cast<int64_t>(loads_.size()));
    }
}

void QueueLoads::fill(uint64_t messages) {
    for (const auto& load : loads_) {
        load->start_sending();
        cluster_.world().run_until([&] { return load->sent() >= messages; }, Duration::seconds(30));
        load->stop_sending();
    }
    await_loads(cluster_.world(), loads_, [](const cli::Load& load) { return load.idle_senders(); });
}

std::vector<Histogram> QueueLoads::measure(Duration time) {
    for (const auto& load : loads_) load->begin_measuring();
    cluster_.world().run_for(time);
    std::vector<Histogram> latencies;
    latencies.reserve(loads_.size());
    for (const auto& load : loads_) {
        load->end_measuring();
        latencies.push_back(load->latency_ns());
    }
    return latencies;
}

uint64_t QueueLoads::acknowledged() const {
    uint64_t messages = 0;
    for (const auto& load : loads_) messages += load->sent();
    return messages;
}

void QueueLoads::finish(Delivery& delivery) {
    for (const auto& load : loads_) {
        load->stop_sending();
        load->start_receiving();
    }
    await_loads(cluster_.world(), loads_, [](const cli::Load& load) { return load.drained(); });
    delivery.acknowledged += acknowledged();
    for (const auto& load : loads_) {
        delivery.lost += load->check().missing();
        delivery.duplicated += load->check().duplicated();
        delivery.errors += load->errors() + (load->idle_senders() ? 0 : 1);
    }
}

Latency latency_of(const Histogram& nanoseconds) {
    const auto time = [](uint64_t ns) { return Duration{static_cast<int64_t>(ns)}; };
    return {nanoseconds.count(), time(nanoseconds.quantile(500'000)), time(nanoseconds.quantile(990'000)),
            time(nanoseconds.max())};
}

}  // namespace quern::harness::capacity
