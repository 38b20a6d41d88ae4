#include "harness/testbed/disturbance_log.h"

#include <algorithm>
#include <set>

#include "sim/faults/plan_generate.h"

namespace quern::harness {

namespace {

constexpr std::string_view node_down = "node_down";
constexpr Duration login_step_timeout = Duration::seconds(5);  // a client's link::Link::Options::handshake_timeout

bool is_client_machine(const sim::Machine* machine) {
    const std::string& name = machine->name();
    return name.size() > 1 && name[0] == 'c' && name.find_first_not_of("0123456789", 1) == std::string::npos;
}

bool leads_catalogue(sim::Cluster& cluster, const sim::Machine& machine) {
    const replica::ReplicaHost* host = cluster.host_on(machine);
    if (host == nullptr) return false;
    const auto found = host->groups().find(metadata_group);
    return found != host->groups().end() && found->second->status().role == raft::Role::leader;
}

bool has_unanswered_logins(sim::Cluster& cluster, const sim::Machine& machine) {
    node::Node* node = cluster.node_on(machine);
    if (node == nullptr || node->balancer() == nullptr) return false;
    OpenWork work;
    node->balancer()->list_work(work);
    return work.amounts().contains("handshakes");
}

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

DisturbanceLog::DisturbanceLog(TestBed& bed) : bed_(bed), times_(bed.plan()) {
    for (sim::Machine* machine : bed.cluster().machines()) {
        machine->set_death_hook([this](const sim::Machine& dead) { node_died(dead); });
    }
    bed.world().fault_points().watch([this](FaultPoint point, uint64_t machine) { point_fired(point, machine); });
    bed.world().fabric().watch_dead_streams(
        [this](sim::HostIndex from, bool silently) { wrote_to_dead_stream(bed_.world().machine(from), silently); });
    bed.auditor().watch_catalogue([this](const metadata::Catalogue& catalogue) {
        if (!stopped_ && placement_.see(catalogue, now_ns())) end_calm();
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

// Every link or machine that the disturbance touches belongs to each of the sides. So the narrowest side says whom it
// affects: some clients, or the groups of some storage nodes. A balancer affects everybody.
size_t DisturbanceLog::add(const FaultEffect& effect, Interval when, const std::vector<Machines>& sides) {
    const auto only_stores = [this](const sim::Machine* machine) {
        return bed_.plan().balancers > 0 && machine->name().starts_with('s');
    };
    Window window{{effect.reason, effect.excuses, when}, effect.recovery};
    for (const Machines& side : sides) {
        if (std::ranges::all_of(side, is_client_machine)) {
            for (const sim::Machine* machine : side) {
                window.what.clients.push_back(static_cast<uint32_t>(std::stoul(machine->name().substr(1))));
            }
            window.nodes.clear();
            break;
        }
        const bool narrower = window.nodes.empty() || side.size() < window.nodes.size();
        if (narrower && std::ranges::all_of(side, only_stores)) window.nodes = side;
    }
    for (const sim::Machine* node : window.nodes) window.hits_catalogue |= leads_catalogue(bed_.cluster(), *node);
    windows_.push_back(std::move(window));
    return windows_.size() - 1;
}

// Frequent events share one window as long as their recovery times overlap.
void DisturbanceLog::add_instant(const FaultEffect& effect, const sim::Machine& machine) {
    const auto [last, first] = last_instant_.try_emplace({machine.index(), effect.recovery.ns});
    if (!first && windows_[last->second].what.when.until_ns + effect.recovery.ns >= now_ns())
        return close(last->second);
    last->second = add(effect, {now_ns(), now_ns()}, {{&machine}});
}

// --- scenarios ----------------------------------------------------------------------------------------

size_t DisturbanceLog::open(std::string_view reason, Excuse excuses, Duration delay) {
    end_calm();
    faults_began_ = true;
    return add({reason, excuses, times_.usual()}, {now_ns() + delay.ns, never_ns}, {});
}

void DisturbanceLog::close(size_t window) { windows_[window].what.when.until_ns = now_ns(); }

void DisturbanceLog::excuse_rest(std::string_view reason, Excuse excuses) {
    open(reason, excuses);
    stopped_ = true;
}

// --- faults -------------------------------------------------------------------------------------------

void DisturbanceLog::fault_strikes(const sim::Fault& fault, const sim::Machine* machine) {
    if (stopped_) return;
    end_calm();
    faults_began_ = true;
    look_for_repairs();
    if (machine != nullptr) {
        if (sim::rots(fault)) note_damage(*machine, true);
        const auto down = down_.find(machine->index());
        if (down != down_.end()) windows_[down->second].recovery = times_.after_loss();  // now its power goes, too
        return;
    }
    std::vector<Machines> sides(sim::strikes_links(fault.kind) ? 2 : 1);
    for (size_t i = 0; i < sides.size(); ++i) {
        for (const std::string& name : i == 0 ? fault.a : fault.b) {
            if (const sim::Machine* named = bed_.world().find(name)) sides[i].push_back(named);
        }
        if (sides[i].empty()) return;
    }
    if (sim::destroys_durable_data(fault.kind)) {
        const bool visible = fault.kind == sim::FaultKind::bit_rot || fault.kind == sim::FaultKind::latent_error;
        for (const sim::Machine* each : sides[0]) note_damage(*each, visible);
    }
    const std::optional<FaultEffect> effect = times_.of(fault);
    if (!effect) return;
    const bool instant = fault.kind == sim::FaultKind::reset || fault.kind == sim::FaultKind::half_open;
    if (fault.kind == sim::FaultKind::group_cut) sides.clear();
    const size_t window = add(*effect, {now_ns(), now_ns() + (instant ? 0 : fault.lasts.ns)}, sides);
    if (fault.kind == sim::FaultKind::group_cut) {
        windows_[window].what.groups = {GroupId(static_cast<uint32_t>(fault.parameter("group", 0)))};
    }
    // The bytes that a clog holds arrive at its planned end, whatever heals.
    if (!instant && fault.kind != sim::FaultKind::clog) healable_.emplace_back(window, fault);
}

void DisturbanceLog::heal(const std::vector<sim::Machine*>& machines) {
    const auto heals = [&](const std::string& name) {
        const sim::Machine* machine = bed_.world().find(name);
        return machine == nullptr || std::ranges::count(machines, machine) > 0;
    };
    std::erase_if(healable_, [&](const auto& entry) {
        int64_t& until_ns = windows_[entry.first].what.when.until_ns;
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
    if (stopped_) return;
    end_calm();
    std::erase_if(activities_, [&](const auto& entry) {
        if (std::get<0>(entry.first) == machine.index()) close(entry.second);
        return std::get<0>(entry.first) == machine.index();
    });
    if (!down_.contains(machine.index())) {
        down_[machine.index()] = add({node_down, Excuse::service, times_.usual()}, {now_ns(), never_ns}, {{&machine}});
    }
    if (machine.powered()) return;
    windows_[down_[machine.index()]].recovery = times_.after_loss();
    // A client that waits for the response to its login sends nothing, so it gets no reset, and waits for its timeout.
    if (has_unanswered_logins(bed_.cluster(), machine))
        add_instant({"network", Excuse::service, login_step_timeout + times_.reconnection()}, machine);
}

void DisturbanceLog::node_started(const sim::Machine& machine) {
    const auto down = down_.find(machine.index());
    if (down == down_.end()) return;
    close(down->second);
    down_.erase(down);
}

void DisturbanceLog::point_fired(FaultPoint point, uint64_t machine) {
    if (stopped_) return;
    end_calm();
    faults_began_ = true;
    const std::optional<FaultEffect> effect = times_.of(point);
    if (!effect) return;
    uint32_t index = 0;
    while (bed_.world().machine(index).identity() != machine) ++index;
    add_instant(*effect, bed_.world().machine(index));
}

// A client notices only at its next request that a fault has ended a connection, which may be much later. Nodes ping
// each other, so they are held up only if nothing comes back.
void DisturbanceLog::wrote_to_dead_stream(const sim::Machine& machine, bool silently) {
    if (stopped_ || !faults_began_ || (!silently && !is_client_machine(&machine))) return;
    add_instant({"network", Excuse::service, silently ? times_.usual() : times_.reconnection()}, machine);
}

// --- damage and recovery work -------------------------------------------------------------------------

void DisturbanceLog::note_damage(const sim::Machine& machine, bool visible) {
    if (stopped_ || !machine.name().starts_with('s')) return;
    const auto [damaged, first] = damaged_.try_emplace(machine.index(), windows_.size(), true);
    if (first) windows_.push_back({{"damage", Excuse::damage, {now_ns(), never_ns}}, {}, {&machine}});
    damaged->second.second &= visible;
}

void DisturbanceLog::look_for_repairs() {
    std::erase_if(damaged_, [this](const auto& entry) {
        const auto& [window, visible] = entry.second;
        const bool repaired = visible && windows_[window].what.when.from_ns < now_ns() &&
                              has_all_its_data(bed_.cluster(), bed_.world().machine(entry.first));
        if (repaired) close(window);
        return repaired;
    });
}

// A replica works on these after a disturbance, for as long as it takes. They need no other cause if its disk is
// damaged, or if the planner spreads the leaders.
void DisturbanceLog::activity(const sim::Machine& machine, GroupId group, replica::Activity activity, bool on) {
    using enum replica::Activity;
    const bool repairs = activity == repairing || activity == sending_snapshot;
    if (!repairs && activity != electing && activity != transferring) return;
    const std::tuple key(machine.index(), group, activity);
    if (const auto begun = activities_.extract(key)) close(begun.mapped());
    if (!on || stopped_) return;
    const bool planned = activity == transferring && bed_.cluster().shape().balance == metadata::Balance::on;
    // Unless its leader has asked for the election, the group has been without one for a while.
    const bool timed_out = activity == electing && std::ranges::none_of(activities_, [group](const auto& entry) {
                               return std::get<1>(entry.first) == group && std::get<2>(entry.first) == transferring;
                           });
    const Interval when{now_ns() - (timed_out ? times_.election_start().ns : 0), never_ns};
    // A balancer that cannot reach the catalogue refuses logins.
    const bool refuses_logins = group == metadata_group && (timed_out || repairs);
    activities_[key] = windows_.size();
    windows_.push_back({.what = {repairs ? "repair" : "leader_change", Excuse::service, when, {group}},
                        .recovery = refuses_logins ? times_.reconnection() : times_.rerouting(),
                        .needs_cause = !planned && !damaged_.contains(machine.index())});
}

// --- the result ---------------------------------------------------------------------------------------

// Every call may need the catalogue. That does not notice trouble on a minority of its followers.
bool DisturbanceLog::reaches_catalogue(const Window& window, const std::vector<Window>& all) const {
    if (std::ranges::count(window.what.groups, metadata_group) == 0) return false;
    if (window.nodes.empty() || window.hits_catalogue) return true;
    std::set<uint32_t> disturbed;
    for (const Window& other : all) {
        if (!includes(other.what.excuses, Excuse::service | Excuse::absence) ||
            !other.what.when.overlaps(window.what.when))
            continue;
        if (std::ranges::count(other.what.groups, metadata_group) == 0) continue;
        if (other.nodes.empty()) return true;  // its leader or its members change
        for (const sim::Machine* node : other.nodes) disturbed.insert(node->index());
    }
    return 2 * disturbed.size() >= placement_.catalogue_voters();
}

// While just one storage node is down, the others serve without it once they have given up on it.
std::vector<DisturbanceLog::Window> DisturbanceLog::without_long_absences() const {
    const auto is_of_node = [](const Window& window) {
        return window.what.reason == node_down && !window.nodes.empty();
    };
    std::vector<Window> windows = windows_;
    for (size_t i = 0; i < windows_.size(); ++i) {
        const Window& down = windows_[i];
        const Interval absent{down.what.when.from_ns + times_.giving_up().ns, down.what.when.until_ns};
        if (!is_of_node(down) || absent.from_ns >= absent.until_ns) continue;
        const auto meanwhile = [&](const Window& other) {
            return is_of_node(other) && other.what.when.overlaps(absent);
        };
        if (std::ranges::count_if(windows_, meanwhile) > 1) continue;
        windows[i].what.when.until_ns = absent.from_ns;
        windows[i].recovery = {};
        windows.push_back({{node_down, Excuse::absence, absent}, {}, down.nodes});
        if (absent.until_ns == never_ns) continue;
        windows.push_back(
            {{node_down, Excuse::service, {absent.until_ns, absent.until_ns}}, down.recovery, down.nodes});
    }
    return windows;
}

Disturbances DisturbanceLog::resolve() const {
    std::vector<Window> all;
    for (Window& window : without_long_absences()) {
        window.what.when = extended(window.what.when, window.recovery);
        for (const sim::Machine* node : window.nodes) {
            const std::vector<GroupId> groups = placement_.groups_on(node->name(), window.what.when);
            window.what.groups.insert(window.what.groups.end(), groups.begin(), groups.end());
        }
        if (window.nodes.empty() || !window.what.groups.empty()) all.push_back(std::move(window));
    }
    for (Disturbance& move : placement_.moves(times_.rerouting())) all.push_back({std::move(move)});
    std::vector<Interval> aftermaths;
    for (const Window& window : all) {
        if (window.needs_cause || !includes(window.what.excuses, Excuse::service)) continue;
        if (window.what.clients.empty()) aftermaths.push_back(extended(window.what.when, times_.aftermath()));
    }
    std::erase_if(all, [&](const Window& window) {
        const Interval start{window.what.when.from_ns, window.what.when.from_ns + times_.election_start().ns};
        return window.needs_cause &&
               std::ranges::none_of(aftermaths, [start](Interval each) { return each.overlaps(start); });
    });
    Disturbances disturbances;
    for (const Window& window : all) {
        Disturbance disturbance = window.what;
        if (includes(disturbance.excuses, Excuse::service) && reaches_catalogue(window, all))
            disturbance.groups.clear();
        disturbances.add(std::move(disturbance));
    }
    placement_.place_queues(disturbances);
    return disturbances;
}

}  // namespace quern::harness
