// A cluster is healthy within a second of its last process, in whatever order and however far apart they start.
#include <fmt/format.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <deque>

#include "system/replica/group/group_replica.h"
#include "tests/unit/node/direct_client.h"

namespace quern::sim {
namespace {

class StartingCluster {
public:
    // The timeouts and the number of groups are those of quernd.
    explicit StartingCluster(uint64_t seed)
        : prng_(seed),
          world_({.seed = seed}),
          cluster_(world_, {.storage_nodes = seed % 3 == 0 ? 5u : 3u,
                            .balancers = seed % 2 == 0 ? 2u : 0u,
                            .data_groups = node::Config{}.data_groups,
                            .election_timeout = node::Config{}.election_timeout}) {}

    // Kills all processes and starts them in a drawn order. Returns the time from the last start until the cluster is
    // healthy, and every balancer has said so to a new client.
    Duration start(Duration apart_max) {
        std::vector<Machine*> down = cluster_.machines();
        for (Machine* machine : down) machine->kill();
        while (!down.empty()) {
            world_.run_for(Duration::nanoseconds(static_cast<int64_t>(prng_.below(apart_max.ns))));
            std::swap(down[prng_.below(down.size())], down.back());
            down.back()->start();
            down.pop_back();
        }
        const SimTime last_start = world_.now();
        std::deque<DirectClient> clients;
        for (const Endpoint& endpoint : cluster_.client_endpoints()) {
            clients.emplace_back(world_, fmt::format("c{}", ++client_count_), endpoint);
        }
        for (DirectClient& client : clients) {
            while (!hears_healthy(client) && world_.now() - last_start < patience) {
                world_.run_for(Duration::milliseconds(10));
            }
        }
        cluster_.wait_healthy(patience);
        return world_.now() - last_start;
    }

    // Kills a storage node, and restarts it when the others' reconnect backoff is at its longest.
    void restart_one() {
        ASSERT_TRUE(cluster_.wait_healthy(patience));
        cluster_.storage_machines()[0]->kill();
        world_.run_for(Duration::milliseconds(2000 + static_cast<int64_t>(prng_.below(1000))));
        cluster_.storage_machines()[0]->start();
    }

    // Polls the balancer at `first` until it reports a healthy cluster. Returns the hosts whose balancers then do not.
    std::vector<std::string> dissenters(size_t first) {
        const std::vector<Endpoint> endpoints = cluster_.client_endpoints();
        std::deque<DirectClient> clients;
        DirectClient& poller =
            clients.emplace_back(world_, fmt::format("c{}", ++client_count_), endpoints[first % endpoints.size()]);
        for (const SimTime begun = world_.now(); !hears_healthy(poller); world_.run_for(Duration::milliseconds(5))) {
            if (world_.now() - begun > patience) return {"never healthy"};
        }
        std::vector<std::string> hosts;
        for (const Endpoint& endpoint : endpoints) {
            DirectClient& client = clients.emplace_back(world_, fmt::format("c{}", ++client_count_), endpoint);
            if (!client.connect() || !hears_healthy(client)) hosts.push_back(endpoint.host);
        }
        return hosts;
    }

private:
    static constexpr Duration patience = Duration::seconds(10);

    static bool hears_healthy(DirectClient& client) {
        const std::optional<wire::Response> response = client.call("", wire::ClusterStatusRequest{});
        const auto* status = response ? std::get_if<wire::ClusterStatusResponse>(&response->body) : nullptr;
        return status != nullptr && status->healthy;
    }

    Prng prng_;
    World world_;
    Cluster cluster_;
    int client_count_ = 0;
};

void expect_healthy_within(int64_t milliseconds, Duration apart_max) {
    for (uint64_t seed = 1; seed <= 100; ++seed) {
        StartingCluster cluster(seed);
        EXPECT_LT(cluster.start(apart_max).to_milliseconds(), milliseconds) << "first start, seed " << seed;
        EXPECT_LT(cluster.start(apart_max).to_milliseconds(), milliseconds) << "restart, seed " << seed;
    }
}

TEST(Start, of_all_processes_together_takes_less_than_a_second) {
    expect_healthy_within(1000, Duration::milliseconds(10));
}

// The first ones have dialled in vain so often that they make long pauses.
TEST(Start, of_processes_far_apart_takes_less_than_a_second_after_the_last) {
    expect_healthy_within(1000, Duration::seconds(3));
}

// Each command picks a balancer at random. One that is between two connection attempts must not call a node silent.
TEST(Start, once_one_balancer_reports_a_restarted_node_healthy_all_do) {
    for (uint64_t seed = 1; seed <= 30; ++seed) {
        StartingCluster cluster(seed);
        cluster.restart_one();
        EXPECT_EQ(cluster.dissenters(seed / 2), std::vector<std::string>{}) << "seed " << seed;
    }
}

// A balancer may accept a login before it has read the catalogue.
TEST(Start, once_one_balancer_reports_a_new_cluster_healthy_all_do) {
    for (uint64_t seed = 1; seed <= 60; ++seed)
        EXPECT_EQ(StartingCluster(seed).dissenters(seed / 2), std::vector<std::string>{}) << "seed " << seed;
}

// It waited for two election timeouts, one for the catalogue and one for the data groups.
TEST(Start, of_a_single_node_waits_for_no_timeout) {
    World world({.seed = 1});
    Cluster cluster(world, {.storage_nodes = 1, .balancers = 0, .election_timeout = Duration::seconds(10)});
    EXPECT_TRUE(cluster.wait_healthy(Duration::seconds(1)));
    cluster.machines()[0]->kill();
    cluster.machines()[0]->start();
    EXPECT_TRUE(cluster.wait_healthy(Duration::seconds(1)));
}

// True if a replica of a data group has voted, and has no entry yet.
bool in_first_election(Cluster& cluster, GroupId group) {
    return std::ranges::any_of(cluster.storage_machines(), [&](const Machine* machine) {
        const replica::ReplicaHost* host = cluster.host_on(*machine);
        if (host == nullptr || !host->groups().contains(group)) return false;
        const raft::Status status = host->groups().at(group)->status();
        return status.role == raft::Role::follower && status.term && !status.last;
    });
}

// Such a replica once took all nodes of the cluster for voters. Then a group of three on five nodes could not lose any
// replica, and on seven nodes it never had a leader.
TEST(Start, that_is_interrupted_in_the_first_election_leaves_a_group_its_voters) {
    constexpr GroupId group{1};
    for (uint64_t seed = 1; seed <= 20; ++seed) {
        World world({.seed = seed});
        Cluster cluster(world, {.storage_nodes = seed % 2 == 0 ? 5u : 7u, .data_groups = 1});
        ASSERT_TRUE(world.run_until([&] { return in_first_election(cluster, group); }, Duration::seconds(5)));
        world.run_for(Duration::microseconds(static_cast<int64_t>(seed) * 100));
        for (Machine* machine : cluster.machines()) machine->kill();
        for (Machine* machine : cluster.machines()) machine->start();
        ASSERT_TRUE(cluster.wait_healthy(Duration::seconds(10))) << seed;
        const replica::GroupReplica& leader = *cluster.leader_of(group)->groups().at(group);
        EXPECT_EQ(leader.configuration().voters.size(), 3u) << seed;
        EXPECT_GT(leader.status().term, Term(1)) << seed << ": the votes of the first term were forgotten";
    }
}

}  // namespace
}  // namespace quern::sim
