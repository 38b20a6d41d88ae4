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

}  // namespace

Result<std::optional<std::string>> ask_region(Calls& calls) {
    const auto status = body_of<wire::ClusterStatusResponse>(calls.ask(wire::ClusterStatusRequest{}));
    if (!status) return fail(status.error());
    const auto own = body_of<wire::ListUsersResponse>(calls.ask(wire::ListUsersRequest{.after = "", .own = true}));
    if (!own) return fail(own.error());
    const std::optional<metadata::ClusterRecord>& settings = status->settings;
    const bool is_known = !own->region.empty() || (settings && settings->level >= lossless_level);
    return is_known ? std::optional(own->region) : std::nullopt;
}

// A salvage, or a backup by a release up to 0.2.0, does not name its region. Its queues still rule some settings out.
std::optional<std::string> region_difference(const Contents& contents, const std::string& region) {
    const auto differs = [&region](const std::string& old) {
        return fmt::format("the old cluster had {}, and this one reports {}", old, region_setting(region));
    };
    if (const std::optional<std::string>& old = contents.manifest().region)
        return *old == region ? std::nullopt : std::optional(differs(region_setting(*old)));
    for (const metadata::QueueRecord* queue : restored_queues(contents.catalogue())) {
        const bool needs_one = queue->name.has_region() || !conditions_on("aws:requestedregion", *queue).empty();
        if (region.empty() ? needs_one : queue->name.account.starts_with(region + ':'))
            return differs("another region, as queue " + queue->name.in_full() + " shows");
    }
    return std::nullopt;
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
            names.push_back(queue->name.name);
    }
    return names;
}

}  // namespace quern::backup
