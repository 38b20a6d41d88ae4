// Where the values of a configuration come from: the command line, the environment, the file, or the defaults, in this
// order. Pure.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "system/base/result.h"

namespace quern::daemon {

// A value that counts instead of the file's.
struct Override {
    std::string value;
    std::string source;  // for people: "--set" or the variable's name
};
using Overrides = std::map<std::string, Override, std::less<>>;  // by field: "log_level", "tls.key"

// Returns "tls" for "tls.key", where `separator` is the dot. Returns nothing for a field that is not in a table.
std::string_view table_of_field(std::string_view field, char separator = '.');

// Collects "FIELD=VALUE" from the command line, and "QUERND_FIELD=VALUE" from the environment. Fails with
// invalid_argument if an option has another form, or sets the list of nodes.
Result<Overrides> find_overrides(const std::vector<std::string>& options, const std::vector<std::string>& environment);

// A value that counts. None is a secret, since secrets are in files of their own.
struct Setting {
    std::string field;
    std::string value;  // as in TOML
    std::string source;
    std::string warning{};  // a sentence for the operator; empty: none
};
using Settings = std::vector<Setting>;

// Returns one line for each setting, with its source.
std::string settings_text(const Settings& settings);
// Returns the fields whose values differ.
std::set<std::string> changed_fields(const Settings& before, const Settings& after);

}  // namespace quern::daemon
