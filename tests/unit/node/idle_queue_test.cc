// What a queue takes on a node that has both its record and a replica of its group (docs/adr/0011).
#include <fmt/format.h>

#include "system/queue/group_state.h"
#include "tests/heap.h"
#include "tests/unit/metadata/catalogue_fixture.h"

namespace quern {
namespace {

TEST(IdleQueue, takes_less_than_a_kibibyte) {
    if (!tests::heap_is_known) GTEST_SKIP() << "a sanitizer has replaced the heap";
    constexpr size_t queues = 20'000;
    metadata::Catalogue catalogue;
    queue::GroupState group;
    catalogue.begin_entry(LogIndex(1), {});
    catalogue.apply({{}, UserId(1), metadata::make_bootstrap()});
    const size_t before = tests::heap_bytes();
    for (size_t i = 0; i < queues; ++i) {
        catalogue.begin_entry(catalogue.index().next(), {});
        const metadata::Reply made =
            catalogue.apply({{}, UserId(1), metadata::make_queue(fmt::format("orders-of-customer-{:010}", i))});
        const auto& record = std::get<metadata::QueueRecord>(made.result);
        queue::Command ensure;
        ensure.queue = record.id;
        ensure.record_version = record.version;
        ensure.operation = queue::EnsureQueue{record.attributes, record.version};
        group.begin_entry(LogIndex(i + 1), {});
        group.apply(ensure, nullptr);
        ASSERT_TRUE(group.has_queue(record.id));
    }
    catalogue.forget_changes();  // these have a bound of their own
    const size_t each = (tests::heap_bytes() - before) / queues;
    fmt::print("{} bytes a queue\n", each);
    EXPECT_LE(each, 1'024u);
}

}  // namespace
}  // namespace quern
