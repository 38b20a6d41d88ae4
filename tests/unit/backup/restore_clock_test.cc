// A restore during which much time passes, or the clocks jump.
#include "tests/unit/backup/backed_up.h"

namespace quern::backup {
namespace {

void switch_off_for(BackedUp& place, int64_t days) {
    for (sim::Machine* machine : place.site.cluster().machines()) {
        machine->kill();
        machine->clock().jump_wall(Duration::milliseconds(days * one_day_ms));
        machine->start();
    }
    place.pass(Duration::seconds(60));
}

TEST(BackupRestore, messages_that_expire_in_a_closed_queue_are_reported) {
    BackedUp old;
    old.make("jobs", {{.retention_ms = metadata::retention_ms_max}, {}});
    old.send_all("jobs", numbered_bodies(1100));
    old.back_up();
    BackedUp fresh;
    const auto rest = [&fresh](uint64_t done) {
        if (done >= 1000) switch_off_for(fresh, 15);
    };
    const Result<Restored> restored = restore(fresh.calls, Contents::open(old.store, {}).value(), {nullptr, rest});
    EXPECT_EQ(restored.value().queues_expired, Bodies{"jobs"});
    EXPECT_TRUE(fresh.bodies("jobs").empty());
}

TEST(BackupRestore, expiry_in_a_queue_that_the_administrator_may_not_read_is_reported_as_unknown) {
    BackedUp old;
    const auto key = old.get<wire::CreateUserResponse>("", wire::CreateUserRequest{"far", "200000000002"});
    ASSERT_EQ(old.code("", wire::GrantRequest{"far", {metadata::Effect::allow, metadata::queue_actions, ""}}),
              ErrorCode::ok);
    old.ask_through(old.site.calls_of(old.site.add_client(key.key_id, key.secret)));
    old.make("jobs", {{.retention_ms = metadata::retention_ms_max}, {}});
    old.send("jobs", "theirs");
    old.back_up();
    BackedUp fresh;
    const auto rest = [&fresh](uint64_t) { switch_off_for(fresh, 15); };
    const Restored restored = restore(fresh.calls, Contents::open(old.store, {}).value(), {nullptr, rest}).value();
    EXPECT_EQ(restored.queues_expired, Bodies{});
    EXPECT_EQ(restored.queues_maybe_expired, Bodies{"jobs"});
}

TEST(BackupRestore, a_jump_of_the_clocks_is_not_reported_as_a_loss) {
    BackedUp old;
    old.make("jobs", {});
    old.send_all("jobs", numbered_bodies(1100));
    old.back_up();
    BackedUp fresh;
    bool has_jumped = false;
    const auto jump = [&](uint64_t done) {
        if (done < 1000 || std::exchange(has_jumped, true)) return;
        for (sim::Machine* machine : fresh.site.cluster().machines())
            machine->clock().jump_wall(Duration::milliseconds(15 * one_day_ms));
        fresh.pass(Duration::seconds(60));
    };
    const Restored restored = restore(fresh.calls, Contents::open(old.store, {}).value(), {nullptr, jump}).value();
    EXPECT_EQ(restored.queues_expired, Bodies{});
    EXPECT_EQ(restored.queues_kept_longer, Bodies{"jobs"});
    EXPECT_EQ(fresh.bodies("jobs").size(), 1100U);
}

TEST(BackupRestore, all_waiting_is_made_up_for_although_the_old_time_was_ahead) {
    BackedUp old;
    old.make("aged", {{.retention_ms = metadata::retention_ms_max}, {}});
    old.send("aged", "one");
    switch_off_for(old, 13);
    old.make("brief", {{.retention_ms = 60'000}, {}});
    old.send("brief", "two");
    old.back_up();
    BackedUp fresh;
    bool was_off = false;
    const auto outage = [&](uint64_t) {
        if (!std::exchange(was_off, true)) switch_off_for(fresh, 2);
    };
    const Restored restored = restore(fresh.calls, Contents::open(old.store, {}).value(), {nullptr, outage}).value();
    EXPECT_EQ(restored.queues_expired, Bodies{"aged"});
    const wire::QueueStatusResponse brief = fresh.status("brief");
    EXPECT_GE(brief.record.created.ms + brief.record.attributes.retention_ms - brief.now.ms, 59'000);
    EXPECT_EQ(fresh.bodies("brief"), Bodies{"two"});
}

}  // namespace
}  // namespace quern::backup
