// Fuzzes the file of `quern queue apply`. The catalogue must accept every queue and topic of a file that passes the
// checks, and applying the file again must change nothing.
#include <cstdlib>

#include "system/cli/queue/queues_plan.h"
#include "system/metadata/topics.h"
#include "system/metadata/validate.h"

namespace {

using namespace quern;

metadata::QueueRecord& create_planned_record(const cli::PlannedQueue& plan, cli::ExistingQueues& existing) {
    const std::string name = plan.declared->request_name();
    const metadata::CreateQueue create{metadata::resolve_queue_name(name, existing.account), plan.given.attributes,
                                       plan.declared->tags, plan.given.policies};
    if (!metadata::validate_creation(create)) std::abort();
    metadata::QueueRecord& record = existing.records[name];
    record.name = create.name;
    record.attributes = create.attributes;
    record.tags = create.tags;
    record.policies = create.policies;
    return record;
}

void check_planned_topics(const cli::QueuesFile& file, cli::ExistingQueues& existing) {
    const auto plans = cli::plan_topics(file, {});
    if (!plans) return;
    for (const cli::PlannedTopic& plan : *plans) {
        metadata::QueueRecord& record = create_planned_record(plan, existing);
        metadata::QueuePolicies policies = *record.policies;
        for (const cli::PlannedSubscription& one : plan.subscriptions) {
            metadata::Subscription stored = one.declared->given;
            stored.serial = CatalogueVersion(1);
            if (stored.queue.account.empty()) stored.queue.account = record.name.account;
            if (one.serial || !metadata::validate_subscription(record.name, stored)) std::abort();
            policies.subscriptions.push_back(std::move(stored));
        }
        record.policies = std::move(policies);
    }
    const auto again = cli::plan_topics(file, existing);
    if (!again) std::abort();
    for (const cli::PlannedTopic& plan : *again) {
        if (plan.is_new || !plan.changed_keys.empty()) std::abort();
        for (const cli::PlannedSubscription& one : plan.subscriptions) {
            if (!one.serial || !one.changed_keys.empty()) std::abort();
        }
    }
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
    const auto file = cli::parse_queues_file({reinterpret_cast<const char*>(data), size}, "input");
    if (!file) return 0;
    const auto plans = cli::plan_queues(*file, {});
    if (!plans) return 0;
    cli::ExistingQueues existing;
    for (const cli::PlannedQueue& plan : *plans) {
        const metadata::QueueRecord& record = create_planned_record(plan, existing);
        const std::string target = cli::dead_letter_queue_of(plan.declared->name, *record.policies);
        if (!target.empty() && !existing.records.contains(target)) std::abort();
    }
    const auto again = cli::plan_queues(*file, existing);
    if (!again) std::abort();
    for (const cli::PlannedQueue& plan : *again) {
        if (plan.is_new || !plan.changed_keys.empty()) std::abort();
    }
    check_planned_topics(*file, existing);
    return 0;
}
