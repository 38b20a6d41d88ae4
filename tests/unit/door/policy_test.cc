// Policies of queues, and users of other accounts.
#include "tests/unit/door/queue_calls.h"

namespace quern::sim {
namespace {

struct TwoAccounts : DoorSite {
    TwoAccounts() { EXPECT_EQ(owner.make("q").status, 200); }
    SqsAnswer allow(const std::string& label, const std::string& actions) {
        return owner.on("q", "AddPermission",
                        R"("AWSAccountIds":["111122223333"],"Label":")" + label + R"(","Actions":[)" + actions + ']');
    }
    SqsAnswer forbid(const std::string& label) {
        return owner.on("q", "RemovePermission", R"("Label":")" + label + '"');
    }
    SqsAnswer policy(const std::string& statement) {
        return owner.set("q", "Policy", R"({"Statement":[{)" + statement + "}]}");
    }
    int guest_sends() { return guest.on(url, "SendMessage", R"("MessageBody":"x")").status; }

    const std::string url = "https://door/000000000000/q";
    const SqsKey guest_key = add_user("guest", metadata::queue_actions, "111122223333");
    QueueCalls guest{*this, 2, guest_key};
    QueueCalls owner{*this};
};

TEST(DoorPolicy, lets_another_account_do_what_it_names_until_that_is_removed) {
    TwoAccounts site;
    EXPECT_EQ(site.guest_sends(), 400);
    ASSERT_EQ(site.allow("in", R"("SendMessage")").status, 200);
    EXPECT_SAYS(
        site.owner.get("q"),
        in_quotes(R"({"Version":"2008-10-17","Id":"arn:aws:sqs:here:000000000000:q/SQSDefaultPolicy",)"
                  R"("Statement":[{"Sid":"in","Effect":"Allow","Principal":{"AWS":"arn:aws:iam::111122223333:root"},)"
                  R"("Action":"SQS:SendMessage","Resource":"arn:aws:sqs:here:000000000000:q"}]})"));
    EXPECT_SAYS(site.allow("in", R"("SendMessage")"),
                "Value in for parameter Label is invalid. Reason: Already exists.");
    EXPECT_EQ(site.guest_sends(), 200);
    EXPECT_SAYS(site.guest.take(site.url), "QueueDoesNotExist");
    EXPECT_EQ(site.owner.take("q").field("SenderId"), "111122223333");

    ASSERT_EQ(site.allow("all", R"("*")").status, 200);
    EXPECT_EQ(site.guest.take(site.url).field("Body"), "x");
    EXPECT_EQ(site.guest.get(site.url).field("QueueArn"), queue_arn("q"));
    EXPECT_EQ(
        site.guest.call("GetQueueUrl", R"("QueueName":"q","QueueOwnerAWSAccountId":"000000000000")").field("QueueUrl"),
        site.url);
    for (const char* action : {"DeleteQueue", "ListQueueTags"})
        EXPECT_SAYS(site.guest.on(site.url, action), "QueueDoesNotExist");

    for (const char* label : {"in", "all"}) EXPECT_EQ(site.forbid(label).status, 200);
    EXPECT_EQ(site.guest_sends(), 400) << "at once, though his node has the old record";
    EXPECT_SAYS(site.forbid("in"), "Reason: can't find label.");
    EXPECT_FALSE(site.owner.get("q").says("Policy"));
}

TEST(DoorPolicy, a_poll_that_waits_gets_nothing_after_its_permission_is_removed) {
    TwoAccounts site;
    site.allow("out", R"("ReceiveMessage")");
    site.guest.queue = site.url;
    site.guest.begin("ReceiveMessage", R"("WaitTimeSeconds":20)");
    site.world.run_for(Duration::seconds(1));
    site.forbid("out");
    site.owner.send("secret");
    EXPECT_EQ(site.guest.answer().status, 400);
    EXPECT_EQ(site.counters().received, 0u);
}

TEST(DoorPolicy, two_permissions_that_are_added_at_once_both_count) {
    TwoAccounts site;
    QueueCalls second(site, 3);
    second.begin("AddPermission", R"("AWSAccountIds":["444455556666"],"Label":"second","Actions":["PurgeQueue"])");
    ASSERT_EQ(second.answer().status, 200);
    second.begin("AddPermission", R"("AWSAccountIds":["444455556666"],"Label":"third","Actions":["PurgeQueue"])");
    EXPECT_EQ(site.allow("first", R"("SendMessage")").status, 200);
    EXPECT_EQ(second.answer().status, 200);
    for (const char* label : {"first", "second", "third"}) EXPECT_SAYS(site.owner.get("q"), label);
}

TEST(DoorPolicy, allows_only_by_statements_that_it_can_judge) {
    TwoAccounts site;
    const std::string allow = R"("Effect":"Allow","Action":"sqs:send*",)";
    const std::pair<std::string, int> cases[] = {
        {R"("Principal":"*")", 200},
        {R"("Principal":{"AWS":["444455556666","111122223333"]},"Resource":"arn:aws:sqs:here:*:?")", 200},
        {R"("Principal":{"AWS":"arn:aws:iam::111122223333:user/guest"})", 200},
        {R"("Principal":{"AWS":"arn:aws:iam::111122223333:user/other"})", 400},
        {R"("Principal":{"AWS":"arn:aws:iam::111122223333:role/guest"})", 400},
        {R"("Principal":{"Service":"*"})", 400},
        {R"("Principal":"*","Resource":"arn:aws:sqs:here:000000000000:q2")", 400},
        {R"("Principal":"*","Resource":["arn:*:far:*","*:far:000000000000:*","arn:aws:sns:here:*:q"])", 400},
        {R"("Principal":"*","NotResource":"arn:aws:sqs:here:000000000000:q")", 400},
        {R"("Principal":"*","NotAction":"sqs:SendMessage")", 400},
        {R"("Principal":"*","NotPrincipal":{"AWS":"111122223333"})", 400},
        {R"("Principal":"*","Condition":{"ArnEquals":{"aws:SourceArn":"topic"}})", 400},
        {R"("Principal":"*"},{"Effect":"Deny","Action":"*","Principal":{"AWS":"111122223333"})", 400},
    };
    for (const auto& [rest, status] : cases) {
        ASSERT_EQ(site.policy(allow + rest).status, 200) << rest;
        EXPECT_EQ(site.guest_sends(), status) << rest;
    }
    EXPECT_SAYS(
        site.policy(R"("Effect":"Deny","Action":"*","Principal":"*","Condition":{"Null":{"aws:SourceVpc":true}})"),
        "UnsupportedOperation");
    for (const std::string resource : {"[]", "null", R"([{"Ref":"other"}])"}) {
        EXPECT_EQ(site.policy(allow + R"("Principal":"*","Resource":)" + resource).status, 400) << resource;
    }
    for (const std::string action : {"TagQueue", "StartMessageMoveTask", "SendMesage"}) {
        EXPECT_SAYS(site.policy(R"("Effect":"Deny","Principal":"*","Action":"sqs:)" + action + '"'),
                    "UnsupportedOperation");
    }
    EXPECT_SAYS(site.policy(R"("Effect":"Deny","Action":"*","Principal":{"AWS":"arn:aws:iam::*:user/guest"})"),
                "is a pattern");
    EXPECT_EQ(
        site.policy(
                R"("Effect":"Deny","Action":"*","Principal":"*","Condition":{"Bool":{"aws:SecureTransport":"false"}})")
            .status,
        200);
    for (const std::string rest : {R"("Principal":"*")", R"("Action":"*","Principal":{"aws":"111122223333"})",
                                   R"("Action":"*","Principal":{"AWS":"arn:aws:iam::111122223333:user/guest "})"}) {
        EXPECT_SAYS(site.policy(R"("Effect":"Deny",)" + rest), "UnsupportedOperation");
    }
    EXPECT_SAYS(site.allow("owner", R"("DeleteQueue")"), "Only the queue owner");
    EXPECT_SAYS(site.policy(R"("Effect":"Perhaps")"), "Invalid value for the parameter Policy.");
    const std::string frame = R"({"Id":""})";
    for (const size_t bytes : {8192u, 8193u}) {
        const std::string document = R"({"Id":")" + std::string(bytes - frame.size(), 'x') + "\"}";
        const SqsAnswer answer = site.owner.set("q", "Policy", document);
        EXPECT_EQ(answer.status == 200, bytes == 8192);
        EXPECT_EQ(answer.says("OverLimit") && answer.says("has 8193 bytes"), bytes > 8192) << answer.body;
    }
    EXPECT_SAYS(site.allow("many", R"("*","*","*","*","*","*","*","*")"), "OverLimit");
    EXPECT_EQ(site.allow("none", R"("Fly")").status, 400);
}

TEST(DoorPolicy, denies_to_the_own_account_but_locks_out_no_administrator) {
    TwoAccounts site;
    const SqsKey key = site.add_user("team", metadata::queue_actions);
    QueueCalls team(site, 3, key);
    ASSERT_EQ(team.send("x").status, 200);
    ASSERT_EQ(site.policy(R"("Effect":"Deny","Action":"sqs:*","Principal":"*")").status, 200);
    EXPECT_EQ(team.send("x").status, 403);
    EXPECT_EQ(team.set("q", "Policy", "").status, 403);
    EXPECT_SAYS(team.make("own", attribute("RedrivePolicy", redrive_policy("q"))), "does not let this user send");
    EXPECT_EQ(site.owner.set("q", "Policy", "").status, 200);
    EXPECT_EQ(team.on("q", "SendMessage", R"("MessageBody":"x")").status, 200);

    team.make("own", attribute("Policy", R"({"Statement":{"Effect":"Deny","Action":"*","Principal":"*"}})"));
    EXPECT_EQ(team.on("own", "DeleteQueue").status, 403);
    EXPECT_EQ(team.set("own", "Policy", "").status, 200);
}

TEST(DoorPolicy, is_not_set_unjudged_on_a_queue_that_is_made_meanwhile) {
    TwoAccounts site;
    QueueCalls racer(site, 3, site.add_user("racer", metadata::action_bit(metadata::Action::set_attributes)));
    racer.set("q", "DelaySeconds", "0");
    for (int i = 0; i < 40; ++i) {
        racer.queue = fmt::format("new{}", i);
        racer.begin("SetQueueAttributes",
                    attribute("Policy", R"({"Statement":{"Effect":"Allow","Action":"*","Principal":"*"}})"));
        site.world.run_for(Duration::microseconds(50 * i));
        site.owner.make(racer.queue);
        EXPECT_NE(racer.answer().status, 200) << i;
    }
}

TEST(DoorPolicy, nobody_gives_away_what_he_may_not_do_or_sends_in_the_name_of_another_account) {
    TwoAccounts site;
    using metadata::Action;
    const SqsKey key = site.add_user(
        "keeper", metadata::action_bit(Action::set_attributes) | metadata::action_bit(Action::get_attributes));
    QueueCalls keeper(site, 3, key);
    EXPECT_SAYS(
        keeper.call("AddPermission", R"("AWSAccountIds":["111122223333"],"Label":"l","Actions":["ReceiveMessage"])"),
        "may not receive");
    std::string content = "x";
    const uint32_t label_bytes = queue::append_label({.sender = "111122223333"}, content);
    EXPECT_EQ(site.ask("q", wire::SendRequest{{{as_bytes(content), 1, -1, label_bytes}}}).error.code,
              ErrorCode::invalid_argument);
}

}  // namespace
}  // namespace quern::sim
