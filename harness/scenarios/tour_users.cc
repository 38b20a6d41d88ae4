// The tours through users, their keys and their permissions.
#include <algorithm>
#include <set>

#include "harness/scenarios/tours.h"

namespace quern::harness {

namespace {

using metadata::Action;
using metadata::action_bit;

// Two random texts have the same eight characters in a row once in 2^40 places.
bool share_a_part(std::string_view one, std::string_view other) {
    constexpr size_t length = 8;
    for (size_t at = 0; at + length <= one.size(); ++at) {
        if (other.find(one.substr(at, length)) != other.npos) return true;
    }
    return false;
}

// Twelve random bytes have the same four in two places once in a hundred million times.
bool repeats_itself(std::string_view bytes) {
    for (size_t at = 0; at + 4 < bytes.size(); ++at) {
        if (bytes.find(bytes.substr(at, 4), at + 1) != bytes.npos) return true;
    }
    return false;
}

// Returns a request of each type, once for each action that docs/operating/users.md requires for it.
std::vector<std::pair<Action, wire::Operation>> requests_by_action(const std::string& user) {
    using enum Action;
    std::vector<std::pair<Action, wire::Operation>> all = {
        {send, wire::SendRequest{{queue::SendEntry{}}}},
        {receive, wire::ReceiveRequest{1, 0, 0}},
        {delete_message, wire::DeleteRequest{{wire::ReceiptBytes{}}}},
        {change_visibility, wire::ChangeVisibilityRequest{{{wire::ReceiptBytes{}, 0}}}},
        {purge, wire::PurgeRequest{}},
        {peek, wire::PeekRequest{}},
        {get_attributes, wire::QueueStatusRequest{}},
        {get_attributes, wire::ExplainRequest{}},
        {set_attributes, wire::SetAttributesRequest{{}, 1}},
        {set_attributes, wire::TagQueueRequest{{}, {"absent"}}},
        {create_queue, wire::CreateQueueRequest{}},
        {delete_queue, wire::DeleteQueueRequest{}},
        {receive, wire::StartRedriveRequest{}},
        {delete_message, wire::StartRedriveRequest{}},
        {send, wire::StartRedriveRequest{{user + "-other"}}},
        {receive, wire::CancelRedriveRequest{1}},
        {delete_message, wire::CancelRedriveRequest{1}},
        {receive, wire::ChangeSubscriptionRequest{std::make_shared<metadata::ChangeSubscription>()}},
        {purge, wire::DiscardBacklogRequest{}},
        {observe, wire::ClusterStatusRequest{}},
    };
    const std::vector<wire::Operation> of_administrators = {
        wire::ListQueuesRequest{"", "", 1, "123456789012"},
        wire::CreateUserRequest{user + "-other", ""},
        wire::DeleteUserRequest{user},
        wire::ListUsersRequest{},
        wire::GrantRequest{user, {metadata::Effect::allow, metadata::all_actions, ""}},
        wire::AddKeyRequest{user},
        wire::RemoveKeyRequest{user, "absent"},
        wire::SetShareRequest{user},
        wire::SetOwnerRequest{user},
        wire::TransferLeaderRequest{GroupId(1), NodeId(1)},
        wire::SetNodeStateRequest{{NodeId(1)}},
        wire::SetClusterRequest{},
        wire::MoveQueueRequest{GroupId(1)},
        wire::UpkeepRequest{},
        wire::RestoreUserRequest{std::make_shared<metadata::RestoreUser>()},
        wire::RestoreQueueRequest{std::make_shared<metadata::RestoreQueue>()},
        wire::RestoreMessagesRequest{},
        wire::CutRequest{},
    };
    for (const wire::Operation& operation : of_administrators) all.emplace_back(administer, operation);
    std::set<size_t> types;
    for (const auto& [action, operation] : all) types.insert(operation.index());
    QUERN_ASSERT_MSG(types.size() == std::variant_size_v<wire::Operation>, "a type of request is missing here");
    return all;
}

}  // namespace

wire::CreateUserResponse Tours::new_key(wire::Operation operation) {
    const auto key = ask<wire::CreateUserResponse>(std::move(operation));
    expect(key.key_id.size() == 20 && key.secret.size() == 40, "a key or its secret has not the usual length");
    expect(std::set<char>(key.secret.begin(), key.secret.end()).size() >= 12, "a secret has few different characters");
    // All ids begin with the same two letters.
    for (const std::string& text : {key.key_id.substr(lost_ ? 0 : 2), key.secret}) {
        for (const std::string& earlier : secrets_)
            expect(!share_a_part(text, earlier), "two keys or secrets are alike");
        if (!lost_) secrets_.push_back(text);
    }
    const replica::ReplicaHost* leader = bed_.cluster().leader_of(metadata_group);
    const metadata::UserRecord* user = leader == nullptr ? nullptr : leader->catalogue().find_user(name_);
    if (user != nullptr && !user->keys.empty()) {
        const std::string_view nonce = user->keys.back().secret_sealed.text().substr(1, 12);  // behind a version
        expect(!repeats_itself(nonce), "the nonce of a sealed secret repeats itself");
    }
    return key;
}

wire::ListUsersResponse::User Tours::listed_user() {
    // No other name lies between these two.
    std::string before = name_ + "z";
    --before[name_.size() - 1];
    const auto page = ask<wire::ListUsersResponse>(wire::ListUsersRequest{before, 1});
    expect(page.users.size() == 1 && page.users[0].name == name_, "a user is missing from the list");
    return lost_ ? wire::ListUsersResponse::User{} : page.users[0];
}

void Tours::keys() {
    const std::string account = random_.below(2) == 0 ? "" : "123456789012";
    const wire::CreateUserResponse first = new_key(wire::CreateUserRequest{name_, account});
    refused(wire::CreateUserRequest{name_, account}, ErrorCode::user_already_exists);
    // Who has logged in and may do nothing is denied. Who has not is unauthenticated.
    const auto logs_in = [this](const std::string& key_id, const std::string& secret, bool expected) {
        call(guest(key_id, secret), wire::PurgeRequest{},
             {expected ? ErrorCode::access_denied : ErrorCode::unauthenticated});
    };
    logs_in(first.key_id, first.secret, true);
    logs_in(first.key_id, first.secret + "x", false);
    logs_in(first.key_id + "X", first.secret, false);

    const wire::CreateUserResponse second = new_key(wire::AddKeyRequest{name_});
    expect(call(client_, wire::AddKeyRequest{name_}, {ErrorCode::over_limit}).error.limit == 2,
           "the refusal of a third key does not name the limit");
    logs_in(second.key_id, second.secret, true);
    const uint8_t share = std::array<uint8_t, 3>{1, 50, 100}[random_.below(3)];
    ask(wire::SetShareRequest{name_, share});
    const wire::SetShareRequest beyond{name_, static_cast<uint8_t>(random_.below(2) * 101)};
    expect(call(client_, beyond, {ErrorCode::invalid_argument}).error.limit == 100,
           "the refusal of a share does not name the limit");
    const wire::ListUsersResponse::User user = listed_user();
    expect(user.account == (account.empty() ? metadata::default_account : account), "a user is in another account");
    expect(user.key_ids == std::vector{first.key_id, second.key_id}, "a user is listed with other keys");
    expect(user.share == share && user.grants.empty() && user.id,
           "a user is listed with another share, grants or no id");

    // The guest stays connected while its key goes.
    const bool whole_user = random_.below(2) == 0;
    ask(whole_user ? wire::Operation(wire::DeleteUserRequest{name_}) : wire::RemoveKeyRequest{name_, second.key_id});
    await_revocation();
    if (guest_) call(*guest_, wire::PurgeRequest{}, {ErrorCode::unauthenticated});
    logs_in(second.key_id, second.secret, false);
    logs_in(first.key_id, first.secret, !whole_user);
    if (!whole_user) ask(wire::DeleteUserRequest{name_});
    refused(wire::AddKeyRequest{name_}, ErrorCode::user_does_not_exist);
}

// Tries some actions on the tour's queue. None of them changes what the others are answered.
void Tours::try_actions(client::Client& guest, metadata::ActionSet allowed) {
    constexpr size_t harmless = 11;  // the first ones
    auto all = requests_by_action(name_);
    all.resize(harmless);
    for (const auto& [action, operation] : all) {
        if (random_.below(2) == 0) continue;
        call(guest, operation, {(allowed & action_bit(action)) != 0 ? ErrorCode::ok : ErrorCode::access_denied});
    }
    if ((allowed & action_bit(Action::list_queues)) == 0) return;
    const wire::Response listed = call(guest, wire::ListQueuesRequest{"", "", 10}, {ErrorCode::ok});
    const auto* page = std::get_if<wire::ListQueuesResponse>(&listed.body);
    expect(page != nullptr && page->names == std::vector{name_} && !page->more && page->owners.empty(),
           "a user's list has not just the queue that it may see");
}

void Tours::permissions() {
    const wire::CreateUserResponse key = new_key(wire::CreateUserRequest{name_, ""});
    ask<wire::QueueResponse>(wire::CreateQueueRequest{});
    client::Client& user = guest(key.key_id, key.secret);
    const auto some = [this] { return static_cast<metadata::ActionSet>(random_.next() | 1) & metadata::queue_actions; };
    // The first two cover the queue, and the others come close.
    const std::string prefixes[] = {name_, name_ + "$", name_ + "x", name_.substr(0, name_.size() - 1) + "$"};
    const metadata::Grant allow{metadata::Effect::allow, some(), prefixes[random_.below(2)]};
    const metadata::Grant elsewhere{metadata::Effect::allow, metadata::queue_actions, prefixes[2 + random_.below(2)]};
    ask(wire::GrantRequest{name_, allow});
    ask(wire::GrantRequest{name_, elsewhere});
    expect(listed_user().grants == std::vector{allow, elsewhere}, "a user is listed with other grants");
    try_actions(user, allow.actions);

    // Some actions are denied, or revoked. Then they are given back.
    const bool revoke = random_.below(2) == 0;
    const metadata::Grant taken{revoke ? metadata::Effect::allow : metadata::Effect::deny, some(), allow.queue_prefix};
    ask(wire::GrantRequest{name_, taken, revoke});
    await_revocation();
    try_actions(user, allow.actions & ~taken.actions);
    ask(wire::GrantRequest{name_, taken, !revoke});
    const metadata::ActionSet allowed = revoke ? allow.actions | taken.actions : allow.actions;
    try_actions(user, allowed);
    const QueueId gone = ask<wire::QueueResponse>(wire::DeleteQueueRequest{}).record.id;
    // Only a user who could have used the name is told that it has no queue. Of an id, one who may list all is, too.
    const bool may_peek = (allowed & action_bit(Action::peek)) != 0;
    call(user, wire::PeekRequest{}, {may_peek ? ErrorCode::queue_does_not_exist : ErrorCode::access_denied});
    ask(wire::GrantRequest{name_, {metadata::Effect::allow, action_bit(Action::list_queues), ""}});
    queue_id_ = gone;
    call(user, wire::PeekRequest{}, {ErrorCode::queue_does_not_exist});
    queue_id_ = {};
    ask(wire::DeleteUserRequest{name_});
}

// A user who lacks one action is refused every request that needs it.
void Tours::missing_permission() {
    const wire::CreateUserResponse key = new_key(wire::CreateUserRequest{name_, ""});
    ask<wire::QueueResponse>(wire::CreateQueueRequest{});
    const auto all = requests_by_action(name_);
    const Action missing = all[random_.below(all.size())].first;
    const metadata::ActionSet others = (metadata::queue_actions | action_bit(Action::observe)) & ~action_bit(missing);
    ask(wire::GrantRequest{name_, {metadata::Effect::allow, others, ""}});
    client::Client& user = guest(key.key_id, key.secret);
    for (const auto& [action, operation] : all) {
        if (action == missing) call(user, operation, {ErrorCode::access_denied});
    }
    ask<wire::QueueResponse>(wire::DeleteQueueRequest{});
    ask(wire::DeleteUserRequest{name_});
}

// A user who may do anything in another account finds nothing of this one.
void Tours::accounts() {
    const wire::CreateUserResponse key = new_key(wire::CreateUserRequest{name_, "123456789012"});
    ask(wire::GrantRequest{name_, {metadata::Effect::allow, metadata::queue_actions, ""}});
    const QueueId foreign = ask<wire::QueueResponse>(wire::CreateQueueRequest{}).record.id;
    // Only the balancer that made this change has the record in its cache, if any.
    ask<wire::QueueResponse>(wire::SetAttributesRequest{{.message_bytes_max = 2'000}, 1});
    const wire::Operation all[] = {wire::SendRequest{{queue::SendEntry{}}},
                                   wire::ReceiveRequest{1, 0, 0},
                                   wire::PurgeRequest{},
                                   wire::PeekRequest{},
                                   wire::QueueStatusRequest{},
                                   wire::SetAttributesRequest{{}, 1},
                                   wire::DeleteQueueRequest{}};
    for (const QueueId id : {foreign, foreign, foreign, QueueId{}}) {
        queue_id_ = id;
        call(guest(key.key_id, key.secret), all[random_.below(std::size(all))], {ErrorCode::queue_does_not_exist});
    }
    const wire::Response listed = call(*guest_, wire::ListQueuesRequest{name_, "", 10}, {ErrorCode::ok});
    const auto* page = std::get_if<wire::ListQueuesResponse>(&listed.body);
    expect(page != nullptr && page->names.empty(), "a list shows a queue of another account");
    call(*guest_, wire::ListQueuesRequest{name_, "", 10, metadata::default_account}, {ErrorCode::access_denied});
    expect(ask<wire::QueueResponse>(wire::DeleteQueueRequest{}).record.id == foreign, "a queue has gone");
    ask(wire::DeleteUserRequest{name_});
}

}  // namespace quern::harness
