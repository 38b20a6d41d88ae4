// NATS JetStream: a file-backed work-queue stream with three replicas, and a durable push consumer with explicit
// acknowledgements that all receivers share.
#include <fmt/format.h>
#include <nats/nats.h>

#include "bench/peers/load/backend.h"

namespace peers {
namespace {

template <typename T>
using Owned = std::unique_ptr<T, void (*)(T*)>;

constexpr const char* consumer = "workers";

void check(natsStatus status, std::string_view what) {
    if (status != NATS_OK) fail(fmt::format("{}: {}", what, natsStatus_GetText(status)));
}

// Connections stay open until the process ends: libnats 3.4 can hang while it destroys one that the server has closed.
struct NatsConnection {
    // Without `send_at_once` the library gathers writes for a millisecond.
    NatsConnection(uint64_t port, bool send_at_once) {
        natsOptions* options = nullptr;
        check(natsOptions_Create(&options), "options");
        const Owned<natsOptions> owned(options, natsOptions_Destroy);
        natsOptions_SetURL(options, fmt::format("nats://127.0.0.1:{}", port).c_str());
        natsOptions_SetAllowReconnect(options, false);
        natsOptions_SetSendAsap(options, send_at_once);
        check(natsConnection_Connect(&core, options), "connect");
        jsOptions stream_options;
        jsOptions_Init(&stream_options);
        stream_options.Wait = 30'000;
        check(natsConnection_JetStream(&streams, core, &stream_options), "JetStream");
    }

    // Returns null after the timeout.
    Owned<natsMsg> next(std::chrono::milliseconds timeout) const {
        natsMsg* message = nullptr;
        const natsStatus status = natsSubscription_NextMsg(&message, subscription, timeout.count());
        if (status != NATS_TIMEOUT) check(status, "next message");
        return {message, natsMsg_Destroy};
    }

    natsConnection* core = nullptr;
    jsCtx* streams = nullptr;
    natsSubscription* subscription = nullptr;
};

std::string_view data_of(const Owned<natsMsg>& message) {
    return {natsMsg_GetData(message.get()), size_t(natsMsg_GetDataLength(message.get()))};
}

class NatsSender : public Sender {
public:
    NatsSender(const Options& options, uint64_t port)
        : queue_(options.queue), connection_(port, options.in_flight == 1 || options.rate > 0) {
        natsInbox* inbox = nullptr;
        check(natsInbox_Create(&inbox), "inbox");
        inbox_ = std::string(inbox) + ".";
        natsInbox_Destroy(inbox);
        check(natsConnection_SubscribeSync(&connection_.subscription, connection_.core, (inbox_ + "*").c_str()),
              "subscribe");
    }

    void submit(uint64_t id, std::string_view body) override {
        const std::string reply_to = inbox_ + std::to_string(id);
        check(natsConnection_PublishRequest(connection_.core, queue_.c_str(), reply_to.c_str(), body.data(),
                                            int(body.size())),
              "publish");
    }

    void collect(std::vector<uint64_t>& acknowledged, std::chrono::microseconds timeout) override {
        for (uint64_t queued = 1; queued > 0; natsSubscription_QueuedMsgs(connection_.subscription, &queued)) {
            const Owned<natsMsg> reply = connection_.next(std::chrono::ceil<std::chrono::milliseconds>(timeout));
            if (!reply) return;
            const std::string_view text = data_of(reply);
            if (text.find("\"seq\"") == text.npos || text.find("\"error\"") != text.npos) {
                fail(fmt::format("a publish was refused: {}", text));
            }
            acknowledged.push_back(std::strtoull(natsMsg_GetSubject(reply.get()) + inbox_.size(), nullptr, 10));
        }
    }

private:
    std::string queue_;
    std::string inbox_;
    NatsConnection connection_;
};

class NatsReceiver : public Receiver {
public:
    NatsReceiver(const std::string& queue, uint64_t port) : connection_(port, false) {
        jsSubOptions options;
        jsSubOptions_Init(&options);
        options.Stream = queue.c_str();
        options.Consumer = consumer;
        options.Queue = consumer;
        options.ManualAck = true;
        check(
            js_SubscribeSync(&connection_.subscription, connection_.streams, queue.c_str(), nullptr, &options, nullptr),
            "subscribe");
        check(natsConnection_Flush(connection_.core), "flush");
    }

    void receive(const Handler& handler) override {
        const Owned<natsMsg> message = connection_.next(wait);
        if (!message) return;
        handler(data_of(message));
        check(natsMsg_Ack(message.get(), nullptr), "acknowledge");
    }

    void finish() override { check(natsConnection_Flush(connection_.core), "flush"); }

private:
    NatsConnection connection_;
};

class Nats : public Backend {
public:
    explicit Nats(const Options& options) : options_(options), admin_(options.ports[0], true) {}

    void create_queue() override {
        const char* name = options_.queue.c_str();
        jsStreamConfig stream;
        jsStreamConfig_Init(&stream);
        stream.Name = name;
        stream.Subjects = &name;
        stream.SubjectsLen = 1;
        stream.Retention = js_WorkQueuePolicy;
        stream.Storage = js_FileStorage;
        stream.Replicas = 3;
        check(js_AddStream(nullptr, admin_.streams, &stream, nullptr, nullptr), "create stream");

        const std::string subject = "deliver." + options_.queue;
        jsConsumerConfig config;
        jsConsumerConfig_Init(&config);
        config.Durable = consumer;
        config.DeliverGroup = consumer;
        config.DeliverSubject = subject.c_str();
        config.AckPolicy = js_AckExplicit;
        config.MaxAckPending = int64_t(options_.prefetch * options_.receivers);
        config.AckWait = std::chrono::nanoseconds(std::chrono::minutes(10)).count();
        check(js_AddConsumer(nullptr, admin_.streams, name, &config, nullptr, nullptr), "create consumer");
    }

    void delete_queue() override {
        check(js_DeleteStream(admin_.streams, options_.queue.c_str(), nullptr, nullptr), "delete stream");
    }

    uint64_t stored() override { return info()->State.Msgs; }
    std::unique_ptr<Sender> sender(uint64_t) override { return std::make_unique<NatsSender>(options_, leader_port()); }
    std::unique_ptr<Receiver> receiver() override {
        return std::make_unique<NatsReceiver>(options_.queue, leader_port());
    }

private:
    Owned<jsStreamInfo> info() const {
        jsStreamInfo* stream = nullptr;
        check(js_GetStreamInfo(&stream, admin_.streams, options_.queue.c_str(), nullptr, nullptr), "stream info");
        return {stream, jsStreamInfo_Destroy};
    }

    // The servers are named n0, n1 and n2.
    uint64_t leader_port() {
        if (leader_port_ != 0) return leader_port_;
        const Owned<jsStreamInfo> stream = info();
        if (stream->Cluster == nullptr || stream->Cluster->Leader == nullptr) fail("the stream has no leader");
        return leader_port_ = options_.ports.at(std::stoul(stream->Cluster->Leader + 1));
    }

    const Options& options_;
    NatsConnection admin_;
    uint64_t leader_port_ = 0;
};

}  // namespace

std::unique_ptr<Backend> make_nats(const Options& options) { return std::make_unique<Nats>(options); }

}  // namespace peers
