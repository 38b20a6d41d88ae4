#include <algorithm>

#include "system/base/planted/planted_bug.h"
#include "system/base/telemetry/log.h"
#include "system/metadata/authorise.h"
#include "system/metadata/catalogue/catalogue_state.h"
#include "system/metadata/topics.h"
#include "system/metadata/validate.h"

namespace quern::metadata {

namespace {

Error no_such_user(const std::string& name) {
    return Error(ErrorCode::user_does_not_exist,
                 "there is no user \"" + printable(name, limits::user_name_bytes_max) + "\"");
}

Error key_taken() { return Error(ErrorCode::already_exists, "an access key with this id exists already"); }

bool administers(const UserRecord& user) { return !user.keys.empty() && allowed(user, Action::administer, ""); }

Error last_administrator(const std::string& name) {
    return Error(
        ErrorCode::invalid_argument,
        "user \"" + name +
            "\" is the last one who may administer the cluster; first grant administer to another user who has a key");
}

auto find_grant(std::vector<Grant>& grants, const Grant& like) {
    return std::find_if(grants.begin(), grants.end(), [&](const Grant& grant) {
        return grant.effect == like.effect && grant.queue_prefix == like.queue_prefix;
    });
}

}  // namespace

void CatalogueState::add_user(UserRecord record) {
    uses_topics |= needs_topics(record);
    for (const AccessKey& key : record.keys) key_owners.emplace(key.id, record.name);
    user_names.emplace(record.id, record.name);
    const std::string name = record.name;
    QUERN_ASSERT(!users.contains(name));
    users.put(name, std::move(record));
}

CatalogueState::Result CatalogueState::run(const CreateUser& command) {
    if (auto valid = validate_user_name(command.name); !valid) return valid.error();
    if (auto valid = validate_account(command.account); !valid) return valid.error();
    if (auto valid = validate_access_key(command.key); !valid) return valid.error();
    if (users.contains(command.name)) {
        return Error(ErrorCode::user_already_exists, "user \"" + command.name + "\" exists already");
    }
    if (key_owners.contains(command.key.id)) return key_taken();
    if (users.size() >= bounds.users_max) {
        return Error(ErrorCode::over_limit, "the cluster has too many users", static_cast<int64_t>(bounds.users_max),
                     static_cast<int64_t>(users.size()));
    }
    raise_version();
    UserRecord record{.id = UserId(version.value),
                      .name = command.name,
                      .account = command.account,
                      .keys = {command.key},
                      .grants = {},
                      .version = version};
    add_user(record);
    return announce(record);
}

bool CatalogueState::another_administers(const std::string& name) const {
    return std::any_of(users.begin(), users.end(),
                       [&](const auto& entry) { return entry.first != name && administers(entry.second); });
}

bool CatalogueState::ends_administration(const UserRecord& before, const UserRecord& after) const {
    return administers(before) && !administers(after) && !another_administers(before.name);
}

CatalogueState::Result CatalogueState::run(const DeleteUser& command) {
    const auto found = users.find(command.name);
    if (found == users.end()) return no_such_user(command.name);
    if ((administers(found->second) && !another_administers(command.name)) || PLANTED(every_user_is_the_last)) {
        return last_administrator(command.name);
    }
    UserRecord record = found->second;
    user_names.erase(users.find(command.name)->second.id);
    users.erase(command.name);
    record.version = raise_version();
    if (!PLANTED(deletion_is_no_revocation)) policy_version = version;
    UserRemoved removed{record.id, record.name, {}};
    for (const AccessKey& key : record.keys) {
        key_owners.erase(key.id);
        removed.key_ids.push_back(key.id);
    }
    announce(removed);
    return record;
}

CatalogueState::Result CatalogueState::run(const AddAccessKey& command) {
    const auto found = users.find(command.user);
    if (found == users.end()) return no_such_user(command.user);
    if (auto valid = validate_access_key(command.key); !valid) return valid.error();
    if (key_owners.contains(command.key.id)) return key_taken();
    if (found->second.keys.size() >= limits::access_keys_per_user_max) {
        return Error(ErrorCode::over_limit,
                     "a user has two access keys at most; remove the one that is not in use any more first",
                     limits::access_keys_per_user_max, static_cast<int64_t>(found->second.keys.size()));
    }
    UserRecord record = found->second;
    record.keys.push_back(command.key);
    key_owners.emplace(command.key.id, record.name);
    return update_user(std::move(record));
}

CatalogueState::Result CatalogueState::run(const RemoveAccessKey& command) {
    const auto found = users.find(command.user);
    if (found == users.end()) return no_such_user(command.user);
    UserRecord record = found->second;
    const auto erased = std::erase_if(record.keys, [&](const AccessKey& key) { return key.id == command.key_id; });
    if (erased == 0) return found->second;
    if (ends_administration(found->second, record)) return last_administrator(command.user);
    key_owners.erase(command.key_id);
    record = update_user(std::move(record));
    policy_version = version;
    return record;
}

CatalogueState::Result CatalogueState::run(const SetUserShare& command) {
    const auto found = users.find(command.user);
    if (found == users.end()) return no_such_user(command.user);
    if (command.share < 1 || command.share > 100) {
        return Error(ErrorCode::invalid_argument, "a user's share is 1 to 100 per cent", 100, command.share);
    }
    if (command.share == found->second.share) return found->second;
    UserRecord record = found->second;
    record.share = command.share;
    return update_user(std::move(record));
}

CatalogueState::Result CatalogueState::run(const ResealAccessKey& command) {
    const auto found = users.find(command.user);
    if (found == users.end()) return no_such_user(command.user);
    if (auto valid = validate_access_key(command.key); !valid) return valid.error();
    UserRecord record = found->second;
    const auto key = std::find_if(record.keys.begin(), record.keys.end(),
                                  [&](const AccessKey& k) { return k.id == command.key.id; });
    if (key == record.keys.end() || *key == command.key) return found->second;
    key->secret_sealed = command.key.secret_sealed;
    return update_user(std::move(record));
}

CatalogueState::Result CatalogueState::run(const AddGrant& command) {
    const auto found = users.find(command.user);
    if (found == users.end()) return no_such_user(command.user);
    if (auto valid = validate_grant(command.grant); !valid) return valid.error();
    UserRecord record = found->second;
    const auto existing = find_grant(record.grants, command.grant);
    if (existing != record.grants.end()) {
        existing->actions |= command.grant.actions;
    } else if (record.grants.size() >= limits::grants_per_user_max) {
        return Error(ErrorCode::over_limit, "the user has too many grants", limits::grants_per_user_max,
                     static_cast<int64_t>(record.grants.size()));
    } else {
        record.grants.push_back(command.grant);
    }
    if (record.grants == found->second.grants) return found->second;
    if (ends_administration(found->second, record)) return last_administrator(command.user);
    record = update_user(std::move(record));
    if (command.grant.effect == Effect::deny && !PLANTED(deny_is_no_revocation)) policy_version = version;
    return record;
}

CatalogueState::Result CatalogueState::run(const RemoveGrant& command) {
    const auto found = users.find(command.user);
    if (found == users.end()) return no_such_user(command.user);
    if (auto valid = validate_grant(command.grant); !valid) return valid.error();
    UserRecord record = found->second;
    const auto existing = find_grant(record.grants, command.grant);
    if (existing == record.grants.end()) return found->second;
    existing->actions &= ~command.grant.actions;
    if (existing->actions == 0) record.grants.erase(existing);
    if (record.grants == found->second.grants) return found->second;
    if (ends_administration(found->second, record)) return last_administrator(command.user);
    record = update_user(std::move(record));
    if (command.grant.effect == Effect::allow && !PLANTED(revocation_keeps_policy)) policy_version = version;
    return record;
}

UserRecord CatalogueState::update_user(UserRecord record) {
    record.version = raise_version();
    uses_topics |= needs_topics(record);
    users.put(record.name, record);
    return announce(record);
}

}  // namespace quern::metadata
