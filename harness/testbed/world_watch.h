// Looks at the simulated world after each event: how long a node has computed (H3), what it holds for hostile
// clients, and what the replica auditor has to check. It also calls the callbacks of the run's options for machines,
// messages and commands.
#pragma once

#include <optional>
#include <vector>

#include "harness/testbed/memory_watch.h"

namespace quern::harness {

class WorldWatch {
public:
    // Both must outlive this object.
    WorldWatch(TestBed& bed, RunOptions& options);
    ~WorldWatch() { bed_.world().scheduler().set_after_event(nullptr); }
    WorldWatch(const WorldWatch&) = delete;
    WorldWatch& operator=(const WorldWatch&) = delete;

    // Judges memory from now on. To be called when hostile clients come.
    void watch_memory() { memory_.emplace(bed_); }
    // Returns the result of MemoryWatch::most(); zero without hostile clients.
    uint64_t most_memory() const { return memory_ ? memory_->most() : 0; }
    // Returns the longest turn of a node's loop, in steps of turn_steps.h.
    uint64_t longest_turn() const { return longest_turn_; }

private:
    void end_turn();
    void note_machines();
    void note_holders(queue::MessageId message);

    TestBed& bed_;
    RunOptions& options_;
    std::optional<MemoryWatch> memory_;
    std::vector<bool> were_running_;  // by machine, for options_.machine
    std::string holders_;             // for options_.watched
    uint64_t longest_turn_ = 0;
    uint64_t nodes_ended_ = 0;
};

}  // namespace quern::harness
