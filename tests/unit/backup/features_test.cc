// A restore and `backup send` together with each feature of a queue.
#include "system/metadata/validate.h"
#include "tests/unit/backup/backed_up.h"

namespace quern::backup {
namespace {

const sim::ClusterShape single_node_at_level_6{.storage_nodes = 1, .first_level = upkeep_level};

TEST(BackupSend, a_fifo_queue_that_was_exactly_full_gets_all_its_messages_back) {
    for (const Overflow overflow : {Overflow::reject, Overflow::drop_oldest}) {
        BackedUp place;
        place.make("q.fifo", {{.overflow = overflow, .content_deduplication = 1}, {}});
        place.send_all("q.fifo", numbered_bodies(100), {"group"});
        place.send("q.fifo", "1", {"group", "the-same-body-again"});
        const Bodies all = place.bodies("q.fifo");
        place.set("q.fifo", "queue_bytes_max", {.queue_bytes_max = place.status("q.fifo").counters.live_bytes});
        place.back_up();
        place.expect_refusal("q.fifo", "q.fifo", "has no room for 101 more messages");
        place.purge("q.fifo");
        EXPECT_EQ(place.resend("q.fifo", "q.fifo").value().messages, 101u);
        EXPECT_EQ(place.bodies("q.fifo"), all);
    }
}

TEST(BackupSend, an_empty_queue_takes_one_message_that_is_larger_than_its_limit) {
    for (const Overflow overflow : {Overflow::reject, Overflow::drop_oldest}) {
        BackedUp place;
        const std::string large(2000, 'x');
        place.make("jobs");
        place.send("jobs", large);
        place.back_up();
        place.make("tiny", {{.queue_bytes_max = 1024, .overflow = overflow}, {}});
        const auto must_not_wait = [&](ErrorCode) {
            ADD_FAILURE() << "it waits for room in an empty queue";
            place.set("tiny", "queue_bytes_max", {});
        };
        ASSERT_TRUE(place.resend("jobs", "tiny", {.on_wait = must_not_wait}));
        place.pass(Duration::seconds(2));
        EXPECT_EQ(place.bodies("tiny"), Bodies{large});
        place.expect_refusal("jobs", "tiny",
                             "1 more message totalling 2000 bytes; raise its size limit, or empty it first");
    }
}

TEST(BackupSend, it_advises_emptying_the_target_only_if_that_would_help) {
    for (const bool admits : {true, false}) {
        BackedUp place(admits ? single_node : single_node_at_level_6);
        place.make("jobs");
        place.send_all("jobs", Bodies(admits ? 2 : 1, std::string(2000, 'x')));
        place.back_up();
        place.make("tiny", {{.queue_bytes_max = 1024}, {}});
        for (uint64_t held = 0; held < 2; ++held) {
            const std::string why = place.resend("jobs", "tiny").error().detail;
            EXPECT_TRUE(why.ends_with("bytes; raise its size limit")) << why;
            EXPECT_EQ(place.status("tiny").counters.sent, held);
            place.send("tiny", "small");
        }
    }
}

TEST(BackupSend, it_waits_when_others_fill_the_target_and_evicts_nothing) {
    for (const Overflow overflow : {Overflow::reject, Overflow::drop_oldest}) {
        BackedUp place;
        const Bodies all = numbered_bodies(1100);
        place.make("jobs");
        place.send_all("jobs", all);
        place.back_up();
        place.make("tight", {{.queue_messages_max = 1100, .overflow = overflow}, {}});
        place.after_first_batch([&] { place.send_all("tight", Bodies(60, "rival")); });
        Bodies seen;
        const auto consume = [&](ErrorCode why) {
            EXPECT_EQ(why, ErrorCode::queue_full);
            wire::DeleteRequest deletion;
            for (const wire::ReceivedMessage& message : place.receive("tight", 5000, 60)) {
                seen.emplace_back(message.body());
                deletion.receipts.push_back(message.receipt);
            }
            EXPECT_EQ(place.code("tight", deletion), ErrorCode::ok);
        };
        EXPECT_EQ(place.resend("jobs", "tight", {.on_wait = consume}).value().messages, 1100u);
        for (const std::string& body : place.bodies("tight")) seen.push_back(body);
        EXPECT_EQ(std::erase(seen, "rival"), 60u);
        EXPECT_EQ(seen, all);
    }
}

TEST(BackupSend, no_message_overtakes_one_that_did_not_fit) {
    for (const sim::ClusterShape& shape : {single_node, single_node_at_level_6}) {
        BackedUp place(shape);
        const Bodies all = numbered_bodies(1100);
        place.make("jobs.fifo", {{.content_deduplication = 1}, {}});
        place.send_all("jobs.fifo", all, {"group"});
        place.back_up();
        place.make("tight.fifo", {{.queue_bytes_max = 1 << 20}, {}});
        place.after_first_batch([&] {
            const uint64_t held = place.status("tight.fifo").counters.live_bytes;
            place.set("tight.fifo", "queue_bytes_max", {.queue_bytes_max = held + 200});
        });
        int waits = 0;
        const auto make_room = [&](ErrorCode) { ++waits, place.set("tight.fifo", "queue_bytes_max", {}); };
        EXPECT_EQ(place.resend("jobs.fifo", "tight.fifo", {.on_wait = make_room}).value().messages, 1100u);
        EXPECT_EQ(waits, 1);
        EXPECT_EQ(place.bodies("tight.fifo"), all);
    }
}

TEST(BackupSend, the_rules_for_senders_do_not_apply) {
    BackedUp place;
    const std::string largest(limits::message_bytes_max, 'x');
    const std::string tenant(limits::label_id_bytes_max, 't');
    place.make("jobs", {{.priority_levels = 8}, {}});
    place.send("jobs", "low");
    place.send("jobs", largest, {.group = tenant, .priority = 7});
    place.receive("jobs", 0);
    place.back_up();
    place.make("strict",
               {{.message_bytes_max = 1024, .priority_levels = 2, .delay_ms = 5 * one_day_ms, .partitions = 2}, {}});
    EXPECT_EQ(place.resend("jobs", "strict").value().messages, 2u);
    const auto messages = place.receive("strict", 5000, 2);
    ASSERT_EQ(messages.size(), 2u);
    EXPECT_TRUE(messages[0].body() == largest && messages[0].label().group == tenant);
    EXPECT_EQ(messages[0].receive_count, 1u);
    EXPECT_EQ(messages[1].body(), "low");
}

TEST(BackupSend, a_delayed_message_stays_delayed_and_never_expires_first_unannounced) {
    BackedUp place;
    place.make("jobs");
    place.send("jobs", "later", {}, 100'000);
    const auto never = client::OutgoingMessage::of("never", {});
    wire::SendRequest as_by_sqs{{{never.content.span(), never.body_bytes, 20 * one_day_ms}}};
    as_by_sqs.may_expire_unseen = true;
    ASSERT_EQ(place.code("jobs", as_by_sqs), ErrorCode::ok);
    place.back_up();
    place.make("brief", {{.retention_ms = 60'000}, {}});
    place.expect_refusal("jobs", "brief", "has a retention of 60 s, so a message that is delayed for another 99 s");
    place.purge("jobs");
    place.pass(Duration::seconds(50));
    EXPECT_EQ(place.resend("jobs", "jobs").value().never_due, 1u);
    place.pass(Duration::seconds(45));
    EXPECT_TRUE(place.receive("jobs", 0).empty());
    place.pass(Duration::seconds(6));
    EXPECT_EQ(place.receive("jobs", 0).at(0).body(), "later");
}

TEST(BackupSend, a_pause_refuses_it_at_the_start_and_holds_it_up_later) {
    BackedUp place;
    place.make("jobs");
    place.send_all("jobs", numbered_bodies(1100));
    place.back_up();
    place.make("other", {{.paused = sends_paused}, {}});
    place.expect_refusal("jobs", "other", "is paused");
    place.set("other", "paused", {.paused = receives_paused});
    place.after_first_batch([&] { place.set("other", "paused", {.paused = sends_paused}); });
    const auto resume = [&](ErrorCode why) {
        EXPECT_EQ(std::pair(why, place.status("other").counters.sent),
                  std::pair(ErrorCode::queue_paused, uint64_t{999}));
        place.set("other", "paused", {});
    };
    EXPECT_TRUE(place.resend("jobs", "other", {.on_wait = resume}));
    EXPECT_EQ(place.bodies("other"), numbered_bodies(1100));
}

TEST(BackupSend, an_interrupted_run_counts_exactly_and_can_be_resumed) {
    BackedUp place;
    place.make("jobs");
    place.send_all("jobs", numbered_bodies(4100));
    place.back_up();
    place.purge("jobs");
    // Each interruption comes while the second batch of its run is in flight.
    const auto interrupted_run = [&place](uint64_t skip) {
        uint64_t stored = 0;
        bool interrupted = false;
        place.on_progress = [&stored](uint64_t count) { stored = count; };
        const auto run_until = [&](Callback<bool()> done, Duration within) {
            interrupted = stored > 0;
            place.site.world().run_until(std::move(done), within);
        };
        place.ask_through(Calls(place.site.add_client(), run_until, [&interrupted] { return interrupted; }));
        Error error = place.resend("jobs", "jobs", {.skip = skip}).error();
        place.asker.reset();
        place.on_progress = [](uint64_t) {};
        return error;
    };
    const Error first = interrupted_run(0);
    EXPECT_TRUE(first.detail.starts_with("1999 of 4100 messages were sent; ")) << first.detail;
    EXPECT_NE(first.detail.find("--skip 1999;"), std::string::npos) << first.detail;
    EXPECT_NE(first.outcome, Outcome::not_applied);
    const Error second = interrupted_run(1999);
    EXPECT_TRUE(second.detail.starts_with("2000 of 2101 messages were sent; ")) << second.detail;
    EXPECT_NE(second.detail.find("--skip 3999;"), std::string::npos) << second.detail;
    EXPECT_EQ(place.resend("jobs", "jobs", {.skip = 3999}).value().messages, 101u);
    EXPECT_EQ(place.bodies("jobs"), numbered_bodies(4100));
}

TEST(BackupSend, a_run_that_loses_the_cluster_does_not_say_that_nothing_was_changed) {
    BackedUp place;
    place.make("jobs");
    place.send_all("jobs", numbered_bodies(1100));
    place.back_up();
    place.after_first_batch([&] {
        for (sim::Machine* machine : place.site.cluster().machines()) machine->kill();
        place.pass(Duration::seconds(5));
    });
    const std::string text = place.resend("jobs", "jobs").error().to_string();
    EXPECT_NE(text.find("999 of 1100 messages were sent; "), std::string::npos) << text;
    EXPECT_EQ(text.find("nothing was changed"), std::string::npos) << text;
}

TEST(BackupSend, a_page_that_comes_twice_or_late_is_stored_once) {
    BackedUp place;
    place.make("jobs");
    const QueueId id = place.status("jobs").record.id;
    const auto offer = [&](uint64_t run, uint64_t batch) {
        std::string page;
        queue::append_saved({.id = {QueueId(run), MessageSeq(1)}, .target = id, .batch = batch}, page);
        return place.code("jobs", wire::RestoreMessagesRequest{Buffer::copy_of(page)});
    };
    for (const uint64_t batch : {1, 1, 2, 2}) EXPECT_EQ(offer(queue::stand_in_bit, batch), ErrorCode::ok);
    EXPECT_EQ(offer(queue::stand_in_bit, 1), ErrorCode::invalid_argument);
    EXPECT_EQ(offer(id.value + 1, 3), ErrorCode::invalid_argument) << "it would be taken for a batch of that queue";
    EXPECT_EQ(place.status("jobs").counters.sent, 2u);
}

TEST(BackupSend, dead_letters_keep_their_history_in_their_own_queue) {
    BackedUp place;
    place.make_dead_letter();
    place.pass(Duration::seconds(2));
    place.back_up();
    place.make("other");
    EXPECT_FALSE(place.resend("dead", "other").value().origins_kept);
    EXPECT_FALSE(place.peek("other").at(0).message.label().origin);
    ASSERT_EQ(place.code("dead", wire::DeleteQueueRequest{}), ErrorCode::ok);
    place.make("dead");
    EXPECT_TRUE(place.resend("dead", "dead").value().origins_kept);
    ASSERT_EQ(place.code("dead", wire::StartRedriveRequest{{"", 0, {"jobs", "broken"}}}), ErrorCode::ok);
    place.pass(Duration::seconds(3));
    EXPECT_EQ(place.bodies("jobs"), Bodies{"poison"});
}

TEST(BackupSend, ordinary_sends_are_refused_beforehand_if_they_could_lose_a_message) {
    for (const bool as_administrator : {true, false}) {
        BackedUp place(as_administrator ? single_node_at_level_6 : single_node);
        const Bodies all{"one", "two", std::string(2000, 'x')};
        place.make("q.fifo", {{.content_deduplication = 1}, {}});
        place.send_all("q.fifo", all, {"group"});
        place.make("urgent", {{.priority_levels = 4}, {}});
        place.send("urgent", "first", {.priority = 3});
        place.set("urgent", "priority_levels", {});
        place.back_up();
        place.make("exact.fifo", {{.queue_bytes_max = place.status("q.fifo").counters.live_bytes}, {}});
        place.make("dropping.fifo", {{.queue_messages_max = 100, .overflow = Overflow::drop_oldest}, {}});
        place.make("small.fifo", {{.message_bytes_max = 1024}, {}});
        if (!as_administrator) {
            const auto key = place.get<wire::CreateUserResponse>("", wire::CreateUserRequest{"team", ""});
            ASSERT_EQ(
                place.code("", wire::GrantRequest{"team", {metadata::Effect::allow, metadata::queue_actions, ""}}),
                ErrorCode::ok);
            place.ask_through(place.site.calls_of(place.site.add_client(key.key_id, key.secret)));
        }
        place.expect_refusal("q.fifo", "exact.fifo", "has no room");
        place.expect_refusal("q.fifo", "dropping.fifo", "would drop messages");
        place.expect_refusal("q.fifo", "small.fifo", "does not accept messages of 2000 bytes");
        place.expect_refusal("q.fifo", "urgent", "is of a different type");
        EXPECT_TRUE(place.resend("q.fifo", "q.fifo") && place.resend("q.fifo", "q.fifo"));
        EXPECT_EQ(place.bodies("q.fifo").size(), 9u);
        EXPECT_TRUE(place.resend("urgent", "urgent"));
        EXPECT_EQ(place.bodies("urgent"), Bodies(2, "first"));
    }
}

TEST(BackupCreate, files_of_an_abandoned_backup_point_do_not_count_as_new) {
    BackedUp place;
    place.make("jobs");
    place.send_all("jobs", numbered_bodies(1100));
    CreateOptions options;
    int setbacks = 0;
    options.on_setback = [&setbacks](const Error&) { ++setbacks; };
    options.on_progress = [&](uint64_t) {
        if (setbacks > 0) return;
        const ClusterTime cut = place.site.cluster().leader_of(metadata_group)->catalogue().settings().upkeep.cut;
        EXPECT_EQ(place.code("", wire::CutRequest{GroupStep::end, place.status("jobs").record.group, cut}),
                  ErrorCode::ok);
        place.purge("jobs");
    };
    const Created created = create(place.calls, place.store, options).value();
    EXPECT_EQ(setbacks, 1);
    EXPECT_EQ(created.bytes_written, created.manifest.bytes);
}

TEST(BackupRestore, a_dead_letter_that_has_waited_beyond_the_retention_waits_again) {
    BackedUp old;
    old.make_dead_letter({.paused = sends_paused});
    old.pass(Duration::seconds(100));
    old.send("jobs", "used up, but not yet a dead letter");
    old.receive("jobs", 0);
    EXPECT_EQ(old.back_up().messages, 2u);
    BackedUp fresh;
    fresh.pass(Duration::seconds(110));
    ASSERT_TRUE(fresh.restore_from(old.store));
    EXPECT_EQ(fresh.status("jobs").counters.ready, 1u);
    fresh.pass(Duration::seconds(100));
    fresh.set("dead", "paused", {});
    fresh.pass(Duration::seconds(30));
    EXPECT_EQ(fresh.bodies("dead"), Bodies{"poison"});
}

TEST(BackupRestore, a_message_with_little_or_no_retention_left_gets_time_to_be_received) {
    BackedUp old;
    old.make("held.fifo", {{.retention_ms = 60'000}, {}});
    old.make("jobs", {{.retention_ms = 60'000}, {}});
    old.send("held.fifo", "leased", {"group", "id"});
    old.receive("held.fifo", 300'000);
    old.pass(Duration::seconds(40));
    old.send("jobs", "nearly expired");
    old.pass(Duration::seconds(59));
    EXPECT_EQ(old.back_up().messages, 2u);
    BackedUp fresh;
    fresh.pass(Duration::seconds(110));
    EXPECT_EQ(fresh.restore_from(old.store).value().queues_made_younger, 2u);
    fresh.pass(Duration::seconds(28));
    EXPECT_EQ(fresh.receive("held.fifo", 0).at(0).receive_count, 1u);
    EXPECT_EQ(fresh.bodies("jobs"), Bodies{"nearly expired"});
}

TEST(BackupRestore, a_queue_that_was_over_its_lowered_limit_keeps_all_its_messages) {
    BackedUp old;
    const std::map<std::string, QueueAttributes> lowered{
        {"by-count", {.queue_messages_max = 2, .overflow = Overflow::drop_oldest}},
        {"by-size", {.queue_bytes_max = 10, .overflow = Overflow::drop_oldest}},
        {"rejecting", {.queue_messages_max = 2}}};
    for (const auto& [name, attributes] : lowered) {
        old.make(name);
        old.send_all(name, numbered_bodies(5));
        old.receive(name, 60'000, 5);
        ASSERT_EQ(old.code(name, wire::SetAttributesRequest{attributes, metadata::attribute_mask_all()}),
                  ErrorCode::ok);
    }
    old.back_up();
    BackedUp fresh;
    EXPECT_EQ(fresh.restore_from(old.store).value().queues_enlarged, (Bodies{"by-count", "by-size"}));
    fresh.pass(Duration::seconds(2));
    for (const auto& [name, attributes] : lowered) EXPECT_EQ(fresh.bodies(name), numbered_bodies(5)) << name;
    EXPECT_EQ(fresh.status("by-count").record.attributes.queue_messages_max, 5u);
    EXPECT_EQ(fresh.status("rejecting").record.attributes.queue_messages_max, 2u);
}

TEST(BackupRestore, the_users_are_counted_alike_wherever_an_earlier_run_was_interrupted) {
    BackedUp old;
    ASSERT_EQ(old.code("", wire::CreateUserRequest{"team", ""}), ErrorCode::ok);
    old.make("jobs");
    old.send("jobs", "one");
    old.back_up();
    for (const bool has_queue : {false, true}) {
        BackedUp fresh;
        const auto is_far_enough = [&] {
            const metadata::Catalogue& catalogue = fresh.site.cluster().leader_of(metadata_group)->catalogue();
            return catalogue.user_count() == 2 && catalogue.queue_count() == (has_queue ? 1 : 0);
        };
        const auto run_until = [&](Callback<bool()> done, Duration within) {
            fresh.site.world().run_until(std::move(done), within);
        };
        Calls interrupted(fresh.site.add_client(), run_until, is_far_enough);
        const ClusterKeys keys(old.site.cluster().config_of(*old.site.cluster().machines().front()).cluster_secrets);
        ASSERT_FALSE(restore(interrupted, Contents::open(old.store, {}).value(), {&keys}));
        EXPECT_EQ(fresh.restore_from(old.store).value().users_kept, Bodies{"admin"}) << has_queue;
    }
}

TEST(BackupFormat, intact_files_that_do_not_decode_are_of_a_newer_version) {
    BackedUp old;
    old.make("jobs");
    old.send("jobs", "one");
    Manifest manifest = old.back_up();
    const std::string newer = sha256_text("newer");
    ASSERT_TRUE(old.store.add(data_name(newer), "newer"));
    for (std::string* file : {&manifest.pages.at(0).sha256, &manifest.catalogue.at(0)}) {
        *file = newer;
        ASSERT_TRUE(put_manifest(old.store, manifest));
        const Result<Contents> contents = Contents::open(old.store, {});
        const auto read = contents ? contents->verify([](uint64_t) {}) : fail(contents.error());
        ASSERT_FALSE(read);
        EXPECT_EQ(read.error().code, ErrorCode::data_version_unknown);
    }
}

TEST(BackupFormat, a_newer_manifest_may_be_deeper_or_have_another_checksum) {
    const std::string deep = R"({"format":4,"topics":[[[[[[1]]]]]])";
    for (const std::string& text :
         {deep + R"(,"sha256":")" + sha256_text(deep + "}") + "\"}", std::string(R"({"format":4,"blake3":""})")})
        EXPECT_EQ(parse_manifest(text).error().code, ErrorCode::data_version_unknown) << text;
    for (const char* text : {R"({"format":1})", R"({"format":4,"sha256":""})"})
        EXPECT_EQ(parse_manifest(text).error().code, ErrorCode::corrupt) << text;
}

TEST(BackupPages, deleting_a_large_message_rewrites_about_one_page) {
    BackedUp old;
    old.make("jobs");
    for (size_t i = 0; i < 60; ++i) old.send("jobs", std::string(190'000 + i * 7919 % 20'000, 'x'));
    ASSERT_GE(old.back_up().pages.size(), 6u);
    for (uint64_t left = 59; left > 56; --left) {
        old.get<wire::DeleteResponse>("jobs", wire::DeleteRequest{{old.receive("jobs", 5000).at(0).receipt}});
        const Created next = create(old.calls, old.store, {.lead = Duration::milliseconds(300)}).value();
        EXPECT_EQ(next.manifest.messages, left);
        EXPECT_LT(next.bytes_written, 2'500'000u);
    }
}

void expect_refused_restore(Place& fresh, Store& store, const std::string& sentence) {
    const metadata::Catalogue& catalogue = fresh.site.cluster().leader_of(metadata_group)->catalogue();
    const Result<Restored> restored = fresh.restore_from(store);
    ASSERT_FALSE(restored) << sentence;
    EXPECT_NE(restored.error().detail.find(sentence), std::string::npos) << restored.error().detail;
    EXPECT_EQ(catalogue.settings().upkeep.restoring.ms, 0);
    EXPECT_EQ(catalogue.queue_count(), 0u);
}

TEST(BackupRestore, queues_of_other_regions_rule_out_settings_if_the_backup_names_no_region) {
    BackedUp old({.storage_nodes = 1, .sqs_region = "us-east-1"});
    old.make("eu-west-1:000000000000:jobs");
    ASSERT_FALSE(old.back_up().settings.region);
    for (const char* region : {"", "eu-west-1"}) {
        BackedUp fresh({.storage_nodes = 1, .sqs_region = region});
        expect_refused_restore(fresh, old.store, "queue eu-west-1:000000000000:jobs shows");
    }
    EXPECT_TRUE(BackedUp({.storage_nodes = 1, .sqs_region = "us-east-1"}).restore_from(old.store));
}

TEST(BackupRestore, users_and_settings_of_the_new_cluster_must_not_contradict_the_backup) {
    BackedUp old;
    const std::string key = old.get<wire::CreateUserResponse>("", wire::CreateUserRequest{"team", ""}).key_id;
    old.back_up();
    BackedUp fresh;
    ASSERT_EQ(fresh.code("", wire::CreateUserRequest{"team", "111122223333"}), ErrorCode::ok);
    expect_refused_restore(fresh, old.store, "user team exists already");
    ASSERT_EQ(fresh.code("", wire::DeleteUserRequest{"team"}), ErrorCode::ok);
    ASSERT_EQ(fresh.code("", wire::SetClusterRequest{{metadata::Setting::late_deletes, 1}}), ErrorCode::ok);
    expect_refused_restore(fresh, old.store, "the old one ignored them");
    ASSERT_EQ(fresh.code("", wire::CreateUserRequest{"other", "", key, std::string(40, 's')}), ErrorCode::ok);
    expect_refused_restore(fresh, old.store, "is one of user other");
}

TEST(BackupRestore, late_deletes_stay_accepted) {
    BackedUp old;
    ASSERT_EQ(old.code("", wire::SetClusterRequest{{metadata::Setting::late_deletes, 1}}), ErrorCode::ok);
    old.back_up();
    BackedUp fresh;
    ASSERT_TRUE(fresh.restore_from(old.store));
    EXPECT_TRUE(fresh.site.cluster().leader_of(metadata_group)->catalogue().settings().accepts_late_deletes);
    BackedUp low({.storage_nodes = 1, .first_level = upkeep_level});
    expect_refused_restore(low, old.store, "accepted late deletes");
}

TEST(BackupRestore, users_keep_the_ids_that_policies_name_or_the_restore_refuses) {
    const auto id_in = [](BackedUp& place) {
        return place.site.cluster().leader_of(metadata_group)->catalogue().find_user("team")->id.value;
    };
    BackedUp old;
    old.make("plain");
    ASSERT_EQ(old.code("", wire::CreateUserRequest{"team", ""}), ErrorCode::ok);
    const std::string id = "*00" + std::to_string(id_in(old));
    const metadata::Statement deny{metadata::Effect::deny, 1, {"*"}, {{"StringLike", "AWS:UserId", {id}}}};
    old.make("guarded", {{}, {}, metadata::QueuePolicies{.statements = {deny}, .document = id}});
    old.back_up();
    for (const uint32_t level : {newest_level, lossless_level}) {
        BackedUp fresh({.storage_nodes = 1, .first_level = level});
        if (level != newest_level) expect_refused_restore(fresh, old.store, "its user does not keep: guarded");
        EXPECT_EQ(fresh.restore_from(old.store, level != newest_level).value().queues_with_old_user_ids,
                  level == newest_level ? Bodies{} : Bodies{"guarded"});
        EXPECT_EQ(id_in(fresh) == id_in(old), level == newest_level);
    }
    BackedUp taken;
    for (const char* name : {"a", "b", "c", "team"})
        ASSERT_EQ(taken.code("", wire::CreateUserRequest{name, ""}), ErrorCode::ok);
    ASSERT_NE(id_in(taken), id_in(old));
    expect_refused_restore(taken, old.store, "its user does not keep: guarded");
}

}  // namespace
}  // namespace quern::backup
