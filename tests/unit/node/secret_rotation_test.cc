// Replaces the cluster's secret while the cluster works (base/cluster_keys.h says how).
#include "system/base/secret_fingerprints.h"
#include "system/link/node_name.h"
#include "system/replica/host/peer_requests.h"
#include "tests/unit/node/cluster_fixture.h"

namespace quern::sim {
namespace {

const std::vector<uint8_t> secret_old(32, 0x51);  // as in sim/cluster.cc
const std::vector<uint8_t> secret_new(32, 0x52);

// Somebody who has stolen the old secret and claims to be a node.
struct Thief final : link::LinkHandler {
    Thief(World& world, Cluster& cluster) {
        const replica::ReplicaHost& host = *cluster.host_on(*cluster.storage_machines()[0]);
        Machine& machine = world.add_machine({.name = "thief"});
        world.fabric().set_certificate(machine.index(),
                                       {link::certificate_name(host.catalogue().cluster(), NodeId(9))});
        link::Link::Options options;
        options.endpoint = host.peer_endpoint();
        options.port = wire::Port::peer;
        options.name = link::to_string({NodeId(9), Uuid{9, 9}});
        options.secret = ClusterKeys({secret_old}).current().peer;
        options.frame_bytes_max = limits::frame_bytes_max_peer;
        link = std::make_unique<link::Link>(machine.env(), options, *this);
        link->start();
    }
    void on_link_up(link::Link&, const wire::HelloReply&) override {}
    void on_link_down(link::Link&, const Error&) override {}
    void on_link_frame(link::Link&, wire::Frame) override {}

    std::unique_ptr<link::Link> link;
};

struct SecretRotation : ClusterFixture {
    void replace_everywhere(const std::vector<std::vector<uint8_t>>& secrets) {
        for (Machine* machine : cluster.machines()) {
            ASSERT_TRUE(cluster.node_on(*machine)->replace_secrets(secrets).has_value());
            send("between two nodes");
        }
        world.run_for(Duration::seconds(3));
    }
    // Returns for each node what `quern cluster status` shows.
    std::vector<std::vector<uint32_t>> shown() {
        std::vector<std::vector<uint32_t>> secrets;
        auto response = client.call("", wire::ClusterStatusRequest{});
        if (!response) return secrets;
        for (const auto& node : std::get<wire::ClusterStatusResponse>(response->body).nodes)
            secrets.push_back(node.secrets);
        return secrets;
    }
};

TEST_F(SecretRotation, needs_no_stop_and_keeps_logins_and_receipts) {
    send("before");
    const std::vector<wire::ReceivedMessage> leased = receive(0);
    ASSERT_EQ(leased.size(), 1u);
    replace_everywhere({secret_old, secret_new});
    replace_everywhere({secret_new, secret_old});

    auto deleted = client.call("orders", wire::DeleteRequest{{leased[0].receipt}});
    ASSERT_TRUE(deleted.has_value());
    EXPECT_EQ(std::get<wire::DeleteResponse>(deleted->body).results, std::vector<ErrorCode>{ErrorCode::ok});

    replace_everywhere({secret_new});
    DirectClient late(world, "c2", cluster.client_endpoints()[0]);
    EXPECT_TRUE(late.connect()) << late.last_error.to_string();
}

TEST_F(SecretRotation, shows_who_has_which_secret) {
    using Fingerprints = std::vector<uint32_t>;
    const Fingerprints before = secret_fingerprints(ClusterKeys({secret_old}));
    const Fingerprints after = secret_fingerprints(ClusterKeys({secret_new, secret_old}));
    EXPECT_EQ(after[1], before[0]);
    EXPECT_NE(after[0], before[0]);
    const size_t nodes = cluster.storage_machines().size();
    ASSERT_TRUE(world.run_until([this] { return cluster.connected(); }, Duration::seconds(1)));
    EXPECT_EQ(shown(), std::vector<Fingerprints>(nodes, before));
    replace_everywhere({secret_old, secret_new});
    ASSERT_TRUE(cluster.node_on(*cluster.machines()[1])->replace_secrets({secret_new, secret_old}));
    const std::vector<Fingerprints> all = shown();
    ASSERT_EQ(all.size(), nodes);
    EXPECT_EQ(all[0], (Fingerprints{after[1], after[0]}));
    EXPECT_EQ(all[1], after);
}

TEST_F(SecretRotation, a_receipt_of_a_secret_that_is_gone_changes_nothing) {
    send("before");
    const std::vector<wire::ReceivedMessage> leased = receive(0);
    ASSERT_EQ(leased.size(), 1u);
    replace_everywhere({secret_old, secret_new});
    replace_everywhere({secret_new, secret_old});
    replace_everywhere({secret_new});
    auto deleted = client.call("orders", wire::DeleteRequest{{leased[0].receipt}});
    ASSERT_TRUE(deleted.has_value());
    EXPECT_EQ(std::get<wire::DeleteResponse>(deleted->body).results,
              std::vector<ErrorCode>{ErrorCode::receipt_invalid});
}

// One node has the new secret already, and the others do not.
TEST_F(SecretRotation, nobody_is_locked_out_by_steps_in_a_wrong_order) {
    node::Node& first = *cluster.node_on(*cluster.machines().front());
    ASSERT_TRUE(first.replace_secrets({secret_new, secret_old}));
    world.run_for(Duration::seconds(10));
    const auto log_in = [&](const std::string& name) {
        for (const Endpoint& endpoint : cluster.client_endpoints()) {
            DirectClient late(world, name + std::to_string(endpoint.port) + endpoint.host, endpoint);
            EXPECT_TRUE(late.connect()) << endpoint.to_string() << ": " << late.last_error.to_string();
        }
    };
    log_in("after the first");
    ASSERT_TRUE(first.replace_secrets({secret_old}));  // back to the old one
    log_in("and back");
    replace_everywhere({secret_old, secret_new});
    EXPECT_FALSE(first.replace_secrets({secret_new})) << "users' secrets are sealed under the old one";
    log_in("a step too few");
}

TEST_F(SecretRotation, whoever_is_connected_by_a_removed_secret_is_cut_off) {
    Thief thief(world, cluster);
    const auto up = [&thief] { return thief.link->up(); };
    replace_everywhere({secret_old, secret_new});
    replace_everywhere({secret_new, secret_old});
    ASSERT_TRUE(world.run_until(up, Duration::seconds(5))) << thief.link->last_error().to_string();
    replace_everywhere({secret_new});
    EXPECT_FALSE(world.run_until(up, Duration::seconds(5)));
    EXPECT_EQ(thief.link->last_error().code, ErrorCode::unauthenticated) << thief.link->last_error().to_string();
}

TEST_F(SecretRotation, a_key_that_nobody_could_read_before_holds_up_nothing) {
    metadata::Command odd;
    odd.principal = UserId(1);
    odd.operation =
        metadata::CreateUser{"odd", std::string(metadata::default_account), {"QKODD", Buffer::copy_of("no seal")}};
    bool made = false;
    cluster.leader_of(metadata_group)->requests().query(wire::Change{odd}, [&made](const wire::QueryReply&) {
        made = true;
    });
    ASSERT_TRUE(world.run_until([&made] { return made; }, Duration::seconds(5)));
    replace_everywhere({secret_old, secret_new});
    replace_everywhere({secret_new, secret_old});
    replace_everywhere({secret_new});
}

TEST_F(SecretRotation, secrets_that_cannot_count_leave_the_old_ones_in_force) {
    node::Node& node = *cluster.node_on(*cluster.machines().front());
    EXPECT_FALSE(node.replace_secrets({}).has_value());
    EXPECT_FALSE(node.replace_secrets({secret_new}).has_value());  // nobody could log in any more
    EXPECT_FALSE(node.replace_secrets({std::vector<uint8_t>(31, 1)}).has_value());
    EXPECT_FALSE(
        node.replace_secrets(std::vector<std::vector<uint8_t>>(ClusterKeys::secrets_max + 1, secret_old)).has_value());
    send("as before");
}

TEST_F(SecretRotation, a_secret_that_another_one_replaces_at_once_is_cut_off_too) {
    Thief thief(world, cluster);
    const auto up = [&thief] { return thief.link->up(); };
    replace_everywhere({secret_old, secret_new});
    replace_everywhere({secret_new, secret_old});
    ASSERT_TRUE(world.run_until(up, Duration::seconds(5))) << thief.link->last_error().to_string();
    replace_everywhere({secret_new, std::vector<uint8_t>(32, 0x53)});
    EXPECT_FALSE(world.run_until(up, Duration::seconds(5)));
}

}  // namespace
}  // namespace quern::sim
