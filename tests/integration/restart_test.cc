// Stops a cluster and starts it again; and starts nodes that must refuse to start.
#include <gtest/gtest.h>

#include <filesystem>

#include "tests/integration/dev_cluster.h"

namespace quern::tests {
namespace {

TEST(Restart, finds_all_messages_and_refuses_what_does_not_fit) {
    const TemporaryFolder folder;
    DevCluster cluster(folder / "data", 3);
    ASSERT_NO_FATAL_FAILURE(cluster.start());
    // The groups are healthy now, but the balancer of this node may still be about to read the catalogue.
    std::string page;
    const auto fetch = [&](const std::string& path) {
        return page = talk_to(cluster.port() + 6, "GET " + path + " HTTP/1.0\r\n\r\n", 5);
    };
    EXPECT_TRUE(eventually(60, [&] { return fetch("/ready").starts_with("HTTP/1.1 200 OK\r\n"); })) << page;
    EXPECT_TRUE(eventually(60, [&] {
        return fetch("/metrics").find("\nquern_groups_without_leader 0\n") != std::string::npos;
    })) << page;
    cluster.ok({"queue", "create", "jobs"});
    // Commands that waited until the cluster was founded are not logged as refused. A line may reach the file a
    // little later than the answer reaches its client.
    std::string audit;
    EXPECT_TRUE(eventually(60, [&] {
        audit.clear();
        for (const char* node : {"/node1", "/node2", "/node3"})
            audit += read_file(cluster.directory() + node + ".audit");
        return audit.find("\"operation\":\"create_queue\"") != std::string::npos;
    })) << audit;
    EXPECT_EQ(audit.find("\"operation\":\"login\""), std::string::npos) << audit;
    cluster.ok({"send", "jobs", "--lines", "-"}, "one\ntwo\nthree\n");
    // After the restart, messages that were received are still leased, and deleted ones are gone.
    const std::string first = cluster.ok({"receive", "jobs", "--delete"});
    ASSERT_NO_FATAL_FAILURE(cluster.stop());

    Output refused = run_quern({"dev", "--data", folder / "data", "--nodes", "1"});
    EXPECT_EQ(refused.status, 1);
    EXPECT_NE(refused.err.find("cluster of 3 nodes, not 1"), std::string::npos) << refused.err;

    {
        const PortHolder holder(cluster.port() + 1);
        refused = run_quern({"dev", "--data", folder / "data"});
        EXPECT_EQ(refused.status, 1);
        EXPECT_NE(refused.err.find("address_in_use: port " + std::to_string(cluster.port() + 1)), std::string::npos)
            << refused.err;
    }

    ASSERT_NO_FATAL_FAILURE(cluster.start());
    std::string all = first + cluster.ok({"receive", "jobs", "--max", "10", "--wait", "5s", "--delete"});
    for (const char* body : {"one\n", "two\n", "three\n"}) EXPECT_NE(all.find(body), std::string::npos) << all;
    EXPECT_EQ(all.size(), std::string("one\ntwo\nthree\n").size()) << all;
    const std::string shown = cluster.ok({"queue", "show", "jobs", "--json"});
    EXPECT_NE(shown.find("\"sent\":3"), std::string::npos) << shown;
    EXPECT_NE(shown.find("\"deleted\":3"), std::string::npos) << shown;
    cluster.stop();

    // A node refuses to start with the data of another cluster.
    const TemporaryFolder other;
    DevCluster stranger(other / "data", 1);
    ASSERT_NO_FATAL_FAILURE(stranger.start());
    stranger.stop();
    std::filesystem::remove_all(folder / "data/node1");
    std::filesystem::copy(other / "data/node1", folder / "data/node1", std::filesystem::copy_options::recursive);
    refused = run_quern({"dev", "--data", folder / "data"}, "", 90);
    EXPECT_EQ(refused.status, 1);
    EXPECT_NE(refused.err.find("data_foreign"), std::string::npos) << refused.err;
}

TEST(Restart, directories_that_cannot_be_used_are_named) {
    const TemporaryFolder folder;
    write_file(folder / "letter.txt", "dear reader\n");
    Output output = run_quern({"dev", "--data", folder.path()});
    EXPECT_EQ(output.status, 1);
    EXPECT_NE(output.err.find("data_foreign"), std::string::npos) << output.err;
    EXPECT_NE(output.err.find("letter.txt"), std::string::npos) << output.err;

    output = run_quern({"dev", "--data", folder / "letter.txt"});
    EXPECT_EQ(output.status, 1);
    EXPECT_NE(output.err.find("is not a directory"), std::string::npos) << output.err;

    std::filesystem::create_directory(folder / "later");
    write_file(folder / "later/dev.toml", "format = 99\n");
    output = run_quern({"dev", "--data", folder / "later"});
    EXPECT_EQ(output.status, 1);
    EXPECT_NE(output.err.find("data_version_unknown"), std::string::npos) << output.err;
}

}  // namespace
}  // namespace quern::tests
