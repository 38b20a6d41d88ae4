// A majority of the clocks is minutes or years off, and is then corrected (L37).
#include <fmt/format.h>

#include "harness/drills/drill_guest.h"

namespace quern::harness {

namespace {

// The clocks are set one after another. With `restarts` that happens while all nodes are off.
void set_clocks(const GroupDrill& drill, size_t count, Duration by, bool restarts, Prng& random) {
    const std::vector<sim::Machine*>& machines = drill.bed.cluster().storage_machines();
    drill.bed.tell("drill", fmt::format("{} clocks jump by {} ms{}", count, by.to_milliseconds(),
                                        restarts ? " in a restart" : ""));
    for (sim::Machine* machine : machines) {
        if (restarts) machine->power_loss();
    }
    for (sim::Machine* machine : std::span(machines).first(count)) {
        machine->clock().jump_wall(by);
        drill.supervisor.wait(Duration::milliseconds(static_cast<int64_t>(random.below(1500))));
    }
    for (sim::Machine* machine : machines) {
        if (restarts) machine->start();
    }
    drill.supervisor.wait(drill.bed.cluster().shape().ping_interval * 4 + Duration::seconds(3));
}

void expect_lease_of_two_seconds(DrillGuest& guest) {
    const auto receive = [&guest](int64_t wait_ms) {
        const wire::ReceiveRequest request{.wait_ms = wait_ms, .visibility_ms = 2000};
        return messages_in(guest.succeeds(guest.begin(request), "a receive succeeds after a jump of the clocks",
                                          Duration::seconds(30)));
    };
    guest.expect(receive(10'000) == 1, "a jump of the clocks has taken a message away");
    const sim::SimTime leased = guest.drill().bed.now();
    guest.expect(receive(5000) == 1, "a lease does not end after a jump of the clocks");
    guest.expect(guest.drill().bed.now() - leased > Duration::milliseconds(1500),
                 "a lease ends early after a jump of the clocks");
}

}  // namespace

bool drill_wrong_clocks(const GroupDrill& drill) {
    DrillGuest guest(drill, drill.administrator, "L37");
    return guest.visit([&] {
        Prng random(drill.bed.plan().seed);
        sim::Cluster& cluster = drill.bed.cluster();
        // A start with clocks that are ahead looks like a long outage.
        for (sim::Machine* machine : cluster.storage_machines()) cluster.config_of(*machine).hold_expiry = true;
        guest.put_message();
        for (int round = 0; round < 2 && guest.good(); ++round) {
            const size_t count = cluster.storage_machines().size() - random.below(2);
            const int64_t seconds = int64_t{120} << random.below(21);
            const int64_t sign = random.chance(1, 2) ? 1 : -1;
            for (const int64_t direction : {sign, -sign}) {
                set_clocks(drill, count, Duration::seconds(seconds * direction), random.chance(1, 2), random);
                expect_lease_of_two_seconds(guest);
            }
        }
    });
}

}  // namespace quern::harness
