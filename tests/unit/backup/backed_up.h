// The fixture for tests that back up one cluster and restore into another.
#pragma once

#include "system/metadata/validate.h"
#include "tests/unit/backup/place.h"

namespace quern::backup {

using Bodies = std::vector<std::string>;

constexpr int64_t one_day_ms = 24LL * 3600 * 1000;
inline const sim::ClusterShape single_node{.storage_nodes = 1};

// Returns bodies that differ, and whose lengths go up and down.
inline Bodies numbered_bodies(size_t count) {
    Bodies bodies;
    for (size_t i = 0; i < count; ++i) bodies.push_back(std::to_string(i) + std::string(i % 100 == 0 ? 300 : 0, 'x'));
    return bodies;
}

// A cluster and the place where its backups go.
struct BackedUp : Place {
    explicit BackedUp(const sim::ClusterShape& shape = single_node) : Place(shape) {}

    wire::QueueStatusResponse status(const std::string& queue) {
        return get<wire::QueueStatusResponse>(queue, wire::QueueStatusRequest{});
    }
    void set(const std::string& queue, std::string_view attribute, const QueueAttributes& from) {
        ASSERT_EQ(code(queue, wire::SetAttributesRequest{from, metadata::attribute_bit(attribute)}), ErrorCode::ok);
    }
    void purge(const std::string& queue) { ASSERT_EQ(code(queue, wire::PurgeRequest{}), ErrorCode::ok); }
    void send_all(const std::string& queue, const Bodies& bodies, const queue::Label& label = {}) {
        for (size_t from = 0; from < bodies.size(); from += limits::batch_entries_max) {
            std::vector<client::OutgoingMessage> kept;
            wire::SendRequest request;
            for (size_t i = from; i < std::min(bodies.size(), from + limits::batch_entries_max); ++i) {
                const client::OutgoingMessage& one = kept.emplace_back(client::OutgoingMessage::of(bodies[i], label));
                request.entries.push_back({one.content.span(), one.body_bytes, -1, one.label_bytes});
            }
            for (const queue::SendResult& result : get<wire::SendResponse>(queue, request).results)
                ASSERT_EQ(result.error, ErrorCode::ok);
        }
    }
    Bodies bodies(const std::string& queue) {
        Bodies all;
        for (MessageSeq last;;) {
            const auto page =
                body_of<wire::PeekResponse>(ask_as(calls, queue, wire::PeekRequest{last.next(), 1000})).value();
            if (page.messages.empty()) return all;
            for (const wire::PeekResponse::Message& one : page.messages) all.emplace_back(one.message.body());
            last = page.messages.back().message.seq;
        }
    }
    std::vector<wire::ReceivedMessage> receive(const std::string& queue, int64_t visibility_ms, uint32_t count = 1) {
        return get<wire::ReceiveResponse>(queue, wire::ReceiveRequest{count, 0, visibility_ms}).messages;
    }
    // Makes "jobs" and its dead-letter queue "dead", and lets one message fail with the error "broken".
    void make_dead_letter(const QueueAttributes& of_dead = {}) {
        make("dead", {of_dead, {}});
        make("jobs", {{.receives_max = 1, .retention_ms = 60'000}, {}, metadata::QueuePolicies{"dead"}});
        send("jobs", "poison");
        const wire::ReceiptBytes receipt = receive("jobs", 5000).at(0).receipt;
        ASSERT_EQ(code("jobs", wire::ChangeVisibilityRequest{{{receipt, 0, "broken"}}}), ErrorCode::ok);
        ASSERT_TRUE(receive("jobs", 0).empty());
    }
    Manifest back_up() { return create(calls, store, {.lead = Duration::milliseconds(300)}).value().manifest; }
    Result<SentAgain> resend(const std::string& from, const std::string& to, const SendAgainOptions& options = {}) {
        const Contents contents = Contents::open(store, {}).value();
        const metadata::QueueName name{metadata::default_account, from};
        return send_again(asker ? *asker : calls, contents, *contents.catalogue().find_queue(name), to, on_progress,
                          options);
    }
    // Runs `action` once, when a send has stored its first batch.
    void after_first_batch(const std::function<void()>& action) {
        on_progress = [action, is_first = true](uint64_t) mutable {
            if (std::exchange(is_first, false)) action();
        };
    }
    void expect_refusal(const std::string& from, const std::string& to, std::string_view sentence) {
        const uint64_t before = status(to).counters.sent;
        const Result<SentAgain> sent = resend(from, to);
        ASSERT_FALSE(sent) << sentence;
        EXPECT_TRUE(sent.error().detail.starts_with("nothing was sent")) << sent.error().detail;
        EXPECT_NE(sent.error().detail.find(sentence), std::string::npos) << sent.error().detail;
        EXPECT_EQ(status(to).counters.sent, before);
    }

    harness::MemoryStore store;
    OnProgress on_progress = [](uint64_t) {};
};

}  // namespace quern::backup
