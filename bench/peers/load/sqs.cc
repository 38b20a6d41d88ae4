// A minimal SQS client: JSON over HTTP/1.1, each request with its own SigV4 signature and invocation id, as an SDK
// sends them. An SDK would use more CPU than the servers with which it shares the machine.
#include <arpa/inet.h>
#include <fmt/chrono.h>
#include <fmt/format.h>
#include <netinet/tcp.h>
#include <openssl/hmac.h>
#include <openssl/sha.h>
#include <poll.h>
#include <rapidjson/document.h>
#include <unistd.h>

#include <array>
#include <atomic>
#include <cstring>
#include <deque>
#include <fstream>

#include "bench/peers/load/backend.h"

namespace peers {
namespace {

using Digest = std::array<unsigned char, SHA256_DIGEST_LENGTH>;

std::string hex(const Digest& digest) {
    std::string text;
    for (const unsigned char byte : digest) text += {"0123456789abcdef"[byte / 16], "0123456789abcdef"[byte % 16]};
    return text;
}

const unsigned char* bytes(std::string_view text) { return reinterpret_cast<const unsigned char*>(text.data()); }

Digest sha256(std::string_view text) {
    Digest digest{};
    SHA256(bytes(text), text.size(), digest.data());
    return digest;
}

template <typename Key>
Digest hmac(const Key& key, std::string_view text) {
    Digest digest{};
    HMAC(EVP_sha256(), key.data(), int(key.size()), bytes(text), text.size(), digest.data(), nullptr);
    return digest;
}

std::string admin_secret() {
    const char* path = std::getenv("QUERN_SECRET_FILE");
    std::string secret;
    if (path == nullptr || !std::getline(std::ifstream(path), secret)) fail("cannot read QUERN_SECRET_FILE");
    return secret;
}

const rapidjson::Value& member(const rapidjson::Value& object, const char* name) {
    if (!object.IsObject() || !object.HasMember(name)) fail(fmt::format("an SQS response lacks {}", name));
    return object[name];
}

// Has one request in flight at most. Connects at first use, because the gateway closes a connection that does not
// begin with a request.
class SqsConnection {
public:
    SqsConnection(const Options& options, uint64_t port)
        : port_(uint16_t(port)), host_(fmt::format("127.0.0.1:{}", port)), queue_(options.queue) {}
    SqsConnection(const SqsConnection&) = delete;
    ~SqsConnection() {
        if (socket_ >= 0) close(socket_);
    }

    // Negative before the first request.
    int descriptor() const { return socket_; }

    // `members` are those of the JSON body, without the queue's URL.
    void request(std::string_view action, std::string_view members) {
        static std::atomic<uint64_t> invocations = 0;
        static const pid_t process = getpid();
        if (socket_ < 0) open();
        const std::string body =
            fmt::format(R"({{"QueueUrl":"http://{}/000000000000/{}",{}}})", host_, queue_, members);
        const std::string time = fmt::format("{:%Y%m%dT%H%M%SZ}", fmt::gmtime(std::time(nullptr)));
        const std::string text = fmt::format(
            "POST / HTTP/1.1\r\nHost: {}\r\nContent-Type: application/x-amz-json-1.0\r\nX-Amz-Date: {}\r\n"
            "X-Amz-Target: AmazonSQS.{}\r\nAuthorization: {}\r\nUser-Agent: quern-bench\r\n"
            "amz-sdk-invocation-id: {:08x}-0000-4000-8000-{:012x}\r\namz-sdk-request: attempt=1\r\n"
            "Content-Length: {}\r\n\r\n{}",
            host_, time, action, authorization(time, action, body), process, ++invocations, body.size(), body);
        if (write(socket_, text.data(), text.size()) != ssize_t(text.size())) fail("cannot send an SQS request");
    }

    // Waits for the response and requires success. Its strings are valid until the next call.
    rapidjson::Document response() {
        constexpr std::string_view length_header = "\r\nContent-Length:";
        input_.clear();
        while (input_.find("\r\n\r\n") == std::string::npos) receive_more();
        const size_t body = input_.find("\r\n\r\n") + 4;
        const char* length = strcasestr(input_.c_str(), length_header.data());
        if (length == nullptr) fail("an SQS response has no length");
        const size_t end = body + std::strtoul(length + length_header.size(), nullptr, 10);
        while (input_.size() < end) receive_more();
        if (!input_.starts_with("HTTP/1.1 200")) fail("SQS error: " + input_.substr(body));
        rapidjson::Document document;
        if (!document.ParseInsitu(&input_[body]).IsObject()) fail("an SQS response is no JSON object");
        return document;
    }

    void batch_response(size_t entries) {
        const rapidjson::Document document = response();
        if (member(document, "Successful").Size() != entries) fail("part of an SQS batch failed");
    }

private:
    void open() {
        const sockaddr_in address{AF_INET, htons(port_), {htonl(INADDR_LOOPBACK)}, {}};
        const timeval timeout{30, 0};
        const int on = 1;
        socket_ = socket(AF_INET, SOCK_STREAM, 0);
        setsockopt(socket_, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
        setsockopt(socket_, SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof timeout);
        setsockopt(socket_, SOL_SOCKET, SO_SNDTIMEO, &timeout, sizeof timeout);
        if (connect(socket_, reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0) {
            fail("cannot connect to " + host_);
        }
    }

    std::string authorization(const std::string& time, std::string_view action, std::string_view body) {
        constexpr std::string_view headers = "content-type;host;x-amz-date;x-amz-target";
        if (const std::string day = time.substr(0, 8); !scope_.starts_with(day)) {
            scope_ = day + "/us-east-1/sqs/aws4_request";
            key_ = hmac(hmac(hmac(hmac("AWS4" + admin_secret(), day), "us-east-1"), "sqs"), "aws4_request");
        }
        const std::string canonical = fmt::format(
            "POST\n/\n\ncontent-type:application/"
            "x-amz-json-1.0\nhost:{}\nx-amz-date:{}\nx-amz-target:AmazonSQS.{}\n\n{}\n{}",
            host_, time, action, headers, hex(sha256(body)));
        const std::string to_sign = fmt::format("AWS4-HMAC-SHA256\n{}\n{}\n{}", time, scope_, hex(sha256(canonical)));
        return fmt::format("AWS4-HMAC-SHA256 Credential=admin/{}, SignedHeaders={}, Signature={}", scope_, headers,
                           hex(hmac(key_, to_sign)));
    }

    void receive_more() {
        std::array<char, 32768> buffer;
        const ssize_t size = read(socket_, buffer.data(), buffer.size());
        if (size <= 0) fail("an SQS connection closed or timed out");
        input_.append(buffer.data(), size_t(size));
    }

    uint16_t port_;
    std::string host_;
    std::string queue_;
    int socket_ = -1;
    std::string scope_;
    Digest key_{};
    std::string input_;
};

// Uses one connection for each request in flight. Bodies are letters and digits, so they need no escaping.
class SqsSender : public Sender {
public:
    SqsSender(const Options& options, uint64_t port, uint64_t window)
        : batch_(options.batch), in_flight_(window / batch_) {
        for (size_t i = 0; i < in_flight_.size(); ++i) {
            connections_.emplace_back(options, port);
            polls_.push_back({-1, POLLIN, 0});
            idle_.push_back(i);
        }
    }

    void submit(uint64_t id, std::string_view body) override {
        if (batch_ == 1) {
            members_ = fmt::format(R"("MessageBody":"{}")", body);
        } else {
            members_ += fmt::format(R"({}{{"Id":"{}","MessageBody":"{}"}})", ids_.empty() ? "" : ",", id, body);
        }
        ids_.push_back(id);
        if (ids_.size() == batch_) flush();
    }

    void collect(std::vector<uint64_t>& acknowledged, std::chrono::microseconds timeout) override {
        if (!ids_.empty()) flush();
        if (!wait_for_any(polls_, timeout)) return;
        for (size_t i = 0; i < polls_.size(); ++i) {
            if (polls_[i].revents == 0) continue;
            if (batch_ == 1) member(connections_[i].response(), "MessageId");
            if (batch_ > 1) connections_[i].batch_response(in_flight_[i].size());
            acknowledged.insert(acknowledged.end(), in_flight_[i].begin(), in_flight_[i].end());
            in_flight_[i].clear();
            idle_.push_back(i);
        }
    }

private:
    void flush() {
        const size_t i = idle_.front();
        idle_.pop_front();
        if (batch_ == 1) connections_[i].request("SendMessage", members_);
        if (batch_ > 1) connections_[i].request("SendMessageBatch", fmt::format(R"("Entries":[{}])", members_));
        polls_[i].fd = connections_[i].descriptor();
        in_flight_[i].swap(ids_);
        members_.clear();
    }

    uint64_t batch_;
    std::vector<std::vector<uint64_t>> in_flight_;  // by connection
    std::deque<SqsConnection> connections_;
    std::vector<pollfd> polls_;
    std::deque<size_t> idle_;
    std::vector<uint64_t> ids_;  // of the request that is being put together
    std::string members_;
};

class SqsReceiver : public Receiver {
public:
    SqsReceiver(const Options& options, uint64_t port)
        : members_(
              fmt::format(R"("MaxNumberOfMessages":{},"WaitTimeSeconds":1)", std::min<uint64_t>(options.prefetch, 10))),
          connection_(options, port) {}

    void receive(const Handler& handler) override {
        connection_.request("ReceiveMessage", members_);
        const rapidjson::Document response = connection_.response();
        if (!response.HasMember("Messages") || response["Messages"].Empty()) return;
        std::string entries;
        size_t count = 0;
        for (const rapidjson::Value& message : response["Messages"].GetArray()) {
            const rapidjson::Value& body = member(message, "Body");
            handler({body.GetString(), body.GetStringLength()});
            entries += fmt::format(R"({}{{"Id":"{}","ReceiptHandle":"{}"}})", count == 0 ? "" : ",", count,
                                   member(message, "ReceiptHandle").GetString());
            ++count;
        }
        connection_.request("DeleteMessageBatch", fmt::format(R"("Entries":[{}])", entries));
        connection_.batch_response(count);
    }

    void finish() override {}

private:
    std::string members_;
    SqsConnection connection_;
};

}  // namespace

std::unique_ptr<Sender> make_sqs_sender(const Options& options, uint64_t port, uint64_t window) {
    return std::make_unique<SqsSender>(options, port, window);
}

std::unique_ptr<Receiver> make_sqs_receiver(const Options& options, uint64_t port) {
    return std::make_unique<SqsReceiver>(options, port);
}

}  // namespace peers
