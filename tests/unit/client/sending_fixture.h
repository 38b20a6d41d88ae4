// A fixture for tests that send one message at a time to the queue "q".
#pragma once

#include <gtest/gtest.h>

#include "tests/unit/client/fake_balancer.h"

namespace quern::client {

struct SendingFixture : testing::Test {
    ClientWorld w;
    Answer<queue::MessageId> sent;

    void send(Client& client) {
        sent = {};
        client.send("q", OutgoingMessage::of(Buffer::copy_of("x")), sent.callback());
    }
    bool send_ok(Client& client, Duration within) {
        send(client);
        return w.wait([&] { return sent.done(); }, within) && sent.result->has_value();
    }
};

}  // namespace quern::client
