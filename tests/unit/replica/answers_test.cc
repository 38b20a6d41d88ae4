#include "system/replica/service/answers.h"

#include "system/base/tuning.h"
#include "tests/unit/replica/serving.h"

namespace quern::replica {
namespace {

constexpr QueueId orders{7};
constexpr UserId alice{1};
constexpr UserId bob{2};

struct AnswersTest : CommandLog {
    void SetUp() override {
        ASSERT_NO_FATAL_FAILURE(CommandLog::SetUp());
        agree_on_time();
        run(command_of(orders, alice, queue::EnsureQueue{}));
        ASSERT_TRUE(group.state.has_queue(orders));
        answers.emplace(env, NodeId(1), clock, group.state, status, askers, turns);
        answers->set_replica(*life->group);
    }
    uint64_t ask(UserId user = alice) {
        return askers.add(user, [this](const wire::Encoded& answer) {
            BufferChain body(answer.head);
            body.append(answer.attachments);
            given.push_back(*wire::decode_response(body.flatten(), static_cast<uint32_t>(answer.head.size())));
        });
    }
    // Asks for a read, and returns the request's number.
    uint64_t read(QueueId queue = orders, size_t bytes = 100) {
        const uint64_t id = ask();
        answers->read(id, queue, bytes, [this, queue] {
            ++reads;
            return answers->at_now(queue);
        });
        return id;
    }
    void wait() { world.run_for(Duration::milliseconds(100)); }
    std::vector<ErrorCode> codes() const {
        std::vector<ErrorCode> codes;
        for (const wire::Response& response : given) codes.push_back(response.error.code);
        return codes;
    }

    raft::Status status;
    RecentUsers users;
    UserTurns turns{env, users, 1};
    Askers askers{usual_tuning.waiting_request_bytes_max};
    std::optional<Answers> answers;
    std::vector<wire::Response> given;
    size_t reads = 0;  // of the state
};

using Codes = std::vector<ErrorCode>;

// --- refusals

// An index tells the asker that the answer holds for all attempts with the same token.
TEST_F(AnswersTest, only_a_refusal_that_is_remembered_has_an_index) {
    answers->refuse_as_applied(ask(), orders, Error(ErrorCode::deadline_exceeded));
    answers->refuse_as_applied(ask(), orders, Error(ErrorCode::needs_attributes));
    answers->refuse_as_applied(ask(), orders, Error(ErrorCode::stale_catalogue));
    answers->refuse(ask(), orders, Error(ErrorCode::deadline_exceeded));
    wait();
    ASSERT_EQ(given.size(), 4u);
    EXPECT_TRUE(group.state.index());
    EXPECT_EQ(given[0].index, group.state.index());
    for (size_t i = 1; i < 4; ++i) EXPECT_EQ(given[i].index, LogIndex{}) << i;
}

TEST_F(AnswersTest, a_refusal_names_who_leads) {
    status.leader = NodeId(3);
    answers->refuse(ask(), orders, Error(ErrorCode::not_leader));
    status.role = raft::Role::leader;
    answers->refuse(ask(), orders, Error(ErrorCode::overloaded));
    wait();
    ASSERT_EQ(given.size(), 2u);
    EXPECT_EQ(given[0].leader, NodeId(3));
    EXPECT_EQ(given[1].leader, NodeId(1));
}

// --- reads

TEST_F(AnswersTest, the_state_is_read_once_the_node_is_known_to_lead) {
    read();
    EXPECT_EQ(reads, 0u);
    wait();
    EXPECT_EQ(reads, 1u);
    EXPECT_EQ(codes(), Codes{ErrorCode::ok});
    life->group->step_down();
    read();
    wait();
    EXPECT_EQ(reads, 1u);
    EXPECT_EQ(codes(), (Codes{ErrorCode::ok, ErrorCode::not_leader}));
}

TEST_F(AnswersTest, a_queue_that_is_not_there_is_not_read) {
    read(QueueId(8));
    wait();
    EXPECT_EQ(reads, 0u);
    EXPECT_EQ(codes(), Codes{ErrorCode::queue_does_not_exist});
}

TEST_F(AnswersTest, reads_that_wait_share_the_memory) {
    constexpr size_t large = 40u << 20;
    read(orders, large);
    read(orders, large);
    wait();
    EXPECT_EQ(codes(), (Codes{ErrorCode::overloaded, ErrorCode::ok}));
    read(orders, large);  // the answer has made room
    wait();
    EXPECT_EQ(codes(), (Codes{ErrorCode::overloaded, ErrorCode::ok, ErrorCode::ok}));
}

TEST_F(AnswersTest, whoever_has_left_is_not_answered) {
    const uint64_t id = read();
    read();
    askers.cancel(id);
    wait();
    EXPECT_EQ(given.size(), 1u);
}

TEST_F(AnswersTest, reads_end_with_their_owner) {
    for (int i = 0; i < 2; ++i) read();
    answers.reset();
    wait();
    EXPECT_EQ(reads, 0u);
    EXPECT_TRUE(given.empty());
}

TEST_F(AnswersTest, what_was_not_proposed_has_the_present_time_and_no_index) {
    world.run_for(Duration::seconds(2));
    answers->unproposed(ask(), orders, 100, wire::DeleteResponse{{ErrorCode::receipt_invalid}});
    wait();
    ASSERT_EQ(codes(), Codes{ErrorCode::ok});
    EXPECT_EQ(given[0].index, LogIndex{});
    EXPECT_GE(given[0].time, group.state.time().plus_ms(1'900));
    EXPECT_EQ(std::get<wire::DeleteResponse>(given[0].body).results, Codes{ErrorCode::receipt_invalid});
}

// --- turns

TEST_F(AnswersTest, an_answer_waits_for_its_users_turn) {
    while (turns.step(alice)) {}
    answers->give(ask(bob), answers->at_now(orders));
    EXPECT_TRUE(given.empty());
    answers->give_now(ask(bob), answers->at_now(orders));
    EXPECT_EQ(given.size(), 1u);
    wait();
    EXPECT_EQ(given.size(), 2u);
}

}  // namespace
}  // namespace quern::replica
