// One end of a simulated stream that a test drives by hand.
#pragma once

#include <array>
#include <string>

#include "sim/world/world.h"

namespace quern::sim {

class RawPeer {
public:
    // Waits until it is connected, or has failed to.
    RawPeer(World& world, Machine& machine, const Endpoint& to, bool reads = true) : world_(world) {
        machine.env().network.connect(to, guard_.wrap([this, reads](Result<std::unique_ptr<Connection>> made) {
            closed = !made;
            if (made) connection_ = std::move(*made);
            if (made && reads) read();
        }));
        world.run_until([this] { return connection_ != nullptr || closed; }, Duration::seconds(20));
    }

    // Waits until the network has taken the bytes.
    void write(std::string_view bytes) {
        if (connection_ == nullptr || writing_) return;
        writing_ = true;
        connection_->write(Buffer::copy_of(bytes), [this](Result<void>) { writing_ = false; });
        world_.run_until([this] { return !writing_; }, Duration::seconds(30));
    }

    std::string received;
    bool closed = false;

private:
    void read() {
        connection_->read(space_, [this](Result<size_t> size) {
            closed = !size || *size == 0;
            if (closed) return;
            received += as_text(std::span(space_).first(*size));
            read();
        });
    }

    World& world_;
    std::array<uint8_t, 16 * 1024> space_{};
    bool writing_ = false;
    std::unique_ptr<Connection> connection_;
    LifeGuard guard_;
};

}  // namespace quern::sim
