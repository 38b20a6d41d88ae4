// Checks names and attributes: at the balancer for a good error, and again in apply.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "system/base/result.h"
#include "system/metadata/command.h"

namespace quern::metadata {

Result<void> validate_queue_name(std::string_view name);
Result<void> validate_topic_name(std::string_view name);  // with its topic_mark
Result<void> validate_user_name(std::string_view name);
Result<void> validate_account(std::string_view account);
Result<void> validate_region(std::string_view region);
// Takes "ACCOUNT" and "REGION:ACCOUNT".
Result<void> validate_account_in_region(std::string_view account);
constexpr int64_t retention_ms_max = 14LL * 24 * 3600 * 1000;
// Ranges of docs/concepts/guarantees.md; the error names the attribute, the limit and the actual value.
Result<void> validate_attributes(const QueueAttributes& attributes);
Result<void> validate_tags(const std::map<std::string, std::string>& tags);
Result<void> validate_grant(const Grant& grant);
// An access key needs an id of 3 to 128 characters (A-Z a-z 0-9 _), and a sealed secret of bounded size.
Result<void> validate_access_key(const AccessKey& key);
Result<void> validate_host(std::string_view host);
Result<void> validate_zone(std::string_view zone);  // may be empty

// Returns the error for what a cluster cannot do below this level.
Error level_too_low(uint32_t needed);

// Names and bits of the attributes, for SetQueueAttributes::mask, CLI and error texts.
struct AttributeInfo {
    std::string_view name;  // snake_case, as in the CLI: "visibility_ms"
    uint32_t bit;
    uint32_t level;  // the feature level that introduced it
    int64_t minimum;
    int64_t maximum;
    int64_t (*get)(const QueueAttributes&);
    void (*set)(QueueAttributes&, int64_t);
};
const std::vector<AttributeInfo>& attribute_table();
uint32_t attribute_mask_all();
uint32_t partitions_mask();
inline bool has_size_limit(const QueueAttributes& attributes) {
    return attributes.queue_messages_max != 0 || attributes.queue_bytes_max != 0;
}
// Returns `base` with the attributes of `mask` taken from `changes`.
QueueAttributes merge_attributes(const QueueAttributes& base, const QueueAttributes& changes, uint32_t mask);
// Reads or writes one attribute as an integer by its table row.
inline int64_t attribute_value(const QueueAttributes& attributes, const AttributeInfo& info) {
    return info.get(attributes);
}
inline void set_attribute_value(QueueAttributes& attributes, const AttributeInfo& info, int64_t value) {
    info.set(attributes, value);
}
// Says in what `asked` differs, with both values: "visibility_ms is 30000, not 1000; delay_ms is 0, not 5".
std::string describe_difference(const QueueAttributes& existing, const QueueAttributes& asked);

// Further bits of the mask, for the fields of QueuePolicies.
constexpr uint32_t dead_letter_queue_bit = 1u << 24;
constexpr uint32_t sources_bit = 1u << 25;  // with the list
constexpr uint32_t policy_bit = 1u << 26;   // statements and document
constexpr uint32_t throughput_bit = 1u << 27;
constexpr uint32_t managed_encryption_bit = 1u << 28;
constexpr uint32_t kms_key_bit = 1u << 29;
constexpr uint32_t key_reuse_bit = 1u << 30;
constexpr uint32_t late_deletes_bit = 1u << 23;
constexpr uint32_t min_partitions_bit = 1u << 22;
// Sets the given topic_settings, removes those given as empty, and keeps the others. Needs evidence_level.
constexpr uint32_t topic_settings_bit = 1u << 21;
// These need lossless_level.
constexpr uint32_t lossless_mask =
    managed_encryption_bit | kms_key_bit | key_reuse_bit | late_deletes_bit | min_partitions_bit;
constexpr uint32_t policies_mask = dead_letter_queue_bit | sources_bit | policy_bit | throughput_bit | lossless_mask;
// Returns the bit of an attribute of the table.
uint32_t attribute_bit(std::string_view name);
// Returns the bits that a cluster knows from ordered_level on.
uint32_t ordered_mask();
QueuePolicies merge_policies(QueuePolicies base, const QueuePolicies& changes, uint32_t mask);
// Checks names and sizes.
Result<void> validate_policies(const QueuePolicies& policies);
// The refusal of SqsManagedSseEnabled=true. It names the setting that would allow it.
Error disks_not_encrypted();
// Longer than any key ARN or alias of AWS KMS.
constexpr size_t kms_key_bytes_max = 2048;
// Checks that a queue's name, attributes and policies fit together.
Result<void> validate_kind(std::string_view name, const QueueAttributes& attributes, const QueuePolicies& policies);

// A request names a queue of another account as "ACCOUNT:NAME", and one of another region as "REGION:ACCOUNT:NAME".
// Returns the parts of such a name, or else the name within the asker's account.
QueueName resolve_queue_name(std::string_view name, std::string_view own_account);

// Returns the attributes of a topic for which none are given. Of a topic's attributes only these count: message_bytes_max,
// queue_messages_max and queue_bytes_max (its backlog), the two of deduplication, and paused (receives: its deliveries).
constexpr QueueAttributes default_topic_attributes() {
    return {.message_bytes_max = limits::published_bytes_default_max,
            .queue_messages_max = limits::topic_messages_default_max,
            .queue_bytes_max = limits::topic_bytes_default_max};
}

// Checks all that can be said of a new queue without the catalogue.
Result<void> validate_creation(const CreateQueue& command);

}  // namespace quern::metadata
