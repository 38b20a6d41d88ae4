// Who gets through the door, and as whom.
#include "system/base/development_key.h"
#include "tests/unit/door/door_site.h"

namespace quern::sim {
namespace {

using metadata::Action;

TEST(DoorLogin, an_unknown_key_and_a_wrong_secret_get_the_same_answer_at_the_same_time) {
    DoorSite site;
    std::vector<std::string> answers;
    for (const SqsKey& key : {SqsKey{"admin", "not the secret"}, SqsKey{"nobody", ""}, SqsKey{"nobody", "any"}}) {
        SqsClient client(site, 1, key);
        const SimTime asked = site.world.now();
        const SqsAnswer answer = client.create();
        EXPECT_EQ(answer.status, 403);
        EXPECT_NE(answer.head.find("Connection: close"), std::string::npos);
        EXPECT_EQ((site.world.now() - asked).to_milliseconds() / 10, 10);
        answers.push_back(answer.body);
        EXPECT_EQ(client.create().status, 0) << "the connection has ended";
    }
    EXPECT_EQ(answers[0], answers[1]);
    EXPECT_EQ(answers[0], answers[2]);
}

TEST(DoorLogin, a_flood_of_unknown_keys_does_not_show_which_ones_exist) {
    ClusterShape shape{.balancers = 0};
    shape.tuning.key_lookups_per_second_max = 10;
    DoorSite site(shape);
    ASSERT_EQ(SqsClient(site).create().status, 200);
    std::deque<SqsClient> guesses;
    for (int n = 0; n < 40; ++n)
        guesses.emplace_back(site, 1, SqsKey{fmt::format("guess{}", n), "any"}).begin("ListQueues");
    const SqsAnswer known = SqsClient(site, 1, {"admin", "any"}).create();
    EXPECT_TRUE(known.says("RequestThrottled"));
    EXPECT_EQ(guesses.back().answer().body, known.body);
    EXPECT_EQ(SqsClient(site).create().status, 200);
    site.world.run_for(Duration::seconds(10));
    EXPECT_TRUE(SqsClient(site, 1, {"admin", "any"}).create().says("InvalidSignature"));
}

TEST(DoorLogin, a_throttled_request_is_not_called_badly_signed_after_a_stall) {
    ClusterShape shape{.balancers = 0};
    shape.tuning.key_lookups_per_second_max = 2;
    DoorSite site(shape);
    std::deque<SqsClient> clients;
    for (int n = 0; n < 10; ++n)
        clients.emplace_back(site, 1, SqsKey{fmt::format("key{}", n), "any"}).begin("ListQueues");
    site.world.run_for(shape.tuning.refusal_beat / 2);
    site.machine(1).pause();
    site.world.run_for(shape.tuning.secret_patience * 2);
    site.machine(1).resume();
    EXPECT_TRUE(clients.back().answer().says("RequestThrottled"));
}

TEST(DoorLogin, the_development_key_is_known_only_to_this_machine_at_both_ports) {
    DoorSite site;
    const SqsKey key{std::string(development_key::id), std::string(development_key::secret)};
    ASSERT_EQ(site.ask("", wire::CreateUserRequest{"dev", "", key.id, key.secret}).error.code, ErrorCode::ok);
    site.world.run_for(Duration::seconds(2));
    for (const std::string host : {"127.0.0.1", "::2", "192.0.2.1", "2001:db8::1"}) {
        const bool is_near = host.starts_with("127");
        DirectClient native(site.world, host, {site.machine(1).name(), client_port}, key.id, key.secret);
        EXPECT_EQ(native.connect(), is_near) << host;
        const SqsAnswer answer = SqsClient(site, 1, key, &native.machine()).create();
        EXPECT_TRUE(answer.says(is_near ? "AccessDenied" : "InvalidSignature")) << host << answer.body;
    }
}

TEST(DoorLogin, each_request_of_a_connection_is_checked) {
    DoorSite site;
    SqsClient client(site);
    ASSERT_EQ(client.create().status, 200);
    client.region = "there";
    ASSERT_EQ(client.create().status, 200);
    EXPECT_EQ(client.call("GetQueueAttributes", R"("AttributeNames":["All"])").field("QueueArn"),
              "arn:aws:sqs:there:000000000000:q");
    std::string changed = client.signed_request("SendMessage", R"("MessageBody":"10 euros")");
    changed[changed.find("10 euros")] = '9';
    client.peer.write(changed);
    EXPECT_TRUE(client.answer().says("InvalidSignatureException"));
    EXPECT_EQ(site.counters().sent, 0u);
}

TEST(DoorLogin, users_who_share_a_connection_keep_their_own_permissions_and_accounts) {
    DoorSite site;
    const SqsKey sender = site.add_user("sender", action_bit(Action::send));
    const SqsKey foreigner = site.add_user("foreigner", metadata::queue_actions, "111122223333");
    SqsClient proxy(site);
    ASSERT_EQ(proxy.create().status, 200);
    proxy.key = sender;
    EXPECT_EQ(proxy.send("x").status, 200);
    EXPECT_TRUE(proxy.call("ReceiveMessage").says("AccessDenied"));
    proxy.key = foreigner;
    EXPECT_TRUE(proxy.call("ReceiveMessage").says("QueueDoesNotExist"));
    EXPECT_EQ(proxy.create().field("QueueUrl"), "https://door/111122223333/q");
    proxy.key = {};
    EXPECT_EQ(proxy.call("ReceiveMessage").field("Body"), "x");
}

TEST(DoorLogin, a_deleted_key_stops_working_on_an_open_connection) {
    DoorSite site;
    SqsClient client(site, 2, site.add_user("worker", metadata::queue_actions));
    // The door answers this without asking the balancer.
    ASSERT_EQ(client.call("AddPermission").status, 400);
    ASSERT_EQ(site.ask("", wire::DeleteUserRequest{"worker"}).error.code, ErrorCode::ok);
    site.world.run_for(Duration::seconds(5));
    EXPECT_EQ(client.call("AddPermission").status, 403);
}

TEST(DoorLogin, a_key_that_was_taken_over_works_and_its_secret_must_be_long) {
    DoorSite site;
    const auto import = [&](const char* id, size_t secret_bytes) {
        return site.ask("", wire::CreateUserRequest{"old", "", id, std::string(secret_bytes, 's')}).error.code;
    };
    EXPECT_EQ(import("AKIAOLD", limits::secret_bytes_min - 1), ErrorCode::invalid_argument);
    EXPECT_EQ(import("AKIAOLD", limits::secret_bytes_max + 1), ErrorCode::invalid_argument);
    EXPECT_EQ(import("", 20), ErrorCode::invalid_argument);
    EXPECT_EQ(import("a/b", 20), ErrorCode::invalid_argument);
    EXPECT_NE(import("admin", 20), ErrorCode::ok);
    ASSERT_EQ(import("AKIAOLD", limits::secret_bytes_min), ErrorCode::ok);
    EXPECT_TRUE(SqsClient(site, 1, {"AKIAOLD", std::string(16, 's')}).create().says("user old may not create_queue"));

    ASSERT_EQ(site.ask("", wire::DeleteUserRequest{"old"}).error.code, ErrorCode::ok);
    EXPECT_EQ(site.ask("", wire::CreateUserRequest{"old", "", "AKIAOLD", admin_secret}).error.code,
              ErrorCode::invalid_argument);
    ASSERT_EQ(import("AKIAOLD", limits::secret_bytes_max), ErrorCode::ok);
    EXPECT_TRUE(SqsClient(site, 1, {"AKIAOLD", std::string(128, 's')}).create().says("user old may not create_queue"));
}

// Somebody whose secret has leaked deletes the user, and takes the key's id over with a new secret.
TEST(DoorLogin, a_native_connection_does_not_pass_to_the_next_owner_of_its_key) {
    DoorSite site;
    const auto import = [&](char letter) {
        EXPECT_EQ(site.ask("", wire::CreateUserRequest{"old", "", "AKIAOLD", std::string(20, letter)}).error.code,
                  ErrorCode::ok);
        const metadata::Grant all{metadata::Effect::allow, metadata::queue_actions, ""};
        EXPECT_EQ(site.ask("", wire::GrantRequest{"old", all}).error.code, ErrorCode::ok);
    };
    import('a');
    const Endpoint at{site.machine(1).name(), client_port};
    DirectClient thief(site.world, "thief", at, "AKIAOLD", std::string(20, 'a'));
    DirectClient idle_thief(site.world, "idle", at, "AKIAOLD", std::string(20, 'a'));
    ASSERT_TRUE(thief.connect() && idle_thief.connect());
    ASSERT_EQ(site.ask("", wire::DeleteUserRequest{"old"}).error.code, ErrorCode::ok);
    import('b');
    EXPECT_EQ(thief.call("q", wire::CreateQueueRequest{}).value().error.code, ErrorCode::unauthenticated);
    site.world.run_for(usual_tuning.progress_interval * 2);
    EXPECT_FALSE(idle_thief.connect(Duration::seconds(1)));
}

TEST(DoorLogin, a_clock_may_be_five_minutes_off) {
    DoorSite site;
    for (const int64_t seconds : {-305, -295, 295, 305}) {
        SqsClient client(site);
        client.clock_ahead = Duration::seconds(seconds);
        const SqsAnswer answer = client.create();
        EXPECT_EQ(answer.says("Signature expired"), seconds == -305) << answer.body;
        EXPECT_EQ(answer.says("Signature not yet current"), seconds == 305) << answer.body;
        EXPECT_NE(answer.head.find("\r\nDate: "), std::string::npos) << "SDKs set their clocks by it";
    }
}

}  // namespace
}  // namespace quern::sim
