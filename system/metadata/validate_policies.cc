#include "system/base/limits.h"
#include "system/metadata/conditions.h"
#include "system/metadata/topics.h"
#include "system/metadata/validate.h"

namespace quern::metadata {

namespace {

Failure too_many(const char* what, size_t limit, size_t actual) {
    return fail(Error(ErrorCode::invalid_attribute, what, static_cast<int64_t>(limit), static_cast<int64_t>(actual)));
}

bool is_principal(std::string_view principal) {
    const size_t slash = principal.find('/');
    return principal == "*" || principal == sns_principal ||
           (validate_account(principal.substr(0, slash)) &&
            (slash == std::string_view::npos || validate_user_name(principal.substr(slash + 1))));
}

Result<void> validate_statements(const std::vector<Statement>& statements) {
    if (statements.size() > limits::policy_statements_max) {
        return too_many("the policy has too many statements", limits::policy_statements_max, statements.size());
    }
    size_t principals = 0;
    size_t conditions = 0;
    for (const Statement& statement : statements) {
        principals += statement.principals.size();
        if (principals > limits::policy_principals_max) {
            return too_many("the policy names too many principals", limits::policy_principals_max, principals);
        }
        if ((statement.actions & ~queue_actions) != 0 || !std::ranges::all_of(statement.principals, is_principal)) {
            return fail(ErrorCode::invalid_attribute, "the policy has a wrong action or principal");
        }
        if (Result<void> valid = validate_conditions(statement.conditions); !valid) return valid;
        conditions += condition_bytes(statement.conditions);
        if (conditions > conditions_bytes_max) {
            return too_many("the policy's conditions have too many bytes", conditions_bytes_max, conditions);
        }
    }
    return {};
}

}  // namespace

QueuePolicies merge_policies(QueuePolicies base, const QueuePolicies& changes, uint32_t mask) {
    if ((mask & dead_letter_queue_bit) != 0) base.dead_letter_queue = changes.dead_letter_queue;
    if ((mask & throughput_bit) != 0) base.throughput_per_group = changes.throughput_per_group;
    if ((mask & sources_bit) != 0) {
        base.sources = changes.sources;
        base.listed_sources = changes.listed_sources;
    }
    if ((mask & policy_bit) != 0) {
        base.statements = changes.statements;
        base.document = changes.document;
    }
    if ((mask & managed_encryption_bit) != 0) base.encryption.managed = changes.encryption.managed;
    if ((mask & kms_key_bit) != 0) base.encryption.kms_key = changes.encryption.kms_key;
    if ((mask & key_reuse_bit) != 0) base.encryption.key_reuse_seconds = changes.encryption.key_reuse_seconds;
    if ((mask & late_deletes_bit) != 0) base.late_deletes = changes.late_deletes;
    if ((mask & min_partitions_bit) != 0) base.min_partitions = changes.min_partitions;
    if ((mask & topic_settings_bit) != 0) {
        for (const auto& [key, value] : changes.topic_settings) base.topic_settings[key] = value;
        std::erase_if(base.topic_settings, [](const auto& setting) { return setting.second.empty(); });
    }
    return base;
}

Result<void> validate_policies(const QueuePolicies& policies) {
    if (!policies.dead_letter_queue.empty()) {
        if (Result<void> valid = validate_queue_name(policies.dead_letter_queue); !valid) return valid;
    }
    if (policies.listed_sources.size() > limits::listed_sources_max) {
        return too_many("too many source queues are listed", limits::listed_sources_max,
                        policies.listed_sources.size());
    }
    if ((policies.sources == Sources::listed) == policies.listed_sources.empty()) {
        return fail(ErrorCode::invalid_attribute, "source queues are listed if, and only if, the sources are `listed`");
    }
    for (const std::string& name : policies.listed_sources) {
        if (Result<void> valid = validate_queue_name(name); !valid) return valid;
    }
    if (policies.document.size() > limits::policy_bytes_max) {
        return too_many("the policy has too many bytes", limits::policy_bytes_max, policies.document.size());
    }
    if (policies.encryption.kms_key.size() > kms_key_bytes_max) {
        return too_many("the KMS key's name has too many bytes", kms_key_bytes_max, policies.encryption.kms_key.size());
    }
    if (policies.min_partitions == 0) return too_many("min_partitions is too low", 1, 0);
    if (policies.min_partitions > limits::parts_max) {
        return too_many("min_partitions is too high", limits::parts_max, policies.min_partitions);
    }
    if (Result<void> valid = validate_topic_settings(policies.topic_settings); !valid) return valid;
    return validate_statements(policies.statements);
}

Error disks_not_encrypted() {
    return Error(
        ErrorCode::unsupported_operation,
        "Quern does not encrypt stored messages itself, so SqsManagedSseEnabled=true needs encrypted disks. If "
        "all nodes have them, declare it with `quern cluster set encrypted_disks=on`; otherwise set the "
        "attribute to false");
}

Result<void> validate_kind(std::string_view name, const QueueAttributes& attributes, const QueuePolicies& policies) {
    if (Result<void> valid = validate_topic_fields(name, attributes, policies); !valid) return valid;
    const bool fifo = is_fifo_name(name);
    const char* wrong = nullptr;
    if (attributes.fifo) {
        wrong = "a queue is a FIFO queue by its name, which ends in .fifo";
    } else if (!fifo && (attributes.content_deduplication != 0 || attributes.group_deduplication != 0)) {
        wrong = "only a FIFO queue deduplicates; its name ends in .fifo";
    } else if (fifo && (attributes.partitions != 1 || attributes.priority_levels != 1)) {
        wrong = "a FIFO queue has one part, and no priorities";
    } else if (policies.min_partitions > attributes.partitions) {
        wrong = fifo ? "a FIFO queue cannot be partitioned"
                : has_size_limit(attributes)
                    ? "a queue with a size limit cannot be partitioned"
                    : "min_partitions cannot exceed partitions, the maximum; set both together";
    } else if (fifo && policies.late_deletes != LateDeletes::as_cluster) {
        wrong = "late deletes are a setting of standard queues; a FIFO queue always refuses them";
    } else if (policies.throughput_per_group && attributes.group_deduplication == 0) {
        wrong = "a throughput limit for each message group needs deduplication for each group";
    } else if ((attributes.receives_max == 0) != policies.dead_letter_queue.empty()) {
        wrong = "a dead-letter queue and receives_max (--max-receives) are set together, and cleared together";
    }
    return wrong == nullptr ? Result<void>() : fail(ErrorCode::invalid_attribute, wrong);
}

QueueName resolve_queue_name(std::string_view name, std::string_view own_account) {
    const size_t colon = name.rfind(':');
    const bool names_account = colon != std::string_view::npos && validate_account_in_region(name.substr(0, colon));
    if (!names_account) return {std::string(own_account), std::string(name)};
    return {std::string(name.substr(0, colon)), std::string(name.substr(colon + 1))};
}

Result<void> validate_creation(const CreateQueue& command) {
    if (auto valid = validate_account_in_region(command.name.account); !valid) return valid;
    if (auto valid = validate_record_name(command.name.name); !valid) return valid;
    if (auto valid = validate_attributes(command.attributes); !valid) return valid;
    if (auto valid = validate_policies(*command.policies); !valid) return valid;
    if (auto valid = validate_kind(command.name.name, command.attributes, *command.policies); !valid) return valid;
    return validate_tags(command.tags);
}

}  // namespace quern::metadata
