// Tests machines that pay for their work with CPU time.
#include <gtest/gtest.h>

#include "sim/world/sim_cpu.h"
#include "tests/unit/sim/talker.h"

namespace quern::sim {
namespace {

Prices price_of(Work work, Duration price) {
    Prices prices{};
    prices.of(work) = price;
    return prices;
}

// A process that always has another request to handle.
struct Saturated {
    Saturated(Machine& on, Core& core, Duration price)
        : machine(on), cpu(core.add(on.owner(), price_of(Work::request, price))) {
        next();
    }
    void next() {
        machine.env().loop.post([this] {
            cpu.charge(Work::request);
            next();
        });
    }
    uint64_t handled() const { return cpu.counts().of(Work::request); }

    Machine& machine;
    Cpu& cpu;
};

TEST(Cpu, throughput_of_a_saturated_machine_follows_the_price) {
    World world;
    Core first(world.scheduler());
    Core second(world.scheduler());
    Core shared(world.scheduler());
    const Saturated cheap(world.add_machine({.name = "cheap"}), first, Duration::microseconds(100));
    const Saturated costly(world.add_machine({.name = "costly"}), second, Duration::microseconds(400));
    const Saturated one(world.add_machine({.name = "one"}), shared, Duration::microseconds(100));
    const Saturated other(world.add_machine({.name = "other"}), shared, Duration::microseconds(100));
    world.run_for(Duration::milliseconds(100) - Duration::nanoseconds(1));
    EXPECT_EQ(cheap.handled(), 1000u);
    EXPECT_EQ(costly.handled(), 250u);
    EXPECT_EQ(one.handled(), 500u);
    EXPECT_EQ(other.handled(), 500u);
    EXPECT_EQ(cheap.machine.env().loop.busy(), Duration::milliseconds(100));
    EXPECT_EQ(one.machine.env().loop.busy(), Duration::milliseconds(50));
}

TEST(Cpu, a_timer_waits_for_the_core_and_can_be_cancelled_meanwhile) {
    World world;
    Machine& machine = world.add_machine({.name = "m"});
    Core core(world.scheduler());
    const Cpu& cpu = core.add(machine.owner(), price_of(Work::wake_up, Duration::milliseconds(10)));
    Env& env = machine.env();
    std::vector<int64_t> fired_at;
    const auto note = [&] { fired_at.push_back(Duration{world.now().ns}.to_milliseconds()); };
    env.timers.start(env.clock.now() + Duration::milliseconds(1), note);
    env.timers.start(env.clock.now() + Duration::milliseconds(2), note);
    const TimerId cancelled = env.timers.start(env.clock.now() + Duration::milliseconds(3), note);
    env.timers.start(env.clock.now() + Duration::milliseconds(50), note);
    world.run_for(Duration::milliseconds(5));
    env.timers.cancel(cancelled);
    world.run_for(Duration::seconds(1));
    EXPECT_EQ(fired_at, (std::vector<int64_t>{11, 11, 60}));
    EXPECT_EQ(cpu.counts().of(Work::wake_up), 2u);
}

TEST(Cpu, a_busy_machine_reads_all_that_has_arrived_with_one_call) {
    World world;
    Machine& server = world.add_machine({.name = "server"});
    Machine& client = world.add_machine({.name = "client"});
    Acceptor acceptor(server, 80, true);
    Talker talker;
    talker.connect(client, {"server", 80});
    world.run_for(Duration::milliseconds(100));
    Core core(world.scheduler());
    const Cpu& cpu = core.add(server.owner(), price_of(Work::wake_up, Duration::milliseconds(50)));
    for (const char* text : {"a", "b", "c"}) {
        talker.write(text);
        world.run_for(Duration::milliseconds(10));
    }
    EXPECT_EQ(acceptor.peers.at(0)->text, "");
    world.run_for(Duration::milliseconds(30));
    EXPECT_EQ(acceptor.peers.at(0)->text, "abc");
    EXPECT_EQ(cpu.counts().of(Work::socket_call), 1u);
    EXPECT_EQ(cpu.counts().of(Work::byte), 3u);
}

TEST(Cpu, events_that_wait_for_the_core_end_with_their_process) {
    World world;
    Machine& machine = world.add_machine({.name = "m"});
    Core core(world.scheduler());
    core.add(machine.owner(), price_of(Work::wake_up, Duration::milliseconds(10)));
    std::string ran;
    machine.env().loop.post([&] { ran += "old"; });
    world.run_for(Duration::milliseconds(5));
    machine.kill();
    machine.start();
    machine.env().loop.post([&] { ran += "new"; });
    world.run_for(Duration::seconds(1));
    EXPECT_EQ(ran, "new");
}

}  // namespace
}  // namespace quern::sim
