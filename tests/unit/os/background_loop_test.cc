#include "system/os/background_loop.h"

#include <gtest/gtest.h>
#include <malloc.h>
#include <signal.h>

#include <functional>

#include "system/os/awaited.h"

namespace quern::os {
namespace {

std::unique_ptr<BackgroundLoop> start_loop() {
    auto loop = BackgroundLoop::start({});
    EXPECT_TRUE(loop);
    return std::move(*loop);
}

TEST(BackgroundLoop, runs_all_that_was_posted_before_its_end_and_nothing_after) {
    const auto loop = start_loop();
    std::vector<int> ran;
    for (int i = 0; i < 100; ++i) loop->post([&ran, i] { ran.push_back(i); });
    loop->end([&ran] { ran.push_back(100); });
    ASSERT_EQ(ran.size(), 101u);
    for (int i = 0; i <= 100; ++i) EXPECT_EQ(ran[static_cast<size_t>(i)], i);
    loop->post([&ran] { ran.clear(); });
    loop->end([&ran] { ran.clear(); });
    EXPECT_EQ(ran.size(), 101u);
}

TEST(BackgroundLoop, timers_run_in_its_thread) {
    const auto loop = start_loop();
    const auto there = std::make_shared<Awaited<bool>>();
    std::optional<Env> env;
    std::optional<OwnedTimer> timer;
    loop->post([&] {
        env.emplace(loop->env());
        timer.emplace(env->timers);
        timer->start(env->clock.now() + Duration::milliseconds(5),
                     [&, there] { there->bring(loop->is_current_thread()); });
    });
    EXPECT_TRUE(there->wait());
    EXPECT_FALSE(loop->is_current_thread());
    loop->end([&] { timer.reset(); });
}

// Tasks that still wait in the loop are destroyed, so that their owners learn that they will not run.
TEST(BackgroundLoop, may_be_ended_by_its_own_task) {
    std::unique_ptr<BackgroundLoop> loop = start_loop();
    const auto destroyed = std::make_shared<Awaited<bool>>();
    struct Waits {
        explicit Waits(std::shared_ptr<Awaited<bool>> one) : tell(std::move(one)) {}
        Waits(Waits&&) = default;
        ~Waits() {
            if (tell) tell->bring(true);
        }
        std::shared_ptr<Awaited<bool>> tell;
    };
    BackgroundLoop& running = *loop;
    running.post([&loop, waits = Waits(destroyed)]() mutable {
        Env env = loop->env();
        loop->end([env, waits = std::move(waits)]() mutable { env.loop.post([waits = std::move(waits)] {}); });
        loop.reset();
    });
    EXPECT_TRUE(destroyed->wait());
}

// A busy loop may run its last task before end() has woken it, and must exist until then.
TEST(BackgroundLoop, may_be_ended_while_it_is_busy) {
    ::mallopt(M_PERTURB, 0xa5);  // so that the use of a freed loop crashes or hangs
    for (int round = 0; round < 300; ++round) {
        const auto loop = start_loop();
        const auto busy = std::make_shared<Awaited<bool>>();
        const std::function<void()> spin = [&] { loop->env().loop.post([&spin] { spin(); }); };
        loop->post([&spin, busy] {
            spin();
            busy->bring(true);
        });
        busy->wait();
        bool ended = false;
        loop->end([&ended] { ended = true; });
        EXPECT_TRUE(ended);
    }
    ::mallopt(M_PERTURB, 0);
}

TEST(BackgroundLoop, leaves_the_programs_signals_alone) {
    struct sigaction before {};
    struct sigaction after {};
    ::signal(SIGPIPE, SIG_DFL);
    ::sigaction(SIGPIPE, nullptr, &before);
    start_loop();
    ::sigaction(SIGPIPE, nullptr, &after);
    EXPECT_EQ(before.sa_handler, after.sa_handler);
    ::signal(SIGPIPE, SIG_IGN);
}

}  // namespace
}  // namespace quern::os
