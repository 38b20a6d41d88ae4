#include "system/balancer/key_uses.h"

#include "system/replica/service/key_book.h"
#include "tests/unit/metadata/catalogue_fixture.h"

namespace quern {
namespace {

TEST(KeyUses, a_balancer_tells_all_uses_in_turn_up_to_its_bound) {
    balancer::KeyUses uses;
    const auto told_in_a_round = [&uses] {
        size_t count = 0;
        for (size_t calls = 0; calls < (wire::keys_remembered_max - 1) / wire::key_uses_max + 1; ++calls)
            count += uses.next().size();
        return count;
    };
    for (size_t i = 0; i < wire::keys_remembered_max; ++i) uses.note(std::to_string(i), {1});
    uses.note("7", {2});
    EXPECT_EQ(told_in_a_round(), wire::keys_remembered_max);
    for (size_t i = 0; i < wire::key_uses_max; ++i) uses.note("more" + std::to_string(i), {1});
    EXPECT_EQ(told_in_a_round(), wire::keys_remembered_max);
    EXPECT_EQ(uses.next().front().key_id.substr(0, 1), "1") << "the next round has begun";
}

struct KeyBookTest : testing::Test {
    KeyBookTest() { run(metadata::make_bootstrap()); }
    void run(auto operation) {
        catalogue.begin_entry(catalogue.index().next(), {});
        ASSERT_FALSE(std::holds_alternative<Error>(catalogue.apply({{}, UserId(1), std::move(operation)}).result));
    }
    void use(const std::string& key) { book.take({{key, ClusterTime{5}}}, catalogue); }

    metadata::Catalogue catalogue;
    replica::KeyBook book;
};

// The book once forgot everything at 100,000 keys, which is half of what a cluster may have.
TEST_F(KeyBookTest, no_use_of_a_live_key_is_forgotten) {
    const size_t users = wire::keys_remembered_max / 2 + 10;
    for (size_t i = 0; i < users; ++i) {
        const std::string name = std::to_string(i);
        run(metadata::CreateUser{"u" + name, metadata::default_account, metadata::make_key("QKA" + name)});
        run(metadata::AddAccessKey{"u" + name, metadata::make_key("QKB" + name)});
        use("QKA" + name);
        use("QKB" + name);
    }
    EXPECT_EQ(book.size(), 2 * users);
}

TEST_F(KeyBookTest, keys_that_have_gone_do_not_pile_up) {
    use("QKROOT");
    use("QKNEVER");
    for (int i = 0; i < 1000; ++i) {
        const std::string key = "QKA" + std::to_string(i);
        run(metadata::AddAccessKey{"root", metadata::make_key(key)});
        use(key);
        run(metadata::RemoveAccessKey{"root", key});
    }
    EXPECT_LE(book.size(), 3u);
    wire::UserListAnswer answer;
    answer.records = {*catalogue.find_user("root")};
    book.add_to(answer);
    EXPECT_EQ(answer.uses.at(0).at, ClusterTime{5});
}

}  // namespace
}  // namespace quern
