// Tests `quern receive --exec`: a command may take longer than a lease, and its work is not done again.
#include <gtest/gtest.h>
#include <signal.h>

#include "tests/integration/dev_cluster.h"

namespace quern::tests {
namespace {

std::vector<std::string> asking(const DevCluster& cluster, std::vector<std::string> arguments) {
    arguments.insert(arguments.end(), {"--endpoint", "127.0.0.1:" + std::to_string(cluster.port()), "--secret-file",
                                       cluster.directory() + "/admin.secret"});
    return arguments;
}

// Returns shell code that waits until the file exists, so that a command cannot end before the test has acted.
std::string until_exists(const std::string& file) {
    return "for i in $(seq 2400); do [ -e " + file + " ] && break; sleep 0.05; done";
}

bool queue_shows(const DevCluster& cluster, const std::string& queue, const std::string& part) {
    return eventually(60, [&] {
        return cluster.ok({"queue", "show", queue, "--json"}).find(part) != std::string::npos;
    });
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
    EXPECT_TRUE(queue_shows(cluster, "jobs", "\"deleted\":1"));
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
    const std::string work = "cat; echo; " + until_exists(folder / "two.go") + "; sleep 4; echo finished";
    Program worker(asking(cluster, {"receive", "jobs", "--follow", "--exec", work}), began);
    ASSERT_TRUE(worker.wait_for("two", 60));
    worker.signal(SIGTERM);
    write_file(folder / "two.go", "");
    EXPECT_EQ(worker.wait(60), 0) << worker.output();
    EXPECT_NE(worker.output().find("finished"), std::string::npos) << worker.output();
    const std::string shown = cluster.ok({"queue", "show", "jobs", "--json"});
    EXPECT_NE(shown.find("\"deleted\":2"), std::string::npos) << shown;
}

// Messages that were fetched ahead are back when the receiver has ended.
void prefetched(const DevCluster& cluster, const TemporaryFolder& folder) {
    cluster.ok({"queue", "create", "ahead"});
    for (const char* body : {"0", "0", "2", "left"}) cluster.ok({"send", "ahead", body});
    const std::string work = "read t; echo began $t; [ $t = 0 ] || " + until_exists(folder / "ahead.go") + "; sleep $t";
    Program worker(asking(cluster, {"receive", "ahead", "--follow", "--prefetch", "9", "--exec", work}),
                   folder / "ahead");
    ASSERT_TRUE(worker.wait_for("began 2", 60));
    const auto shown = [&] { return cluster.ok({"queue", "show", "ahead", "--json"}); };
    EXPECT_TRUE(queue_shows(cluster, "ahead", "\"leased\":2")) << shown();
    worker.signal(SIGTERM);
    write_file(folder / "ahead.go", "");
    EXPECT_EQ(worker.wait(10), 0) << worker.output();
    for (const char* count : {"\"ready\":1", "\"deleted\":3"})
        EXPECT_NE(shown().find(count), std::string::npos) << shown();
    Program wrong(asking(cluster, {"receive", "ahead", "--follow", "--prefetch", "9", "--exec", "./wrok"}),
                  folder / "wrong");
    EXPECT_EQ(wrong.wait(10), 1);
    EXPECT_NE(shown().find("\"ready\":1"), std::string::npos) << shown();
    Program failing(asking(cluster, {"receive", "ahead", "--follow", "--prefetch", "9", "--exec", "echo ran; exit 1"}),
                    folder / "failing");
    ASSERT_TRUE(failing.wait_for("returns to the queue when its lease expires", 60)) << failing.output();
    EXPECT_NE(shown().find("\"deleted\":3"), std::string::npos) << shown();
}

// A purge removes the message, so its lease cannot be extended.
void lost_lease(const DevCluster& cluster, const TemporaryFolder& folder) {
    cluster.ok({"send", "jobs", "three"});
    const std::string work = "cat; " + until_exists(folder / "three.go") + "; sleep 6";
    Program worker(asking(cluster, {"receive", "jobs", "--exec", work}), folder / "lost");
    ASSERT_TRUE(worker.wait_for("three", 60));
    cluster.ok({"queue", "purge", "jobs"});
    write_file(folder / "three.go", "");
    EXPECT_EQ(worker.wait(60), 1);
    EXPECT_NE(worker.output().find("was lost before its command finished"), std::string::npos) << worker.output();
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
    const std::string work = "cat; " + until_exists(folder / "six.go") + "; sleep 1.5; exit 3";
    Program worker(asking(cluster, {"receive", "jobs", "--follow", "--visibility", "5m", "--exec", work}),
                   folder / "interrupted");
    ASSERT_TRUE(worker.wait_for("six", 60));
    worker.signal(SIGINT);
    write_file(folder / "six.go", "");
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
