// Last errors and choices in a log entry.
#include <gtest/gtest.h>

#include "system/wire/command_codec.h"
#include "system/wire/last_error_text.h"

namespace quern::wire {
namespace {

TEST(ErrorColumn, each_error_comes_back_at_its_own_change_and_within_the_estimate) {
    const std::string longest(limits::last_error_bytes_max, 'e');
    const std::vector<std::vector<std::string>> errors{{"", ""}, {"", "a", ""}, {}, {"b"}, std::vector(1000, longest)};
    std::vector<queue::Command> commands;
    size_t estimate = 0;
    for (const std::vector<std::string>& some : errors) {
        queue::ChangeVisibility change;
        for (const std::string& error : some) change.changes.push_back({{}, 0, error});
        commands.emplace_back().operation = std::move(change);
        estimate += encoded_bytes_estimate(commands.back());
    }
    const Buffer entry = encode_commands({1}, commands, same_level);
    EXPECT_LE(entry.size(), estimate);
    CommandBatch batch;
    ASSERT_TRUE(decode_commands(entry, batch));
    std::vector<std::vector<std::string>> found;
    for (const queue::Command& command : batch.commands) {
        found.emplace_back();
        for (const auto& one : std::get<queue::ChangeVisibility>(command.operation).changes)
            found.back().push_back(one.error);
    }
    EXPECT_EQ(found, errors);
}

TEST(LastErrorText, any_bytes_become_one_harmless_line) {
    EXPECT_EQ(as_last_error("caf\xc3\xa9\n\x1b[2J"), "caf\xc3\xa9  [2J");
    EXPECT_EQ(as_last_error("\xe9x\xc2\x9b\xe2\x80\xa8\xf0"), "?x???");
    EXPECT_EQ(as_last_error(std::string(257, 'e')).size(), 256u);
    EXPECT_EQ(as_last_error(std::string(255, 'e') + "\xc3\xa9").size(), 255u);
}

TEST(ErrorColumn, the_choice_of_no_error_differs_from_that_of_any) {
    for (const queue::Choice& choice : {queue::Choice{}, {"a"}, {"", ""}, {"a", "why"}}) {
        std::vector<queue::Command> commands(1);
        commands[0].operation = queue::StartRedrive{"", 0, choice};
        CommandBatch batch;
        ASSERT_TRUE(decode_commands(encode_commands({1}, commands, same_level), batch));
        EXPECT_EQ(std::get<queue::StartRedrive>(batch.commands.at(0).operation).choice, choice);
    }
}

}  // namespace
}  // namespace quern::wire
