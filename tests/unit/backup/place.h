// A simulated cluster with a client that waits for its answers.
#pragma once

#include <gtest/gtest.h>

#include "harness/backups/site.h"
#include "system/backup/cut.h"
#include "system/backup/restore.h"

namespace quern::backup {

using Step = metadata::ChangeUpkeep::Step;
using GroupStep = wire::CutRequest::Step;

struct Place {
    explicit Place(const sim::ClusterShape& shape = {.snapshot_entries = 20}) : site(5, shape) {
        QUERN_ASSERT(site.cluster().wait_healthy(Duration::seconds(20)));
    }
    Result<wire::Response> ask(const std::string& queue, wire::Operation operation) {
        wire::Request request = request_of(std::move(operation));
        request.queue_name = queue;
        const Result<Calls::Answers> answers = (asker ? *asker : calls).ask_all({request});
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
    Result<Restored> restore_from(Store& store) {
        const ClusterKeys keys(site.cluster().config_of(*site.cluster().machines().front()).cluster_secrets);
        return restore(calls, Contents::open(store, {}).value(), {&keys});
    }
    void ask_through(const Calls& other) { asker.emplace(other); }
    void pass(Duration time) { site.world().run_for(time); }

    harness::BackupSite site;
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
