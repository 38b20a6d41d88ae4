// CPU time, for benchmarks. Ordinarily a simulated process computes in no time. On a Core it pays a price for each
// piece of work, and its events wait until the core is free. A core is made after the world and destroyed before it.
//
// Events run in the order of the real event loop: in each turn all that are due, then a few rounds of posted tasks.
// Bytes still arrive while the process is busy, so a busier process reads and writes more at a time. An event takes
// effect at once and is paid for afterwards. Pausing a machine does not stop events that already wait for the core.
#pragma once

#include <array>
#include <memory>
#include <vector>

#include "sim/world/fifo.h"
#include "sim/world/scheduler.h"

namespace quern::sim {

enum class Work : uint8_t {
    wake_up,         // the process had nothing to do, and an event is due
    socket_call,     // a read or a write
    disk_operation,  // of any kind
    byte,            // to or from a socket or a disk; the price is for 1,024
    // The world does not see the following. Whoever knows the program charges them.
    frame,    // sent or received
    entry,    // a log entry is applied
    request,  // a leader responds to a command
    command,  // a replica applies one
    message,  // a command sends, receives or deletes one
};
constexpr std::array work_names{"wake_up", "socket_call", "disk_operation", "kib",    "frame",
                                "entry",   "request",     "command",        "message"};

template <typename T>
struct PerWork : std::array<T, work_names.size()> {
    T& of(Work work) { return (*this)[static_cast<size_t>(work)]; }
    const T& of(Work work) const { return (*this)[static_cast<size_t>(work)]; }
};
using Prices = PerWork<Duration>;
using WorkCounts = PerWork<uint64_t>;

class Core;

// One machine's use of a core.
class Cpu {
public:
    Cpu(Scheduler& scheduler, Core& core, Owner owner, const Prices& prices);
    ~Cpu();
    Cpu(const Cpu&) = delete;
    Cpu& operator=(const Cpu&) = delete;

    // The work is paid for before the machine's next event runs.
    void charge(Work work, uint64_t count = 1);
    // Returns for how long the machine has occupied the core.
    Duration busy() const { return busy_; }
    const WorkCounts& counts() const { return counts_; }

    // Called by the scheduler instead of running the event.
    void hold(EventId event, EventKind kind);

private:
    friend class Core;
    void begin_turn();
    // Runs the next event, unless something is still to be paid. Returns false if the turn is over.
    bool advance();
    // Returns the price of the work since the last call.
    Duration pay();

    Scheduler& scheduler_;
    Core& core_;
    Owner owner_;
    Prices prices_;
    WorkCounts counts_{};
    Duration owed_;
    Duration busy_;
    bool awake_ = false;
    Fifo<EventId> due_;
    Fifo<EventId> posted_;
    Fifo<EventId> running_;
    uint32_t rounds_ = 0;  // of posted tasks, in this turn
    SimTime rounds_began_;
};

// Machines that share a core take turns.
class Core {
public:
    explicit Core(Scheduler& scheduler) : scheduler_(scheduler) {}
    ~Core() { scheduler_.cancel(next_step_); }
    Core(const Core&) = delete;
    Core& operator=(const Core&) = delete;

    // From now on the machine's process runs on this core. It must not be on another.
    Cpu& add(Owner machine, const Prices& prices);

private:
    friend class Cpu;
    void wake(Cpu& cpu);
    void step_after(Duration delay);
    void step();

    Scheduler& scheduler_;
    std::vector<std::unique_ptr<Cpu>> cpus_;
    Fifo<Cpu*> awake_;  // it is the turn of the first
    EventId next_step_;
};

}  // namespace quern::sim
