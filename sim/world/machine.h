// One simulated host: clocks, disk, network and, while it runs, one process. The process is whatever the program
// builds on env(). The machine owns it and destroys it at kill(), power_loss() or the end of the world. Only the disk
// passes from one life to the next: timers, posts, completions and streams end with their life.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "sim/world/fabric.h"
#include "sim/world/sim_clock.h"
#include "sim/world/sim_disk.h"
#include "sim/world/sim_fault_points.h"
#include "sim/world/sim_loop.h"
#include "sim/world/sim_network.h"
#include "sim/world/trace.h"
#include "system/io/env.h"

namespace quern::sim {

class World;

struct MachineOptions {
    std::string name;    // its host name, unique in the world
    std::string zone{};  // machines of one zone may fail together
    ClockOptions clock{};
    DiskOptions disk{};
    const Tuning* tuning = &usual_tuning;  // outlives the machine's processes
};

class Machine {
public:
    // Made by World::add_machine: powered, running life 1, with no process yet.
    Machine(World& world, uint32_t index, MachineOptions options);
    ~Machine();
    Machine(const Machine&) = delete;
    Machine& operator=(const Machine&) = delete;

    const std::string& name() const { return options_.name; }
    const std::string& zone() const { return options_.zone; }
    uint32_t index() const { return index_; }
    Owner owner() const { return index_ + 1; }
    uint64_t identity() const { return identity_; }
    // Counts the lives of this machine, from 1.
    uint32_t life() const { return life_; }
    bool running() const { return running_; }
    bool paused() const;
    bool powered() const { return powered_; }

    // Returns the same object in all lives. What is built on it belongs to the life in which it was built.
    Env& env() { return env_; }
    const SimLog& log() const { return log_; }

    // Sets what builds the process on env(): at once if the machine runs, and again at every start. The result is
    // destroyed when the process dies; operations that its destructors start are dropped.
    using Program = Callback<std::shared_ptr<void>(Machine&)>;
    void set_program(Program program);
    // `hook` is called before the process is destroyed, so that pointers into it can be forgotten. It is not called
    // at the end of the world.
    void set_death_hook(Callback<void(Machine&)> hook) { death_hook_ = std::move(hook); }

    // Ends the process. What it wrote stays in the page cache, un-synced. Peers see an end or a reset.
    void kill();
    // Takes the host's power. Un-synced writes are lost as `loss` says (drawn if not given). Peers see nothing until
    // the host starts again.
    void power_loss(std::optional<CrashLoss> loss = std::nullopt);
    // Begins a new life on the same disk. The machine must not be running.
    void start();
    // Makes the process stand still while time goes on. Its events wait for resume().
    void pause();
    void resume();

    SimClock& clock() { return clock_; }
    SimFaultPoints& fault_points() { return faults_; }
    SimDisk& disk() { return disk_; }
    const SimDisk& disk() const { return disk_; }

private:
    friend class World;
    void end_life(bool power_lost, CrashLoss loss);

    World& world_;
    uint32_t index_;
    MachineOptions options_;
    uint64_t identity_;
    uint32_t life_ = 1;
    bool running_ = true;
    bool powered_ = true;
    SimClock clock_;
    SimTimers timers_;
    SimLoop loop_;
    SimEntropy entropy_;
    SimNetwork network_;
    SimDisk disk_;
    SimLog log_;
    Metrics metrics_;
    SimFaultPoints faults_;
    Env env_;
    Program program_;
    Callback<void(Machine&)> death_hook_;
    std::shared_ptr<void> process_;
};

}  // namespace quern::sim
