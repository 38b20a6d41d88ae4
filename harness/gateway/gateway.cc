#include "harness/gateway/gateway.h"

#include <fmt/format.h>

#include <algorithm>

#include "harness/gateway/call_review.h"
#include "harness/gateway/calls.h"
#include "harness/gateway/control_routes.h"
#include "harness/gateway/faults.h"
#include "harness/gateway/pacing.h"
#include "harness/gateway/queues/create_queues.h"
#include "harness/gateway/relayed_calls.h"
#include "harness/gateway/sqs_response.h"
#include "harness/gateway/worker_reports.h"
#include "system/metadata/validate.h"

namespace quern::harness::gateway {

namespace {

constexpr Duration tick_interval = Duration::milliseconds(10);
constexpr std::string_view own_key_prefix = "QUERNSIM";
constexpr std::string_view command_key = "QUERNSIMCOMMAND";
constexpr size_t served_keys_max = 1000;
constexpr Duration input_delivery_time_max = Duration::seconds(10);

void give_new_key(const RunState& run, Worker& worker) {
    worker.access_key = fmt::format("{}R{}W{}S{}", own_key_prefix, run.experience.runs, worker.number, ++worker.starts);
}

// The queues behind a topic are not input queues, since some may belong to consumers that are not being tested.
Result<void> send_input_message(RunState& run, const consumer::InputMessage& message) {
    run.note_body(message.name, message.body);
    if (message.published) return run.cluster->publish(message.name.queue, message.body, message.group);
    return run.cluster->send(message.name.queue, message.body, message.group).map([&](queue::MessageId id) {
        run.ledger.add_input(message.name, id);
        run.input_queues.insert(message.name.queue);
    });
}

Worker& add_worker(RunState& run) {
    Worker& worker = run.workers.emplace_back();
    worker.number = static_cast<uint32_t>(run.workers.size());
    return worker;
}

// A point's URL has no signature. Without a key in it, the caller is taken to be the worker that was served last.
Worker* last_served(RunState& run) {
    const auto found = std::ranges::max_element(run.workers, {}, &Worker::served_at);
    return found == run.workers.end() ? nullptr : &*found;
}

}  // namespace

class Gateway::Impl final : private HttpServer::Handler {
public:
    Impl(Env& its_env, const GatewayOptions& its_options, WorkerControl* its_control)
        : env(its_env), options(its_options), control(its_control), server(its_env, *this), timer_(its_env.timers) {}

    Result<void> begin_run(consumer::Scenario scenario);
    void schedule(Duration delay);
    Identity identity(std::string_view key) const {
        return {std::string(key), fmt::format("http://127.0.0.1:{}/worker/{}", server.port(), key)};
    }

    Env& env;
    const GatewayOptions options;
    WorkerControl* const control;
    HttpServer server;
    Experience experience;
    std::unique_ptr<RunState> run;

private:
    void on_request(ConnectionId connection, http::Request request) override;
    void on_hang_up(ConnectionId connection) override;
    void take_call(ConnectionId connection, const http::Request& request);
    void take_point(ConnectionId connection, const http::Request& request, const PointPath& path);
    void reset(ConnectionId connection);
    Worker* find_worker(std::string_view key);
    bool is_dead(std::string_view key, const Worker* worker) const;

    OwnedTimer timer_;
};

Result<void> Gateway::Impl::begin_run(consumer::Scenario scenario) {
    run.reset();
    auto cluster = SimulatedCluster::start(scenario.seed);
    if (!cluster) return fail(std::move(cluster.error()));
    if (Result<void> created = create_queues(**cluster, scenario.queues); !created) return created;
    ++experience.runs;
    run = std::make_unique<RunState>(RunContext{env, server, control, options, experience}, std::move(scenario),
                                     std::move(*cluster));
    for (const consumer::InputMessage& message : run->scenario.messages) run->ledger.reserve(message.name);
    for (uint32_t i = 0; i < run->scenario.workers; ++i) give_new_key(*run, add_worker(*run));
    if (control == nullptr) {
        run->phase = RunState::Phase::work;
        run->work_began = run->simulated_now();
    }
    schedule(tick_interval);
    return {};
}

void Gateway::Impl::schedule(Duration delay) {
    timer_.start_by(env.clock.now() + delay, [this] {
        if (run) schedule(pace(*run) ? Duration::zero() : tick_interval);
    });
}

void Gateway::Impl::on_request(ConnectionId connection, http::Request request) {
    if (!run) return server.respond(connection, http::plain(503, "There is no simulated cluster at the moment."));
    follow_real_time(*run);
    if (control != nullptr && take_worker_report(*run, connection, request)) return;
    if (const std::optional<PointPath> path = parse_point_path(request.path)) {
        take_point(connection, request, *path);
    } else if (control == nullptr && request.path == "/reset" && request.method == "POST") {
        reset(connection);
    } else if (control != nullptr || !take_control_request(*run, connection, request)) {
        take_call(connection, request);
    }
    schedule(Duration::zero());
}

void Gateway::Impl::on_hang_up(ConnectionId connection) {
    if (!run) return;
    std::erase_if(run->advances, [connection](const auto& advance) { return advance.connection == connection; });
    if (const auto found = run->calls.find(connection); found != run->calls.end()) abandon_call(*run, found->second);
}

Worker* Gateway::Impl::find_worker(std::string_view key) {
    const auto found = std::ranges::find(run->workers, key, &Worker::access_key);
    if (found != run->workers.end()) return &*found;
    if (control != nullptr) {
        const bool can_only_be_it = run->workers.size() == 1 && run->phase == RunState::Phase::work;
        return can_only_be_it && !key.starts_with(own_key_prefix) ? &run->workers.front() : nullptr;
    }
    if (run->workers.size() < served_keys_max) add_worker(*run).access_key = key;
    return &run->workers.back();
}

// Requests may still be in the socket's buffer when their process is gone.
bool Gateway::Impl::is_dead(std::string_view key, const Worker* worker) const {
    if (worker != nullptr) return worker->state == Worker::State::killed;
    return key.starts_with(own_key_prefix) && key != command_key;
}

void Gateway::Impl::take_call(ConnectionId connection, const http::Request& request) {
    if (request.method != "POST" && request.method != "GET") {
        return server.respond(connection,
                              http::plain(405, "This port serves the Amazon SQS and SNS APIs, with POST and GET."));
    }
    sqs::Checked<SqsRequest> read = SqsRequest::read(request);
    if (!read) return server.respond(connection, sqs::Envelope(request, "").failure(read.error()));
    // In `serve`, only calls on messages make a key a worker, so that workers are numbered as one would expect.
    Worker* worker = control != nullptr || read->event ? find_worker(read->access_key) : nullptr;
    if (control != nullptr && is_dead(read->access_key, worker)) return server.close(connection);
    if (worker == nullptr && read->event == consumer::EventKind::receive && run->phase == RunState::Phase::work &&
        read->access_key != command_key) {
        run->conclude(consumer::Status::inconclusive,
                      "a worker polled with credentials of its own, so the workers cannot be told apart; let it use "
                      "AWS_ACCESS_KEY_ID, or run with --workers 1");
    }
    begin_call(*run, connection, worker, std::move(*read));
}

void Gateway::Impl::take_point(ConnectionId connection, const http::Request& request, const PointPath& path) {
    if (!consumer::is_point_name(path.name)) {
        return server.respond(connection,
                              http::plain(400, "A point's name has 1 to 80 letters, digits, '-', '_' and '.'."));
    }
    Worker* worker = path.key.empty() ? last_served(*run) : find_worker(path.key);
    if (is_dead(path.key, worker)) return server.close(connection);
    if (worker == nullptr) return server.respond(connection, http::plain(200, "ok"));
    const http::Fields fields = http::parse_fields(request.query).value_or(http::Fields{});
    begin_point(*run, connection, *worker, std::string(path.name), http::find_field(fields, "message").value_or(""));
}

// Consumers may live on through a reset, so each of their calls gets a response.
void Gateway::Impl::reset(ConnectionId connection) {
    const std::string_view reason = "The simulated cluster was reset.";
    for (const auto& [id, call] : run->calls) {
        server.respond(id, call.is_poll() ? empty_receive(*call.request)
                           : call.request ? call.request->envelope.failure(
                                                {sqs::FaultKind::service_unavailable, std::string(reason)})
                                          : http::plain(200, "ok"));
    }
    for (const RunState::Advance& advance : run->advances) server.respond(advance.connection, http::plain(409, reason));
    experience = {};
    const Result<void> begun = begin_run(run->scenario);
    server.respond(connection, begun ? http::plain(200, "ok") : http::plain(500, begun.error().detail));
}

Gateway::Gateway(Env& env, const GatewayOptions& options, WorkerControl* workers)
    : impl_(std::make_unique<Impl>(env, options, workers)) {}

Gateway::~Gateway() = default;

Result<void> Gateway::listen() { return impl_->server.listen(impl_->options.port); }

uint16_t Gateway::port() const { return impl_->server.port(); }

std::string Gateway::endpoint() const { return fmt::format("http://127.0.0.1:{}", port()); }

std::string Gateway::queue_url(const std::string& queue) const {
    return fmt::format("{}/{}/{}", endpoint(), metadata::default_account, queue);
}

std::string Gateway::topic_arn(const std::string& topic) {
    return fmt::format("arn:aws:sns:us-east-1:{}:{}", metadata::default_account, topic);
}

Result<void> Gateway::begin_run(const consumer::Scenario& scenario) {
    impl_->server.close_all();
    return impl_->begin_run(scenario);
}

Result<void> Gateway::send_input() {
    RunState& run = *impl_->run;
    run.phase = RunState::Phase::produce;
    for (const consumer::InputMessage& message : run.scenario.messages) {
        if (const Result<void> sent = send_input_message(run, message); !sent) {
            return fail(sent.error().code, fmt::format("cannot {} {}: {}", message.published ? "publish" : "send",
                                                       message.name.to_string(), sent.error().to_string()));
        }
    }
    if (std::ranges::any_of(run.scenario.messages, &consumer::InputMessage::published))
        run.cluster->await_deliveries(input_delivery_time_max);
    return {};
}

Result<void> Gateway::relay(const std::vector<Dependency>& dependencies) {
    return open_relay(*impl_->run, dependencies);
}

void Gateway::set_patience(const Patience& patience) { impl_->run->patience = patience; }

Identity Gateway::command_identity() const { return impl_->identity(command_key); }

Identity Gateway::worker_identity(uint32_t worker) const {
    const Worker& state = impl_->run->workers.at(worker - 1);
    Identity identity = impl_->identity(state.access_key);
    identity.variables = state.variables;
    return identity;
}

void Gateway::start_workers() {
    RunState& run = *impl_->run;
    follow_real_time(run);
    run.phase = RunState::Phase::work;
    run.work_began = run.simulated_now();
    run.workers_started = run.last_fault = run.last_progress = run.last_activity = run.now();
    run.restart_wait();
    for (Worker& worker : run.workers) worker.started = run.now();
}

void Gateway::worker_exited(uint32_t number, const std::string& how) {
    RunState& run = *impl_->run;
    Worker& worker = run.workers.at(number - 1);
    const Worker::State state = worker.state;
    const bool was_idle = worker.leases.empty() && !worker.owes_poll && !worker.last_call_failed;
    forget_process(run, worker);
    give_new_key(run, worker);
    if (run.phase != RunState::Phase::work) return;
    run.observed.has_late_input = false;
    if (state != Worker::State::killed) run.record(&worker, consumer::EntryKind::process, how);
    if (state == Worker::State::killed || state == Worker::State::stopping) run.note_fault();
    worker.start = state == Worker::State::starting              ? Worker::Start::after_failed_start
                   : state == Worker::State::running && was_idle ? Worker::Start::after_idle_exit
                                                                 : Worker::Start::awaited;
    worker.state = Worker::State::starting;
    worker.started = run.now();
    impl_->control->restart(number);
}

bool Gateway::has_polled(uint32_t worker) const { return !impl_->run->workers.at(worker - 1).polled.empty(); }

bool Gateway::anybody_polled() const { return impl_->run->anybody_polled; }

bool Gateway::finished() const { return impl_->run->finished; }

void Gateway::stop_workers() {
    RunState& run = *impl_->run;
    run.phase = RunState::Phase::stopped;
    run.observed.running = run.now() - run.workers_started;
    if (run.scenario.rules.empty())
        run.experience.polls_only_when_idle =
            run.batches > 0 && std::ranges::none_of(run.workers, &Worker::polls_while_working);
    run.cluster->recover();
    impl_->schedule(Duration::zero());
}

void Gateway::note(const std::string& text) { impl_->run->record(nullptr, consumer::EntryKind::note, text); }

consumer::RunResult Gateway::result() {
    RunState& run = *impl_->run;
    consumer::RunResult result = run.result;
    result.fired = run.matcher.fired();
    result.events = run.matcher.seen();
    for (const QueueState& queue : run.cluster->queues().value_or(std::vector<QueueState>{})) {
        result.queues.push_back({queue.name, metadata::is_fifo_name(queue.name), queue.attributes.receives_max});
    }
    review_calls(run, result);
    if (std::string violation = run.cluster->violation(); !violation.empty()) {
        result.status = consumer::Status::quern_bug;
        result.reason = std::move(violation);
    }
    return result;
}

Observations Gateway::observations() const {
    const RunState& run = *impl_->run;
    Observations seen = run.observed;
    for (const auto& [receipt, lease] : run.ledger.leases()) {
        const TrackedMessage& message = *lease.message;
        const bool is_finished = message.deleted_delivery == message.deliveries && message.queue == message.name.queue;
        if (is_finished || lease.length == Duration::zero()) continue;
        seen.unfinished.insert(message.name);
        // The way to the dead-letter queue ends without a delivery.
        Duration& longest = seen.skips[message.name];
        longest = std::max(longest, std::min(lease.length, run.skipped));
    }
    return seen;
}

}  // namespace quern::harness::gateway
