// Tests the service of the metadata group without the rest of a node.
#include "system/replica/service/catalogue_service.h"

#include <algorithm>
#include <map>

#include "tests/unit/metadata/catalogue_fixture.h"
#include "tests/unit/replica/serving.h"

namespace quern::replica {
namespace {

constexpr UserId alice{1};
constexpr UserId bob{2};

struct CatalogueServiceTest : OneVoter {
    void SetUp() override {
        OneVoter::SetUp();
        life = live(env);
        ASSERT_NE(life, nullptr);
        service = std::make_unique<CatalogueService>(*life, clock, turns, CatalogueBounds{.queues_max = 1000}, events,
                                                     [this] { ++changes; });
        life->start(*service, service.get());
        service->set_replica(*life->group);
    }
    ~CatalogueServiceTest() override { life.reset(); }

    void lead() {
        ASSERT_TRUE(world.run_until([&] { return life->group->status().leader_ready; }, Duration::seconds(10)));
        clock.own(env.clock.now(), env.clock.wall());
        submit(alice, metadata::make_bootstrap());
        wait();
        ASSERT_TRUE(service->catalogue().bootstrapped());
        answers.clear();
    }
    void wait() { world.run_for(Duration::milliseconds(100)); }
    // Submits a command. Answers are numbered in the order of the calls.
    void submit(UserId user, decltype(metadata::Command::operation) operation) {
        service->submit({{}, user, std::move(operation)}, [this, id = ++last](const Result<metadata::Reply>& reply) {
            EXPECT_TRUE(answers.emplace(id, reply ? ErrorCode::ok : reply.error().code).second) << "answered twice";
        });
    }
    size_t answered(ErrorCode code) const {
        return static_cast<size_t>(std::count_if(answers.begin(), answers.end(),
                                                 [code](const auto& answer) { return answer.second == code; }));
    }
    wire::QueryReply ask(wire::Query query) {
        std::optional<wire::QueryReply> reply;
        service->query(std::move(query), [&](wire::QueryReply r) { reply = std::move(r); });
        EXPECT_FALSE(reply.has_value()) << "answered within the call";
        world.run_until([&] { return reply.has_value(); }, Duration::seconds(10));
        return reply.value_or(wire::QueryReply{});
    }
    wire::QueueListAnswer list(uint32_t count_max) {
        const wire::QueryReply reply = ask(wire::ListQueues{metadata::default_account, "", "", count_max, alice});
        return std::get<wire::QueueListAnswer>(reply.answer);
    }

    Env& env = machine.env();
    RecentUsers users;
    UserTurns turns{env, users, 1};
    ClusterClock clock{ClusterClock::Options{}, NodeId(1), {NodeId(1)}};
    std::unique_ptr<Life> life;
    EventBook events;
    std::unique_ptr<CatalogueService> service;
    uint64_t last = 0;
    std::map<uint64_t, ErrorCode> answers;
    size_t changes = 0;
};

TEST_F(CatalogueServiceTest, whoever_does_not_lead_neither_changes_nor_reads) {
    lead();
    life->group->step_down();
    wait();
    submit(alice, metadata::Tick{});
    EXPECT_EQ(answered(ErrorCode::not_leader), 0u);  // never inside the call
    wait();
    EXPECT_EQ(answered(ErrorCode::not_leader), 1u);
    EXPECT_EQ(ask(wire::FindQueueById{QueueId(1)}).error.code, ErrorCode::not_leader);
}

TEST_F(CatalogueServiceTest, a_change_waits_for_a_time) {
    ASSERT_TRUE(world.run_until([&] { return life->group->status().leader_ready; }, Duration::seconds(10)));
    const LogIndex before = service->index();
    submit(alice, metadata::Tick{});
    wait();
    EXPECT_EQ(answered(ErrorCode::unavailable), 1u);
    EXPECT_EQ(ask(wire::Change{{{}, alice, metadata::Tick{}}}).error.code, ErrorCode::unavailable);
    EXPECT_EQ(service->index(), before);
}

TEST_F(CatalogueServiceTest, changes_of_one_turn_share_an_entry_up_to_its_bound) {
    lead();
    const uint64_t before = service->index().value;
    for (int i = 0; i < 64; ++i) submit(alice, metadata::Tick{});
    wait();
    EXPECT_EQ(service->index().value, before + 1);
    for (int i = 0; i < 65; ++i) submit(alice, metadata::Tick{});
    wait();
    EXPECT_EQ(service->index().value, before + 3);
    EXPECT_EQ(answered(ErrorCode::ok), 129u);
}

TEST_F(CatalogueServiceTest, listeners_hear_of_an_entry_only_if_it_changed_something) {
    lead();
    const size_t before = changes;
    submit(alice, metadata::Tick{});
    wait();
    EXPECT_EQ(changes, before);
    submit(alice, metadata::make_queue("a"));
    submit(alice, metadata::make_queue("b"));
    wait();
    EXPECT_EQ(changes, before + 1);
}

TEST_F(CatalogueServiceTest, a_change_that_is_too_large_is_not_proposed) {
    lead();
    metadata::TagQueue tags{metadata::queue_name("a"), {{"key", std::string(255 * 1024, 'x')}}, {}, {}};
    submit(alice, tags);
    tags.set["key"].append(1024, 'x');
    submit(alice, tags);
    wait();
    EXPECT_EQ(answers, (std::map<uint64_t, ErrorCode>{{2, ErrorCode::ok}, {3, ErrorCode::invalid_argument}}));
}

TEST_F(CatalogueServiceTest, when_too_many_wait_whoever_has_most_loses_the_newest) {
    lead();
    for (int i = 0; i < 4096; ++i) submit(alice, metadata::Tick{});
    const uint64_t newest = last;
    submit(bob, metadata::Tick{});
    EXPECT_TRUE(answers.empty());
    world.run_for(Duration::seconds(1));
    EXPECT_EQ(answers.size(), 4097u);
    EXPECT_EQ(answers.at(newest), ErrorCode::overloaded);
    EXPECT_EQ(answered(ErrorCode::ok), 4096u);
}

TEST_F(CatalogueServiceTest, a_lost_leader_is_in_doubt_only_of_what_it_proposed) {
    lead();
    submit(alice, metadata::Tick{});
    run_turn(world, env);
    submit(alice, metadata::Tick{});
    life->group->step_down();
    wait();
    EXPECT_EQ(answers, (std::map<uint64_t, ErrorCode>{{2, ErrorCode::outcome_unknown}, {3, ErrorCode::not_leader}}));
}

TEST_F(CatalogueServiceTest, a_list_names_queues_and_says_whether_there_are_more) {
    lead();
    for (const char* name : {"b", "a", "c"}) {
        metadata::CreateQueue creation = metadata::make_queue(name);
        creation.tags = {{"key", "value"}};
        submit(alice, creation);
    }
    wait();
    const wire::QueueListAnswer all = list(3);
    ASSERT_EQ(all.records.size(), 3u);
    EXPECT_FALSE(all.more);
    EXPECT_EQ(all.records[0].name.name, "a");
    EXPECT_TRUE(all.records[0].tags.empty());
    const wire::QueueListAnswer two = list(2);
    EXPECT_EQ(two.records.size(), 2u);
    EXPECT_TRUE(two.more);
}

TEST_F(CatalogueServiceTest, a_watcher_gets_what_changed_since_or_begins_anew) {
    lead();
    submit(alice, metadata::make_queue("a"));
    wait();
    const CatalogueVersion before = service->catalogue().version();
    submit(alice, metadata::make_queue("b"));
    wait();
    const auto news = std::get<wire::WatchAnswer>(ask(wire::Watch{before}).answer);
    EXPECT_FALSE(news.reset);
    EXPECT_EQ(news.changes.size(), 1u);
    const auto all = std::get<wire::WatchAnswer>(ask(wire::Watch{}).answer);
    EXPECT_TRUE(all.reset);
    EXPECT_EQ(all.nodes.size(), 3u);
    EXPECT_EQ(all.groups.size(), 3u);
}

}  // namespace
}  // namespace quern::replica
