// Whole nodes drain, die and join while clients go on (docs/testing/scenarios.md).
#include <set>

#include "system/replica/service/queue_service.h"
#include "tests/unit/node/site.h"

namespace quern::sim::site {
namespace {

// A site with a client for each of its queues. Every request must succeed, and every message be received once.
class LoadedSite : public Site {
public:
    using Site::Site;

    // Makes the queues when the groups have settled. Their clients come to the machine `entrance`.
    bool open(size_t queue_count) {
        const size_t voters = std::min<size_t>(5, cluster.shape().founders);
        if (!settle() || !until([&] { return catalogue().groups()[0].replicas.size() == voters; })) return false;
        if (!until([this] { return each_group([](const auto& group) { return group.held == group.replicas; }); })) {
            return false;
        }
        for (size_t i = 0; i < queue_count; ++i) {
            const Endpoint at{machine(entrance).name(), client_port};
            if (!users_.emplace_back(world, fmt::format("user{}", i), at).connect()) return false;
        }
        return call_all([](size_t) { return wire::CreateQueueRequest{}; });
    }
    bool each_group(const std::function<bool(const metadata::GroupRecord&)>& holds) {
        return std::ranges::all_of(catalogue().groups(), holds);
    }
    // Sends a message to each queue in every beat. Returns false if a send fails, or `reached` does not come to hold.
    bool send_until(const std::function<bool()>& reached) {
        for (const SimTime end = world.now() + patience * 2; !reached(); world.run_for(Duration::milliseconds(50))) {
            if (world.now() > end || !send_to_all()) return false;
        }
        return true;
    }
    bool send_for(Duration time) {
        return send_until([this, end = world.now() + time] { return world.now() >= end; });
    }
    bool send_to_all() {
        return call_all([this](size_t) { return send_request(*unreceived.insert(std::to_string(++sent_)).first); });
    }
    // Receives and deletes until nothing is missing. Returns false if a message does not come, or comes twice.
    bool receive_all() {
        while (!unreceived.empty()) {
            const size_t before = unreceived.size();
            if (!call_all([](size_t) { return wire::ReceiveRequest{1'000, 0}; })) return false;
            for (size_t i = 0; i < users_.size(); ++i) {
                if (!take(i, std::get<wire::ReceiveResponse>(calls_[i]->answer->body))) return false;
            }
            if (unreceived.size() == before) return false;
        }
        return cluster.fatal_stops().empty();
    }
    bool is_drained(uint32_t number) { return page(number, "/drained") == "200 drained\n"; }
    bool remove(uint32_t number) {
        if (set_state(number, State::removed) != ErrorCode::ok) return false;
        return until([&] { return !cluster.in_service(machine(number)); });
    }

    std::set<std::string> unreceived;

private:
    static std::string queue_of(size_t user) { return fmt::format("q{}", user); }
    bool succeeded(size_t user, const std::optional<wire::Response>& answer) {
        const Error& error = answer ? answer->error : users_[user].last_error;
        if (answer && error.code == ErrorCode::ok) return true;
        ADD_FAILURE() << queue_of(user) << ": " << error.to_string();
        return false;
    }
    bool call_all(const std::function<wire::Operation(size_t)>& operation_of) {
        calls_.clear();
        for (size_t i = 0; i < users_.size(); ++i) calls_.push_back(users_[i].begin(queue_of(i), operation_of(i)));
        for (size_t i = 0; i < users_.size(); ++i) {
            world.run_until([&] { return calls_[i]->done; }, patience);
            if (!succeeded(i, calls_[i]->answer)) return false;
        }
        return true;
    }
    bool take(size_t user, const wire::ReceiveResponse& received) {
        wire::DeleteRequest deletion;
        for (const wire::ReceivedMessage& message : received.messages) {
            if (unreceived.erase(std::string(message.content.text())) == 0) return false;
            deletion.receipts.push_back(message.receipt);
        }
        return deletion.receipts.empty() || succeeded(user, users_[user].call(queue_of(user), deletion));
    }

    std::deque<DirectClient> users_;
    std::vector<std::shared_ptr<DirectClient::Call>> calls_;  // the last one of each user
    uint64_t sent_ = 0;
};

// Some groups have all their replicas on the nodes that go.
TEST(MembersScenario, six_of_twelve_nodes_drain_at_once) {
    LoadedSite site({.storage_nodes = 12, .founders = 12, .balancers = 0, .data_groups = 12});
    site.entrance = 12;
    ASSERT_TRUE(site.open(12));
    ASSERT_TRUE(site.send_for(Duration::seconds(1)));
    ASSERT_FALSE(site.each_group([](const auto& group) { return group.replicas.back() > NodeId(6); }));
    for (uint32_t node = 1; node <= 6; ++node) ASSERT_EQ(site.set_state(node, State::draining), ErrorCode::ok);
    for (uint32_t node = 1; node <= 6; ++node) {
        ASSERT_TRUE(site.send_until([&] { return site.is_drained(node); })) << site.page(node, "/drained");
    }
    for (uint32_t node = 1; node <= 6; ++node) ASSERT_TRUE(site.remove(node)) << node;
    EXPECT_TRUE(site.each_group([](const auto& group) {
        return group.replicas.size() == (group.id == metadata_group ? 5u : 3u) && group.held.front() > NodeId(6);
    }));
    EXPECT_TRUE(site.receive_all());
}

TEST(MembersScenario, a_node_drains_under_load_to_one_with_a_slow_disk) {
    LoadedSite site;
    ASSERT_TRUE(site.open(8));
    ASSERT_TRUE(site.send_for(Duration::seconds(5)));
    ASSERT_EQ(site.join(4), NodeId(4));
    site.machine(4).disk().set_slow_extra(Duration::milliseconds(60));  // so it is behind in every beat
    ASSERT_EQ(site.set_state(2, State::draining), ErrorCode::ok);
    ASSERT_TRUE(site.send_until([&] { return site.is_drained(2); })) << site.page(2, "/drained");
    ASSERT_TRUE(site.remove(2));
    const replica::ReplicaHost& slow = *site.cluster.host_on(site.machine(4));
    const auto messages_of = [&](uint32_t group) {
        return slow.data(GroupId(group)) == nullptr ? 0 : slow.data(GroupId(group))->state().messages();
    };
    EXPECT_TRUE(site.until([&] { return messages_of(1) + messages_of(2) == site.unreceived.size(); }));
    site.machine(3).kill();  // the slow node is needed for each majority
    EXPECT_TRUE(site.send_for(Duration::seconds(3)));
    EXPECT_TRUE(site.receive_all());
}

// No node drains or is lost, and nothing is balanced. So only the long copies make the planner ask for reports.
TEST(MembersScenario, more_replicas_go_past_a_node_whose_disk_takes_nothing) {
    ClusterShape shape{.storage_nodes = 6, .founders = 3, .balancers = 0, .data_groups = 3};
    shape.balance = metadata::Balance::repair;
    shape.tuning.newcomer_patience = Duration::seconds(5);
    LoadedSite site(shape);
    ASSERT_TRUE(site.open(3));
    for (const uint32_t node : {4u, 5u, 6u}) ASSERT_EQ(site.join(node), NodeId(node));
    ASSERT_TRUE(site.send_for(Duration::seconds(10)));
    site.machine(4).disk().set_slow_extra(Duration::seconds(600));
    ASSERT_EQ(site.ask("", wire::SetClusterRequest{{metadata::Setting::replication, 5}}).error.code, ErrorCode::ok);
    const auto is_aimed_at_it = [](const auto& group) { return metadata::has(group.target, NodeId(4)); };
    ASSERT_TRUE(site.send_until([&] { return std::ranges::any_of(site.catalogue().groups(), is_aimed_at_it); }));
    EXPECT_TRUE(
        site.send_until([&] { return site.each_group([](const auto& group) { return group.replicas.size() == 5; }); }));
}

// Nodes 1 and 4 are not more than a third of all, so only their common zone keeps them from being lost.
TEST(MembersScenario, a_dead_zone_is_replaced_only_by_command) {
    LoadedSite site({.storage_nodes = 6, .founders = 6, .zones = 3, .balancers = 0, .data_groups = 6});
    site.entrance = 2;
    ASSERT_TRUE(site.open(6));
    const wire::SetClusterRequest impatient{{metadata::Setting::replace_after_ms, 1000}};
    ASSERT_EQ(site.ask("", impatient).error.code, ErrorCode::ok);
    ASSERT_TRUE(site.send_for(Duration::seconds(1)));
    const CatalogueVersion before = site.catalogue().version();
    for (const uint32_t node : {1u, 4u}) site.machine(node).power_loss();
    ASSERT_TRUE(site.send_for(Duration::seconds(25)));
    EXPECT_EQ(site.catalogue().version(), before);
    const auto status = std::get<wire::ClusterStatusResponse>(site.ask("", wire::ClusterStatusRequest{}).body);
    EXPECT_TRUE(std::ranges::any_of(status.moves.waits, [](const std::string& wait) {
        return wait.starts_with("node 1 is not being replaced because all of zone z1 is silent");
    }));

    for (const uint32_t node : {1u, 4u}) ASSERT_EQ(site.set_state(node, State::lost), ErrorCode::ok);
    const auto is_rebuilt = [](const metadata::GroupRecord& group) {
        const bool without_zone =
            !metadata::has(group.replicas, NodeId(1)) && !metadata::has(group.replicas, NodeId(4));
        return without_zone && group.target.empty() && group.replicas.size() >= 3;
    };
    ASSERT_TRUE(site.send_until([&] { return site.each_group(is_rebuilt); }));
    for (const uint32_t node : {1u, 4u}) ASSERT_EQ(site.set_state(node, State::removed, true), ErrorCode::ok);
    ASSERT_TRUE(site.send_for(Duration::seconds(3)));
    site.machine(3).kill();  // only a group that was rebuilt can spare a further replica
    EXPECT_TRUE(site.send_for(Duration::seconds(3)));
    EXPECT_TRUE(site.receive_all());
}

// Returns the term of each group, which every hand-over raises.
std::vector<Term> terms_of_groups(Cluster& cluster) {
    std::vector<Term> terms;
    for (const GroupId group : cluster.groups()) {
        const replica::ReplicaHost* leader = cluster.leader_of(group);
        terms.push_back(leader == nullptr ? Term{} : leader->groups().at(group)->status().term);
    }
    return terms;
}

// The planner's rests are short here, so that they cannot be what keeps it quiet.
TEST(MembersScenario, the_planner_falls_silent_under_a_constant_load) {
    ClusterShape shape{.storage_nodes = 5, .founders = 3, .balancers = 0, .data_groups = 4};
    shape.balance = metadata::Balance::on;
    shape.tuning.leader_rest = shape.tuning.group_count_patience = Duration::seconds(10);
    shape.tuning.load_period = shape.tuning.moved_group_rest = Duration::seconds(20);
    LoadedSite site(shape);
    const auto work_for = [&](Duration time) {
        for (const SimTime end = site.world.now() + time; site.world.now() < end;) {
            if (!site.send_to_all() || !site.receive_all()) return false;
            site.world.run_for(Duration::milliseconds(250));
        }
        return true;
    };
    ASSERT_TRUE(site.open(6));
    for (const uint32_t node : {4u, 5u}) ASSERT_EQ(site.join(node), NodeId(node));
    ASSERT_TRUE(work_for(Duration::seconds(180)));
    for (const uint32_t node : {4u, 5u}) EXPECT_GE(site.cluster.host_on(site.machine(node))->groups().size(), 3u);
    const CatalogueVersion version = site.catalogue().version();
    const std::vector<Term> terms = terms_of_groups(site.cluster);
    EXPECT_EQ(terms.size(), 7u) << "the planner has made a group for each queue";
    ASSERT_TRUE(work_for(Duration::seconds(600)));
    EXPECT_EQ(site.catalogue().version(), version);
    EXPECT_EQ(terms_of_groups(site.cluster), terms);
}

}  // namespace
}  // namespace quern::sim::site
