#include "system/replica/transfer/chunk_window.h"

#include <gtest/gtest.h>

#include <deque>

namespace quern::replica {
namespace {

// A link that takes `per_chunk` for each chunk, one after another.
struct WindowedLink {
    // Sends so many chunks, and returns how long that takes.
    Duration send(size_t chunks) {
        const Instant began = now;
        std::deque<std::pair<ChunkWindow::Flight, Instant>> flights;
        longest_wait = {};
        while (chunks > 0 || !flights.empty()) {
            for (; chunks > 0 && window.has_room(); --chunks) {
                longest_wait = std::max(longest_wait, busy_until - now);
                busy_until = std::max(busy_until, now) + per_chunk;
                flights.emplace_back(window.left(now), busy_until + round_trip);
                most_in_flight = std::max(most_in_flight, window.in_flight());
            }
            now = flights.front().second;
            window.answered(flights.front().first, now);
            flights.pop_front();
        }
        return now - began;
    }

    Duration per_chunk;
    Duration round_trip;
    ChunkWindow window{usual_tuning};
    Instant now{};
    Instant busy_until{};
    Duration longest_wait{};  // of a chunk behind others
    size_t most_in_flight = 0;
};

TEST(ChunkWindow, keeps_a_distant_link_busy) {
    WindowedLink link{Duration::microseconds(500), Duration::milliseconds(2)};
    link.window.set_receivers_max(16);
    EXPECT_LT(link.send(1000), link.per_chunk * 1020);
}

TEST(ChunkWindow, queues_one_chunk_on_a_thin_link) {
    WindowedLink link{Duration::milliseconds(40), Duration::milliseconds(2)};
    link.window.set_receivers_max(16);
    EXPECT_LT(link.send(100), link.per_chunk * 101);
    EXPECT_LE(link.longest_wait, link.per_chunk * 2);
}

TEST(ChunkWindow, shrinks_when_the_link_slows_down) {
    WindowedLink link{Duration::microseconds(100), Duration::milliseconds(2)};
    link.window.set_receivers_max(16);
    link.send(100);
    link.per_chunk = Duration::milliseconds(40);
    link.send(30);
    link.send(100);
    EXPECT_LE(link.longest_wait, link.per_chunk);
}

TEST(ChunkWindow, keeps_the_bounds_of_both_nodes) {
    const std::pair<size_t, size_t> cases[] = {{0, 1}, {3, 3}, {1000, usual_tuning.chunks_at_once}};
    for (const auto& [receivers_max, expected] : cases) {
        WindowedLink link{Duration::microseconds(1), Duration::milliseconds(50)};
        link.window.set_receivers_max(receivers_max);
        link.send(1000);
        EXPECT_EQ(link.most_in_flight, expected);
    }
}

}  // namespace
}  // namespace quern::replica
