#include "system/replica/service/event_book.h"

#include "tests/unit/metadata/catalogue_fixture.h"

namespace quern::replica {
namespace {

struct PartitionEvents : testing::Test {
    // Applies the command, and returns the record in its reply.
    metadata::QueueRecord run(decltype(metadata::Command::operation) operation) {
        metadata::Command command;
        command.principal = UserId(1);
        command.operation = std::move(operation);
        ++entries;
        catalogue.begin_entry(LogIndex(entries), ClusterTime{static_cast<int64_t>(entries)});
        const metadata::Reply reply = catalogue.apply(command);
        EXPECT_FALSE(std::holds_alternative<Error>(reply.result)) << std::get<Error>(reply.result).to_string();
        book.add(command, reply, catalogue);
        const auto* record = std::get_if<metadata::QueueRecord>(&reply.result);
        return record == nullptr ? metadata::QueueRecord{} : *record;
    }
    std::string last() const { return book.find({.events_max = 1}).back().text; }

    metadata::Catalogue catalogue;
    EventBook book;
    uint64_t entries = 0;
};

TEST_F(PartitionEvents, follow_a_partition_from_its_creation_to_its_removal) {
    run(metadata::make_bootstrap());
    metadata::CreateQueue creation;
    creation.name = {metadata::default_account, "hot"};
    creation.attributes.partitions = 2;
    metadata::QueueRecord queue = run(creation);
    queue = run(metadata::AddPart{queue.id, GroupId(2), queue.parts.version});
    EXPECT_EQ(last(), "Queue hot gained a partition in group 2, and now has 2");
    const QueueId partition = queue.parts.all.back().id;
    queue = run(metadata::ClosePart{partition, true, queue.parts.version});
    EXPECT_EQ(last(), "Queue hot closed a partition to new sends");
    run(metadata::DecideMove{partition, run(metadata::EndPart{partition, queue.parts.version}).move, true});
    EXPECT_EQ(last(), "Queue hot lost its empty partition in group 2, and now has 1");
}

}  // namespace
}  // namespace quern::replica
