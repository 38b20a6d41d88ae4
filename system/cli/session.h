// One command's connection to a cluster. It makes one request after another and waits for each answer while the loop
// runs.
#pragma once

#include <memory>

#include "system/cli/options.h"
#include "system/client/client.h"
#include "system/client/topics.h"
#include "system/os/os_env.h"
#include "system/os/process/signals.h"

namespace quern::cli {

// Returns the options of a client as this tool uses it.
client::Options client_options(const Target& target, Duration timeout);

// Makes a request, and runs the loop until it is answered or `interrupted` holds. If the cluster refuses, returns its
// error.
Result<wire::Response> ask_and_wait(os::OsEnv& os, client::Client& client, wire::Request request,
                                    const client::CallOptions& options, Callback<bool()> interrupted);

class Session {
public:
    // Connects to one of the endpoints. Fails at once with connection_refused if none of them listens. Host names
    // may take `name_patience` to resolve before the timeout starts.
    static Result<std::unique_ptr<Session>> open(const GlobalOptions& options,
                                                 Duration name_patience = Duration::zero());

    // Makes a request and waits for the answer, at most for the global timeout and the time that the request itself
    // waits. If the cluster refuses, returns its error.
    Result<wire::Response> ask(wire::Request request, const client::CallOptions& options = {});
    // Does the same for a request that completes finished work. It takes one more Ctrl-C to give it up.
    Result<wire::Response> finish(wire::Request request);
    // Does the same and returns the operation's own part of the answer. Fails with protocol_error if the answer
    // belongs to another operation.
    template <typename Body>
    Result<Body> ask_for(wire::Request request);

    // After this call Ctrl-C does not end the process any more: interrupted() becomes true, and an ask() under way
    // returns cancelled.
    void catch_interrupts();
    bool interrupted() const { return interrupts_ > 0; }
    bool interrupted_twice() const { return interrupts_ > 1; }
    // Runs the loop until `done()` holds or the deadline is reached. Returns whether it holds.
    bool run_until(Callback<bool()> done, Instant deadline);

    // Describes in one line each how the endpoints react to a new connection, for a person whose cluster does not
    // answer.
    std::string listeners();

    Env& env() { return env_; }
    os::OsEnv& os() { return *os_; }
    client::Client& client() { return *client_; }
    Duration timeout() const { return timeout_; }
    size_t endpoint_count() const { return endpoints_.size(); }
    bool encrypted() const { return encrypted_; }

private:
    explicit Session(std::unique_ptr<os::OsEnv> os);
    Result<void> find_listener(const std::vector<Endpoint>& endpoints, Duration name_patience);
    Result<wire::Response> ask_until(wire::Request request, int interrupts, const client::CallOptions& options = {});

    std::unique_ptr<os::OsEnv> os_;
    Env env_;
    Duration timeout_;
    std::vector<Endpoint> endpoints_;
    bool encrypted_ = false;
    int interrupts_ = 0;
    std::unique_ptr<client::Client> client_;
    std::unique_ptr<os::StopSignals> signals_;
};

// Makes a request for an operation on the queue or topic of that name (client/topics.h).
template <typename Operation>
wire::Request on_queue(const std::string& queue_name, Operation operation) {
    return client::request_about(queue_name, std::move(operation));
}

template <typename Body>
Result<Body> Session::ask_for(wire::Request request) {
    Result<wire::Response> response = ask(std::move(request));
    if (!response) return fail(std::move(response.error()));
    if (Body* body = std::get_if<Body>(&response->body)) return std::move(*body);
    return fail(ErrorCode::protocol_error, "the cluster's response is for a different operation");
}

}  // namespace quern::cli
