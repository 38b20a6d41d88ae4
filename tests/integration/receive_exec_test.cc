// Tests `quern receive --exec`: a command may take longer than a lease, and its work is not done again.
#include <gtest/gtest.h>
#include <signal.h>
#include <unistd.h>

#include "tests/integration/dev_cluster.h"

namespace quern::tests {
namespace {

std::vector<std::string> asking(const DevCluster& cluster, std::vector<std::string> arguments) {
    arguments.insert(arguments.end(), {"--endpoint", "127.0.0.1:" + std::to_string(cluster.port()), "--secret-file",
                                       cluster.directory() + "/admin.secret"});
    return arguments;
}

void slow_commands(const DevCluster& cluster, const TemporaryFolder& folder) {
    cluster.ok({"send", "jobs", "one"});
    const std::string work = "cat >> " + (folder / "begun") + "; sleep 7";
    std::vector<std::unique_ptr<Program>> workers;
    for (const char* name : {"a", "b"}) {
        workers.push_back(
            std::make_unique<Program>(asking(cluster, {"receive", "jobs", "--follow", "--exec", work}), folder / name));
    }
    const std::string begun = folder / "begun";
    for (int i = 0; i < 200; ++i) {
        if (cluster.ok({"queue", "show", "jobs", "--json"}).find("\"deleted\":1") != std::string::npos) break;
        ::usleep(100'000);
    }
    EXPECT_EQ(read_file(begun), "one");
    for (const auto& worker : workers) {
        worker->signal(SIGTERM);
        EXPECT_EQ(worker->wait(10), 0) << worker->output();
        EXPECT_EQ(worker->output(), "");
    }
}

// Work that was finished before the receiver stopped is not done again by the next one.
void stopped_while_it_works(const DevCluster& cluster, const TemporaryFolder& folder) {
    cluster.ok({"send", "jobs", "two"});
    const std::string began = folder / "began";
    Program worker(asking(cluster, {"receive", "jobs", "--follow", "--exec", "cat; echo; sleep 4; echo finished"}),
                   began);
    ASSERT_TRUE(worker.wait_for("two", 10));
    worker.signal(SIGTERM);
    EXPECT_EQ(worker.wait(10), 0) << worker.output();
    EXPECT_NE(worker.output().find("finished"), std::string::npos) << worker.output();
    const std::string shown = cluster.ok({"queue", "show", "jobs", "--json"});
    EXPECT_NE(shown.find("\"deleted\":2"), std::string::npos) << shown;
}

// Messages that were fetched ahead are back when the receiver has ended.
void prefetched(const DevCluster& cluster, const TemporaryFolder& folder) {
    cluster.ok({"queue", "create", "ahead"});
    for (const char* body : {"0", "0", "2", "left"}) cluster.ok({"send", "ahead", body});
    const char* work = "read t; echo began $t; sleep $t";
    Program worker(asking(cluster, {"receive", "ahead", "--follow", "--prefetch", "9", "--exec", work}),
                   folder / "ahead");
    ASSERT_TRUE(worker.wait_for("began 2", 10));
    const auto shown = [&] { return cluster.ok({"queue", "show", "ahead", "--json"}); };
    EXPECT_NE(shown().find("\"leased\":2"), std::string::npos) << shown();
    worker.signal(SIGTERM);
    EXPECT_EQ(worker.wait(10), 0) << worker.output();
    for (const char* count : {"\"ready\":1", "\"deleted\":3"})
        EXPECT_NE(shown().find(count), std::string::npos) << shown();
    Program wrong(asking(cluster, {"receive", "ahead", "--follow", "--prefetch", "9", "--exec", "./wrok"}),
                  folder / "wrong");
    EXPECT_EQ(wrong.wait(10), 1);
    EXPECT_NE(shown().find("\"ready\":1"), std::string::npos) << shown();
    Program failing(asking(cluster, {"receive", "ahead", "--follow", "--prefetch", "9", "--exec", "echo ran; exit 1"}),
                    folder / "failing");
    ASSERT_TRUE(failing.wait_for("comes back when its lease ends", 10)) << failing.output();
    EXPECT_NE(shown().find("\"deleted\":3"), std::string::npos) << shown();
}

// A purge removes the message, so its lease cannot be extended.
void lost_lease(const DevCluster& cluster, const TemporaryFolder& folder) {
    cluster.ok({"send", "jobs", "three"});
    Program worker(asking(cluster, {"receive", "jobs", "--exec", "cat; sleep 6"}), folder / "lost");
    ASSERT_TRUE(worker.wait_for("three", 10));
    cluster.ok({"queue", "purge", "jobs"});
    EXPECT_EQ(worker.wait(10), 1);
    EXPECT_NE(worker.output().find("was lost before its command was done"), std::string::npos) << worker.output();
}

void failed_command(const DevCluster& cluster) {
    cluster.ok({"send", "jobs", "four"});
    const Output output = cluster.run({"receive", "jobs", "--exec", "exit 3"});
    EXPECT_EQ(output.status, 1);
    EXPECT_NE(output.err.find("the command exited with status 3 for message"), std::string::npos) << output.err;
    EXPECT_EQ(cluster.ok({"receive", "jobs", "--wait", "10s", "--exec", "cat"}), "four");
}

// The lease would last minutes, so the message is only received again if it was given back.
void unusable_command(const DevCluster& cluster) {
    cluster.ok({"send", "jobs", "five"});
    const Output output =
        cluster.run({"receive", "jobs", "--follow", "--visibility", "5m", "--exec", "./no-such-program"});
    EXPECT_EQ(output.status, 1);
    EXPECT_NE(output.err.find("quern: cannot run `./no-such-program` (not found, or not executable); the message is "
                              "back in the queue. Correct --exec and start again\n"),
              std::string::npos)
        << output.err;
    EXPECT_EQ(cluster.ok({"receive", "jobs", "--wait", "5s", "--exec", "cat"}), "five");
}

void interrupted_command(const DevCluster& cluster, const TemporaryFolder& folder) {
    cluster.ok({"send", "jobs", "six"});
    Program worker(
        asking(cluster, {"receive", "jobs", "--follow", "--visibility", "5m", "--exec", "cat; sleep 1.5; exit 3"}),
        folder / "interrupted");
    ASSERT_TRUE(worker.wait_for("six", 10));
    worker.signal(SIGINT);
    EXPECT_EQ(worker.wait(10), 1);
    EXPECT_NE(worker.output().find("it is back in the queue"), std::string::npos) << worker.output();
    EXPECT_EQ(cluster.ok({"receive", "jobs", "--wait", "5s", "--exec", "cat"}), "six");
}

TEST(ReceiveExec, a_message_is_handled_once_however_long_its_command_takes) {
    const TemporaryFolder folder;
    DevCluster cluster(folder / "data", 1);
    ASSERT_NO_FATAL_FAILURE(cluster.start());
    cluster.ok({"queue", "create", "jobs", "--visibility", "3s"});
    slow_commands(cluster, folder);
    stopped_while_it_works(cluster, folder);
    lost_lease(cluster, folder);
    prefetched(cluster, folder);
    failed_command(cluster);
    unusable_command(cluster);
    interrupted_command(cluster, folder);
    cluster.stop();
}

}  // namespace
}  // namespace quern::tests
