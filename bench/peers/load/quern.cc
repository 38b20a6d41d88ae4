// Quern through <quern/client.h>, as a user's program would use it, or through its SQS gateway.
#include <fmt/format.h>
#include <quern/client.h>

#include <condition_variable>
#include <cstdio>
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
    QuernSender(const Options& options, uint64_t port) : options_(options), client_(connect_to(port)) {}

    void submit(uint64_t id, std::string_view body) override {
        // A program that sends one message at a time uses the blocking call.
        if (options_.in_flight == 1) return completed(id, client_.send(options_.queue, body));
        client_.send(options_.queue, body, [this, id](const quern::Result<std::string>& sent) { completed(id, sent); });
    }

    void collect(std::vector<uint64_t>& acknowledged, std::chrono::milliseconds timeout) override {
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
    std::mutex mutex_;
    std::condition_variable changed_;
    std::vector<uint64_t> ids_;
    std::string error_;
    quern::Client client_;  // last, because its callbacks use the other members
};

class QuernReceiver : public Receiver {
public:
    QuernReceiver(const Options& options, uint64_t port) : options_(options), client_(connect_to(port)) {}

    void receive(const Handler& handler) override {
        wait_for_deletes(options_.prefetch);  // or a run could count messages whose deletes only pile up
        const auto messages = client_.receive(options_.queue, options_.prefetch, wait);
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

    void finish() override { wait_for_deletes(0); }

private:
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
    std::mutex mutex_;
    std::condition_variable changed_;
    uint64_t deleting_ = 0;
    uint64_t goal_ = 0;
    std::string error_;
    quern::Client client_;  // last, because its callbacks use the other members
};

class Quern : public Backend {
public:
    explicit Quern(const Options& options) : options_(options), client_(connect_to(options.ports[0])) {}

    void create_queue() override {
        check(client_.create_queue(options_.queue, {.visibility = std::chrono::minutes(10)}));
    }
    void delete_queue() override { check(client_.delete_queue(options_.queue)); }

    uint64_t stored() override {
        const std::string status = show_queue();
        return member(status, "ready") + member(status, "leased");
    }

    std::unique_ptr<Sender> sender(uint64_t window) override {
        if (options_.system == "sqs") return make_sqs_sender(options_, options_.sqs_ports[leader()], window);
        return std::make_unique<QuernSender>(options_, options_.ports[leader()]);
    }

    std::unique_ptr<Receiver> receiver() override {
        if (options_.system == "sqs") return make_sqs_receiver(options_, options_.sqs_ports[leader()]);
        return std::make_unique<QuernReceiver>(options_, options_.ports[leader()]);
    }

private:
    // The client library has no call for a queue's counts or its leader.
    std::string show_queue() const {
        const std::string command =
            fmt::format("quern --json --endpoint 127.0.0.1:{} queue show {}", options_.ports[0], options_.queue);
        FILE* pipe = popen(command.c_str(), "r");
        if (pipe == nullptr) fail("cannot run " + command);
        std::string output(65536, '\0');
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

    size_t leader() {
        if (leader_ == 0) leader_ = member(show_queue(), "leader");
        if (leader_ == 0 || leader_ > options_.ports.size()) fail("none of the nodes leads the queue");
        return leader_ - 1;
    }

    const Options& options_;
    quern::Client client_;
    uint64_t leader_ = 0;
};

}  // namespace

std::unique_ptr<Backend> make_quern(const Options& options) { return std::make_unique<Quern>(options); }

}  // namespace peers
