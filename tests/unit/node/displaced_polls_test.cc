// More receives wait than their leader has places for.
#include "tests/unit/node/site.h"

namespace quern::sim {
namespace {

struct DisplacedPolls : testing::Test {
    static ClusterShape with_one_place() {
        ClusterShape shape{.balancers = 0};
        shape.tables.waiters_max = 1;
        return shape;
    }
    void SetUp() override {
        ASSERT_TRUE(site.settle());
        site.ask("q", wire::CreateQueueRequest{});
    }
    std::shared_ptr<DirectClient::Call> poll(bool question) {
        return site.clients[0].begin("q", wire::ReceiveRequest{1, 20'000, -1, question}, Duration::seconds(20));
    }
    // Two clients ask again as soon as they have an answer. Returns the number of answers in ten seconds.
    int answers_to_two_loops(bool questions) {
        std::array calls{poll(questions), poll(questions)};
        int answers = 0;
        for (int ms = 0; ms < 10'000; ++ms) {
            site.world.run_for(Duration::milliseconds(1));
            for (auto& call : calls) {
                if (!call->done) continue;
                EXPECT_EQ(call->answer.value().error.code, ErrorCode::ok);
                ++answers;
                call = poll(questions);
            }
        }
        return answers;
    }

    site::Site site{with_one_place()};
};

// Seed 5069 of `--shape features` took 15 million events for 600 operations.
TEST_F(DisplacedPolls, take_turns_ten_times_a_second) { EXPECT_NEAR(answers_to_two_loops(false), 90, 10); }

TEST_F(DisplacedPolls, do_so_too_if_they_are_questions) { EXPECT_NEAR(answers_to_two_loops(true), 90, 10); }

TEST_F(DisplacedPolls, a_question_that_finds_a_message_is_not_held_back) {
    site.clients[0].call("q", send_request("m"));
    const auto call = poll(true);
    site.world.run_for(Duration::milliseconds(50));
    ASSERT_TRUE(call->done);
    EXPECT_EQ(std::get<wire::ReceiveResponse>(call->answer.value().body).ready, 1u);
}

}  // namespace
}  // namespace quern::sim
