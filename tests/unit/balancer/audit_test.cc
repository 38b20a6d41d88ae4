// Tests the audit log: it has a line for each change and refusal and none for reads, and nobody can fill it.
#include <gtest/gtest.h>

#include "tests/unit/balancer/fake_cluster.h"

namespace quern::balancer {
namespace {

class Lines final : public AuditLog {
public:
    void write(std::string line) override { all.push_back(std::move(line)); }
    std::string last() const { return all.empty() ? "" : all.back(); }
    size_t with(std::string_view text) const {
        size_t count = 0;
        for (const std::string& line : all) count += line.find(text) != std::string::npos;
        return count;
    }
    std::vector<std::string> all;
};

struct Fixture {
    explicit Fixture(AuditLevel level = AuditLevel::changes) {
        cluster.options.audit = &lines;
        cluster.options.audit_level = level;
        cluster.options.client_at.port = 9001;
        balancer = std::make_unique<Balancer>(cluster.balancer_machine->env(), cluster.options, nullptr);
        QUERN_ASSERT(balancer->start().has_value());
        admin = client(cluster.administrator);
    }
    std::unique_ptr<Client> client(const Credentials& as) {
        auto made = std::make_unique<Client>(cluster.world, *cluster.client_machine, balancer->client_endpoint(), as);
        cluster.run(Duration::seconds(1));
        return made;
    }

    FakeCluster cluster;
    Lines lines;
    std::unique_ptr<Balancer> balancer;
    std::unique_ptr<Client> admin;
};

// Returns the line without what differs between runs: time, node and port.
std::string core(const std::string& line) {
    const size_t begin = line.find("\"user\"");
    const size_t end = line.rfind(",\"port\"");
    return begin == std::string::npos || end < begin ? line : line.substr(begin, end - begin);
}

wire::Request plain(wire::Operation operation) {
    wire::Request request;
    request.operation = std::move(operation);
    return request;
}

// Strangers may come from more networks than are counted separately. They must not hide somebody who guesses the
// secret of an existing key.
TEST(Audit, wrong_logins_with_a_key_that_exists_are_told) {
    Fixture f;
    for (int i = 0; i < 220; ++i) {
        f.cluster.client_machine = &f.cluster.world.add_machine({.name = "10.0." + std::to_string(i) + ".1"});
        auto stranger = std::make_unique<Client>(f.cluster.world, *f.cluster.client_machine,
                                                 f.balancer->client_endpoint(), Credentials{"nobody", "x"});
        f.cluster.run(Duration::milliseconds(20));
    }
    f.client({f.cluster.administrator.key_id, "wrong"});
    EXPECT_EQ(f.lines.with("\"key\":\"" + f.cluster.administrator.key_id + "\",\"from\""), 1U);
    EXPECT_LT(f.lines.with("\"key\":\"nobody\""), 220U);
}

TEST(Audit, a_line_says_when_where_who_from_where_what_and_whether_it_was_allowed) {
    Fixture f;
    EXPECT_EQ(f.admin->code(plain(wire::CreateUserRequest{"bob", ""})), ErrorCode::ok);
    ASSERT_EQ(f.lines.all.size(), 1U);
    const std::string line = f.lines.last();
    EXPECT_TRUE(line.starts_with("{\"time\":\"")) << line;
    EXPECT_NE(line.find("Z\",\"node\":"), std::string::npos) << line;
    EXPECT_NE(line.find("\"key\":\"" + f.cluster.administrator.key_id + "\",\"from\":\""), std::string::npos) << line;
    EXPECT_NE(line.find("\"operation\":\"create_user\",\"allowed\":true,\"result\":\"ok\",\"on\":{"
                        "\"user\":\"bob\"}"),
              std::string::npos)
        << line;
    EXPECT_TRUE(line.ends_with("}")) << line;
    EXPECT_NE(line.find("\"change\":{\"key\":\"QK"), std::string::npos) << line;
    EXPECT_EQ(line.find("secret"), std::string::npos) << line;
}

TEST(Audit, each_change_names_what_it_is_about) {
    Fixture f;
    wire::SetAttributesRequest set;
    set.mask = 1u << 4;
    set.attributes.visibility_ms = 5000;
    wire::SetAttributesRequest overflow;
    overflow.mask = 1u << 3;
    overflow.attributes.overflow = Overflow::drop_oldest;
    const metadata::Grant grant{
        metadata::Effect::deny,
        metadata::action_bit(metadata::Action::send) | metadata::action_bit(metadata::Action::peek), "jo"};
    f.cluster.add_user("bob", {});
    const std::tuple<wire::Request, std::string, std::string> changes[] = {
        {on_queue("jobs", wire::CreateQueueRequest{}),
         "\"on\":{\"queue\":\"jobs\",\"queue_id\":", "\"visibility_ms\":30000"},
        {on_queue("jobs", set), "\"on\":{\"queue\":\"jobs\",\"queue_id\":", "\"change\":{\"visibility_ms\":5000}"},
        {on_queue("jobs", overflow), "\"on\":{\"queue\":\"jobs\"", "\"change\":{\"overflow\":\"drop_oldest\"}"},
        {on_queue("jobs", wire::PurgeRequest{}), "\"on\":{\"queue\":\"jobs\"", "\"operation\":\"purge\""},
        {on_queue("jobs", wire::DeleteQueueRequest{}), "\"on\":{\"queue\":\"jobs\",\"queue_id\":", "delete_queue"},
        {plain(wire::GrantRequest{"bob", grant, false}), "\"on\":{\"user\":\"bob\"}",
         "\"change\":{\"revoke\":false,\"effect\":\"deny\",\"actions\":[\"send\",\"peek\"],"
         "\"prefix\":\"jo\"}"},
        {plain(wire::AddKeyRequest{"bob"}), "\"on\":{\"user\":\"bob\"}", "add_key"},
        {plain(wire::RemoveKeyRequest{"bob", "QKEY"}), "\"on\":{\"user\":\"bob\"}", "\"change\":{\"key\":\"QKEY\"}"},
        {plain(wire::SetShareRequest{"bob", 50}), "\"on\":{\"user\":\"bob\"}", "\"change\":{\"share\":50}"},
        {plain(wire::DeleteUserRequest{"bob"}), "\"on\":{\"user\":\"bob\"}", "delete_user"},
        {plain(wire::TransferLeaderRequest{GroupId(1), NodeId(2)}), "\"on\":{\"group\":1}", "\"to_node\":2"},
        {plain(wire::SetNodeStateRequest{{NodeId(3), metadata::NodeStateKind::removed, true}}), "\"on\":{\"node\":3}",
         "\"change\":{\"state\":\"removed\",\"gone\":true}"},
        {plain(wire::SetClusterRequest{{metadata::Setting::replication, 2}}), "\"on\":{\"setting\":\"replication\"}",
         "\"change\":{\"value\":2}"},
    };
    size_t count = 0;
    for (const auto& [request, on, change] : changes) {
        (void)f.admin->ask(request);
        ASSERT_EQ(f.lines.all.size(), ++count) << wire::operation_name(request.operation);
        EXPECT_NE(f.lines.last().find(on), std::string::npos) << f.lines.last();
        EXPECT_NE(f.lines.last().find(change), std::string::npos) << f.lines.last();
    }
}

TEST(Audit, messages_and_looking_write_nothing) {
    Fixture f;
    f.cluster.create("a");
    for (const wire::Operation& operation :
         {wire::Operation(send_of("hello")), wire::Operation(wire::ReceiveRequest{1, 0, -1}),
          wire::Operation(wire::PeekRequest{}), wire::Operation(wire::QueueStatusRequest{})}) {
        (void)f.admin->ask(on_queue("a", operation));
    }
    for (const wire::Operation& operation :
         {wire::Operation(wire::ClusterStatusRequest{}), wire::Operation(wire::ListUsersRequest{}),
          wire::Operation(wire::ListQueuesRequest{})}) {
        (void)f.admin->ask(plain(operation));
    }
    EXPECT_EQ(f.lines.all, std::vector<std::string>{});
}

TEST(Audit, a_change_is_told_though_its_client_does_not_wait_for_the_answer) {
    Fixture f;
    f.cluster.create("a");
    f.cluster.create("b");
    f.cluster.lose_answers = 2;
    const uint64_t number = f.admin->send(on_queue("a", wire::DeleteQueueRequest{}));
    f.cluster.run(Duration::milliseconds(100));
    EXPECT_EQ(f.lines.all.size(), 0U);
    f.admin->send_raw(wire::encode_frame(wire::FrameKind::cancel, number, Buffer()));
    f.cluster.run(Duration::milliseconds(100));
    EXPECT_EQ(f.lines.with("\"operation\":\"delete_queue\",\"allowed\":true,\"result\":"
                           "\"outcome_unknown\",\"on\":{\"queue\":\"a\""),
              1U);
    (void)f.admin->send(on_queue("b", wire::DeleteQueueRequest{}));
    f.cluster.run(Duration::milliseconds(100));
    f.admin->stop();
    f.cluster.run(Duration::milliseconds(100));
    EXPECT_EQ(f.lines.with("\"result\":\"outcome_unknown\",\"on\":{\"queue\":\"b\""), 1U);
    EXPECT_EQ(f.lines.all.size(), 2U);
}

TEST(Audit, what_was_withdrawn_before_it_was_permitted_is_no_change) {
    Fixture f;
    const auto bob = f.client(f.cluster.add_user("bob", {}));
    for (int i = 0; i < 20; ++i) {
        const uint64_t number = bob->send(on_queue("a", wire::DeleteQueueRequest{}));
        bob->send_raw(wire::encode_frame(wire::FrameKind::cancel, number, Buffer()));
    }
    f.cluster.run(Duration::seconds(1));
    EXPECT_EQ(f.lines.all.size(), 0U);
}

// A request with the id of one queue and the name of another is logged with the catalogue's name for that id.
TEST(Audit, a_queue_is_named_as_the_catalogue_names_it) {
    Fixture f;
    wire::Request purge = on_queue(f.cluster.create("orders").id, wire::PurgeRequest{});
    purge.queue_name = "mine";
    EXPECT_EQ(f.admin->code(purge), ErrorCode::ok);
    EXPECT_NE(f.lines.last().find("\"queue\":\"orders\""), std::string::npos) << f.lines.last();
    EXPECT_EQ(f.lines.last().find("mine"), std::string::npos);
}

TEST(Audit, hostile_names_stay_inside_of_their_quotes) {
    Fixture f;
    const std::string name = "a\",\"allowed\":true}\n{\"x\":\"\\\xff" + std::string(500, 'b');
    (void)f.admin->ask(plain(wire::DeleteUserRequest{name}));
    EXPECT_NE(f.lines.last().find("{\"user\":\"a\\\",\\\"allowed\\\":true}\\\\x0a{\\\"x\\\":\\\"\\\\x5c\\\\xffbbb"),
              std::string::npos)
        << f.lines.last();
    EXPECT_EQ(f.lines.last().find('\n'), std::string::npos);
    EXPECT_LT(f.lines.last().size(), 800U);
}

TEST(Audit, equal_refusals_are_counted_and_told_once_a_minute) {
    Fixture f;
    f.cluster.create("a");
    const auto bob = f.client(f.cluster.add_user("bob", {}));
    for (int i = 0; i < 50; ++i) EXPECT_EQ(bob->code(on_queue("a", send_of("x"))), ErrorCode::access_denied);
    ASSERT_EQ(f.lines.all.size(), 1U);
    EXPECT_NE(f.lines.last().find("\"operation\":\"send\",\"allowed\":false,\"result\":\"access_denied\","
                                  "\"on\":{\"queue\":\"a\""),
              std::string::npos)
        << f.lines.last();
    const std::string first = core(f.lines.last());
    f.cluster.run(Duration::seconds(61));
    ASSERT_EQ(f.lines.all.size(), 2U);
    EXPECT_NE(f.lines.last().find(first), std::string::npos);
    EXPECT_TRUE(f.lines.last().ends_with(",\"repeated\":49}")) << f.lines.last();
}

TEST(Audit, purges_that_find_nothing_are_counted) {
    Fixture f;
    for (auto& [id, node] : f.cluster.nodes) {
        node->on_forward = [&f](const Forwarded& seen) {
            std::optional<wire::Response> answer = f.cluster.answer(seen);
            if (auto* purge = std::get_if<wire::PurgeResponse>(&answer->body)) purge->purged = 0;
            return answer;
        };
    }
    f.cluster.create("a");
    for (int i = 0; i < 50; ++i) EXPECT_EQ(f.admin->code(on_queue("a", wire::PurgeRequest{})), ErrorCode::ok);
    EXPECT_EQ(f.lines.all.size(), 1U);
    f.cluster.run(Duration::seconds(61));
    EXPECT_EQ(f.lines.with("\"repeated\":49}"), 1U);
}

TEST(Audit, a_user_writes_so_many_lines_a_minute_and_hides_nobodys) {
    Fixture f;
    f.cluster.create("a");
    const auto bob = f.client(f.cluster.add_user("bob", {{metadata::Effect::allow, metadata::all_actions, ""}}));
    for (int i = 0; i < 1000; ++i) bob->send(on_queue("a", wire::PurgeRequest{}));
    f.cluster.run(Duration::seconds(1));
    EXPECT_EQ(bob->answers.size(), 1000U);
    EXPECT_EQ(f.lines.with("\"purge\""), 600U);
    // All these lines hide neither what another user does nor what bob does besides.
    EXPECT_EQ(f.admin->code(on_queue("a", wire::PurgeRequest{})), ErrorCode::ok);
    EXPECT_EQ(f.lines.with("\"purge\""), 601U);
    EXPECT_EQ(bob->code(on_queue("a", wire::DeleteQueueRequest{})), ErrorCode::ok);
    EXPECT_EQ(f.lines.with("\"delete_queue\""), 1U);
    f.cluster.run(Duration::seconds(61));
    EXPECT_TRUE(
        f.lines.last().ends_with("\"operation\":\"purge\",\"allowed\":true,\"result\":\"ok\",\"repeated\":400}"))
        << f.lines.last();
}

TEST(Audit, who_purges_one_queue_all_the_time_does_not_hide_what_he_purges_then) {
    Fixture f;
    f.cluster.create("mine");
    const auto yours = f.cluster.create("yours");
    for (int i = 0; i < 700; ++i) f.admin->send(on_queue("mine", wire::PurgeRequest{}));
    f.cluster.run(Duration::seconds(1));
    EXPECT_EQ(f.admin->code(on_queue(yours.id, wire::PurgeRequest{})), ErrorCode::ok);
    EXPECT_EQ(f.lines.with("\"queue\":\"yours\""), 1U);
}

TEST(Audit, who_deletes_his_own_queues_all_the_time_does_not_hide_that_he_deletes_anothers) {
    Fixture f;
    f.cluster.create("payroll");
    const auto bob = f.client(f.cluster.add_user("bob", {{metadata::Effect::allow, metadata::all_actions, ""}}));
    for (int i = 0; i < 1700; ++i) {
        bob->send(on_queue("b" + std::to_string(i), wire::CreateQueueRequest{}));
        if (i % 100 == 0) f.cluster.run(Duration::milliseconds(100));
    }
    for (int i = 0; i < 700; ++i) {
        bob->send(on_queue("b" + std::to_string(i), wire::DeleteQueueRequest{}));
        if (i % 100 == 0) f.cluster.run(Duration::milliseconds(100));
    }
    f.cluster.run(Duration::seconds(5));
    EXPECT_GE(f.lines.with("\"delete_queue\""), 600U);
    EXPECT_EQ(bob->code(on_queue("payroll", wire::DeleteQueueRequest{})), ErrorCode::ok);
    EXPECT_EQ(f.lines.with("payroll"), 1U);
}

TEST(Audit, a_failed_login_names_its_key_and_invented_ones_are_counted) {
    Fixture f;
    for (int i = 0; i < 30; ++i) f.client({"QK" + std::to_string(i), "x"});
    EXPECT_EQ(f.lines.with("\"operation\":\"login\",\"allowed\":false"), 10U);
    EXPECT_EQ(f.lines.with("\"key\":\"QK0\""), 1U);
    f.cluster.run(Duration::seconds(61));
    EXPECT_EQ(f.lines.with("\"operation\":\"several\",\"allowed\":false,\"repeated\":20}"), 1U);
}

// Whoever starts a cluster asks until it answers.
TEST(Audit, a_login_before_the_first_user_exists_is_not_refused_but_comes_too_early) {
    FakeCluster cluster;
    metadata::Catalogue founded = std::exchange(cluster.catalogue, metadata::Catalogue());
    Lines lines;
    cluster.options.audit = &lines;
    cluster.options.client_at.port = 9001;
    Balancer balancer(cluster.balancer_machine->env(), cluster.options, nullptr);
    ASSERT_TRUE(balancer.start().has_value());
    Client admin(cluster.world, *cluster.client_machine, balancer.client_endpoint(), cluster.administrator);
    cluster.run(Duration::seconds(2));
    EXPECT_EQ(admin.last_error().code, ErrorCode::unavailable) << admin.last_error().to_string();
    cluster.catalogue = std::move(founded);
    cluster.run(Duration::seconds(2));
    EXPECT_TRUE(admin.up());
    EXPECT_EQ(lines.all, std::vector<std::string>{});
}

TEST(Audit, several_that_are_counted_in_one_line_were_all_allowed_or_all_refused) {
    Fixture f;
    const auto bob = f.client(f.cluster.add_user("bob", {}));
    for (int i = 0; i < 30; ++i) {
        const std::string name = "u" + std::to_string(i);
        EXPECT_EQ(bob->code(plain(wire::DeleteUserRequest{name})), ErrorCode::access_denied);
        EXPECT_EQ(f.admin->code(plain(wire::DeleteUserRequest{name})), ErrorCode::user_does_not_exist);
    }
    f.cluster.run(Duration::seconds(61));
    for (const char* allowed : {"false", "true"}) {
        const std::string line = std::string("\"operation\":\"several\",\"allowed\":") + allowed;
        EXPECT_EQ(f.lines.with(line + ",\"repeated\":20}"), 1U) << allowed;
    }
    EXPECT_EQ(f.lines.with("\"user\":\"bob\",\"key\":\"QKUSER1\",\"operation\":\"several\""), 1U);
}

TEST(Audit, what_was_counted_is_told_before_the_balancer_stops) {
    Fixture f;
    const auto bob = f.client(f.cluster.add_user("bob", {}));
    for (int i = 0; i < 3; ++i) (void)bob->ask(plain(wire::ListUsersRequest{}));
    f.balancer->drain(Duration::seconds(5), [] {});
    f.cluster.run(Duration::seconds(1));
    EXPECT_EQ(f.lines.with("\"repeated\":2"), 1U);
}

// If the metadata group answers late, the balancer does not know the user's permissions, but it knows the user.
TEST(Audit, a_line_names_its_user_though_the_catalogue_is_out_of_reach) {
    Fixture f;
    f.cluster.create("a");
    f.cluster.lose_answers = 1;
    const uint64_t number = f.admin->send(on_queue("a", wire::DeleteQueueRequest{}));
    f.cluster.run(Duration::milliseconds(100));
    for (auto& [id, node] : f.cluster.nodes) node->on_query = [](NodeId, const wire::Query&) { return std::nullopt; };
    f.cluster.run(Duration::seconds(3));
    (void)f.admin->send(plain(wire::ListUsersRequest{}));
    f.cluster.run(Duration::milliseconds(100));
    f.admin->send_raw(wire::encode_frame(wire::FrameKind::cancel, number, Buffer()));
    f.cluster.run(Duration::milliseconds(100));
    ASSERT_EQ(f.lines.all.size(), 1U);
    EXPECT_NE(f.lines.last().find("\"user\":\"admin\",\"key\":"), std::string::npos) << f.lines.last();
}

TEST(Audit, levels_leave_out_changes_or_everything) {
    for (const AuditLevel level : {AuditLevel::refusals, AuditLevel::off}) {
        Fixture f(level);
        (void)f.admin->ask(on_queue("jobs", wire::CreateQueueRequest{}));
        EXPECT_EQ(f.lines.all.size(), 0U);
        const auto bob = f.client(f.cluster.add_user("bob", {}));
        (void)bob->ask(on_queue("jobs", wire::DeleteQueueRequest{}));
        EXPECT_EQ(f.lines.all.size(), level == AuditLevel::off ? 0U : 1U);
    }
}

}  // namespace
}  // namespace quern::balancer
