#include "system/cli/queue/attribute_errors.h"

#include <gtest/gtest.h>

#include "system/metadata/validate.h"

namespace quern::cli {
namespace {

std::string limit_text(const QueueAttributes& attributes) {
    return in_typed_units(metadata::validate_attributes(attributes).error()).to_string();
}

TEST(AttributeErrors, limits_are_in_the_units_of_the_options) {
    QueueAttributes attributes;
    attributes.visibility_ms = 86'400'000;
    EXPECT_EQ(limit_text(attributes), "invalid_attribute: --visibility must be from 0s to 12h, not 24h");
    attributes = {};
    attributes.retention_ms = 1500;
    EXPECT_EQ(limit_text(attributes), "invalid_attribute: --retention must be from 1m to 14d, not 1500ms");
    attributes = {};
    attributes.message_bytes_max = 2 << 20;
    EXPECT_EQ(limit_text(attributes), "invalid_attribute: --max-message-bytes must be from 1KiB to 1MiB, not 2MiB");
}

TEST(AttributeErrors, texts_that_the_catalogue_stores_are_reworded_only_for_display) {
    QueueAttributes attributes;
    attributes.partitions = 4;
    const Error stored = metadata::validate_kind("q.fifo", attributes, {}).error();
    EXPECT_EQ(stored.detail, "a FIFO queue has one part, and no priorities");
    EXPECT_EQ(in_typed_units(stored).detail, "FIFO queues cannot be partitioned or have priorities");

    attributes.leased_messages_max = 2;
    EXPECT_EQ(limit_text(attributes),
              "invalid_attribute: partitions share the limit of leased messages, so --max-leased must be at least "
              "--partitions");
    attributes.queue_messages_max = 10;
    EXPECT_NE(limit_text(attributes).find("a size limit cannot be partitioned"), std::string::npos);
}

TEST(AttributeErrors, differences_are_in_the_units_of_the_options) {
    QueueAttributes asked;
    asked.visibility_ms = 600'000;
    asked.delay_ms = 5000;
    const std::string detail = "other attributes: " + metadata::describe_difference(QueueAttributes(), asked);
    EXPECT_EQ(in_typed_units(Error(ErrorCode::queue_already_exists, detail)).detail,
              "other attributes: visibility is 30s, not 10m; delay is 0s, not 5s");
}

}  // namespace
}  // namespace quern::cli
