#include "system/cli/users.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "system/base/telemetry/log.h"
#include "system/cli/user_output.h"

namespace quern::cli {

namespace {

Result<wire::ListUsersResponse> list_page(Session& session, const std::string& after) {
    wire::Request request;
    request.operation = wire::ListUsersRequest{after, limits::listed_users_max};
    return session.ask_for<wire::ListUsersResponse>(std::move(request));
}

bool is_meant(const metadata::Grant& grant, const Revocation& revocation) {
    return grant.effect == revocation.effect && (grant.actions & revocation.actions) != 0 &&
           (!revocation.prefix || grant.queue_prefix == *revocation.prefix);
}

Result<void> ask_to_revoke(Session& session, const std::string& name, const metadata::Grant& grant) {
    wire::Request request;
    request.operation = wire::GrantRequest{name, grant, true};
    Result<wire::Response> response = session.ask(std::move(request));
    if (!response) return fail(std::move(response.error()));
    return {};
}

// Adds to an error what was revoked before it, so that nobody reads it as "nothing was revoked".
Error half_done(Error error, const std::vector<metadata::Grant>& revoked) {
    if (revoked.empty()) return error;
    error.detail += "; already revoked: " + grants_text(revoked);
    error.outcome = Outcome::unknown;
    return error;
}

}  // namespace

Result<wire::ListUsersResponse> list_users(Session& session) {
    wire::ListUsersResponse all;
    for (bool more = true; more;) {
        auto page = list_page(session, all.users.empty() ? "" : all.users.back().name);
        if (!page) return fail(std::move(page.error()));
        more = page->more && !page->users.empty();
        std::move(page->users.begin(), page->users.end(), std::back_inserter(all.users));
    }
    return all;
}

Result<User> find_user(Session& session, const std::string& name) {
    // The list continues after a given name, so it starts here with one just before the user's own.
    std::string after = name.substr(0, name.empty() ? 0 : name.size() - 1);
    for (bool more = true; more;) {
        auto page = list_page(session, after);
        if (!page) return fail(std::move(page.error()));
        for (User& user : page->users) {
            if (user.name == name) return std::move(user);
        }
        more = page->more && !page->users.empty() && page->users.back().name < name;
        if (more) after = page->users.back().name;
    }
    return fail(ErrorCode::user_does_not_exist, "there is no user \"" + printable(name) + "\"");
}

Result<std::optional<User>> find_user(Session& session, UserId id) {
    Result<wire::ListUsersResponse> all = list_users(session);
    if (!all) return fail(std::move(all.error()));
    for (User& user : all->users) {
        if (user.id == id) return std::optional(std::move(user));
    }
    return std::optional<User>();
}

Result<Revoked> revoke(Session& session, const std::string& name, const Revocation& revocation) {
    Result<User> user = find_user(session, name);
    if (!user) return fail(std::move(user.error()));
    std::vector<metadata::Grant>& grants = user->grants;
    std::vector<metadata::Grant> revoked;
    // A user who revokes its own permissions needs the right to administer until the end. It belongs to the grant on
    // all queues, so that one comes last.
    for (const bool on_all_queues : {false, true}) {
        for (metadata::Grant& grant : grants) {
            if (grant.queue_prefix.empty() != on_all_queues || !is_meant(grant, revocation)) continue;
            metadata::Grant taken = grant;
            taken.actions &= revocation.actions;
            Result<void> done = ask_to_revoke(session, name, taken);
            if (!done) return fail(half_done(std::move(done.error()), revoked));
            grant.actions &= ~taken.actions;
            revoked.push_back(std::move(taken));
        }
    }
    std::erase_if(grants, [](const metadata::Grant& grant) { return grant.actions == 0; });
    return Revoked{std::move(grants), !revoked.empty()};
}

Result<size_t> remove_key(Session& session, const wire::RemoveKeyRequest& request) {
    Result<User> user = find_user(session, request.user);
    if (!user) return fail(std::move(user.error()));
    const std::vector<std::string>& keys = user->key_ids;
    if (std::find(keys.begin(), keys.end(), request.key_id) == keys.end()) {
        return fail(ErrorCode::invalid_argument,
                    fmt::format("{} has no key {}; {}", request.user, printable(request.key_id),
                                keys.empty() ? "it has none" : fmt::format("its keys are {}", fmt::join(keys, ", "))));
    }
    wire::Request removal;
    removal.operation = request;
    Result<wire::Response> response = session.ask(std::move(removal));
    if (!response) return fail(std::move(response.error()));
    return keys.size() - 1;
}

}  // namespace quern::cli
