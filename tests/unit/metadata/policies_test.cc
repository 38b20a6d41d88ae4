// What the catalogue accepts of FIFO queues, dead-letter queues and policies.
#include "system/metadata/validate.h"
#include "tests/unit/metadata/catalogue_fixture.h"

namespace quern::metadata {
namespace {

class Policies : public CatalogueTest {
protected:
    void found(uint32_t level) {
        Bootstrap first = make_bootstrap();
        first.level = level;
        ASSERT_EQ(error_of(run(first)), ErrorCode::ok);
    }
    ErrorCode make(const std::string& name, const QueuePolicies& policies = {}) {
        CreateQueue create = make_queue(name);
        create.attributes.receives_max = policies.dead_letter_queue.empty() ? 0 : 1;
        create.policies = policies;
        return error_of(run(create));
    }
    ErrorCode chain(const std::string& name, const std::string& dead_letter_queue, CatalogueVersion expected = {}) {
        SetQueueAttributes set{queue_name(name), {}, attribute_bit("receives_max") | dead_letter_queue_bit};
        set.attributes.receives_max = 1;
        set.policies = QueuePolicies{dead_letter_queue};
        set.expected = expected;
        return error_of(run(set));
    }
};

TEST_F(Policies, all_wait_for_their_level) {
    found(mobile_level);
    ASSERT_EQ(make("a"), ErrorCode::ok);
    ASSERT_EQ(make("b"), ErrorCode::ok);
    EXPECT_EQ(make("c.fifo"), ErrorCode::unsupported_operation);
    EXPECT_EQ(make("c", {.document = "{}"}), ErrorCode::unsupported_operation);
    EXPECT_EQ(chain("a", "b"), ErrorCode::unsupported_operation);
    CreateQueue ranked = make_queue("c");
    ranked.attributes.priority_levels = 2;
    EXPECT_EQ(error_of(run(ranked)), ErrorCode::unsupported_operation);
    CreateQueue abroad = make_queue("r");
    abroad.name.account = "there:000000000000";
    EXPECT_EQ(error_of(run(abroad)), ErrorCode::unsupported_operation);
    ASSERT_EQ(error_of(run(SetCluster{Setting::level, ordered_level})), ErrorCode::ok);
    EXPECT_EQ(make("c.fifo"), ErrorCode::ok);
    EXPECT_EQ(chain("a", "b"), ErrorCode::ok);
    EXPECT_EQ(error_of(run(ranked)), ErrorCode::ok);
}

class PolicyRules : public Policies, public testing::WithParamInterface<uint32_t> {};
INSTANTIATE_TEST_SUITE_P(Level, PolicyRules, testing::Values(ordered_level, newest_level),
                         testing::PrintToStringParamName());

TEST_P(PolicyRules, a_dead_letter_queue_exists_is_of_the_same_kind_and_allows_its_source) {
    found(GetParam());
    ASSERT_EQ(make("dead", {.sources = Sources::listed, .listed_sources = {"a", "a.fifo"}}), ErrorCode::ok);
    EXPECT_EQ(make("a", {"absent"}), ErrorCode::not_found);
    EXPECT_EQ(make("a.fifo", {"dead"}), ErrorCode::invalid_argument);
    EXPECT_EQ(make("b", {"dead"}), ErrorCode::invalid_argument);
    EXPECT_EQ(make("a", {"dead"}), ErrorCode::ok);
}

TEST_P(PolicyRules, a_chain_has_no_circle_and_sixteen_steps_at_most) {
    found(GetParam());
    ASSERT_EQ(make("0"), ErrorCode::ok);
    for (int i = 1; i <= 16; ++i) ASSERT_EQ(make(std::to_string(i), {std::to_string(i - 1)}), ErrorCode::ok) << i;
    EXPECT_EQ(make("17", {"16"}), ErrorCode::invalid_argument);
    EXPECT_EQ(chain("0", "0"), ErrorCode::ok);
    EXPECT_EQ(state.find_queue(queue_name("0"))->attributes_in_group().receives_max, 0);
    EXPECT_EQ(chain("0", "3"), ErrorCode::invalid_argument);
}

TEST_P(PolicyRules, a_change_may_name_the_version_that_it_expects) {
    found(GetParam());
    const CatalogueVersion version = queue_of(run(make_queue("a"))).version;
    ASSERT_EQ(make("b"), ErrorCode::ok);
    ASSERT_EQ(make("c"), ErrorCode::ok);
    EXPECT_EQ(chain("a", "b", version), ErrorCode::ok);
    EXPECT_EQ(chain("a", "c", version), ErrorCode::queue_changed);
}

TEST(PolicyLimits, hold_on_both_sides) {
    for (const size_t over : {0u, 1u}) {
        const auto expect = [over](const QueuePolicies& policies) {
            EXPECT_EQ(validate_policies(policies).has_value(), over == 0);
        };
        expect({.sources = Sources::listed, .listed_sources = std::vector<std::string>(10 + over, "q")});
        expect({.statements = std::vector<Statement>(20 + over)});
        expect({.statements = {{Effect::allow, 1, std::vector<std::string>(49, "*")},
                               {Effect::allow, 1, std::vector<std::string>(1 + over, "*")}}});
        expect({.document = std::string(8192 + over, ' ')});
    }
}

}  // namespace
}  // namespace quern::metadata
