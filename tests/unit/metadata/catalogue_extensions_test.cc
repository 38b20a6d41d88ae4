// Policy conditions, encryption attributes and late deletes in the catalogue.
#include "system/metadata/catalogue.h"
#include "system/metadata/validate.h"
#include "tests/unit/metadata/catalogue_fixture.h"

namespace quern::metadata {
namespace {

struct CatalogueExtensions : testing::Test {
    CatalogueExtensions() {
        EXPECT_EQ(apply(make_bootstrap()), ErrorCode::ok);
        EXPECT_EQ(apply(make_queue("plain")), ErrorCode::ok);
    }
    ErrorCode apply(decltype(Command::operation) operation) {
        catalogue.begin_entry(catalogue.index().next(), ClusterTime{});
        const Reply reply = catalogue.apply({{}, UserId(1), std::move(operation)});
        const auto* error = std::get_if<Error>(&reply.result);
        return error == nullptr ? ErrorCode::ok : error->code;
    }
    static CreateQueue with_everything() {
        QueuePolicies policies;
        policies.statements = {{Effect::deny, 1, {"*"}, {{"Bool", "aws:SecureTransport", {"false"}}}}};
        policies.statements[0].conditions.push_back({"NotIpAddress", "aws:SourceIp", {"192.0.2.0/24", "10.0.0.0/8"}});
        policies.encryption = {Encryption::Managed::on, "key", 60};
        policies.late_deletes = LateDeletes::accept;
        return {queue_name("q"), {}, {}, policies};
    }
    uint16_t format() const { return catalogue.snapshot(4096).front().data()[4]; }

    Catalogue catalogue;
};

TEST_F(CatalogueExtensions, survive_a_snapshot) {
    ASSERT_EQ(apply(SetCluster{Setting::level, newest_level}), ErrorCode::ok);
    ASSERT_EQ(apply(SetCluster{Setting::encrypted_disks, 1}), ErrorCode::ok);
    ASSERT_EQ(apply(SetCluster{Setting::late_deletes, 1}), ErrorCode::ok);
    ASSERT_EQ(apply(with_everything()), ErrorCode::ok);
    const Result<Catalogue> restored = Catalogue::restore(catalogue.snapshot(4096));
    ASSERT_TRUE(restored.has_value());
    EXPECT_EQ(restored->settings().queue_settings(), (QueueSettings{true, true}));
    EXPECT_EQ(restored->find_queue(queue_name("q"))->policies, with_everything().policies);
    EXPECT_EQ(restored->state_hash(), catalogue.state_hash());
}

TEST_F(CatalogueExtensions, keep_each_setting_apart_and_their_format_in_a_snapshot) {
    ASSERT_EQ(apply(SetCluster{Setting::level, newest_level}), ErrorCode::ok);
    for (const QueueSettings wanted : {QueueSettings{true, false}, QueueSettings{false, true}, QueueSettings{}}) {
        ASSERT_EQ(apply(SetCluster{Setting::encrypted_disks, wanted.encrypted_disks ? 1 : 0}), ErrorCode::ok);
        ASSERT_EQ(apply(SetCluster{Setting::late_deletes, wanted.accepts_late_deletes ? 1 : 0}), ErrorCode::ok);
        Result<Catalogue> restored = Catalogue::restore(catalogue.snapshot(4096));
        ASSERT_TRUE(restored.has_value());
        catalogue = std::move(*restored);
        EXPECT_EQ(catalogue.settings().queue_settings(), wanted);
        EXPECT_EQ(format(), 9);
    }
}

TEST_F(CatalogueExtensions, change_the_snapshot_format_only_once_they_are_used) {
    ASSERT_EQ(apply(SetCluster{Setting::level, newest_level}), ErrorCode::ok);
    QueuePolicies policies;
    policies.encryption.managed = Encryption::Managed::off;
    ASSERT_EQ(apply(CreateQueue{queue_name("off"), {}, {}, policies}), ErrorCode::ok);
    EXPECT_EQ(format(), 7);
    policies.late_deletes = LateDeletes::accept;
    ASSERT_EQ(apply(CreateQueue{queue_name("late"), {}, {}, policies}), ErrorCode::ok);
    EXPECT_EQ(format(), 9);
    EXPECT_TRUE(Catalogue::restore(catalogue.snapshot(4096)).has_value());
}

TEST_F(CatalogueExtensions, are_refused_below_their_level) {
    Bootstrap older = make_bootstrap();
    older.level = upkeep_level;
    catalogue = Catalogue();
    ASSERT_EQ(apply(older), ErrorCode::ok);
    ASSERT_EQ(apply(make_queue("plain")), ErrorCode::ok);
    EXPECT_EQ(apply(SetCluster{Setting::encrypted_disks, 1}), ErrorCode::unsupported_operation);
    EXPECT_EQ(apply(SetCluster{Setting::late_deletes, 1}), ErrorCode::unsupported_operation);
    EXPECT_EQ(apply(with_everything()), ErrorCode::unsupported_operation);
    EXPECT_EQ(apply(SetQueueAttributes{queue_name("plain"), {}, late_deletes_bit}), ErrorCode::invalid_attribute);
}

}  // namespace
}  // namespace quern::metadata
