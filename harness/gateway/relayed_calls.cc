#include "harness/gateway/relayed_calls.h"

#include <fmt/format.h>

#include <algorithm>

#include "harness/gateway/calls.h"
#include "harness/gateway/faults.h"
#include "harness/gateway/pacing.h"

namespace quern::harness::gateway {

namespace {

constexpr size_t awaited_responses_max = 10'000;

// A worker that deletes first does its work afterwards. Returns null for a call from the background.
Lease* lease_at_call(const Worker& worker) {
    const auto found = std::ranges::find(worker.leases, false, &Lease::abandoned);
    if (found != worker.leases.end()) return *found;
    return worker.owes_poll ? worker.last_lease : nullptr;
}

class RelayedCalls final : public Relay::Handler {
public:
    explicit RelayedCalls(RunState& run) : run_(run) {}

    void on_request(Relay::LinkId link, const RelayRoute& route, const ClientRequest& request) override {
        awaited_.erase(link);
        Worker& worker = run_.workers.at(route.worker - 1);
        if (!is_exposed(worker)) return run_.relay->pass(link);
        follow_real_time(run_);
        run_.note_effect(worker);
        Call call{.id = link, .worker = &worker, .arrived = run_.now()};
        const std::string words = request.path.empty() ? request.command : request.command + " " + request.path;
        call.relayed = fmt::format("{} to {}", words.empty() ? "request" : words, route.dependency);
        consumer::Event event{.kind = consumer::EventKind::dependency,
                              .point = route.dependency,
                              .worker = worker.number,
                              .command = request.command};
        const std::string key = route.dependency + " " + request.command;
        Lease* lease = lease_at_call(worker);
        if (lease != nullptr) {
            call.leases = {lease};
            event.entries = {{lease->message->name, lease->delivery}};
            event.target = request.target;
            event.nth = ++lease->relayed_calls[key];
            event.batch = std::ranges::count(worker.leases, false, &Lease::abandoned) > 1;
            lease->failed_at.reset();
            worker.background_calls.clear();
        }
        call.event = std::move(event);
        if (awaited_.size() == awaited_responses_max) awaited_.clear();
        awaited_[link] = {call, worker.starts};
        // A background thread that polls its database would fill the timeline.
        if (lease != nullptr || worker.background_calls.insert(key).second)
            run_.record(&worker, consumer::EntryKind::call, "issues " + call.relayed, messages_of(call));
        begin(std::move(call));
    }

    void on_response(Relay::LinkId link) override {
        auto found = awaited_.extract(link);
        if (found.empty()) return run_.relay->pass(link);
        Call& call = found.mapped().call;
        if (call.worker->starts != found.mapped().starts || !is_exposed(*call.worker)) return run_.relay->pass(link);
        if (call.event) call.event->phase = consumer::Phase::after;
        begin(std::move(call));
    }

    void on_hang_up(Relay::LinkId link) override {
        const auto found = run_.calls.find(link);
        if (found == run_.calls.end()) return run_.relay->pass(link);
        Call& call = found->second;
        // In an unknown protocol the client may expect no response, and must not lose its request.
        if (call.stage == Call::Stage::hung || (call.event && !call.event->command.empty()))
            return abandon_call(run_, call);
        if (call.hold) end_hold(run_, call);
        end_relayed_call(run_, call, RelayedEnd::passed);
    }

private:
    struct Awaited {
        Call call;
        uint32_t starts = 0;  // of its worker
    };

    // What a worker does before its first poll, such as a migration, gets no faults.
    bool is_exposed(const Worker& worker) const {
        return run_.phase == RunState::Phase::work && !worker.polled.empty() && worker.state != Worker::State::killed;
    }

    void begin(Call call) {
        const ConnectionId id = call.id;
        Call& begun = run_.calls[id] = std::move(call);
        notice_point(run_, begun);
        match_and_proceed(run_, begun);
    }

    RunState& run_;
    std::map<Relay::LinkId, Awaited> awaited_;
};

}  // namespace

Result<void> open_relay(RunState& run, const std::vector<Dependency>& dependencies) {
    run.relay = std::make_unique<Relay>(run.env, std::make_unique<RelayedCalls>(run));
    for (Worker& worker : run.workers) {
        for (const auto& [name, address] : dependencies) {
            // Nothing that would have been encrypted may cross a network in the clear.
            const bool declines_tls = !address.requires_tls && is_loopback(address.server.host);
            const Result<uint16_t> port = run.relay->listen({worker.number, name, address.server, declines_tls});
            if (!port) return fail(port.error());
            worker.variables[name] = address.with_port(*port);
        }
    }
    return {};
}

void end_relayed_call(RunState& run, Call& call, RelayedEnd end) {
    if (end != RelayedEnd::passed && !call.leases.empty()) {
        call.leases[0]->failed_at = run.now();
        call.worker->last_call_failed = true;
        run.last_activity = call.worker->active = run.now();
    }
    const ConnectionId id = call.id;
    run.calls.erase(id);
    if (end == RelayedEnd::passed) return run.relay->pass(id);
    end == RelayedEnd::refused ? run.relay->refuse(id) : run.relay->cut(id);
}

}  // namespace quern::harness::gateway
