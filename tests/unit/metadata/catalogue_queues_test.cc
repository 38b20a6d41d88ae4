#include "system/metadata/validate.h"
#include "tests/unit/metadata/catalogue_fixture.h"

namespace quern::metadata {
namespace {

class CatalogueQueues : public CatalogueTest {
protected:
    void SetUp() override { bootstrap(); }
};

TEST_F(CatalogueQueues, creation_gives_the_version_as_id) {
    const CatalogueVersion before = state.version;
    const QueueRecord record = queue_of(run(make_queue("a"), {}, 500));
    EXPECT_EQ(state.version, before.next());
    EXPECT_EQ(record.id.value, state.version.value);
    EXPECT_EQ(record.version, state.version);
    EXPECT_EQ(record.created, ClusterTime{500});
    EXPECT_EQ(*state.find_queue(queue_name("a")), record);
}

TEST_F(CatalogueQueues, creation_twice_is_one_queue_when_the_attributes_agree) {
    const QueueRecord first = queue_of(run(make_queue("a")));
    const CatalogueVersion version = state.version;
    CreateQueue again = make_queue("a");
    again.tags["team"] = "x";
    EXPECT_EQ(queue_of(run(again)), first);
    EXPECT_EQ(state.version, version);
    again.attributes.visibility_ms = 1;
    EXPECT_EQ(error_of(run(again)), ErrorCode::queue_already_exists);
    again.attributes.overflow = Overflow::drop_oldest;
    const auto refused = run(again);
    EXPECT_EQ(std::get<Error>(refused.result).detail,
              "queue \"a\" exists with other attributes: overflow is reject, not drop_oldest; "
              "visibility_ms is 30000, not 1");
    EXPECT_EQ(state.version, version);
}

class CatalogueCreateAgain : public CatalogueTest {
protected:
    // Creates a queue in which much differs from the defaults.
    QueueRecord tuned_queue_at(uint32_t level) {
        Bootstrap founding = make_bootstrap();
        founding.level = level;
        EXPECT_EQ(error_of(run(founding)), ErrorCode::ok);
        queue_of(run(make_queue("dead")));
        CreateQueue tuned = make_queue("hot");
        tuned.attributes = {.priority_levels = 3, .receives_max = 5, .visibility_ms = 1000, .partitions = 8};
        tuned.policies = QueuePolicies{.dead_letter_queue = "dead", .sources = Sources::none};
        return queue_of(run(tuned));
    }
};

TEST_F(CatalogueCreateAgain, compares_only_what_it_names) {
    const QueueRecord tuned = tuned_queue_at(lossless_level);
    CreateQueue again = make_queue("hot");
    EXPECT_EQ(queue_of(run(again)), tuned);
    again.attributes.visibility_ms = 1000;
    EXPECT_EQ(queue_of(run(again)), tuned);
    again.attributes.partitions = 2;
    EXPECT_EQ(std::get<Error>(run(again).result).detail,
              "queue \"hot\" exists with other attributes: partitions is 8, not 2");
    again = make_queue("hot");
    again.attributes.receives_max = 5;
    again.policies = QueuePolicies{.dead_letter_queue = "other"};
    EXPECT_EQ(error_of(run(again)), ErrorCode::queue_already_exists);
}

TEST_F(CatalogueCreateAgain, compares_everything_in_older_logs) {
    tuned_queue_at(upkeep_level);
    EXPECT_EQ(error_of(run(make_queue("hot"))), ErrorCode::queue_already_exists);
}

TEST_F(CatalogueQueues, names_are_scoped_by_account) {
    const QueueRecord first = queue_of(run(make_queue("a")));
    const QueueRecord second = queue_of(run(CreateQueue{{"123456789012", "a"}, {}, {}}));
    EXPECT_NE(first.id, second.id);
}

TEST_F(CatalogueQueues, a_deleted_queue_frees_its_name_and_stays_until_forgotten) {
    const QueueRecord first = queue_of(run(make_queue("a")));
    const QueueRecord deleted = queue_of(run(DeleteQueue{queue_name("a")}, {}, 900));
    EXPECT_EQ(deleted.id, first.id);
    EXPECT_EQ(deleted.state, QueueStateKind::deleting);
    EXPECT_EQ(deleted.modified, ClusterTime{900});
    EXPECT_GT(deleted.version, first.version);
    EXPECT_EQ(state.find_queue(queue_name("a")), nullptr);
    ASSERT_NE(state.find_queue(first.id), nullptr);

    EXPECT_EQ(error_of(run(ForgetQueue{first.id})), ErrorCode::ok);
    EXPECT_EQ(state.find_queue(first.id), nullptr);
    const QueueRecord second = queue_of(run(make_queue("a")));
    EXPECT_GT(second.id, first.id);
    EXPECT_EQ(state.find_queue(queue_name("a"))->id, second.id);
}

// Otherwise two queues would accept requests by one name.
TEST_F(CatalogueQueues, a_queue_is_not_made_beside_a_deleted_one_of_its_name) {
    run(make_queue("a0"));
    const QueueRecord first = queue_of(run(make_queue("a")));
    run(make_queue("aa"));
    for (const char* name : {"a0", "a", "aa"}) run(DeleteQueue{queue_name(name)});
    const CatalogueVersion version = state.version;
    const Token token{SessionId(1), 1, 0, ClusterTime{1000}};
    const QueueRecord waits = queue_of(run(make_queue("a"), token));
    EXPECT_EQ(waits.id, first.id);
    EXPECT_EQ(waits.state, QueueStateKind::deleting);
    EXPECT_EQ(state.version, version);
    run(ForgetQueue{first.id});
    // That refusal was not remembered for the token, so the command may be repeated.
    const QueueRecord made = queue_of(run(make_queue("a"), token));
    EXPECT_GT(made.id, first.id);
    EXPECT_EQ(made.state, QueueStateKind::active);
    // A queue of another account or name does not have to wait.
    EXPECT_EQ(queue_of(run(CreateQueue{{"123456789012", "aa"}, {}, {}})).state, QueueStateKind::active);
}

TEST_F(CatalogueQueues, an_active_queue_is_never_forgotten) {
    const QueueRecord record = queue_of(run(make_queue("a")));
    EXPECT_EQ(error_of(run(ForgetQueue{record.id})), ErrorCode::invalid_argument);
    ASSERT_NE(state.find_queue(record.id), nullptr);
}

TEST_F(CatalogueQueues, forgetting_twice_changes_nothing) {
    const QueueRecord record = queue_of(run(make_queue("a")));
    run(DeleteQueue{queue_name("a")});
    run(ForgetQueue{record.id});
    const CatalogueVersion version = state.version;
    EXPECT_EQ(error_of(run(ForgetQueue{record.id})), ErrorCode::ok);
    EXPECT_EQ(state.version, version);
}

// invariants.md Q18: a command meant for one incarnation never affects the next one of that name.
TEST_F(CatalogueQueues, a_command_for_an_older_incarnation_spares_the_new_one) {
    const QueueId old = queue_of(run(make_queue("a"))).id;
    run(DeleteQueue{queue_name("a"), old});
    const Token token{SessionId(1), 1, 0, ClusterTime{1000}};
    EXPECT_EQ(error_of(run(DeleteQueue{queue_name("a"), old})), ErrorCode::queue_does_not_exist);
    run(ForgetQueue{old});
    const QueueRecord anew = queue_of(run(make_queue("a")));
    const CatalogueVersion version = state.version;
    SetQueueAttributes set{queue_name("a"), {}, attribute_mask_all(), old};
    set.attributes.visibility_ms = 1000;
    EXPECT_EQ(error_of(run(set)), ErrorCode::stale_catalogue);
    EXPECT_EQ(error_of(run(TagQueue{queue_name("a"), {{"k", "v"}}, {}, old})), ErrorCode::stale_catalogue);
    EXPECT_EQ(error_of(run(DeleteQueue{queue_name("a"), old}, token)), ErrorCode::stale_catalogue);
    EXPECT_EQ(state.version, version);
    EXPECT_EQ(*state.find_queue(queue_name("a")), anew);
    // The refusal is not remembered for the token, since the client may look again and mean the new queue.
    EXPECT_EQ(error_of(run(DeleteQueue{queue_name("a"), anew.id}, token)), ErrorCode::ok);
}

TEST_F(CatalogueQueues, operations_on_an_absent_queue_are_refused) {
    const CatalogueVersion version = state.version;
    EXPECT_EQ(error_of(run(DeleteQueue{queue_name("x")})), ErrorCode::queue_does_not_exist);
    EXPECT_EQ(error_of(run(SetQueueAttributes{queue_name("x"), {}, 1})), ErrorCode::queue_does_not_exist);
    EXPECT_EQ(error_of(run(TagQueue{queue_name("x"), {}, {}})), ErrorCode::queue_does_not_exist);
    EXPECT_EQ(state.version, version);
}

TEST_F(CatalogueQueues, queues_go_to_the_group_with_the_fewest_active_ones) {
    EXPECT_EQ(queue_of(run(make_queue("a"))).group, GroupId(1));
    EXPECT_EQ(queue_of(run(make_queue("b"))).group, GroupId(2));
    EXPECT_EQ(queue_of(run(make_queue("c"))).group, GroupId(1));
    run(DeleteQueue{queue_name("a")});
    run(DeleteQueue{queue_name("c")});
    EXPECT_EQ(queue_of(run(make_queue("d"))).group, GroupId(1));
}

TEST_F(CatalogueQueues, only_masked_attributes_change) {
    const QueueRecord first = queue_of(run(make_queue("a")));
    SetQueueAttributes set{queue_name("a"), {}, 0};
    set.attributes.visibility_ms = 5;
    set.attributes.delay_ms = 7;
    for (const AttributeInfo& info : attribute_table()) {
        if (info.name == "delay_ms") set.mask = info.bit;
    }
    const QueueRecord changed = queue_of(run(set, {}, 100));
    EXPECT_EQ(changed.attributes.delay_ms, 7);
    EXPECT_EQ(changed.attributes.visibility_ms, first.attributes.visibility_ms);
    EXPECT_EQ(changed.version, first.version.next());
    EXPECT_EQ(changed.modified, ClusterTime{100});
    EXPECT_EQ(queue_of(run(set)), changed);
    EXPECT_EQ(state.version, changed.version);
}

TEST_F(CatalogueQueues, unknown_and_invalid_attributes_are_refused) {
    run(make_queue("a"));
    EXPECT_EQ(error_of(run(SetQueueAttributes{queue_name("a"), {}, 1u << 31})), ErrorCode::invalid_attribute);
    SetQueueAttributes set{queue_name("a"), {}, attribute_mask_all()};
    set.attributes.visibility_ms = -1;
    EXPECT_EQ(error_of(run(set)), ErrorCode::invalid_attribute);
    EXPECT_EQ(state.find_queue(queue_name("a"))->attributes, QueueAttributes{});
}

TEST_F(CatalogueQueues, tags_are_removed_and_set) {
    CreateQueue create = make_queue("a");
    create.tags = {{"x", "1"}, {"y", "2"}};
    run(create);
    const QueueRecord changed = queue_of(run(TagQueue{queue_name("a"), {{"z", "3"}}, {"x", "none"}}));
    EXPECT_EQ(changed.tags, (std::map<std::string, std::string>{{"y", "2"}, {"z", "3"}}));
    EXPECT_EQ(queue_of(run(TagQueue{queue_name("a"), {{"z", "3"}}, {"x"}})).version, changed.version);
}

TEST_F(CatalogueQueues, watchers_are_told_of_changes_without_tags) {
    CreateQueue create = make_queue("a");
    create.tags = {{"x", "1"}};
    EXPECT_EQ(queue_of(run(create)).tags, create.tags);
    const auto changes = state.changes.since(state.version.prev(), 10);
    ASSERT_EQ(changes->size(), 1U);
    const auto& told = std::get<QueueRecord>(changes->front().record);
    EXPECT_EQ(told.id.value, state.version.value);
    EXPECT_TRUE(told.tags.empty());
}

TEST_F(CatalogueQueues, fifty_tags_fit_and_one_more_does_not) {
    run(make_queue("a"));
    TagQueue tag{queue_name("a"), {}, {}};
    for (size_t i = 0; i < limits::tags_max; ++i) tag.set["k" + std::to_string(i)] = "v";
    EXPECT_EQ(error_of(run(tag)), ErrorCode::ok);
    EXPECT_EQ(error_of(run(TagQueue{queue_name("a"), {{"more", ""}}, {}})), ErrorCode::invalid_argument);
    EXPECT_EQ(error_of(run(TagQueue{queue_name("a"), {{"more", ""}}, {"k0"}})), ErrorCode::ok);
}

TEST_F(CatalogueQueues, invalid_creations_are_refused) {
    EXPECT_EQ(error_of(run(make_queue(""))), ErrorCode::invalid_name);
    EXPECT_EQ(error_of(run(make_queue("a b"))), ErrorCode::invalid_name);
    EXPECT_EQ(error_of(run(make_queue("a.fifo.fifo"))), ErrorCode::invalid_name);
    EXPECT_EQ(error_of(run(CreateQueue{{"1", "a"}, {}, {}})), ErrorCode::invalid_argument);
    CreateQueue create = make_queue("a");
    create.attributes.retention_ms = 1;
    EXPECT_EQ(error_of(run(create)), ErrorCode::invalid_attribute);
    create = make_queue("a");
    create.tags[""] = "x";
    EXPECT_EQ(error_of(run(create)), ErrorCode::invalid_argument);
    EXPECT_TRUE(state.queues.empty());
}

class CatalogueQueueBounds : public CatalogueTest {
protected:
    static CatalogueBounds small() {
        CatalogueBounds bounds;
        bounds.queues_max = 20;
        bounds.queue_records_bytes_max = 100'000;
        return bounds;
    }
    CatalogueQueueBounds() : CatalogueTest(small()) {}
    void SetUp() override { bootstrap(); }

    // Creates as many queues as the user may, with tags of so many bytes, and returns their number.
    int fill(UserId user, size_t tag_bytes = 0) {
        for (int made = 0;; ++made) {
            CreateQueue create = make_queue("u" + std::to_string(user.value) + "-" + std::to_string(made));
            if (tag_bytes > 0) create.tags["k"] = std::string(tag_bytes, 'v');
            const Reply reply = run_as(user, create);
            if (error_of(reply) == ErrorCode::ok) continue;
            refusal = std::get<Error>(reply.result);
            EXPECT_EQ(refusal.code, ErrorCode::over_limit);
            return made;
        }
    }
    Error refusal;
};

TEST_F(CatalogueQueueBounds, a_user_may_have_as_many_queues_as_it_leaves_free) {
    EXPECT_EQ(fill(UserId(1)), 10);
    EXPECT_EQ(refusal.limit, 10);
    EXPECT_EQ(refusal.actual, 11);
    EXPECT_EQ(fill(UserId(2)), 5);
    EXPECT_EQ(fill(UserId(3)), 3);
    EXPECT_EQ(fill(UserId(4)), 1);
    EXPECT_EQ(fill(UserId(5)), 1);
    EXPECT_EQ(state.queues.size(), 20U);
    EXPECT_EQ(fill(UserId(6)), 0);
    EXPECT_EQ(refusal.limit, 0);
}

TEST_F(CatalogueQueueBounds, deleted_queues_count_until_they_are_forgotten) {
    fill(UserId(1));
    const QueueRecord deleted = queue_of(run(DeleteQueue{queue_name("u1-0")}));
    EXPECT_EQ(error_of(run(make_queue("d"))), ErrorCode::over_limit);
    run(ForgetQueue{deleted.id});
    EXPECT_EQ(error_of(run(make_queue("d"))), ErrorCode::ok);
}

// A queue counts for the user who created it, even if another one deletes it.
TEST_F(CatalogueQueueBounds, a_queue_counts_for_who_made_it) {
    fill(UserId(1));
    const QueueRecord deleted = queue_of(run_as(UserId(2), DeleteQueue{queue_name("u1-0")}));
    run_as(UserId(2), ForgetQueue{deleted.id});
    EXPECT_EQ(error_of(run(make_queue("d"))), ErrorCode::ok);
    EXPECT_EQ(error_of(run(make_queue("e"))), ErrorCode::over_limit);
}

TEST_F(CatalogueQueueBounds, a_queue_counts_for_its_owner_from_then_on) {
    fill(UserId(1));
    const UserRecord team = user_of(run(CreateUser{"team", std::string(default_account), make_key("QKTEAM")}));
    const QueueRecord given = queue_of(run(SetQueueOwner{queue_name("u1-0"), "team"}));
    EXPECT_EQ(given.owner, team.id);
    EXPECT_EQ(error_of(run(make_queue("d"))), ErrorCode::ok);
    EXPECT_EQ(error_of(run(make_queue("e"))), ErrorCode::over_limit);
    // The second time nothing changes.
    EXPECT_EQ(queue_of(run(SetQueueOwner{queue_name("u1-0"), "team"})).version, given.version);
    while (error_of(run(SetQueueOwner{queue_name("u1-" + std::to_string(state.holdings.at(team.id).queues)),
                                      "team"})) == ErrorCode::ok) {}
    EXPECT_EQ(error_of(run_as(team.id, make_queue("f"))), ErrorCode::over_limit);

    run(CreateUser{"other", "999999999999", make_key("QKOTHER")});
    for (const char* nobody : {"other", "nobody"}) {
        EXPECT_EQ(error_of(run(SetQueueOwner{queue_name("u1-9"), nobody})), ErrorCode::user_does_not_exist);
    }
    EXPECT_EQ(error_of(run(SetQueueOwner{queue_name("none"), "team"})), ErrorCode::queue_does_not_exist);
    EXPECT_EQ(error_of(run(SetQueueOwner{queue_name("u1-0"), "root", QueueId(1)})), ErrorCode::stale_catalogue);
}

TEST_F(CatalogueQueueBounds, long_tags_of_one_user_leave_room_for_others) {
    state.bounds.queue_records_bytes_max = 5000;
    EXPECT_EQ(fill(UserId(1), 256), 5);
    EXPECT_EQ(refusal.limit, 2500);
    EXPECT_GT(refusal.actual, 2500);
    EXPECT_EQ(fill(UserId(2), 256), 2);
    EXPECT_EQ(error_of(run_as(UserId(3), make_queue("c"))), ErrorCode::ok);
    const TagQueue tag{queue_name("u1-0"), {{"more", std::string(256, 'v')}}, {}};
    EXPECT_EQ(error_of(run(tag)), ErrorCode::over_limit);
    EXPECT_EQ(error_of(run(TagQueue{queue_name("u1-0"), {{"less", "v"}}, {"k"}})), ErrorCode::ok);
}

TEST_F(CatalogueQueueBounds, nobody_is_given_more_bytes_than_it_may_have) {
    state.bounds.queue_records_bytes_max = 5000;
    const int made = fill(UserId(1), 256);
    run(CreateUser{"team", std::string(default_account), make_key("QKTEAM")});
    int given = 0;
    while (given < made &&
           error_of(run(SetQueueOwner{queue_name("u1-" + std::to_string(given)), "team"})) == ErrorCode::ok)
        ++given;
    EXPECT_LT(given, made);
}

}  // namespace
}  // namespace quern::metadata
