#include "harness/settle/settling.h"

#include <algorithm>
#include <numeric>
#include <utility>

#include <fmt/format.h>

#include "harness/settle/catalogue_check.h"
#include "harness/settle/core.h"
#include "harness/settle/leftovers.h"
#include "harness/settle/replica_difference.h"
#include "harness/settle/rest.h"
#include "harness/testbed/disk_audit.h"
#include "harness/testbed/disturbance_log.h"
#include "harness/testbed/footprint.h"
#include "harness/testbed/judging.h"

namespace quern::harness {

namespace {

constexpr Duration answer_grace = Duration::seconds(5);
constexpr Duration probe_timeout = Duration::seconds(20);
constexpr uint32_t first_probe_ordinal = 1'000'000;
constexpr Duration slice = Duration::milliseconds(100);

// The name is free only when all partitions have gone. Returns false if the queue cannot be created again.
bool recreate_empty_queue(TestBed& bed, ClientCrew& crew, const std::string& name) {
    PlannedOperation deletion;
    deletion.kind = OpKind::delete_queue;
    deletion.queue = queue_number(name).value();
    const auto ended = std::make_shared<bool>(false);
    crew.first().ask_for_drain(deletion, [ended](const Operation&) { *ended = true; });
    bed.clock().run_until([&ended] { return *ended; }, liveness_bound);
    return crew.create_queue(deletion.queue, {}) || !bed.clock().time_left();
}

}  // namespace

void Settling::await_answers() {
    const RunPlan& plan = bed_.plan();
    const Recorder& recorder = bed_.recorder();
    const Duration answers =
        Duration::milliseconds(plan.request_timeout_ms + plan.wait_ms_max) + answer_grace + Duration::seconds(20);
    sim::SimTime end = bed_.now() + answers;
    for (const Operation& op : recorder.history().operations) {
        if (op.is_sqs() && !op.returned()) end.ns = std::max(end.ns, op.deadline_ns + answer_grace.ns);
    }
    const bool answered = supervisor_.await([&recorder] { return recorder.open_count() == 0; }, end - bed_.now());
    bed_.expect(answered, "L2", fmt::format("{} calls were never answered", recorder.open_count()));
}

void Settling::pass_barrier() {
    std::vector<size_t> balancers(bed_.cluster().client_endpoints().size());
    std::iota(balancers.begin(), balancers.end(), 0);
    if (bed_.verdict().good() && bed_.disturbances().awaits_barrier() && !throttles(bed_.plan().limits) &&
        bed_.plan().sessions_max == 0)
        features_.pass_barrier(balancers);
}

void Settling::probe() {
    const bool crowded = is_memory_crowded(bed_.cluster());
    struct Route {
        WorkClient* client = nullptr;
        std::optional<size_t> endpoint{};
        std::string failure{};
    };
    const auto left = std::make_shared<std::vector<Route>>();
    const auto send = [&](WorkClient& client, std::optional<size_t> endpoint) {
        PlannedOperation planned;
        planned.kind = OpKind::send;
        planned.ordinal = first_probe_ordinal + probes_;
        planned.queue = probes_++ % static_cast<uint64_t>(bed_.plan().queues);
        planned.bodies.emplace_back().size_bytes = 32;
        auto judge = [this, crowded, left, &client, endpoint](const Operation& op) {
            // Other judges know whether these are true.
            const bool decided = op.error == ErrorCode::queue_does_not_exist || op.error == ErrorCode::access_denied ||
                                 (op.error == ErrorCode::session_expired && op.outcome == OpOutcome::info);
            // The client repeats such a send, so its last attempt may be under way at the deadline.
            const bool no_room = (crowded || is_memory_crowded(bed_.cluster())) &&
                                 (op.error == ErrorCode::insufficient_storage || op.error == ErrorCode::timed_out);
            if (!op.ok() && !decided && !no_room) left->push_back({&client, endpoint, to_string(op)});
        };
        client.ask(planned, judge, {probe_timeout, endpoint});
    };
    for (const auto& client : crew_.all()) left->push_back({client.get()});
    const std::vector<Endpoint> endpoints = bed_.cluster().client_endpoints();
    std::vector<size_t> healed;
    for (sim::Machine* machine : supervisor_.core()) {
        for (size_t i = 0; i < endpoints.size(); ++i) {
            if (endpoints[i].host == machine->name() && !faults_.damaged(*machine)) healed.push_back(i);
        }
    }
    for (const size_t endpoint : healed) left->push_back({&crew_.first(), endpoint});
    const auto try_routes = [&] {
        for (const Route& route : std::exchange(*left, {})) send(*route.client, route.endpoint);
        await_answers();
        return left->empty() ? "" : "a call fails: " + left->front().failure;
    };
    supervisor_.eventually("L15", try_routes, Duration{});
    if (bed_.plan().uses_sqs()) features_.probe_sqs(healed);
}

// While messages fill the nodes' memory, transfers wait for the drain.
void Settling::await_transfers() {
    const RunPlan& plan = bed_.plan();
    const bool transfers = plan.dead_letters != 0 || may_perform(plan, OpKind::redrive);
    if (transfers && !has_little_memory(plan)) features_.await_transfers();
}

void Settling::await_partitions() {
    // A partition stays as long as a call to it may be retried, which for SQS is ten minutes. Few runs wait for that.
    const bool patient = !bed_.plan().uses_sqs() && has_usual_limits(bed_.plan()) && bed_.plan().seed % 4 == 0;
    const sim::SimTime limit = bed_.now() + liveness_bound;
    for (int round = 1; drain_->done() && bed_.clock().time_left(); ++round) {
        const std::string queue = features_.partitioned_queue();
        if (queue.empty()) return;
        if (bed_.now() >= limit)
            return bed_.found("L34", "long after the heal the empty queue " + queue + " keeps its partitions");
        if (!patient && !recreate_empty_queue(bed_, crew_, queue)) {
            return bed_.found("L34", "after the heal the partitioned queue " + queue + " cannot be recreated");
        }
        supervisor_.wait(slice);
        // A call that its client gave up may have added a message, or allowed partitions again.
        if (round % 200 == 0) drain(bed_.plan().queues);
    }
}

bool Settling::await_none(const char* invariant, Leftover leftover, Duration usual) {
    const auto left = [&] { return leftover(bed_.cluster(), storage_of(supervisor_.core(), bed_, faults_)); };
    return supervisor_.eventually(invariant, left, usual);
}

void Settling::await_repairs() { await_none("L18", bodies_missing, Duration::seconds(60)); }

void Settling::drain(int64_t queues) {
    drain_ = std::make_unique<Drain>(bed_.host(), crew_.first(), queues);
    drain_->start();
    const Duration patience = Duration::milliseconds(bed_.plan().settle_ms);
    sim::SimTime end = bed_.now() + patience;
    while (!drain_->done() && bed_.now() < end && bed_.clock().time_left()) {
        const uint64_t before = drain_->progress();
        supervisor_.run_until([this] { return drain_->done(); }, slice);
        if (drain_->progress() != before) end = bed_.now() + patience;
    }
    if (!drain_->done() && bed_.clock().time_left()) {
        bed_.found("L3", "the queues could not be drained: " + drain_->state());
    }
    bed_.history().drained = drain_->done();
    if (drain_->done() && has_little_memory(bed_.plan())) features_.free_deduplication_ids();
}

void Settling::converge() {
    const std::vector<sim::Machine*>& core = supervisor_.core();
    supervisor_.wait(Duration::milliseconds(200));
    if (!await_none("L6", replica_difference, Duration::seconds(30)) || !drain_->done()) return;
    // A send that its client gave up may have arrived after its queue was drained.
    const bool arrived = std::any_of(core.begin(), core.end(), [this](const sim::Machine* machine) {
        const replica::ReplicaHost* host = bed_.cluster().host_on(*machine);
        return host != nullptr && host->messages() > 0;
    });
    if (arrived) drain(bed_.plan().queues);
    // A queue that is half deleted cannot be drained, and keeps its messages until a janitor has come.
    await_none("L8", deletions_left, Duration::seconds(60));
    await_none("L7", bodies_kept, Duration::seconds(10));
    check_catalogues(bed_, storage_of(core, bed_, faults_));
    // A balancer may notice that a client has left only when it checks the connection again.
    supervisor_.eventually(
        "L8", [&] { return held_for_clients(bed_.cluster(), core); }, Duration::seconds(60));
    std::vector<sim::Machine*> running = storage_of(core, bed_, faults_);
    for (sim::Machine* machine : bed_.cluster().balancer_machines()) {
        if (std::find(core.begin(), core.end(), machine) != core.end()) running.push_back(machine);
    }
    check_rest(bed_, supervisor_, running, links_come_and_go(bed_, faults_.faults(), core));
    check_work_ends(bed_, supervisor_, running);
    for (sim::Machine* machine : storage_of(core, bed_, faults_)) {
        if (!faults_.is_sound(*machine)) continue;
        check_disk_is_known(bed_, *machine);
        check_log_files(bed_, *machine);
    }
    check_reach(bed_, crew_.first().library(), running);
}

}  // namespace quern::harness
