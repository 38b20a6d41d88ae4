#include "harness/scenarios/access_trial.h"

#include <fmt/format.h>

#include "system/metadata/authorise.h"
#include "system/sqs/policy.h"

namespace quern::harness {

namespace {

constexpr const char* own_account = "555566667777";

// Returns the first decision that differs from the model's; empty if there is none.
std::string try_drawn_policy(Prng& random) {
    const std::string home_region = random.chance(1, 4) ? "" : "eu-north-1";
    const bool is_abroad = !home_region.empty() && random.chance(1, 3);
    const iam::Queue queue{own_account, "orders", "user1", is_abroad ? "ap-south-2" : home_region};
    const auto time = static_cast<int64_t>(random.between(1'700'000'000, 4'000'000'000));
    const std::array<std::string, 4> addresses = {"", "2001:db8::7", "192.0.2.77", "10.1.2.130"};
    std::vector<iam::Caller> callers;
    for (const char* account : {own_account, own_account, "111122223333", "444455556666"}) {
        const size_t number = callers.size() + 1;
        callers.push_back({account, fmt::format("user{}", number), fmt::format("AIDA{:017}", number),
                           random.chance(1, 3), random.chance(1, 2), addresses[random.below(addresses.size())], time});
    }
    const iam::Policy policy = iam::draw_policy(callers, queue, random);
    const std::string document = iam::document_of(policy, random);
    metadata::QueuePolicies stored;
    const std::string refusal = translate_policy(document, queue, home_region, newest_level, stored);
    if (const std::string wrong = wrong_reception(policy, queue, refusal); !wrong.empty()) return wrong + document;
    if (!refusal.empty()) return {};

    metadata::QueueRecord record;
    record.name = {(is_abroad ? queue.region + ':' : "") + queue.account, queue.name};
    record.owner = UserId(1);
    record.policies = stored;
    metadata::UserRecord user;
    for (const iam::Caller& caller : callers) {
        user.id = user.id.next();
        user.name = caller.name;
        user.account = caller.account;
        user.grants = {
            {metadata::Effect::allow, caller.is_administrator ? metadata::all_actions : metadata::queue_actions, ""}};
        const metadata::RequestFacts facts{caller.has_tls, caller.address, home_region, ClusterTime{time * 1000 + 700}};
        for (const iam::Action action : iam::all_actions) {
            const auto native = static_cast<metadata::Action>(action);
            const bool allowed = metadata::access_to(user, native, record, facts).allowed;
            if (allowed == iam::policy_allows(policy, caller, action, queue)) continue;
            return fmt::format(
                "the evaluator {} {} by {} (administrator {}, TLS {}, from \"{}\", at {}) in region \"{}\"; the policy "
                "is {}",
                allowed ? "allows" : "refuses", metadata::action_name(native), caller.arn(), caller.is_administrator,
                caller.has_tls, caller.address, time, queue.region, document);
        }
    }
    return {};
}

}  // namespace

std::string translate_policy(const std::string& document, const iam::Queue& queue, const std::string& home_region,
                             uint32_t level, metadata::QueuePolicies& into) {
    sqs::Caller caller{{}, queue.owner, queue.account, queue.region.empty() ? "us-east-1" : queue.region, {}, {}};
    caller.own_region = home_region;
    caller.level = level;
    const std::optional<sqs::Fault> refusal = sqs::read_policy(document, caller, queue.name, into);
    return refusal ? refusal->message : "";
}

std::string wrong_reception(const iam::Policy& policy, const iam::Queue& queue, const std::string& refusal) {
    if (!iam::is_enforceable(policy, queue))
        return refusal.empty() ? "a Deny that cannot be evaluated is accepted: " : "";
    if (refusal.empty() || std::ranges::any_of(policy, &iam::Statement::has_empty_list)) return {};
    return fmt::format("a valid policy is rejected ({}): ", refusal);
}

void run_access_trial(uint64_t seed, size_t policies, Verdict& verdict) {
    Prng random(seed);
    for (size_t i = 0; i < policies && verdict.good(); ++i) {
        if (const std::string wrong = try_drawn_policy(random); !wrong.empty()) verdict.add("Q19", wrong, 0);
    }
}

}  // namespace quern::harness
