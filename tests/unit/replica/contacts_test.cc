#include "system/replica/host/membership/contacts.h"

#include <gtest/gtest.h>

#include "sim/world/world.h"

namespace quern::replica {
namespace {

// A node without an id asks another one. They share the secret, and use no certificates.
struct TwoContacts {
    explicit TwoContacts(const ClusterId& others_cluster)
        : other(other_env, others_cluster, keys, {2, 2}, [] {}),
          asker(asker_env, {1, 1}, keys, {3, 3}, [this] { ++changes; }) {
        EXPECT_TRUE(other.listen({"other", 9000}, 4));
        asker.add({"other", 9000}, false);
        world.run_for(Duration::seconds(1));
    }
    void ask_again_for(Duration time) {
        for (const sim::SimTime end = world.now() + time; world.now() < end; world.run_for(Duration::milliseconds(50)))
            asker.ask_again();
    }

    sim::World world{{.seed = 1}};
    Env other_env = world.add_machine({.name = "other"}).env();
    Env asker_env = world.add_machine({.name = "asker"}).env();
    ClusterKeys keys{{std::vector<uint8_t>(ClusterKeys::secret_bytes, 7)}};
    int changes = 0;
    Contacts other;
    Contacts asker;
};

TEST(Contacts, a_node_of_another_cluster_is_never_asked) {
    TwoContacts two({5, 5});
    two.ask_again_for(Duration::seconds(3));
    const Contacts::Contact& contact = two.asker.all().at(0);
    EXPECT_FALSE(contact.answered);
    ASSERT_TRUE(contact.failure);
    EXPECT_EQ(contact.failure->code, ErrorCode::data_foreign);
}

// Each answer lists all nodes, and all nodes are asked.
TEST(Contacts, others_are_asked_again_once_a_second) {
    TwoContacts two({1, 1});
    ASSERT_TRUE(two.asker.all().at(0).answered);
    two.changes = 0;
    two.ask_again_for(Duration::seconds(3));
    EXPECT_EQ(two.changes, 3);
}

}  // namespace
}  // namespace quern::replica
