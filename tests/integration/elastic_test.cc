// Real nodes join, lose their disks, drain and leave, and are refused what would do harm.
#include <fmt/format.h>
#include <gtest/gtest.h>
#include <signal.h>

#include <filesystem>
#include <map>
#include <set>
#include <thread>

#include "tests/integration/cluster.h"
#include "tests/integration/dev_cluster.h"
#include "tests/integration/steady_load.h"

namespace quern::tests {
namespace {

using std::filesystem::exists;

bool says(const std::string& text, const std::string& part) { return text.find(part) != std::string::npos; }

void expect_one_sentence(const Output& output, const std::string& part) {
    EXPECT_EQ(output.status, 1) << output.out << output.err;
    EXPECT_TRUE(says(output.err, part)) << part << " is not in: " << output.err;
    EXPECT_EQ(output.err.find('\n'), output.err.size() - 1) << output.err;
}

constexpr int status_removed = 3;

void expect_end(Program& node, const std::string& last_words, int status = 1) {
    EXPECT_EQ(node.wait(20), status) << node.output();
    EXPECT_TRUE(says(node.output(), last_words)) << node.output();
}

// Names the files in bodies/ and snapshots/ of a data directory.
std::string files_of_replicas(const std::string& data) {
    std::string names;
    for (const char* folder : {"/bodies", "/snapshots"}) {
        if (!exists(data + folder)) continue;
        for (const auto& entry : std::filesystem::recursive_directory_iterator(data + folder)) {
            if (!entry.is_directory()) names += entry.path().string() + "\n";
        }
    }
    return names;
}

// Returns what `quern cluster status --json` says about a node.
std::string node_status(const std::string& status, int id) {
    const size_t begin = status.find(fmt::format("{{\"node\":{},\"client\"", id));
    return begin == std::string::npos ? "" : status.substr(begin, status.find('}', begin) - begin);
}

void wait_for_state(const Cluster& cluster, int id, const std::string& state) {
    EXPECT_TRUE(eventually(30, [&] {
        return says(node_status(cluster.run({"cluster", "status", "--json"}).out, id), "\"" + state + "\"");
    })) << cluster.run({"cluster", "status"}).out;
}

void expect_backlog(quern::Client& client, const std::string& queue, const std::vector<std::string>& bodies) {
    std::multiset<std::string> received;
    for (bool some = true; some;) {
        const auto messages = client.receive(queue, 100, std::chrono::seconds(0));
        ASSERT_TRUE(messages) << messages.error().text;
        some = !messages->empty();
        for (const quern::Message& message : *messages) received.insert(message.body);
    }
    EXPECT_TRUE(received == std::multiset<std::string>(bodies.begin(), bodies.end())) << received.size();
}

TEST(Elastic, all_nodes_are_exchanged_under_load_and_nothing_is_lost) {
    const TemporaryFolder folder;
    Cluster cluster(folder, {.hosts = 6});
    ASSERT_NO_FATAL_FAILURE(cluster.found());
    SteadyLoad load(cluster.endpoints(), cluster.file("admin.secret"));
    // These messages wait through all changes, some in each group.
    const std::vector<std::string> queues = {"backlog0", "backlog1", "backlog2", "backlog3"};
    std::vector<std::string> backlog;
    for (int i = 0; i < 100; ++i) backlog.push_back(std::to_string(i) + std::string(20'000, 'b'));
    for (const std::string& queue : queues) {
        ASSERT_TRUE(load.client().create_queue(queue));
        for (const auto& sent : load.client().send_all(queue, backlog)) ASSERT_TRUE(sent) << sent.error().text;
    }

    for (int node = 4; node <= 6; ++node) cluster.host(node).start();
    for (int node = 4; node <= 6; ++node)
        ASSERT_TRUE(cluster.node(node).wait_for(" is up", 30)) << cluster.node(node).output();

    cluster.host(2).wipe();
    ASSERT_TRUE(cluster.host(2).start().wait_for("node 7 is up", 30)) << cluster.node(2).output();
    wait_for_state(cluster, 2, "removed");
    // There is something to erase.
    EXPECT_TRUE(eventually(30, [&] {
        const std::string files = files_of_replicas(cluster.host(2).data);
        return says(files, ".seg") && says(files, ".snap");
    }));

    const std::map<int, std::string> ids = {{1, "1"}, {2, "7"}, {3, "3"}};
    for (const auto& node : ids) cluster.ok({"cluster", "drain", node.second});
    for (const auto& [node, id] : ids) {
        cluster.ok({"cluster", "drain", id, "--wait"});
        cluster.ok({"cluster", "remove", id});
        expect_end(cluster.node(node), "was removed from the cluster", status_removed);
        EXPECT_EQ(files_of_replicas(cluster.host(node).data), "");
    }
    EXPECT_TRUE(eventually(60, [&] { return cluster.run({"cluster", "status"}).status == 0; }));
    load.finish();
    for (const std::string& queue : queues) expect_backlog(load.client(), queue, backlog);
}

TEST(Elastic, what_would_do_harm_is_refused) {
    const TemporaryFolder folder;
    Cluster cluster(folder, {.hosts = 6});
    ASSERT_NO_FATAL_FAILURE(cluster.found());
    expect_one_sentence(cluster.run({"cluster", "drain", "1"}), "3 replicas need 3 nodes");
    expect_one_sentence(cluster.run({"cluster", "remove", "1"}), "`quern cluster drain 1 --wait` first");
    expect_one_sentence(cluster.run({"cluster", "remove", "1", "--lost"}), "node 1 answers, so it is not lost");
    expect_one_sentence(cluster.run({"cluster", "drain", "9"}), "there is no node 9");
    expect_one_sentence(cluster.run({"cluster", "remove", "9", "--lost"}), "there is no node 9");

    write_file(folder / "wrong.secret", secret_line('b'));
    cluster.host(4).secret = "wrong.secret";
    expect_end(cluster.host(4).start(),
               "it refuses this node's secret; give this node the secret_file of the other nodes");
    cluster.host(4).secret = "cluster.secret";
    Output status;
    ASSERT_TRUE(eventually(30, [&] { return (status = cluster.run({"cluster", "status", "--json"})).status == 0; }));
    EXPECT_EQ(node_status(status.out, 4), "");

    EXPECT_EQ(cluster.ok({"cluster", "set", "replace_after=600"}), "replace_after=10m is set\n");
    // Node 1 cannot be emptied while the only node that could take its replicas stands still.
    cluster.ok({"cluster", "set", "balance=repair"});
    ASSERT_TRUE(cluster.host(4).start().wait_for("node 4 is up", 30)) << cluster.node(4).output();
    cluster.node(4).signal(SIGSTOP);
    cluster.ok({"cluster", "drain", "1"});
    expect_one_sentence(cluster.run({"cluster", "remove", "1"}), "node 1 still holds");
    cluster.node(4).signal(SIGCONT);
    cluster.ok({"cluster", "drain", "1", "--wait"});
    cluster.ok({"cluster", "remove", "1"});
    expect_end(cluster.node(1), "was removed from the cluster", status_removed);

    expect_end(cluster.host(1).start(), "aside and name a running node", status_removed);
    expect_one_sentence(cluster.run({"cluster", "undrain", "1"}), "never comes back");
    cluster.host(1).wipe();
    EXPECT_TRUE(cluster.host(1).start().wait_for("node 5 is up", 30)) << cluster.node(1).output();
}

TEST(Elastic, a_node_that_stalls_for_a_moment_is_not_given_up) {
    const TemporaryFolder folder;
    Cluster cluster(folder, {.hosts = 6});
    ASSERT_NO_FATAL_FAILURE(cluster.found());
    cluster.node(3).signal(SIGSTOP);
    Program remove({"cluster", "remove", "3", "--lost", "--endpoint", cluster.endpoints().front(), "--secret-file",
                    cluster.file("admin.secret")},
                   folder / "remove.log");
    std::this_thread::sleep_for(std::chrono::seconds(2));  // a status waits for one
    cluster.node(3).signal(SIGCONT);
    expect_end(remove, "node 3 answers, so it is not lost");
}

TEST(Elastic, a_node_joins_over_tls_under_a_certificate_with_another_number) {
    const TemporaryFolder folder;
    Cluster cluster(folder, {.tls = true});
    ASSERT_NO_FATAL_FAILURE(cluster.found());
    certify(folder.path(), 17);
    Host joiner(folder, 17);
    joiner.founders = {&cluster.host(1)};
    joiner.tls = true;
    ASSERT_TRUE(joiner.start().wait_for("node 4 is up", 30)) << joiner.quernd().output();
    EXPECT_EQ(cluster.run({"queue", "create", "jobs"}).status, 0);
    EXPECT_EQ(cluster.run({"send", "jobs", "hello"}).status, 0);
    // Node 1 is empty only when node 4 has a replica of every group.
    const Output drained = cluster.run({"cluster", "drain", "1", "--wait"});
    EXPECT_EQ(drained.status, 0) << drained.out << drained.err << joiner.quernd().output();
    const Output received = joiner.run({"receive", "jobs"});
    EXPECT_TRUE(says(received.out, "hello")) << received.out << received.err;
}

Output change(const DevCluster& cluster, std::vector<std::string> arguments) {
    arguments.insert(arguments.begin(), "dev");
    arguments.insert(arguments.end(), {"--data", cluster.directory()});
    return run_quern(arguments);
}

void expect_change(const DevCluster& cluster, const std::vector<std::string>& arguments, const std::string& part) {
    const Output output = change(cluster, arguments);
    EXPECT_EQ(output.status, 0) << output.out << output.err;
    EXPECT_TRUE(says(output.out, part)) << output.out;
}

TEST(Elastic, dev_grows_and_shrinks_under_load_and_starts_again_without_its_founders) {
    const TemporaryFolder folder;
    DevCluster cluster(folder / "data", 3);
    ASSERT_NO_FATAL_FAILURE(cluster.start());
    const int later = free_ports(9);
    const auto at = [](int port) { return "127.0.0.1:" + std::to_string(port); };
    SteadyLoad load({at(cluster.port()), at(cluster.port() + 2), at(later)}, folder / "data/admin.secret");
    cluster.ok({"queue", "create", "jobs"});
    cluster.ok({"send", "jobs", "kept"});
    for (int node = 1; node <= 3; ++node) {
        const int port = later + 3 * (node - 1);
        expect_change(cluster, {"add", "--port", std::to_string(port)},
                      fmt::format("node {} has joined: clients at {}", node + 3, at(port)));
        EXPECT_TRUE(says(read_file(folder / "data/client.toml"), at(port)));
        expect_change(cluster, {"remove", std::to_string(node)}, "is removed");
        EXPECT_FALSE(exists(folder / fmt::format("data/node{}", node)));
        EXPECT_FALSE(says(read_file(folder / "data/client.toml"), at(cluster.port() + node - 1)));
    }
    load.finish();
    cluster.stop();

    write_file(folder / "lines", "one\ntwo\nthree\nfour\n");
    expect_change(cluster, {"--once", folder / "lines"}, "lost 0, duplicated 0");
    std::filesystem::remove_all(folder / "data/node5");
    ASSERT_NO_FATAL_FAILURE(cluster.start());
    const Output received =
        run_quern({"receive", "jobs", "--endpoint", at(later), "--secret-file", folder / "data/admin.secret"});
    EXPECT_TRUE(says(received.out, "kept")) << received.out << received.err;
    cluster.stop();
}

TEST(Elastic, a_change_that_dev_refuses_leaves_nothing_behind) {
    const TemporaryFolder folder;
    DevCluster cluster(folder / "data", 1);
    expect_one_sentence(change(cluster, {"add"}), "`quern dev` is not running");
    EXPECT_FALSE(exists(cluster.directory()));
    ASSERT_NO_FATAL_FAILURE(cluster.start());
    const std::string record = read_file(folder / "data/dev.toml");
    expect_one_sentence(change(cluster, {"remove", "1"}), "the only active one");
    expect_one_sentence(change(cluster, {"remove", "2"}), "has no node 2");
    expect_one_sentence(change(cluster, {"add", "--port", std::to_string(cluster.port() + 2)}), "belongs to node 1");
    {
        const PortHolder holder(cluster.port() + 4);
        expect_one_sentence(change(cluster, {"add"}), "needed for node 2's peers, is in use");
    }
    // With another secret the new node ends at once.
    const std::string secret = read_file(folder / "data/cluster.secret");
    write_file(folder / "data/cluster.secret", secret_line('b'));
    expect_one_sentence(change(cluster, {"add"}), "no node was added");
    write_file(folder / "data/cluster.secret", secret);
    EXPECT_EQ(read_file(folder / "data/dev.toml"), record);
    EXPECT_FALSE(exists(folder / "data/node2"));

    expect_change(cluster, {"add"}, "node 2 has joined");
    // A node that is removed in the way of real clusters goes as well.
    cluster.ok({"cluster", "drain", "2", "--wait"});
    cluster.ok({"cluster", "remove", "2"});
    EXPECT_TRUE(eventually(60, [&] { return !exists(folder / "data/node2"); }));
    for (int node = 3; node <= 8; ++node) {
        expect_change(cluster, {"add", "--port", std::to_string(free_ports(3))},
                      fmt::format("node {} has joined", node));
    }
    expect_one_sentence(change(cluster, {"add"}), "at most 7 nodes");
    cluster.stop();
    expect_one_sentence(change(cluster, {"remove", "3"}), "`quern dev` is not running");
}

}  // namespace
}  // namespace quern::tests
