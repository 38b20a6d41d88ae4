// Stands in at the client port while a node waits to create or join its cluster. It refuses each login with the reason
// for the wait, so that clients and `quern cluster status` show it. The node owns it until it has its id.
#pragma once

#include <memory>
#include <string>

#include "system/link/acceptor.h"

namespace quern::node {

class WaitingPort final : private link::AcceptorHandler {
public:
    WaitingPort(Env& env, const link::Acceptor::Options& options, const ClusterId& cluster)
        : cluster_(cluster), acceptor_(env, options, *this) {}

    // The error may be address_in_use.
    Result<void> open() { return acceptor_.start(); }
    void set_reason(std::string reason) { reason_ = std::move(reason); }

private:
    wire::HelloReply greeting() override {
        wire::HelloReply reply;
        reply.cluster = cluster_;
        return reply;
    }
    void find_secret(const std::string&, const std::string&, Callback<void(Result<link::Secrets>)> done) override {
        done(fail(ErrorCode::unavailable, reason_));
    }
    void on_session(std::unique_ptr<link::FrameConnection>, const std::string&) override {}  // nobody logs in

    ClusterId cluster_;
    std::string reason_;
    link::Acceptor acceptor_;
};

}  // namespace quern::node
