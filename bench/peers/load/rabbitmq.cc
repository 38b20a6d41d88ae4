// RabbitMQ: a quorum queue with three members, persistent messages, publisher confirms, and one acknowledgement per
// delivery. The node through which a queue is declared becomes its leader, so all connections go to the first node.
// Subscribers are such queues, bound to a fanout exchange.
#include <amqp.h>
#include <amqp_tcp_socket.h>
#include <poll.h>

#include <array>
#include <map>

#include "bench/peers/load/backend.h"

namespace peers {
namespace {

constexpr amqp_channel_t channel = 1;

class AmqpConnection {
public:
    explicit AmqpConnection(const Options& options) : queue(amqp_cstring_bytes(options.queue.c_str())) {
        timeval timeout{30, 0};
        amqp_socket_t* socket = amqp_tcp_socket_new(get());
        if (socket == nullptr || amqp_socket_open_noblock(socket, "127.0.0.1", int(options.ports[0]), &timeout) != 0) {
            fail("cannot connect");
        }
        amqp_set_rpc_timeout(get(), &timeout);
        const amqp_rpc_reply_t login = amqp_login(get(), "/", 0, 131072, 0, AMQP_SASL_METHOD_PLAIN, "guest", "guest");
        if (login.reply_type != AMQP_RESPONSE_NORMAL) fail("login failed");
        amqp_channel_open(get(), channel);
        check("channel.open");
    }

    amqp_connection_state_t get() const { return state_.get(); }
    bool has_input() const { return amqp_frames_enqueued(get()) || amqp_data_in_buffer(get()); }

    // Uses poll(), because the library spins through the last millisecond of a timeout.
    bool wait_for_input(std::chrono::microseconds timeout) const {
        amqp_maybe_release_buffers(get());
        pollfd socket{amqp_get_sockfd(get()), POLLIN, 0};
        return has_input() || wait_for_any({&socket, 1}, timeout);
    }

    void check(const std::string& method) const {
        if (amqp_get_rpc_reply(get()).reply_type != AMQP_RESPONSE_NORMAL) fail(method + " failed");
    }

    const amqp_bytes_t queue;

private:
    std::unique_ptr<amqp_connection_state_t_, int (*)(amqp_connection_state_t)> state_{amqp_new_connection(),
                                                                                       amqp_destroy_connection};
};

class RabbitSender : public Sender {
public:
    explicit RabbitSender(const Options& options)
        : connection_(options),
          destinations_(options.destinations()),
          exchange_(options.subscribers != 0 ? connection_.queue : amqp_empty_bytes) {
        amqp_confirm_select(connection_.get(), channel);
        connection_.check("confirm.select");
    }

    void submit(uint64_t id, std::string_view body) override {
        amqp_basic_properties_t properties{};
        properties._flags = AMQP_BASIC_DELIVERY_MODE_FLAG;
        properties.delivery_mode = AMQP_DELIVERY_PERSISTENT;
        const amqp_bytes_t bytes{body.size(), const_cast<char*>(body.data())};
        const amqp_bytes_t to = amqp_cstring_bytes(destinations_[id % destinations_.size()].c_str());
        if (amqp_basic_publish(connection_.get(), channel, exchange_, to, 0, 0, &properties, bytes)) {
            fail("basic.publish failed");
        }
        ids_by_tag_.emplace(++last_tag_, id);
    }

    void collect(std::vector<uint64_t>& acknowledged, std::chrono::microseconds timeout) override {
        for (bool more = connection_.wait_for_input(timeout); more; more = connection_.has_input()) {
            amqp_frame_t frame;
            timeval no_wait{};
            const int status = amqp_simple_wait_frame_noblock(connection_.get(), &frame, &no_wait);
            if (status == AMQP_STATUS_TIMEOUT) return;
            if (status != AMQP_STATUS_OK) fail("the connection was lost");
            if (frame.frame_type != AMQP_FRAME_METHOD) continue;
            if (frame.payload.method.id != AMQP_BASIC_ACK_METHOD) fail("a publish was refused");
            const auto* ack = static_cast<const amqp_basic_ack_t*>(frame.payload.method.decoded);
            const auto end = ids_by_tag_.upper_bound(ack->delivery_tag);
            auto entry = ack->multiple ? ids_by_tag_.begin() : ids_by_tag_.lower_bound(ack->delivery_tag);
            for (; entry != end; entry = ids_by_tag_.erase(entry)) acknowledged.push_back(entry->second);
        }
    }

private:
    AmqpConnection connection_;
    std::vector<std::string> destinations_;
    amqp_bytes_t exchange_;
    uint64_t last_tag_ = 0;
    std::map<uint64_t, uint64_t> ids_by_tag_;
};

class RabbitReceiver : public Receiver {
public:
    RabbitReceiver(const Options& options, const std::vector<std::string>& queues) : connection_(options) {
        amqp_basic_qos(connection_.get(), channel, 0, uint16_t(options.prefetch), 0);
        connection_.check("basic.qos");
        for (const std::string& queue : queues) {
            amqp_basic_consume(connection_.get(), channel, amqp_cstring_bytes(queue.c_str()), amqp_empty_bytes, 0, 0, 0,
                               amqp_empty_table);
            connection_.check("basic.consume");
        }
    }

    void receive(const Handler& handler) override {
        if (!connection_.wait_for_input(wait)) return;
        amqp_envelope_t envelope;
        timeval timeout{30, 0};
        if (amqp_consume_message(connection_.get(), &envelope, &timeout, 0).reply_type != AMQP_RESPONSE_NORMAL) {
            fail("a delivery failed");
        }
        const std::unique_ptr<amqp_envelope_t, void (*)(amqp_envelope_t*)> owned(&envelope, amqp_destroy_envelope);
        handler({static_cast<const char*>(envelope.message.body.bytes), envelope.message.body.len});
        if (amqp_basic_ack(connection_.get(), channel, envelope.delivery_tag, 0) != 0) fail("basic.ack failed");
    }

    void finish() override {
        if (amqp_channel_close(connection_.get(), channel, AMQP_REPLY_SUCCESS).reply_type != AMQP_RESPONSE_NORMAL) {
            fail("channel.close failed");
        }
    }

private:
    AmqpConnection connection_;
};

class Rabbit : public Backend {
public:
    explicit Rabbit(const Options& options) : options_(options), admin_(options) {}

    void create_queue() override {
        for (const std::string& queue : options_.queues()) declare(queue, false);
        if (options_.subscribers == 0) return;
        amqp_exchange_declare(admin_.get(), channel, admin_.queue, amqp_cstring_bytes("fanout"), 0, 1, 0, 0,
                              amqp_empty_table);
        admin_.check("exchange.declare");
        for (const std::string& queue : options_.queues()) {
            amqp_queue_bind(admin_.get(), channel, amqp_cstring_bytes(queue.c_str()), admin_.queue, amqp_empty_bytes,
                            amqp_empty_table);
            admin_.check("queue.bind");
        }
    }

    uint64_t stored() override {
        uint64_t messages = 0;
        for (const std::string& queue : options_.queues()) messages += declare(queue, true);
        return messages;
    }

    void delete_queue() override {
        for (const std::string& queue : options_.queues()) {
            amqp_queue_delete(admin_.get(), channel, amqp_cstring_bytes(queue.c_str()), 0, 0);
            admin_.check("queue.delete");
        }
        if (options_.subscribers == 0) return;
        amqp_exchange_delete(admin_.get(), channel, admin_.queue, 0);
        admin_.check("exchange.delete");
    }

    std::unique_ptr<Sender> sender(uint64_t) override { return std::make_unique<RabbitSender>(options_); }
    std::unique_ptr<Receiver> receiver() override {
        return std::make_unique<RabbitReceiver>(options_, options_.queues_of(receivers_++));
    }

private:
    uint64_t declare(const std::string& queue, bool passive) {
        std::array<amqp_table_entry_t, 2> arguments{};
        arguments[0].key = amqp_cstring_bytes("x-queue-type");
        arguments[0].value.kind = AMQP_FIELD_KIND_UTF8;
        arguments[0].value.value.bytes = amqp_cstring_bytes("quorum");
        arguments[1].key = amqp_cstring_bytes("x-quorum-initial-group-size");
        arguments[1].value.kind = AMQP_FIELD_KIND_I32;
        arguments[1].value.value.i32 = 3;
        const amqp_queue_declare_ok_t* declared =
            amqp_queue_declare(admin_.get(), channel, amqp_cstring_bytes(queue.c_str()), passive, 1, 0, 0,
                               {int(arguments.size()), arguments.data()});
        admin_.check("queue.declare");
        return declared->message_count;
    }

    const Options& options_;
    AmqpConnection admin_;
    size_t receivers_ = 0;
};

}  // namespace

std::unique_ptr<Backend> make_rabbitmq(const Options& options) { return std::make_unique<Rabbit>(options); }

}  // namespace peers
