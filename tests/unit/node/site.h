// A simulated cluster with spare machines, and short ways to operate it.
#pragma once

#include <fmt/format.h>
#include <gtest/gtest.h>

#include <deque>
#include <functional>

#include "system/node/node_pages.h"
#include "tests/unit/node/direct_client.h"

namespace quern::sim::site {

using State = metadata::NodeStateKind;
constexpr Duration patience = Duration::seconds(60);

// Three founders and three spares, all with both roles.
inline ClusterShape with_spares() { return {.storage_nodes = 6, .founders = 3, .balancers = 0}; }

struct Site {
    explicit Site(const ClusterShape& shape = with_spares(), uint64_t seed = 7)
        : world({.seed = seed}), cluster(world, shape) {}

    Machine& machine(uint32_t number) { return *cluster.storage_machines().at(number - 1); }
    bool until(const std::function<bool()>& reached) {
        for (const SimTime end = world.now() + patience; !reached(); world.run_for(Duration::milliseconds(20))) {
            if (world.now() > end) return false;
        }
        return true;
    }
    // Waits until the cluster is healthy and knows the disks of its nodes.
    bool settle() {
        if (!cluster.wait_healthy(patience)) return false;
        world.run_for(Duration::seconds(3));
        return cluster.wait_healthy(patience);
    }
    // Returns the id under which the machine's node runs; 0 if it does not start.
    NodeId started(uint32_t number) {
        const auto runs = [&] { return cluster.node_on(machine(number)) != nullptr; };
        return until(runs) ? cluster.node_on(machine(number))->id() : NodeId{};
    }
    NodeId join(uint32_t number) {
        cluster.put_into_service(machine(number));
        return started(number);
    }
    Error failed_join(uint32_t number) {
        cluster.put_into_service(machine(number));
        const bool failed = until([&] { return cluster.fails_to_start(machine(number)); });
        return failed ? cluster.start_failures().back().error : Error(ErrorCode::ok);
    }
    void restart(std::initializer_list<uint32_t> numbers) {
        for (const uint32_t number : numbers) machine(number).power_loss();
        for (const uint32_t number : numbers) machine(number).start();
    }

    const metadata::Catalogue& catalogue() {
        QUERN_ASSERT(until([this] { return cluster.leader_of(metadata_group) != nullptr; }));
        return cluster.leader_of(metadata_group)->catalogue();
    }
    // Returns the status and the text of a page of the admin port.
    std::string page(uint32_t number, const std::string& path) {
        node::NodePages pages(machine(number).env(), *cluster.node_on(machine(number)));
        http::Request request;
        request.method = "GET";
        request.path = path;
        std::optional<http::Response> response;
        pages.answer(std::move(request), {}, [&response](http::Response given) { response = std::move(given); });
        until([&response] { return response.has_value(); });
        const auto [status, type, headers, text] = response.value();
        return fmt::format("{} {}", status, text);
    }
    bool drained(uint32_t number) {
        return until([&] { return page(number, "/drained") == "200 drained\n"; });
    }

    // Asks as a new client of the machine `entrance`.
    wire::Response ask(const std::string& queue, wire::Operation operation) {
        const Endpoint at{machine(entrance).name(), client_port};
        DirectClient& client = clients.emplace_back(world, fmt::format("c{}", clients.size()), at);
        EXPECT_TRUE(client.connect()) << client.last_error.to_string();
        return client.call(queue, std::move(operation)).value();
    }
    ErrorCode set_state(uint32_t node, State state, bool gone = false) {
        return ask("", wire::SetNodeStateRequest{{NodeId(node), state, gone}}).error.code;
    }
    // Leaves a message in each of several queues, so that each group has some.
    void send_messages() {
        for (const char* queue : queues) {
            EXPECT_EQ(ask(queue, wire::CreateQueueRequest{}).error.code, ErrorCode::ok);
            EXPECT_EQ(ask(queue, send_request(queue)).error.code, ErrorCode::ok);
        }
    }
    void expect_messages() {
        wire::ReceiveRequest receive;
        receive.messages_max = 10;
        for (const char* queue : queues) {
            const wire::Response response = ask(queue, receive);
            ASSERT_EQ(response.error.code, ErrorCode::ok) << response.error.to_string();
            const auto& messages = std::get<wire::ReceiveResponse>(response.body).messages;
            ASSERT_EQ(messages.size(), 1u) << queue;
            EXPECT_EQ(messages[0].content.text(), queue);
        }
    }
    void move_off_the_founders() {
        for (const uint32_t number : {4u, 5u, 6u}) ASSERT_EQ(join(number), NodeId(number));
        entrance = 4;
        for (const uint32_t number : {1u, 2u, 3u}) ASSERT_EQ(set_state(number, State::draining), ErrorCode::ok);
        for (const uint32_t number : {1u, 2u, 3u}) ASSERT_TRUE(drained(number)) << page(number, "/drained");
    }

    static constexpr const char* queues[] = {"alpha", "beta", "gamma", "delta"};
    World world;
    Cluster cluster;
    std::deque<DirectClient> clients;
    uint32_t entrance = 1;
};

}  // namespace quern::sim::site
