// Puts a fault plan into effect on a world, and takes it back. Faults of one kind may overlap: the state of a machine
// or link is computed from all faults that are active at the moment, so each fault can end by itself.
//
// A machine that faults took down is started again, with a new process of its program, when the last of them has
// ended.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "sim/faults/fault_plan.h"
#include "sim/world/atlas.h"
#include "sim/world/world.h"

namespace quern::sim {

class FaultRun {
public:
    // All must outlive this object. Machines that the plan names and the world lacks are skipped.
    FaultRun(World& world, const Atlas& atlas, FaultPlan plan);
    ~FaultRun();
    FaultRun(const FaultRun&) = delete;
    FaultRun& operator=(const FaultRun&) = delete;

    // Called each time a fault strikes: when it begins or, for a crash, whenever a machine goes down. `machine` is
    // the one machine that was struck; null means all that the fault names.
    using Watch = Callback<void(const Fault&, const Machine*)>;
    void watch(Watch watch) { watch_ = std::move(watch); }
    // `place` is called when a fault is about to begin, and may change the machines that it names.
    void place_by(Callback<void(Fault&)> place) { place_ = std::move(place); }
    // Reserves memory for so many faults that add() will bring. To be called before start().
    void make_room(size_t faults);
    // Schedules every fault of the plan, relative to now.
    void start();
    // Adds a fault that begins `delay` after now. Returns false if no fault may begin any more, or if this one would
    // destroy data that the atlas protects.
    bool add(Fault fault, Duration delay);
    bool permits(const Fault& fault) const;
    // Ends every active fault and lets no other begin: machines start, links heal, clocks return. Damage to disks
    // stays.
    void heal_all();
    // Begins the liveness phase: heals the machines of `core` and the links among them, as heal_all() does. All other
    // machines stay as broken as they are, for good.
    void heal_core(const std::vector<Machine*>& core);

    // The plan, with the faults that were added.
    const FaultPlan& plan() const { return plan_; }
    size_t active_count() const { return active_.size(); }
    // Counts the faults that have begun.
    uint64_t begun_count() const { return begun_; }

private:
    using Machines = std::vector<Machine*>;
    Machines machines_of(const std::vector<std::string>& names) const;
    void begin(size_t index);
    void end(size_t index);
    void begin_network(const Fault& fault);
    void begin_disk(size_t index);
    void begin_clock(const Fault& fault, Machine& machine);
    void begin_swap(const Fault& fault);
    void end_swap(const Fault& fault);
    void arm_crash(size_t index, Machine& machine);
    void crash(const Fault& fault, Machine& machine);
    void crash_again(size_t index, Machine& machine);
    void take_down(Machine& machine) { ++down_[machine.index()]; }
    void bring_up(Machine& machine);
    void block(const Fault& fault, bool both_ways);
    void unblock(const Fault& fault, bool both_ways);
    // These compute from the active faults how a machine and all links have to be, and make them so.
    void settle_machine(Machine& machine);
    void settle_links();
    int64_t strongest(FaultKind kind, const std::string& machine, const std::string& parameter,
                      int64_t otherwise) const;
    std::set<GroupId> cut_groups(const std::string& machine) const;
    bool suffers(FaultKind kind, const std::string& machine) const;
    void schedule(Duration delay, uint64_t identity, Callback<void()> what);
    void cancel_all();
    void disarm();
    void trace(const Fault& fault, const char* what);
    void strikes(const Fault& fault, const Machine* machine) {
        if (watch_) watch_(fault, machine);
    }

    World& world_;
    const Atlas& atlas_;
    FaultPlan plan_;
    std::vector<EventId> events_;
    std::set<size_t> active_;
    std::map<uint32_t, uint32_t> down_;             // by machine: how many faults hold it down
    std::map<uint32_t, uint32_t> held_;             // by machine: how many faults pause it
    std::map<size_t, std::set<uint32_t>> crashed_;  // by fault: machines that it took down
    std::map<uint32_t, ClockOptions> clocks_;       // by machine: its clock's options before the run
    std::vector<std::vector<LinkOptions>> links_;
    uint64_t begun_ = 0;
    SimTime started_;
    bool open_ = false;  // faults may begin
    Watch watch_;
    Callback<void(Fault&)> place_;
};

}  // namespace quern::sim
