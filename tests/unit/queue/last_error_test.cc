// Last errors, and redrives that choose by them.
#include "system/queue/label.h"
#include "tests/unit/queue/group_fixture.h"

namespace quern::queue::test {
namespace {

using Numbers = std::vector<uint64_t>;

struct Failing : GroupFixture {
    using GroupFixture::GroupFixture;

    ErrorCode report(const Delivery& message, int64_t visibility_ms, std::string error) {
        const Reply reply = apply(orders, ChangeVisibility{{{receipt(message), visibility_ms, std::move(error)}}});
        return std::get<ChangeVisibilityReply>(reply.result).results.at(0);
    }
    void admit(QueueId source, const std::string& name, std::string_view error, size_t count = 1) {
        contents.clear();
        const uint32_t bytes = append_label({.origin = Origin{.queue = name, .error = error}}, contents);
        AdmitTransfer batch{source, ++batches, ClusterTime{now}, name, std::vector(count, MessageSeq{1})};
        batch.entries.assign(count, {content(bytes), 0, 0, bytes});
        apply(orders, std::move(batch));
    }
    void reload() { group = GroupState::restore(snapshot(group)).value(); }
    // Does a courier's work, without letting time pass.
    Numbers redrive(Choice choice) {
        const uint64_t id = std::get<RedriveReply>(apply(orders, StartRedrive{"to", 0, std::move(choice)}).result).id;
        Numbers moved;
        for (int step = 0; step < 10 && group.transfer_work(orders).redrive != 0; ++step) {
            reload();
            apply(orders, BeginTransfer{QueueId{99}, id});
            for (const uint64_t seq : seqs(group.batch(orders))) moved.push_back(seq);
            if (const uint64_t batch = group.transfer_work(orders).batch)
                apply(orders, EndTransfer{batch, MessageSeq{moved.back()}});
        }
        EXPECT_EQ(group.transfer_work(orders).redrive, 0u);
        return moved;
    }
    uint64_t batches = 0;
};

TEST_AT_EACH_LEVEL(LastError, the_last_one_survives_a_snapshot_and_goes_with_its_dead_letter) {
    Failing f(level, {.receives_max = 2});
    f.send_many(3);
    for (const Delivery& message : f.receive(3)) f.report(message, 0, message.seq.value == 1 ? "" : "first");
    for (const Delivery& message : f.receive(3)) f.report(message, 0, message.seq.value == 2 ? "second" : "");
    f.reload();
    EXPECT_TRUE(f.receive(3).empty());
    f.apply(orders, BeginTransfer{QueueId{8}});
    EXPECT_EQ(f.group.errors_of_batch(orders), (std::vector<std::string>{"", "second", "first"}));
}

TEST_AT_EACH_LEVEL(LastError, needs_a_lease_that_stands_and_may_leave_it_as_it_is) {
    Failing f(level);
    f.send();
    const Delivery message = f.receive(1, 1000).at(0);
    EXPECT_EQ(f.report(message, lease_as_it_is, std::string(limits::last_error_bytes_max, 'e')), ErrorCode::ok);
    EXPECT_EQ(f.report(message, lease_as_it_is, std::string(limits::last_error_bytes_max + 1, 'e')),
              ErrorCode::invalid_argument);
    EXPECT_EQ(f.report(message, 0, "\x1b[2J"), ErrorCode::invalid_argument);
    EXPECT_EQ(f.report(message, -2, "early"), ErrorCode::invalid_argument);
    f.now += 999;
    EXPECT_TRUE(f.receive().empty());
    f.now += 1;
    EXPECT_EQ(f.report(message, lease_as_it_is, "late"), ErrorCode::receipt_stale);
    EXPECT_EQ(f.receive().size(), 1u);
}

TEST_AT_EACH_LEVEL(LastError, is_charged_to_the_owner_until_its_message_goes) {
    Failing f(level);
    f.send_many(2);
    const std::vector<Delivery> messages = f.receive(2);
    for (const Delivery& message : messages) f.report(message, lease_as_it_is, "why");
    EXPECT_EQ(f.group.usage(orders).messages, 12u);
    f.remove(f.receipt(messages[0]));
    EXPECT_EQ(f.group.usage(orders).messages, 6u);
    f.apply(orders, Purge{});
    EXPECT_EQ(f.group.usage(orders).messages, 0u);
}

TEST_AT_EACH_LEVEL(ChosenRedrive, takes_those_of_its_source_and_error_from_behind_many_others) {
    Failing f(level);
    f.send();
    for (int i = 0; i < 3; ++i) f.admit(QueueId{8}, "a", "other", 1000);
    f.admit(QueueId{8}, "a", "chosen");
    f.admit(QueueId{9}, "b", "chosen");
    f.admit(QueueId{8}, "a", "");
    f.admit(QueueId{8}, "a", "chosen");
    EXPECT_EQ(f.redrive({"a", "chosen"}), (Numbers{3002, 3005}));
    EXPECT_EQ(f.redrive({"", ""}), Numbers{3004});
    EXPECT_EQ(f.redrive({"b"}), Numbers{3003});
    EXPECT_EQ(f.counters().ready, 3001u);
    f.apply(orders, StartRedrive{"to"});
    EXPECT_TRUE(f.group.transfer_work(orders).redrive_has_message);
}

TEST_AT_EACH_LEVEL(ChosenRedrive, is_refused_in_a_fifo_queue) {
    Failing f(level, {.fifo = true});
    EXPECT_EQ(error_of(f.apply(orders, StartRedrive{"", 0, {"a"}})), ErrorCode::invalid_argument);
}

}  // namespace
}  // namespace quern::queue::test
