#include "system/balancer/requests/user_requests.h"

#include <fmt/format.h>

#include "system/metadata/secret_box.h"
#include "system/metadata/validate.h"

namespace quern::balancer {

namespace {

// A change of users. The balancer follows it in the catalogue before it answers, so that the user's next request is
// judged by it here.
class UserChange : public CatalogueChange {
public:
    using CatalogueChange::CatalogueChange;
    ~UserChange() override { context_.catalogue.cancel(refreshing_); }

protected:
    // Checks that `user` can be the name of a user, and asks for the permission.
    void authorise_change_of(const std::string& user) {
        Result<void> valid = metadata::validate_user_name(user);
        if (!valid) return finish(std::move(valid.error()));
        authorise(Target::none);
    }
    void finish_refreshed(wire::ResponseBody body) {
        body_ = std::move(body);
        refreshing_ = context_.catalogue.refresh(identity_.tenant, arrived_.deadline, [this](Result<void>) {
            refreshing_ = {};
            wire::Response response = response_now();
            response.body = std::move(body_);
            finish(response);
        });
    }

private:
    CatalogueClient::Waiter refreshing_;
    wire::ResponseBody body_;
};

// Makes an access key. The secret is in the answer and is not shown again.
class NewKey : public UserChange {
public:
    using UserChange::UserChange;

protected:
    // Seals the key, or a drawn one if it has no id. Returns nothing, and answers with the error, if that fails.
    std::optional<metadata::AccessKey> make_key(metadata::GeneratedKey key = {}) {
        const metadata::RandomSource random = [this] { return context_.env.entropy.next(); };
        if (key.id.empty()) key = metadata::generate_access_key(random);
        Result<Buffer> sealed = metadata::seal_secret(context_.options.keys->current().key_encryption,
                                                      metadata::generate_nonce(random), key.id, key.secret);
        metadata::wipe(key.secret);
        if (sealed) return metadata::AccessKey{key.id, std::move(*sealed)};
        finish(std::move(sealed.error()));
        return std::nullopt;
    }

private:
    // Answers with the key in the record. So a repeated request gets the key that the first one made.
    void changed(const metadata::Reply& reply) override {
        const auto* record = std::get_if<metadata::UserRecord>(&reply.result);
        if (record == nullptr || record->keys.empty()) {
            return finish(
                Error(ErrorCode::outcome_unknown, "the key was created, but the response does not contain it"));
        }
        const metadata::AccessKey& key = record->keys.back();
        Result<std::string> secret = metadata::unseal_secret(*context_.options.keys, key.id, key.secret_sealed.span());
        if (!secret) {
            return finish(
                Error(ErrorCode::outcome_unknown,
                      "the key was created, but this balancer cannot read its secret: " + secret.error().detail));
        }
        finish_refreshed(wire::CreateUserResponse{key.id, std::move(*secret)});
    }
};

// Checks a key that is taken over. Whoever observes a login can try secrets offline, so a short one would be found.
Result<void> check_given_key(const wire::CreateUserRequest& create) {
    if (create.key_id.empty() && create.secret.empty()) return {};
    if (create.secret.size() < limits::secret_bytes_min || create.secret.size() > limits::secret_bytes_max) {
        return fail(ErrorCode::invalid_argument,
                    fmt::format("a secret must be {} to {} bytes, but this one has {}", limits::secret_bytes_min,
                                limits::secret_bytes_max, create.secret.size()));
    }
    return metadata::validate_access_key({create.key_id, Buffer::zeros(create.secret.size())});
}

class CreateUser final : public NewKey {
public:
    using NewKey::NewKey;

    void start() override {
        const auto& create = std::get<wire::CreateUserRequest>(arrived_.request.operation);
        Result<void> valid = metadata::validate_user_name(create.name);
        if (valid && !create.account.empty()) valid = metadata::validate_account(create.account);
        if (valid) valid = check_given_key(create);
        if (!valid) return finish(std::move(valid.error()));
        authorise(Target::none);
    }

private:
    // The command line has one option for both secrets, so they are easily mixed up.
    bool is_askers_secret(const std::string& given) const {
        const metadata::UserRecord* asker = context_.catalogue.cache().last_known_user(identity_.key_id());
        if (given.empty() || asker == nullptr) return false;
        return std::ranges::any_of(asker->keys, [&](const metadata::AccessKey& key) {
            Result<std::string> secret =
                metadata::unseal_secret(*context_.options.keys, key.id, key.secret_sealed.span());
            const bool same = secret && equal_constant_time(as_bytes(*secret), as_bytes(given));
            if (secret) metadata::wipe(*secret);
            return same;
        });
    }
    void permitted() override {
        const auto& create = std::get<wire::CreateUserRequest>(arrived_.request.operation);
        if (is_askers_secret(create.secret)) {
            return finish(Error(ErrorCode::invalid_argument,
                                "the new key's secret is the one that you logged in with; give the file with the new "
                                "key's own secret"));
        }
        std::optional<metadata::AccessKey> key = make_key({create.key_id, create.secret});
        if (!key) return;
        change(metadata::CreateUser{create.name, create.account.empty() ? granted().account : create.account,
                                    std::move(*key)});
    }
};

class AddKey final : public NewKey {
public:
    using NewKey::NewKey;
    void start() override { authorise_change_of(std::get<wire::AddKeyRequest>(arrived_.request.operation).user); }

private:
    void permitted() override {
        const auto& add = std::get<wire::AddKeyRequest>(arrived_.request.operation);
        std::optional<metadata::AccessKey> key = make_key();
        if (key) change(metadata::AddAccessKey{add.user, std::move(*key)});
    }
};

// Changes of a user whose answer holds no data.
class ChangeUser final : public UserChange {
public:
    using UserChange::UserChange;

    void start() override {
        const wire::Operation& operation = arrived_.request.operation;
        if (const auto* deletion = std::get_if<wire::DeleteUserRequest>(&operation)) {
            return authorise_change_of(deletion->name);
        }
        if (const auto* remove = std::get_if<wire::RemoveKeyRequest>(&operation)) {
            return authorise_change_of(remove->user);
        }
        authorise_change_of(std::get<wire::SetShareRequest>(operation).user);
    }

private:
    void permitted() override {
        const wire::Operation& operation = arrived_.request.operation;
        if (const auto* deletion = std::get_if<wire::DeleteUserRequest>(&operation)) {
            return change(metadata::DeleteUser{deletion->name});
        }
        if (const auto* remove = std::get_if<wire::RemoveKeyRequest>(&operation)) {
            return change(metadata::RemoveAccessKey{remove->user, remove->key_id});
        }
        const auto& set = std::get<wire::SetShareRequest>(operation);
        change(metadata::SetUserShare{set.user, set.share});
    }
    void changed(const metadata::Reply&) override { finish_refreshed(wire::OkResponse{}); }
};

// Refuses to grant `administer` or `observe` for a prefix. Each is for the whole cluster, so such a grant would do nothing, and look
// as if it did.
Result<void> check_administer(const wire::GrantRequest& request) {
    if (request.revoke || request.grant.queue_prefix.empty()) return {};
    for (const metadata::Action action : {metadata::Action::administer, metadata::Action::observe}) {
        if ((request.grant.actions & action_bit(action)) == 0) continue;
        return fail(ErrorCode::invalid_argument,
                    std::string(action_name(action)) +
                        " applies to the whole cluster and cannot be granted for a queue prefix");
    }
    return {};
}

class GrantOrRevoke final : public UserChange {
public:
    using UserChange::UserChange;

    void start() override {
        auto& request = std::get<wire::GrantRequest>(arrived_.request.operation);
        request.grant = identity_.release.intended_grant(request, context_.catalogue.level());
        Result<void> valid = metadata::validate_user_name(request.user);
        if (valid) valid = metadata::validate_grant(request.grant);
        if (valid) valid = check_administer(request);
        if (!valid) return finish(std::move(valid.error()));
        authorise(Target::none);
    }

private:
    void permitted() override {
        const auto& request = std::get<wire::GrantRequest>(arrived_.request.operation);
        if (request.revoke) return change(metadata::RemoveGrant{request.user, request.grant});
        change(metadata::AddGrant{request.user, request.grant});
    }
    void changed(const metadata::Reply&) override { finish_refreshed(wire::OkResponse{}); }
};

class ListUsers final : public CatalogueQuery {
public:
    using CatalogueQuery::CatalogueQuery;
    void start() override {
        authorise(std::get<wire::ListUsersRequest>(arrived_.request.operation).own ? Target::asker : Target::none);
    }

private:
    void permitted() override {
        const auto& list = std::get<wire::ListUsersRequest>(arrived_.request.operation);
        if (list.own) return finish_list({{*granted().lister}});
        if (list.count_max == 0 || list.count_max > limits::listed_users_max) {
            return finish(
                Error(ErrorCode::invalid_argument,
                      "the page size for listing users must be from 1 to " + std::to_string(limits::listed_users_max),
                      limits::listed_users_max, list.count_max));
        }
        ask_catalogue(wire::ListUsers{list.after, list.count_max, granted().user});
    }
    void on_catalogue_reply(const wire::QueryReply& reply) override {
        const auto* answer = std::get_if<wire::UserListAnswer>(&reply.answer);
        finish_list(answer != nullptr ? *answer : wire::UserListAnswer{});
    }
    void finish_list(const wire::UserListAnswer& found) {
        wire::ListUsersResponse list;
        std::map<std::string_view, ClusterTime> used;
        for (const wire::KeyUse& use : found.uses) used[use.key_id] = use.at;
        for (const metadata::UserRecord& record : found.records) {
            wire::ListUsersResponse::User user{record.name, record.account, {}, record.grants, record.share, record.id};
            for (const metadata::AccessKey& key : record.keys) user.key_ids.push_back(key.id);
            for (size_t i = 0; !found.uses.empty() && i < record.keys.size(); ++i)
                user.keys_used.push_back(used[record.keys[i].id]);
            list.users.push_back(std::move(user));
        }
        list.more = found.more;
        list.region = context_.options.region;
        list.settings = context_.options.compared_settings;
        wire::Response response = response_now();
        response.body = std::move(list);
        finish(response);
    }
};

}  // namespace

std::unique_ptr<ActiveRequest> make_user_request(const Context& context, AnswerSink& sink, Identity& identity,
                                                 Arrived arrived) {
    const wire::Operation& operation = arrived.request.operation;
    if (std::holds_alternative<wire::CreateUserRequest>(operation)) {
        return std::make_unique<CreateUser>(context, sink, identity, std::move(arrived));
    }
    if (std::holds_alternative<wire::AddKeyRequest>(operation)) {
        return std::make_unique<AddKey>(context, sink, identity, std::move(arrived));
    }
    if (std::holds_alternative<wire::GrantRequest>(operation)) {
        return std::make_unique<GrantOrRevoke>(context, sink, identity, std::move(arrived));
    }
    if (std::holds_alternative<wire::ListUsersRequest>(operation)) {
        return std::make_unique<ListUsers>(context, sink, identity, std::move(arrived));
    }
    return std::make_unique<ChangeUser>(context, sink, identity, std::move(arrived));
}

}  // namespace quern::balancer
