#include "harness/plan/plan_lines.h"

#include <algorithm>
#include <set>

#include <fmt/format.h>

#include "harness/plan/roles.h"
#include "system/base/telemetry/log.h"

namespace quern::harness {

namespace {

constexpr ValueRange time_in_run = {Unit::seconds, 0, 7 * (24 * hour_ms) * 1'000'000};
constexpr ValueRange positive_count = {Unit::count, 1, 10'000};
constexpr ValueRange positive_factor = {Unit::count, 1, 1'000'000};
constexpr ValueRange sector_count = {Unit::count, 0, 10'000};
constexpr ValueRange byte_count = {Unit::bytes, 0, 1 << 30};

Failure bad_line(std::string why) { return fail(ErrorCode::invalid_argument, std::move(why)); }

std::vector<LineParameter> numbers_of_fault(sim::FaultKind kind) {
    using enum sim::FaultKind;
    switch (kind) {
        case partition:
        case partition_one_way: return {{"reset_percent", any_percentage}};
        case slow_link:  // quern-chaos writes the last three, for real networks
            return {{"factor", positive_factor},
                    {"loss_percent", any_percentage},
                    {"rate_kbit", {Unit::count, 1, 1'000'000'000}},
                    {"delay_ms", up_to_a_day}};
        case corrupt_bytes: return {{"per_million", {Unit::per_million, 0, 1'000'000}}};
        case reset:
        case half_open: return {{"percent", any_percentage}};
        case short_reads:
        case back_pressure: return {{"bytes", {Unit::bytes, 1, 1 << 30}}};
        case short_writes: return {{"pieces", positive_count}};
        case bit_rot: return {{"count", positive_count}, {"newest_bytes", byte_count}};
        case latent_error:
            return {{"count", positive_count}, {"newest_bytes", byte_count}, {"lost_sectors", positive_count}};
        case write_error:
        case sync_error:
        case lost_write: return {{"count", positive_count}};
        case disk_slow: return {{"factor", positive_factor}};
        case clock_jump: return {{"ms", {Unit::ms, -3'650 * (24 * hour_ms), 3'650 * (24 * hour_ms)}}};
        case clock_drift: return {{"ppb", {Unit::count, -drift_ppb_sum_max, drift_ppb_sum_max}}};
        case kill:
        case power_loss:
            return {{"write_pending_ms", up_to_a_day},
                    {"again_ms", up_to_a_day},
                    {"rot_newest_bytes", byte_count},
                    {"lost_sectors", sector_count}};
        default: return {};
    }
}

// Returns the value as the parsers of sim/faults and harness/hostile read it.
Result<std::string> plain_value(const LineParameter& parameter, const std::string& text) {
    if (!parameter.choices.empty()) {
        if (std::ranges::count(parameter.choices, text) > 0) return text;
        return bad_line(unknown_word("value", text, parameter.choices));
    }
    if (parameter.range.most == 0) return text;  // a list of machines
    const Result<int64_t> value = parse_value(text, parameter.range);
    if (!value) return fail(value.error());
    if (parameter.range.unit != Unit::seconds) return std::to_string(*value);
    return fmt::format("{}.{:09}", *value / 1'000'000'000, *value % 1'000'000'000);
}

Result<std::string> plain_line(const PlanWords& words, const std::vector<LineParameter>& parameters) {
    std::string line = words[0] + " " + words[1];
    std::set<std::string> seen;
    for (size_t i = 2; i < words.size(); ++i) {
        const size_t equals = words[i].find('=');
        const std::string name = words[i].substr(0, equals);
        if (equals == std::string::npos) {
            return bad_line(
                fmt::format("'{}' is not NAME=VALUE; a parameter has no spaces in it", printable(name, 60)));
        }
        const auto found = std::ranges::find(parameters, name, &LineParameter::name);
        if (found == parameters.end()) {
            std::vector<std::string> valid;
            valid.reserve(parameters.size());
            for (const LineParameter& parameter : parameters) valid.emplace_back(parameter.name);
            return bad_line(words[1] + ": " + unknown_word("parameter", name, valid));
        }
        if (!seen.insert(name).second) return bad_line(name + "= is given twice");
        const Result<std::string> value = plain_value(*found, words[i].substr(equals + 1));
        if (!value) return bad_line(name + ": " + value.error().detail);
        line += fmt::format(" {}={}", name, *value);
    }
    return line;
}

Result<std::string> plain_fault_line(const PlanWords& words, std::vector<LineParameter> parameters) {
    const std::optional<sim::FaultKind> kind = sim::fault_kind_from(words[1]);
    if (!kind) {
        const auto kinds = enum_names<sim::FaultKind>(sim::fault_kind_count, sim::fault_kind_name);
        return bad_line(unknown_word("fault kind", words[1], kinds));
    }
    parameters.push_back({"for", time_in_run});
    parameters.push_back({"group", {Unit::count, 0, 16'383}});
    for (LineParameter& own : parameters_of(*kind)) parameters.push_back(std::move(own));
    return plain_line(words, parameters);
}

// Converts an argument of an operation, or an option within one, if its value has a unit.
Result<std::string> plain_argument(const std::string& argument) {
    const size_t equals = argument.find('=');
    if (equals == std::string::npos) return argument;
    const std::string name = argument.substr(0, equals);
    const std::string value = argument.substr(equals + 1);
    const bool has_unit = value != "none" && value.find_first_not_of("-0123456789") != std::string::npos;
    const bool is_time = name == "wait" || name == "visibility" || name == "delay" || name.ends_with("_ms");
    const bool is_size = name == "body" || name.ends_with("_bytes_max");
    LineParameter parameter{name};
    if (name == "at") parameter.range = time_in_run;
    if (has_unit && is_time) parameter.range = {Unit::ms, 0, 365 * (24 * hour_ms)};
    if (has_unit && is_size) parameter.range = {Unit::bytes, 0, int64_t{1} << 40};
    if (name == "protocol") parameter.choices = enum_names<Protocol>(protocol_count, protocol_name);
    const Result<std::string> plain = plain_value(parameter, value);
    if (!plain) return bad_line(printable(name, 60) + ": " + plain.error().detail);
    return name + "=" + *plain;
}

}  // namespace

std::vector<LineParameter> parameters_of(sim::FaultKind kind) {
    std::vector<LineParameter> parameters = numbers_of_fault(kind);
    if (kind == sim::FaultKind::power_loss) parameters.push_back({"loss", {Unit::count, 0, 4}});
    if (kind >= sim::FaultKind::bit_rot && kind <= sim::FaultKind::disks_swapped) {
        parameters.push_back({"file", {}, {"superblock", "wal", "snapshots", "bodies"}});
    }
    return parameters;
}

Result<sim::Fault> parse_fault_line(const PlanWords& words) {
    Result<sim::Fault> fault = plain_fault_line(words, {{"at", time_in_run}, {"a"}, {"b"}}).and_then(sim::Fault::parse);
    if (!fault) return fault;
    using enum sim::FaultKind;
    const bool crashes = fault->kind == kill || fault->kind == power_loss;
    const auto is_client = [](const std::string& name) { return name.starts_with('c') || name == "@clients"; };
    if (crashes && std::ranges::any_of(fault->a, is_client))
        return bad_line("clients cannot crash; use pause or partition");
    for (const auto* side : {&fault->a, &fault->b}) {
        for (const std::string& name : *side) {
            if (!is_role(name) || std::ranges::count(fault_roles, name) > 0) continue;
            return bad_line(unknown_word("role", name, {fault_roles.begin(), fault_roles.end()}));
        }
    }
    return fault;
}

Result<Aim> parse_aim_line(const PlanWords& words) {
    const auto states = enum_names<ProtocolState>(protocol_state_count, protocol_state_name);
    return plain_fault_line(words, {{"state", {}, states},
                                    {"during", {}, states},
                                    {"nth", positive_factor},
                                    {"delay_us", {Unit::us, 0, 60'000'000}}})
        .and_then(Aim::parse);
}

Result<hostile::Attack> parse_attack_line(const PlanWords& words) {
    const auto habits = enum_names<hostile::Habit>(hostile::habit_count, hostile::habit_name);
    if (std::ranges::count(habits, words[1]) == 0) return bad_line(unknown_word("attack", words[1], habits));
    return plain_line(words, {{"as", {}, enum_names<hostile::Role>(hostile::role_count, hostile::role_name)},
                              {"at", time_in_run},
                              {"for", time_in_run},
                              {"acts", positive_factor}})
        .and_then(hostile::Attack::parse);
}

Result<PlannedOperation> parse_operation_line(const PlanWords& words) {
    const auto kinds = enum_names<OpKind>(op_kind_count, op_kind_name);
    if (words.size() < 3 || !words[1].starts_with("at=")) {
        return bad_line("write an operation as: op CLIENT#NUMBER at=TIME KIND ARGUMENTS");
    }
    if (std::ranges::count(kinds, words[2]) == 0) return bad_line(unknown_word("operation", words[2], kinds));
    std::string line;
    for (const std::string& word : words) {
        for (size_t begin = 0; begin <= word.size();) {
            const size_t end = std::min(word.find(',', begin), word.size());
            const Result<std::string> plain = plain_argument(word.substr(begin, end - begin));
            if (!plain) return fail(plain.error());
            line += *plain + (end < word.size() ? "," : " ");
            begin = end + 1;
        }
    }
    Result<PlannedOperation> op = PlannedOperation::parse(line);
    if (!op) return bad_line(printable(op.error().detail) + ". See docs/formats/plan.md.");
    // An argument that the kind ignores is not printed either.
    const Result<PlannedOperation> printed = PlannedOperation::parse(op->to_string());
    if (!printed || *printed != *op) {
        return bad_line(fmt::format("an argument does not apply to {}. See docs/formats/plan.md.", words[2]));
    }
    return op;
}

}  // namespace quern::harness
