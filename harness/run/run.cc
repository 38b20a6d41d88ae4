#include "harness/run/run.h"

#include "harness/drills/run_drill.h"
#include "harness/model/group_judge.h"
#include "harness/plan/switches.h"
#include "harness/run/run_state.h"
#include "harness/scenarios/calm_watch.h"
#include "harness/settle/bare_quorum.h"
#include "harness/settle/core.h"
#include "harness/settle/scrub_check.h"
#include "harness/testbed/disturbance_log.h"
#include "harness/testbed/judging.h"

namespace quern::harness {

namespace {

constexpr Duration come_up_within = Duration::seconds(60);
constexpr Duration start_within = Duration::seconds(1);

}  // namespace

Run::Run(const RunPlan& plan, RunOptions options)
    : plan_(plan),
      options_(std::move(options)),
      bed_(plan_, options_),
      watch_(bed_, options_),
      faults_(bed_, options_),
      supervisor_(bed_, faults_),
      crew_(bed_.host(), plan_, bed_.recorder(),
            {bed_.cluster().client_endpoints(), sim::admin_key_id, sim::admin_secret, {}}),
      settling_(bed_, faults_, supervisor_, crew_) {}

RunResult Run::execute() {
    bed_.clock().bound_events(event_bounds_of(plan_));
    if (options_.state) {
        bed_.clock().when_stopped([this] {
            bed_.world().trace().keep(0);
            report_state();
        });
    }
    const bool whole = come_up() && prepare() && work_under_faults() && (plan_.stop_ms > 0 || (settle() && drill()));
    if (whole) judge_history(bed_, faults_.faults());
    bed_.history().ended_ns = bed_.now().ns;
    if (whole && plan_.stop_ms == 0) scrub_and_restore();
    report_state();
    CheckOptions outside = check_options(plan_, faults_.faults());
    outside.drain_ms = plan_.settle_ms;  // the run has judged this itself
    if (options_.history) options_.history(bed_.history(), outside);
    bed_.world().trace().keep(0);  // tearing the world down is no part of the story
    return result();
}

void Run::report_state() {
    sim::Cluster* last = &bed_.cluster();
    for (const auto& workload : workloads_) {
        if (workload->new_cluster() != nullptr) last = workload->new_cluster();
    }
    if (options_.state) std::exchange(options_.state, nullptr)(describe_state(bed_.world(), *last));
}

// --- phases -------------------------------------------------------------------------------------------

bool Run::come_up() {
    const bool up = bed_.clock().run_until([this] { return bed_.cluster().healthy() && bed_.cluster().connected(); },
                                           come_up_within);
    if (!up && bed_.clock().time_left()) bed_.found("L1", "the cluster did not come up, without any fault");
    // Seeds draw latencies up to 5 ms and syncs up to 8 ms. A written plan may have slower hardware.
    const int64_t slowness = 1 + plan_.latency_us / 6'000 + plan_.sync_us / 9'000;
    if (up && has_usual_limits(plan_) && bed_.now().ns > start_within.ns * slowness) {
        bed_.found("L1", "the cluster took more than a second to come up, without any fault");
    }
    return up;
}

bool Run::prepare() {
    bool good = crew_.create_queues() && crew_.create_worker();
    // Partitions may use up the administrator's share of a small catalogue, and rightly keep it.
    if (plan_.partitions != 0 && has_small_catalogue(plan_)) good = good && crew_.create_probe_queue();
    for (const MakeWorkload make : workloads_of(plan_))
        good = good && workloads_.emplace_back(make(script_))->prepare();
    crew_.add_others();
    if (!plan_.attacks.empty()) watch_.watch_memory();
    return bed_.expect(good, "L2", "queues and users could not be created, without any fault") &&
           bed_.clock().time_left();
}

bool Run::work_under_faults() {
    bed_.tell("phase", "clients begin, and faults");
    CalmWatch calm(bed_);
    if (CalmWatch::applies(bed_)) bed_.disturbances().before_next([&calm] { calm.judge(); });
    faults_.start(client_machines());
    begun_ns_ = bed_.now().ns;
    crew_.start(options_.written);
    const sim::SimTime end = bed_.now() + Duration::milliseconds(plan_.stop_ms > 0 ? plan_.stop_ms : plan_.chaos_ms);
    sim::SimTime turn = sim::SimTime::never();
    for (const auto& workload : workloads_) {
        workload->start(end - bed_.now());
        turn = std::min(turn, workload->ask_for_turn());
    }
    for (const auto& workload : workloads_) workload->work(end, turn);
    for (const auto& workload : workloads_) workload->work(end, sim::SimTime::never());
    supervisor_.wait(end - bed_.now());
    check_scrub_is_silent(bed_, faults_);
    bed_.disturbances().end_calm();
    return bed_.clock().time_left();
}

// Returns the machines of all honest clients.
std::vector<sim::Machine*> Run::client_machines() {
    std::vector<sim::Machine*> machines;
    for (const auto& client : crew_.all()) machines.push_back(&bed_.host().machine(client->number()));
    for (const auto& workload : workloads_) std::ranges::copy(workload->machines(), std::back_inserter(machines));
    return machines;
}

// Heals the core. The machines of clients heal as well, and clients ask nothing new.
void Run::heal() {
    crew_.stop();
    for (const auto& workload : workloads_) workload->stop();
    reach(Stage::stopped);
    if (plan_.bare_quorum != 0 && check_bare_quorum(bed_, faults_, supervisor_) && plan_.probes != 0) {
        ++bed_.tallies()["bare_quorums.probed"];
        settling_.await_answers();
        settling_.probe();
    }
    std::vector<sim::Machine*> machines = choose_core(bed_, faults_);
    supervisor_.keep_up(machines);
    std::string names;
    for (const sim::Machine* machine : machines) names += " " + machine->name();
    bed_.tell("phase", "the core heals:" + names);
    for (sim::Machine* machine : client_machines()) machines.push_back(machine);
    faults_.heal(machines);
}

void Run::reach(Stage stage) {
    for (const auto& workload : workloads_) workload->check(stage);
}

bool Run::settle() {
    heal();
    settling_.leaders().await_leaders();
    reach(Stage::led);
    settling_.await_answers();
    reach(Stage::answered);
    if (plan_.probes != 0) settling_.probe();
    reach(Stage::probed);
    reach(Stage::serving);
    settling_.await_transfers();
    reach(Stage::transferred);
    settling_.await_repairs();
    settling_.drain(plan_.queues);
    settling_.await_partitions();
    reach(Stage::drained);
    if (!bed_.clock().time_left()) return false;
    settling_.leaders().check_stability();
    reach(Stage::stable);
    settling_.converge();
    if (plan_.barrier != 0) settling_.pass_barrier();
    check_scrub_is_silent(bed_, faults_);
    return bed_.clock().time_left();
}

// Performs the drill of the plan, and drains what was sent in it. Skipped after a violation, since calls of the first
// drain may still be open then.
bool Run::drill() {
    if (plan_.drill == 0 || !bed_.verdict().good()) return true;
    RunDrill drill(script_, settling_);
    bed_.history().drained = false;
    if (!drill.perform()) return false;
    ++drill_.begun;
    drill_.judged += drill.judged() ? 1 : 0;
    settling_.drain(plan_.queues + DrillGround::queues);
    if (!bed_.clock().time_left()) return false;
    settling_.converge();
    drill.judge();
    return bed_.clock().time_left();
}

// These come after the history is checked, since they leave the cluster damaged or stopped.
void Run::scrub_and_restore() {
    drill_.judged += RunDrill(script_, settling_).perform_after_history() ? 1 : 0;
    if (drill_.judged > 0) bed_.tell("drill", "has been checked");
    Administrator administrator(bed_, supervisor_, crew_);
    check_scrub_repairs(bed_, faults_, supervisor_, administrator);
    reach(Stage::finished);
}

// --- the result ---------------------------------------------------------------------------------------

RunResult Run::result() {
    RunResult result;
    result.seed = plan_.seed;
    result.was_stopped = !bed_.clock().time_left();
    result.switches = switches_of(plan_);
    result.tallies = bed_.tallies();
    result.tallies.merge(std::map(bed_.auditor().journal().tallies));
    tally_sqs_calls(bed_.history(), result.tallies);
    result.violations = bed_.verdict().violations();
    result.violation_count = bed_.verdict().count();
    count_events(result);
    count_checks(result);
    result.coverage = faults_.coverage();
    result.aims_met = faults_.aims_met();
    const auto drill = static_cast<size_t>(plan_.drill) % drill_count;
    result.drills[drill] = drill_.begun;
    result.drills_judged[drill] = drill_.judged;
    for (const auto& workload : workloads_) workload->count(result);
    result.most_memory = watch_.most_memory();
    result.longest_turn = watch_.longest_turn();
    return result;
}

void Run::count_events(RunResult& result) {
    std::array<uint64_t, protocol_count> by_protocol{};
    for (const Operation& op : bed_.history().operations) ++by_protocol[static_cast<size_t>(op.protocol)];
    for (size_t i = 0; i < protocol_count; ++i) {
        result.tallies["operations." + std::string(protocol_name(static_cast<Protocol>(i)))] = by_protocol[i];
    }
    for (const Operation& op : bed_.history().operations) {
        const OpOutcome outcome = op.returned() ? op.outcome : OpOutcome::info;
        ++result.operations[static_cast<size_t>(op.kind)][static_cast<size_t>(outcome)];
    }
    sim::World& world = bed_.world();
    for (size_t i = 0; i < sim::fault_kind_count; ++i) {
        result.faults[i] = world.counters().count(static_cast<sim::FaultKind>(i));
    }
    for (size_t i = 0; i < result.fault_points.size(); ++i) {
        result.fault_points[i] = world.fault_points().fired(static_cast<FaultPoint>(i));
    }
    result.events = world.scheduler().executed();
    result.simulated_ns = world.now().ns;
    result.begun_ns = begun_ns_;
}

void Run::count_checks(RunResult& result) {
    const ReplicaAuditor& auditor = bed_.auditor();
    RollingHash hash;
    hash.add(bed_.world().hash());
    for (uint32_t g = 0; g <= bed_.cluster().last_group().value; ++g) {
        result.elections += auditor.term_count(GroupId(g));
        hash.add(auditor.rolling_hash(GroupId(g)));
        if (const GroupJudge* judge = auditor.judge(GroupId(g))) result.commands_judged += judge->commands();
    }
    result.trace_hash = hash.value();
    result.deep_checks = auditor.deep_checks();
    result.promises_checked = auditor.promises_checked();
}

}  // namespace quern::harness
