#include "system/replica/service/proposals.h"

#include <map>

#include "tests/turn_meter.h"
#include "tests/unit/replica/serving.h"

namespace quern::replica {
namespace {

struct ProposalsTest : CommandLog {
    // Submits commands, each of a user of its own. Users are numbered from 1.
    void submit(size_t count, Instant deadline = Instant::never()) {
        for (size_t i = 0; i < count; ++i) {
            const UserId user(++last);
            group.proposals.submit(command_of(QueueId(7), user, queue::Purge{}), {}, deadline,
                                   [this, user](const Result<queue::Reply>& reply) {
                                       const ErrorCode code = reply ? ErrorCode::ok : reply.error().code;
                                       EXPECT_TRUE(answers.emplace(user, code).second) << "answered twice";
                                       if (answered) answered();
                                   });
        }
    }
    std::vector<size_t> entry_sizes() const {
        std::vector<size_t> sizes;
        for (const auto& entry : group.entries) sizes.push_back(entry.size());
        return sizes;
    }
    uint64_t last = 0;
    std::map<UserId, ErrorCode> answers;
    Callback<void()> answered;
};

TEST_F(ProposalsTest, commands_of_one_turn_leave_together_in_their_order) {
    agree_on_time();
    submit(3);
    world.run_for(Duration::milliseconds(100));
    EXPECT_EQ(group.entries, (std::vector<std::vector<UserId>>{{UserId(1), UserId(2), UserId(3)}}));
    EXPECT_EQ(answers.size(), 3u);
}

TEST_F(ProposalsTest, an_entry_takes_no_more_commands_than_its_part) {
    agree_on_time();
    submit(256);
    world.run_for(Duration::milliseconds(100));
    submit(257);
    world.run_for(Duration::milliseconds(100));
    EXPECT_EQ(entry_sizes(), (std::vector<size_t>{256, 256, 1}));
}

TEST_F(ProposalsTest, what_comes_while_four_entries_are_written_gathers_for_the_next) {
    agree_on_time();
    machine.disk().set_slow_extra(Duration::milliseconds(2));
    for (int i = 0; i < 10; ++i) {
        submit(1);
        run_turn(world, env);
    }
    world.run_for(Duration::milliseconds(100));
    EXPECT_EQ(entry_sizes(), (std::vector<size_t>{1, 1, 1, 1, 6}));
}

TEST_F(ProposalsTest, under_load_commands_of_several_turns_share_an_entry) {
    agree_on_time();
    machine.disk().set_slow_extra(Duration::milliseconds(5));
    for (const size_t count : {14, 4, 4, 4, 1}) {
        submit(count);
        run_turn(world, env);
    }
    world.run_for(Duration::milliseconds(100));
    EXPECT_EQ(entry_sizes(), (std::vector<size_t>{14, 12, 1}));
    EXPECT_EQ(answers.size(), 27u);
}

TEST_F(ProposalsTest, commands_of_the_last_call_join_the_entry_as_far_as_it_has_room) {
    agree_on_time();
    submit(250);
    group.proposals.flush([this](const std::vector<queue::Command>& entry) {
        if (entry.size() == 250) submit(10);
    });
    world.run_for(Duration::milliseconds(100));
    EXPECT_EQ(entry_sizes(), (std::vector<size_t>{256, 4}));
    EXPECT_EQ(group.entries.at(0).back(), UserId(256));
}

TEST_F(ProposalsTest, there_is_no_last_call_while_other_commands_wait) {
    agree_on_time();
    submit(300);
    std::vector<size_t> called_for;
    group.proposals.flush([&](const std::vector<queue::Command>& entry) { called_for.push_back(entry.size()); });
    EXPECT_EQ(called_for, std::vector<size_t>{44});
}

TEST_F(ProposalsTest, a_command_is_not_proposed_from_its_deadline_on) {
    agree_on_time();
    submit(1, env.clock.now());
    submit(1, env.clock.now() + Duration::nanoseconds(1));
    world.run_for(Duration::milliseconds(100));
    EXPECT_EQ(answers.at(UserId(1)), ErrorCode::deadline_exceeded);
    EXPECT_EQ(group.entries, (std::vector<std::vector<UserId>>{{UserId(2)}}));
}

TEST_F(ProposalsTest, nothing_is_proposed_before_there_is_a_time) {
    submit(2);
    world.run_for(Duration::milliseconds(100));
    EXPECT_EQ(answers, (std::map<UserId, ErrorCode>{{UserId(1), ErrorCode::unavailable},  //
                                                    {UserId(2), ErrorCode::unavailable}}));
    EXPECT_TRUE(group.entries.empty());
    agree_on_time();
    submit(1);
    world.run_for(Duration::milliseconds(100));
    EXPECT_EQ(answers.at(UserId(3)), ErrorCode::ok);
}

// Nobody knows whether the next leader has the entries that are in the log.
TEST_F(ProposalsTest, a_lost_leader_is_in_doubt_only_of_what_it_proposed) {
    agree_on_time();
    submit(1);
    run_turn(world, env);
    ASSERT_FALSE(group.proposals.any_waits());
    submit(1);
    life->group->step_down();
    group.proposals.set_leading(false);
    group.proposals.give_up();
    submit(1);
    EXPECT_TRUE(answers.empty());
    world.run_for(Duration::seconds(10));
    EXPECT_EQ(answers, (std::map<UserId, ErrorCode>{{UserId(1), ErrorCode::outcome_unknown},
                                                    {UserId(2), ErrorCode::not_leader},
                                                    {UserId(3), ErrorCode::not_leader}}));
}

TEST_F(ProposalsTest, refusals_are_told_a_slice_a_turn_and_never_within_a_call) {
    group.proposals.set_leading(false);
    TurnMeter turns(env);
    bool asking = false;
    answered = [&] {
        EXPECT_FALSE(asking);
        turns.count();
        if (last >= 2000) return;
        asking = true;
        submit(1);  // whoever is refused will ask again
        asking = false;
    };
    submit(1000);
    EXPECT_TRUE(answers.empty());
    world.run_for(Duration::seconds(1));
    EXPECT_EQ(answers.size(), 2000u);
    EXPECT_EQ(turns.most(), 256u);
}

}  // namespace
}  // namespace quern::replica
