// Tests changes of the catalogue that are larger than a log entry may be, or too many.
#include "system/replica/host/peer_requests.h"
#include "tests/unit/node/cluster_fixture.h"

namespace quern::sim {
namespace {

// Storage would refuse such an entry, and a node stops when its storage refuses something.
TEST_F(ClusterFixture, changes_too_large_for_the_log_are_refused_and_no_node_stops) {
    replica::ReplicaHost* leader = cluster.leader_of(GroupId{});
    ASSERT_NE(leader, nullptr);
    std::vector<Error> errors;
    for (int i = 0; i < 3; ++i) {
        metadata::Command command;
        command.operation = metadata::DeleteUser{std::string(8'000'000, 'x')};
        leader->requests().query(wire::Change{std::move(command)},
                                 [&errors](const wire::QueryReply& reply) { errors.push_back(reply.error); });
    }
    EXPECT_TRUE(world.run_until([&] { return errors.size() == 3; }, Duration::seconds(5)));
    for (const Error& error : errors) {
        EXPECT_EQ(error.code, ErrorCode::invalid_argument);
        EXPECT_GT(error.actual, 8'000'000);
    }
    EXPECT_TRUE(cluster.fatal_stops().empty());
    send("still here");
}

// While an entry is being written, changes wait for the next one.
TEST_F(ClusterFixture, many_changes_of_one_user_keep_nobody_else_from_his) {
    replica::ReplicaHost* leader = cluster.leader_of(GroupId{});
    ASSERT_NE(leader, nullptr);
    size_t refused = 0;
    size_t waits_for = 0;
    const auto ask = [&](UserId user, decltype(metadata::Command::operation) operation, auto done) {
        metadata::Command command;
        command.principal = user;
        command.operation = std::move(operation);
        leader->requests().query(wire::Change{std::move(command)}, done);
    };
    for (int i = 0; i < 6000; ++i) {
        ask(UserId(8), metadata::DeleteUser{"nobody"}, [&](const wire::QueryReply& reply) {
            refused += reply.error.code == ErrorCode::overloaded;
            ++waits_for;
        });
    }
    std::optional<wire::QueryReply> other;
    ask(UserId(9), metadata::CreateQueue{{metadata::default_account, "other"}, {}, {}},
        [&](const wire::QueryReply& reply) {
            other = reply;
            // The other user does not wait for all of them either.
            EXPECT_LT(waits_for, refused + 1000);
        });
    EXPECT_TRUE(world.run_until([&] { return waits_for == 6000 && other; }, Duration::seconds(20)));
    EXPECT_EQ(other->error.code, ErrorCode::ok) << other->error.to_string();
    EXPECT_GE(refused, 1000u);
}

}  // namespace
}  // namespace quern::sim
