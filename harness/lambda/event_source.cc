#include "harness/lambda/event_source.h"

#include <fmt/format.h>

#include <cstdio>
#include <cstdlib>

#include "harness/lambda/gateway_client.h"
#include "harness/lambda/handler.h"
#include "harness/lambda/response.h"
#include "harness/lambda/runtime.h"
#include "system/base/duration_text.h"
#include "system/os/process/signals.h"

namespace quern::harness::lambda {

namespace {

// One failed start may be an injected fault, or a race with another worker.
constexpr int runtime_starts_max = 3;
constexpr Duration busy_report_interval = Duration::milliseconds(100);
constexpr Duration usual_start_limit = Duration::seconds(20);
// Lambda allows no timeout above the visibility timeout, so that is the default, within these bounds.
constexpr Duration default_timeout_min = Duration::seconds(3);
constexpr Duration default_timeout_max = Duration::seconds(30);

std::string variable(const char* name) {
    const char* value = std::getenv(name);
    return value == nullptr ? "" : value;
}

std::string after_last_slash(const std::string& url) { return url.substr(url.rfind('/') + 1); }

std::string in_words(Duration length) { return typed_duration(length.to_milliseconds()); }

Failure cannot_run(std::string why) { return fail(ErrorCode::invalid_argument, std::move(why)); }

class EventSource {
public:
    EventSource(os::OsEnv& env, Settings settings, const Endpoint& gateway)
        : env_(env),
          settings_(std::move(settings)),
          gateway_(env, gateway, variable("AWS_ACCESS_KEY_ID")),
          signals_(env, [this](int) { stopping_ = true; }) {}

    Result<void> run() {
        Result<void> state = prepare();
        while (state && !stopping_) {
            state = make_ready();
            if (!state || stopping_) break;
            Batch batch = gateway_.receive(queue_, settings_.batch_size.value_or(batch_size_max));
            // The runtime may have ended during the poll.
            if (!batch.messages.empty()) state = make_ready().map([&] { process(std::move(batch)); });
        }
        if (!state && state.error().code == ErrorCode::invalid_argument) gateway_.report("abort", state.error().detail);
        return state;
    }

private:
    Instant now() const { return env_.env().clock.now(); }

    Result<void> prepare() {
        command_ = settings_.command;
        if (!settings_.handler.empty()) {
            const Result<Handler> handler = find_handler(settings_.handler);
            if (!handler) return fail(handler.error());
            command_ = runtime_command(*handler, settings_.command);
        }
        const std::string name =
            settings_.queue.empty() ? after_last_slash(variable("QUERN_SIM_QUEUE_URL")) : settings_.queue;
        if (name.empty()) return cannot_run("the function needs a queue: give --queue NAME or --event-source NAME");
        const Result<SourceQueue> queue = gateway_.find_queue(name);
        if (!queue && queue.error().code == ErrorCode::not_found)
            return cannot_run(fmt::format("--event-source: there is no queue '{}'", printable(name)));
        if (!queue) return fail(queue.error());
        queue_ = *queue;
        timeout_ = settings_.timeout.value_or(std::clamp(queue_.visibility, default_timeout_min, default_timeout_max));
        if (settings_.timeout && timeout_ > queue_.visibility) {
            report({Finding::Kind::warning,
                    fmt::format("--lambda-timeout {} exceeds the visibility timeout of {}, {}", in_words(timeout_),
                                name, in_words(queue_.visibility)),
                    "Lambda refuses such an event source"});
        }
        return {};
    }

    // Returns done(). Meanwhile the gateway must not skip time.
    bool work_until(Instant deadline, const std::function<bool()>& done) {
        while (!env_.run_until([&done] { return done(); }, std::min(deadline, now() + busy_report_interval))) {
            if (now() >= deadline) return false;
            gateway_.report("busy");
        }
        return true;
    }

    // True unless the deadline has passed.
    bool await_next_request(Instant deadline) {
        return work_until(deadline, [this] { return runtime_->is_ready() || runtime_->is_broken(); });
    }

    Result<void> make_ready() {
        if (runtime_ && runtime_->is_ready()) return {};
        if (runtime_ && runtime_->is_broken()) gateway_.report("note", "starts a new runtime: " + runtime_->problem());
        const std::string subject = settings_.handler.empty() ? "the function" : "the handler " + settings_.handler;
        const Duration limit = settings_.start_limit.value_or(usual_start_limit);
        const Instant deadline = now() + limit;
        for (int start = 1; start <= runtime_starts_max; ++start) {
            runtime_.reset();
            runtime_.emplace(env_, queue_.arn);
            if (const Result<void> started = runtime_->start(command_); !started)
                return cannot_run(fmt::format("cannot start {}: {}", subject, started.error().detail));
            if (!await_next_request(deadline)) {
                return cannot_run(
                    fmt::format("{} did not {} within {}; if it needs longer, raise --command-limit", subject,
                                settings_.handler.empty() ? "request an event from AWS_LAMBDA_RUNTIME_API" : "load",
                                in_words(limit)));
            }
            if (runtime_->is_ready()) return {};
        }
        return cannot_run(fmt::format("{} does not load: {}", subject, runtime_->problem()));
    }

    void process(Batch batch) {
        const Messages& messages = batch.messages;
        const Instant deadline = now() + timeout_;
        runtime_->invoke(std::move(batch.event), timeout_);
        work_until(deadline, [this] { return runtime_->reply() || runtime_->is_broken(); });
        const Decision decision = conclude_invocation(messages);
        if (decision.finding) report(*decision.finding, messages);
        // Work that a runtime does between its response and its next request is part of the invocation.
        if (runtime_ && !await_next_request(deadline)) runtime_.reset();
        if (runtime_ && !decision.finding) warn_of_logged_error(messages);
        const size_t left = messages.size() - decision.to_delete.size();
        // A correct FIFO handler holds back the messages behind a bad one. If they stayed in its batch, they would
        // follow it to the dead-letter queue, and the handler would be blamed for their loss.
        if (left > 1 && queue_.arn.ends_with(".fifo")) gateway_.report("single");
        gateway_.remove(queue_, decision.to_delete);
        if (left > 0) gateway_.report("done");
    }

    // Kills a runtime that has not responded.
    Decision conclude_invocation(const Messages& messages) {
        const std::optional<Runtime::Reply>& reply = runtime_->reply();
        if (reply && !reply->is_error) return decide(reply->body, messages, settings_.ignores_response);
        std::string why = fmt::format("the handler timed out after {} (--lambda-timeout), and its runtime is killed",
                                      in_words(timeout_));
        if (runtime_->is_broken()) why = runtime_->problem();
        if (reply) {
            why = "the handler raised " + describe_error(reply->body);
        } else {
            runtime_.reset();
        }
        return {{}, Finding{Finding::Kind::failure, fmt::format("{}: {}", list_ids(messages), why)}};
    }

    // On a redelivery, an error such as a duplicate key is how a correct handler notices finished work.
    void warn_of_logged_error(const Messages& messages) {
        if (std::ranges::any_of(messages, &Message::is_redelivered)) return;
        const std::string line = logged_error(runtime_->output().text());
        if (line.empty()) return;
        report({Finding::Kind::warning,
                fmt::format("for {}, the handler reports success but logs \"{}\"", list_ids(messages), line),
                "if it swallowed an error, that message is lost"},
               messages);
    }

    void report(const Finding& finding, const Messages& messages = {}) {
        gateway_.report("note", finding.to_string(), messages);
    }

    os::OsEnv& env_;
    const Settings settings_;
    GatewayClient gateway_;
    bool stopping_ = false;
    os::StopSignals signals_;
    Words command_;
    SourceQueue queue_;
    Duration timeout_;
    std::optional<Runtime> runtime_;
};

Result<void> serve_function(const Words& arguments) {
    const Result<Endpoint> gateway = Endpoint::parse(after_last_slash(variable("AWS_ENDPOINT_URL_SQS")));
    if (variable("QUERN_SIM_WORKER").empty() || !gateway || !is_loopback(gateway->host))
        return cannot_run("this command is internal; use quern-sim test --lambda or --handler");
    Result<Settings> settings = parse_worker_command(arguments);
    if (!settings) return fail(settings.error());
    const Result<std::unique_ptr<os::OsEnv>> env = os::OsEnv::open({});
    if (!env) return fail(env.error());
    return EventSource(**env, std::move(*settings), *gateway).run();
}

}  // namespace

int run_event_source(const Words& arguments) {
    const Result<void> served = serve_function(arguments);
    if (!served) std::fprintf(stderr, "%s\n", served.error().detail.c_str());
    return served ? 0 : 2;
}

}  // namespace quern::harness::lambda
