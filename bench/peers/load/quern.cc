// Quern through <quern/client.h>, as a user's program would use it, or through its SQS gateway.
#include <fmt/format.h>
#include <quern/client.h>

#include <condition_variable>
#include <cstdio>
#include <map>
#include <mutex>

#include "bench/peers/load/backend.h"

namespace peers {
namespace {

quern::Client connect_to(uint64_t port) {
    quern::Options options;
    options.endpoints = {fmt::format("127.0.0.1:{}", port)};
    return quern::Client(options);
}

template <typename T>
void check(const quern::Result<T>& result) {
    if (!result) fail(result.error().text);
}

class QuernSender : public Sender {
public:
    QuernSender(const Options& options, uint64_t port)
        : options_(options), destinations_(options.destinations()), client_(connect_to(port)) {}

    void submit(uint64_t id, std::string_view body) override {
        const std::string& to = destinations_[id % destinations_.size()];
        const bool publishes = options_.subscribers != 0;
        // A program that sends one message at a time uses the blocking call.
        if (options_.in_flight == 1)
            return completed(id, publishes ? client_.publish(to, body) : client_.send(to, body));
        const auto done = [this, id](const quern::Result<std::string>& sent) { completed(id, sent); };
        publishes ? client_.publish(to, body, {}, done) : client_.send(to, body, done);
    }

    void collect(std::vector<uint64_t>& acknowledged, std::chrono::microseconds timeout) override {
        std::unique_lock lock(mutex_);
        changed_.wait_for(lock, timeout, [&] { return !ids_.empty() || !error_.empty(); });
        if (!error_.empty()) fail(error_);
        acknowledged.insert(acknowledged.end(), ids_.begin(), ids_.end());
        ids_.clear();
    }

private:
    void completed(uint64_t id, const quern::Result<std::string>& sent) {
        std::unique_lock lock(mutex_);
        if (sent) ids_.push_back(id);
        if (!sent) error_ = sent.error().text;
        lock.unlock();
        changed_.notify_one();
    }

    const Options& options_;
    const std::vector<std::string> destinations_;
    std::mutex mutex_;
    std::condition_variable changed_;
    std::vector<uint64_t> ids_;
    std::string error_;
    quern::Client client_;  // last, because its callbacks use the other members
};

class QuernReceiver : public Receiver {
public:
    QuernReceiver(const Options& options, std::vector<std::string> queues, uint64_t port)
        : options_(options), queues_(std::move(queues)), client_(connect_to(port)) {
        if (queues_.size() == 1) return;
        for (size_t i = 0; i < queues_.size(); ++i) poll(i);
    }

    void receive(const Handler& handler) override {
        wait_for_deletes(options_.prefetch);  // or a run could count messages whose deletes only pile up
        if (queues_.size() == 1) return take(client_.receive(queues_[0], options_.prefetch, wait), handler);
        std::vector<Arrival> arrivals;
        {
            std::unique_lock lock(mutex_);
            changed_.wait_for(lock, wait, [&] { return !arrivals_.empty(); });
            arrivals.swap(arrivals_);
        }
        for (const Arrival& arrival : arrivals) {
            take(arrival.messages, handler);
            poll(arrival.queue);
        }
    }

    void finish() override { wait_for_deletes(0); }

private:
    using Messages = quern::Result<std::vector<quern::Message>>;
    struct Arrival {
        size_t queue = 0;
        Messages messages;
    };

    // Each of several queues has one long poll at a time.
    void poll(size_t queue) {
        client_.receive(queues_[queue], options_.prefetch, std::chrono::seconds(20), [this, queue](Messages messages) {
            std::unique_lock lock(mutex_);
            arrivals_.push_back({queue, std::move(messages)});
            lock.unlock();
            changed_.notify_one();
        });
    }

    void take(const Messages& messages, const Handler& handler) {
        check(messages);
        {
            const std::lock_guard lock(mutex_);
            deleting_ += messages->size();
        }
        for (const quern::Message& message : *messages) {
            handler(message.body);
            client_.done(message, [this](const quern::Result<quern::Done>& result) { deleted(result); });
        }
    }

    void deleted(const quern::Result<quern::Done>& result) {
        std::unique_lock lock(mutex_);
        if (!result) error_ = result.error().text;
        const bool enough = --deleting_ == goal_;
        lock.unlock();
        if (enough) changed_.notify_one();
    }

    // The client's timeout bounds the wait.
    void wait_for_deletes(uint64_t left) {
        std::unique_lock lock(mutex_);
        goal_ = left;
        changed_.wait(lock, [&] { return deleting_ <= left; });
        if (!error_.empty()) fail(error_);
    }

    const Options& options_;
    const std::vector<std::string> queues_;
    std::mutex mutex_;
    std::condition_variable changed_;
    std::vector<Arrival> arrivals_;
    uint64_t deleting_ = 0;
    uint64_t goal_ = 0;
    std::string error_;
    quern::Client client_;  // last, because its callbacks use the other members
};

class Quern : public Backend {
public:
    explicit Quern(const Options& options) : options_(options), client_(connect_to(options.ports[0])) {}

    void create_queue() override {
        if (options_.subscribers != 0) check(client_.create_topic(options_.queue));
        for (const std::string& queue : options_.queues()) {
            check(client_.create_queue(queue, {.visibility = std::chrono::minutes(10)}));
            if (options_.subscribers != 0) check(client_.subscribe_queue(options_.queue, queue));
        }
    }
    void delete_queue() override {
        if (options_.subscribers != 0) check(client_.delete_topic(options_.queue));
        for (const std::string& queue : options_.queues()) check(client_.delete_queue(queue));
    }

    uint64_t stored() override {
        uint64_t messages = 0;
        for (const std::string& queue : options_.queues()) {
            const std::string status = show("queue", queue);
            messages += member(status, "ready") + member(status, "leased");
        }
        return messages;
    }

    std::unique_ptr<Sender> sender(uint64_t window) override {
        const size_t node = leader(options_.subscribers != 0 ? "topic" : "queue", options_.destinations()[0]);
        if (options_.system == "sqs") return make_sqs_sender(options_, options_.sqs_ports[node], window);
        return std::make_unique<QuernSender>(options_, options_.ports[node]);
    }

    std::unique_ptr<Receiver> receiver() override {
        const std::vector<std::string> queues = options_.queues_of(receivers_++);
        const size_t node = leader("queue", queues[0]);
        if (options_.system == "sqs") return make_sqs_receiver(options_, options_.sqs_ports[node]);
        return std::make_unique<QuernReceiver>(options_, queues, options_.ports[node]);
    }

private:
    // The client library has no call for a queue's counts or its leader.
    std::string show(std::string_view kind, const std::string& name) const {
        const std::string command =
            fmt::format("quern --json --endpoint 127.0.0.1:{} {} show {}", options_.ports[0], kind, name);
        FILE* pipe = popen(command.c_str(), "r");
        if (pipe == nullptr) fail("cannot run " + command);
        std::string output(size_t{1} << 20, '\0');
        output.resize(std::fread(output.data(), 1, output.size(), pipe));
        if (pclose(pipe) != 0) fail(command + " failed: " + output);
        return output;
    }

    static uint64_t member(const std::string& json, std::string_view name) {
        const std::string key = fmt::format("\"{}\":", name);
        const size_t at = json.find(key);
        if (at == std::string::npos) fail(fmt::format("no {} in {}", name, json));
        return std::stoull(json.substr(at + key.size()));
    }

    size_t leader(std::string_view kind, const std::string& name) {
        if (options_.ports.size() == 1) return 0;
        uint64_t& node = leaders_[name];
        if (node == 0) node = member(show(kind, name), "leader");
        if (node == 0 || node > options_.ports.size()) fail("none of the nodes leads the queue");
        return node - 1;
    }

    const Options& options_;
    quern::Client client_;
    std::map<std::string, uint64_t> leaders_;
    size_t receivers_ = 0;
};

}  // namespace

std::unique_ptr<Backend> make_quern(const Options& options) { return std::make_unique<Quern>(options); }

}  // namespace peers
