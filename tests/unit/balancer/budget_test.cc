#include "system/balancer/budget.h"

#include <gtest/gtest.h>

#include <list>

namespace quern::balancer {
namespace {

constexpr uint64_t mib = 1024 * 1024;

struct Fixture {
    // A connection that closes when it is asked to.
    struct Connection final : Yielding {
        Connection(Budget& b, uint64_t user, uint32_t weight) : budget(b) {
            tenant.user = UserId(user);
            tenant.weight = weight;
            tenant.connection = this;
            entered = budget.enter(tenant);
        }
        ~Connection() override { budget.leave(tenant); }
        void yield(const Error& why) override {
            ended = why;
            budget.leave(tenant);
        }
        Result<void> hold(uint64_t bytes, Budget::Need need = Budget::Need::more) {
            return budget.hold(tenant, bytes, need);
        }
        Budget& budget;
        Tenant tenant;
        Result<void> entered;
        std::optional<Error> ended;
    };
    struct Poll final : Yielding {
        void yield(const Error& why) override {
            ended = why;
            budget->unpark(*tenant, place);
        }
        Budget* budget = nullptr;
        const Tenant* tenant = nullptr;
        uint64_t place = 0;
        std::optional<Error> ended;
    };

    explicit Fixture(Budget::Sizes sizes = {160 * mib, 100, 100}) : budget(sizes, tuning) {}
    Connection& connect(uint64_t user, uint32_t weight = 100) { return connections.emplace_back(budget, user, weight); }
    Poll& poll(const Connection& of) {
        Poll& poll = polls.emplace_back();
        poll.budget = &budget;
        poll.tenant = &of.tenant;
        Result<uint64_t> place = budget.park(of.tenant, poll);
        if (place) {
            poll.place = *place;
        } else {
            poll.ended = place.error();
        }
        return poll;
    }

    Tuning tuning{.catalogue_requests_per_second_max = 100};
    Budget budget;
    std::list<Connection> connections;
    std::list<Poll> polls;
};

TEST(Budget, a_user_alone_may_have_nearly_all_memory) {
    Fixture f;
    Fixture::Connection& one = f.connect(1);
    EXPECT_TRUE(one.hold(140 * mib));
    const Result<void> more = one.hold(141 * mib);
    ASSERT_FALSE(more);
    EXPECT_EQ(more.error().code, ErrorCode::overloaded);
    EXPECT_EQ(more.error().limit, static_cast<int64_t>(140 * mib));
    EXPECT_EQ(more.error().actual, static_cast<int64_t>(141 * mib));
    EXPECT_TRUE(one.hold(150 * mib, Budget::Need::less));  // deletes and similar requests go on
    EXPECT_FALSE(one.hold(151 * mib, Budget::Need::less));
    EXPECT_TRUE(one.hold(160 * mib, Budget::Need::kept));
    EXPECT_TRUE(one.hold(1 * mib));
    EXPECT_EQ(f.budget.memory_bytes(), 1 * mib);
}

TEST(Budget, the_largest_connection_of_the_heaviest_user_makes_room) {
    Fixture f;
    Fixture::Connection& small = f.connect(1);
    Fixture::Connection& large = f.connect(1);
    Fixture::Connection& other = f.connect(2);
    ASSERT_TRUE(small.hold(20 * mib));
    ASSERT_TRUE(large.hold(120 * mib, Budget::Need::more));
    EXPECT_TRUE(other.hold(20 * mib));
    EXPECT_FALSE(large.ended);
    EXPECT_TRUE(other.hold(21 * mib));
    ASSERT_TRUE(large.ended);
    EXPECT_EQ(large.ended->code, ErrorCode::overloaded);
    EXPECT_EQ(large.ended->actual, static_cast<int64_t>(140 * mib));
    EXPECT_FALSE(small.ended);
    EXPECT_EQ(f.budget.memory_bytes(), 41 * mib);
}

TEST(Budget, what_is_there_already_ends_the_users_own_largest_connection) {
    Fixture f;
    Fixture::Connection& reads = f.connect(1);
    Fixture::Connection& does_not = f.connect(1);
    ASSERT_TRUE(does_not.hold(159 * mib, Budget::Need::kept));
    EXPECT_TRUE(reads.hold(2 * mib, Budget::Need::kept));
    EXPECT_TRUE(does_not.ended);
    EXPECT_FALSE(reads.ended);
    EXPECT_TRUE(reads.hold(500 * mib, Budget::Need::kept));  // more than there is, so this connection itself must close
    EXPECT_TRUE(reads.ended);
    EXPECT_EQ(f.budget.memory_bytes(), 0u);
}

TEST(Budget, an_idle_connection_of_the_user_with_most_goes_first) {
    Fixture f({160 * mib, 100, 100});
    for (int i = 0; i < 90; ++i) ASSERT_TRUE(f.connect(1).entered);
    Fixture::Connection& first = f.connections.front();
    ASSERT_TRUE(first.hold(1 * mib));  // is working
    for (uint64_t user = 2; user < 12; ++user) ASSERT_TRUE(f.connect(user).entered);
    Result<void> one_more = std::move(f.connect(1).entered);
    ASSERT_FALSE(one_more);
    EXPECT_EQ(one_more.error().limit, 90);
    EXPECT_TRUE(f.connect(12).entered);
    EXPECT_FALSE(first.ended);
    EXPECT_TRUE(std::next(f.connections.begin())->ended);
}

TEST(Budget, the_oldest_poll_of_the_user_with_most_ends) {
    Fixture f;
    Fixture::Connection& greedy = f.connect(1);
    Fixture::Connection& other = f.connect(2);
    for (int i = 0; i < 100; ++i) ASSERT_FALSE(f.poll(greedy).ended);
    EXPECT_TRUE(f.poll(greedy).ended);
    EXPECT_FALSE(f.poll(other).ended);
    EXPECT_TRUE(f.polls.front().ended);
    EXPECT_FALSE(std::next(f.polls.begin())->ended);
    EXPECT_EQ(f.budget.polls(), 100u);
}

TEST(Budget, large_requests_to_the_catalogue_count_as_several) {
    Fixture f;
    Fixture::Connection& greedy = f.connect(1);
    const Instant now = Instant() + Duration::seconds(5);
    for (int i = 0; i < 4; ++i) ASSERT_TRUE(f.budget.ask_catalogue(greedy.tenant, 20 * 1024, now));
    EXPECT_FALSE(f.budget.ask_catalogue(greedy.tenant, 20 * 1024, now));
    EXPECT_TRUE(f.budget.ask_catalogue(greedy.tenant, 1023, now));
}

TEST(Budget, requests_to_the_catalogue_count_for_a_second) {
    Fixture f;
    Fixture::Connection& greedy = f.connect(1);
    Fixture::Connection& other = f.connect(2);
    Instant now = Instant() + Duration::seconds(5);
    for (int i = 0; i < 100; ++i) ASSERT_TRUE(f.budget.ask_catalogue(greedy.tenant, 100, now));
    EXPECT_EQ(f.budget.ask_catalogue(greedy.tenant, 100, now).error().limit, 100);
    EXPECT_TRUE(f.budget.ask_catalogue(other.tenant, 100, now));
    now = now + Duration::milliseconds(999);
    EXPECT_FALSE(f.budget.ask_catalogue(greedy.tenant, 100, now));
    now = now + Duration::milliseconds(1);
    EXPECT_TRUE(f.budget.ask_catalogue(greedy.tenant, 100, now));
}

TEST(Budget, a_weight_is_the_part_that_a_user_may_have) {
    Fixture f;
    Fixture::Connection& light = f.connect(1, 10);
    EXPECT_TRUE(light.hold(16 * mib));
    EXPECT_FALSE(light.hold(17 * mib));
    for (int i = 0; i < 10; ++i) EXPECT_FALSE(f.poll(light).ended);
    EXPECT_TRUE(f.poll(light).ended);
}

// The poll that gives way needs memory for its answer, and there is none left.
TEST(Budget, whoever_asks_for_a_place_does_not_lose_its_connection_by_it) {
    Fixture f({160 * mib, 100, 1});
    Fixture::Connection& other = f.connect(1);
    Fixture::Connection& asker = f.connect(2);
    ASSERT_TRUE(asker.hold(100 * mib, Budget::Need::kept));
    ASSERT_TRUE(other.hold(60 * mib, Budget::Need::kept));
    struct Answered final : Yielding {
        void yield(const Error&) override {
            budget->unpark(connection->tenant, place);
            EXPECT_TRUE(connection->hold(61 * mib, Budget::Need::kept));
        }
        Budget* budget = nullptr;
        Fixture::Connection* connection = nullptr;
        uint64_t place = 0;
    } answered;
    answered.budget = &f.budget;
    answered.connection = &other;
    answered.place = *f.budget.park(other.tenant, answered);
    Fixture::Poll poll;
    (void)f.budget.park(asker.tenant, poll);
    EXPECT_FALSE(asker.ended.has_value());
}

TEST(Budget, a_light_user_at_its_part_gives_way_first) {
    Fixture f;
    Fixture::Connection& light = f.connect(1, 10);
    ASSERT_TRUE(light.hold(16 * mib, Budget::Need::kept));
    for (uint64_t user = 2; user <= 4; ++user) ASSERT_TRUE(f.connect(user).hold(48 * mib, Budget::Need::kept));
    EXPECT_TRUE(f.connect(5).hold(8 * mib, Budget::Need::kept));
    EXPECT_TRUE(light.ended.has_value());
}

TEST(Budget, a_weight_counts_for_requests_to_the_catalogue) {
    Fixture f;
    Fixture::Connection& light = f.connect(1, 10);
    const Instant now = Instant() + Duration::seconds(5);
    for (int i = 0; i < 10; ++i) ASSERT_TRUE(f.budget.ask_catalogue(light.tenant, 100, now));
    EXPECT_FALSE(f.budget.ask_catalogue(light.tenant, 100, now));
}

}  // namespace
}  // namespace quern::balancer
