// Faults, exploration and reports of quern::testing.
#include <gtest/gtest.h>
#include <quern/testing.h>
#include <unistd.h>

#include <csignal>
#include <filesystem>
#include <fstream>
#include <map>
#include <mutex>
#include <random>
#include <thread>

namespace {

namespace qt = quern::testing;
using namespace std::chrono_literals;
using Status = qt::Report::Status;

qt::Options few_seeds(uint64_t seeds) {
    qt::Options options;
    options.seeds = seeds;
    options.directory.clear();
    return options;
}

void consume(const std::function<void(quern::Client&, const quern::Message&)>& work) {
    quern::Client client;
    for (;;) {
        const auto messages = client.receive("orders");
        if (!messages) continue;
        for (const quern::Message& message : *messages) {
            work(client, message);
            (void)client.done(message);
        }
    }
}

qt::Test payments(bool idempotent) {
    return [idempotent](qt::Run& run) {
        std::map<std::string, int> charges;
        run.queue("orders");
        for (const char* order : {"a", "b", "c"}) run.send("orders", order);
        run.workers(2, [&] {
            consume([&](quern::Client&, const quern::Message& order) {
                charges[order.body] = idempotent ? 1 : charges[order.body] + 1;
            });
        });
        run.drain();
        for (const std::string& order : run.sent("orders")) run.check(charges[order] == 1, "charged once", order);
    };
}

class Exploration : public ::testing::Test {
protected:
    ~Exploration() override { std::filesystem::remove_all(directory_); }
    const std::string directory_ = ::testing::TempDir() + "quern-testing-" + std::to_string(getpid());
};

TEST_F(Exploration, an_ignored_error_of_a_publish_is_found_and_saved) {
    const qt::Test announces = [](qt::Run& run) {
        run.queue("orders");
        run.queue("ledger");
        quern::Client own;
        run.check(own.create_topic("paid") && own.subscribe_queue("paid", "ledger"), "set up");
        run.send("orders", "a");
        run.workers(1, [] {
            consume(
                [](quern::Client& client, const quern::Message& order) { (void)client.publish("paid", order.body); });
        });
        run.drain();
        const auto announced = own.receive("ledger");
        run.check(announced && !announced->empty(), "announced");
    };
    qt::Options options = few_seeds(0);
    options.directory = directory_;
    const qt::Report found = qt::explore("announces", announces, options);
    EXPECT_EQ(found.rules, std::vector<std::string>{"on publish paid/1 before: error attempts=all"}) << found;
    EXPECT_EQ(qt::replay(found.file, announces).check, "announced");
}

TEST_F(Exploration, a_duplicate_charge_is_found_shrunk_saved_and_replayed) {
    qt::Options options = few_seeds(0);
    options.directory = directory_;
    const qt::Report found = qt::explore("payments", payments(false), options);
    ASSERT_EQ(found.status, Status::failed) << found;
    EXPECT_EQ(found.check, "charged once");
    EXPECT_EQ(found.rules, std::vector<std::string>{"on delete orders/1 delivery=1 before: kill"});
    EXPECT_EQ(found.messages, 1U);
    EXPECT_TRUE(found.deterministic);
    EXPECT_NE(found.text.find("receives orders/1 (delivery 2)"), std::string::npos) << found;
    EXPECT_NE(found.junit.find("<failure"), std::string::npos);

    EXPECT_EQ(qt::replay(found.file, payments(false)).trace_hash, found.trace_hash);
    EXPECT_TRUE(qt::replay(found.file, payments(true)).ok());
    EXPECT_EQ(qt::explore("payments", payments(false), options).scenarios, 1U);
    setenv("QUERN_REPLAY", found.file.c_str(), 1);
    const qt::Report replayed = qt::explore("payments", payments(true), few_seeds(5));
    unsetenv("QUERN_REPLAY");
    EXPECT_TRUE(replayed.ok()) << replayed;
    EXPECT_EQ(replayed.scenarios, 1U);

    // The saved scenario has one message, but this correct test needs all three.
    const auto needs_all = [](qt::Run& run) {
        payments(true)(run);
        run.check(run.sent("orders").size() == 3, "all orders");
    };
    const qt::Report changed = qt::explore("payments", needs_all, options);
    EXPECT_TRUE(changed.ok()) << changed;
}

TEST_F(Exploration, a_damaged_scenario_or_rule_is_an_error) {
    std::filesystem::create_directories(directory_);
    std::ofstream(directory_ + "/bad.plan") << "nonsense\n";
    const qt::Report report = qt::replay(directory_ + "/bad.plan", payments(true));
    EXPECT_EQ(report.status, Status::error);
    EXPECT_NE(report.text.find("bad.plan"), std::string::npos) << report;
    EXPECT_EQ(qt::run_with("on nothing: kill", payments(true)).status, Status::error);
}

TEST_F(Exploration, a_correct_consumer_passes) {
    const qt::Report report = qt::explore("payments", payments(true), few_seeds(5));
    EXPECT_TRUE(report.ok()) << report;
    EXPECT_TRUE(report.deterministic);
    EXPECT_GT(report.scenarios, 10U);
}

TEST_F(Exploration, a_run_without_a_poll_or_a_fault_is_inconclusive) {
    const qt::Report idle = qt::explore(
        "idle", [](qt::Run& run) { run.queue("orders"); }, few_seeds(1));
    EXPECT_EQ(idle.status, Status::inconclusive);
    EXPECT_NE(idle.text.find("no worker polled"), std::string::npos) << idle;
    EXPECT_EQ(qt::run_with("on delete orders/9 before: kill", payments(true)).status, Status::inconclusive);
}

TEST_F(Exploration, uncontrolled_randomness_is_reported) {
    const qt::Report report = qt::run_with("on delete before: kill", [](qt::Run& run) {
        std::this_thread::sleep_for(std::chrono::nanoseconds(1'000'000 + std::random_device()() % 1'000'000'000));
        payments(true)(run);
    });
    EXPECT_FALSE(report.deterministic);
    EXPECT_NE(report.text.find("not deterministic"), std::string::npos) << report;
}

TEST_F(Exploration, a_message_that_always_fails_is_stuck_unless_it_is_dead_lettered) {
    const auto with_receives_max = [](uint16_t receives_max) {
        qt::Options options;
        options.patience = 0s;
        const auto test = [=](qt::Run& run) {
            quern::QueueOptions queue;
            queue.dead_letter_queue = receives_max > 0 ? "dead" : "";
            queue.receives_max = receives_max;
            run.queue("dead");
            run.queue("orders", queue);
            run.send("orders", "poison");
            run.workers(1, [] {
                for (quern::Client client;;) (void)client.receive("orders");
            });
            run.drain();
            EXPECT_EQ(quern::Client().receive("dead")->size(), 1U);
        };
        return qt::run_with("on receive after: kill", test, options);
    };
    const qt::Report stuck = with_receives_max(0);
    EXPECT_EQ(stuck.check, "stuck message") << stuck;
    const qt::Report moved = with_receives_max(3);
    EXPECT_TRUE(moved.ok()) << moved;
}

TEST(Faults, a_kill_at_a_point_runs_no_destructor_and_releases_the_fakes_mutex) {
    const qt::Report report = qt::run_with("on point between orders/1: kill", [](qt::Run& run) {
        std::mutex mutex;
        std::string writes;
        run.queue("orders");
        run.send("orders", "a");
        run.workers(1, [&] {
            consume([&](quern::Client&, const quern::Message&) {
                const std::lock_guard lock(mutex);
                const std::shared_ptr<void> cleanup(nullptr, [&](void*) { writes += "cleanup "; });
                writes += "first ";
                qt::point("between");
                writes += "second ";
            });
        });
        run.drain();
        EXPECT_EQ(writes, "first first second cleanup ");
    });
    EXPECT_TRUE(report.ok()) << report;
}

TEST(Faults, a_slow_worker_keeps_its_lease_unless_a_rule_expires_it) {
    const auto deliveries_are = [](const std::vector<uint32_t>& expected) {
        return [expected](qt::Run& run) {
            std::vector<uint32_t> deliveries;
            run.queue("orders");
            run.send("orders", "a");
            run.workers(2, [&] {
                consume([&](quern::Client&, const quern::Message& message) {
                    if (message.receive_count == 1) std::this_thread::sleep_for(45s);
                    deliveries.push_back(message.receive_count);
                });
            });
            run.drain();
            EXPECT_EQ(deliveries, expected);
        };
    };
    const qt::Report kept = qt::run_with("on receive after: drop", deliveries_are({1}));
    EXPECT_TRUE(kept.ok()) << kept;
    const qt::Report expired = qt::run_with("on receive after: expire", deliveries_are({2, 1}));
    EXPECT_TRUE(expired.ok()) << expired;
}

TEST(Faults, errors_reach_the_caller_with_their_true_outcome) {
    const char* rules =
        "on send out/1 before: error attempts=all\non send out/2 after: drop attempts=all\n"
        "on send out/4 before: error scope=entry";
    const qt::Report report = qt::run_with(rules, [](qt::Run& run) {
        std::string results;
        const auto note = [&](const quern::Result<std::string>& sent) {
            results += (sent ? "ok" : sent.error().code) + " ";
        };
        run.queue("orders");
        run.queue("out");
        run.send("orders", "a");
        run.workers(1, [&] {
            consume([&](quern::Client& client, const quern::Message&) {
                note(client.send("out", "1"));
                note(client.send("out", "2"));
                for (const auto& sent : client.send_all("out", {"3", "4", "5"})) note(sent);
            });
        });
        run.drain();
        const auto stored = quern::Client().receive("out", 10);
        for (const quern::Message& message : *stored) results += message.body;
        run.check(results == "unavailable outcome_unknown ok unavailable ok 235", "results", results);
    });
    EXPECT_EQ(report.status, Status::passed) << report;
}

volatile std::sig_atomic_t got_term = 0;

TEST(Faults, sigterm_sets_a_global_flag_for_one_worker_only) {
    const qt::Report report = qt::run_with("on receive orders/1 after: term", [](qt::Run& run) {
        int starts = 0;
        int exits = 0;
        run.queue("orders");
        run.send("orders", "a");
        run.workers(2, [&] {
            ++starts;
            std::signal(SIGTERM, [](int) { got_term = 1; });
            quern::Client client;
            while (got_term == 0) {
                const auto messages = client.receive("orders", 1, 100ms);
                for (const quern::Message& message : *messages) (void)client.done(message);
            }
            ++exits;
            std::exit(0);
        });
        run.drain();
        EXPECT_EQ(starts, 3);
        EXPECT_EQ(exits, 3);
    });
    EXPECT_TRUE(report.ok()) << report;
}

TEST(Faults, a_subscriptions_handler_may_block_on_a_mutex) {
    const qt::Report report = qt::run_with("on delete before: kill", [](qt::Run& run) {
        int handled = 0;
        run.queue("orders");
        run.send("orders", "a");
        run.workers(1, [&] {
            std::mutex mutex;
            quern::Client client;
            std::unique_lock held(mutex);
            client.subscribe(
                "orders", {},
                [&](const quern::Result<quern::Message>& message) {
                    const std::lock_guard lock(mutex);
                    ++handled;
                    client.done(*message, [](const auto&) {});
                },
                [](const auto&) {});
            const int before = handled;
            std::this_thread::sleep_for(1s);
            EXPECT_EQ(handled, before);
            held.unlock();
            while (!run.stopping()) std::this_thread::sleep_for(1s);
        });
        run.drain();
        EXPECT_EQ(handled, 2);
    });
    EXPECT_TRUE(report.ok()) << report;
}

TEST(Faults, a_client_outside_a_run_reaches_no_cluster) {
    const auto sent = quern::Client().send("orders", "a");
    ASSERT_FALSE(sent.ok());
    EXPECT_EQ(sent.error().code, "not_supported");
}

}  // namespace
