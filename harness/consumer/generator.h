// Generates scenarios from the calls that the workers made in a run without faults, so that their rules can fire.
//
// No generated scenario asks the impossible of a consumer. Any fault may cost a message one delivery, so a scenario has
// no more rules than its queues have deliveries to spare. A batch for a FIFO queue or topic fails only in its last
// entry, because the order could not be restored otherwise.
#pragma once

#include <string>
#include <vector>

#include "harness/consumer/dependency_faults.h"
#include "harness/consumer/scenario.h"

namespace quern::harness::consumer {

class Generator {
public:
    // `fault_free` is the result of running `base`.
    Generator(Scenario base, const RunResult& fault_free, bool hangs = false);

    // False if no worker received a message, so that faults would test nothing.
    bool has_deliveries() const;

    // Returns the named scenarios, with those that find the most common bugs first.
    std::vector<Scenario> fixed() const;
    // Returns one to four rules. Half of the seeds deliver concurrently.
    Scenario random(uint64_t seed) const;

    // Returns a sentence for each kind of fault that cannot be tried, with the reason.
    std::vector<std::string> gaps() const;

private:
    using Family = FaultFamily;
    void add_family(const RunResult& fault_free, std::string name, uint32_t weight, const Rule& pattern);
    void add_signals(const RunResult& fault_free);
    void add_producer_faults(const RunResult& fault_free);
    void add_optional_faults(const RunResult& fault_free);
    void remove_faults_of_event_source(const RunResult& fault_free);
    std::vector<std::string> process_gaps() const;
    bool has(EventKind kind) const;

    Scenario base_;
    bool hangs_ = false;
    bool has_slow_handler_ = false;
    uint32_t workers_ = 1;
    uint32_t spare_deliveries_ = UINT32_MAX;
    std::string tightest_queue_;  // the one with the fewest spare deliveries
    std::vector<std::string> unused_dependencies_;
    size_t calls_left_out_ = 0;
    std::vector<Family> families_;
};

}  // namespace quern::harness::consumer
