// Salvage of a disk whose groups are ahead of or behind each other, or missing.
#include "system/metadata/validate.h"
#include "tests/unit/disk/scripted_cluster.h"

namespace quern::disk {
namespace {

// Calls `check` for every combination of log lengths from `least` to `most`.
void for_all_lengths(const Lengths& least, const Lengths& most, const std::function<void(const Lengths&)>& check) {
    for (size_t zero = least.at(0); zero <= most.at(0); ++zero) {
        for (size_t one = least.at(1); one <= most.at(1); ++one) {
            for (size_t two = least.at(2); two <= most.at(2); ++two) {
                SCOPED_TRACE(testing::Message() << "lengths " << zero << " " << one << " " << two);
                check({{0, zero}, {1, one}, {2, two}});
            }
        }
    }
}

TEST_AT_EACH_LEVEL(SalvageGroups, a_dead_letter_is_saved_once_however_far_source_and_target_have_come) {
    Script script(level);
    script.create("dead");
    script.create("jobs", {.receives_max = 1, .visibility_ms = 0}, "dead");
    script.send("jobs", "poison");
    const Lengths before = script.lengths();
    script.apply("jobs", queue::Receive{});
    script.apply("jobs", queue::Receive{});
    script.apply("jobs", queue::BeginTransfer{script.record("dead").id});
    const size_t begun = script.logs[2].size();
    const std::string body = "poison";
    script.apply("dead",
                 queue::AdmitTransfer{
                     script.record("jobs").id, 1, script.now, "jobs", {MessageSeq(1)}, {Script::entry_of(body)}});
    script.apply("jobs", queue::EndTransfer{1, MessageSeq(1)});
    for_all_lengths(before, script.lengths(), [&](const Lengths& lengths) {
        Stopped node(script, lengths);
        Salvaged result({&node});
        const bool has_arrived = lengths.at(1) == script.logs[1].size();
        EXPECT_EQ(result.queues["dead"].size(), has_arrived ? 1u : 0u);
        // A source that knows of no batch yet cannot tell which of its messages the target has.
        EXPECT_EQ(result.queues["jobs"].size(), has_arrived && lengths.at(2) >= begun ? 0u : 1u);
        const bool is_put_back = !has_arrived && lengths.at(2) == script.logs[2].size();
        EXPECT_EQ(result.says("1 message that had left queue jobs") && result.says("it is back"), is_put_back);
        EXPECT_TRUE(result.complete) << result.said;
    });
}

TEST_AT_EACH_LEVEL(SalvageGroups, the_rest_of_a_partly_admitted_batch_stays_in_its_source) {
    Script script(level);
    script.create("dead", {.queue_messages_max = 1});
    script.create("jobs", {.receives_max = 1, .visibility_ms = 0}, "dead");
    const Bodies bodies{"admitted", "left behind"};
    for (const std::string& body : bodies) script.send("jobs", body);
    script.apply("jobs", queue::Receive{2});
    script.apply("jobs", queue::Receive{2});
    script.apply("jobs", queue::BeginTransfer{script.record("dead").id});
    ASSERT_EQ(script.states[2].batch(script.record("jobs").id).size(), 2u);
    script.apply("dead", queue::AdmitTransfer{script.record("jobs").id,
                                              1,
                                              script.now,
                                              "jobs",
                                              {MessageSeq(1), MessageSeq(2)},
                                              {Script::entry_of(bodies[0]), Script::entry_of(bodies[1])}});
    const Lengths before_the_end = script.lengths();
    script.apply("jobs", queue::EndTransfer{1, MessageSeq(1)});
    for (const Lengths& lengths : {before_the_end, script.lengths()}) {
        Stopped node(script, lengths);
        Salvaged result({&node});
        EXPECT_EQ(result.queues["dead"], Bodies{"admitted"});
        EXPECT_EQ(result.queues["jobs"], Bodies{"left behind"});
    }
}

// Moves "jobs" from group 1 to group 2, with a pre-copy of its first message. The old copy is not dropped yet.
Lengths move_jobs(Script& script) {
    script.create("jobs");
    script.apply(2, {}, {}, queue::Tick{});
    script.send("jobs", "ahead");
    const QueueId id = script.record("jobs").id;
    const Buffer precopy = script.bytes_of(1, script.states[1].precopy_of(id, {}).value());
    script.send("jobs", "with the image");
    Lengths before = script.lengths();
    script.change(metadata::MoveQueue{id, GroupId(2), script.record("jobs").version});
    const CatalogueVersion move = script.record("jobs").move;
    script.apply(2, id, move, queue::AdoptQueue{precopy.span(), move});
    script.apply(1, id, move, queue::SealQueue{});
    const Buffer image = script.bytes_of(1, script.states[1].image_of(id, MessageSeq(2)).value());
    script.apply(2, id, move, queue::AdoptQueue{image.span(), move});
    script.change(metadata::DecideMove{id, move, true});
    script.ensure("jobs");
    script.send("jobs", "afterwards");
    return before;
}

TEST_AT_EACH_LEVEL(SalvageGroups, a_moving_queue_is_saved_once_however_far_each_group_has_come) {
    Script script(level);
    const Lengths before = move_jobs(script);
    for_all_lengths(before, script.lengths(), [&](const Lengths& lengths) {
        Stopped node(script, lengths);
        Salvaged result({&node});
        Bodies expected{"ahead", "with the image"};
        if (lengths.at(2) == script.logs[2].size()) expected.emplace_back("afterwards");
        EXPECT_EQ(result.queues["jobs"], expected) << result.said;
    });
}

TEST_AT_EACH_LEVEL(SalvageGroups, a_precopy_of_all_messages_does_not_stand_in_for_the_queue) {
    Script script(level);
    script.create("jobs");
    script.send("jobs", "ahead");
    const QueueId id = script.record("jobs").id;
    script.change(metadata::MoveQueue{id, GroupId(2), script.record("jobs").version});
    const CatalogueVersion move = script.record("jobs").move;
    const Buffer precopy = script.bytes_of(1, script.states[1].precopy_of(id, move).value());
    script.apply(2, id, move, queue::AdoptQueue{precopy.span(), move});
    Stopped node(script);
    EXPECT_EQ(Salvaged({&node}).all, Bodies{"ahead"});
}

TEST_AT_EACH_LEVEL(SalvageGroups, a_move_survives_any_damaged_entry_of_the_new_group) {
    Script script(level);
    move_jobs(script);
    const std::vector<Buffer> log = script.logs[2];
    for (size_t i = 0; i + 1 < log.size(); ++i) {
        Stopped node(script);
        node.spoil("wal", log[i].text());
        Salvaged result({&node});
        EXPECT_EQ(result.queues["jobs"], (Bodies{"ahead", "with the image", "afterwards"})) << i << result.said;
    }
    Stopped new_group_alone(script, {{0, script.logs[0].size()}, {2, log.size()}});
    new_group_alone.spoil("wal", log[0].text());
    EXPECT_EQ(Salvaged({&new_group_alone}).queues["jobs"], (Bodies{"ahead", "with the image", "afterwards"}));
}

TEST_AT_EACH_LEVEL(SalvageGroups, the_queues_of_a_missing_group_are_named) {
    Script script(level);
    for (const char* name : {"here", "elsewhere"}) {
        script.create(name);
        script.send(name, name);
    }
    Stopped node(script, {{0, 3}, {1, 2}});
    const Salvaged result({&node});
    EXPECT_EQ(result.all, Bodies{"here"});
    EXPECT_NE(result.record("elsewhere"), nullptr);
    EXPECT_TRUE(!result.complete && result.says("missing: the messages of queue elsewhere: no directory holds group 2"))
        << result.said;
}

TEST_AT_EACH_LEVEL(SalvageGroups, messages_are_saved_if_the_catalogue_is_behind_or_missing) {
    Script script(level);
    script.create("orders.fifo", {.content_deduplication = 1, .visibility_ms = 5000});
    std::string content = "paid";
    queue::SendEntry entry{{}, 4, -1, queue::append_label({.group = "order-7"}, content)};
    entry.content = as_bytes(content);
    queue::hash_label(entry, script.record("orders.fifo").attributes);
    script.apply("orders.fifo", queue::Send{{entry}});
    for (const Lengths& lengths : {Lengths{{0, 1}, {1, 2}}, Lengths{{1, 2}}}) {
        Stopped node(script, lengths);
        Salvaged result({&node});
        ASSERT_EQ(result.queues["salvaged-2.fifo"], Bodies{"paid"}) << result.said;
        EXPECT_EQ(result.record("salvaged-2.fifo")->attributes, script.record("orders.fifo").attributes);
        EXPECT_EQ(result.manifest->users, lengths.count(0));
        EXPECT_EQ(result.says("missing: the catalogue"), !lengths.contains(0));
        EXPECT_FALSE(result.complete);
    }
}

TEST_AT_EACH_LEVEL(SalvageGroups, a_retention_that_only_the_group_knows_counts) {
    Script script(level);
    script.create("jobs", {.retention_ms = 60'000});
    script.change(metadata::SetQueueAttributes{
        script.record("jobs").name, {.retention_ms = 600'000}, metadata::attribute_bit("retention_ms")});
    script.ensure("jobs");
    Stopped node(script, {{0, 2}, {1, 2}});
    EXPECT_EQ(Salvaged({&node}).record("jobs")->attributes.retention_ms, 600'000);
}

TEST_AT_EACH_LEVEL(SalvageGroups, a_deleted_queue_is_gone_only_when_its_group_has_dropped_it) {
    Script script(level);
    script.create("jobs");
    script.send("jobs", "doomed");
    const QueueId id = script.record("jobs").id;
    script.change(metadata::DeleteQueue{script.record("jobs").name});
    Stopped deleting(script);
    Salvaged result({&deleting});
    EXPECT_EQ(result.queues["salvaged-2"], Bodies{"doomed"});
    EXPECT_TRUE(result.complete && result.says("queue jobs was being deleted")) << result.said;
    script.apply(1, id, script.catalogue.version(), queue::DropQueue{});
    Stopped dropped(script);
    EXPECT_EQ(Salvaged({&dropped}).manifest->queues, 0u);
}

TEST_AT_EACH_LEVEL(SalvageGroups, the_partitions_of_a_queue_are_saved_together_and_a_missing_one_is_named) {
    Script script(level);
    script.create("jobs", {.partitions = 2});
    script.change(metadata::AddPart{script.record("jobs").id, GroupId(2), script.record("jobs").parts.version});
    const metadata::QueueRecord part = *script.catalogue.find_queue(script.record("jobs").parts.all.back().id);
    script.ensure("jobs");
    script.send("jobs", "first");
    const std::string body = "second";
    script.apply(2, part.id, part.version, queue::EnsureQueue{part.attributes_in_group(), part.version});
    script.apply(2, part.id, part.version, queue::Send{{Script::entry_of(body)}});
    Stopped whole(script);
    EXPECT_EQ(Salvaged({&whole}).queues["jobs"], (Bodies{"first", "second"}));
    Stopped half(script, {{0, 3}, {1, 3}});
    EXPECT_TRUE(Salvaged({&half}).says("the messages of a partition of queue jobs"));
}

}  // namespace
}  // namespace quern::disk
