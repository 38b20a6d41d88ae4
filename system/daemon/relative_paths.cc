#include "system/daemon/relative_paths.h"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <fstream>

#include "system/daemon/child_data.h"
#include "system/os/append_file.h"

namespace quern::daemon {

namespace {

namespace fs = std::filesystem;

std::string in_full(const std::string& path) {
    std::error_code error;
    const fs::path full = fs::weakly_canonical(fs::absolute(path, error), error);
    return error ? path : full.string();
}

// False also if this process may not look.
bool is_missing(const std::string& path) {
    std::error_code ignored;
    return fs::status(path, ignored).type() == fs::file_type::not_found;
}

bool is_present(const std::string& path) {
    std::error_code ignored;
    return fs::exists(path, ignored);
}

std::string beginning_of(const std::string& path) {
    constexpr size_t compared_bytes = size_t{64} * 1024;
    std::error_code ignored;
    if (!fs::is_regular_file(path, ignored)) return {};
    std::string bytes(compared_bytes, '\0');
    std::ifstream file(path, std::ios::binary);
    file.read(bytes.data(), std::ssize(bytes));
    bytes.resize(static_cast<size_t>(file.gcount()));
    return bytes;
}

PathChoice the_other(const PathPlaces& places) {
    return {places.other,
            fmt::format("is taken to be {}, relative to the {}, and not {}; write it as an absolute path",
                        in_full(places.other), places.overridden ? "configuration file" : "working directory",
                        in_full(places.usual))};
}

bool only_other_can_be_made(const PathPlaces& places, os::PathKind kind) {
    return !places.overridden && is_missing(places.usual) && !os::may_write(places.usual, kind) &&
           os::may_write(places.other, kind);
}

enum class Holds : uint8_t { nothing, own_data, foreign_data, unreadable_data };

// `of_another_file`: the directory lies beside another configuration of the same name.
Holds what_it_holds(const std::string& directory, const node::Config& config, bool of_another_file) {
    const Result<storage::Superblock> found = first_identity_below(directory);
    if (!found) return of_another_file ? Holds::foreign_data : Holds::unreadable_data;
    if (!found->node) return Holds::nothing;
    if (found->cluster != config.cluster) return Holds::foreign_data;
    if (found->node == config.self) return Holds::own_data;
    // A node that has joined has an id that no configuration names.
    const bool listed = std::ranges::count(config.nodes, found->node, &metadata::NodeRecord::id) > 0;
    return listed || of_another_file ? Holds::foreign_data : Holds::own_data;
}

}  // namespace

PathPlaces places_of(const std::string& value, const std::string& file, bool overridden) {
    if (value.empty()) return {};
    const std::string beside_file = (fs::path(file).parent_path() / value).string();
    PathPlaces places{overridden ? value : beside_file, overridden ? beside_file : value, overridden};
    if (in_full(places.usual) == in_full(places.other)) places.other.clear();
    return places;
}

PathChoice choose_file_to_read(const PathPlaces& places) {
    if (places.other.empty() || !is_present(places.other)) return {places.usual};
    if (is_missing(places.usual)) return the_other(places);
    if (places.overridden || beginning_of(places.usual) == beginning_of(places.other)) return {places.usual};
    return {places.usual, fmt::format("is taken to be {}, and not the different file {}; write it as an absolute path",
                                      in_full(places.usual), in_full(places.other))};
}

PathChoice choose_file_to_write(const PathPlaces& places) {
    if (places.other.empty() || places.overridden || !is_missing(places.usual)) return {places.usual};
    if (is_present(places.other) || only_other_can_be_made(places, os::PathKind::file)) return the_other(places);
    return {places.usual};
}

Result<PathChoice> choose_data_directory(const PathPlaces& places, const DaemonConfig& config) {
    if (places.other.empty()) return PathChoice{places.usual};
    // Several nodes' folders on one machine look alike, and one of them may be the working directory.
    const std::string twin = fs::path(config.file).filename().string();
    const bool has_twin = !places.overridden && is_present(twin) && in_full(twin) != in_full(config.file);
    const Holds usual = what_it_holds(places.usual, config.node, false);
    const Holds other =
        config.node.role == node::Role::balancer ? Holds::nothing : what_it_holds(places.other, config.node, has_twin);
    if (other == Holds::own_data && (usual == Holds::own_data || usual == Holds::unreadable_data)) {
        const std::string both =
            fmt::format("could mean {} or {}, and both hold data", in_full(places.usual), in_full(places.other));
        if (places.overridden) return PathChoice{places.usual, both + "; the first is used"};
        return fail(ErrorCode::invalid_argument,
                    both +
                        ". Set it to the absolute path of the one to use, and keep the other: it may hold the last "
                        "copy of messages, which `quern-disk salvage DIR --to FOLDER` can read");
    }
    if (other == Holds::own_data) return the_other(places);
    if (usual != Holds::nothing) return PathChoice{places.usual};
    if (other == Holds::unreadable_data) return the_other(places);
    if (other == Holds::foreign_data) {
        return PathChoice{places.usual, fmt::format("is taken to be {}, which is empty; {} belongs to another node",
                                                    in_full(places.usual), in_full(places.other))};
    }
    return only_other_can_be_made(places, os::PathKind::directory) ? the_other(places) : PathChoice{places.usual};
}

}  // namespace quern::daemon
