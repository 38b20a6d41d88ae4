#include "system/cli/queue/queues_apply.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "system/client/topics.h"
#include "system/metadata/validate.h"

namespace quern::cli {

namespace {

Result<wire::Response> request_on(const QueueRequester& request, const std::string& queue, wire::Operation operation) {
    return request(client::request_about(queue, std::move(operation)));
}

// Returns the record in the response to a create or a status request.
Result<metadata::QueueRecord> record_in(Result<wire::Response> response) {
    if (!response) return fail(std::move(response.error()));
    if (const auto* queue = std::get_if<wire::QueueResponse>(&response->body)) return queue->record;
    if (const auto* status = std::get_if<wire::QueueStatusResponse>(&response->body)) return status->record;
    return fail(ErrorCode::protocol_error, "the cluster's response is for a different operation");
}

Result<metadata::QueueRecord> fetch_record(const QueueRequester& request, const std::string& queue) {
    return record_in(request_on(request, queue, wire::queue_record_request));
}

// Policies, and names with a region, are checked against these.
Result<void> learn_account(const QueueRequester& request, ExistingQueues& existing) {
    const Result<wire::Response> response = request_on(request, "", wire::ListUsersRequest{.after = "", .own = true});
    if (!response) return fail(response.error());
    const auto* own = std::get_if<wire::ListUsersResponse>(&response->body);
    if (own == nullptr || own->users.size() != 1)
        return fail(ErrorCode::not_supported, "the cluster does not say which account is yours");
    existing.account = own->users.front().account;
    existing.region = own->region;
    return {};
}

Result<ExistingQueues> find_existing(const QueuesFile& file, const QueueRequester& request) {
    ExistingQueues existing;
    std::set<std::string> seen;
    std::vector<std::string> targets;
    for (const DeclaredQueue& queue : file.queues) {
        seen.insert(queue.name);
        targets.push_back(dead_letter_queue_of(queue.name, *queue.given.policies));
        Result<metadata::QueueRecord> record = fetch_record(request, queue.name);
        if (!record && record.error().code == ErrorCode::queue_does_not_exist) continue;
        if (!record) return fail(file.locate(queue, "", std::move(record.error())));
        targets.push_back(dead_letter_queue_of(queue.name, *record->policies));
        existing.records[queue.name] = std::move(*record);
    }
    for (const DeclaredTopic& topic : file.topics) {
        for (const DeclaredSubscription& subscription : topic.subscriptions)
            std::ranges::move(queues_of(topic, subscription), std::back_inserter(targets));
        Result<metadata::QueueRecord> record = fetch_record(request, topic.request_name());
        if (!record && record.error().code == ErrorCode::queue_does_not_exist) continue;
        if (!record) return fail(file.locate(topic, "", std::move(record.error())));
        existing.records[topic.request_name()] = std::move(*record);
    }
    while (!targets.empty()) {
        const std::string name = std::move(targets.back());
        targets.pop_back();
        if (name.empty() || !seen.insert(name).second) continue;
        Result<metadata::QueueRecord> record = fetch_record(request, name);
        if (!record && record.error().code == ErrorCode::queue_does_not_exist) continue;
        // A user may be allowed to send dead letters to a queue without seeing it. The cluster then does the checks.
        if (!record && record.error().code != ErrorCode::access_denied) return fail(std::move(record.error()));
        existing.records[name] = record.value_or(metadata::QueueRecord{});
        targets.push_back(dead_letter_queue_of(name, *existing.records[name].policies));
    }
    const auto needs_account = [](const DeclaredQueue& queue) {
        return queue.policy || metadata::resolve_queue_name(queue.name, {}).has_region();
    };
    if (std::ranges::none_of(file.queues, needs_account) && std::ranges::none_of(file.topics, needs_account))
        return existing;
    if (Result<void> known = learn_account(request, existing); !known) return fail(std::move(known.error()));
    return existing;
}

// If another client has just created the queue differently, turns the plan into a change of that queue.
Result<void> create_planned(PlannedQueue& plan, const QueueRequester& request) {
    const std::string name = plan.declared->request_name();
    const wire::CreateQueueRequest create{plan.given.attributes, plan.declared->tags, plan.given.policies};
    Result<metadata::QueueRecord> record = record_in(request_on(request, name, create));
    const bool existed = !record && record.error().code == ErrorCode::queue_already_exists;
    if (existed) record = fetch_record(request, name);
    if (!record) return fail(std::move(record.error()));
    plan.compare_with(*record);
    plan.is_new = !existed && plan.changed_keys.empty();
    return {};
}

Result<void> carry_out_plan(PlannedQueue& plan, const QueueRequester& request) {
    if (Result<void> created = plan.is_new ? create_planned(plan, request) : Result<void>(); !created) return created;
    const std::string name = plan.declared->request_name();
    if (plan.changed_mask != 0) {
        const wire::SetAttributesRequest set{plan.given.attributes, plan.changed_mask, plan.given.policies};
        Result<metadata::QueueRecord> record = record_in(request_on(request, name, set));
        if (!record) return fail(std::move(record.error()));
        // An earlier release ignores the fields that it does not know.
        PlannedQueue left = plan;
        left.compare_with(*record);
        std::erase(left.changed_keys, "tags");
        if (!left.changed_keys.empty()) {
            const std::string text = "the queue exists, but this cluster's release has not stored its " +
                                     left.changed_keys.front() + " as declared; upgrade the cluster";
            return fail(Error(ErrorCode::unsupported_operation, text).with_outcome(Outcome::unknown).with_advice());
        }
    }
    if (std::ranges::count(plan.changed_keys, "tags") == 0) return {};
    Result<wire::Response> tagged = request_on(request, name, wire::TagQueueRequest{plan.declared->tags, {}});
    if (tagged) return {};
    if (plan.changed_mask != 0)
        tagged.error().detail = "its attributes were changed, but setting its tags failed: " + tagged.error().detail;
    return fail(std::move(tagged.error()));
}

// If another client has just subscribed the queue differently, turns the plan into a change of that subscription.
Result<void> carry_out_subscription(PlannedSubscription& plan, const std::string& topic,
                                    const QueueRequester& request) {
    using Step = metadata::ChangeSubscription::Step;
    const auto change = [&](Step step) {
        metadata::Subscription given = plan.declared->given;
        given.serial = plan.serial;
        return record_in(
                   request_on(request, topic, client::subscription_change(step, std::move(given), plan.declared->mask)))
            .map([](const metadata::QueueRecord&) {});
    };
    if (!plan.serial) {
        Result<void> subscribed = change(Step::subscribe);
        if (subscribed || subscribed.error().code != ErrorCode::already_exists) return subscribed;
        const Result<metadata::QueueRecord> record = fetch_record(request, topic);
        if (!record) return fail(record.error());
        plan.compare_with(*record);
        if (!plan.serial) return subscribed;
    }
    return plan.changed_keys.empty() ? Result<void>() : change(Step::set);
}

// Adds to the report what it has done.
Result<void> carry_out_topic(const QueuesFile& file, const DeclaredTopic& topic, PlannedTopic plan,
                             const QueueRequester& request, ApplyReport& report) {
    if (Result<void> done = carry_out_plan(plan, request); !done) return fail(file.locate(topic, "", done.error()));
    std::vector<PlannedSubscription> subscriptions = std::exchange(plan.subscriptions, {});
    report.topics.push_back(std::move(plan));
    for (PlannedSubscription& one : subscriptions) {
        if (Result<void> done = carry_out_subscription(one, topic.request_name(), request); !done)
            return fail(file.locate(topic, *one.declared, std::move(done.error())));
        report.topics.back().subscriptions.push_back(std::move(one));
    }
    return {};
}

}  // namespace

ApplyReport apply_queues(const QueuesFile& file, const QueueRequester& request, bool dry_run) {
    Result<ExistingQueues> existing = find_existing(file, request);
    if (!existing) return {{}, std::move(existing.error())};
    Result<std::vector<PlannedQueue>> plans = plan_queues(file, *existing);
    if (!plans) return {{}, std::move(plans.error())};
    Result<std::vector<PlannedTopic>> topics = plan_topics(file, *existing);
    if (!topics) return {{}, std::move(topics.error())};
    if (dry_run) return {std::move(*plans), std::nullopt, std::move(*topics)};
    ApplyReport report;
    for (PlannedQueue& plan : *plans) {
        if (Result<void> done = carry_out_plan(plan, request); !done) {
            report.error = file.locate(*plan.declared, "", std::move(done.error()));
            return report;
        }
        report.done.push_back(std::move(plan));
    }
    for (size_t i = 0; i < topics->size() && !report.error; ++i) {
        Result<void> done = carry_out_topic(file, file.topics[i], std::move((*topics)[i]), request, report);
        if (!done) report.error = std::move(done.error());
    }
    return report;
}

std::string summary_of(const ApplyReport& report) {
    size_t created = 0;
    size_t changed = 0;
    size_t unchanged = 0;
    const auto count = [&](bool is_new, const std::vector<std::string>& keys) {
        ++(is_new ? created : keys.empty() ? unchanged : changed);
    };
    for (const PlannedQueue& plan : report.done) count(plan.is_new, plan.changed_keys);
    for (const PlannedTopic& plan : report.topics) {
        count(plan.is_new, plan.changed_keys);
        for (const PlannedSubscription& one : plan.subscriptions) count(!one.serial, one.changed_keys);
    }
    return fmt::format("{} created, {} changed, {} unchanged", created, changed, unchanged);
}

}  // namespace quern::cli
