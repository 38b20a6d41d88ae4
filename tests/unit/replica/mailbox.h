// A group whose commands are messages, which stay until the test removes them. The test may damage its disk.
#pragma once

#include <gtest/gtest.h>

#include <functional>
#include <optional>
#include <sstream>
#include <string>
#include <vector>

#include "sim/world/inode.h"
#include "tests/unit/replica/one_voter.h"

namespace quern::replica {

// The state machine. Its snapshots hold the last index and where the messages lie.
struct Mailbox final : NoState {
    struct Source final : SnapshotSource {
        Source(const std::string& text, std::vector<BodyRef> of)
            : state(Buffer::copy_of(text)), bodies(std::move(of)) {}
        Buffer next_chunk(size_t) override { return std::exchange(state, {}); }
        std::vector<BodyRef> next_bodies(size_t) override { return std::exchange(bodies, {}); }
        Buffer state;
        std::vector<BodyRef> bodies;
    };
    void apply(const raft::Entry& entry) override {
        NoState::apply(entry);
        log.push_back(entry);
        if (entry.kind != raft::EntryKind::command) return;
        messages.push_back({entry.index, 0, static_cast<uint32_t>(entry.payload.size())});
        if (on_command) on_command();
    }
    std::string text() const {
        std::ostringstream out;
        out << applied.value;
        for (const BodyRef& body : messages) out << ' ' << body.index.value << ' ' << body.size_bytes;
        return out.str();
    }
    std::unique_ptr<SnapshotSource> freeze() override { return std::make_unique<Source>(text(), messages); }
    Result<void> restore(const std::vector<Buffer>& chunks) override {
        std::string all;
        for (const Buffer& chunk : chunks) all += chunk.text();
        std::istringstream in(all);
        in >> applied.value;
        messages.clear();
        for (BodyRef body; in >> body.index.value >> body.size_bytes;) messages.push_back(body);
        return {};
    }
    std::vector<BodyRef> messages;
    std::vector<raft::Entry> log;  // all that was applied
    std::function<void()> on_command;
};

struct MailboxTest : OneVoter {
    static constexpr GroupId group{1};

    void begin(std::vector<NodeId> voters = {NodeId(1)}) {
        options.payload_cache_bytes = 0;  // so that reads go to the disk
        life = live(machine.env());
        ASSERT_NE(life, nullptr);
        life->start(state, nullptr, std::move(voters));
        run(Duration::seconds(5));
    }
    void end() {
        life.reset();
        state = {};
    }
    void run(Duration time = Duration::seconds(1)) { world.run_for(time); }
    storage::NodeStorage& storage() { return life->storage(); }

    static std::string content(char letter, size_t bytes = 3000) { return std::string(bytes, letter); }
    BodyRef send(char letter, size_t bytes = 3000) {
        const auto position = life->group->propose(Buffer::copy_of(content(letter, bytes)));
        run();
        return {position.value().index, 0, static_cast<uint32_t>(bytes)};
    }
    void take_away(const BodyRef& body) {
        std::erase(state.messages, body);
        life->group->drop_body(body);
    }
    // Returns the content, or the name of the error.
    std::string read(const BodyRef& body) {
        std::string text = "no answer";
        storage().read_bodies(group, {body}, UserId{},
                              [&](const std::vector<Result<Buffer>>& found) { text = text_of(found.at(0)); });
        run();
        return text;
    }
    static std::string text_of(const Result<Buffer>& found) {
        return found ? std::string(found->text()) : std::string(error_name(found.error().code));
    }
    // Flips bits in every copy of the content, in files whose names begin with `begins`. Returns false if there is no
    // copy.
    bool spoil(const std::string& begins, char letter) {
        bool spoilt = false;
        for (const std::string& path : machine.disk().platter().paths()) {
            if (!path.starts_with(begins)) continue;
            sim::Inode& file = *machine.disk().platter().find(path);
            std::vector<uint8_t> bytes(file.size());
            if (!file.read(0, bytes)) continue;
            const std::vector<uint8_t> sought(1000, static_cast<uint8_t>(letter));
            for (auto at = bytes.begin();; at += 1000) {
                at = std::search(at, bytes.end(), sought.begin(), sought.end());
                if (at == bytes.end()) break;
                spoilt |= file.flip_bit(static_cast<uint64_t>(at - bytes.begin()) + 500, 3);
            }
        }
        return spoilt;
    }
    // Passes on an append from the leader of a term. The entry before it must be of the same term.
    void receive(NodeId leader, Term term, std::vector<raft::Entry> entries, LogIndex before = {},
                 LogIndex commit = {}) {
        raft::Message message;
        message.kind = raft::MessageKind::append_request;
        message.group = group;
        message.from = leader;
        message.to = NodeId(1);
        message.term = term;
        message.index = before;
        message.log_term = before ? term : Term{};
        message.commit = commit;
        message.entries = std::move(entries);
        life->group->receive(std::move(message));
    }
    // Passes on an append from node 2 as the leader of term 1, and waits until it is done.
    void hear(std::vector<raft::Entry> entries, LogIndex before, LogIndex commit) {
        receive(NodeId(2), Term(1), std::move(entries), before, commit);
        run(Duration::milliseconds(100));
    }

    // Makes the replica a follower of node 2 that has three messages and knows that two are committed.
    void follow() {
        ASSERT_NO_FATAL_FAILURE(begin({NodeId(1), NodeId(2), NodeId(3)}));
        hear({command(1), command(2), command(3)}, LogIndex{}, LogIndex(2));
        ASSERT_EQ(state.applied, LogIndex(2));
    }
    static raft::Entry command(uint64_t index) {
        const Buffer payload = Buffer::copy_of(content(static_cast<char>('a' + index)));
        return {LogIndex(index), Term(1), raft::EntryKind::command, payload};
    }
    // These return an offer of a snapshot by node 2, and a part of that snapshot.
    static wire::SnapshotOffer offer(uint64_t index, uint64_t term = 1) {
        wire::SnapshotOffer offer;
        offer.group = group;
        offer.incarnation = {5, 6};
        offer.from = NodeId(2);
        offer.term = Term(term);
        offer.meta = {LogIndex(index), Term(1), {{NodeId(1), NodeId(2), NodeId(3)}, {}, {}}};
        return offer;
    }
    static wire::SnapshotChunk chunk(uint64_t index, uint64_t ordinal, const std::string& bytes) {
        wire::SnapshotChunk chunk;
        chunk.group = group;
        chunk.snapshot_index = LogIndex(index);
        chunk.ordinal = ordinal;
        chunk.bytes = Buffer::copy_of(bytes);
        chunk.last = bytes.empty();
        return chunk;
    }

    Mailbox state;
    std::unique_ptr<Life> life;
};

}  // namespace quern::replica
