#include "system/cli/job/cluster_level.h"

#include <algorithm>

#include "system/base/feature_level.h"

namespace quern::cli {

std::optional<uint32_t> feature_level_of(const wire::ClusterStatusResponse& status) {
    if (status.settings) return status.settings->level;
    const auto catalogue = std::ranges::find(status.groups, metadata_group, &wire::ClusterStatusResponse::Group::id);
    if (catalogue == status.groups.end() || !catalogue->leader) return std::nullopt;
    // A later release that has only just been elected has no settings to report either.
    const auto is_later_leader = [&catalogue](const metadata::HealthReport& report) {
        return report.node == catalogue->leader && !report.version.empty();
    };
    if (status.observation != nullptr && std::ranges::any_of(status.observation->nodes, is_later_leader))
        return std::nullopt;
    return fixed_level;
}

std::string why_no_settings(const wire::ClusterStatusResponse& status) {
    return feature_level_of(status) ? "a node still runs the first release, which reports no settings"
                                    : "the catalogue has no leader";
}

}  // namespace quern::cli
