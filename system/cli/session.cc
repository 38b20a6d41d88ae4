#include "system/cli/session.h"

#include <algorithm>
#include <optional>

namespace quern::cli {

Session::Session(std::unique_ptr<os::OsEnv> os) : os_(std::move(os)), env_(os_->env()) {}

Result<wire::Response> ask_and_wait(os::OsEnv& os, client::Client& client, wire::Request request,
                                    const client::CallOptions& options, Callback<bool()> interrupted) {
    // Shared with the callback, which may run after an interrupted wait.
    auto answer = std::make_shared<std::optional<Result<wire::Response>>>();
    const std::string topic = request.is_topic ? request.queue_name : "";
    client.call(
        std::move(request), [answer](Result<wire::Response> response) { *answer = std::move(response); }, options);
    os.run_until([&] { return answer->has_value() || interrupted(); }, Instant::never());
    if (!answer->has_value()) return fail(ErrorCode::cancelled, "interrupted");
    Result<wire::Response>& response = **answer;
    if (response && response->error.code != ErrorCode::ok) response = fail(Error(response->error));
    if (!response && !topic.empty()) return fail(client::topic_error(topic, std::move(response.error())));
    return std::move(response);
}

client::Options client_options(const Target& target, Duration timeout) {
    client::Options options;
    options.endpoints = target.endpoints;
    options.learn_endpoints = !target.only_endpoints;
    options.key_id = target.key_id;
    options.secret = target.secret;
    options.software = "quern-cli";
    options.request_timeout = timeout;
    return options;
}

Result<std::unique_ptr<Session>> Session::open(const GlobalOptions& options, Duration name_patience) {
    Result<Target> target = resolve_target(options);
    if (!target) return fail(std::move(target.error()));
    os::OsOptions os_options;
    os_options.log_level = LogLevel::warning;
    os_options.tls = target->tls;
    os_options.plain_listeners = true;  // for the console
    Result<std::unique_ptr<os::OsEnv>> os = os::OsEnv::open(os_options);
    if (!os) return fail(std::move(os.error()));
    std::unique_ptr<Session> session(new Session(std::move(*os)));
    session->timeout_ = options.timeout();
    session->encrypted_ = target->tls.has_value();
    session->endpoints_ = target->endpoints;
    Result<void> found = session->find_listener(target->endpoints, name_patience);
    if (!found) return fail(std::move(found.error()));
    session->client_ = std::make_unique<client::Client>(session->env_, client_options(*target, options.timeout()));
    return session;
}

// Finds an endpoint that listens. A client would wait patiently for an absent cluster; a person who mistyped a port
// should not have to.
Result<void> Session::find_listener(const std::vector<Endpoint>& endpoints, Duration name_patience) {
    struct Probe {
        size_t failed = 0;
        bool found = false;
        Error last;
    };
    auto probe = std::make_shared<Probe>();
    std::string tried;
    for (const Endpoint& endpoint : endpoints) {
        tried += (tried.empty() ? "" : ", ") + endpoint.to_string();
        env_.network.connect(endpoint, [probe](Result<std::unique_ptr<Connection>> connection) {
            if (connection) {
                probe->found = true;
                return (*connection)->close();
            }
            ++probe->failed;
            probe->last = std::move(connection.error());
        });
    }
    const auto resolving = [&] {
        return std::ranges::any_of(endpoints,
                                   [this](const Endpoint& at) { return env_.network.is_resolving(at.host); });
    };
    os_->run_until([&] { return probe->found || !resolving(); }, env_.clock.now() + name_patience);
    os_->run_until([probe, &endpoints] { return probe->found || probe->failed == endpoints.size(); },
                   env_.clock.now() + timeout_);
    if (probe->found) return {};
    if (resolving())
        probe->last.detail = "the name servers have not responded yet; check /etc/resolv.conf, or raise --timeout";
    return fail(ErrorCode::connection_refused,
                "nothing answers at " + tried + (probe->last.detail.empty() ? "" : " (" + probe->last.detail + ")"));
}

std::string Session::listeners() {
    constexpr Duration patience = Duration::seconds(1);
    struct Probe {
        std::vector<std::string> ends;
        size_t known = 0;
    };
    auto probe = std::make_shared<Probe>();
    for (size_t i = 0; i < endpoints_.size(); ++i) {
        probe->ends.push_back(endpoints_[i].to_string() + " does not answer");
        const std::string takes = endpoints_[i].to_string() + " takes connections";
        env_.network.connect(endpoints_[i], [probe, i, takes](Result<std::unique_ptr<Connection>> connection) {
            ++probe->known;
            probe->ends[i] = connection ? takes : connection.error().detail;
            if (connection) (*connection)->close();
        });
    }
    os_->run_until([probe] { return probe->known == probe->ends.size(); }, env_.clock.now() + patience);
    std::string text;
    for (const std::string& end : probe->ends) text += end + "\n";
    return text;
}

void Session::catch_interrupts() {
    signals_ = std::make_unique<os::StopSignals>(*os_, [this](int) { ++interrupts_; });
}

bool Session::run_until(Callback<bool()> done, Instant deadline) { return os_->run_until(std::move(done), deadline); }

Result<wire::Response> Session::ask(wire::Request request, const client::CallOptions& options) {
    return ask_until(std::move(request), 1, options);
}

Result<wire::Response> Session::finish(wire::Request request) {
    return ask_until(std::move(request), std::max(interrupts_, 1) + 1);
}

// Makes a request and gives up after so many interrupts. Otherwise the call ends by itself, with a reason.
Result<wire::Response> Session::ask_until(wire::Request request, int interrupts, const client::CallOptions& options) {
    return ask_and_wait(*os_, *client_, std::move(request), options,
                        [this, interrupts] { return interrupts_ >= interrupts; });
}

}  // namespace quern::cli
