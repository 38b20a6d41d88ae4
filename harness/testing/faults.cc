#include "harness/testing/faults.h"

#include <fmt/format.h>

#include "harness/consumer/cluster_fault.h"

namespace quern::testing {

namespace {

using consumer::ActionKind;
using consumer::EntryKind;
using consumer::EventKind;
using consumer::Phase;

constexpr Duration review_interval = Duration::milliseconds(250);
constexpr Duration wait_for_others = Duration::seconds(60);  // after the end of the lease

// Returns "before its delete of orders/1" or "at the point charged".
std::string moment_text(const consumer::Event& event) {
    if (event.kind == EventKind::point) return "at the point " + event.point;
    const bool polls = event.kind == EventKind::receive && event.phase == Phase::before;
    return fmt::format("{} its {} {} {}", event.phase == Phase::before ? "before" : "after",
                       consumer::event_name(event.kind), polls ? "from" : "of", names_text(event.entries));
}

}  // namespace

Faults::Faults(SimulatedCluster& cluster, Workers& workers, Timeline& timeline, RunLog log,
               const std::vector<consumer::Rule>& rules)
    : cluster_(cluster), world_(cluster.world()), workers_(workers), timeline_(timeline), log_(log), matcher_(rules) {}

void Faults::at(Life& life, consumer::Event event, Next next) {
    if (life.worker == 0 || workers_.stopping()) return next(std::nullopt);
    event.worker = life.worker;
    release_overlaps(event);
    const std::optional<consumer::Match> match = matcher_.match(event);
    if (!match) return next(std::nullopt);
    // Only `quern-sim test` can delay a signal.
    if (match->action.delay > Duration::zero()) {
        retract(match->rule);
        return next(std::nullopt);
    }
    log_.fired(match->rule, true);
    quiet_from_ = std::max(quiet_from_, world_.now());
    switch (match->action.kind) {
        case ActionKind::kill: return workers_.end(life, "is killed " + moment_text(event), event.entries);
        case ActionKind::term:
            timeline_.add(life.worker, EntryKind::fault, "gets SIGTERM " + moment_text(event), event.entries);
            workers_.terminate(life);
            break;
        case ActionKind::expire:
        case ActionKind::overlap: return hold(life, event, *match, std::move(next));
        case ActionKind::drop:
        case ActionKind::error: return refuse(life, event, *match, std::move(next));
        case ActionKind::fault: start_cluster_fault(event, *match); break;
        case ActionKind::hang:
        case ActionKind::duplicate: retract(match->rule); break;
    }
    if (life.alive) next(std::nullopt);
}

void Faults::retract(size_t rule) {
    matcher_.retract(rule);
    log_.fired(rule, false);
}

void Faults::start_cluster_fault(const consumer::Event& event, const consumer::Match& match) {
    Result<sim::Fault> fault = consumer::cluster_fault(match.action);
    if (!fault || !cluster_.inject(*fault, workers_.host_names())) return retract(match.rule);
    quiet_from_ = std::max(quiet_from_, world_.now() + fault->lasts);
    timeline_.add(0, EntryKind::fault, "cluster fault: " + match.action.fault, event.entries);
}

// --- drop and error -------------------------------------------------------------------------------------

void Faults::refuse(Life& life, const consumer::Event& event, const consumer::Match& match, Next next) {
    const consumer::Action& action = match.action;
    const bool drops = action.kind == ActionKind::drop;
    const auto note = [&](std::string_view what) {
        timeline_.add(life.worker, EntryKind::fault, fmt::format("{} {}", what, moment_text(event)), event.entries);
    };
    if (action.all_attempts || action.entry_only) {
        const bool applied = event.phase == Phase::after && event.kind != EventKind::receive;
        ErrorCode code =
            action.error == consumer::ErrorKind::throttled ? ErrorCode::overloaded : ErrorCode::unavailable;
        if (applied || (drops && event.kind != EventKind::receive)) code = ErrorCode::outcome_unknown;
        Injected injected{Error(code, std::string(injected_detail))};
        if (!action.entry_only || !event.batch) {
            note(fmt::format("gets the error {}", error_name(code)));
        } else {
            injected.entry = match.entry;
            note(fmt::format("gets the error {} for {}", error_name(code),
                             event.entries[match.entry].message.to_string()));
        }
        return next(std::move(injected));
    }
    if (drops) {
        note("loses its connections");
        // By then a request has left, and its response has not arrived.
        schedule(world_, Duration::microseconds(100), [this, &life] { workers_.reset_connections(life); });
        return next(std::nullopt);
    }
    note("is delayed by an error that its client retries");
    workers_.pause(life, [next = std::move(next)]() mutable { next(std::nullopt); });
    schedule(world_, Duration::milliseconds(20), [this, &life] { workers_.resume(life); });
}

// --- expire and overlap ---------------------------------------------------------------------------------

void Faults::lease_changed(const consumer::MessageName& message, Duration lease) {
    changed_leases_[message] = world_.now() + lease;
}

std::optional<QueueState> Faults::queue_named(const std::string& name) {
    for (const QueueState& queue : cluster_.queues().value_or(std::vector<QueueState>{}))
        known_queues_[queue.name] = queue;
    const auto found = known_queues_.find(name);
    return found == known_queues_.end() ? std::nullopt : std::optional(found->second);
}

void Faults::hold(Life& life, const consumer::Event& event, const consumer::Match& match, Next next) {
    const bool has_lease = !event.entries.empty() && event.entries[match.entry].delivery != 0;
    const consumer::MessageName& message = has_lease ? event.entries[match.entry].message : life.last_received.message;
    const std::optional<QueueState> queue = queue_named(message.queue);
    if (!queue) {
        retract(match.rule);
        return next(std::nullopt);
    }
    const sim::SimTime lease_end =
        std::max(world_.now() + Duration::milliseconds(queue->attributes.visibility_ms), changed_leases_[message]);
    timeline_.add(life.worker, EntryKind::fault, "is paused " + moment_text(event), event.entries);
    workers_.pause(life, [next = std::move(next)]() mutable { next(std::nullopt); });
    holds_.push_back({&life, event, match, message.queue, lease_end + Duration::seconds(1)});
    if (!std::exchange(reviewing_, true)) schedule(world_, review_interval, [this] { review_holds(); });
}

bool Faults::is_over(const Hold& hold) {
    if (!hold.life->alive || world_.now() >= hold.lease_end + wait_for_others) return true;
    if (world_.now() < hold.lease_end) return false;
    bool others = false;
    bool working = false;
    for (const Life* life : workers_.living()) {
        others = others || life->pauses == 0;
        working = working || (life->pauses == 0 && life->busy);
    }
    // The paused worker's own long poll may have taken the message again.
    const std::optional<QueueState> queue = queue_named(hold.queue);
    const bool available = queue && (queue->receivable || queue->in_flight > 0);
    return !others || (!working && !available);
}

void Faults::review_holds() {
    holds_.remove_if([this](const Hold& hold) {
        if (!is_over(hold)) return false;
        if (hold.match.action.kind == ActionKind::overlap) retract(hold.match.rule);
        release(hold);
        return true;
    });
    reviewing_ = !holds_.empty();
    if (reviewing_) schedule(world_, review_interval, [this] { review_holds(); });
}

void Faults::release_overlaps(const consumer::Event& event) {
    holds_.remove_if([&](const Hold& hold) {
        const consumer::Event& first = hold.event;
        if (hold.match.action.kind != ActionKind::overlap || first.entries.empty()) return false;
        if (first.kind != event.kind || first.phase != event.phase || first.point != event.point) return false;
        const consumer::MessageName& message = first.entries[hold.match.entry].message;
        if (std::ranges::count(event.entries, message, &consumer::EventEntry::message) == 0) return false;
        release(hold);
        return true;
    });
}

void Faults::release(const Hold& hold) {
    quiet_from_ = std::max(quiet_from_, world_.now());
    if (!hold.life->alive) return;
    timeline_.add(hold.life->worker, EntryKind::resume, "resumes after its lease has expired", hold.event.entries);
    workers_.resume(*hold.life);
}

}  // namespace quern::testing
