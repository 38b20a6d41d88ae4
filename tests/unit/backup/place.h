// A simulated cluster with a client that waits for its answers.
#pragma once

#include <gtest/gtest.h>

#include "harness/backups/memory_store.h"
#include "sim/cluster.h"
#include "system/backup/cut.h"
#include "system/backup/restore.h"

namespace quern::backup {

using Step = metadata::ChangeUpkeep::Step;
using GroupStep = wire::CutRequest::Step;

class Site {
public:
    explicit Site(const sim::ClusterShape& shape) : world_({.seed = 5}), cluster_(world_, shape) {}

    sim::World& world() { return world_; }
    sim::Cluster& cluster() { return cluster_; }
    // Makes a client on a machine of its own. It ends with this object.
    client::Client& add_client(const std::string& key = sim::admin_key_id,
                               const std::string& secret = sim::admin_secret) {
        Env& env = world_.add_machine({.name = "c" + std::to_string(clients_.size() + 1)}).env();
        client::Options options{cluster_.client_endpoints(), key, secret};
        options.request_timeout = Duration::seconds(10);
        return *clients_.emplace_back(std::make_unique<client::Client>(env, std::move(options)));
    }
    Calls calls_of(client::Client& client) {
        return {client, [this](Callback<bool()> done, Duration within) { world_.run_until(std::move(done), within); }};
    }

private:
    sim::World world_;
    sim::Cluster cluster_;
    std::vector<std::unique_ptr<client::Client>> clients_;
};

struct Place {
    explicit Place(const sim::ClusterShape& shape = {.snapshot_entries = 20}) : site(shape) {
        QUERN_ASSERT(site.cluster().wait_healthy(Duration::seconds(20)));
    }
    Result<wire::Response> ask(const std::string& queue, wire::Operation operation) {
        return ask_as(asker ? *asker : calls, queue, std::move(operation));
    }
    static Result<wire::Response> ask_as(Calls& user, const std::string& queue, wire::Operation operation) {
        wire::Request request = request_of(std::move(operation));
        request.queue_name = queue;
        request.is_topic = metadata::is_topic_name(queue);
        const Result<Calls::Answers> answers = user.ask_all({request});
        return answers ? Result<wire::Response>(answers->front()) : fail(answers.error());
    }
    ErrorCode code(const std::string& queue, wire::Operation operation) {
        const Result<wire::Response> answer = ask(queue, std::move(operation));
        return answer ? ErrorCode::ok : answer.error().code;
    }
    template <typename Body>
    Body get(const std::string& queue, wire::Operation operation) {
        return body_of<Body>(ask(queue, std::move(operation))).value();
    }
    void make(const std::string& queue, wire::CreateQueueRequest create = {}) {
        ASSERT_EQ(code(queue, create), ErrorCode::ok);
    }
    void send(const std::string& queue, std::string_view body, const queue::Label& label = {}, int64_t delay_ms = -1) {
        const auto message = client::OutgoingMessage::of(body, label);
        ASSERT_EQ(
            code(queue,
                 wire::SendRequest{{{message.content.span(), message.body_bytes, delay_ms, message.label_bytes}}}),
            ErrorCode::ok);
    }
    std::vector<wire::PeekResponse::Message> peek(const std::string& queue) {
        return get<wire::PeekResponse>(queue, wire::PeekRequest{MessageSeq(1), 1000}).messages;
    }
    Result<Restored> restore_from(Store& store, bool allows_differences = false) {
        const ClusterKeys keys(site.cluster().config_of(*site.cluster().machines().front()).cluster_secrets);
        return restore(calls, Contents::open(store, {}).value(),
                       {.old_keys = &keys, .allows_differences = allows_differences});
    }
    void ask_through(const Calls& other) { asker.emplace(other); }
    void pass(Duration time) { site.world().run_for(time); }

    Site site;
    Calls calls = site.calls_of(site.add_client());
    std::optional<Calls> asker;  // of ask(), if it is not `calls`
};

struct Backup : testing::Test {
    Place old;
    harness::MemoryStore store;
    // Takes a backup, and runs `meanwhile` after its first page.
    Created take(std::function<void()> meanwhile = [] {}) {
        CreateOptions options;
        options.on_progress = [&](uint64_t) { std::exchange(meanwhile, [] {})(); };
        options.on_setback = [](const Error& why) { ADD_FAILURE() << why.to_string(); };
        Calls own = old.site.calls_of(old.site.add_client());
        return create(own, store, options).value();
    }
};

}  // namespace quern::backup
