// Calls of the client library in a simulated cluster, each awaited.
#pragma once

#include "system/client/client.h"
#include "system/metadata/validate.h"
#include "tests/unit/door/queue_calls.h"

namespace quern::sim {

// A cluster whose planner adds and removes partitions soon.
inline ClusterShape with_quick_partitions() {
    ClusterShape shape{.balancers = 0, .data_groups = 3};
    shape.tuning.part_closing_time = Duration::seconds(2);
    return shape;
}

class LibraryCalls {
public:
    LibraryCalls(DoorSite& site, const std::string& host)
        : site_(site),
          client_(site.world.add_machine({.name = host}).env(),
                  client::Options{site.cluster.client_endpoints(), admin_key_id, admin_secret}) {}

    wire::Response call(const std::string& queue, wire::Operation operation, QueueId partition = {}) {
        wire::Request request;
        request.queue = partition;
        request.queue_name = queue;
        request.operation = std::move(operation);
        std::optional<wire::Response> result;
        client_.call(std::move(request), [&result](Result<wire::Response> response) {
            result = response.value_or(wire::Response{});
            if (!response) result->error = response.error();
        });
        EXPECT_TRUE(site_.world.run_until([&result] { return result.has_value(); }, site::patience));
        return result.value_or(wire::Response{});
    }
    template <typename Body>
    Body get(const std::string& queue, wire::Operation operation) {
        const wire::Response response = call(queue, std::move(operation));
        const Body* body = std::get_if<Body>(&response.body);
        EXPECT_NE(body, nullptr) << response.error.to_string();
        return body != nullptr ? *body : Body{};
    }
    wire::QueueStatusResponse status(const std::string& queue) {
        return get<wire::QueueStatusResponse>(queue, wire::QueueStatusRequest{});
    }
    // Returns once so many partitions are open.
    void set_partitions(const std::string& queue, uint8_t count) {
        get<wire::QueueResponse>(queue,
                                 wire::SetAttributesRequest{{.partitions = count},
                                                            metadata::partitions_mask() | metadata::min_partitions_bit,
                                                            metadata::QueuePolicies{.min_partitions = count}});
        EXPECT_TRUE(site_.until([&] { return std::max<size_t>(status(queue).record.parts.open_count(), 1) == count; }));
    }
    // A partition stays for as long as a call to it can be retried.
    void await_removals(const std::string& queue) {
        const auto closing = [&] {
            return std::ranges::count(status(queue).parts, true, &wire::QueueStatusResponse::Part::closing);
        };
        for (int i = 0; i < 40 && closing() > 0; ++i) site_.world.run_for(Duration::seconds(5));
        EXPECT_EQ(closing(), 0);
    }
    queue::Redrive await_redrive(const std::string& queue) {
        EXPECT_TRUE(site_.until([&] { return !last_redrive(queue).is_active(); }));
        return last_redrive(queue);
    }
    queue::Redrive last_redrive(const std::string& queue) {
        const std::vector<queue::Redrive> all = status(queue).transfers.redrives;
        return all.empty() ? queue::Redrive{} : all.back();
    }
    // Returns the bodies with their states, sorted. It reads pages of two.
    std::vector<std::string> peek_all(const std::string& queue) {
        std::vector<std::string> found;
        wire::PeekRequest page{{}, 2};
        for (int pages = 0; pages < 1000; ++pages) {
            const wire::Response response = call(queue, page);
            const auto& messages = std::get<wire::PeekResponse>(response.body).messages;
            if (messages.empty()) break;
            for (const auto& one : messages) found.push_back(fmt::format("{}/{}", one.message.body(), one.state));
            page = {messages.back().message.seq.next(), 2, response.queue};
        }
        std::ranges::sort(found);
        return found;
    }

private:
    DoorSite& site_;
    client::Client client_;
};

}  // namespace quern::sim
