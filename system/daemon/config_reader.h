// Reads fields of a TOML table, or the values that override them, and checks their ranges. Only this room uses it.
#pragma once

#include <optional>
#include <set>
#include <string>

#include "system/base/time.h"
#include "system/daemon/relative_paths.h"
#include "system/daemon/settings.h"
#include "system/io/network.h"
#include "system/os/toml.h"

namespace quern::daemon {

// Reads fields of one table and remembers the first mistake. It notes each value in `settings`.
class ConfigReader {
public:
    // `prefix` is the name of the table and a dot; it is empty for the top of the file. All arguments outlive the reader.
    ConfigReader(const std::string& file, std::string prefix, const toml::table& table, const Overrides& overrides,
                 Settings& settings)
        : file_(file), prefix_(std::move(prefix)), table_(table), overrides_(overrides), settings_(settings) {}
    // Returns a reader for a table inside this one.
    ConfigReader within(std::string_view name, const toml::table& table) const {
        return {file_, std::string(name) + ".", table, overrides_, settings_};
    }

    // True if the field is given. For the name of a table, true if any of its fields is.
    bool has(std::string_view field);
    std::string text(std::string_view field, std::optional<std::string> fallback = std::nullopt);
    // These return the path of a file that is read, and of an optional one that is written (relative_paths.h).
    std::string path(std::string_view field) { return choose(field, choose_file_to_read(places(field))); }
    std::string output_path(std::string_view field) { return choose(field, choose_file_to_write(places(field, ""))); }
    // The two steps of those: reading what a path may mean, and noting what it does mean.
    PathPlaces places(std::string_view field, std::optional<std::string> fallback = std::nullopt);
    std::string choose(std::string_view field, const PathChoice& choice);
    // These read a TOML number, or a text as people type it (base/quantity.h).
    int64_t number(std::string_view field, int64_t low, int64_t high, std::optional<int64_t> fallback = std::nullopt);
    // A number alone is in milliseconds if the field's name ends in _ms, else in seconds.
    Duration duration(std::string_view field, Duration low, Duration high, Duration fallback);
    // Takes and returns bytes. A number alone is in MiB or KiB if the field's name has _mib or _kib, else in bytes.
    uint64_t size(std::string_view field, uint64_t low, uint64_t high, uint64_t fallback);
    bool flag(std::string_view field, bool fallback);
    // Returns one of `words`, which may be given in any case. `fallback` is the index of the default.
    std::string_view choice(std::string_view field, std::initializer_list<std::string_view> words, size_t fallback = 0);
    // Reads an array of strings, or one string with commas. Returns no items if the field is missing.
    std::vector<std::string> list(std::string_view field);
    Endpoint endpoint(std::string_view field);
    // Reads a list of addresses, which may be missing.
    std::vector<Endpoint> endpoints(std::string_view field);

    void complain(std::string_view field, std::string_view what, ErrorCode code = ErrorCode::invalid_argument);
    // Returns the first mistake. A field that nobody has asked for goes before all others, since a wrong name also
    // makes the right one missing.
    Result<void> finish();

private:
    const Override* override_of(std::string_view field);
    std::string typed_text(std::string_view field);
    std::string place_of(std::string_view field) const;
    void note(std::string_view field, std::string value);
    std::string unknown(std::string_view field, std::string_view place) const;

    const std::string& file_;
    const std::string prefix_;
    const toml::table& table_;
    const Overrides& overrides_;
    Settings& settings_;
    std::set<std::string, std::less<>> known_;
    std::optional<Error> mistake_;
};

}  // namespace quern::daemon
