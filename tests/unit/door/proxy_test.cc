// The gateway behind a proxy, health checks, and the gateway of an emulator.
#include <deque>

#include "tests/unit/door/door_site.h"

namespace quern::sim {
namespace {

struct ProxiedSite : DoorSite {
    explicit ProxiedSite(const std::function<void(node::Config&)>& change = {}, const Tuning& tuning = {})
        : DoorSite({.balancers = 0, .tuning = tuning, .trusted_proxies = {AddressRange::parse("10.0.0.0/8").value()}}) {
        if (!change) return;
        change(cluster.config_of(machine(1)));
        machine(1).kill();
        machine(1).start();
        QUERN_ASSERT(settle());
    }
    // Signs for the host "door" and `signed_path`, and sends `host` and `path`. Returns the queue's URL, or the error.
    std::string create_rewritten(Machine& from, const std::string& signed_path, const std::string& host,
                                 const std::string& path, const std::string& headers = "") {
        SqsClient client(*this, 1, {}, &from);
        client.path = signed_path;
        client.headers = headers;
        std::string text = client.signed_request("CreateQueue", R"("QueueName":"q")");
        text.replace(0, text.find("\r\nX-Amz-Target"), fmt::format("POST {} HTTP/1.1\r\nHost: {}", path, host));
        client.peer.write(text);
        const SqsAnswer answer = client.answer();
        return answer.field(answer.status == 200 ? "QueueUrl" : "__type");
    }

    Machine& proxy = world.add_machine({.name = "10.0.0.1"});
};

const std::string bad_signature = "com.amazon.coral.service#InvalidSignatureException";

std::string forwarded_for(const std::string& address) { return "X-Forwarded-For: " + address + "\r\n"; }

SqsAnswer probe(SqsClient& client, const std::string& path) {
    client.peer.write("GET " + path + " HTTP/1.1\r\nHost: h\r\n\r\n");
    return client.answer();
}

TEST(DoorProxy, a_trusted_proxy_may_rewrite_host_and_path_if_it_says_so) {
    ProxiedSite site;
    const std::string said = "X-Forwarded-Host: door\r\nX-Forwarded-Prefix: /sqs\r\nX-Forwarded-Proto: http\r\n";
    for (const auto& [signed_path, path] :
         {std::pair{"/sqs", "/sqs"}, {"/sqs", "/"}, {"/sqs/", "/"}, {"/sqs/", "//"}}) {
        EXPECT_EQ(site.create_rewritten(site.proxy, signed_path, "inner", path, said), "http://door/sqs/000000000000/q")
            << path;
    }
    EXPECT_EQ(site.create_rewritten(site.proxy, "/other", "inner", "/", said), bad_signature);
    EXPECT_EQ(site.create_rewritten(site.proxy, "/", "inner", "/"), bad_signature);
    EXPECT_EQ(site.create_rewritten(site.outside, "/sqs", "door", "/", said), bad_signature);
    EXPECT_EQ(site.create_rewritten(site.outside, "/", "inner", "/", said), bad_signature);
    EXPECT_EQ(site.create_rewritten(site.outside, "/", "door", "/", said), "https://door/000000000000/q");
    // The proxy listens on another port than the client has connected to.
    EXPECT_EQ(site.create_rewritten(site.proxy, "/", "door", "/", "X-Forwarded-Port: 8443\r\n"),
              "https://door/000000000000/q");
    EXPECT_EQ(site.create_rewritten(site.proxy, "/", "door:8443", "/"), "https://door/000000000000/q");
}

TEST(DoorProxy, the_public_url_needs_no_headers) {
    ProxiedSite site([](node::Config& config) { config.sqs_url = "http://door/sqs"; });
    EXPECT_EQ(site.create_rewritten(site.outside, "/sqs", "inner", "/"), "http://door/sqs/000000000000/q");
    EXPECT_EQ(site.create_rewritten(site.proxy, "/", "door", "/", "X-Forwarded-Host: other\r\n"),
              "http://door/sqs/000000000000/q");
    SqsClient checker(site);
    EXPECT_EQ(probe(checker, "/sqs/health").body, "alive\n");
}

TEST(DoorProxy, a_forged_prefix_does_not_change_what_a_signed_path_means) {
    ProxiedSite site;
    EXPECT_EQ(
        site.create_rewritten(site.proxy, "/000000000000/q", "door", "/", "X-Forwarded-Prefix: /000000000000/q\r\n"),
        "com.amazon.coral.service#UnknownOperationException");
}

TEST(DoorProxy, each_request_on_a_shared_connection_counts_for_its_own_client) {
    ProxiedSite site;
    const size_t before = site.stats().sessions;
    SqsClient shared(site, 1, {}, &site.proxy);
    for (const std::string& headers :
         {forwarded_for("192.0.2.1"), forwarded_for("192.0.2.2"), forwarded_for("192.0.2.1"),
          forwarded_for("192.0.2.1") + "X-Forwarded-Proto: http\r\n"}) {
        shared.headers = headers;
        EXPECT_EQ(shared.call("ListQueues").status, 200);
    }
    EXPECT_EQ(site.stats().sessions - before, 3u) << "one for each address, with and without TLS";
}

TEST(DoorProxy, a_client_that_guesses_keys_throttles_no_other) {
    Tuning tuning;
    tuning.key_lookups_per_second_max = 10;
    ProxiedSite site({}, tuning);
    std::deque<SqsClient> guesses;
    for (int n = 0; n < 40; ++n) {
        SqsClient& guess = guesses.emplace_back(site, 1, SqsKey{fmt::format("guess{}", n), "any"}, &site.proxy);
        guess.headers = forwarded_for("192.0.2.66");
    }
    const SqsKey key = site.add_user("newcomer", metadata::queue_actions);
    SqsClient honest(site, 1, key, &site.proxy);
    honest.headers = forwarded_for("192.0.2.1");
    for (SqsClient& guess : guesses) guess.begin("ListQueues");
    EXPECT_EQ(honest.call("ListQueues").status, 200);
    EXPECT_TRUE(guesses.back().answer().says("RequestThrottled"));
}

TEST(DoorProxy, unfinished_requests_push_out_only_those_of_their_own_client) {
    Tuning tuning;
    tuning.greetings_max = 16;
    ProxiedSite site({}, tuning);
    SqsClient slow(site, 1, {}, &site.proxy);
    slow.headers = forwarded_for("192.0.2.1");
    const std::string request = slow.signed_request("ListQueues");
    slow.peer.write(request.substr(0, request.size() - 1));
    std::deque<SqsClient> stalled;
    for (int n = 0; n < 40; ++n) {
        stalled.emplace_back(site, 1, SqsKey{}, &site.proxy)
            .peer.write("POST / HTTP/1.1\r\nHost: h\r\nContent-Length: 9\r\n" + forwarded_for("192.0.2.66") + "\r\n");
        site.world.run_for(Duration::milliseconds(10));
    }
    EXPECT_TRUE(stalled.front().peer.closed);
    slow.peer.write("}");
    EXPECT_EQ(slow.answer().status, 200);
}

TEST(DoorProxy, connections_stay_open_for_the_idle_time) {
    ProxiedSite site([](node::Config& config) { config.http_idle_time = Duration::seconds(100); });
    SqsClient unused_of_proxy(site, 1, {}, &site.proxy);
    SqsClient unused(site);
    SqsClient used(site);
    ASSERT_EQ(used.create().status, 200);
    site.world.run_for(Duration::seconds(95));
    EXPECT_EQ(std::tuple(unused_of_proxy.peer.closed, unused.peer.closed, used.peer.closed),
              std::tuple(false, true, false));
    site.world.run_for(Duration::seconds(10));
    EXPECT_TRUE(unused_of_proxy.peer.closed && used.peer.closed);
}

TEST(DoorHealth, needs_no_signature_and_gives_no_reason) {
    DoorSite site;
    SqsClient checker(site);
    checker.peer.write("HEAD /ready HTTP/1.1\r\nHost: h\r\n\r\n");
    site.world.run_for(Duration::seconds(1));
    EXPECT_TRUE(checker.peer.received.starts_with("HTTP/1.1 200 ") && checker.peer.received.ends_with("\r\n\r\n"));
    checker.peer.received.clear();
    EXPECT_EQ(probe(checker, "/ready").body, "ready\n");
    site.machine(2).kill();
    site.machine(3).kill();
    site.world.run_for(Duration::seconds(30));
    const SqsAnswer unready = probe(checker, "/ready");
    EXPECT_EQ(std::pair(unready.status, unready.body), std::pair(503, std::string("not ready\n")));
    EXPECT_EQ(probe(checker, "/health").status, 200);
    EXPECT_EQ(probe(checker, "/000000000000/health").status, 403);
}

TEST(DoorHealth, a_node_that_is_checked_fails_the_check_before_it_closes_the_port) {
    DoorSite site;
    SqsClient checker(site);
    ASSERT_EQ(probe(checker, "/ready").status, 200);
    bool drained = false;
    site.cluster.node_on(site.machine(1))->drain(Duration::seconds(5), [&] { drained = true; });
    site.cluster.node_on(site.machine(2))->drain(Duration::seconds(5), [] {});
    site.world.run_for(Duration::milliseconds(1500));
    SqsClient late(site);
    EXPECT_EQ(probe(late, "/ready").status, 503);
    EXPECT_EQ(late.call("ListQueues").status, 200);
    EXPECT_TRUE(SqsClient(site, 2).peer.closed) << "nobody checks that node";
    EXPECT_TRUE(site.world.run_until([&] { return drained; }, Duration::seconds(3)));
    EXPECT_TRUE(late.peer.closed);
}

TEST(DoorEmulator, any_credentials_or_none_act_as_the_administrator) {
    ProxiedSite site([](node::Config& config) { config.emulator = true; });
    SqsClient client(site, 1, {"test", "test"});
    client.clock_ahead = Duration::seconds(86'400);
    const auto unsigned_call = [&client](const std::string& target, const std::string& headers = "") {
        client.peer.write(fmt::format("GET {} HTTP/1.1\r\nHost: h\r\n{}\r\n", target, headers));
        return client.answer();
    };
    const std::string arn = "/?Action=GetQueueAttributes&QueueUrl=q&AttributeName.1=QueueArn";
    const auto signed_for = [](const char* scope) {
        return fmt::format("Authorization: AWS4-HMAC-SHA256 Credential=a/b/19700101/{}/aws4_request, Signature=0\r\n",
                           scope);
    };
    EXPECT_EQ(client.create().status, 200);
    EXPECT_TRUE(unsigned_call(arn).says("arn:aws:sqs:here:000000000000:q"));
    EXPECT_TRUE(unsigned_call(arn, "Authorization: Bearer x\r\n").says("arn:aws:sqs:here:"));
    EXPECT_TRUE(unsigned_call(arn, signed_for("there/sqs")).says("NonExistentQueue"));
    EXPECT_TRUE(unsigned_call("/?Action=GetCallerIdentity").says("user/admin"));
    EXPECT_TRUE(unsigned_call("/?Action=ListTopics", signed_for("here/sns")).says("<Topics>"));
    EXPECT_TRUE(unsigned_call("/", signed_for("here/s3")).says("S3 is not served"));
    EXPECT_EQ(SqsClient(site, 2, {"test", "test"}).create().status, 403) << "the other nodes are no emulators";
}

}  // namespace
}  // namespace quern::sim
