// A program that takes one message with the library's consumer, and never finishes it. The consumer extends its lease.
#pragma once

#include "system/client/consumer.h"

namespace quern::harness {

class LeaseHolder final : private client::ConsumerHandler {
public:
    // `env` must outlive this object.
    LeaseHolder(Env& env, client::Options options, std::string queue, Duration lease)
        : client_(env, std::move(options)), consumer_(client_, consuming(std::move(queue), lease), *this) {}

    void start() { consumer_.start(); }
    void stop() { consumer_.stop(); }
    // True while the program believes that it holds the message.
    bool holds() const { return holds_; }

private:
    static client::ConsumerOptions consuming(std::string queue, Duration lease) {
        client::ConsumerOptions options;
        options.queue = std::move(queue);
        options.messages_held_max = 1;
        options.extend_leases = true;
        options.visibility_ms = lease.to_milliseconds();
        return options;
    }
    void on_message(client::Consumer&, const wire::ReceivedMessage&) override { holds_ = true; }
    void on_lease_lost(client::Consumer&, queue::MessageId) override { holds_ = false; }

    client::Client client_;
    client::Consumer consumer_;
    bool holds_ = false;
};

}  // namespace quern::harness
