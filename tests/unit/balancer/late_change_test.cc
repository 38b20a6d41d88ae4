// Tests changes of attributes that reach their group after it has dropped a queue.
#include <gtest/gtest.h>

#include "system/metadata/validate.h"
#include "tests/unit/balancer/fake_cluster.h"

namespace quern::balancer {
namespace {

// A repeated change is answered with the record as it was then, and the group refuses what is older than its last drop.
struct RepeatedChange {
    RepeatedChange() {
        wire::SetAttributesRequest set;
        set.attributes.visibility_ms = 5000;
        set.mask = metadata::attribute_mask_all();
        request = on_queue(record.id, set);
        request.token = token(1);
        EXPECT_EQ(admin->code(request), ErrorCode::ok);
        changed = cluster.known.at(record.id);
        cluster.known.at(record.id) = record.version;  // as if that attempt had not reached the group
        cluster.floor = cluster.change(metadata::DeleteQueue{cluster.create("other").name}).version;
    }
    FakeCluster cluster;
    std::unique_ptr<Client> admin = cluster.admin();
    metadata::QueueRecord record = cluster.create("a");
    wire::Request request;
    CatalogueVersion changed;
};

TEST(LateChange, attributes_reach_the_group_though_it_has_dropped_another_queue_since) {
    RepeatedChange f;
    EXPECT_EQ(f.admin->code(f.request), ErrorCode::ok);
    EXPECT_EQ(f.cluster.known.at(f.record.id), f.changed);
}

TEST(LateChange, a_late_change_does_not_bring_a_deleted_queue_back) {
    RepeatedChange f;
    f.cluster.floor = f.cluster.change(metadata::DeleteQueue{f.record.name}).version;
    EXPECT_EQ(f.admin->code(f.request), ErrorCode::ok);
    EXPECT_FALSE(f.cluster.known.contains(f.record.id));
}

TEST(LateChange, a_change_that_the_group_never_takes_has_an_unknown_outcome) {
    RepeatedChange f;
    f.cluster.floor = CatalogueVersion(1'000'000);
    EXPECT_EQ(f.admin->code(f.request), ErrorCode::outcome_unknown);
}

}  // namespace
}  // namespace quern::balancer
