// The checkers of everything that is not a message. Each rule has a legal history and one that breaks it.
#include "tests/unit/harness/catalogue_checks.h"

namespace quern::harness {
namespace {

TEST_F(CatalogueChecks, attributes_are_numbered_like_the_bits_of_the_mask) {
    ASSERT_EQ(metadata::attribute_table().size(), attribute_count);
    for (size_t i = 0; i < attribute_count; ++i) {
        const metadata::AttributeInfo& info = metadata::attribute_table()[i];
        const auto attribute = static_cast<Attribute>(i);
        QueueAttributes attributes;
        info.set(attributes, info.maximum);
        EXPECT_EQ(mask_of(attribute), info.bit);
        EXPECT_EQ(attribute_name(attribute), info.name);
        EXPECT_EQ(value_of(attributes, attribute), info.maximum);
    }
    EXPECT_EQ(dead_letter_queue_mask, metadata::dead_letter_queue_bit);
    EXPECT_EQ(late_deletes_mask, metadata::late_deletes_bit);
}

TEST_F(CatalogueChecks, a_set_is_in_effect_when_it_returns) {
    Operation& change = set(Attribute::visibility_ms, 7'000);
    Operation& read = status(7'000);
    EXPECT_TRUE(is_legal());
    read.attributes.visibility_ms = 1'500;
    EXPECT_TRUE(reports("Q33: visibility_ms is reported as 1500, but must be 7000"));
    change.returned_ns = read.invoked_ns;
    EXPECT_TRUE(is_legal());
}

TEST_F(CatalogueChecks, a_set_changes_only_its_mask_and_only_if_it_does_not_fail) {
    Operation& change = set(Attribute::delay_ms, 0);
    Operation& read = status(1'500);
    EXPECT_TRUE(is_legal());
    read.attributes.visibility_ms = change.attributes.visibility_ms;
    EXPECT_TRUE(reports("Q33"));
    change.attribute_mask = mask_of(Attribute::visibility_ms);
    EXPECT_TRUE(is_legal());
    reject(change, ErrorCode::unavailable);
    EXPECT_TRUE(reports("Q33"));
}

TEST_F(CatalogueChecks, a_set_of_unknown_outcome_may_come_late) {
    Operation& late = set(Attribute::visibility_ms, 7'000);
    set(Attribute::visibility_ms, 8'000);
    status(7'000);
    EXPECT_TRUE(reports("Q33"));
    late.outcome = OpOutcome::info;
    EXPECT_TRUE(is_legal());
}

TEST_F(CatalogueChecks, a_recreated_queue_inherits_nothing) {
    set(Attribute::visibility_ms, 7'000);
    add(OpKind::tag).tags = {{"team", "media"}};
    Operation& deletion = add(OpKind::delete_queue);
    add(OpKind::create_queue);
    Operation& read = status(30'000);
    Operation& tags = add(OpKind::list_tags);
    EXPECT_TRUE(is_legal());
    tags.tags = {{"team", "media"}};
    EXPECT_TRUE(reports("Q33: tag \"team\""));
    read.attributes.visibility_ms = 7'000;
    EXPECT_TRUE(reports("Q33: visibility_ms"));
    reject(deletion, ErrorCode::unavailable);  // so the second create changes nothing
    EXPECT_TRUE(is_legal());
    read.attributes.visibility_ms = 30'000;
    EXPECT_TRUE(reports("Q33: visibility_ms"));
}

TEST_F(CatalogueChecks, sqs_reports_whole_seconds_and_only_its_own_attributes) {
    set(Attribute::queue_messages_max, 5);
    set_target("orders", "dead");
    Operation& read = add_sqs(OpKind::status);
    read.attributes.visibility_ms = 1'000;
    read.policy = {.receives_max = 2, .dead_letter_queue = "dead"};
    EXPECT_TRUE(is_legal());
    read.policy.dead_letter_queue.clear();
    EXPECT_TRUE(reports("Q33: the dead-letter queue"));
    read.attributes.visibility_ms = 2'000;
    EXPECT_TRUE(reports("Q33: visibility_ms"));
}

TEST_F(CatalogueChecks, each_tag_has_its_last_value) {
    add(OpKind::tag).tags = {{"a", "1"}, {"b", "1"}, {"c", "1"}};
    add(OpKind::tag).tags = {{"a", "2"}};
    add(OpKind::untag).tags = {{"b", ""}};
    Operation& read = add(OpKind::list_tags);
    const std::map<std::string, std::string> right = {{"a", "2"}, {"c", "1"}};
    read.tags = right;
    EXPECT_TRUE(is_legal());
    for (const char* key : {"a", "b", "d"}) {
        read.tags = right;
        read.tags[key] = "1";
        EXPECT_TRUE(reports("Q33")) << key;
    }
    read.tags = {{"a", "2"}};
    EXPECT_TRUE(reports("Q33: tag \"c\" is reported as absent"));
}

TEST_F(CatalogueChecks, a_queue_has_at_most_fifty_tags) {
    Operation& first = add(OpKind::tag);
    for (int i = 0; i < 50; ++i) first.tags[std::to_string(i)] = "";
    Operation& second = add(OpKind::tag);
    second.tags = {{"another", ""}};
    EXPECT_TRUE(reports("Q21: a request was accepted although the queue would have too many tags"));
    reject(second, ErrorCode::invalid_argument);
    EXPECT_TRUE(is_legal());
    second.tags = {{"7", "replaced"}};
    EXPECT_TRUE(reports("Q21: the error invalid_argument has no cause"));
}

TEST_F(CatalogueChecks, a_label_is_added_once_and_removed_once) {
    add_sqs(OpKind::add_permission).label = "p";
    Operation& again = add_sqs(OpKind::add_permission);
    again.label = "p";
    EXPECT_TRUE(reports("Q21: a request was accepted although the label exists"));
    again.sqs.attempts = 2;
    EXPECT_TRUE(is_legal());
    reject(again, ErrorCode::already_exists);
    Operation& read = add_sqs(OpKind::status);
    read.attributes.visibility_ms = 1'000;
    EXPECT_TRUE(reports("Q33: permission \"p\" is reported as absent"));
    read.names = {"p"};
    Operation& removal = add_sqs(OpKind::remove_permission);
    removal.label = "p";
    EXPECT_TRUE(is_legal());
    reject(removal, ErrorCode::not_found);
    EXPECT_TRUE(reports("Q21: the error not_found"));
    removal.label = "other";
    EXPECT_TRUE(is_legal());
    accept(removal);
    EXPECT_TRUE(reports("Q21: a request was accepted although the label does not exist"));
}

TEST_F(CatalogueChecks, a_create_compares_only_the_attributes_that_it_names) {
    set(Attribute::partitions, 8);
    Operation& again = add(OpKind::create_queue);
    again.attributes.paused = sends_paused;
    EXPECT_TRUE(is_legal());
    reject(again, ErrorCode::queue_already_exists);
    EXPECT_TRUE(reports("Q21: the error queue_already_exists"));
    again.attributes.visibility_ms = 1'500;
    EXPECT_TRUE(reports("Q21: the error queue_already_exists"));
    again.attributes.visibility_ms = 2'000;
    EXPECT_TRUE(is_legal());
    accept(again);
    EXPECT_TRUE(reports("Q21: a request was accepted although the queue exists"));
}

TEST_F(CatalogueChecks, the_catalogue_is_full_only_if_it_is_small) {
    reject(add(OpKind::create_queue, "third"), ErrorCode::over_limit);
    EXPECT_TRUE(reports("Q21"));
    options_.catalogue_may_be_full = true;
    EXPECT_TRUE(is_legal());
}

TEST_F(CatalogueChecks, a_new_dead_letter_queue_must_exist) {
    Operation& change = reject(set_target("orders", "dead"), ErrorCode::not_found);
    EXPECT_TRUE(reports("Q21: the error not_found"));
    accept(change);
    add(OpKind::delete_queue, "dead");
    set_target("orders", "dead");  // it is not new
    EXPECT_TRUE(is_legal());
    reject(change, ErrorCode::unavailable);
    EXPECT_TRUE(reports("Q21: a request was accepted although its dead-letter queue does not exist"));
    reject(history_.operations.back(), ErrorCode::not_found);
    EXPECT_TRUE(is_legal());
    add(OpKind::create_queue, "third").policy = {.receives_max = 1, .dead_letter_queue = "dead"};
    EXPECT_TRUE(reports("Q21: a request was accepted although its dead-letter queue does not exist"));
}

TEST_F(CatalogueChecks, dead_letter_queues_form_no_cycle_and_keep_their_type) {
    Operation& first = set_target("orders", "dead");
    set_target("dead", "dead");
    EXPECT_TRUE(is_legal());
    Operation& second = set_target("dead", "orders");
    EXPECT_TRUE(reports("Q21: a request was accepted although its dead-letter queue closes a cycle"));
    reject(second, ErrorCode::invalid_argument);
    EXPECT_TRUE(is_legal());
    reject(first, ErrorCode::unavailable);
    EXPECT_TRUE(reports("Q21: the error invalid_argument"));
    second.policy.dead_letter_queue = "dead.fifo";
    EXPECT_TRUE(is_legal());
}

TEST_F(CatalogueChecks, partitions_exclude_size_limits_until_they_have_ended) {
    reject(set(Attribute::queue_bytes_max, 5'000), ErrorCode::invalid_attribute);
    EXPECT_TRUE(reports("Q21: the error invalid_attribute"));
    take_back();
    set(Attribute::partitions, 2);
    set(Attribute::queue_bytes_max, 5'000);
    EXPECT_TRUE(reports("Q21: a request was accepted although a partitioned queue"));
    take_back();
    set(Attribute::partitions, 1);
    Operation& limit = set(Attribute::queue_bytes_max, 5'000);
    EXPECT_TRUE(is_legal());
    reject(limit, ErrorCode::invalid_attribute);
    EXPECT_TRUE(is_legal());
}

TEST_F(CatalogueChecks, a_pause_stops_what_it_names_and_nothing_else) {
    Operation& pause = set(Attribute::paused, sends_paused);
    add(OpKind::receive).seen.emplace_back();
    Operation& sent = send();
    EXPECT_TRUE(reports("Q29: a request was accepted"));
    sent.sent[0].error = ErrorCode::queue_paused;
    EXPECT_TRUE(is_legal());
    pause.attributes.paused = receives_paused;
    EXPECT_TRUE(reports("Q29: a message was delivered"));
    pause.attributes.paused = 0;
    EXPECT_TRUE(reports("Q21: the error queue_paused"));
    sent.sent[0].error = ErrorCode::ok;
    sent.sqs.retried_after = ErrorCode::queue_paused;
    EXPECT_TRUE(reports("Q21: the error queue_paused"));
}

TEST_F(CatalogueChecks, a_native_delay_is_shorter_than_the_retention) {
    set(Attribute::retention_ms, 60'000);
    Operation& op = send();
    op.sent[0].delay_ms = 60'000;
    EXPECT_TRUE(reports("Q21: a request was accepted although its delay"));
    op.protocol = Protocol::sqs_query;
    EXPECT_TRUE(is_legal());
    op.protocol = Protocol::native;
    op.sent[0].error = ErrorCode::invalid_argument;
    EXPECT_TRUE(is_legal());
    op.sent[0].delay_ms = 59'999;
    EXPECT_TRUE(reports("Q21: the error invalid_argument"));
    op.sent[0].priority = 1;
    EXPECT_TRUE(is_legal());
}

TEST_F(CatalogueChecks, a_fifo_send_needs_its_ids) {
    Operation& creation = add(OpKind::create_queue, "o.fifo");
    Operation& op = send("o.fifo");
    EXPECT_TRUE(reports("Q21: a request was accepted although an entry has no message group"));
    op.sent[0].group_id = "g";
    EXPECT_TRUE(reports("Q21: a request was accepted although an entry has no deduplication id"));
    reject(op, ErrorCode::invalid_argument);
    EXPECT_TRUE(is_legal());
    creation.attributes.content_deduplication = 1;
    EXPECT_TRUE(reports("Q21: the error invalid_argument"));
}

TEST_F(CatalogueChecks, a_receive_is_over_the_limit_only_if_there_are_enough_messages) {
    send();
    Operation& limit = set(Attribute::leased_messages_max, 1);
    reject(add(OpKind::receive), ErrorCode::over_limit);
    EXPECT_TRUE(is_legal());
    limit.attributes.leased_messages_max = 2;
    EXPECT_TRUE(reports("Q21: the error over_limit"));
}

TEST_F(CatalogueChecks, an_administrator_is_never_denied) {
    Operation& op = reject(add(OpKind::lookup), ErrorCode::access_denied);
    EXPECT_TRUE(reports("Q21"));
    op.user = "worker";
    EXPECT_TRUE(is_legal());
}

TEST_F(CatalogueChecks, a_lookup_finds_exactly_the_queues_that_exist) {
    Operation& deletion = add(OpKind::delete_queue);
    Operation& lookup = add_sqs(OpKind::lookup);
    EXPECT_TRUE(reports("Q18: a call succeeded"));
    reject(lookup, ErrorCode::queue_does_not_exist);
    EXPECT_TRUE(is_legal());
    deletion.queue = "dead";
    EXPECT_TRUE(reports("Q18: a queue that nobody deleted"));
}

TEST_F(CatalogueChecks, an_sqs_creation_misses_its_queue_only_if_that_is_deleted_meanwhile) {
    Operation& deletion = add(OpKind::delete_queue);
    Operation& creation = reject(add_sqs(OpKind::create_queue), ErrorCode::queue_does_not_exist);
    EXPECT_TRUE(reports("Q21"));
    creation.invoked_ns = deletion.invoked_ns;
    EXPECT_TRUE(is_legal());
    deletion.queue = "dead";
    EXPECT_TRUE(reports("Q18: a queue that nobody deleted"));
}

TEST_F(CatalogueChecks, a_client_that_knows_the_time_is_not_in_doubt_of_an_old_queue) {
    history_.operations[0].at.time = ClusterTime{1'000};
    Operation& earlier = status(1'500);
    reject(send(), ErrorCode::queue_does_not_exist).outcome = OpOutcome::info;
    EXPECT_TRUE(is_legal());
    earlier.at.time = ClusterTime{9'000};
    EXPECT_TRUE(reports("Q18"));
}

TEST_F(CatalogueChecks, a_page_has_the_first_names_of_its_range) {
    add(OpKind::create_queue, "orders-2");
    add(OpKind::create_queue, "old");
    add(OpKind::delete_queue, "old");
    Operation& page = add(OpKind::list_queues, "");
    const auto shows = [&](std::vector<std::string> names, bool more, std::string_view expected) {
        page.names = std::move(names);
        page.more = more;
        return reports(expected);
    };
    page.messages_max = 2;
    EXPECT_TRUE(shows({"dead", "orders"}, true, "none"));
    EXPECT_TRUE(shows({"dead", "orders"}, false, "Q22: a page lacks orders-2"));
    EXPECT_TRUE(shows({"dead", "orders-2"}, true, "Q22: a page lacks orders"));
    EXPECT_TRUE(shows({"orders", "dead"}, true, "Q22: a page is out of order"));
    EXPECT_TRUE(shows({"dead", "old"}, true, "Q22: a page has old"));
    EXPECT_TRUE(shows({"dead"}, true, "Q22: a page is not full"));
    EXPECT_TRUE(shows({"dead", "orders", "orders-2"}, false, "Q22: a page has more names"));
    page.prefix = "o";
    EXPECT_TRUE(shows({"dead", "orders"}, true, "Q22: a page has dead, which is outside"));
    EXPECT_TRUE(shows({"orders", "orders-2"}, true, "Q22: a page says that more follow"));
    page.after = "orders";
    EXPECT_TRUE(shows({"orders", "orders-2"}, false, "Q22: a page has orders, which is outside"));
    EXPECT_TRUE(shows({"orders-2", "other"}, true, "Q22: a page has other"));
    options_.lists_other_queues = true;
    EXPECT_TRUE(is_legal());
}

TEST_F(CatalogueChecks, sources_are_the_queues_that_name_the_dead_letter_queue) {
    set_target("orders", "dead");
    Operation& page = add(OpKind::list_sources, "dead");
    EXPECT_TRUE(reports("Q22: a page lacks orders"));
    page.names = {"orders"};
    EXPECT_TRUE(is_legal());
    page.names = {"dead", "orders"};
    EXPECT_TRUE(reports("Q22: a page has dead"));
}

}  // namespace
}  // namespace quern::harness
