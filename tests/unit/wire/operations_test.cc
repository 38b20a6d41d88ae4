// The columns of the operation table, read across the rows.
#include "system/wire/client_operations.h"

#include <gtest/gtest.h>

#include <set>

#include "tests/unit/wire/samples.h"

namespace quern::wire {
namespace {

using Names = std::set<std::string_view>;

Names operations_with(uint8_t wanted) {
    Names names;
    Prng prng(1);
    for (size_t alternative = 0; alternative < samples::operation_count; ++alternative) {
        samples::Arena arena;
        const OperationInfo& info = operation_info(samples::request(prng, alternative, arena).operation);
        if (info.has_any(wanted)) names.insert(info.name);
    }
    return names;
}

TEST(Operations, those_that_carry_bodies_count_against_the_balancers_memory) {
    EXPECT_EQ(operations_with(trait::bodies_in), (Names{"send"}));
    EXPECT_EQ(operations_with(trait::bodies_out), (Names{"receive", "peek"}));
}

TEST(Operations, bulk_data_is_exempt_from_the_catalogue_rate_limit) {
    EXPECT_EQ(operations_with(trait::unthrottled),
              (Names{"send", "receive", "delete", "change_visibility", "purge", "peek", "queue_status",
                     "restore_messages", "discard_backlog"}));
}

TEST(Operations, those_on_messages_visit_partitions_and_are_not_audited) {
    EXPECT_EQ(operations_with(trait::per_message), (Names{"send", "receive", "delete", "change_visibility"}));
    EXPECT_EQ(operations_with(trait::partitioned),
              (Names{"send", "receive", "delete", "change_visibility", "purge", "peek", "queue_status"}));
}

}  // namespace
}  // namespace quern::wire
