// Connects to host names over real sockets, with name servers that the test controls.
#include "system/os/net/resolver.h"

#include <gtest/gtest.h>

#include <condition_variable>
#include <mutex>
#include <set>

#include "system/os/net/host_names.h"
#include "system/os/net/tcp_connect.h"
#include "system/os/os_env_parts.h"

namespace quern::os {
namespace {

HostAddresses addresses_of(std::initializer_list<const char*> texts) {
    HostAddresses addresses;
    for (const char* text : texts) addresses.push_back(asio::ip::make_address(text));
    return addresses;
}

// The resolver's threads share it with the test.
class FakeNameServer {
public:
    // Without addresses the name does not exist.
    void set(const std::string& host, std::initializer_list<const char*> addresses) {
        const std::lock_guard lock(mutex_);
        records_[host] = addresses_of(addresses);
    }
    // Look-ups of the name wait until release().
    void hold(const std::string& host) {
        const std::lock_guard lock(mutex_);
        held_.insert(host);
    }
    void release() {
        const std::lock_guard lock(mutex_);
        held_.clear();
        released_.notify_all();
    }
    int look_ups(const std::string& host) {
        const std::lock_guard lock(mutex_);
        return look_ups_[host];
    }
    Result<HostAddresses> look_up(const std::string& host) {
        std::unique_lock lock(mutex_);
        ++look_ups_[host];
        released_.wait(lock, [&] { return !held_.contains(host); });
        if (records_[host].empty()) return fail(ErrorCode::not_found, "no address for " + host);
        return records_[host];
    }

private:
    std::mutex mutex_;
    std::condition_variable released_;
    std::map<std::string, HostAddresses> records_;
    std::set<std::string> held_;
    std::map<std::string, int> look_ups_;
};

struct EventNames final : Log {
    bool enabled(LogLevel) const override { return true; }
    void write(LogLevel, const LogEvent& event, std::string_view) override { names.emplace_back(event.name); }
    std::vector<std::string> names;
};

struct Resolving : testing::Test {
    using Outcome = std::shared_ptr<std::string>;  // the address that was reached, or the error's name

    Resolving() { open(Duration::seconds(10)); }
    ~Resolving() override { names->release(); }
    void open(Duration connect_limit) {
        OsOptions options;
        options.connect_limit = connect_limit;
        os = std::move(*OsEnv::open(options));
        resolver().set_look_up([server = names](const std::string& host) { return server->look_up(host); });
    }
    Resolver& resolver() { return OsAccess::network(*os).resolver(); }
    bool run_until(Callback<bool()> done, Duration limit = Duration::seconds(60)) {
        return os->run_until(std::move(done), os->env().clock.now() + limit);
    }
    // All listeners have the same port.
    void serve(const std::string& host) {
        auto listener = os->env().network.listen({host, port}, [](std::unique_ptr<Connection>) {});
        ASSERT_TRUE(listener.has_value()) << listener.error().to_string();
        port = (*listener)->local().port;
        listeners.push_back(std::move(*listener));
    }
    // The kernel drops requests to connect while a listener's backlog is full.
    void be_silent(const char* address) {
        const asio::ip::tcp::endpoint at(asio::ip::make_address(address), port);
        asio::ip::tcp::acceptor& deaf = deaf_listeners.emplace_back(other_loop, at.protocol());
        deaf.bind(at);
        deaf.listen(0);
        fillers.emplace_back(other_loop).connect(at);
    }
    Outcome begin(const std::string& host) {
        auto outcome = std::make_shared<std::string>();
        os->env().network.connect({host, port}, [outcome](const Result<std::unique_ptr<Connection>>& made) {
            *outcome = made ? (*made)->peer().host : std::string(error_name(made.error().code));
        });
        return outcome;
    }
    std::string await(const Outcome& outcome) {
        run_until([&] { return !outcome->empty(); });
        return *outcome;
    }
    std::string reach(const std::string& host) { return await(begin(host)); }
    void await_look_up(const std::string& host) {
        bool done = false;
        resolver().refresh(host, [&done](const Result<HostAddresses>&) { done = true; });
        ASSERT_TRUE(run_until([&done] { return done; }));
    }

    std::shared_ptr<FakeNameServer> names = std::make_shared<FakeNameServer>();
    EventNames events;
    std::unique_ptr<OsEnv> os;
    std::vector<std::unique_ptr<Listener>> listeners;
    uint16_t port = 0;
    asio::io_context other_loop;
    std::deque<asio::ip::tcp::acceptor> deaf_listeners;
    std::deque<asio::ip::tcp::socket> fillers;
};

TEST_F(Resolving, a_slow_name_delays_no_other_and_is_looked_up_once) {
    serve("127.0.0.1");
    for (const char* host : {"slow", "quick"}) names->set(host, {"127.0.0.1"});
    names->hold("slow");
    const Outcome first = begin("slow");
    const Outcome second = begin("slow");
    EXPECT_EQ(reach("quick"), "127.0.0.1");
    EXPECT_TRUE(os->env().network.is_resolving("slow"));
    names->release();
    EXPECT_EQ(await(first), "127.0.0.1");
    EXPECT_EQ(await(second), "127.0.0.1");
    EXPECT_EQ(names->look_ups("slow"), 1);
}

TEST_F(Resolving, more_names_than_threads_wait_for_their_turn) {
    std::vector<Outcome> outcomes;
    outcomes.reserve(2 * Resolver::threads_max);
    for (size_t i = 0; i < 2 * Resolver::threads_max; ++i) outcomes.push_back(begin("host" + std::to_string(i)));
    for (const Outcome& outcome : outcomes) EXPECT_EQ(await(outcome), "not_found");
}

TEST_F(Resolving, does_not_count_against_the_time_to_connect) {
    open(Duration::milliseconds(50));
    names->hold("slow");
    const Outcome outcome = begin("slow");
    EXPECT_FALSE(run_until([&] { return !outcome->empty(); }, Duration::milliseconds(200)));
    names->release();
    EXPECT_EQ(await(outcome), "not_found");
}

TEST_F(Resolving, the_last_addresses_serve_while_name_servers_fail_or_are_silent) {
    serve("127.0.0.1");
    names->set("peer", {"127.0.0.1"});
    ASSERT_EQ(reach("peer"), "127.0.0.1");
    names->set("peer", {});
    EXPECT_EQ(reach("peer"), "127.0.0.1");
    names->hold("peer");
    EXPECT_EQ(reach("peer"), "127.0.0.1");
    listeners.clear();
    EXPECT_EQ(reach("peer"), "connection_refused");  // peers take this as a sign that a process has died
}

TEST_F(Resolving, a_changed_address_is_used_although_the_old_one_accepts) {
    serve("127.0.0.1");
    serve("127.0.0.2");
    names->set("peer", {"127.0.0.1"});
    ASSERT_EQ(reach("peer"), "127.0.0.1");
    names->set("peer", {"127.0.0.2"});
    await_look_up("peer");
    EXPECT_EQ(reach("peer"), "127.0.0.2");
}

TEST_F(Resolving, a_late_response_joins_a_connect_to_the_old_address) {
    serve("127.0.0.1");
    be_silent("127.0.0.2");
    names->set("peer", {"127.0.0.2"});
    await_look_up("peer");
    names->set("peer", {"127.0.0.1"});
    names->hold("peer");
    const Outcome outcome = begin("peer");
    EXPECT_FALSE(run_until([&] { return !outcome->empty(); }, Duration::milliseconds(300)));
    names->release();
    EXPECT_EQ(await(outcome), "127.0.0.1");
}

TEST_F(Resolving, silent_and_refusing_addresses_do_not_hide_one_that_works) {
    serve("127.0.0.1");
    be_silent("127.0.0.2");
    be_silent("127.0.0.4");
    names->set("peer", {"127.0.0.2", "127.0.0.3", "127.0.0.4", "127.0.0.1"});
    EXPECT_EQ(reach("peer"), "127.0.0.1");
    await_look_up("peer");
    EXPECT_EQ(resolver().known("peer"), addresses_of({"127.0.0.1", "127.0.0.2", "127.0.0.3", "127.0.0.4"}));
}

TEST_F(Resolving, address_families_take_turns) {
    EXPECT_EQ(alternate_families(addresses_of({"::1", "::2", "::3", "::4", "127.0.0.1", "127.0.0.2"})),
              addresses_of({"::1", "127.0.0.1", "::2", "127.0.0.2", "::3", "::4"}));
    EXPECT_EQ(alternate_families({}), HostAddresses{});
}

TEST_F(Resolving, a_name_that_fails_is_logged_once_and_so_is_its_recovery) {
    resolver().log_to(events);
    for (int round = 0; round < 3; ++round) {
        names->set("peer", {});
        for (int i = 0; i < 5; ++i) await_look_up("peer");
        names->set("peer", {"127.0.0.1"});
        await_look_up("peer");
    }
    std::erase(events.names, "name_resolved_slowly");  // on a busy machine
    EXPECT_EQ(events.names, (std::vector<std::string>{"name_not_resolved", "name_resolved"}));
}

TEST_F(Resolving, listening_at_a_name_that_was_resolved_ahead_needs_no_look_up) {
    names->set("own", {"::1", "127.0.0.1"});
    resolve_ahead(*os, {"own", "own", "0.0.0.0", ""});
    serve("own");
    EXPECT_EQ(listeners.at(0)->local().host, "127.0.0.1");
    EXPECT_EQ(names->look_ups("own"), 1);
    EXPECT_EQ(names->look_ups("0.0.0.0"), 0);
}

TEST_F(Resolving, shutdown_does_not_wait_for_a_look_up) {
    names->hold("slow");
    const Outcome outcome = begin("slow");
    while (names->look_ups("slow") == 0) run_until([] { return false; }, Duration::milliseconds(1));
    os.reset();
    EXPECT_EQ(outcome.use_count(), 1);
    EXPECT_EQ(*outcome, "");
}

}  // namespace
}  // namespace quern::os
