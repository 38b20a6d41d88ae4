// Commands about users report success only if they changed something.
#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>

#include "system/base/limits.h"
#include "tests/integration/dev_cluster.h"

namespace quern::tests {
namespace {

void expect_refusal(const Output& output, const std::string& text) {
    EXPECT_EQ(output.status, 1) << output.out << output.err;
    EXPECT_NE(output.err.find(text), std::string::npos) << text << " is not in: " << output.err;
}

void revocations(const DevCluster& cluster) {
    cluster.ok({"user", "create", "worker"});
    cluster.ok({"user", "grant", "worker", "receive", "delete_message", "--prefix", "jobs"});
    cluster.ok({"user", "grant", "worker", "send", "receive"});
    cluster.ok({"user", "grant", "worker", "purge", "--deny"});
    const std::string all =
        "receive delete_message on jobs*; send receive on all queues and topics; denied purge "
        "on all queues and topics";
    const std::string unchanged = "nothing revoked: worker has no such grant; it has: " + all + "\n";
    EXPECT_EQ(cluster.ok({"user", "revoke", "worker", "all", "--prefix", "job"}), unchanged);
    EXPECT_EQ(cluster.ok({"user", "revoke", "worker", "purge"}), unchanged);
    expect_refusal(cluster.run({"user", "revoke", "nobody", "all"}), "user_does_not_exist");

    EXPECT_EQ(cluster.ok({"user", "revoke", "worker", "receive", "peek", "--prefix", ""}),
              "revoked; worker still has: receive delete_message on jobs*; send on all queues and topics; denied "
              "purge on all queues and topics\n");
    EXPECT_EQ(cluster.ok({"user", "revoke", "worker", "all"}),
              "revoked; worker still has: denied purge on all queues and topics\n");
    const std::string listed = cluster.ok({"user", "list"});
    EXPECT_EQ(listed.find("receive"), std::string::npos) << listed;
    EXPECT_EQ(cluster.ok({"user", "revoke", "worker", "all", "--deny", "--json"}),
              "{\"revoked\":\"worker\",\"grants\":[],\"changed\":true}\n");
    // The last administrator cannot be removed, and the error says why.
    expect_refusal(cluster.run({"user", "revoke", "admin", "all"}), "is the last one who may administer");
}

// `quern dev` keeps regions apart, and its published key may use them, but not administer.
void development_key(const DevCluster& cluster) {
    const std::string file = cluster.directory() + "/dev.secret";
    std::ofstream(file) << "for-this-machine-only\n";
    std::filesystem::permissions(file, std::filesystem::perms::owner_read);
    EXPECT_EQ(cluster.run_as("quern_dev", file, {"queue", "create", "eu-west-1:000000000000:far"}).status, 0);
    EXPECT_NE(cluster.ok({"queue", "list", "--account", "*"}).find("eu-west-1:000000000000:far"), std::string::npos);
    expect_refusal(cluster.run_as("quern_dev", file, {"user", "create", "x"}), "access_denied");
}

// "all" means everything that can be done with queues, so that nobody becomes an administrator by accident.
void administrators(const DevCluster& cluster) {
    cluster.ok({"user", "create", "tester"});
    EXPECT_EQ(cluster.ok({"user", "grant", "tester", "all"}), "tester may now do all on all queues and topics\n");
    EXPECT_NE(cluster.ok({"user", "list"}).find("allow all on all queues and topics"), std::string::npos);
    expect_refusal(cluster.run({"user", "grant", "tester", "administer", "--prefix", "jobs"}), "whole cluster");
    EXPECT_EQ(cluster.ok({"user", "grant", "tester", "administer"}),
              "tester may now administer the whole cluster: all users, keys and queues\n");
    EXPECT_EQ(cluster.ok({"user", "grant", "tester", "all", "--deny"}),
              "tester is now denied all and administer on all queues and topics\n");
    EXPECT_NE(cluster.ok({"user", "list"}).find("deny all and administer on all queues and topics"), std::string::npos);
    cluster.ok({"user", "revoke", "tester", "all", "--deny"});
    cluster.ok({"user", "revoke", "tester", "all"});
    EXPECT_EQ(cluster.ok({"user", "grant", "tester", "send", "--queue", "jobs"}),
              "tester may now send on jobs (there is no queue jobs yet)\n");
    // A queue whose name only begins so is another one.
    cluster.ok({"queue", "create", "jobs-late"});
    EXPECT_NE(cluster.ok({"user", "grant", "tester", "send", "--queue", "jobs"}).find("no queue jobs"),
              std::string::npos);
    cluster.ok({"queue", "create", "jobs"});
    EXPECT_EQ(cluster.ok({"user", "grant", "tester", "send", "--queue", "jobs"}), "tester may now send on jobs\n");
    EXPECT_EQ(cluster.ok({"user", "revoke", "tester", "peek", "send", "--queue", "jobs"}),
              "revoked; tester still has: nothing\n");
}

// A limit is reported as such, and at once if the command does not wait.
void limits(const DevCluster& cluster) {
    cluster.ok({"queue", "create", "narrow", "--max-leased", "1", "--max-messages", "2"});
    EXPECT_EQ(cluster.ok({"queue", "owner", "narrow", "tester"}), "queue narrow now belongs to tester\n");
    cluster.ok({"send", "narrow", "one"});
    cluster.ok({"send", "narrow", "two"});
    expect_refusal(cluster.run({"--timeout", "5", "send", "narrow", "three"}), "queue_full");
    cluster.ok({"receive", "narrow"});
    expect_refusal(cluster.run({"receive", "narrow"}), "over_limit");
}

void owners(const DevCluster& cluster) {
    cluster.ok({"user", "create", "team"});
    cluster.ok({"queue", "create", "left"});
    EXPECT_EQ(cluster.ok({"queue", "owner", "left"}), "admin\n");
    cluster.ok({"queue", "owner", "left", "team"});
    EXPECT_EQ(cluster.ok({"queue", "owner", "left"}), "team\n");
    EXPECT_EQ(cluster.ok({"queue", "list", "--owner", "team"}), "left\n");
    EXPECT_EQ(cluster.ok({"queue", "list", "--ownerless"}), "");
    EXPECT_EQ(cluster.ok({"user", "delete", "team"}), "user team is deleted\n1 of its queues remains: left\n");
    EXPECT_EQ(cluster.ok({"queue", "list", "--ownerless"}), "left\n");
    EXPECT_EQ(cluster.ok({"queue", "owner", "left"}), "nobody: its owner was deleted\n");
}

void keys(const DevCluster& cluster) {
    const std::string made = cluster.ok({"user", "create", "reader", "--json"});
    const size_t begin = made.find("QK");
    const std::string key = made.substr(begin, made.find('"', begin) - begin);
    expect_refusal(cluster.run({"user", "remove-key", "reader", "NOPE"}),
                   "reader has no key NOPE; its keys are " + key);
    EXPECT_NE(cluster.ok({"user", "remove-key", "reader", key}).find("it has no keys left"), std::string::npos);
    expect_refusal(cluster.run({"user", "remove-key", "reader", key}), "reader has no key");
}

TEST(Users, nothing_is_called_done_that_did_nothing) {
    const TemporaryFolder folder;
    DevCluster cluster(folder / "data", 1);
    ASSERT_NO_FATAL_FAILURE(cluster.start());
    revocations(cluster);
    administrators(cluster);
    development_key(cluster);
    limits(cluster);
    owners(cluster);
    keys(cluster);
    cluster.stop();
}

TEST(Users, the_development_key_is_found_behind_the_first_page) {
    const TemporaryFolder folder;
    DevCluster cluster(folder / "data", 1);
    ASSERT_NO_FATAL_FAILURE(cluster.start());
    for (size_t n = 0; n < quern::limits::listed_users_max; ++n)
        cluster.ok({"user", "create", "a" + std::to_string(n)});
    cluster.stop();
    ASSERT_NO_FATAL_FAILURE(cluster.start());
    EXPECT_NE(cluster.output().find("quern_dev"), std::string::npos) << cluster.output();
    cluster.stop();
}

TEST(Tags, are_set_and_removed_in_one_command) {
    const TemporaryFolder folder;
    DevCluster cluster(folder / "cluster", 1);
    cluster.start();
    cluster.ok({"queue", "create", "--tag", "a=1", "--tag", "b=2", "jobs"});
    cluster.ok({"queue", "tag", "jobs", "--remove", "a", "c=3"});
    const std::string shown = cluster.ok({"queue", "show", "jobs", "--json"});
    EXPECT_NE(shown.find(R"("tags":{"b":"2","c":"3"})"), std::string::npos) << shown;
    cluster.stop();
}

}  // namespace
}  // namespace quern::tests
