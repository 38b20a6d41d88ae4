// The conditions of policies in a simulated cluster, for clients behind a proxy and native clients.
#include "tests/unit/door/queue_calls.h"

namespace quern::sim {
namespace {

struct DoorConditions : testing::Test {
    static Machine& proxy_of(DoorSite& site) {
        for (Machine* one : site.cluster.machines()) {
            site.cluster.config_of(*one).trusted_proxies = {*AddressRange::parse("10.0.0.1")};
            one->kill();
            one->start();
        }
        EXPECT_TRUE(site.settle());
        return site.world.add_machine({.name = "10.0.0.1"});
    }
    static std::string policy(const std::string& effect, const std::string& condition,
                              const std::string& action = "*") {
        return fmt::format(R"({{"Effect":"{}","Principal":"*","Action":"sqs:{}","Condition":{}}})", effect, action,
                           condition);
    }
    static void forward(QueueCalls& client, const char* scheme, const char* address = "192.0.2.1") {
        client.headers = fmt::format("X-Forwarded-Proto: {}\r\nX-Forwarded-For: {}\r\n", scheme, address);
    }
    static SqsAnswer send_to(QueueCalls& client, const std::string& url = "q") {
        return client.on(url, "SendMessage", R"("MessageBody":"x")");
    }
    void set(const std::string& statements, const std::string& queue = "q") {
        const SqsAnswer answer = admin.set(queue, "Policy", R"({"Statement":[)" + statements + "]}");
        EXPECT_EQ(answer.status, 200) << answer.body;
    }
    void SetUp() override { ASSERT_EQ(team.make("q").status, 200); }

    DoorSite site;
    Machine& proxy = proxy_of(site);
    const SqsKey team_key = site.add_user("team", metadata::queue_actions);
    QueueCalls admin{site, 1, {}, &proxy};
    QueueCalls team{site, 2, team_key, &proxy};
    const std::string without_tls = R"({"Bool":{"aws:SecureTransport":"false"}})";
};

TEST_F(DoorConditions, each_request_on_a_proxys_connection_is_checked_by_its_own_scheme_and_address) {
    set(policy("Deny", without_tls) + ',' + policy("Deny", R"({"IpAddress":{"aws:SourceIp":"198.51.100.0/24"}})"));
    for (QueueCalls* client : {&team, &admin, &team}) {
        forward(*client, "https");
        for (int i = 0; i < 3; ++i) EXPECT_EQ(send_to(*client).status, 200);
        forward(*client, "http");
        EXPECT_SAYS(send_to(*client),
                    "explicit deny in the queue's policy, under the condition Bool aws:SecureTransport");
        forward(*client, "https", "198.51.100.9");
        EXPECT_SAYS(send_to(*client), "IpAddress aws:SourceIp");
    }
    EXPECT_EQ(site.counters().sent, 9U);
    forward(team, "http");
    EXPECT_EQ(team.set("q", "Policy", "").status, 200) << "the owner can remove it";
    EXPECT_EQ(send_to(team).status, 200);
}

TEST_F(DoorConditions, a_native_client_is_checked_by_its_connection) {
    set(policy("Deny", without_tls));
    EXPECT_EQ(site.ask("q", send_request("x")).error.code, ErrorCode::ok);
    site.world.fabric().set_certificate(site.machine(site.entrance).index(), {});
    EXPECT_EQ(site.ask("q", send_request("x")).error.code, ErrorCode::access_denied);
}

TEST_F(DoorConditions, a_permission_ends_on_time_though_it_was_cached) {
    const int64_t end_s = site.world.wall_now().ns / 1'000'000'000 + 6;
    set(policy("Deny", fmt::format(R"({{"DateGreaterThan":{{"aws:CurrentTime":{}}}}})", end_s)));
    for (int i = 0; i < 3; ++i) EXPECT_EQ(send_to(team).status, 200);
    site.world.run_for(Duration::seconds(8));
    EXPECT_SAYS(send_to(team), "aws:CurrentTime");
}

TEST_F(DoorConditions, dates_go_by_the_time_of_day_after_clocks_that_were_ahead) {
    for (const int64_t seconds : {86'400, -86'400}) {
        for (Machine* one : site.cluster.machines()) one->clock().jump_wall(Duration::seconds(seconds));
        site.world.run_for(Duration::seconds(10));
    }
    const int64_t end_s = site.world.wall_now().ns / 1'000'000'000 + 6;
    set(policy("Deny", fmt::format(R"({{"DateGreaterThan":{{"aws:CurrentTime":{}}}}})", end_s)));
    EXPECT_EQ(send_to(team).status, 200);
    site.world.run_for(Duration::seconds(8));
    EXPECT_SAYS(send_to(team), "aws:CurrentTime");
}

TEST_F(DoorConditions, a_waiting_poll_without_tls_gets_nothing_once_that_is_denied) {
    forward(team, "http");
    team.begin("ReceiveMessage", R"("WaitTimeSeconds":20)");
    site.world.run_for(Duration::seconds(1));
    set(policy("Deny", without_tls));
    EXPECT_EQ(send_to(admin).status, 200);
    EXPECT_EQ(team.answer().status, 403);
    EXPECT_EQ(site.counters().received, 0U);
}

TEST_F(DoorConditions, another_account_learns_of_the_queue_only_if_tls_is_all_that_it_lacks) {
    QueueCalls guest(site, 3, site.add_user("guest", metadata::queue_actions, "111122223333"), &proxy);
    const std::string url = "/000000000000/q";
    const auto allow_account = [](const char* account) {
        return policy("Allow", fmt::format(R"({{"StringEquals":{{"aws:PrincipalAccount":"{}"}}}})", account));
    };
    set(policy("Deny", without_tls) + ',' + allow_account("444455556666"));
    for (const char* scheme : {"http", "https"}) {
        forward(guest, scheme);
        EXPECT_SAYS(send_to(guest, url), "QueueDoesNotExist");
    }
    set(policy("Deny", without_tls) + ',' + allow_account("111122223333"));
    EXPECT_EQ(send_to(guest, url).status, 200);
    forward(guest, "http");
    EXPECT_SAYS(send_to(guest, url), "aws:SecureTransport");
}

TEST_F(DoorConditions, a_user_without_the_grant_is_told_that_and_nothing_about_the_policy) {
    QueueCalls reader(site, 3, site.add_user("reader", metadata::action_bit(metadata::Action::receive)), &proxy);
    set(policy("Deny", without_tls));
    forward(reader, "http");
    for (const char* queue : {"q", "absent"}) EXPECT_SAYS(send_to(reader, queue), "the user's grants do not allow it");
}

TEST_F(DoorConditions, do_not_stop_dead_letters_or_redrives) {
    ASSERT_EQ(team.make("dead").status, 200);
    const std::string guard =
        policy("Deny", without_tls) + ',' + policy("Deny", R"({"NotIpAddress":{"aws:SourceIp":"192.0.2.1"}})");
    set(guard);
    set(guard + ',' + policy("Deny", R"({"ArnNotLike":{"aws:SourceArn":")" + queue_arn("q") + R"("}})", "SendMessage"),
        "dead");
    forward(team, "https");
    ASSERT_EQ(team.set("q", "RedrivePolicy", redrive_policy("dead")).status, 200);
    send_to(team);
    for (int i = 0; i < 2; ++i) team.take("q");
    const auto has_one = [this](const char* queue) {
        return site.until([&] { return team.get(queue).field("ApproximateNumberOfMessages") == "1"; });
    };
    ASSERT_TRUE(has_one("dead"));
    EXPECT_EQ(team.call("StartMessageMoveTask", R"("SourceArn":")" + queue_arn("dead") + '"').status, 200);
    EXPECT_TRUE(has_one("q"));
}

TEST_F(DoorConditions, whoever_deploys_a_policy_can_change_it_though_it_denies_him_messages) {
    const std::string only_worker =
        policy("Deny", R"({"StringNotEquals":{"aws:username":"worker"}})", "ReceiveMessage") + ',' +
        policy("Allow", R"({"StringEquals":{"aws:username":"worker"}})", "ReceiveMessage");
    set(only_worker);
    EXPECT_EQ(team.take("q").status, 403);
    EXPECT_EQ(team.set("q", "Policy", R"({"Id":"2","Statement":[)" + only_worker + "]}").status, 200);
}

}  // namespace
}  // namespace quern::sim
