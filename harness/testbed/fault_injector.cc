#include "harness/testbed/fault_injector.h"

#include <algorithm>
#include <optional>

#include <fmt/format.h>

#include "harness/plan/concerns.h"
#include "harness/testbed/disk_audit.h"
#include "harness/testbed/disturbance_log.h"
#include "harness/testbed/resting_log.h"
#include "sim/faults/plan_generate.h"

namespace quern::harness {

namespace {

ProtocolState state_of(replica::Activity activity) {
    switch (activity) {
        case replica::Activity::electing: return ProtocolState::election;
        case replica::Activity::transferring: return ProtocolState::leadership_transfer;
        case replica::Activity::writing_snapshot: return ProtocolState::snapshot_writing;
        case replica::Activity::sending_snapshot: return ProtocolState::snapshot_sending;
        case replica::Activity::installing_snapshot: return ProtocolState::snapshot_installing;
        case replica::Activity::truncating: return ProtocolState::log_truncation;
        case replica::Activity::repairing: return ProtocolState::repair;
        case replica::Activity::polls_parked: return ProtocolState::long_poll;
        case replica::Activity::catching_up: return ProtocolState::catching_up;
        case replica::Activity::joint: return ProtocolState::joint;
        case replica::Activity::erasing: return ProtocolState::erasing;
        case replica::Activity::queue_closed: return ProtocolState::queue_closed;
    }
    QUERN_UNREACHABLE();
}

std::optional<ProtocolState> state_of(OpKind kind) {
    switch (kind) {
        case OpKind::purge: return ProtocolState::purge;
        case OpKind::create_queue: return ProtocolState::queue_creation;
        case OpKind::delete_queue: return ProtocolState::queue_deletion;
        case OpKind::set_attributes: return ProtocolState::attributes_change;
        case OpKind::grant:
        case OpKind::revoke: return ProtocolState::grant_change;
        default: return std::nullopt;
    }
}

void activate_fault_points(const RunPlan& plan, sim::FaultPointBoard& points) {
    if (plan.fault_points != 0) points.activate();
    if (plan.fault_points == 2) {
        points.set(FaultPoint::answer_lost, 200'000);
        points.set(FaultPoint::request_refused, 300'000);
    }
    points.set(FaultPoint::answer_held_back, static_cast<uint32_t>(plan.late_answers) * 10'000);
}

void start_fault_points(TestBed& bed, const bool& healed) {
    const auto activate = [&bed, &healed] {
        if (!healed) activate_fault_points(bed.plan(), bed.world().fault_points());
    };
    const Duration delay = Duration::milliseconds(bed.plan().fault_points_from_ms);
    if (delay == Duration::zero()) return activate();
    bed.world().scheduler().after(delay, sim::world_owner, sim::EventKind::user, 0, activate);
}

bool names(const std::vector<std::string>& machines, const std::string& machine) {
    return std::find(machines.begin(), machines.end(), machine) != machines.end();
}

}  // namespace

FaultInjector::FaultInjector(TestBed& bed, RunOptions& options) : bed_(bed), options_(options) {
    states_.on_begin([this](ProtocolState state, uint32_t machine) { state_begins(state, machine); });
    follow_nodes();
    follow_clients();
}

void FaultInjector::follow_nodes() {
    bed_.auditor().watch_activities([this](NodeId node, GroupId group, replica::Activity activity, bool on) {
        bed_.disturbances().activity(*bed_.cluster().machine_of(node), group, activity, on);
        const uint32_t machine = bed_.cluster().machine_of(node)->index();
        if (on) return states_.begins(state_of(activity), machine);
        states_.ends(state_of(activity), machine, bed_.now().ns);
    });
    bed_.cluster().on_boot([this, must_refuse = std::set<uint32_t>()](const sim::Machine& machine, bool over) mutable {
        if (must_refuse.erase(machine.index()) > 0 && over && !bed_.cluster().fails_to_start(machine))
            bed_.found("R11", machine.name() + " has started although the end of its log is lost");
        if (!over && has_lost_end_of_log(bed_.world().machine(machine.index()))) must_refuse.insert(machine.index());
        if (over && !bed_.cluster().fails_to_start(machine)) bed_.disturbances().node_started(machine);
        if (machine.name()[0] != 's') return;
        const replica::ReplicaHost* host =
            over && swaps_disk(machine.name()) ? bed_.cluster().host_on(machine) : nullptr;
        if (host != nullptr &&
            (bed_.cluster().machine_of(host->self()) != &machine || bed_.cluster().has_lost_disk(host->self()))) {
            bed_.found("R11", machine.name() + " runs on the disk of another founder");
        }
        if (over && run_ && is_sound(machine)) check_no_damage_found(bed_, machine);
        if (over) return states_.ends(ProtocolState::recovery, machine.index(), bed_.now().ns);
        const std::vector<sim::Machine*>& storage = bed_.cluster().storage_machines();
        lose_last_syncs(NodeId(static_cast<uint32_t>(std::ranges::find(storage, &machine) - storage.begin()) + 1));
        states_.died(machine.index());
        states_.begins(ProtocolState::recovery, machine.index());
    });
}

// Now and then a node that starts finds that its disk has not stored the last batches of its log, nor the watermark
// that would show this.
void FaultInjector::lose_last_syncs(NodeId node) {
    constexpr uint64_t batches_max = 12;
    const std::vector<sim::Machine*>& storage = bed_.cluster().storage_machines();
    sim::Machine& machine = *storage[node.value - 1];
    if (!disks_lie_ || !atlas_->permits_machine(machine.name())) return;
    const uint64_t random = draw(bed_.plan().seed, Concern::lost_syncs, machine.identity(), machine.life());
    if (static_cast<int64_t>(bounded(random, 100)) >= bed_.plan().lost_syncs) return;
    const std::optional<RestingLog> log = RestingLog::of(machine);
    if (!log) return;
    std::vector<NodeId> sound;
    for (uint32_t i = 0; i < storage.size(); ++i) {
        if (!atlas_->permits_machine(storage[i]->name())) sound.push_back(NodeId(i + 1));
    }
    LossLedger& ledger = bed_.auditor().losses();
    const uint64_t wanted = 1 + bounded(mix64(random), batches_max);
    uint64_t lost = 0;
    size_t entries = 0;
    // The first batch of a segment has a checkpoint, so the ledger never lets it go.
    for (auto batch = log->segment.batches.rbegin(); lost < wanted && ledger.may_lose(batch->head, sound); ++batch) {
        log->blank(batch->head.offset_bytes, batch->head.batch_bytes);
        ledger.note_lost(node, batch->head);
        entries += batch->head.records.size();
        ++lost;
    }
    if (lost == 0) return;
    const storage::Head& kept = log->segment.batches[log->segment.batches.size() - 1 - lost].head;
    lower_watermark(machine, {kept.sequence, kept.segment});
    note_damage(machine);
    bed_.disturbances().data_lost(machine);
    bed_.world().counters().struck(sim::FaultKind::lost_write, lost);
    bed_.tell("lie", fmt::format("{} has lost its last {} syncs, with {} entries", machine.name(), lost, entries));
}

void FaultInjector::follow_clients() {
    asked_ = [this](const Operation& op) {
        if (const auto state = state_of(op.kind)) states_.begins(*state, StateTracker::everywhere);
        if (options_.asked) options_.asked(op);
    };
    answered_ = [this](const Operation& op) {
        const auto state = state_of(op.kind);
        if (state) states_.ends(*state, StateTracker::everywhere, bed_.now().ns);
        if (options_.answered) options_.answered(op);
    };
    bed_.recorder().watch(&asked_, &answered_);
}

// Returns the machines of the group's voters. The leader is first, or else the highest term.
std::vector<std::string> FaultInjector::replicas_of(GroupId group) {
    std::map<NodeId, std::pair<bool, Term>> ranks;
    const std::vector<sim::Machine*>& storage = bed_.cluster().storage_machines();
    for (const sim::Machine* machine : storage) {
        const replica::ReplicaHost* host = bed_.cluster().host_on(*machine);
        if (host == nullptr || !host->groups().contains(group) || !host->groups().at(group)->started()) continue;
        const replica::GroupReplica& replica = *host->groups().at(group);
        for (const NodeId voter : replica.configuration().voters) ranks.try_emplace(voter);
        ranks[host->self()] = {replica.status().leader_ready, replica.status().term};
    }
    std::vector<NodeId> nodes;
    for (const auto& [node, rank] : ranks) nodes.push_back(node);
    std::stable_sort(nodes.begin(), nodes.end(), [&ranks](NodeId a, NodeId b) { return ranks[a] > ranks[b]; });
    std::vector<std::string> machines;
    for (const NodeId node : nodes) {
        const sim::Machine* machine = bed_.cluster().machine_of(node);
        if (machine != nullptr && !names(machines, machine->name())) machines.push_back(machine->name());
    }
    return machines;
}

void FaultInjector::start(const std::vector<sim::Machine*>& clients) {
    const RunPlan& plan = bed_.plan();
    sim::World& world = bed_.world();
    std::vector<std::string> storage;
    for (const sim::Machine* machine : bed_.cluster().storage_machines()) storage.push_back(machine->name());
    const auto faulty_max = static_cast<uint32_t>((plan.replication - 1) / 2);
    atlas_ = std::make_unique<sim::Atlas>(plan.seed, storage, faulty_max, sim::AtlasScope::machines);
    run_ = std::make_unique<sim::FaultRun>(world, *atlas_, plan.faults);
    run_->watch([this](const sim::Fault& fault, const sim::Machine* machine) { fault_strikes(fault, machine); });
    for (const sim::Machine* machine : clients) roles_.clients.push_back(machine->name());
    for (const sim::Machine* machine : bed_.cluster().machines()) roles_.cluster.push_back(machine->name());
    for (const Endpoint& endpoint : bed_.cluster().client_endpoints()) roles_.balancers.push_back(endpoint.host);
    run_->place_by([this](sim::Fault& fault) {
        roles_.replicas = replicas_of(GroupId(static_cast<uint32_t>(fault.parameter("group", 0))));
        place_roles(fault, roles_, bed_.plan().seed);
    });
    bed_.auditor().excuse_disks([this](NodeId node) { return damaged(*bed_.cluster().machine_of(node)); });
    aims_ = std::make_unique<AimRun>(world, *run_, plan.aims, bed_.cluster().machines(), storage.size());
    start_fault_points(bed_, healed_);
    disks_lie_ = true;
    run_->start();
}

void FaultInjector::heal(const std::vector<sim::Machine*>& machines) {
    bed_.world().fault_points().silence();
    disks_lie_ = false;
    bed_.disturbances().heal(machines);
    run_->heal_core(machines);
    healed_ = true;
}

void FaultInjector::heal_all() {
    std::vector<sim::Machine*> machines;
    for (uint32_t i = 0; i < bed_.world().machine_count(); ++i) machines.push_back(&bed_.world().machine(i));
    bed_.disturbances().heal(machines);
    run_->heal_all();
}

const std::vector<sim::Fault>& FaultInjector::faults() const {
    return run_ ? run_->plan().faults : bed_.plan().faults.faults;
}

// A crash with rot may name several machines, but only the disks of those that the atlas permits rot.
bool FaultInjector::damaged(const sim::Machine& machine) const {
    if (names(also_damaged_, machine.name())) return true;
    return atlas_->permits_machine(machine.name()) &&
           std::any_of(faults().begin(), faults().end(), [&](const sim::Fault& fault) {
               const bool destroys = sim::destroys_durable_data(fault.kind) || sim::rots(fault);
               return destroys && names(fault.a, machine.name());
           });
}

void FaultInjector::fail_sync(sim::Machine& machine) {
    excuse_stops(machine);
    machine.disk().fail_syncs(1, "wal");
}

bool FaultInjector::swaps_disk(const std::string& machine) const {
    return std::ranges::any_of(faults(), [&](const sim::Fault& fault) {
        return fault.kind == sim::FaultKind::disks_swapped && (names(fault.a, machine) || names(fault.b, machine));
    });
}

bool FaultInjector::disk_is_good(const std::string& machine) const {
    return !names(failing_, machine) && std::none_of(faults().begin(), faults().end(), [&](const sim::Fault& fault) {
        const bool here = names(fault.a, machine) || names(fault.b, machine);
        const bool harmless = fault.kind == sim::FaultKind::disk_full || fault.kind == sim::FaultKind::disk_slow;
        const bool of_disk =
            fault.kind >= sim::FaultKind::bit_rot && fault.kind < sim::FaultKind::disks_swapped && !harmless;
        return here && (of_disk || (sim::rots(fault) && atlas_->permits_machine(machine)));
    });
}

void FaultInjector::state_begins(ProtocolState state, uint32_t machine) {
    if (std::ranges::count(short_states, state) > 0) bed_.tell("state", std::string(protocol_state_name(state)));
    if (!aims_ || healed_) return;
    ++coverage_.began[static_cast<size_t>(state)];
    aims_->state_begins(state, machine, states_.met_by(UINT64_MAX, bed_.now().ns));
}

void FaultInjector::fault_strikes(const sim::Fault& fault, const sim::Machine* machine) {
    bed_.disturbances().fault_strikes(fault, machine);
    for (const sim::Machine* each : bed_.cluster().storage_machines()) {
        if (!each->running()) states_.died(each->index());
    }
    uint64_t machines = 0;
    auto add = [&machines](const sim::Machine* each) {
        if (each != nullptr && each->index() < StateTracker::machines_max) {
            machines |= uint64_t{1} << each->index();
        }
    };
    if (machine != nullptr) {
        add(machine);
    } else {
        for (const auto* side : {&fault.a, &fault.b}) {
            for (const std::string& name : *side) add(bed_.world().find(name));
        }
    }
    const StateSet met = states_.met_by(machines, bed_.now().ns);
    coverage_.struck(fault.kind, met);
    for (size_t i = 0; i < protocol_state_count && bed_.recorder().telling(); ++i) {
        const auto state = static_cast<ProtocolState>(i);
        if (met.contains(state) && state != ProtocolState::quiet)
            bed_.tell("hit", CoverageCell{fault.kind, state}.to_string());
    }
}

}  // namespace quern::harness
