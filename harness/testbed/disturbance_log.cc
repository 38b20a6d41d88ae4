#include "harness/testbed/disturbance_log.h"

#include <algorithm>
#include <cstdlib>

#include "sim/faults/plan_generate.h"
#include "system/replica/peers/cluster_clock.h"

namespace quern::harness {

namespace {

bool has_all_its_data(sim::Cluster& cluster, const sim::Machine& machine) {
    const replica::ReplicaHost* host = cluster.host_on(machine);
    return host != nullptr &&
           std::ranges::all_of(host->groups(),
                               [](const auto& group) {
                                   return group.second->started() && !group.second->log_damaged() &&
                                          !group.second->lacks_bodies();
                               }) &&
           std::ranges::all_of(machine.disk().platter().files(),
                               [](const auto& file) { return file.second->damage_count() == 0; });
}

}  // namespace

bool sets_clock_wrong(const sim::Fault& fault) {
    if (fault.kind == sim::FaultKind::clock_drift) {
        return std::abs(fault.parameter("ppb", 0)) > replica::ClusterClock::Options{}.drift_ppm * 1'000;
    }
    return fault.kind == sim::FaultKind::clock_jump || fault.kind == sim::FaultKind::clock_freeze;
}

DisturbanceLog::DisturbanceLog(TestBed& bed) : bed_(bed) {
    for (sim::Machine* machine : bed.cluster().machines()) {
        machine->set_death_hook([this](const sim::Machine& dead) { node_died(dead); });
    }
    bed.world().fault_points().watch([this](FaultPoint point, uint64_t) { point_fired(point); });
    // That a fault has silenced a connection shows only at its next use, which may be much later.
    bed.world().fabric().watch_dead_streams([this](sim::HostIndex, bool silently) {
        if (silently) add_instant("network");
    });
    bed.auditor().watch_catalogue([this](const metadata::Catalogue& catalogue) {
        if (placement_.see(catalogue, now_ns())) add_instant("partitioning");
        const std::string_view moves = placement_.what_moves();
        if (!moves.empty() && !moving_) moving_ = open(moves);
        if (moves.empty() && moving_) close(*std::exchange(moving_, std::nullopt));
    });
}

DisturbanceLog::~DisturbanceLog() {
    for (sim::Machine* machine : bed_.cluster().machines()) machine->set_death_hook({});
    bed_.world().fault_points().watch({});
    bed_.world().fabric().watch_dead_streams({});
}

void DisturbanceLog::end_calm() {
    if (last_look_) std::exchange(last_look_, {})();
}

size_t DisturbanceLog::open(std::string_view reason, Excuse excuses, Duration delay) {
    end_calm();
    is_disturbed_ = true;
    windows_.push_back({reason, excuses, {now_ns() + delay.ns, never_ns}});
    return windows_.size() - 1;
}

// Frequent events share a window.
void DisturbanceLog::add_instant(std::string_view reason) {
    const auto [last, is_first] = last_instant_.try_emplace(reason);
    if (is_first || windows_[last->second].when.until_ns + Duration::seconds(1).ns < now_ns())
        last->second = open(reason);
    close(last->second);
}

void DisturbanceLog::fault_strikes(const sim::Fault& fault, const sim::Machine* machine) {
    using enum sim::FaultKind;
    end_calm();
    look_for_repairs();
    if (machine != nullptr && sim::rots(fault)) note_damage(*machine, true);
    if (machine != nullptr) return;
    if (sim::destroys_durable_data(fault.kind)) {
        for (const std::string& name : fault.a) {
            if (const sim::Machine* each = bed_.world().find(name))
                note_damage(*each, fault.kind == bit_rot || fault.kind == latent_error);
        }
        return;
    }
    // The time in which a node is down is noted whatever its cause.
    if (fault.kind == kill || fault.kind == power_loss || fault.kind == disks_swapped) return;
    if (fault.kind == clock_drift && !sets_clock_wrong(fault)) return;
    if (fault.kind == reset || fault.kind == half_open) return add_instant("network");
    const char* reason = fault.kind >= bit_rot && fault.kind < disks_swapped ? "disk" : "network";
    if (sets_clock_wrong(fault)) reason = "clock";
    if (fault.kind == pause) reason = "pause";
    Excuse more = fault.kind == corrupt_bytes ? Excuse::protocol : Excuse::none;
    if (fault.kind == disk_full) more = Excuse::storage;
    const size_t window = open(reason, Excuse::service | more);
    windows_[window].when.until_ns = now_ns() + fault.lasts.ns;
    // The bytes that a clog holds arrive at its planned end, whatever heals.
    if (fault.kind != clog) healable_.emplace_back(window, fault);
}

void DisturbanceLog::heal(const std::vector<sim::Machine*>& machines) {
    const auto heals = [&](const std::string& name) {
        const sim::Machine* machine = bed_.world().find(name);
        return machine == nullptr || std::ranges::count(machines, machine) > 0;
    };
    std::erase_if(healable_, [&](const auto& entry) {
        int64_t& until_ns = windows_[entry.first].when.until_ns;
        const sim::Fault& fault = entry.second;
        if (until_ns < now_ns()) return true;
        const bool ends = fault.kind == sim::FaultKind::group_cut ||
                          (std::ranges::all_of(fault.a, heals) && std::ranges::all_of(fault.b, heals));
        until_ns = ends ? now_ns() : never_ns;
        return ends;
    });
    look_for_repairs();
}

void DisturbanceLog::node_died(const sim::Machine& machine) {
    std::erase_if(activities_, [&](const auto& entry) {
        if (std::get<0>(entry.first) == machine.index()) close(entry.second);
        return std::get<0>(entry.first) == machine.index();
    });
    // The others get used to a missing storage node. Clients go on trying a missing balancer.
    const bool only_stores = bed_.plan().balancers > 0 && machine.name().starts_with('s');
    if (!down_.contains(machine.index()))
        down_[machine.index()] = open("node_down", only_stores ? Excuse::service | Excuse::absence : Excuse::service);
}

void DisturbanceLog::node_started(const sim::Machine& machine) {
    if (const auto down = down_.extract(machine.index())) {
        close(down.mapped());
        add_instant("node_down");
    }
}

// The other fault points cost a round trip or a write at most.
void DisturbanceLog::point_fired(FaultPoint point) {
    using enum FaultPoint;
    end_calm();
    constexpr std::array delaying{frame_dropped, transfer_needless, answer_lost, cache_stale, request_refused};
    if (std::ranges::count(delaying, point) > 0) add_instant("fault_point");
    if (point == answer_held_back) add_instant("late_response");
}

DisturbanceLog::Damage* DisturbanceLog::damage_of(const sim::Machine& machine) {
    const auto found = std::ranges::find_if(
        damage_, [&](const Damage& one) { return one.machine == &machine && one.when.until_ns == never_ns; });
    return found == damage_.end() ? nullptr : &*found;
}

void DisturbanceLog::note_damage(const sim::Machine& machine, bool visible) {
    if (!machine.name().starts_with('s')) return;
    if (damage_of(machine) == nullptr) damage_.push_back({&machine, {now_ns(), never_ns}});
    damage_of(machine)->visible &= visible;
}

void DisturbanceLog::look_for_repairs() {
    for (auto& [machine, when, visible] : damage_) {
        if (visible && when.from_ns < now_ns() && when.until_ns == never_ns &&
            has_all_its_data(bed_.cluster(), *machine))
            when.until_ns = now_ns();
    }
}

// These count only if they have a cause: another disturbance, a damaged disk, or a planner that spreads the leaders.
void DisturbanceLog::activity(const sim::Machine& machine, GroupId group, replica::Activity activity, bool on) {
    using enum replica::Activity;
    const bool repairs = activity == repairing || activity == sending_snapshot;
    if (!repairs && activity != transferring) return;
    const std::tuple key(machine.index(), group, activity);
    if (const auto begun = activities_.extract(key)) close(begun.mapped());
    const bool planned = !repairs && bed_.cluster().shape().balance == metadata::Balance::on;
    if (on && (is_disturbed_ || planned || damage_of(machine) != nullptr))
        activities_[key] = open(repairs ? "repair" : "leader_change");
}

bool DisturbanceLog::awaits_barrier() const {
    return is_disturbed_ && std::ranges::all_of(windows_, [this](const Disturbance& one) {
               return one.when.until_ns <= now_ns() || includes(one.excuses, Excuse::absence);
           });
}

void DisturbanceLog::pass_barrier(sim::SimTime since) {
    for (auto& [machine, window] : down_) {
        if (windows_[window].when.from_ns >= since.ns) continue;
        windows_[window].when.until_ns = since.ns;
        window = open("node_down", Excuse::absence);
    }
    barrier_ = {since.ns, now_ns()};
    is_disturbed_ = false;
    last_instant_.clear();
}

Disturbances DisturbanceLog::until_barrier() const {
    Disturbances all = until_recovery();
    for (const Disturbance& one : windows_) {
        if (includes(one.excuses, Excuse::service))
            all.add({"aftermath", Excuse::aftermath, {one.when.from_ns, barrier_behind(one.when)}});
    }
    return all;
}

Disturbances DisturbanceLog::until_recovery() const {
    const int64_t recovery_ms = 1'250 + std::max<int64_t>(1'000, 2 * bed_.plan().election_ms);
    Disturbances all;
    for (Disturbance one : windows_) {
        // Peers learn from pings how full a disk is.
        const int64_t more_ms = recovery_ms + (includes(one.excuses, Excuse::storage) ? bed_.plan().ping_ms : 0);
        one.when.until_ns =
            std::min(barrier_behind(one.when), extended(one.when, Duration::milliseconds(more_ms)).until_ns);
        all.add(std::move(one));
    }
    for (const Damage& one : damage_) {
        const std::vector<GroupId> groups = placement_.groups_on(one.machine->name(), one.when);
        if (!groups.empty()) all.add({"damage", Excuse::damage, one.when, groups});
    }
    placement_.place_queues(all);
    return all;
}

}  // namespace quern::harness
