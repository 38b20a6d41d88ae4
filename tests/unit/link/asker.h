// Records what a link reports.
#pragma once

#include "system/link/link.h"

namespace quern::link {

struct Asker final : LinkHandler {
    void on_link_up(Link&, const wire::HelloReply& server) override {
        ++ups;
        cluster = server.cluster;
        time = server.time;
    }
    void on_link_down(Link&, const Error& reason) override { downs.push_back(reason); }
    void on_link_frame(Link&, wire::Frame) override {}
    int ups = 0;
    ClusterId cluster;
    ClusterTime time;
    std::vector<Error> downs;
};

}  // namespace quern::link
