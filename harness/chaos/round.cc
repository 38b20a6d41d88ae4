#include "harness/chaos/round.h"

#include <algorithm>
#include <filesystem>

#include <fmt/format.h>

#include "harness/chaos/data_folder.h"
#include "harness/chaos/node_pages.h"
#include "harness/chaos/power_disk.h"
#include "harness/chaos/relay_hosts.h"
#include "harness/history/history_json.h"

namespace quern::harness::chaos {

namespace {

constexpr Duration come_up_within = Duration::seconds(60);
constexpr Duration answer_grace = Duration::seconds(10);
constexpr Duration queue_wait_max = Duration::seconds(20);
constexpr Duration changed_within = Duration::seconds(60);  // after the last fault
constexpr Duration stop_within = Duration::seconds(15);
constexpr Duration pause_between = Duration::milliseconds(200);

bool has_kind(const sim::FaultPlan& plan, sim::FaultKind kind) {
    return std::any_of(plan.faults.begin(), plan.faults.end(),
                       [&](const sim::Fault& fault) { return fault.kind == kind; });
}

bool suffers(const sim::FaultPlan& plan, sim::FaultKind kind, uint32_t node) {
    const std::string name = host_name(node);
    return std::any_of(plan.faults.begin(), plan.faults.end(), [&](const sim::Fault& fault) {
        return fault.kind == kind && std::find(fault.a.begin(), fault.a.end(), name) != fault.a.end();
    });
}

}  // namespace

uint64_t RoundResult::operation_count() const {
    return outcome_count(OpOutcome::ok) + outcome_count(OpOutcome::fail) + outcome_count(OpOutcome::info);
}

uint64_t RoundResult::outcome_count(OpOutcome outcome) const {
    uint64_t count = 0;
    for (const auto& of_kind : operations) count += of_kind[static_cast<size_t>(outcome)];
    return count;
}

Round::Round(os::OsEnv& os, const RoundOptions& options)
    : options_(options),
      plan_(options.plan),
      files_{options.folder},
      workload_host_(os, options.folder + "/story"),
      recorder_(workload_host_) {}

Round::~Round() {
    drain_.reset();
    members_.reset();
    crew_.reset();
    faults_.reset();
    nodes_.reset();
}

RoundResult Round::execute() {
    if (set_up() && come_up() && prepare()) {
        chaos();
        settle();
        drain();
    }
    judge();
    check_freed_disk();
    write_down();
    if (stop_nodes()) judge_stopped_logs();
    return result();
}

void Round::found(const char* invariant, std::string text) {
    if (workload_host_.interrupted()) return;
    workload_host_.tell("round", invariant, text);
    verdict_.add(invariant, std::move(text), workload_host_.now_ns());
}

void Round::problem(std::string text) {
    workload_host_.tell("round", "problem", text);
    problems_.push_back(std::move(text));
}

// --- phases -----------------------------------------------------------------------------------------

bool Round::set_up() {
    const auto nodes = static_cast<uint32_t>(plan_.storage_nodes);
    Result<std::unique_ptr<Hosts>> hosts = options_.namespaces
                                               ? NamespaceHosts::make(workload_host_.os(), nodes, options_.network)
                                               : RelayHosts::make(workload_host_.os(), nodes);
    if (!hosts) {
        problem("no hosts: " + hosts.error().detail);
        return false;
    }
    hosts_ = std::move(*hosts);
    Result<void> written = make_disks();
    if (written) written = write_cluster_files(files_, *hosts_, plan_);
    if (!written) {
        problem(written.error().detail);
        return false;
    }
    nodes_ =
        std::make_unique<NodeProcesses>(workload_host_, *hosts_, files_, nodes, options_.nodes,
                                        [this](uint32_t node, const std::string& how) { on_node_ended(node, how); });
    faults_ = std::make_unique<FaultPlayer>(workload_host_, *hosts_, *nodes_, disks_, files_, plan_.faults);
    nodes_->start_founders(founders_of(plan_));
    return true;
}

// Makes a small disk for a node that will suffer a full one, and a forgetful disk for one that will lose power.
Result<void> Round::make_disks() {
    for (uint32_t node = 1; node <= plan_.storage_nodes; ++node) {
        std::error_code error;
        std::filesystem::create_directories(files_.disk_folder(node), error);
        if (error) return fail(ErrorCode::io_failed, files_.disk_folder(node) + ": " + error.message());
        const bool full = suffers(plan_.faults, sim::FaultKind::disk_full, node);
        if (!full && !suffers(plan_.faults, sim::FaultKind::power_loss, node)) continue;
        const std::string place = files_.disk_folder(node);
        auto disk = full ? SmallDisk::make(place, options_.small_disk)
                         : PowerDisk::make(workload_host_.os(), options_.disk_program, place);
        if (!disk) return fail(disk.error());
        disks_.put(node, std::move(*disk));
    }
    return {};
}

bool Round::come_up() {
    workload_host_.tell("round", "phase", "the nodes come up");
    ClientCrew::Options options{{}, admin_key_id, admin_secret, pause_between};
    for (uint32_t node = 1; node <= nodes_->count(); ++node) {
        options.endpoints.push_back(hosts_->client_endpoint_for_all(node));
    }
    crew_ = std::make_unique<ClientCrew>(workload_host_, plan_, recorder_, std::move(options));
    const bool up = crew_->create_queues();
    if (!up) found("L1", "the cluster did not come up, without any fault");
    return up;
}

// Makes the second user, whose permissions come and go, and all other clients.
bool Round::prepare() {
    const bool good = crew_->create_worker();
    if (!good) found("L2", "a user could not be created, without any fault");
    crew_->add_others();
    if (!good || options_.changes.empty()) return good;
    members_ = std::make_unique<MemberChanger>(workload_host_, *hosts_, *nodes_, files_, crew_->first().library(),
                                               founders_of(plan_));
    // A founder that loses its disk before the others have heard it would keep its id.
    const Result<void> rests = members_->await_rest(workload_host_.now_ns() + come_up_within.ns);
    if (!rests) found("L1", "without any fault " + rests.error().detail);
    return rests.has_value();
}

void Round::chaos() {
    workload_host_.tell("round", "phase", "clients begin, and faults");
    written_ = [this](const PlannedOperation& operation) { plan_.operations.push_back(operation); };
    faults_->start();
    crew_->start(written_);
    if (members_ != nullptr) {
        change_members(workload_host_.now_ns());
    } else {
        workload_host_.run_for(Duration::milliseconds(plan_.chaos_ms));
    }
    crew_->stop();
}

// A change that has to wait holds up those behind it. Clients work until the groups have followed the last one.
void Round::change_members(int64_t began_ns) {
    const int64_t end_ns = began_ns + Duration::milliseconds(plan_.chaos_ms).ns;
    const auto limit_ns = [&] { return std::max(end_ns, workload_host_.now_ns()) + changed_within.ns; };
    Result<void> done;
    for (const MemberChange& change : options_.changes) {
        members_->pass_time(began_ns + Duration::milliseconds(change.at_ms).ns);
        if (workload_host_.interrupted()) return;
        done = members_->begin(change, limit_ns());
        if (!done) break;
        workload_host_.tell("fault", "begins", change.to_string());
        ++changes_begun_;
    }
    members_->pass_time(end_ns);
    if (done) done = members_->await_rest(limit_ns());
    if (done) return;
    if (done.error().code == ErrorCode::io_failed) return problem(done.error().detail);
    found("L29", "long after the last fault " + done.error().detail);
}

void Round::settle() {
    workload_host_.tell("round", "phase", "everything heals");
    faults_->heal();
    // A receive waits as long as its queue says, and may be asked to try again for all that time.
    const Duration answers = Duration::milliseconds(plan_.request_timeout_ms) + queue_wait_max + answer_grace;
    if (!workload_host_.run_until([this] { return recorder_.open_count() == 0; }, answers)) {
        found("L2", fmt::format("{} calls were never answered", recorder_.open_count()));
    }
}

void Round::drain() {
    workload_host_.tell("round", "phase", "the queues are drained");
    drain_ = std::make_unique<Drain>(workload_host_, crew_->first(), plan_.queues);
    drain_->start();
    const Duration patience = Duration::milliseconds(plan_.settle_ms);
    uint64_t progress = 0;
    do {
        progress = drain_->progress();
        workload_host_.run_until([&] { return drain_->done() || drain_->progress() != progress; }, patience);
    } while (!drain_->done() && drain_->progress() != progress && !workload_host_.interrupted());
    if (!drain_->done()) workload_host_.tell("round", "phase", "they are not empty: " + drain_->state());
    recorder_.history().drained = drain_->done();
}

// --- verdict ----------------------------------------------------------------------------------------

CheckOptions Round::check_options() const {
    CheckOptions options;
    options.revocation_ms = 30'000;
    options.drain_ms = plan_.settle_ms;
    options.deletions_told = true;
    const bool right = plan_.storage_nodes >= 3 && clocks_have_a_majority(plan_.faults);
    if (right || !has_kind(plan_.faults, sim::FaultKind::clock_jump)) {
        options.started_wall_ms = workload_host_.started_wall_ms();
    }
    return options;
}

void Round::judge() {
    recorder_.history().ended_ns = workload_host_.now_ns();
    if (workload_host_.interrupted()) return;
    check_history(recorder_.history(), check_options(), verdict_);
    if (faults_ == nullptr) return;
    for (const std::string& failure : faults_->failures()) problem(failure);
}

void Round::write_down() {
    const auto keep = [this](const char* name, const std::string& text) {
        if (!write_file(files_.folder + "/" + name, text)) problem(std::string("cannot write ") + name);
    };
    keep("history.jsonl", to_json_lines({recorder_.history(), check_options()}));
    RunPlan asked = plan_;
    plan_.operations.clear();
    keep("round.plan", plan_.to_string());
    asked.scripted = 1;
    keep("asked.plan", asked.to_string());
    if (verdict_.good() || nodes_ == nullptr) return;
    for (uint32_t node = 1; node <= nodes_->count(); ++node) {
        keep(("node" + std::to_string(node) + ".metrics").c_str(),
             fetch_page(workload_host_, hosts_->admin_endpoint(node), "/metrics"));
    }
}

// L9: checks that a disk that was full takes messages again. These calls are not in the history, which has been
// judged.
void Round::check_freed_disk() {
    if (!recorder_.history().drained || !has_kind(plan_.faults, sim::FaultKind::disk_full)) return;
    std::string last = "no answer";
    bool done = false;
    const auto ask = [&](wire::Operation operation) {
        wire::Request request;
        request.queue_name = "freed";
        request.operation = std::move(operation);
        bool ok = false;
        crew_->first().library().call(std::move(request), [&](Result<wire::Response> response) {
            const Error error = response ? response->error : response.error();
            ok = error.code == ErrorCode::ok;
            last = error.to_string();
            done = true;
        });
        done = false;
        workload_host_.run_until([&] { return done; }, come_up_within);
        return ok;
    };
    const int64_t limit = workload_host_.now_ns() + come_up_within.ns;
    bool taken = false;
    while (!taken && workload_host_.now_ns() < limit && !workload_host_.interrupted()) {
        queue::SendEntry entry;
        taken = ask(wire::CreateQueueRequest{{}, {}}) && ask(wire::SendRequest{{entry}});
        if (!taken) workload_host_.run_for(pause_between);
    }
    if (!taken) found("L9", "nothing can be sent though the disk was freed: " + last);
}

bool Round::stop_nodes() {
    if (nodes_ == nullptr) return false;
    drain_.reset();
    members_.reset();
    crew_.reset();
    nodes_->stop_all();
    const bool ended = workload_host_.run_until([this] { return nodes_->all_ended(); }, stop_within);
    if (!ended) found("R10", "a node did not stop when it was told to");
    return ended;
}

// Judges the logs of the stopped nodes, whose disks are still mounted.
void Round::judge_stopped_logs() {
    if (workload_host_.interrupted()) return;
    StoppedLogs logs;
    StoppedSnapshots snapshots;
    for (uint32_t node = 1; node <= plan_.storage_nodes; ++node) {
        Result<StoppedLog> log = read_stopped_log(files_.data_folder(node));
        if (!log) return problem(log.error().detail);
        snapshots[NodeId(node)] = read_stopped_snapshots(files_.data_folder(node));
        logs.emplace(NodeId(node), std::move(*log));
    }
    const LogJudgeOptions options{static_cast<uint32_t>(plan_.data_groups), static_cast<uint32_t>(plan_.replication)};
    log_findings_ = judge_logs(logs, options, recorder_.history(), verdict_);
    log_findings_.snapshots = judge_snapshots(logs, snapshots, recorder_.history().ended_ns, verdict_);
    if (!write_file(files_.folder + "/logs", logs_text(logs))) problem("cannot write logs");
}

// Reports a node that ended by itself. If its disk is good it has no reason to stop or to refuse to start.
void Round::on_node_ended(uint32_t node, const std::string& how) {
    if (suffers(plan_.faults, sim::FaultKind::disk_full, node)) return;
    found("R10", fmt::format("{} {} though its disk is good; its last words:\n{}", host_name(node), how,
                             last_lines(files_.log_file(node), 3)));
}

RoundResult Round::result() const {
    RoundResult result;
    result.seed = plan_.seed;
    result.violations = verdict_.violations();
    result.violation_count = verdict_.count();
    for (const Operation& op : recorder_.history().operations) {
        const OpOutcome outcome = op.returned() ? op.outcome : OpOutcome::info;
        ++result.operations[static_cast<size_t>(op.kind)][static_cast<size_t>(outcome)];
    }
    if (faults_ != nullptr) result.faults = faults_->struck();
    for (size_t i = 0; i < changes_begun_; ++i) ++result.faults[static_cast<size_t>(options_.changes[i].kind)];
    result.logs = log_findings_;
    result.problems = problems_;
    result.took_ms = workload_host_.now_ns() / 1'000'000;
    result.interrupted = workload_host_.interrupted();
    return result;
}

}  // namespace quern::harness::chaos
