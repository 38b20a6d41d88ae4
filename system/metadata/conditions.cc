#include "system/metadata/conditions.h"

#include <fmt/format.h>

#include "system/base/address_range.h"
#include "system/base/telemetry/log.h"
#include "system/metadata/condition_values.h"
#include "system/metadata/topics.h"

namespace quern::metadata {

namespace {

// --- operators

enum class Operand : uint8_t { string, arn, boolean, number, date, address, presence };
enum class Relation : uint8_t { equal, equal_in_any_case, like, less, at_most, greater, at_least };

struct BaseOperator {
    std::string_view name;
    Operand operand;
    Relation relation = Relation::equal;
    bool negated = false;  // it holds if no value matches
};
constexpr BaseOperator base_operators[] = {
    {"Bool", Operand::boolean},
    {"StringEquals", Operand::string},
    {"StringNotEquals", Operand::string, Relation::equal, true},
    {"StringEqualsIgnoreCase", Operand::string, Relation::equal_in_any_case},
    {"StringNotEqualsIgnoreCase", Operand::string, Relation::equal_in_any_case, true},
    {"StringLike", Operand::string, Relation::like},
    {"StringNotLike", Operand::string, Relation::like, true},
    {"ArnEquals", Operand::arn},
    {"ArnNotEquals", Operand::arn, Relation::equal, true},
    {"ArnLike", Operand::arn},
    {"ArnNotLike", Operand::arn, Relation::equal, true},
    {"IpAddress", Operand::address},
    {"NotIpAddress", Operand::address, Relation::equal, true},
    {"NumericEquals", Operand::number},
    {"NumericNotEquals", Operand::number, Relation::equal, true},
    {"NumericLessThan", Operand::number, Relation::less},
    {"NumericLessThanEquals", Operand::number, Relation::at_most},
    {"NumericGreaterThan", Operand::number, Relation::greater},
    {"NumericGreaterThanEquals", Operand::number, Relation::at_least},
    {"DateEquals", Operand::date},
    {"DateNotEquals", Operand::date, Relation::equal, true},
    {"DateLessThan", Operand::date, Relation::less},
    {"DateLessThanEquals", Operand::date, Relation::at_most},
    {"DateGreaterThan", Operand::date, Relation::greater},
    {"DateGreaterThanEquals", Operand::date, Relation::at_least},
    {"Null", Operand::presence},
};

// No key has several values here, so the prefixes matter only if the key is absent.
struct ConditionOperator {
    BaseOperator base;
    bool for_all = false;
    bool for_any = false;
    bool if_exists = false;
};

std::optional<ConditionOperator> operator_named(std::string_view name) {
    constexpr std::string_view suffix = "IfExists";
    const bool for_all = name.starts_with("ForAllValues:");
    const bool for_any = name.starts_with("ForAnyValue:");
    const bool if_exists = name.ends_with(suffix);
    if (for_all || for_any) name.remove_prefix(name.find(':') + 1);
    if (if_exists) name.remove_suffix(suffix.size());
    const BaseOperator* base = std::ranges::find(base_operators, name, &BaseOperator::name);
    if (base == std::end(base_operators)) return std::nullopt;
    if (base->operand == Operand::presence && (for_all || for_any || if_exists)) return std::nullopt;
    return ConditionOperator{*base, for_all, for_any, if_exists};
}

// --- keys

struct KeyContext {
    const UserRecord& user;
    const QueueRecord& queue;
    const RequestFacts& request;
};

struct ConditionKey {
    std::string_view name;
    KeySource source;
    Operand type = Operand::string;
    std::string (*value)(const KeyContext&) = nullptr;  // returns an empty text if the value is not known
};

std::string always_false(const KeyContext& /*context*/) { return "false"; }

std::string seconds_now(const KeyContext& context) {
    return context.request.time.ms <= 0 ? "" : std::to_string(context.request.time.ms / 1000);
}

std::string source_address(const KeyContext& context) {
    const std::string_view with_zone = context.request.address;
    const std::optional<IpAddress> address = IpAddress::parse(with_zone.substr(0, with_zone.find('%')));
    return address ? address->to_string() : "";
}

// A request reaches only the queues of the region for which it is made.
std::string requested_region(const KeyContext& context) {
    const QueueName& name = context.queue.name;
    return name.has_region() ? name.account.substr(0, name.account.find(':')) : std::string(context.request.region);
}

constexpr ConditionKey condition_keys[] = {
    {"aws:SecureTransport", KeySource::connection, Operand::boolean,
     [](const KeyContext& c) { return std::string(c.request.secure ? "true" : "false"); }},
    {"aws:SourceIp", KeySource::connection, Operand::address, source_address},
    {"aws:RequestedRegion", KeySource::region, Operand::string, requested_region},
    {"aws:CurrentTime", KeySource::clock, Operand::date, seconds_now},
    {"aws:EpochTime", KeySource::clock, Operand::number, seconds_now},
    {"aws:PrincipalAccount", KeySource::records, Operand::string, [](const KeyContext& c) { return c.user.account; }},
    {"aws:PrincipalArn", KeySource::records, Operand::arn,
     [](const KeyContext& c) { return fmt::format("arn:aws:iam::{}:user/{}", c.user.account, c.user.name); }},
    {"aws:PrincipalType", KeySource::records, Operand::string, [](const KeyContext&) { return std::string("User"); }},
    {"aws:username", KeySource::records, Operand::string, [](const KeyContext& c) { return c.user.name; }},
    {"aws:userid", KeySource::records, Operand::string,
     [](const KeyContext& c) { return fmt::format("AIDA{:017}", c.user.id.value); }},
    {"aws:ResourceAccount", KeySource::records, Operand::string,
     [](const KeyContext& c) { return std::string(without_region(c.queue.name.account)); }},
    {"aws:PrincipalIsAWSService", KeySource::records, Operand::boolean, always_false},
    {"aws:ViaAWSService", KeySource::records, Operand::boolean, always_false},
    {"aws:SourceArn", KeySource::service},
    {"aws:SourceAccount", KeySource::service},
    {"aws:SourceOwner", KeySource::service},
    {"aws:SourceOrgID", KeySource::service},
    {"aws:SourceOrgPaths", KeySource::service},
    {"aws:PrincipalServiceName", KeySource::service},
    {"aws:PrincipalServiceNamesList", KeySource::service},
    {"aws:CalledVia", KeySource::service},
    {"aws:CalledViaFirst", KeySource::service},
    {"aws:CalledViaLast", KeySource::service},
};

const ConditionKey* key_named(std::string_view name) {
    const ConditionKey* found = std::ranges::find_if(
        condition_keys, [name](const ConditionKey& key) { return equals_ignoring_case(key.name, name); });
    return found == std::end(condition_keys) ? nullptr : found;
}

// Returns an empty text if a delivery does not have the key.
std::string_view value_in_delivery(std::string_view key, const DeliveryFacts& delivery) {
    if (key == "aws:SourceArn") return delivery.topic_arn;
    if (key == "aws:SourceAccount" || key == "aws:SourceOwner") return delivery.topic_account;
    if (key == "aws:ResourceAccount") return delivery.queue_account;
    if (key == "aws:RequestedRegion") return delivery.region;
    if (key == "aws:PrincipalServiceName" || key == "aws:PrincipalServiceNamesList") return sns_principal;
    if (key == "aws:SecureTransport" || key == "aws:PrincipalIsAWSService") return "true";
    return key == "aws:ViaAWSService" ? "false" : "";
}

bool can_compare(Operand operand, const ConditionKey& key) {
    if (key.source == KeySource::service || operand == key.type || operand == Operand::presence) return true;
    return key.source == KeySource::clock ? operand == Operand::date : operand == Operand::string;
}

// --- values

// Replaces each variable, such as ${aws:username}. Returns nothing if one names no key of the user or the queue. Their
// values have no wildcards. Without a context, it only checks the names.
std::optional<std::string> without_variables(std::string_view value, const KeyContext* context) {
    std::string text;
    for (size_t begin = value.find("${"); begin != std::string_view::npos; begin = value.find("${")) {
        const size_t end = value.find('}', begin);
        if (end == std::string_view::npos) return std::nullopt;
        const ConditionKey* key = key_named(value.substr(begin + 2, end - begin - 2));
        if (key == nullptr || key->source != KeySource::records) return std::nullopt;
        text.append(value.substr(0, begin));
        if (context != nullptr) text.append(key->value(*context));
        value.remove_prefix(end + 1);
    }
    return text.append(value);
}

// Returns what the value should have been, or an empty text if it is good.
std::string_view expected_instead_of(std::string_view value, Operand operand) {
    switch (operand) {
        case Operand::string:
        case Operand::arn: break;
        case Operand::boolean:
        case Operand::presence: return parse_boolean(value).has_value() ? "" : "true or false";
        case Operand::number: return parse_thousandths(value) ? "" : "a decimal number";
        case Operand::date: return parse_policy_date(value) ? "" : "a date such as 2030-01-31T12:00:00Z";
        case Operand::address: return AddressRange::parse(value) ? "" : "an IP address or a CIDR range";
    }
    return {};
}

std::optional<ConditionFlaw> flaw_of_value(std::string_view value, Operand operand, const ConditionKey& key) {
    const auto flaw = [&](ConditionFlaw::Kind kind, std::string_view why) {
        return ConditionFlaw{kind, fmt::format("the value \"{}\" for {}, {}", printable(value), key.name, why)};
    };
    if (const std::string_view expected = expected_instead_of(value, operand); !expected.empty()) {
        return flaw(ConditionFlaw::Kind::bad_value, fmt::format("which is not {}", expected));
    }
    if (key.source == KeySource::service) return std::nullopt;
    if (!without_variables(value, nullptr)) return flaw(ConditionFlaw::Kind::unsupported, "whose variable is unknown");
    if (operand == Operand::arn && !is_arn_pattern(value)) {
        return flaw(ConditionFlaw::Kind::unsupported, "which does not have the six fields of an ARN");
    }
    return std::nullopt;
}

bool is_in_order(std::optional<int64_t> actual, Relation relation, std::optional<int64_t> value) {
    switch (relation) {
        case Relation::less: return actual < value;
        case Relation::at_most: return actual <= value;
        case Relation::greater: return actual > value;
        case Relation::at_least: return actual >= value;
        default: return actual == value;
    }
}

// The value has no flaw, and `actual` is of a type that the operator can compare.
bool value_matches(const BaseOperator& test, std::string_view actual, const std::string& value) {
    switch (test.operand) {
        case Operand::string: break;
        case Operand::arn: return matches_arn(value, actual);
        case Operand::boolean: return equals_ignoring_case(actual, value);
        case Operand::presence: return equals_ignoring_case(value, "false");
        case Operand::number: return is_in_order(parse_thousandths(actual), test.relation, parse_thousandths(value));
        case Operand::date: return is_in_order(parse_thousandths(actual), test.relation, parse_policy_date(value));
        case Operand::address: {
            const std::optional<AddressRange> range = AddressRange::parse(value);
            return range && is_in_ranges({&*range, 1}, actual);
        }
    }
    if (test.relation == Relation::like) return matches_pattern(value, actual);
    return test.relation == Relation::equal ? actual == value : equals_ignoring_case(actual, value);
}

std::optional<bool> holds_for_absent_key(const ConditionOperator& test, const std::vector<std::string>& values) {
    if (test.base.operand == Operand::presence) {
        return std::ranges::any_of(values, [](const std::string& one) { return equals_ignoring_case(one, "true"); });
    }
    // IAM's rules for these two contradict each other.
    if (test.for_any && test.if_exists) return std::nullopt;
    return !test.for_any && (test.for_all || test.if_exists || test.base.negated);
}

Failure conditions_exceed(const char* what, size_t limit, size_t actual) {
    return fail(Error(ErrorCode::invalid_attribute, what, static_cast<int64_t>(limit), static_cast<int64_t>(actual)));
}

}  // namespace

size_t condition_bytes(const std::vector<Condition>& conditions) {
    constexpr size_t bytes_per_value = 8;  // so that empty ones count, too
    size_t bytes = 0;
    for (const Condition& condition : conditions) {
        bytes += condition.test.size() + condition.key.size();
        for (const std::string& value : condition.values) bytes += bytes_per_value + value.size();
    }
    return bytes;
}

Result<void> validate_conditions(const std::vector<Condition>& conditions) {
    if (conditions.size() > conditions_max) {
        return conditions_exceed("a statement has too many conditions", conditions_max, conditions.size());
    }
    for (const Condition& condition : conditions) {
        if (condition.values.size() > condition_values_max) {
            return conditions_exceed("a condition has too many values", condition_values_max, condition.values.size());
        }
    }
    const size_t bytes = condition_bytes(conditions);
    if (bytes <= conditions_bytes_max) return {};
    return conditions_exceed("the conditions of a statement have too many bytes", conditions_bytes_max, bytes);
}

std::optional<ConditionFlaw> find_flaw(const Condition& condition) {
    using enum ConditionFlaw::Kind;
    const std::optional<ConditionOperator> test = operator_named(condition.test);
    if (!test) {
        const bool is_of_iam = condition.test.find("BinaryEquals") != std::string::npos;
        return ConditionFlaw{is_of_iam ? unsupported : unknown_operator,
                             "the condition operator " + printable(condition.test)};
    }
    const ConditionKey* key = key_named(condition.key);
    if (key == nullptr) return ConditionFlaw{unsupported, "the condition key " + printable(condition.key)};
    if (!can_compare(test->base.operand, *key)) {
        return ConditionFlaw{unsupported, fmt::format("the operator {} for the key {}", condition.test, key->name)};
    }
    if (condition.values.empty()) return ConditionFlaw{unsupported, fmt::format("no value for {}", key->name)};
    for (const std::string& value : condition.values) {
        if (std::optional<ConditionFlaw> flaw = flaw_of_value(value, test->base.operand, *key)) return flaw;
    }
    return std::nullopt;
}

std::optional<bool> evaluate(const Condition& condition, const UserRecord& user, const QueueRecord& queue,
                             const RequestFacts& request) {
    const std::optional<ConditionOperator> test = operator_named(condition.test);
    const ConditionKey* key = key_named(condition.key);
    if (!test || key == nullptr || find_flaw(condition)) return std::nullopt;
    if (key->source == KeySource::service) return holds_for_absent_key(*test, condition.values);
    const KeyContext context{user, queue, request};
    const std::string actual = key->value(context);
    if (actual.empty()) return std::nullopt;
    const bool matched = std::ranges::any_of(condition.values, [&](const std::string& value) {
        return value_matches(test->base, actual, without_variables(value, &context).value_or(""));
    });
    return matched != test->base.negated;
}

std::optional<bool> evaluate(const Condition& condition, const DeliveryFacts& delivery) {
    const std::optional<ConditionOperator> test = operator_named(condition.test);
    const ConditionKey* key = key_named(condition.key);
    if (!test || key == nullptr || find_flaw(condition)) return std::nullopt;
    const bool is_time = key->source == KeySource::clock;
    if (is_time && delivery.time_of_day.ms <= 0) return std::nullopt;
    const std::string actual =
        is_time ? std::to_string(delivery.time_of_day.ms / 1000) : std::string(value_in_delivery(key->name, delivery));
    if (actual.empty()) return holds_for_absent_key(*test, condition.values);
    bool matched = false;
    for (const std::string& value : condition.values) {
        const bool is_account = equals_ignoring_case(value, "${aws:ResourceAccount}");
        if (!is_account && value.find("${") != std::string::npos) return std::nullopt;
        matched |= value_matches(test->base, actual, is_account ? std::string(delivery.queue_account) : value);
    }
    return matched != test->base.negated;
}

KeySource source_of(const Condition& condition) {
    const ConditionKey* key = key_named(condition.key);
    return key == nullptr ? KeySource::unknown : key->source;
}

bool needs_service(const Condition& condition) {
    const std::optional<ConditionOperator> test = operator_named(condition.test);
    return test && source_of(condition) == KeySource::service &&
           !holds_for_absent_key(*test, condition.values).value_or(false);
}

}  // namespace quern::metadata
