#include "system/replica/group/group_bodies.h"

#include "system/storage/damage.h"
#include "tests/unit/replica/mailbox.h"

namespace quern::replica {
namespace {

struct GroupBodiesTest : MailboxTest {
    void SetUp() override {
        MailboxTest::SetUp();
        ASSERT_NO_FATAL_FAILURE(begin());
        for (const char letter : {'a', 'b', 'c'}) sent.push_back(send(letter));
        life->group->take_snapshot();
        run();
        life->peers = {NodeId(2)};
        life->answer = [this](const Life::Question& question) {
            if (on_question) on_question();
            wire::RepairReply reply;
            for (const BodyRef& body : question.request.bodies) {
                const auto at = std::find(sent.begin(), sent.end(), body) - sent.begin();
                reply.bodies.push_back(body);
                reply.contents.push_back(Buffer::copy_of(content(static_cast<char>('a' + at))));
            }
            return reply;
        };
    }
    std::vector<std::string> gather(bool keep) {
        std::vector<std::string> texts;
        life->group->bodies().gather(sent, UserId{}, keep, [&](const std::vector<Result<Buffer>>& found) {
            for (const Result<Buffer>& body : found) texts.push_back(text_of(body));
        });
        run(Duration::milliseconds(100));
        return texts;
    }

    std::vector<BodyRef> sent;
    std::function<void()> on_question;
};

TEST_F(GroupBodiesTest, only_what_is_damaged_here_is_asked_for_and_only_on_demand_kept) {
    ASSERT_TRUE(spoil("bodies/", 'b'));
    const std::vector<std::string> all{content('a'), content('b'), content('c')};
    EXPECT_EQ(gather(false), all);
    ASSERT_EQ(life->questions.size(), 1u);
    EXPECT_EQ(life->questions.front().request.bodies, std::vector{sent[1]});
    EXPECT_FALSE(storage().stores_body(group, sent[1]));
    EXPECT_EQ(gather(true), all);
    EXPECT_EQ(read(sent[1]), content('b'));
    EXPECT_EQ(gather(true), all);
    EXPECT_EQ(life->questions.size(), 2u);
}

TEST_F(GroupBodiesTest, a_missing_body_is_asked_for_each_second_until_a_peer_has_it) {
    ASSERT_TRUE(spoil("bodies/", 'b'));
    const auto answer = std::exchange(life->answer, {});
    EXPECT_EQ(gather(false).at(1), "corrupt");
    run(Duration::seconds(3));
    EXPECT_EQ(life->questions.size(), 4u);
    life->answer = answer;
    run(Duration::seconds(3));
    EXPECT_EQ(read(sent[1]), content('b'));
    EXPECT_EQ(life->questions.size(), 5u);
}

TEST_F(GroupBodiesTest, damage_that_made_a_snapshot_fail_is_repaired_without_another_one) {
    sent.push_back(send('d'));
    ASSERT_TRUE(spoil("wal/", 'd'));
    ASSERT_TRUE(spoil("bodies/", 'b'));
    const auto answer = std::exchange(life->answer, {});
    life->group->take_snapshot();
    run(Duration::milliseconds(300));
    ASSERT_TRUE(storage().missing_bodies(group).contains(sent[1]));
    life->answer = answer;
    run(Duration::seconds(2));
    EXPECT_TRUE(storage().stores_body(group, sent[1]));
}

TEST_F(GroupBodiesTest, bodies_that_nobody_has_hold_up_no_others) {
    ASSERT_TRUE(spoil("bodies/", 'b'));
    ASSERT_EQ(read(sent[1]), "corrupt");
    for (uint32_t offset = 1; offset <= 1'000; ++offset) state.messages.push_back({sent[0].index, offset, 1});
    life->answer = [this](const Life::Question&) {
        wire::RepairReply reply;
        reply.bodies = {sent[1]};
        reply.contents = {Buffer::copy_of(content('b'))};
        return reply;
    };
    life->group->bodies().retain_live(sent[2].index);
    run(Duration::milliseconds(1'500));
    EXPECT_TRUE(storage().stores_body(group, sent[1]));
}

TEST_F(GroupBodiesTest, bodies_that_nobody_had_are_awaited_again_once_a_peer_has_one) {
    ASSERT_TRUE(spoil("bodies/", 'b'));
    ASSERT_EQ(read(sent[1]), "corrupt");
    for (uint32_t offset = 1; offset <= 20'000; ++offset) state.messages.push_back({sent[2].index, offset, 1});
    life->answer = [](const Life::Question&) { return wire::RepairReply{}; };
    GroupBodies& bodies = life->group->bodies();
    bodies.retain_live(sent[2].index);
    EXPECT_TRUE(bodies.awaits_repair());
    run(Duration::milliseconds(1'500));
    EXPECT_FALSE(bodies.awaits_repair());
    bool was_awaited = false;
    life->answer = [&](const Life::Question&) {
        was_awaited = was_awaited || bodies.awaits_repair();
        wire::RepairReply reply;
        reply.bodies = {sent[1]};
        reply.contents = {Buffer::copy_of(content('b'))};
        return reply;
    };
    run(Duration::seconds(2));
    life->answer = {};
    EXPECT_TRUE(was_awaited);
    EXPECT_FALSE(bodies.awaits_repair());
}

struct RestartWithoutBodies : GroupBodiesTest {
    // Loses all stored bodies, and returns how many count as damage after a start whose log removes `removed`.
    uint64_t damage_after_restart(const std::vector<BodyRef>& removed) {
        send('d');
        end();
        for (const std::string& path : machine.disk().platter().paths()) {
            if (path.starts_with("bodies/")) machine.env().disk.remove(path, [](const Result<void>&) {});
        }
        run();
        state.on_command = [this, removed] {
            for (const BodyRef& body : removed) take_away(body);
        };
        begin();
        return storage::damage_counter(machine.env()).value;
    }
};

TEST_F(RestartWithoutBodies, those_that_the_log_removes_are_no_damage) { EXPECT_EQ(damage_after_restart(sent), 0U); }

TEST_F(RestartWithoutBodies, those_that_outlast_the_log_are) { EXPECT_EQ(damage_after_restart({sent[1]}), 2U); }

struct ManyMissingBodies : GroupBodiesTest {
    // Returns how many requests leave before the first response has come.
    size_t requests_at_once(uint32_t size_bytes) {
        for (uint32_t offset = 1; offset <= 2'000; ++offset)
            state.messages.push_back({sent[0].index, offset, size_bytes});
        size_t at_once = 0;
        life->answer = [&](const Life::Question&) {
            machine.env().loop.post([&] { at_once = at_once > 0 ? at_once : life->questions.size(); });
            return wire::RepairReply{};
        };
        life->group->bodies().retain_live(sent[2].index);
        run(Duration::milliseconds(1'500));
        size_t asked = 0;
        for (const Life::Question& question : life->questions) asked += question.request.bodies.size();
        EXPECT_EQ(asked, 2'000u) << "each once in a round";
        return at_once;
    }
};

TEST_F(ManyMissingBodies, small_ones_are_fetched_with_several_requests_at_once) {
    EXPECT_EQ(requests_at_once(1'000), usual_tuning.chunks_at_once);
}

TEST_F(ManyMissingBodies, large_ones_with_one) { EXPECT_EQ(requests_at_once(1u << 20), 1u); }

TEST_F(GroupBodiesTest, a_missing_body_does_not_take_the_reserve_of_a_full_disk) {
    ASSERT_TRUE(spoil("bodies/", 'b'));
    machine.disk().set_full(true);
    run(Duration::seconds(6));
    gather(false);
    run(Duration::seconds(3));
    EXPECT_EQ(life->questions.size(), 1u);
    machine.disk().set_full(false);
    run(Duration::seconds(7));
    EXPECT_EQ(read(sent[1]), content('b'));
}

TEST_F(GroupBodiesTest, a_missing_body_whose_message_goes_meanwhile_is_not_stored) {
    ASSERT_TRUE(spoil("bodies/", 'b'));
    gather(false);
    on_question = [this] { take_away(sent[1]); };
    run(Duration::seconds(2));
    ASSERT_EQ(life->questions.size(), 2u);
    EXPECT_EQ(read(sent[1]), "not_found");
}

// If the body were stored again, nobody would ever drop it.
TEST_F(GroupBodiesTest, a_message_that_is_dropped_while_a_peer_is_asked_is_not_stored_anew) {
    ASSERT_TRUE(spoil("bodies/", 'b'));
    on_question = [this] { take_away(sent[1]); };
    EXPECT_EQ(gather(true).at(1), content('b'));
    EXPECT_EQ(read(sent[1]), "not_found");
    EXPECT_FALSE(life->group->bodies().was_dropped(sent[1]));  // forgotten, since no operation gathers bodies any more
}

TEST_F(GroupBodiesTest, of_some_bodies_those_that_the_state_needs_stay) {
    state.messages = {sent[2], sent[0]};  // messages of two queues
    life->group->bodies().drop_unless_live({sent[0], sent[1]});
    EXPECT_EQ(read(sent[0]), content('a'));
    EXPECT_EQ(read(sent[1]), "not_found");
    EXPECT_EQ(read(sent[2]), content('c'));
}

TEST_F(GroupBodiesTest, of_all_bodies_up_to_an_index_those_that_the_state_needs_stay) {
    state.messages = {sent[1]};
    life->group->bodies().retain_live(sent[1].index);
    EXPECT_EQ(read(sent[0]), "not_found");
    EXPECT_EQ(read(sent[1]), content('b'));
    EXPECT_EQ(read(sent[2]), content('c'));
    life->group->bodies().retain_live(sent[2].index);
    EXPECT_EQ(read(sent[2]), "not_found");
}

}  // namespace
}  // namespace quern::replica
