// A real quernd with several cores starts, watches and stops its children, and a host leaves as a whole.
#include <fmt/format.h>
#include <gtest/gtest.h>
#include <signal.h>

#include <chrono>
#include <filesystem>

#include "system/base/tuning.h"
#include "tests/integration/cluster.h"
#include "tests/unit/os/service_manager.h"

namespace quern::tests {
namespace {

testing::AssertionResult has(const std::string& text, const std::string& part) {
    if (text.find(part) != std::string::npos) return testing::AssertionSuccess();
    return testing::AssertionFailure() << part << " is not in: " << text;
}

// Adds up the child's replicas of all roles.
int groups_on(const Host& host, int child) {
    const std::string page = host.page(child, "/metrics");
    const std::string series = "\nquern_groups{";
    int sum = 0;
    for (size_t at = page.find(series); at != std::string::npos; at = page.find(series, at + 1))
        sum += std::stoi(page.substr(page.find(' ', at)));
    return sum;
}

class Cores : public testing::Test {
protected:
    void send_message() const {
        host.ok({"queue", "create", "jobs"});
        host.ok({"send", "jobs", "kept"});
    }
    void expect_message(const Host& through) const { EXPECT_TRUE(has(through.ok({"receive", "jobs"}), "kept")); }
    static bool page_comes(const Host& asked, const std::string& path, const std::string& part) {
        return eventually(60, [&] { return bool(has(asked.page(2, path), part)); });
    }

    const TemporaryFolder folder;
    Host host{folder, 1};
};

TEST_F(Cores, all_children_serve_the_shared_port_and_a_killed_one_comes_back) {
    ASSERT_NO_FATAL_FAILURE(host.start_and_wait(3));
    send_message();
    for (int child = 1; child <= 3; ++child) {
        EXPECT_TRUE(eventually(30, [&] {
            host.ok({"queue", "show", "jobs"});
            return !has(host.page(child, "/metrics"), "quern_balancer_requests_total 0\n");
        })) << child;
    }
    for (const int child : {1, 3}) {
        const int pid = host.pid_of(child);
        ASSERT_GT(pid, 0);
        ::kill(pid, SIGKILL);
        ASSERT_TRUE(eventually(60, [&] { return host.pid_of(child) != pid; })) << host.quernd().output();
        EXPECT_TRUE(has(host.quernd().output(), fmt::format("child {} ended by signal 9; restarting it", child)));
    }
    expect_message(host);
    EXPECT_TRUE(eventually(30, [&] { return host.run({"cluster", "status"}).status == 0; }));
    EXPECT_FALSE(has(host.run({"cluster", "status", "--json"}).out, "\"node\":4"));
}

TEST_F(Cores, signals_reach_all_children_and_the_service_manager_hears_only_the_parent) {
    const os::ServiceManager manager(folder / "notify");
    ::setenv("NOTIFY_SOCKET", (folder / "notify").c_str(), 1);
    host.start_and_wait(2);
    ::unsetenv("NOTIFY_SOCKET");
    ASSERT_FALSE(HasFatalFailure());
    std::string first;
    EXPECT_TRUE(eventually(60, [&] { return (first = manager.next()) != "nothing"; }));
    EXPECT_EQ(first, "READY=1\nSTATUS=2 of 2 children are running");

    write_file(folder / "cluster.secret", secret_line('a') + secret_line('b'));
    host.quernd().signal(SIGHUP);
    for (const char* line : {"[child 1] quernd: SIGHUP: 2 cluster", "[child 2] quernd: SIGHUP: 2 cluster"}) {
        EXPECT_TRUE(host.quernd().wait_for(line, 60)) << host.quernd().output();
    }
    host.stop();
    for (const int child : {1, 2}) {
        EXPECT_TRUE(has(host.quernd().output(), fmt::format("[child {}] quernd: draining", child)));
        EXPECT_FALSE(process_runs(host.pid_of(child)));
    }
    EXPECT_EQ(manager.next(), "STOPPING=1");
    EXPECT_EQ(manager.next(), "nothing");
}

TEST_F(Cores, a_child_that_gets_sigterm_twice_drains_to_the_end_and_comes_back) {
    ASSERT_NO_FATAL_FAILURE(host.start_and_wait(2));
    const int pid = host.pid_of(2);
    ASSERT_GT(pid, 0);
    const auto began = std::chrono::steady_clock::now();
    ::kill(pid, SIGTERM);
    ASSERT_TRUE(host.quernd().wait_for("[child 2] quernd: draining", 60));
    if (process_runs(pid)) ::kill(pid, SIGTERM);
    // A signal that comes late finds the child drained, and without its handlers.
    const auto grace = std::chrono::nanoseconds(Tuning{}.drain_grace.ns);
    const bool late = std::chrono::steady_clock::now() - began >= grace;
    ASSERT_TRUE(host.quernd().wait_for(late ? "restarting it" : "child 2 exited with status 0; restarting it", 20));
    EXPECT_GE(std::chrono::steady_clock::now() - began, grace);
}

TEST_F(Cores, a_child_that_does_not_stop_is_killed_and_the_status_says_so) {
    ASSERT_NO_FATAL_FAILURE(host.start_and_wait(2));
    ASSERT_GT(host.pid_of(2), 0);
    ::kill(host.pid_of(2), SIGSTOP);
    host.quernd().signal(SIGTERM);
    EXPECT_EQ(host.quernd().wait(30), 1);
    EXPECT_TRUE(has(host.quernd().output(), "child 2 ended by signal 9"));
}

TEST_F(Cores, a_second_quernd_is_refused_and_a_killed_parent_leaves_no_orphans) {
    ASSERT_NO_FATAL_FAILURE(host.start_and_wait(2));
    Program second({"--config", host.config_file}, folder / "second.log", "quernd");
    EXPECT_EQ(second.wait(20), 1);
    EXPECT_TRUE(second.output().starts_with("quernd: address_in_use")) << second.output();

    host.quernd().signal(SIGKILL);
    for (const int child : {1, 2}) {
        const int pid = host.pid_of(child);
        ASSERT_GT(pid, 0);
        if (eventually(60, [pid] { return !process_runs(pid); })) continue;
        ADD_FAILURE() << "child " << child << " is an orphan";
        ::kill(pid, SIGKILL);
    }
}

TEST_F(Cores, children_that_the_cluster_refuses_are_not_started_again) {
    ASSERT_NO_FATAL_FAILURE(host.start_and_wait(1));
    Host other(folder, 2, "127.0.0.2");
    other.founders = {&host};
    other.secret = "wrong.secret";
    write_file(folder / other.secret, secret_line('b'));
    EXPECT_EQ(other.start(2).wait(30), 1);
    EXPECT_TRUE(has(other.quernd().output(), "[child 2] quernd: unauthenticated"));
    EXPECT_FALSE(has(other.quernd().output(), "restarting it"));
}

TEST_F(Cores, are_raised_with_the_data_kept_and_lowered_only_after_a_removal) {
    ASSERT_NO_FATAL_FAILURE(host.start_and_wait(1));
    send_message();
    host.stop();
    ASSERT_NO_FATAL_FAILURE(host.start_and_wait(2));
    EXPECT_TRUE(has(host.quernd().output(), "[child 1] quernd: node 1 is up"));
    host.stop();
    ASSERT_EQ(host.start(1).wait(20), 2);
    EXPECT_TRUE(has(host.quernd().output(), "run with cores = 2 until `quern cluster drain 2 --wait`"));

    ASSERT_NO_FATAL_FAILURE(host.start_and_wait(2));
    host.ok({"cluster", "drain", "2", "--wait"});
    host.ok({"cluster", "remove", "2"});
    EXPECT_TRUE(host.quernd().wait_for("child 2 will not be restarted: its node was removed", 30));
    host.stop();
    EXPECT_TRUE(host.start(2).wait_for("1 of 2 children are running", 30)) << host.quernd().output();
    host.stop();
    ASSERT_NO_FATAL_FAILURE(host.start_and_wait(1));
    expect_message(host);
}

TEST_F(Cores, a_single_founder_that_lost_its_data_joins_its_children) {
    host.replication = 3;
    ASSERT_NO_FATAL_FAILURE(host.start_and_wait(3));
    host.ok({"cluster", "set", "replication=3"});
    send_message();
    ASSERT_TRUE(page_comes(host, "/safe-to-stop", "safe to stop\n"));
    ASSERT_TRUE(eventually(
        60, [&] { return groups_on(host, 2) == 5 && has(host.page(2, "/metrics"), "quern_moves_under_way 0\n"); }));
    EXPECT_TRUE(page_comes(host, "/host/safe-to-stop", "group 0 would have only 0 of its 3 voters"));
    host.stop();
    for (const auto& entry : std::filesystem::directory_iterator(host.data)) {
        if (!entry.path().filename().string().starts_with("child-")) std::filesystem::remove_all(entry);
    }
    ASSERT_NO_FATAL_FAILURE(host.start_and_wait(3));
    EXPECT_TRUE(has(host.quernd().output(), "[child 1] quernd: node 4 is up"));
    expect_message(host);
}

TEST_F(Cores, children_share_the_certificate_of_their_host) {
    certify(folder.path(), 1, host.address);
    host.tls = true;
    ASSERT_NO_FATAL_FAILURE(host.start_and_wait(2));
    send_message();
    host.ok({"cluster", "drain", "1", "--wait"});
    expect_message(host);
}

TEST_F(Cores, a_host_is_drained_and_removed_by_its_name) {
    ASSERT_NO_FATAL_FAILURE(host.start_and_wait(2));
    send_message();
    EXPECT_TRUE(has(host.run({"cluster", "drain", host.address}).err, "only 0 of the nodes would stay active"));
    EXPECT_FALSE(has(host.run({"cluster", "status"}).out, "draining"));
    EXPECT_TRUE(has(host.run({"cluster", "drain", "127.0.0.9"}).err, "no node is on host 127.0.0.9"));

    Host other(folder, 2, "127.0.0.2");
    other.founders = {&host};
    ASSERT_NO_FATAL_FAILURE(other.start_and_wait(2));
    EXPECT_TRUE(has(other.run({"cluster", "remove", host.address}).err, "is not drained"));
    EXPECT_TRUE(has(other.run({"cluster", "remove", host.address, "--lost"}).err, "so the host is not lost"));
    EXPECT_TRUE(has(host.page(2, "/host/drained"), " 503 "));
    EXPECT_EQ(other.ok({"cluster", "drain", host.address}), "host 127.0.0.1 (nodes 1, 2) is draining\n");
    EXPECT_EQ(other.ok({"cluster", "undrain", host.address, "--json"}),
              "{\"host\":\"127.0.0.1\",\"nodes\":[1,2],\"state\":\"active\"}\n");
    other.ok({"cluster", "drain", host.address, "--wait"});
    EXPECT_TRUE(page_comes(host, "/host/drained", " 200 "));
    EXPECT_TRUE(page_comes(host, "/host/safe-to-stop", " 200 "));
    other.ok({"cluster", "remove", host.address});
    EXPECT_EQ(host.quernd().wait(30), 3) << host.quernd().output();
    expect_message(other);
}

TEST_F(Cores, a_host_that_is_gone_is_given_up_by_its_name) {
    host.replication = 3;
    ASSERT_NO_FATAL_FAILURE(host.start_and_wait(3));
    host.ok({"cluster", "set", "balance=repair"});
    host.ok({"cluster", "set", "replication=3"});
    send_message();
    // Groups that still lack replicas would take them on the other host. Now that gets only two voters of group 0.
    ASSERT_TRUE(eventually(60, [&] { return host.run({"cluster", "status"}).status == 0; }));
    Host other(folder, 2, "127.0.0.2");
    other.founders = {&host};
    ASSERT_NO_FATAL_FAILURE(other.start_and_wait(2));
    ASSERT_TRUE(eventually(60, [&] { return groups_on(other, 1) == 1 && groups_on(other, 2) == 1; }))
        << host.run({"cluster", "status"}).out;
    ASSERT_TRUE(page_comes(other, "/host/safe-to-stop", " 200 ")) << other.page(2, "/host/safe-to-stop");
    other.quernd().signal(SIGKILL);
    EXPECT_TRUE(eventually(30, [&] { return host.run({"cluster", "remove", other.address, "--lost"}).status == 0; }));
    EXPECT_TRUE(eventually(60, [&] {
        const Output status = host.run({"cluster", "status"});
        return status.status == 0 && !has(status.out, other.address);
    }));
    expect_message(host);
}

}  // namespace
}  // namespace quern::tests
