#include "system/cli/queue/queues_plan.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "system/cli/queue/attribute_errors.h"
#include "system/cli/queue/policy_document.h"
#include "system/cli/queue/queue_reference.h"
#include "system/client/topics.h"
#include "system/metadata/validate.h"

namespace quern::cli {

namespace {

using PoliciesByQueue = std::map<std::string, metadata::QueuePolicies>;

// Returns the queue and the dead-letter queues that follow it. After a cycle the last name occurs twice.
std::vector<std::string> dead_letter_chain(const std::string& queue, const PoliciesByQueue& all) {
    std::vector<std::string> chain{queue};
    while (all.contains(chain.back()) && chain.size() <= limits::dead_letter_hops_max + 1) {
        std::string next = dead_letter_queue_of(chain.back(), all.at(chain.back()));
        if (next.empty() || next == chain.back()) break;  // SQS lets a queue name itself
        chain.push_back(std::move(next));
        if (std::ranges::count(chain, chain.back()) > 1) break;
    }
    return chain;
}

// Returns why the catalogue would refuse the queue's dead-letter queue; empty if it would not.
std::string fault_of_chain(const std::vector<std::string>& chain, const PoliciesByQueue& all) {
    if (chain.size() == 1) return {};
    const std::string& target = chain[1];
    if (!all.contains(target)) return target + " is not in the file and does not exist";
    if (metadata::is_fifo_name(target) != metadata::is_fifo_name(chain[0]))
        return target + " is of another kind: both must be FIFO queues, or neither";
    if (!all.at(target).takes_dead_letters_of(metadata::resolve_queue_name(chain[0], {}).name))
        return "the allow_sources of " + target + " do not include this queue";
    if (std::ranges::count(chain, chain.back()) > 1) return "dead letters would come back to " + chain.back();
    if (chain.size() <= limits::dead_letter_hops_max + 1) return {};
    return fmt::format("at most {} dead-letter queues may follow each other", limits::dead_letter_hops_max);
}

// Returns why no queue of this name can be created; empty if one can.
std::string fault_of_new_name(const std::string& queue, const ExistingQueues& existing) {
    const metadata::QueueName name = metadata::resolve_queue_name(queue, existing.account);
    if (!name.has_region()) return {};
    if (!name.is_of(existing.account)) return "your account is " + existing.account;
    if (existing.region.empty()) return "the cluster has no regions because sqs_region is not set; use the plain name";
    return queue.starts_with(existing.region + ':') ? "that is the cluster's own region; use the plain name" : "";
}

Result<void> add_declared_policy(const QueuesFile& file, const ExistingQueues& existing, PlannedQueue& plan) {
    const std::string& document = *plan.declared->policy;
    plan.given.mask |= metadata::policy_bit;
    if (document.empty()) return {};
    const metadata::QueueName name = metadata::resolve_queue_name(plan.declared->request_name(), existing.account);
    const Result<metadata::QueuePolicies> policy =
        policies_of_document(document, name, {.region = existing.region, .enforces_policies = file.enforces_policies});
    if (!policy) return fail(policy.error());
    plan.given.policies = metadata::merge_policies(*plan.given.policies, *policy, metadata::policy_bit);
    return {};
}

// Checks the declared attributes together with those that the queue keeps.
Result<void> check_merged_queue(const PlannedQueue& plan, const metadata::QueueRecord& record) {
    const wire::SetAttributesRequest& given = plan.given;
    const QueueAttributes attributes = metadata::merge_attributes(record.attributes, given.attributes, given.mask);
    const metadata::QueuePolicies policies = metadata::merge_policies(*record.policies, *given.policies, given.mask);
    std::map<std::string, std::string> tags = plan.declared->tags;
    tags.insert(record.tags.begin(), record.tags.end());
    Result<void> valid = metadata::validate_attributes(attributes);
    if (valid) valid = metadata::validate_kind(record.name.name, attributes, policies);
    if (valid) valid = metadata::validate_tags(tags);
    if (valid && record.parts.all.size() > 1 && metadata::has_size_limit(attributes)) {
        return fail(
            ErrorCode::invalid_attribute,
            "a size limit needs a single partition; first apply partitions = 1, and wait until the others have ended");
    }
    if (!valid)
        valid.error().detail = "together with what the " + std::string(record.is_topic() ? "topic" : "queue") +
                               " already has: " + in_typed_units(valid.error()).detail;
    return valid;
}

Result<PlannedQueue> plan_declared(const QueuesFile& file, const DeclaredQueue& queue, const ExistingQueues& existing) {
    PlannedQueue plan{&queue, queue.given};
    if (Result<void> added = queue.policy ? add_declared_policy(file, existing, plan) : Result<void>(); !added) {
        return fail(file.locate(queue, "policy", std::move(added.error())));
    }
    if (const auto found = existing.records.find(queue.request_name()); found != existing.records.end()) {
        plan.compare_with(found->second);
        if (Result<void> valid = check_merged_queue(plan, found->second); !valid)
            return fail(file.locate(queue, "", std::move(valid.error())));
    } else if (const std::string wrong = fault_of_new_name(queue.name, existing); !wrong.empty()) {
        return fail(file.locate(queue, "name", {ErrorCode::invalid_argument, wrong}));
    } else if (Result<void> valid = metadata::validate_kind(metadata::resolve_queue_name(queue.request_name(), {}).name,
                                                            plan.given.attributes, *plan.given.policies);
               !valid) {
        return fail(file.locate(queue, "min_partitions", in_typed_units(valid.error())));
    }
    return plan;
}

// The cluster accepts a subscription of a missing queue, and then discards its messages.
Result<void> check_queues_exist(const std::vector<std::string>& names, const std::set<std::string>& in_file,
                                const ExistingQueues& existing) {
    for (const std::string& name : names) {
        if (!existing.records.contains(name) && !in_file.contains(name))
            return fail(ErrorCode::invalid_argument, name + " is not in the file and does not exist");
    }
    return {};
}

}  // namespace

void PlannedQueue::compare_with(const metadata::QueueRecord& record) {
    is_new = false;
    changed_keys.clear();
    changed_mask = 0;
    for (const DeclaredQueue::Key& key : declared->keys) {
        const bool same =
            key.name == "tags"
                ? std::ranges::includes(record.tags, declared->tags)
                : metadata::merge_attributes(record.attributes, given.attributes, key.mask) == record.attributes &&
                      metadata::merge_policies(*record.policies, *given.policies, key.mask) == *record.policies;
        if (same) continue;
        changed_keys.push_back(key.name);
        changed_mask |= key.mask;
    }
}

void PlannedSubscription::compare_with(const metadata::QueueRecord& topic) {
    using Change = metadata::ChangeSubscription;
    const metadata::Subscription& given = declared->given;
    const metadata::Subscription* found = client::find_subscription(topic, given.queue);
    serial = found != nullptr && !found->closed_at ? found->serial : CatalogueVersion();
    changed_keys.clear();
    if (!serial) return;
    const auto note = [this](const char* key, uint32_t bit, bool differs) {
        if (differs && (declared->mask & bit) != 0) changed_keys.emplace_back(key);
    };
    note("raw", Change::raw_bit, found->raw != given.raw);
    note("filter", Change::filter_bit, found->filter != given.filter);
    note("filter_scope", Change::filter_scope_bit, !given.filter.empty() && found->filter_scope != given.filter_scope);
    note("dead_letter_queue", Change::dead_letter_queue_bit, found->dead_letter_queue != given.dead_letter_queue);
}

std::vector<std::string> queues_of(const DeclaredTopic& topic, const DeclaredSubscription& subscription) {
    const metadata::Subscription& given = subscription.given;
    std::vector<std::string> names;
    if (given.queue.account.empty()) names.push_back(qualifier_of(topic.name) + given.queue.name);
    if (!given.dead_letter_queue.empty()) names.push_back(qualifier_of(topic.name) + given.dead_letter_queue);
    return names;
}

std::string dead_letter_queue_of(const std::string& queue, const metadata::QueuePolicies& policies) {
    if (policies.dead_letter_queue.empty()) return {};
    return qualifier_of(queue) + policies.dead_letter_queue;
}

Result<std::vector<PlannedQueue>> plan_queues(const QueuesFile& file, const ExistingQueues& existing) {
    PoliciesByQueue afterwards;
    for (const auto& [name, record] : existing.records) afterwards[name] = *record.policies;
    for (const DeclaredQueue& queue : file.queues) {
        metadata::QueuePolicies& policies = afterwards[queue.name];
        policies = metadata::merge_policies(policies, *queue.given.policies, queue.given.mask);
    }
    // In this order the chain behind each queue is final before the queue changes, so no step makes a cycle.
    std::multimap<size_t, PlannedQueue> by_chain_length;
    for (const DeclaredQueue& queue : file.queues) {
        const std::vector<std::string> chain = dead_letter_chain(queue.name, afterwards);
        const std::string fault = queue.key("dead_letter_queue") != nullptr ? fault_of_chain(chain, afterwards) : "";
        if (!fault.empty()) return fail(file.locate(queue, "dead_letter_queue", {ErrorCode::invalid_argument, fault}));
        Result<PlannedQueue> plan = plan_declared(file, queue, existing);
        if (!plan) return fail(std::move(plan.error()));
        by_chain_length.emplace(chain.size(), std::move(*plan));
    }
    std::vector<PlannedQueue> plans;
    plans.reserve(by_chain_length.size());
    for (auto& entry : by_chain_length) plans.push_back(std::move(entry.second));
    return plans;
}

Result<std::vector<PlannedTopic>> plan_topics(const QueuesFile& file, const ExistingQueues& existing) {
    std::set<std::string> in_file;
    for (const DeclaredQueue& queue : file.queues) in_file.insert(queue.name);
    std::vector<PlannedTopic> plans;
    for (const DeclaredTopic& topic : file.topics) {
        Result<PlannedQueue> common = plan_declared(file, topic, existing);
        if (!common) return fail(std::move(common.error()));
        PlannedTopic plan{std::move(*common), {}};
        const auto found = existing.records.find(topic.request_name());
        const metadata::QueueRecord record = found != existing.records.end() ? found->second : metadata::QueueRecord{};
        size_t count = record.policies->subscriptions.size();
        for (const DeclaredSubscription& subscription : topic.subscriptions) {
            Result<void> valid = check_queues_exist(queues_of(topic, subscription), in_file, existing);
            if (client::find_subscription(record, subscription.given.queue) == nullptr &&
                ++count > limits::subscriptions_max) {
                valid =
                    fail(ErrorCode::invalid_argument,
                         fmt::format(
                             "together with those that it has already, the topic would have more than {} subscriptions",
                             limits::subscriptions_max));
            }
            if (!valid) return fail(file.locate(topic, subscription, std::move(valid.error())));
            plan.subscriptions.push_back({&subscription});
            plan.subscriptions.back().compare_with(record);
        }
        plans.push_back(std::move(plan));
    }
    return plans;
}

}  // namespace quern::cli
