// One life of a function's runtime: its processes, and the Lambda Runtime API (version 2018-06-01) that they call.
// The processes are frozen while they wait for an event, as on Lambda, and killed when this object ends. Its owner
// must have no other child processes.
//
// initialising → ready → invoked → responded → ready again; it may break in any of these states.
#pragma once

#include <memory>
#include <optional>

#include "harness/gateway/http_server.h"
#include "harness/lambda/settings.h"
#include "harness/workers/output_tail.h"
#include "system/os/process/process_tree.h"

namespace quern::harness::lambda {

class Runtime final : private gateway::HttpServer::Handler {
public:
    struct Reply {
        bool is_error = false;
        std::string body;
    };

    // `queue_arn` gives the account of the function.
    Runtime(os::OsEnv& env, const std::string& queue_arn);

    // The program's output is copied to standard output.
    Result<void> start(const Words& command);

    // True while it waits for an event.
    bool is_ready() const { return waiting_.has_value() && !is_broken(); }
    bool is_broken() const { return !violation_.empty() || tree_->exit().has_value(); }
    // Says why it is broken.
    std::string problem() const;

    // It must be ready. `timeout` is only announced; the caller enforces it.
    void invoke(std::string event, Duration timeout);
    // Of the last invocation.
    const std::optional<Reply>& reply() const { return reply_; }
    // Since the last invocation began.
    const workers::OutputTail& output() const { return output_; }

private:
    void on_request(gateway::ConnectionId connection, http::Request request) override;
    void on_hang_up(gateway::ConnectionId connection) override;
    http::Response take_post(std::string_view path, std::string body);
    void take_output(std::string_view bytes);
    Words environment() const;

    os::OsEnv& os_;
    Env env_;
    const std::string function_arn_;
    gateway::HttpServer server_;
    std::optional<gateway::ConnectionId> waiting_;
    std::string request_id_;  // empty before the first invocation
    std::optional<Reply> reply_;
    std::string violation_;
    workers::OutputTail output_;
    std::unique_ptr<os::ProcessTree> tree_;  // writes to `output_` when it is destroyed
};

}  // namespace quern::harness::lambda
