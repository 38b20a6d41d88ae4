// The checks of redrives. Each rule has a legal history and one that breaks it.
#include "tests/unit/harness/catalogue_checks.h"

namespace quern::harness {
namespace {

using queue::RedriveState;

RedriveInfo redrive(uint64_t id, RedriveState state = RedriveState::running) { return {id, state, ""}; }

TEST_F(CatalogueChecks, a_redrive_is_listed_as_it_was_started) {
    const RedriveInfo started{1, RedriveState::running, "orders", 5, 0, 9};
    redrives(OpKind::redrive, {started});
    Operation& list = redrives(OpKind::list_redrives, {started});
    const auto shows = [&](std::vector<RedriveInfo> listed, std::string_view expected) {
        list.redrives = std::move(listed);
        return reports(expected);
    };
    EXPECT_TRUE(is_legal());
    EXPECT_TRUE(shows({{0, RedriveState::completed, "orders", 5, 9, 9}}, "none"));
    EXPECT_TRUE(shows({}, "Q30: a redrive is not listed"));
    EXPECT_TRUE(shows({{1, RedriveState::running, "", 5, 0, 9}}, "Q30: a redrive is listed with"));
    EXPECT_TRUE(shows({{1, RedriveState::running, "orders", 0, 0, 9}}, "Q30: a redrive is listed with"));
    EXPECT_TRUE(shows({{1, RedriveState::running, "orders", 5, 10, 9}}, "Q30: a redrive has moved more"));
    EXPECT_TRUE(shows({{1, RedriveState::failed, "orders", 5, 0, 9}}, "Q30: a redrive has failed"));
    EXPECT_TRUE(shows({{1, RedriveState::cancelled, "orders", 5, 0, 9}}, "Q30: a redrive is cancelled"));
    EXPECT_TRUE(shows({started, redrive(2)}, "Q30: a redrive is active although"));
    EXPECT_TRUE(shows({{1, RedriveState::completed, "orders", 5}, redrive(2)}, "Q30: more redrives"));
}

TEST_F(CatalogueChecks, a_retried_redrive_may_also_reach_a_recreated_queue) {
    Operation& start = redrives(OpKind::redrive, {{1, RedriveState::running, "orders"}});
    redrives(OpKind::redrive, {redrive(1)});
    redrives(OpKind::list_redrives, {redrive(1, RedriveState::completed), {2, RedriveState::running, "orders"}});
    add(OpKind::delete_queue, "dead");
    start.returned_ns = add(OpKind::create_queue, "dead").returned_ns + 1;
    EXPECT_TRUE(reports("Q30: a redrive is listed with"));
    start.sqs.doubtful = 1;
    EXPECT_TRUE(is_legal());
    take_back();
    take_back();
    EXPECT_FALSE(is_legal());
}

TEST_F(CatalogueChecks, a_redrive_only_moves_forward) {
    redrives(OpKind::redrive, {redrive(1)});
    RedriveInfo& first = redrives(OpKind::list_redrives, {{1, RedriveState::running, "", 0, 4, 9}}).redrives[0];
    RedriveInfo& second = redrives(OpKind::list_redrives, {{1, RedriveState::running, "", 0, 5, 9}}).redrives[0];
    EXPECT_TRUE(is_legal());
    first.to_move = 4;
    EXPECT_TRUE(reports("Q30: a redrive's number of messages to move"));
    second.to_move = 5;
    EXPECT_TRUE(is_legal());
    first.state = RedriveState::completed;
    EXPECT_TRUE(reports("Q30: a redrive has changed after its end"));
    second.moved = 3;
    EXPECT_TRUE(reports("Q30: a redrive's count"));
}

TEST_F(CatalogueChecks, a_cancel_stops_the_running_redrive) {
    redrives(OpKind::redrive, {redrive(1)});
    Operation& cancel = redrives(OpKind::cancel_redrive, {redrive(1)});
    RedriveInfo& listed = redrives(OpKind::list_redrives, {redrive(1, RedriveState::cancelled)}).redrives[0];
    EXPECT_TRUE(is_legal());
    listed.state = RedriveState::running;
    EXPECT_TRUE(reports("Q30: a cancelled redrive goes on"));
    reject(cancel, ErrorCode::invalid_argument);
    EXPECT_TRUE(reports("Q30: a running redrive could not be cancelled"));
    listed.state = RedriveState::completed;
    EXPECT_TRUE(is_legal());
    redrives(OpKind::cancel_redrive, {redrive(2)});
    EXPECT_TRUE(reports("Q30: a redrive that was not running"));
}

TEST_F(CatalogueChecks, only_an_active_redrive_keeps_another_from_starting) {
    redrives(OpKind::redrive, {redrive(1)});
    RedriveInfo& listed = redrives(OpKind::list_redrives, {redrive(1)}).redrives[0];
    Operation& second = reject(redrives(OpKind::redrive, {redrive(0)}), ErrorCode::already_exists);
    EXPECT_TRUE(is_legal());
    listed.state = RedriveState::completed;
    EXPECT_TRUE(reports("Q30: a redrive was rejected"));
    accept(second).redrives[0].id = 3;
    EXPECT_TRUE(reports("Q30: a new redrive does not have the next id"));
    second.redrives[0].id = 2;
    add(OpKind::delete_queue, "dead");
    add(OpKind::create_queue, "dead");
    redrives(OpKind::list_redrives, {});
    redrives(OpKind::redrive, {redrive(1)});
    EXPECT_TRUE(is_legal());
}

TEST_F(CatalogueChecks, a_redrive_needs_a_fitting_source_and_destination) {
    Operation& policy = set_target("orders", "dead");
    Operation& start = redrives(OpKind::redrive, {{1, RedriveState::running, "dead"}});
    EXPECT_TRUE(reports("Q21: a request was accepted although its destination is not another queue"));
    start.redrives[0].destination = "orders";
    start.protocol = Protocol::sqs_json;
    EXPECT_TRUE(is_legal());
    policy.policy.dead_letter_queue = "orders";
    EXPECT_TRUE(reports("Q21: a request was accepted although the queue has never been"));
    reject(start, ErrorCode::invalid_argument).protocol = Protocol::native;
    EXPECT_TRUE(reports("Q21: the error invalid_argument"));
    take_back();
    set(Attribute::partitions, 2, "dead");
    Operation& partitioned = redrives(OpKind::redrive, {redrive(1)});
    EXPECT_TRUE(is_legal());
    reject(partitioned, ErrorCode::invalid_argument);
    EXPECT_TRUE(reports("Q21: the error invalid_argument"));
}

}  // namespace
}  // namespace quern::harness
