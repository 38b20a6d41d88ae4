#include "harness/run/run.h"

#include "harness/backups/backup_run.h"
#include "harness/drills/run_drill.h"
#include "harness/model/group_judge.h"
#include "harness/plan/switches.h"
#include "harness/run/run_state.h"
#include "harness/scenarios/calm_watch.h"
#include "harness/scenarios/disk_filler.h"
#include "harness/scenarios/scripts.h"
#include "harness/settle/bare_quorum.h"
#include "harness/settle/core.h"
#include "harness/settle/scrub_check.h"
#include "harness/testbed/client_numbers.h"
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

Run::~Run() = default;

RunResult Run::execute() {
    bed_.clock().bound_events(event_bounds_of(plan_));
    const bool whole = come_up() && prepare() && work_under_faults() && (plan_.stop_ms > 0 || (settle() && drill()));
    if (whole) judge_history(bed_, faults_.faults());
    bed_.history().ended_ns = bed_.now().ns;
    if (whole && plan_.stop_ms == 0) scrub_and_restore();
    sim::Cluster* restored = backups_ ? backups_->new_cluster() : nullptr;
    if (options_.state) options_.state(describe_state(bed_.world(), restored != nullptr ? *restored : bed_.cluster()));
    CheckOptions outside = check_options(plan_, faults_.faults());
    outside.drain_ms = plan_.settle_ms;  // the run has judged this itself
    if (options_.history) options_.history(bed_.history(), outside);
    bed_.world().trace().keep(0);  // tearing the world down is no part of the story
    return result();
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
    Administrator administrator(bed_, supervisor_, crew_);
    if (plan_.library_clients > 0) library_ = std::make_unique<LibraryRun>(bed_, faults_, supervisor_);
    if (plan_.tours != 0) tours_ = std::make_unique<Tours>(bed_, faults_, supervisor_);
    if (plan_.hot_queue != 0) hot_ = std::make_unique<HotQueue>(bed_, faults_, supervisor_);
    if (plan_.subscriptions != 0) subscriber_ = std::make_unique<SubscriptionRun>(bed_, supervisor_);
    if (plan_.listings != 0 && plan_.attacks.empty() && !tours_ && !hot_) listing_ = std::make_unique<ListingRun>(bed_);
    good = good && (!library_ || library_->prepare(administrator)) && (!listing_ || listing_->prepare(administrator));
    if (plan_.founders > 0) members_ = std::make_unique<ClusterOperator>(bed_, faults_, supervisor_, crew_);
    if (plan_.queue_moves > 0) moves_ = std::make_unique<QueueOperator>(bed_, supervisor_, crew_);
    good = good && (!members_ || members_->prepare()) && (!hot_ || hot_->prepare(administrator));
    good = good && (!subscriber_ || subscriber_->prepare(administrator));
    run_scripts(ScriptPhase::before_faults, {bed_, supervisor_, crew_});
    if (plan_.backups != 0) backups_ = std::make_unique<BackupRun>(bed_, faults_, supervisor_);
    good = good && (!backups_ || backups_->prepare(administrator));
    if (!good && bed_.clock().time_left()) {
        bed_.found("L2", "queues and users could not be created, without any fault");
    }
    crew_.add_others();
    if (good && !plan_.attacks.empty()) {
        hostile_ = std::make_unique<HostileRun>(bed_, faults_, supervisor_, crew_);
        watch_.watch_memory();
        good = hostile_->prepare();
    }
    return good && bed_.clock().time_left();
}

bool Run::work_under_faults() {
    bed_.tell("phase", "clients begin, and faults");
    CalmWatch calm(bed_);
    if (CalmWatch::applies(bed_)) bed_.disturbances().before_next([&calm] { calm.judge(); });
    faults_.start(client_machines());
    begun_ns_ = bed_.now().ns;
    crew_.start(options_.written);
    if (library_) library_->start();
    if (listing_) listing_->start();
    if (hostile_) hostile_->begin();
    const sim::SimTime end = bed_.now() + Duration::milliseconds(plan_.stop_ms > 0 ? plan_.stop_ms : plan_.chaos_ms);
    if (members_) members_->start(end - bed_.now());
    if (moves_) moves_->start(end - bed_.now());
    if (hot_) hot_->start(end - bed_.now());
    if (subscriber_) subscriber_->start();
    if (plan_.partitions != 0) partitions_.start(end - bed_.now());
    if (backups_) {
        // Both block while they let the world run, so they take turns.
        const sim::SimTime start = backups_->draw_start();
        if (tours_) tours_->go_until(end, start);
        backups_->work(start, end);
    }
    if (tours_) tours_->go_until(end);
    supervisor_.wait(end - bed_.now());
    check_scrub_is_silent(bed_, faults_);
    bed_.disturbances().end_calm();
    return bed_.clock().time_left();
}

// Returns the machines of all honest clients.
std::vector<sim::Machine*> Run::client_machines() {
    std::vector<sim::Machine*> machines;
    for (const auto& client : crew_.all()) machines.push_back(&bed_.host().machine(client->number()));
    for (uint32_t i = 0; i < plan_.library_clients; ++i) {
        machines.push_back(&bed_.host().machine(LibraryRun::first_client + i));
    }
    for (uint32_t i = 0; hot_ && i < HotQueue::clients; ++i) {
        machines.push_back(&bed_.host().machine(HotQueue::first_client + i));
    }
    if (subscriber_) machines.push_back(&bed_.host().machine(client_numbers::subscriber));
    if (listing_) machines.push_back(&bed_.host().machine(ListingRun::client_number));
    if (tours_) machines.push_back(&bed_.host().machine(Tours::client_number));
    if (backups_) machines.push_back(&bed_.host().machine(client_numbers::backups));
    return machines;
}

// Heals the core. The machines of clients heal as well, and clients ask nothing new.
void Run::heal() {
    crew_.stop();
    if (library_) library_->finish();
    if (listing_) listing_->stop();
    if (hot_) hot_->rest();
    if (subscriber_) subscriber_->rest();
    if (hostile_) hostile_->rest();
    if (plan_.bare_quorum == 2 && members_) members_->begin_change();
    if (plan_.bare_quorum != 0) check_bare_quorum(bed_, faults_, supervisor_);
    std::vector<sim::Machine*> machines = choose_core(bed_, faults_);
    supervisor_.keep_up(machines);
    std::string names;
    for (const sim::Machine* machine : machines) names += " " + machine->name();
    bed_.tell("phase", "the core heals:" + names);
    for (sim::Machine* machine : client_machines()) machines.push_back(machine);
    faults_.heal(machines);
}

bool Run::settle() {
    heal();
    settling_.leaders().await_leaders();
    if (hostile_ && bed_.clock().time_left()) hostile_->evict();
    settling_.await_answers();
    Administrator administrator(bed_, supervisor_, crew_);
    if (subscriber_) subscriber_->settle(administrator);
    if (plan_.probes != 0) settling_.probe();
    if (backups_) backups_->settle(administrator);
    if (members_) members_->settle_beside_messages();
    if (hot_) hot_->settle(administrator);
    settling_.await_transfers();
    run_scripts(ScriptPhase::before_drain, {bed_, supervisor_, crew_});
    // The planner tries again and again to remove a closed partition that has messages, and each try is a move.
    if (moves_ && plan_.partitions == 0) moves_->settle();
    settling_.await_repairs();
    settling_.drain(plan_.queues);
    settling_.await_partitions();
    if (moves_ && plan_.partitions != 0) moves_->settle();
    if (!bed_.clock().time_left()) return false;
    settling_.leaders().check_stability();
    if (library_) library_->settle(administrator);
    run_scripts(ScriptPhase::after_clients, {bed_, supervisor_, crew_});
    if (tours_) tours_->clear_up(administrator);
    if (members_ && members_->waited_for_room()) members_->settle();
    if (plan_.fills_disk != 0) fill_and_purge_disks(bed_, supervisor_, crew_);
    settling_.converge();
    check_scrub_is_silent(bed_, faults_);
    return bed_.clock().time_left();
}

// Performs the drill of the plan, and drains what was sent in it. Skipped after a violation, since calls of the first
// drain may still be open then.
bool Run::drill() {
    if (plan_.drill == 0 || !bed_.verdict().good()) return true;
    RunDrill drill(bed_, faults_, supervisor_, crew_, settling_);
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
    drill_.judged += RunDrill(bed_, faults_, supervisor_, crew_, settling_).perform_after_history() ? 1 : 0;
    Administrator administrator(bed_, supervisor_, crew_);
    check_scrub_repairs(bed_, faults_, supervisor_, administrator);
    if (backups_ && bed_.verdict().good() && bed_.clock().time_left()) backups_->restore();
}

// --- the result ---------------------------------------------------------------------------------------

RunResult Run::result() {
    RunResult result;
    result.seed = plan_.seed;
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
    if (hostile_) hostile_->count(result);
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
