#include "system/backup/differences.h"

#include <fmt/format.h>

#include "system/base/telemetry/log.h"
#include "system/base/typed_words.h"
#include "system/metadata/conditions.h"

namespace quern::backup {

namespace {

std::vector<const metadata::QueueRecord*> restored_queues(const metadata::Catalogue& old) {
    std::vector<const metadata::QueueRecord*> queues = old.queues_after({}, SIZE_MAX);
    std::erase_if(queues, [](const metadata::QueueRecord* queue) {
        return queue->state != metadata::QueueStateKind::active || queue->is_further_part();
    });
    return queues;
}

std::vector<metadata::Condition> conditions_on(std::string_view key, const metadata::QueueRecord& queue) {
    std::vector<metadata::Condition> found;
    for (const metadata::Statement& statement : queue.policies->statements) {
        for (const metadata::Condition& condition : statement.conditions) {
            if (to_lower_ascii(condition.key) == key) found.push_back(condition);
        }
    }
    return found;
}

std::string region_setting(const std::string& region) {
    return region.empty() ? "no sqs_region" : "sqs_region " + printable(region);
}

// A salvage, or a backup by a release up to 0.2.0, does not name its region. Its queues still rule some settings out.
std::optional<std::string> region_difference(const Contents& contents, const std::string& region) {
    const auto differs = [&region](const std::string& old) {
        return fmt::format("the old cluster had {}, and this one reports {}", old, region_setting(region));
    };
    if (const std::optional<std::string>& old = contents.manifest().settings.region)
        return *old == region ? std::nullopt : std::optional(differs(region_setting(*old)));
    for (const metadata::QueueRecord* queue : restored_queues(contents.catalogue())) {
        const bool needs_one = queue->name.has_region() || !conditions_on("aws:requestedregion", *queue).empty();
        if (region.empty() ? needs_one : queue->name.account.starts_with(region + ':'))
            return differs(fmt::format("another region, as {} {}:{} shows", queue->is_topic() ? "topic" : "queue",
                                       queue->name.account, metadata::without_topic_mark(queue->name.name)));
    }
    return std::nullopt;
}

// How clients reach the nodes matters only to policies that ask about it.
bool changes_responses(const std::string& setting, const metadata::Catalogue& old) {
    const auto is_asked = [&old](std::string_view key) {
        return std::ranges::any_of(restored_queues(old),
                                   [key](const auto* queue) { return !conditions_on(key, *queue).empty(); });
    };
    if (setting == "trusted_proxies") return is_asked("aws:sourceip") || is_asked("aws:securetransport");
    return (setting != "tls" && setting != "proxy_terminates_tls") || is_asked("aws:securetransport");
}

}  // namespace

Result<NodeSettings> ask_settings(Calls& calls) {
    const auto status = body_of<wire::ClusterStatusResponse>(calls.ask(wire::ClusterStatusRequest{}));
    if (!status) return fail(status.error());
    const auto own = body_of<wire::ListUsersResponse>(calls.ask(wire::ListUsersRequest{.after = "", .own = true}));
    if (!own) return fail(own.error());
    const bool is_known = !own->region.empty() || !own->settings.empty() ||
                          (status->settings && status->settings->level >= lossless_level);
    return NodeSettings{is_known ? std::optional(own->region) : std::nullopt, own->settings};
}

void compare_node_settings(const Contents& contents, const NodeSettings& now, Comparison& found) {
    const NodeSettings& old = contents.manifest().settings;
    const std::string region = now.region.value_or("");
    if (const std::optional<std::string> differs = region_difference(contents, region)) {
        found.differences.push_back(*differs);
    } else if (!old.region) {
        found.warnings.push_back(fmt::format(
            "the backup does not record sqs_region; check that the old cluster had {} too", region_setting(region)));
    }
    if (old.others.empty()) {
        found.warnings.emplace_back(
            "the backup does not record sqs_region_in_urls, sqs_retry_recognition, TLS or proxies; check that they are "
            "set as in the old cluster");
    }
    for (const auto& [key, value] : old.others) {
        const auto own = now.others.find(key);
        if ((own != now.others.end() && own->second == value) || !changes_responses(key, contents.catalogue()))
            continue;
        const std::string was = fmt::format("{} was {} in the old cluster", printable(key), printable(value));
        if (own == now.others.end()) {
            found.warnings.push_back(was + "; check it here, since this cluster's nodes do not report it");
        } else {
            found.differences.push_back(fmt::format("{}, and is {} in this one", was, printable(own->second)));
        }
    }
}

// Scripts for releases up to 0.2.0 declare encrypted disks after the restore, so their backups only get a warning.
void compare_cluster_settings(const metadata::ClusterRecord& old, const metadata::ClusterRecord& now,
                              Comparison& found) {
    if (old.encrypted_disks != now.encrypted_disks) {
        (old.level >= evidence_level ? found.differences : found.warnings)
            .emplace_back(old.encrypted_disks ? "the old cluster declared encrypted disks (if this one has them too, "
                                                "run `quern cluster set encrypted_disks=on`)"
                                              : "this cluster declares encrypted disks, and the old one did not");
    }
    if (now.accepts_late_deletes && !old.accepts_late_deletes)
        found.differences.emplace_back("this cluster accepts late deletes, and the old one ignored them");
    if (old.accepts_late_deletes && now.level < lossless_level) {
        found.differences.push_back(
            fmt::format("the old cluster accepted late deletes, which needs feature level {}", lossless_level));
    }
}

std::vector<std::string> queues_with_old_user_ids(const metadata::Catalogue& old, UserIds users) {
    // A user whom one of the clusters lacks has the ID 0 there.
    for (const metadata::UserRecord* user : old.list_users("", SIZE_MAX)) users.try_emplace(user->name);
    std::vector<std::array<metadata::UserRecord, 2>> changes;
    for (const auto& [name, id] : users) {
        const metadata::UserRecord* found = old.find_user(name);
        const metadata::UserRecord was = found != nullptr ? *found : metadata::UserRecord{};
        if (was.id != id) changes.emplace_back(std::array{was, was})[1].id = id;
    }
    std::vector<std::string> names;
    for (const metadata::QueueRecord* queue : restored_queues(old)) {
        const auto decides_otherwise = [&](const metadata::Condition& condition) {
            return std::ranges::any_of(changes, [&](const auto& user) {
                return metadata::evaluate(condition, user[0], *queue, {}) !=
                       metadata::evaluate(condition, user[1], *queue, {});
            });
        };
        if (std::ranges::any_of(conditions_on("aws:userid", *queue), decides_otherwise))
            names.push_back(queue->is_topic() ? kind_and_name(queue->name) : queue->name.name);
    }
    return names;
}

}  // namespace quern::backup
