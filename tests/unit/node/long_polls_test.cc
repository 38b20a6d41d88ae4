// Thousands of receives wait at one leader, and something happens to all of them at once.
#include "tests/unit/node/leader_fixture.h"

namespace quern::sim {
namespace {

// With so many, a recursion over them would overflow the stack.
constexpr size_t many = 25'000;

struct LongPolls : LeaderFixture {
    void park(size_t count, const Token& token = {}) {
        ask(count, forward_of(wire::ReceiveRequest{1, 600'000, 60'000}, token));
        world.run_for(Duration::milliseconds(5));
        ASSERT_EQ(leader().data(group)->polls().parked(), count);
    }
    // Cuts the machine off, so that no message reaches it or leaves it.
    void cut_off(const Machine& machine, bool cut = true) {
        for (const Machine* other : cluster.machines()) {
            if (other == &machine) continue;
            for (const auto& [from, to] :
                 {std::pair(machine.index(), other->index()), std::pair(other->index(), machine.index())}) {
                cut ? world.fabric().block(from, to) : world.fabric().unblock(from, to);
            }
        }
    }
};

// All have one token, so the answer to the first is the answer to all. They are more than may wait for an entry at a
// time.
TEST_F(LongPolls, of_one_token_are_answered_by_one_message) {
    park(many, Token{SessionId(5), 1, 0, ClusterTime::never()});
    send("hello");
    EXPECT_TRUE(world.run_until([&] { return answered() == many; }, Duration::seconds(20)));
    EXPECT_EQ(answers[ErrorCode::ok], many);
}

// A message for one of them is being committed when the leader is cut off from the others, and is deposed.
TEST_F(LongPolls, are_sent_on_by_a_leader_that_loses_its_office) {
    park(many);
    replica::ReplicaHost& old = leader();
    Machine& machine = leading_machine();
    const auto sent = client.begin("orders", send_request("hello"));
    ASSERT_TRUE(world.run_until([&] { return old.data(group)->polls().parked() < many; }, Duration::seconds(1)));
    cut_off(machine);
    EXPECT_TRUE(world.run_until([&] { return answered() == many; }, Duration::seconds(20)));
    EXPECT_EQ(answers[ErrorCode::not_leader] + answers[ErrorCode::outcome_unknown], many);
    EXPECT_EQ(answers[ErrorCode::outcome_unknown], 1u);
    EXPECT_EQ(old.data(group)->polls().parked(), 0u);
}

// So many sends wait for the followers that there is no room for further commands when messages come at last.
TEST_F(LongPolls, are_served_by_an_overloaded_leader) {
    park(many);
    Machine& machine = leading_machine();
    cut_off(machine);
    for (int i = 0; i < 2; ++i) {
        ask(many, forward_of(send_request("x")));
        world.run_for(Duration::milliseconds(50));
    }
    EXPECT_GT(answers[ErrorCode::overloaded], many);
    EXPECT_EQ(answers[ErrorCode::ok], 0u);
    const size_t taken = 2 * many - answers[ErrorCode::overloaded];
    cut_off(machine, false);
    // Every send that was accepted is answered, and so is a poll for each.
    EXPECT_TRUE(world.run_until([&] { return answers[ErrorCode::ok] == 2 * taken; }, Duration::seconds(20)));
    EXPECT_EQ(answered(), 2 * many + taken);
}

// An entry is applied in one turn of the loop, and each of these receives may lease a thousand messages.
TEST_F(LongPolls, receives_of_many_messages_take_several_entries) {
    send("hello");
    const LogIndex before = leader().data(group)->state().index();
    ask(100, forward_of(wire::ReceiveRequest{1000, 0, 60'000}));
    EXPECT_TRUE(world.run_until([this] { return answered() == 100; }, Duration::seconds(5)));
    EXPECT_EQ(answers[ErrorCode::ok], 100u);
    EXPECT_GE(leader().data(group)->state().index().value - before.value, 6u);
}

// Leases that end in other queues of the group must not delay these receives.
TEST_F(LongPolls, receives_that_do_not_wait_make_no_entry_for_leases_of_other_queues) {
    constexpr size_t receives = 10'000;
    ASSERT_TRUE(client.call("other", wire::CreateQueueRequest{}).has_value());
    ASSERT_TRUE(client.call("other", send_request("hello")).has_value());
    ASSERT_TRUE(client.call("other", wire::ReceiveRequest{1, 0, 1'000}).has_value());
    world.run_for(Duration::milliseconds(950));
    Machine& machine = leading_machine();
    cut_off(machine);
    world.run_for(Duration::milliseconds(100));
    const LogIndex before = leader().data(group)->state().index();
    ask(receives, forward_of(wire::ReceiveRequest{1, 0, 1'000}));
    world.run_for(Duration::milliseconds(10));
    cut_off(machine, false);
    ASSERT_TRUE(world.run_until([&] { return answered() == receives; }, Duration::seconds(5)));
    EXPECT_EQ(answers[ErrorCode::ok], receives);
    EXPECT_LE(leader().data(group)->state().index().value - before.value, 1u);
}

// A lease has ended, but the entry with the new time cannot be committed yet.
TEST_F(LongPolls, receives_that_do_not_wait_have_time_pass_once_for_all) {
    constexpr size_t receives = 10'000;
    send("hello");
    ASSERT_TRUE(client.call("orders", wire::ReceiveRequest{1, 0, 1'000}).has_value());
    world.run_for(Duration::milliseconds(950));
    Machine& machine = leading_machine();
    cut_off(machine);
    world.run_for(Duration::milliseconds(100));
    const LogIndex before = leader().data(group)->state().index();
    ask(receives, forward_of(wire::ReceiveRequest{1, 0, 60'000}));
    world.run_for(Duration::milliseconds(10));
    cut_off(machine, false);
    ASSERT_TRUE(world.run_until([&] { return answered() == receives; }, Duration::seconds(5)));
    EXPECT_EQ(answers[ErrorCode::ok], receives);
    EXPECT_LE(leader().data(group)->state().index().value - before.value, 4u);
}

// An entry ends at most a thousand leases, and queues take turns.
TEST_F(LongPolls, receives_that_do_not_wait_find_what_is_there_behind_leases_of_many_queues) {
    const SimTime began = world.now();
    for (int queue = 0; queue < 12; ++queue) {
        const std::string name = "other" + std::to_string(queue);
        ASSERT_TRUE(client.call(name, wire::CreateQueueRequest{}).has_value());
        wire::SendRequest several;
        for (int i = 0; i < 500; ++i) several.entries.push_back({as_bytes("x"), 1, -1});
        ASSERT_TRUE(client.call(name, several).has_value());
        ASSERT_TRUE(client.call(name, wire::ReceiveRequest{500, 0, 10'000}).has_value());
    }
    send("hello");
    const queue::GroupState& state = leader().data(group)->state();
    const ClusterTime others_end = state.time().plus_ms(10'000);
    ASSERT_TRUE(client.call("orders", wire::ReceiveRequest{1, 0, 10'000}).has_value());
    // Nothing is committed until all leases have ended. The cut is too short for an election, wherever the pings fall.
    ASSERT_LT(world.now() - began, Duration::milliseconds(200));
    Machine& machine = leading_machine();
    world.run_for(Duration::milliseconds(9'800));
    ASSERT_LT(state.time(), others_end);
    cut_off(machine);
    world.run_for(Duration::milliseconds(250));
    size_t found = 0;
    leader().requests().forward(forward_of(wire::ReceiveRequest{1, 0, 60'000}), [&found](const wire::Encoded& answer) {
        const auto response = wire::decode_response(answer.head, static_cast<uint32_t>(answer.head.size()));
        if (response)
            found = std::get<wire::ReceiveResponse>(response->body).messages.size();
        else
            found = 99;
    });
    world.run_for(Duration::milliseconds(10));
    cut_off(machine, false);
    EXPECT_TRUE(world.run_until([&] { return found > 0; }, Duration::seconds(5)));
}

TEST_F(LongPolls, that_would_wait_for_ever_are_parked) {
    ask(1, forward_of(wire::ReceiveRequest{1, INT64_MAX, -1}));
    world.run_for(Duration::seconds(1));
    EXPECT_EQ(leader().data(group)->polls().parked(), 1u);
    EXPECT_EQ(answered(), 0u);
}

TEST_F(LongPolls, of_a_user_end_when_it_loses_the_right_to_and_others_go_on) {
    const metadata::Grant grant{metadata::Effect::allow, metadata::action_bit(metadata::Action::receive), "ord"};
    const auto created = client.call("", wire::CreateUserRequest{"u", ""});
    ASSERT_TRUE(created.has_value());
    ASSERT_EQ(created->error.code, ErrorCode::ok) << created->error.to_string();
    const auto& key = std::get<wire::CreateUserResponse>(created->body);
    ASSERT_TRUE(client.call("", wire::GrantRequest{"u", grant, false}).has_value());
    DirectClient user(world, "u", cluster.client_endpoints()[1], key.key_id, key.secret);
    ASSERT_TRUE(user.connect());
    DirectClient other(world, "c2", cluster.client_endpoints()[1]);
    ASSERT_TRUE(other.connect());
    const wire::ReceiveRequest receive{1, 600'000, -1};
    const auto first = user.begin("orders", receive, Duration::seconds(600));
    const auto second = other.begin("orders", receive, Duration::seconds(600));
    world.run_for(Duration::seconds(60));
    ASSERT_FALSE(first->done || second->done);

    ASSERT_TRUE(client.call("", wire::GrantRequest{"u", grant, true}).has_value());
    ASSERT_TRUE(world.run_until([&] { return first->done; }, Duration::seconds(2)));
    ASSERT_TRUE(first->answer.has_value());
    EXPECT_EQ(first->answer->error.code, ErrorCode::access_denied);
    EXPECT_FALSE(second->done);
    send("hello");
    ASSERT_TRUE(world.run_until([&] { return second->done; }, Duration::seconds(1)));
    ASSERT_EQ(second->answer->error.code, ErrorCode::ok) << second->answer->error.to_string();
    EXPECT_EQ(std::get<wire::ReceiveResponse>(second->answer->body).messages.size(), 1u);
}

}  // namespace
}  // namespace quern::sim
