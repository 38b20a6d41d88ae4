// A simulated cluster whose nodes have doors, and clients that sign their requests as an SDK does.
#pragma once

#include "system/balancer/balancer.h"
#include "system/http/date.h"
#include "system/http/request_parser.h"
#include "system/sqs/signature.h"
#include "tests/unit/http/raw_peer.h"
#include "tests/unit/node/site.h"

namespace quern::sim {

struct SqsKey {
    std::string id = admin_key_id;
    std::string secret = admin_secret;
};

struct DoorSite : site::Site {
    explicit DoorSite(ClusterShape shape = {.balancers = 0}, uint64_t seed = 7, const char* region = "here")
        : Site(shape, seed) {
        for (Machine* one : cluster.machines()) {
            cluster.config_of(*one).sqs_at = Endpoint{one->name(), sqs_port};
            cluster.config_of(*one).sqs_region = region;
            one->kill();
            one->start();
        }
        QUERN_ASSERT(settle());
    }
    SqsKey add_user(const std::string& name, metadata::ActionSet actions, const std::string& account = "") {
        const auto key = std::get<wire::CreateUserResponse>(ask("", wire::CreateUserRequest{name, account}).body);
        EXPECT_EQ(ask("", wire::GrantRequest{name, {metadata::Effect::allow, actions, ""}}).error.code, ErrorCode::ok);
        world.run_for(Duration::seconds(2));
        return {key.key_id, key.secret};
    }
    queue::Counters counters() {
        return std::get<wire::QueueStatusResponse>(ask("q", wire::QueueStatusRequest{}).body).counters;
    }
    balancer::Stats stats(uint32_t node = 1) { return cluster.node_on(machine(node))->balancer()->stats(); }

    Machine& outside = world.add_machine({.name = "outside"});
};

struct SqsAnswer {
    int status = 0;  // 0: none has come
    std::string head;
    std::string body;

    bool says(std::string_view text) const { return body.find(text) != std::string::npos; }
    // Returns the first text of this name in the body.
    std::string field(const std::string& name) const {
        const size_t at = body.find('"' + name + "\":\"");
        if (at == std::string::npos) return {};
        const size_t begin = at + name.size() + 4;
        return body.substr(begin, body.find('"', begin) - begin);
    }
};

// Speaks JSON on one connection.
class SqsClient {
public:
    explicit SqsClient(DoorSite& site, uint32_t node = 1, SqsKey first_key = {}, Machine* from = nullptr)
        : key(std::move(first_key)),
          peer(site.world, from != nullptr ? *from : site.outside, {site.machine(node).name(), sqs_port}),
          world_(site.world) {}

    // `members` are those of the JSON object, beside the URL of the queue.
    std::string signed_request(const std::string& action, const std::string& members = "") const {
        const std::string date = http::compact_date_text({(world_.wall_now() + clock_ahead).ns / 1'000'000});
        const std::string body = R"({"QueueUrl":")" + queue + '"' + (members.empty() ? "" : ',' + members) + '}';
        const auto text = [&](const std::string& signature) {
            return fmt::format(
                "POST {} HTTP/1.1\r\nHost: door\r\nX-Amz-Target: AmazonSQS.{}\r\nX-Amz-Date: {}\r\n{}Authorization: "
                "AWS4-HMAC-SHA256 Credential={}/{}/{}/sqs/aws4_request, SignedHeaders=host;x-amz-date;x-amz-target, "
                "Signature={}\r\nContent-Length: {}\r\n\r\n{}",
                path, action, date, headers, key.id, date.substr(0, 8), region, signature, body.size(), body);
        };
        const std::string unsigned_text = text("0");
        std::string_view rest = unsigned_text;
        http::RequestParser parser(SIZE_MAX);
        parser.feed(rest);
        const sqs::Signature signature = sqs::read_signature(parser.request()).value();
        return text(sqs::sign(sqs::signing_key(as_bytes(key.secret), signature.credential), signature));
    }
    void begin(const std::string& action, const std::string& members = "") {
        peer.write(signed_request(action, members));
    }
    SqsAnswer answer(Duration within = Duration::seconds(60)) {
        world_.run_until([this] { return answer_bytes() > 0 || peer.closed; }, within);
        const size_t size = answer_bytes();
        if (size == 0) return {};
        const size_t head = peer.received.find("\r\n\r\n") + 4;
        SqsAnswer got{std::stoi(peer.received.substr(9, 3)), peer.received.substr(0, head),
                      peer.received.substr(head, size - head)};
        peer.received.erase(0, size);
        return got;
    }
    SqsAnswer call(const std::string& action, const std::string& members = "") {
        begin(action, members);
        return answer();
    }
    SqsAnswer create() { return call("CreateQueue", R"("QueueName":"q")"); }
    SqsAnswer send(const std::string& body) { return call("SendMessage", R"("MessageBody":")" + body + '"'); }
    void set_invocation(const std::string& id, int attempt) {
        headers = fmt::format("amz-sdk-invocation-id: {}\r\namz-sdk-request: attempt={}\r\n", id, attempt);
    }

    SqsKey key;
    std::string queue = "q";
    std::string path = "/";
    std::string headers;  // whole lines
    std::string region = "here";
    Duration clock_ahead;
    RawPeer peer;

private:
    // Returns 0 unless a whole answer has come.
    size_t answer_bytes() const {
        const size_t head = peer.received.find("\r\n\r\n");
        if (head == std::string::npos) return 0;
        const size_t size =
            head + 4 + std::stoul(peer.received.substr(peer.received.find("Content-Length: ") + 16, 12));
        return peer.received.size() >= size ? size : 0;
    }

    World& world_;
};

}  // namespace quern::sim
