#include "system/sqs/queue_attributes.h"

#include <fmt/format.h>

#include "system/base/log.h"
#include "system/metadata/validate.h"

namespace quern::sqs {

namespace {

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

// Attributes of features that Quern has not, each with the value that turns its feature off.
struct Lacking {
    std::string_view name;
    std::string_view off;
    std::string_view feature;
};
constexpr Lacking lacking[] = {
    {"KmsDataKeyReusePeriodSeconds", "300", "encryption of stored messages; encrypt the disks instead"},
    {"KmsMasterKeyId", "", "encryption of stored messages; encrypt the disks instead"},
    {"SqsManagedSseEnabled", "false", "encryption of stored messages; encrypt the disks instead"},
    {"Policy", "", "policies; use `quern user grant` instead"},
    {"RedriveAllowPolicy", "", "dead-letter queues"},
    {"RedrivePolicy", "", "dead-letter queues"},
};

using Values = std::map<std::string_view, std::string>;
Values values_of(const wire::QueueStatusResponse& status, std::string arn) {
    Values values{
        {"ApproximateNumberOfMessages", std::to_string(status.counters.ready)},
        {"ApproximateNumberOfMessagesDelayed", std::to_string(status.counters.delayed)},
        {"ApproximateNumberOfMessagesNotVisible", std::to_string(status.counters.leased)},
        {"CreatedTimestamp", std::to_string(status.record.created.ms / 1000)},
        {"LastModifiedTimestamp", std::to_string(status.record.modified.ms / 1000)},
        {"QueueArn", std::move(arn)},
        {"SqsManagedSseEnabled", "false"},
    };
    for (const Setting& one : settings) values[one.name] = std::to_string(one.of(status.record.attributes) / one.unit);
    return values;
}

Fault unknown_attribute(std::string_view name) {
    return {FaultKind::invalid_attribute_name, fmt::format("Unknown Attribute {}.", printable(name))};
}

// Judges an attribute that is no setting.
std::optional<Fault> check_other(std::string_view name, std::string_view value) {
    if (const Lacking* found = std::ranges::find(lacking, name, &Lacking::name); found != std::end(lacking)) {
        return value == found->off ? std::nullopt : std::optional(unsupported(found->feature));
    }
    if (name == "DeduplicationScope" || name == "FifoThroughputLimit") {
        return Fault{FaultKind::invalid_attribute_name,
                     fmt::format("You can specify the {} only when FifoQueue is set to true.", name)};
    }
    return unknown_attribute(name);
}

}  // namespace

bool asks_for_fifo(const Input& input) {
    const std::map<std::string_view, Input> pairs = input.map(attribute_map);
    const auto fifo = pairs.find("FifoQueue");
    const std::string_view value = fifo == pairs.end() ? "" : fifo->second.own_text(fifo->first);
    return value == "true" || value == "True";
}

GivenAttributes read_queue_attributes(const Input& input) {
    const std::map<std::string_view, Input> pairs = input.map(attribute_map);
    GivenAttributes given{.any = !pairs.empty()};
    for (const auto& [name, parameter] : pairs) {
        const std::string_view text = parameter.own_text(name);
        const Setting* setting = std::ranges::find(settings, name, &Setting::name);
        if (setting == std::end(settings)) {
            if (std::optional<Fault> fault = check_other(name, text)) input.complain(std::move(*fault));
            continue;
        }
        const std::optional<int64_t> value = parse_integer(text);
        if (!value || *value < setting->least || *value > setting->most) {
            input.complain(
                {FaultKind::invalid_attribute_value, fmt::format("Invalid value for the parameter {}.", name)});
            continue;
        }
        metadata::set_attribute_value(given.values, setting->info(), *value * setting->unit);
        given.mask |= setting->info().bit;
    }
    return given;
}

std::string_view first_difference(const GivenAttributes& given, const QueueAttributes& existing) {
    for (const Setting& one : settings) {
        if ((given.mask & one.info().bit) != 0 && one.of(given.values) != one.of(existing)) return one.name;
    }
    return {};
}

std::vector<std::string> read_attribute_names(const Input& input) {
    const Values known = values_of({}, {});
    std::vector<std::string> names;
    for (const std::string_view name : input.texts({"AttributeNames", "AttributeName"})) {
        if (name != "All" && !known.contains(name) && std::ranges::count(lacking, name, &Lacking::name) == 0) {
            input.complain(unknown_attribute(name));
        } else if (std::ranges::count(names, name) == 0) {
            names.emplace_back(name);
        }
    }
    return names;
}

void write_queue_attributes(const std::vector<std::string>& names, const wire::QueueStatusResponse& status,
                            const Caller& caller, Output& output) {
    Values values = values_of(status, caller.arn_of(status.record.name.name));
    if (std::ranges::count(names, "All") == 0) {
        std::erase_if(values, [&](const auto& pair) { return std::ranges::count(names, pair.first) == 0; });
    }
    if (values.empty()) return;
    output.begin(attribute_map);
    for (const auto& [name, value] : values) output.item(value, name);
    output.end();
}

}  // namespace quern::sqs
