#include "system/daemon/settings.h"

#include <fmt/format.h>

#include "system/base/telemetry/log.h"
#include "system/base/typed_words.h"

namespace quern::daemon {

namespace {

std::map<std::string, std::string> values_of(const Settings& settings) {
    std::map<std::string, std::string> values;
    for (const Setting& setting : settings) values[setting.field] += setting.value + "\n";  // [[nodes]] repeats fields
    return values;
}

}  // namespace

std::string_view table_of_field(std::string_view field, char separator) {
    for (const std::string_view table : {"tls", "public_tls"}) {
        if (field.starts_with(table) && field.substr(table.size()).starts_with(separator)) return table;
    }
    return {};
}

Result<Overrides> find_overrides(const std::vector<std::string>& options, const std::vector<std::string>& environment) {
    constexpr std::string_view prefix = "QUERND_";
    Overrides overrides;
    for (const std::string& variable : environment) {
        const size_t equals = variable.find('=');
        if (!variable.starts_with(prefix) || equals == std::string::npos) continue;
        // Kubernetes sets these for a service that is called quernd.
        if (variable.starts_with("QUERND_SERVICE_") || variable.starts_with("QUERND_PORT")) continue;
        std::string field = to_lower_ascii(variable.substr(prefix.size(), equals - prefix.size()));
        if (const std::string_view table = table_of_field(field, '_'); !table.empty()) field[table.size()] = '.';
        overrides[field] = {without_line_end(variable.substr(equals + 1)), printable(variable.substr(0, equals))};
    }
    for (const std::string& option : options) {
        const size_t equals = option.find('=');
        if (equals == std::string::npos)
            return fail(ErrorCode::invalid_argument, "--set needs FIELD=VALUE, but got " + printable(option));
        const std::string field(trim_blanks(std::string_view(option).substr(0, equals)));
        // In `field = value` the spaces belong to neither.
        const std::string value = option.substr(equals + 1);
        overrides[field] = {field.size() == equals ? without_line_end(value) : std::string(trim_blanks(value)),
                            "--set"};
    }
    for (const auto& [field, given] : overrides) {
        if (field != "tls" && field != "public_tls" && field != "nodes" && !field.starts_with("nodes.")) continue;
        return fail(ErrorCode::invalid_argument,
                    fmt::format("{}: {} is not a simple field; set it in the file", given.source, printable(field)));
    }
    return overrides;
}

std::string settings_text(const Settings& settings) {
    std::string text;
    for (const Setting& setting : settings) {
        text += fmt::format("{:<56} # {}\n", setting.field + " = " + setting.value, setting.source);
    }
    return text;
}

std::set<std::string> changed_fields(const Settings& before, const Settings& after) {
    std::map<std::string, std::string> old = values_of(before);
    std::map<std::string, std::string> fresh = values_of(after);
    std::set<std::string> changed;
    for (const Settings* settings : {&before, &after}) {
        for (const Setting& setting : *settings) {
            if (old[setting.field] != fresh[setting.field]) changed.insert(setting.field);
        }
    }
    return changed;
}

}  // namespace quern::daemon
