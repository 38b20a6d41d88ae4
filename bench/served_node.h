// A cluster of one node, in both roles, on loopback. Its event loop has a thread of its own. For benchmarks that
// measure how long the loop is busy with one client while others wait.
#pragma once

#include <stdlib.h>
#include <time.h>

#include <algorithm>
#include <filesystem>
#include <future>
#include <thread>

#include "system/balancer/balancer.h"
#include "system/node/node.h"
#include "system/os/os_env.h"
#include "system/replica/service/queue_service.h"

namespace quern::bench {

constexpr Duration patience = Duration::seconds(60);
constexpr const char* admin_secret = "the administrator's secret";

// Measures the longest turn of a loop. It runs in nearly every turn, so the CPU time between two of its runs is one
// turn's work. (Real time would include what else the machine does.)
class TurnMeter {
public:
    explicit TurnMeter(Env env) : env_(env), timer_(env_.timers), last_ms_(thread_ms()) { tick(); }
    double longest_ms() const { return longest_ms_; }
    void reset() { longest_ms_ = 0; }
    // Returns the CPU time that the calling thread has used, in milliseconds.
    static double thread_ms() {
        timespec spent{};
        clock_gettime(CLOCK_THREAD_CPUTIME_ID, &spent);
        return static_cast<double>(spent.tv_sec) * 1e3 + static_cast<double>(spent.tv_nsec) / 1e6;
    }

private:
    void tick() {
        const double now_ms = thread_ms();
        longest_ms_ = std::max(longest_ms_, now_ms - std::exchange(last_ms_, now_ms));
        timer_.start(env_.clock.now(), [this] { tick(); });
    }

    Env env_;
    OwnedTimer timer_;
    double last_ms_;
    double longest_ms_ = 0;
};

// A cluster of one node, whose loop has a thread of its own.
class ServedNode {
public:
    ServedNode() {
        char folder[] = "/tmp/quern-bench-XXXXXX";
        folder_ = mkdtemp(folder);
        os::OsOptions options;
        options.data_directory = folder_;
        options.log_level = LogLevel::error;
        os_ = std::move(*os::OsEnv::open(options));
        env_.emplace(os_->env());
        node::Config config;
        config.self = NodeId(1);
        config.cluster = {1, 2};
        config.client_at = {"127.0.0.1", 0};
        config.peer_at = {"127.0.0.1", 0};
        config.cluster_secrets = {std::vector<uint8_t>(32, 7)};
        metadata::NodeRecord& self = config.nodes.emplace_back();
        self.id = NodeId(1);
        self.host = "127.0.0.1";
        self.peer_port = 1;
        config.data_groups = 2;
        config.replication = 1;
        config.admin_secret = admin_secret;
        config.tables.polls_max = 1'000'000;
        config.client_memory_bytes = 2ull << 30;
        node_ = std::make_unique<node::Node>(*env_, config, [](const Error&) { std::abort(); });
        node_->start([](const Result<void>& started) { QUERN_ASSERT(started.has_value()); });
        os_->run_until([this] { return node_->healthy(); }, env_->clock.now() + patience);
        meter_ = std::make_unique<TurnMeter>(*env_);
        endpoint_ = node_->balancer()->client_endpoint();
        thread_ = std::thread([this] { os_->run(); });
    }
    ~ServedNode() {
        os_->stop();
        thread_.join();
        meter_.reset();
        node_.reset();
        os_.reset();
        std::filesystem::remove_all(folder_);
    }
    // Calls `question` in the node's loop and returns its answer.
    template <typename F>
    auto ask(F question) {
        std::promise<decltype(question(*node_, *meter_))> answer;
        os_->post([&] { answer.set_value(question(*node_, *meter_)); });
        return answer.get_future().get();
    }
    size_t parked() {
        return ask([](node::Node& node, TurnMeter&) {
            return node.host()->data(GroupId(1))->polls().parked() + node.host()->data(GroupId(2))->polls().parked();
        });
    }
    const Endpoint& endpoint() const { return endpoint_; }
    Instant now() const { return env_->clock.now(); }

private:
    std::string folder_;
    std::unique_ptr<os::OsEnv> os_;
    std::optional<Env> env_;
    std::unique_ptr<node::Node> node_;
    std::unique_ptr<TurnMeter> meter_;
    Endpoint endpoint_;
    std::thread thread_;
};

}  // namespace quern::bench
