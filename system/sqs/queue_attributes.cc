#include "system/sqs/queue_attributes.h"

#include <fmt/format.h>

#include "system/base/telemetry/log.h"
#include "system/metadata/condition_values.h"
#include "system/metadata/late_deletes.h"
#include "system/metadata/validate.h"
#include "system/sqs/encryption_attributes.h"
#include "system/sqs/policy.h"
#include "system/sqs/redrive_policies.h"

namespace quern::sqs {

namespace {

using metadata::equals_ignoring_case;  // programs in Python often write "True"

constexpr Collection attribute_map{"Attributes", "Attribute", "Name"};

struct Setting {
    std::string_view name;
    std::string_view native;
    int64_t unit;  // native units in one of SQS
    int64_t least;
    int64_t most;

    const metadata::AttributeInfo& info() const {
        return *std::ranges::find(metadata::attribute_table(), native, &metadata::AttributeInfo::name);
    }
    int64_t of(const QueueAttributes& attributes) const { return metadata::attribute_value(attributes, info()); }
};
constexpr Setting settings[] = {
    {"DelaySeconds", "delay_ms", 1000, 0, 900},
    {"MaximumMessageSize", "message_bytes_max", 1, 1024, 1'048'576},
    {"MessageRetentionPeriod", "retention_ms", 1000, 60, 1'209'600},
    {"ReceiveMessageWaitTimeSeconds", "receive_wait_ms", 1000, 0, 20},
    {"VisibilityTimeout", "visibility_ms", 1000, 0, 43'200},
};

// Attributes of standard queues that SQS does not have.
constexpr std::string_view allowed_partitions = "QuernPartitions";
constexpr std::string_view ready_partitions = "QuernMinPartitions";
constexpr std::string_view late_deletes = "QuernLateDeletes";
using metadata::late_deletes_words;

// The attributes of FIFO queues. Each has one of two values.
struct Switch {
    std::string_view name;
    std::string_view off;
    std::string_view on;
};
constexpr Switch by_content{"ContentBasedDeduplication", "false", "true"};
constexpr Switch deduplication_scope{"DeduplicationScope", "queue", "messageGroup"};
constexpr Switch throughput{"FifoThroughputLimit", "perQueue", "perMessageGroupId"};
constexpr Switch fifo{"FifoQueue", "false", "true"};

// A value is empty if the queue knows the attribute and has none.
using Values = std::map<std::string_view, std::string>;
Values values_of(const wire::QueueStatusResponse& status, const Caller& caller) {
    const metadata::QueueRecord& record = status.record;
    Values values{
        {"ApproximateNumberOfMessages", std::to_string(status.counters.ready)},
        {"ApproximateNumberOfMessagesDelayed", std::to_string(status.counters.delayed - status.transfers.leaving)},
        {"ApproximateNumberOfMessagesNotVisible", std::to_string(status.counters.leased + status.transfers.leaving)},
        {"CreatedTimestamp", std::to_string(caller.timestamp_ms(record.created) / 1000)},
        {"LastModifiedTimestamp", std::to_string(caller.timestamp_ms(record.modified) / 1000)},
        {"Policy", is_text(record.policies->document) ? record.policies->document : ""},
        {"QueueArn", caller.arn_of(caller.queue_in(record.name.account, record.name.name))},
        {"RedriveAllowPolicy", redrive_allow_policy_of(record, caller)},
        {"RedrivePolicy", redrive_policy_of(record, caller)},
    };
    values.merge(encryption_values(record.policies->encryption, status.settings.encrypted_disks, caller));
    for (const Setting& one : settings) values[one.name] = std::to_string(one.of(record.attributes) / one.unit);
    if (!metadata::is_fifo_name(record.name.name)) {
        values[allowed_partitions] = std::to_string(record.attributes.partitions);
        values[ready_partitions] = std::to_string(record.policies->min_partitions);
        values[late_deletes] = late_deletes_words[static_cast<size_t>(record.policies->late_deletes)];
        return values;
    }
    const auto show = [&values](const Switch& one, bool on) { values[one.name] = on ? one.on : one.off; };
    show(fifo, true);
    show(by_content, record.attributes.content_deduplication != 0);
    show(deduplication_scope, record.attributes.group_deduplication != 0);
    show(throughput, record.policies->throughput_per_group);
    return values;
}

Fault unknown_attribute(std::string_view name) {
    return {FaultKind::invalid_attribute_name, fmt::format("Unknown Attribute {}.", printable(name))};
}

std::optional<Fault> read_partitions(std::string_view name, std::string_view text, GivenAttributes& given) {
    const std::optional<int64_t> count = parse_integer(text);
    if (!count || *count < 1 || *count > int64_t{limits::parts_max})
        return invalid_attribute(name, fmt::format("Must be between 1 and {}.", limits::parts_max));
    if (name == allowed_partitions) {
        given.values.partitions = static_cast<uint64_t>(*count);
        given.mask |= metadata::partitions_mask();
    } else {
        given.policies.min_partitions = static_cast<uint8_t>(*count);
        given.mask |= metadata::min_partitions_bit;
    }
    return std::nullopt;
}

std::optional<Fault> read_late_deletes(std::string_view text, GivenAttributes& given) {
    const auto* value =
        std::ranges::find_if(late_deletes_words, [text](auto one) { return equals_ignoring_case(text, one); });
    if (value == late_deletes_words.end()) return invalid_attribute(late_deletes, "Must be accept, ignore or default.");
    given.policies.late_deletes = static_cast<metadata::LateDeletes>(value - late_deletes_words.begin());
    given.mask |= metadata::late_deletes_bit;
    return std::nullopt;
}

std::optional<Fault> read_switch(const Switch& one, std::string_view text, std::string_view queue,
                                 GivenAttributes& given) {
    if (!metadata::is_fifo_name(queue)) {
        if (&one == &fifo || &one == &by_content) return unknown_attribute(one.name);
        return Fault{FaultKind::invalid_attribute_name,
                     fmt::format("You can specify the {} only when FifoQueue is set to true.", one.name)};
    }
    const bool on = equals_ignoring_case(text, one.on);
    if (!on && !equals_ignoring_case(text, one.off)) return invalid_attribute(one.name);
    if (&one == &fifo && !on) return invalid_attribute(one.name, "Modifying queue type is not supported.");
    if (&one == &by_content) {
        given.values.content_deduplication = on ? 1 : 0;
        given.mask |= metadata::attribute_bit("content_deduplication");
    } else if (&one == &deduplication_scope) {
        given.values.group_deduplication = on ? 1 : 0;
        given.mask |= metadata::attribute_bit("group_deduplication");
    } else if (&one == &throughput) {
        given.policies.throughput_per_group = on;
        given.mask |= metadata::throughput_bit;
    }
    return std::nullopt;
}

std::optional<Fault> read_attribute(std::string_view name, std::string_view text, const Caller& caller,
                                    std::string_view queue, GivenAttributes& given) {
    if (const Setting* setting = std::ranges::find(settings, name, &Setting::name); setting != std::end(settings)) {
        const std::optional<int64_t> value = parse_integer(text);
        if (!value || *value < setting->least || *value > setting->most) return invalid_attribute(name);
        metadata::set_attribute_value(given.values, setting->info(), *value * setting->unit);
        given.mask |= setting->info().bit;
        return std::nullopt;
    }
    if (is_encryption_attribute(name)) return read_encryption_attribute(name, text, caller, given);
    if (name == late_deletes || name == allowed_partitions || name == ready_partitions) {
        if (metadata::is_fifo_name(queue)) {
            return Fault{FaultKind::invalid_attribute_name,
                         fmt::format("You can specify {} only for a standard queue.", name)};
        }
        return name == late_deletes ? read_late_deletes(text, given) : read_partitions(name, text, given);
    }
    for (const Switch* one : {&by_content, &deduplication_scope, &throughput, &fifo}) {
        if (one->name == name) return read_switch(*one, text, queue, given);
    }
    if (name == "RedrivePolicy") {
        given.mask |= metadata::dead_letter_queue_bit | metadata::attribute_bit("receives_max");
        given.redrive_policy = text.substr(0, limits::policy_bytes_max);
        return read_redrive_policy(text, caller, given.values, given.policies);
    }
    if (name == "RedriveAllowPolicy") {
        given.mask |= metadata::sources_bit;
        return read_redrive_allow_policy(text, caller, given.policies);
    }
    if (name != "Policy") return unknown_attribute(name);
    given.mask |= metadata::policy_bit;
    return read_policy(text, caller, queue, given.policies);
}

}  // namespace

bool asks_for_fifo(const Input& input) {
    const std::map<std::string_view, Input> pairs = input.map(attribute_map);
    const auto found = pairs.find(fifo.name);
    return found != pairs.end() && equals_ignoring_case(found->second.own_text(fifo.name), fifo.on);
}

GivenAttributes read_queue_attributes(const Input& input, const Caller& caller, std::string_view queue) {
    const std::map<std::string_view, Input> pairs = input.map(attribute_map);
    GivenAttributes given{.any = !pairs.empty()};
    for (const auto& [name, parameter] : pairs) {
        std::optional<Fault> fault = read_attribute(name, parameter.own_text(name), caller, queue, given);
        if (fault) input.complain(std::move(*fault));
    }
    if (std::optional<Fault> fault = settle_encryption(given)) input.complain(std::move(*fault));
    return given;
}

std::string_view first_difference(const GivenAttributes& given, const metadata::QueueRecord& existing) {
    const Caller anybody{};
    wire::QueueStatusResponse status;
    status.record = existing;
    const Values before = values_of(status, anybody);
    status.record.attributes = metadata::merge_attributes(existing.attributes, given.values, given.mask);
    status.record.policies = metadata::merge_policies(*existing.policies, given.policies, given.mask);
    for (const auto& [name, value] : values_of(status, anybody)) {
        if (before.at(name) != value) return name;
    }
    const std::string_view encryption = first_difference(given, existing.policies->encryption);
    if (!encryption.empty()) return encryption;
    for (const Setting& one : settings) {
        if (one.of(status.record.attributes) != one.of(existing.attributes)) return one.name;  // by less than a unit
    }
    return {};
}

Fault fault_of(const Error& error, const GivenAttributes& given) {
    const bool of_target = error.code == ErrorCode::not_found || error.code == ErrorCode::invalid_argument;
    if (!of_target || given.redrive_policy.empty() || error.outcome != Outcome::not_applied) return fault_of(error);
    const auto says = [&error](std::string_view words) { return error.detail.find(words) != std::string::npos; };
    return invalid_value("RedrivePolicy", given.redrive_policy,
                         error.code == ErrorCode::not_found ? "Dead letter target does not exist."
                         : says("another kind")   ? "Dead-letter queue must be same type of queue as the source.."
                         : says("does not allow") ? "The value for the dead-letter queue's RedriveAllowPolicy "
                                                    "attribute prevents you from completing this request."
                                                  : printable(error.detail) + '.');
}

std::vector<std::string> read_attribute_names(const Input& input, std::string_view queue) {
    wire::QueueStatusResponse any;
    any.record.name.name = queue;
    const Values known = values_of(any, {});
    std::vector<std::string> names;
    for (const std::string_view name : input.texts({"AttributeNames", "AttributeName"})) {
        if (name != "All" && !known.contains(name)) {
            input.complain(unknown_attribute(name));
        } else if (std::ranges::count(names, name) == 0) {
            names.emplace_back(name);
        }
    }
    return names;
}

bool asks_for_counts(const std::vector<std::string>& names) {
    return std::ranges::any_of(
        names, [](const std::string& name) { return name == "All" || name.starts_with("ApproximateNumberOf"); });
}

void write_queue_attributes(const std::vector<std::string>& names, const wire::QueueStatusResponse& status,
                            const Caller& caller, Output& output) {
    Values values = values_of(status, caller);
    const bool all = std::ranges::count(names, "All") > 0;
    std::erase_if(values, [&](const auto& pair) {
        // "All" has only the attributes of SQS until Quern's own are set.
        const bool is_unset =
            pair.first == late_deletes
                ? pair.second == late_deletes_words[0]
                : (pair.first == allowed_partitions || pair.first == ready_partitions) && pair.second == "1";
        const bool in_all = all && !is_unset;
        return pair.second.empty() || (!in_all && std::ranges::count(names, pair.first) == 0);
    });
    if (values.empty()) return;
    output.begin(attribute_map);
    for (const auto& [name, value] : values) output.item(value, name);
    output.end();
}

}  // namespace quern::sqs
