// Evaluates the conditions of a queue's policy by the rules of IAM (docs/clients/policies.md). The catalogue uses this
// while it applies log entries, so a change to a result needs a new feature level.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "system/base/result.h"
#include "system/metadata/types.h"

namespace quern::metadata {

constexpr size_t conditions_max = 32;               // of one statement
constexpr size_t condition_values_max = 1024;       // of one condition
constexpr size_t conditions_bytes_max = 16 * 1024;  // of all statements together, by condition_bytes()

size_t condition_bytes(const std::vector<Condition>& conditions);
// Checks only the bounds, since a condition that cannot be evaluated never widens access. Error: invalid_attribute.
Result<void> validate_conditions(const std::vector<Condition>& conditions);

// What a balancer knows about a request, besides its user and its queue.
struct RequestFacts {
    bool secure = false;       // the client used TLS, to this node or to a trusted proxy
    std::string_view address;  // the client's
    std::string_view region;   // the cluster's own; empty: it has no regions
    ClusterTime time;          // 0: not known
};

// Why a condition cannot be evaluated.
struct ConditionFlaw {
    enum class Kind : uint8_t {
        unknown_operator,
        bad_value,    // IAM rejects it, too
        unsupported,  // IAM accepts it
    };
    Kind kind;
    std::string text;  // such as "the condition key aws:SourceVpce"
};
std::optional<ConditionFlaw> find_flaw(const Condition& condition);

// Returns nothing if the condition has a flaw, or needs a fact that is not known.
std::optional<bool> evaluate(const Condition& condition, const UserRecord& user, const QueueRecord& queue,
                             const RequestFacts& request);

// What is known about a topic's delivery to a queue.
struct DeliveryFacts {
    std::string_view topic_arn;
    std::string_view topic_account;
    std::string_view queue_account;
    std::string_view region;
    ClusterTime time_of_day;  // 0: not known
};
// The same for a delivery, which the SNS service makes over a secure transport. It has no user or address.
std::optional<bool> evaluate(const Condition& condition, const DeliveryFacts& delivery);

// What the value of a condition's key depends on.
enum class KeySource : uint8_t {
    unknown,
    records,     // the user or the queue
    connection,  // it stays the same as long as that lasts
    region,
    clock,
    service,  // only requests of AWS services have the key, so it is absent from those of users
};
KeySource source_of(const Condition& condition);
// True if only the request of an AWS service can meet the condition.
bool needs_service(const Condition& condition);

}  // namespace quern::metadata
