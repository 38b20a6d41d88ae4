#include "system/daemon/cores.h"

#include <gtest/gtest.h>

#include "tests/conformance/temporary_folder.h"

#include <fstream>

namespace quern::daemon {
namespace {

using Endpoints = std::vector<Endpoint>;

DaemonConfig founder() {
    DaemonConfig config;
    config.file = "node.toml";
    config.data_directory = "/data";
    node::Config& node = config.node;
    node.self = NodeId(2);
    node.cluster = {1, 2};
    node.cluster_secrets = {std::vector<uint8_t>(ClusterKeys::secret_bytes, 7)};
    node.admin_secret = "the administrator's secret";
    node.client_at = {"0.0.0.0", 7400};
    node.peer_at = {"0.0.0.0", 7500};
    node.admin_at = Endpoint{"127.0.0.1", 7600};
    for (const char* host : {"a", "b", "c"}) {
        metadata::NodeRecord& record = node.nodes.emplace_back();
        record.id = NodeId(static_cast<uint32_t>(node.nodes.size()));
        record.host = host;
        record.peer_port = 7500;
    }
    return config;
}

std::string complaint(const DaemonConfig& config, uint32_t count) {
    const Result<void> checked = check_child_ports(config, count);
    return checked ? "" : checked.error().detail;
}

TEST(Cores, zero_leaves_one_core_to_the_kernel) {
    EXPECT_EQ(child_count(0, 1), 1u);
    EXPECT_EQ(child_count(0, 2), 1u);
    EXPECT_EQ(child_count(0, 3), 2u);
    EXPECT_EQ(child_count(0, cores_max), cores_max - 1);
    EXPECT_EQ(child_count(0, cores_max + 1), cores_max);
    EXPECT_EQ(child_count(0, cores_max + 2), cores_max);
    EXPECT_EQ(child_count(5, 2), 5u);
}

TEST(Cores, the_field_is_bounded) {
    const conformance::TemporaryFolder folder;
    const std::string secret = folder.path() + "/secret";
    std::ofstream(secret) << std::string(64, 'a') << "\n";
    std::filesystem::permissions(secret, std::filesystem::perms::owner_read);
    const auto load = [&](const std::string& line) {
        std::ofstream(folder.path() + "/node.toml")
            << line << "\nrole = 'storage'\npeer = '127.0.0.1:7500'\njoin = ['127.0.0.2:7500']\ndata = 'data'\n"
            << "cluster = '" << std::string(32, '1') << "'\nsecret_file = '" << secret << "'\n";
        return load_config(folder.path() + "/node.toml");
    };
    EXPECT_EQ(load("").value().cores, 1u);
    EXPECT_EQ(load("cores = 0").value().cores, 0u);
    EXPECT_EQ(load("cores = 64").value().cores, 64u);
    for (const char* line : {"cores = -1", "cores = 65", "cores = 'all'"}) {
        const Result<DaemonConfig> config = load(line);
        ASSERT_FALSE(config) << line;
        EXPECT_TRUE(config.error().detail.ends_with("cores must be a whole number from 0 to 64"));
    }
}

TEST(Cores, the_first_child_is_the_node_of_the_file) {
    const DaemonConfig first = child_config(founder(), {1, 4});
    EXPECT_EQ(first.data_directory, "/data");
    EXPECT_EQ(first.node.self, NodeId(2));
    EXPECT_EQ(first.node.nodes, founder().node.nodes);
    EXPECT_EQ(first.node.peer_at.port, 7500);
    EXPECT_EQ(first.node.admin_at->port, 7600);
    EXPECT_TRUE(first.node.join.empty());
}

TEST(Cores, further_children_of_a_founder_join_under_its_host_and_certificate) {
    const DaemonConfig third = child_config(founder(), {3, 4});
    EXPECT_TRUE(node::validate(third.node));
    EXPECT_EQ(third.data_directory, "/data/child-3");
    EXPECT_FALSE(third.node.self);
    EXPECT_TRUE(third.node.nodes.empty());
    EXPECT_EQ(third.node.join, (Endpoints{{"a", 7500}, {"b", 7500}, {"c", 7500}}));
    EXPECT_EQ(third.node.advertised_host, "b");
    EXPECT_EQ(third.node.certificate, NodeId(2));
    EXPECT_EQ(third.node.client_at.port, 7400);
    EXPECT_EQ(third.node.peer_at.port, 7502);
    EXPECT_EQ(third.node.admin_at->port, 7602);
    EXPECT_EQ(third.node.message_memory_bytes, founder().node.message_memory_bytes);
}

TEST(Cores, children_of_a_host_that_joins_also_ask_the_first) {
    DaemonConfig config = founder();
    config.node.self = {};
    config.node.nodes.clear();
    config.node.join = {{"a", 7500}};
    config.node.advertised_host = "d";
    EXPECT_EQ(child_config(config, {1, 2}).node.join, config.node.join);
    EXPECT_EQ(child_config(config, {2, 2}).node.join, (Endpoints{{"a", 7500}, {"d", 7500}}));
}

TEST(Cores, a_founder_that_must_join_asks_the_other_children) {
    DaemonConfig config = founder();
    config.node.nodes = {config.node.nodes[1]};
    const DaemonConfig first = child_config(config, {1, 3, true});
    EXPECT_TRUE(node::validate(first.node));
    EXPECT_TRUE(first.node.nodes.empty());
    EXPECT_EQ(first.node.join, (Endpoints{{"b", 7500}, {"b", 7501}, {"b", 7502}}));
}

TEST(Cores, further_balancers_draw_their_numbers) {
    DaemonConfig config = founder();
    config.node.role = node::Role::balancer;
    config.node.self = NodeId(9);
    config.node.peer_at = {};
    EXPECT_EQ(complaint(config, 2), "");
    const DaemonConfig second = child_config(config, {2, 2});
    EXPECT_TRUE(node::validate(second.node));
    EXPECT_FALSE(second.node.self);
    EXPECT_EQ(second.node.join.size(), 3u);
    EXPECT_EQ(second.node.peer_at.port, 0);
}

TEST(Cores, ports_may_touch_but_not_overlap) {
    DaemonConfig config = founder();
    config.node.admin_at->port = 7504;
    EXPECT_EQ(complaint(config, 4), "");
    EXPECT_EQ(complaint(config, 5),
              "node.toml: with 5 cores `peer` uses ports 7500 to 7504 and `admin` uses ports 7504 to 7508; they must "
              "not overlap");
    config.node.client_at.port = 7502;
    EXPECT_EQ(complaint(config, 2), "");
    EXPECT_NE(complaint(config, 3), "");
}

TEST(Cores, ports_must_exist_and_be_fixed) {
    DaemonConfig config = founder();
    config.node.admin_at->port = 65534;
    EXPECT_EQ(complaint(config, 2), "");
    EXPECT_TRUE(complaint(config, 3).ends_with("65534 to 65536, but the highest port is 65535"));
    config.node.client_at.port = 0;
    EXPECT_EQ(complaint(config, 1), "");
    EXPECT_TRUE(complaint(config, 2).ends_with("`client` needs a fixed port"));
}

TEST(Cores, no_child_takes_the_address_of_another_founder) {
    DaemonConfig config = founder();
    config.node.nodes[2].host = "b";
    config.node.nodes[2].peer_port = 7502;
    EXPECT_EQ(complaint(config, 2), "");
    EXPECT_TRUE(complaint(config, 3).ends_with("overlaps the port of node 3 in [[nodes]]"));
    config.node.peer_at.port = 8500;
    EXPECT_TRUE(complaint(config, 2).ends_with("lists for this node, 7500"));
}

}  // namespace
}  // namespace quern::daemon
