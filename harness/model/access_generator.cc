// Draws policies from the grammar of docs/clients/policies.md.
#include <fmt/chrono.h>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cctype>

#include "harness/model/access_model.h"

namespace quern::harness::iam {

namespace {

std::string upper_case(std::string text) {
    for (char& c : text) c = static_cast<char>(std::toupper(static_cast<unsigned char>(c)));
    return text;
}

struct Generator {
    const std::vector<Caller>& callers;
    const Queue& queue;
    Prng& random;

    std::string one_of(const Texts& choices) { return choices[random.below(choices.size())]; }
    Texts some_of(const Texts& choices) {
        Texts some(random.chance(1, 60) ? 0 : random.between(1, 3));
        for (std::string& one : some) one = one_of(choices);
        return some;
    }

    Texts values_for(const Condition& condition) const {
        if (condition.test == "Bool" || condition.test == "Null") return {"true", "false"};
        if (condition.family == "Date" || condition.family == "Numeric") return times_for(condition);
        Texts values = condition.family == "Arn"
                           ? Texts{"*", "arn:aws:sns:*:*:*", "arn:aws:iam::${aws:ResourceAccount}:user/${aws:username}"}
                       : condition.family == "String"
                           ? Texts{"${aws:ResourceAccount}", "${aws:username}", "${aws:PrincipalAccount}",
                                   "${aws:userid}", "${aws:PrincipalArn}"}
                           : Texts{"0.0.0.0/0", "::/0", "192.0.2.0/24"};
        for (const Caller& caller : callers) {
            const std::string own = keys_of(caller, queue)[condition.key];
            if (own.empty()) continue;
            const std::string stem = own.substr(0, own.size() - 1);
            values.insert(values.end(), 3, own);
            if (condition.family == "String") values.push_back(upper_case(own));
            if (!condition.family.empty()) values.insert(values.end(), {stem, stem + "?", own + "*", own + "?"});
            if (const size_t dot = own.rfind('.'); dot != std::string::npos) {
                // The range holds the address, or lies next to the one that does.
                const uint64_t free_bits = random.below(9);
                const uint64_t block = std::stoul(own.substr(dot + 1)) >> free_bits ^ random.below(2);
                values.insert(values.end(), 2,
                              fmt::format("{}.{}/{}", own.substr(0, dot), (block << free_bits) % 256, 32 - free_bits));
            }
        }
        return values;
    }

    Texts times_for(const Condition& condition) const {
        Texts values = {"190000000", "7000000000"};
        if (condition.family == "Date") values.insert(values.end(), {"1990-01-31T12:00:00Z", "2190-01-31T12:00:00Z"});
        const int64_t now = callers.front().time;
        if (now == 0) return values;
        for (const int64_t time : {now - 1, now, now + 1}) {
            values.push_back(std::to_string(time));
            values.push_back(condition.family == "Date" ? fmt::format("{:%FT%TZ}", fmt::gmtime(time))
                                                        : fmt::format("{}.5", time));
        }
        return values;
    }

    // Names the queue, or differs from its ARN in a field or two.
    std::string resource() {
        const auto field = [this](const std::string& own, const Texts& others, uint64_t rarity) {
            return random.chance(1, rarity) ? one_of(others) : own;
        };
        const std::string region = queue.region.empty() ? "us-east-1" : queue.region;
        std::string arn = "arn:" + field("aws", {"aws-cn", "*"}, 6);
        arn += ":" + field("sqs", {"sns", "*"}, 8);
        arn += ":" + field(region, {"*", "sa-east-1", "sa-east-1", "sa-*", region.substr(0, 3) + "*"}, 2);
        arn += ":" + field(queue.account, {"999999999999", "*"}, 6);
        return arn + ":" + field(queue.name, {"*", queue.name + "*", queue.name + "?", upper_case(queue.name)}, 3);
    }

    Condition condition() {
        struct Family {
            std::string name;
            Texts tests;
            Texts keys;
        };
        const Texts orders = {"Equals", "LessThan", "LessThanEquals", "GreaterThan", "GreaterThanEquals"};
        const Texts string_tests = {"Equals", "EqualsIgnoreCase", "Like"};
        const Texts absent_keys = {
            "SourceOwner", "SourceOrgID",    "SourceOrgPaths", "PrincipalServiceName", "PrincipalServiceNamesList",
            "CalledVia",   "CalledViaFirst", "CalledViaLast"};
        const Texts unknown_keys = {"SourceVpc", "SourceVpce", "PrincipalOrgID", "ResourceTag/team"};
        const std::vector<Family> families = {
            {"String", string_tests, {"username", "userid", "PrincipalAccount", "PrincipalArn"}},
            {"String",
             string_tests,
             {"PrincipalType", "ResourceAccount", "RequestedRegion", "SourceAccount", one_of(absent_keys),
              one_of(unknown_keys)}},
            {"Arn", {"Equals", "Like"}, {"PrincipalArn", "PrincipalArn", "SourceArn"}},
            {"", {"Bool"}, {"SecureTransport", "SecureTransport", "ViaAWSService", "PrincipalIsAWSService"}},
            {"", {"IpAddress"}, {"SourceIp"}},
            {"", {"Null"}, {one_of(absent_keys), "username"}},
            {"Date", orders, {"CurrentTime", "EpochTime"}},
            {"Numeric", orders, {"EpochTime"}},
        };
        // The first five tell callers apart.
        const Family& family = families[random.below(random.chance(1, 2) ? 5 : families.size())];
        Condition drawn{.family = family.name, .test = one_of(family.tests), .key = "aws:" + one_of(family.keys)};
        const bool has_negation = drawn.test.starts_with("Equals") || drawn.test == "Like" || drawn.test == "IpAddress";
        drawn.negated = has_negation && random.chance(1, 2);
        drawn.if_exists = drawn.test != "Null" && random.chance(1, 4);
        if (drawn.test != "Null" && random.chance(1, 3)) drawn.set = one_of({"ForAnyValue:", "ForAllValues:"});
        drawn.values = some_of(values_for(drawn));
        return drawn;
    }

    Statement statement() {
        Texts principals;
        for (const Caller& caller : callers) {
            const std::string prefix = "arn:aws:iam::" + caller.account;
            principals.insert(principals.end(), {"*", "*", caller.account, caller.arn(), caller.arn() + "x",
                                                 prefix + ":root", prefix + ":role/" + caller.name,
                                                 "arn:aws:iam::" + queue.account + ":user/" + caller.name});
        }
        Statement drawn{random.chance(1, 2), some_of(principals), random.chance(1, 4)};
        // A Deny is rejected if it covers a secondary action without the main one, so it seldom tries.
        const bool is_careful = drawn.denies && random.chance(7, 8);
        Texts actions = {"sqs:Send*", "sqs:*Visibility", "sqs:Delete*"};
        if (!is_careful || !drawn.excepts_actions) actions.insert(actions.end(), {"*", "sqs:*", "SQS:*message"});
        for (const Action action : all_actions) {
            const Texts& names = names_of(action);
            if (!is_careful || !drawn.excepts_actions || names.size() == 1) actions.push_back("sqs:" + names.front());
            if (!is_careful && names.size() > 1) actions.push_back("sqs:" + one_of(names));
        }
        drawn.actions = some_of(actions);
        if (random.chance(1, 2)) {
            drawn.excepts_resources = random.chance(1, 3);
            drawn.resources = some_of({"*", resource(), resource(), resource(), resource()});
            if (random.chance(1, 30)) drawn.resources = {one_of({queue.name, "arn:aws:sqs:*:*:${aws:username}"})};
        }
        drawn.has_unknown_member = random.chance(1, 50);
        for (uint64_t left = random.below(3); left > 0; --left) {
            Condition next = condition();
            if (std::ranges::count(drawn.conditions, next.key, &Condition::key) == 0)
                drawn.conditions.push_back(std::move(next));
        }
        if (random.chance(1, 12))
            drawn.conditions = {{.test = "Bool", .key = "aws:SecureTransport", .values = {"false"}}};
        // The model does not say what an empty list means in a Deny of plain HTTP.
        const bool is_about_tls = drawn.conditions.size() == 1 && drawn.conditions[0].key == "aws:SecureTransport";
        if (is_about_tls && drawn.has_empty_list()) drawn.conditions.clear();
        return drawn;
    }
};

}  // namespace

Policy draw_policy(const std::vector<Caller>& callers, const Queue& queue, Prng& random) {
    Policy policy(random.between(1, 4));
    for (Statement& statement : policy) statement = Generator{callers, queue, random}.statement();
    // Otherwise another account would seldom get far enough to meet a Deny.
    if (random.chance(1, 2)) policy[random.below(policy.size())] = {false, {"*"}, false, {"sqs:*"}};
    return policy;
}

std::string document_of(const Policy& policy, Prng& random) {
    const auto list = [&random](Texts items, bool quotes = true) {
        for (std::string& item : items) item = fmt::format("{0}{1}{0}", quotes ? "\"" : "", item);
        return items.size() == 1 && random.chance(1, 2) ? items[0] : fmt::format("[{}]", fmt::join(items, ","));
    };
    Texts statements;
    for (const Statement& one : policy) {
        Texts members = {one.denies ? R"("Effect":"Deny")" : R"("Effect":"Allow")",
                         fmt::format(R"("Principal":{{"AWS":{}}})", list(one.principals)),
                         fmt::format(R"("{}Action":{})", one.excepts_actions ? "Not" : "", list(one.actions))};
        if (random.chance(1, 6)) {
            members[1].insert(members[1].size() - 1, random.chance(1, 2) ? R"(,"Service":"sns.amazonaws.com")"
                                                                         : R"(,"Service":["s3.amazonaws.com"])");
        } else if (one.principals == Texts{"*"} && random.chance(1, 2)) {
            members[1] = R"("Principal":"*")";
        }
        if (one.has_unknown_member)
            members.emplace_back(random.chance(1, 2) ? R"("NotPrincipal":{"AWS":"999999999999"})" : R"("Unless":"x")");
        if (!one.resources.empty())
            members.push_back(
                fmt::format(R"("{}Resource":{})", one.excepts_resources ? "Not" : "", list(one.resources)));
        std::map<std::string, Texts> by_operator;
        for (const Condition& c : one.conditions) {
            const std::string key = random.chance(1, 4) && !one.denies_plain_text() ? upper_case(c.key) : c.key;
            const bool quotes = (c.test != "Bool" && c.family != "Numeric") || random.chance(1, 2);
            by_operator[c.set + c.family + (c.negated ? "Not" : "") + c.test + (c.if_exists ? "IfExists" : "")]
                .push_back(fmt::format(R"("{}":{})", key, list(c.values, quotes)));
        }
        Texts operators;
        operators.reserve(by_operator.size());
        for (const auto& [name, keys] : by_operator)
            operators.push_back(fmt::format(R"("{}":{{{}}})", name, fmt::join(keys, ",")));
        if (!operators.empty()) members.push_back(fmt::format(R"("Condition":{{{}}})", fmt::join(operators, ",")));
        statements.push_back(fmt::format("{{{}}}", fmt::join(members, ",")));
    }
    return fmt::format(R"({{"Version":"2012-10-17","Statement":{}}})", list(statements, false));
}

}  // namespace quern::harness::iam
