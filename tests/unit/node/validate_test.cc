#include <gtest/gtest.h>

#include "system/node/node.h"

namespace quern::node {
namespace {

Config config() {
    Config config;
    config.self = NodeId(1);
    config.cluster = ClusterId{1, 2};
    config.cluster_secrets = {std::vector<uint8_t>(32, 7)};
    config.nodes = {metadata::NodeRecord{.id = NodeId(1), .uuid = {}, .host = "a", .version = {}}};
    config.admin_secret = "sixteen letters.";
    return config;
}

// The catalogue refuses more groups when it is created, so the configuration must refuse them, too.
TEST(Config, has_as_many_data_groups_as_the_catalogue_takes) {
    Config c = config();
    EXPECT_TRUE(validate(c).has_value());
    c.data_groups = limits::groups_max - 1;
    EXPECT_TRUE(validate(c).has_value());
    c.data_groups = limits::groups_max;
    const Result<void> refused = validate(c);
    ASSERT_FALSE(refused.has_value());
    EXPECT_NE(refused.error().detail.find("16383"), std::string::npos) << refused.error().detail;
}

// Such a configuration was accepted, and the node then stopped at an assertion.
TEST(Config, has_heartbeats_that_come_sooner_than_elections) {
    Config c = config();
    c.election_timeout = Duration::milliseconds(101);
    EXPECT_TRUE(validate(c).has_value());
    c.election_timeout = Duration::milliseconds(100);
    const Result<void> refused = validate(c);
    ASSERT_FALSE(refused.has_value());
    EXPECT_NE(refused.error().detail.find("election_timeout_ms, which is 100, but is 100"), std::string::npos);
}

// Whoever observes a login can try short secrets offline.
TEST(Config, has_a_secret_of_the_administrator_that_is_not_found_by_trying) {
    Config c = config();
    c.admin_secret = std::string(limits::secret_bytes_min, 'x');
    EXPECT_TRUE(validate(c).has_value());
    c.admin_secret.pop_back();
    const Result<void> refused = validate(c);
    ASSERT_FALSE(refused.has_value());
    EXPECT_NE(refused.error().detail.find("16 to 128 bytes, but has 15"), std::string::npos) << refused.error().detail;
    c.admin_secret = std::string(limits::secret_bytes_max + 1, 'x');
    EXPECT_FALSE(validate(c).has_value());
}

// Returns the field that is wrong; empty if none is.
std::string wrong_field(const Config& c) {
    const Result<void> valid = validate(c);
    return valid ? "" : valid.error().detail.substr(0, valid.error().detail.find(':'));
}

TEST(Config, of_a_node_that_joins_says_whom_to_ask_and_where_it_is_reached) {
    Config c = config();
    c.nodes.clear();
    c.admin_secret.clear();
    EXPECT_EQ(wrong_field(c), "nodes");
    c.join = {{"a", 7500}};
    EXPECT_EQ(wrong_field(c), "node");
    c.self = {};
    for (const char* anywhere : {"0.0.0.0", "::", ""}) {
        c.peer_at = {anywhere, 7500};
        EXPECT_EQ(wrong_field(c), "advertise") << anywhere;
    }
    c.advertised_host = "no host";
    EXPECT_EQ(wrong_field(c), "advertise");
    c.advertised_host = "b";
    EXPECT_EQ(wrong_field(c), "");
    c.peer_at.port = 0;
    EXPECT_EQ(wrong_field(c), "peer");
    c.role = Role::balancer;
    EXPECT_EQ(wrong_field(c), "");
}

TEST(Config, has_a_zone_with_a_short_and_plain_name) {
    Config c = config();
    c.zone = std::string(limits::zone_bytes_max, 'z');
    EXPECT_EQ(wrong_field(c), "");
    c.zone += 'z';
    EXPECT_EQ(wrong_field(c), "zone");
    c.zone = "rack 1";
    EXPECT_EQ(wrong_field(c), "zone");
}

}  // namespace
}  // namespace quern::node
