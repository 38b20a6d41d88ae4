// Tests what the reference model requires of tenants (Q28), redrives (Q30) and the time of a move (Q26).
#include <gtest/gtest.h>

#include "harness/model/group_judge.h"

namespace quern::harness {
namespace {

// A log in which each command has an entry of its own. The commands are for queue 7, unless `id` is changed.
class TurnLog {
public:
    explicit TurnLog(const QueueAttributes& attributes = {}) { log(queue::EnsureQueue{attributes, {}}); }

    void log(decltype(queue::Command::operation) operation, const queue::Reply& reply = {queue::Done{}}) {
        judge->begin(judge->index().next(), ClusterTime{now_ms}, 0, newest_level);
        judge->command({id, CatalogueVersion(5), UserId(1), {}, std::move(operation)}, reply);
    }
    void send(std::string_view group = {}, std::string_view deduplication = {}) {
        std::string content = "x";
        const uint32_t label_bytes = queue::append_label({group, deduplication}, content);
        log(queue::Send{{{as_bytes(content), 1, -1, label_bytes}}},
            {queue::SendReply{{{ErrorCode::ok, state().next_seq()}}}});
    }
    void receive(uint64_t seq) {
        const ClusterTime now{now_ms};
        const BodyRef content{{}, 0, state().find(MessageSeq(seq))->size_bytes};
        log(queue::Receive{1, 1'000},
            {queue::ReceiveReply{{{MessageSeq(seq), LeaseEpoch(1), content, 1, 1, now, now, now.plus_ms(1'000)}}}});
    }
    void start_redrive(const std::string& destination, uint32_t per_second = 0) {
        log(queue::StartRedrive{destination, per_second}, {queue::RedriveReply{1}});
    }
    void redrive(std::vector<MessageSeq> taken, QueueId source = {}) {
        log(queue::BeginTransfer{QueueId(8), 1, source}, {queue::BeginReply{std::move(taken), {}}});
    }
    // Returns the first violation without its position in the log, or nothing.
    std::string violation() const {
        if (verdict.good()) return {};
        const Violation& first = verdict.violations().front();
        return first.invariant + first.text.substr(first.text.find(':'));
    }

    Verdict verdict;
    Effects effects;
    GroupJudge first_group{GroupId(1), effects, verdict};
    GroupJudge second_group{GroupId(2), effects, verdict};
    GroupJudge* judge = &first_group;
    QueueId id{7};
    int64_t now_ms = 1'000;

private:
    const ReferenceQueue& state() const { return judge->queues().at(id); }
};

TEST(TenantTurns, a_tenant_with_sixteen_leases_yields_to_one_with_none) {
    for (const uint64_t leases : {15U, 16U}) {
        TurnLog log;
        for (uint64_t seq = 1; seq <= leases + 1; ++seq) log.send("busy");
        for (uint64_t seq = 1; seq <= leases; ++seq) log.receive(seq);
        log.send("quiet");
        log.receive(leases + 1);
        EXPECT_EQ(log.violation(),
                  leases < 16 ? "" : "Q28: message 17 goes before tenant 'quiet', who holds fewer leases");
    }
}

TEST(TenantTurns, no_tenant_is_served_twice_while_another_waits) {
    for (const uint64_t second : {3U, 2U}) {
        TurnLog log;
        for (const char* tenant : {"a", "a", "b"}) log.send(tenant);
        log.receive(1);
        log.receive(second);
        EXPECT_EQ(log.violation(),
                  second == 3 ? "" : "Q28: message 2 goes before tenant 'b', who has waited for a whole round");
    }
}

TEST(RedriveBatches, hold_only_messages_from_before_the_start) {
    for (const uint64_t taken : {1U, 2U}) {
        TurnLog log;
        log.send();
        log.start_redrive("target");
        log.send();
        log.redrive({MessageSeq(taken)});
        EXPECT_EQ(log.violation(), taken == 1 ? "" : "Q30: a redrive takes a message that came after it had begun");
    }
}

TEST(RedriveBatches, return_dead_letters_to_their_own_source) {
    for (const uint64_t source : {8U, 9U}) {
        TurnLog log;
        log.effects.batches[{QueueId(8), 1}] = {log.id, {{MessageSeq(1), {.body_hash = ContentHash::of({}).whole}}}};
        log.log(queue::AdmitTransfer{QueueId(8), 1, {}, "orders", {MessageSeq(1)}, {queue::SendEntry{}}},
                {queue::AdmitReply{MessageSeq(1)}});
        log.start_redrive("");
        log.redrive({MessageSeq(1)}, QueueId(source));
        EXPECT_EQ(log.violation(),
                  source == 8 ? "" : "Q30: a redrive takes a dead letter back to a queue from which it did not come");
    }
}

TEST(RedriveBatches, go_to_the_requested_queue) {
    for (const std::string destination : {"q8", "q9"}) {
        TurnLog log;
        log.effects.journal.name_of = [](QueueId id) {
            return std::optional(JournalName{"q" + std::to_string(id.value), id});
        };
        log.send();
        log.start_redrive(destination);
        log.redrive({MessageSeq(1)});
        EXPECT_EQ(log.violation(), destination == "q8" ? "" : "Q30: a redrive takes messages to q8 instead of q9");
    }
}

TEST(RedriveBatches, keep_the_order_of_a_fifo_group) {
    for (const uint64_t first : {1U, 2U}) {
        QueueAttributes attributes;
        attributes.fifo = true;
        TurnLog log(attributes);
        log.send("g", "one");
        log.send("g", "two");
        log.start_redrive("target.fifo");
        log.redrive({MessageSeq(first), MessageSeq(3 - first)});
        EXPECT_EQ(log.violation(), first == 1 ? "" : "Q7: message 2 has overtaken an earlier one of group g");
    }
}

TEST(RedriveBatches, keep_to_the_rate) {
    for (const int64_t pause_ms : {500, 499}) {
        TurnLog log;
        log.send();
        log.send();
        log.start_redrive("target", 2);
        log.redrive({MessageSeq(1)});
        log.effects.dropped.insert(QueueId(8));  // so the batch may end without its admission
        log.log(queue::EndTransfer{1});
        log.now_ms += pause_ms;
        log.redrive({MessageSeq(1)});
        EXPECT_EQ(log.violation(), pause_ms == 500 ? "" : "Q30: a redrive is too fast");
    }
}

TEST(QueueAdoption, waits_for_the_time_of_the_old_group) {
    for (const int64_t adopted_ms : {2'000, 1'999}) {
        TurnLog log;
        log.now_ms = 2'000;
        log.log(queue::SealQueue{});
        log.judge = &log.second_group;
        log.now_ms = adopted_ms;
        log.log(queue::AdoptQueue{});
        EXPECT_EQ(log.violation(),
                  adopted_ms == 2'000 ? "" : "Q26: queue 7 is adopted for move 5, but no group had closed it by then");
    }
}

}  // namespace
}  // namespace quern::harness
