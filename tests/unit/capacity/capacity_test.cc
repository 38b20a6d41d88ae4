// Tests the benchmarks of simulated clusters. High prices keep the number of messages, and so the tests, small.
#include "harness/capacity/capacity.h"

#include <gtest/gtest.h>

#include "harness/capacity/queue_loads.h"

namespace quern::harness::capacity {
namespace {

Costs costs_with(sim::Work work, Duration price) {
    Costs costs{.disk_sync = Duration::microseconds(200)};
    costs.prices.of(work) = price;
    return costs;
}

// Each of three replicas pays to send, receive and delete a message. Their shared core finishes one in nine times the price.
TEST(Capacity, throughput_of_saturated_nodes_follows_the_price) {
    for (const int64_t price_us : {100, 400}) {
        const Result<Throughput> result = measure_throughput(
            costs_with(sim::Work::message, Duration::microseconds(price_us)),
            {.groups = 3, .queues = 3, .load = {.in_flight = 2}, .through = 1, .window = Duration::seconds(2)});
        ASSERT_TRUE(result) << result.error().to_string();
        const double limit = 2e6 / (9.0 * static_cast<double>(price_us));
        EXPECT_NEAR(static_cast<double>(result->messages), limit, 0.1 * limit);
        EXPECT_TRUE(result->delivery.good());
        EXPECT_GT(result->delivery.acknowledged, result->messages);
    }
}

TEST(Capacity, the_seed_determines_the_figures) {
    const auto latency = [](uint64_t seed) {
        const ThroughputRun run{.seed = seed, .nodes = 4, .groups = 8, .queues = 8, .load = {.in_flight = 2}};
        return measure_throughput(costs_with(sim::Work::socket_call, Duration::microseconds(200)), run).value().latency;
    };
    const Latency first = latency(1);
    EXPECT_GT(first.messages, 0u);
    EXPECT_TRUE(latency(1) == first);
    EXPECT_FALSE(latency(2) == first);
}

TEST(Capacity, a_forwarded_send_is_charged_to_the_nodes_that_handle_it) {
    const Result<Throughput> result = measure_throughput(costs_with(sim::Work::request, Duration::microseconds(500)),
                                                         {.load = {.sends_only = true, .in_flight = 1}, .through = 2});
    ASSERT_TRUE(result) << result.error().to_string();
    const auto per_message = [&](size_t node, sim::Work work) {
        return static_cast<double>(result->nodes.at(node).counts.of(work)) / static_cast<double>(result->messages);
    };
    for (size_t node = 0; node < 3; ++node) {
        EXPECT_NEAR(per_message(node, sim::Work::request), node == 0 ? 1 : 0, 0.05);
        EXPECT_NEAR(per_message(node, sim::Work::entry), 1, 0.05);
        EXPECT_NEAR(per_message(node, sim::Work::command), 1, 0.05);
        EXPECT_NEAR(per_message(node, sim::Work::message), 1, 0.05);
        EXPECT_GE(per_message(node, sim::Work::disk_operation), 0.95);
    }
    // Both follow. Node 2 also gets the request, forwards it, gets the response and passes that on.
    EXPECT_NEAR(per_message(1, sim::Work::frame) - per_message(2, sim::Work::frame), 4, 0.2);
}

TEST(Capacity, frames_are_counted_wherever_the_bytes_are_cut) {
    BufferChain stream;
    for (const size_t size : {0, 5, 64}) {
        stream.append(wire::encode_frame_body(wire::FrameKind::ping, 1, 0, Buffer::zeros(size)));
    }
    const Buffer bytes = stream.flatten();
    for (size_t cut = 0; cut <= bytes.size(); ++cut) {
        FrameCounter counter;
        uint64_t frames = counter.count(bytes.span().first(cut));
        frames += counter.count(bytes.span().subspan(cut));
        frames += counter.count(bytes.span());
        EXPECT_EQ(frames, 6u) << cut;
    }
}

TEST(Capacity, acknowledged_messages_that_vanish_are_reported) {
    MeteredCluster cluster(costs_with(sim::Work::request, Duration::microseconds(10)), {.quick_planner = true});
    const std::string queue = cluster.start(3, 1).value().front().name.name;
    QueueLoads loads(cluster);
    loads.add(queue, {.sends_only = true, .in_flight = 1, .batch = 10});
    loads.fill(10);
    wire::Request purge;
    purge.queue_name = queue;
    purge.operation = wire::PurgeRequest{};
    ASSERT_TRUE(cluster.ask(purge));
    Delivery delivery;
    loads.finish(delivery);
    EXPECT_GE(delivery.acknowledged, 10u);
    EXPECT_EQ(delivery.lost, delivery.acknowledged);
    EXPECT_FALSE(delivery.good());
}

TEST(Capacity, a_resize_separates_moved_queues_from_untouched_ones) {
    const Result<Resize> result = measure_resize(costs_with(sim::Work::socket_call, Duration::microseconds(100)),
                                                 {.nodes = 5, .changed_nodes = 1, .queues = 12, .stored_messages = 50});
    ASSERT_TRUE(result) << result.error().to_string();
    EXPECT_TRUE(result->delivery.good());
    EXPECT_NEAR(result->busy_percent, 50, 10);
    for (const ResizePhase& phase : {result->join, result->drain}) {
        EXPECT_GE(phase.moved_groups, 5u);  // 36 replicas on six nodes
        EXPECT_EQ(phase.moved.count, phase.moved_groups);
        EXPECT_EQ(phase.untouched.count, 12 - phase.moved_groups);
        EXPECT_GT(phase.moved.during.messages, 0u);
        EXPECT_GT(phase.untouched.during.messages, 0u);
    }
}

}  // namespace
}  // namespace quern::harness::capacity
