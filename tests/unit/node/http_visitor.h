// A client of HTTP for tests.
#pragma once

#include <gtest/gtest.h>

#include "sim/cluster.h"

namespace quern::node {

// Opens one stream, sends what it is given, and collects what comes until the end.
struct Visitor {
    Visitor(sim::World& w, sim::Machine& machine, const Endpoint& to) : world(w) {
        machine.env().network.connect(to, [this](Result<std::unique_ptr<Connection>> opened) {
            ended = !opened;
            if (!opened) return;
            connection = std::move(*opened);
            read();
        });
        world.run_until([this] { return ended || connection != nullptr; }, Duration::seconds(5));
    }
    void read() {
        connection->read(space, [this](Result<size_t> size) {
            if (!size || *size == 0) {
                ended = true;
                return;
            }
            answer.append(reinterpret_cast<const char*>(space.data()), *size);
            read();
        });
    }
    void say(std::string_view text) {
        connection->write(BufferChain(Buffer::copy_of(text)), [](Result<void>) {});
    }
    bool wait_end(Duration within) {
        return world.run_until([this] { return ended; }, within);
    }
    std::string ask(std::string_view text) {
        say(text);
        EXPECT_TRUE(wait_end(Duration::seconds(4)));
        return answer;
    }

    sim::World& world;
    std::unique_ptr<Connection> connection;
    std::array<uint8_t, 256> space{};
    std::string answer;
    bool ended = false;
};

}  // namespace quern::node
