// Tests the comparison of a queue's message with the published one (Q39).
#include <gtest/gtest.h>

#include "harness/topics/topic_messages.h"
#include "system/queue/label.h"

namespace quern::harness {
namespace {

// The message was published to a FIFO topic with one attribute, the group "g" and the deduplication id "id".
std::string flaw_of_raw_copy(const std::string& size, const queue::Label& label, bool in_fifo_queue = true) {
    const TopicMessage message{"x", {"", {{{"size", "Number", "3"}}, {}}}, "g", "id"};
    std::string content = message.body;
    wire::encode({{{"size", "Number", size}}, {}}, content);
    wire::ReceivedMessage copy;
    copy.body_bytes = 1;
    copy.label_bytes = queue::append_label(label, content);
    copy.content = Buffer::copy_of(content);
    return flaw_of_copy(copy, {message, "t.fifo", {}, {}, true, in_fifo_queue});
}

TEST(TopicCopy, has_the_published_attributes) {
    EXPECT_EQ(flaw_of_raw_copy("3", {"g", "id"}), "");
    EXPECT_EQ(flaw_of_raw_copy("4", {"g", "id"}), "its attributes are wrong");
}

TEST(TopicCopy, has_the_group_and_deduplication_id_only_in_a_fifo_queue) {
    const std::string wrong = "its group, deduplication id or other metadata is wrong";
    EXPECT_EQ(flaw_of_raw_copy("3", {"g", "id"}), "");
    EXPECT_EQ(flaw_of_raw_copy("3", {"other", "id"}), wrong);
    EXPECT_EQ(flaw_of_raw_copy("3", {"g", "other"}), wrong);
    EXPECT_EQ(flaw_of_raw_copy("3", {}, false), "");
    EXPECT_EQ(flaw_of_raw_copy("3", {"g"}, false), wrong);
}

}  // namespace
}  // namespace quern::harness
