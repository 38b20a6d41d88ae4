#include "harness/testbed/supervisor.h"

#include <algorithm>

#include <fmt/format.h>

#include "harness/testbed/judging.h"

namespace quern::harness {

namespace {

constexpr Duration restart_pause = Duration::seconds(1);

}  // namespace

void Supervisor::wait(Duration length) {
    const sim::SimTime end = bed_.now() + length;
    while (bed_.now() < end && bed_.clock().time_left()) {
        run_until([] { return false; }, std::min(Duration::milliseconds(100), end - bed_.now()));
    }
}

bool Supervisor::await(Callback<bool()> done, Duration within) {
    for (const sim::SimTime end = bed_.now() + within; !done();) {
        if (bed_.now() >= end || !bed_.clock().time_left()) return false;
        run_until([&done] { return done(); }, std::min(Duration::milliseconds(100), end - bed_.now()));
    }
    return true;
}

bool Supervisor::poll(Callback<bool()> done, Duration within, Duration every) {
    for (const sim::SimTime end = bed_.now() + within; !done(); wait(every)) {
        if (bed_.now() >= end || !bed_.clock().time_left()) return false;
    }
    return true;
}

bool Supervisor::eventually(const char* invariant, Callback<std::string()> left, Duration usual, Duration every) {
    const sim::SimTime end = bed_.now() + liveness_bound;
    std::string last;
    const auto is_done = [&] { return (last = left()).empty(); };
    if (poll(is_done, usual, every)) return true;
    bed_.late(invariant, last);
    const bool done = bed_.now() < end && poll(is_done, end - bed_.now(), every);
    return bed_.expect(done, invariant, "long after the heal " + last);
}

// A client that gives up and asks again hides that its balancer did not answer.
void Supervisor::check_deadlines() {
    static const std::string counter = "balancer_deadlines_missed_total";
    const bool drill_may_pause = bed_.plan().balancers == 0 && bed_.plan().drill != 0 && !core_.empty();
    for (sim::Machine* machine : bed_.cluster().machines()) {
        const uint64_t missed = std::exchange(machine->env().metrics.counter(counter).value, 0);
        if (missed == 0 || drill_may_pause || timers_may_be_late(*machine, faults_.faults())) continue;
        bed_.found("L2", fmt::format("{} has not answered {} requests by their deadlines", machine->name(), missed));
    }
}

void Supervisor::see_to_stopped() {
    check_deadlines();
    const auto& stops = bed_.cluster().fatal_stops();
    for (; stops_seen_ < stops.size(); ++stops_seen_) {
        restart_later(stops[stops_seen_].machine, stops[stops_seen_].error);
    }
    const auto& failures = bed_.cluster().start_failures();
    for (; failures_seen_ < failures.size(); ++failures_seen_) {
        restart_later(failures[failures_seen_].machine, failures[failures_seen_].error);
    }
    check_stops();
}

void Supervisor::restart_later(const std::string& name, const Error& error) {
    bed_.tell("stopped", fmt::format("{}: {}", name, error.to_string()));
    sim::Machine& machine = *bed_.world().find(name);
    bed_.world().scheduler().after(restart_pause, sim::world_owner, sim::EventKind::user, machine.identity(),
                                   [this, &machine, life = machine.life()] { restart(machine, life); });
}

void Supervisor::restart(sim::Machine& machine, uint32_t life) {
    if (machine.life() != life) return;
    if (!core_.empty() && std::ranges::count(core_, &machine) == 0) return left_down_.push_back({&machine, life});
    if (machine.running()) machine.kill();
    machine.start();
}

// The heal starts the machines that are not running.
void Supervisor::keep_up(std::vector<sim::Machine*> core) {
    core_ = std::move(core);
    for (const auto& [machine, life] : std::exchange(left_down_, {})) {
        if (machine->running()) restart(*machine, life);
    }
}

void Supervisor::check_stops() {
    if (!bed_.verdict().good()) return;
    for (const auto* list : {&bed_.cluster().fatal_stops(), &bed_.cluster().start_failures()}) {
        for (const auto& stop : *list) {
            const bool cannot_format = stop.first && stop.error.code == ErrorCode::no_space;
            const bool foreign = stop.error.code == ErrorCode::data_foreign && faults_.swaps_disk(stop.machine);
            if (cannot_format || foreign || !faults_.disk_is_good(stop.machine)) continue;
            return bed_.found(
                "R10", fmt::format("{} stopped though its disk is good: {}", stop.machine, stop.error.to_string()));
        }
    }
}

}  // namespace quern::harness
