#include "system/metadata/catalogue/catalogue_state.h"

#include <algorithm>

#include "system/base/planted/planted_bug.h"
#include "system/metadata/catalogue/fingerprint.h"
#include "system/metadata/session_codec.h"
#include "system/metadata/topics.h"
#include "system/metadata/validate.h"

namespace quern::metadata {

namespace {

// The latest time that is accepted: far enough from the end of the type that adding any duration is safe.
constexpr ClusterTime time_max{INT64_MAX / 2};
constexpr uint64_t sdk_claim_seq = uint64_t{1} << 62;

bool comes_again(const Command& command, const Reply& reply) {
    if (const auto* error = std::get_if<Error>(&reply.result)) {
        return error->code == ErrorCode::stale_catalogue;
    }
    const auto* record = std::get_if<QueueRecord>(&reply.result);
    return std::holds_alternative<CreateQueue>(command.operation) && record != nullptr &&
           record->state == QueueStateKind::deleting;
}

template <typename... Operations>
bool is_one_of(const Command& command) {
    return (std::holds_alternative<Operations>(command.operation) || ...);
}

// AddPermission and RemovePermission read a policy and write it back. Each attempt may write another text, and the call
// goes on after a conflict. Its session already stands for the whole SQS request.
bool is_sdk_edit(const Command& command) {
    const auto* set = std::get_if<SetQueueAttributes>(&command.operation);
    return set != nullptr && set->expected && command.token.attempt.id() != 0;
}

const QueuePolicies* policies_of(const Command& command) {
    if (const auto* create = std::get_if<CreateQueue>(&command.operation)) return &*create->policies;
    if (const auto* set = std::get_if<SetQueueAttributes>(&command.operation)) return &*set->policies;
    const auto* restore = std::get_if<RestoreQueue>(&command.operation);
    return restore != nullptr ? &*restore->queue.policies : nullptr;
}

// A topic's subscriptions would soon push all other replies out of the table of tokens.
std::string reply_to_remember(const Command& command, const Reply& reply) {
    const auto* record = std::get_if<QueueRecord>(&reply.result);
    if (record == nullptr || !record->is_topic()) return store_reply(reply);
    const auto* change = std::get_if<ChangeSubscription>(&command.operation);
    return store_reply({.result = with_subject_only(*record, change), .version = reply.version});
}

}  // namespace

uint32_t level_needed(const Command& command) {
    if (needs_topics(command)) return evidence_level;
    const auto& operation = command.operation;
    if (const auto* set = std::get_if<SetCluster>(&operation)) {
        if (set->setting >= Setting::encrypted_disks) return lossless_level;
        return set->setting == Setting::level ? fixed_level : elastic_level;
    }
    if (const QueuePolicies* policies = policies_of(command); policies != nullptr && policies->has_extensions()) {
        return lossless_level;
    }
    if (const auto* change = std::get_if<ChangeUpkeep>(&operation))
        return change->step == ChangeUpkeep::Step::begin_restore_in_send_order ? evidence_level : upkeep_level;
    if (is_one_of<RestoreUser, RestoreQueue>(command)) return upkeep_level;
    if (const auto* create = std::get_if<CreateQueue>(&operation)) {
        if (create->name.has_region()) return ordered_level;
        if (is_fifo_name(create->name.name) || create->attributes.has_rules() || create->policies) return ordered_level;
        return create->attributes.partitions == 1 ? fixed_level : mobile_level;
    }
    if (const auto* set = std::get_if<SetQueueAttributes>(&operation)) {
        const QueueAttributes given = merge_attributes({}, set->attributes, set->mask);
        if (given.has_rules() || set->policies || set->expected) return ordered_level;
        return given.partitions == 1 ? fixed_level : mobile_level;
    }
    const auto* added = std::get_if<AddGrant>(&operation);
    const auto* removed = std::get_if<RemoveGrant>(&operation);
    const ActionSet granted = added != nullptr ? added->grant.actions : removed != nullptr ? removed->grant.actions : 0;
    if ((granted & action_bit(Action::observe)) != 0) return operated_level;
    if (is_one_of<MoveQueue, DecideMove, ForgetCopy, CreateGroup, EndGroup, AddPart, ClosePart, EndPart>(command)) {
        return mobile_level;
    }
    const bool elastic = is_one_of<Join, SetNodeState, SetTarget, SettleGroup, ForgetReplica>(command);
    return elastic ? elastic_level : fixed_level;
}

CatalogueState::CatalogueState(const CatalogueBounds& b)
    : bounds(b), sessions(b.sessions), changes(b.change_log_entries_max, b.change_log_bytes_max) {}

void CatalogueState::begin_entry(LogIndex entry, ClusterTime stamped) {
    QUERN_ASSERT(entry == index.next());
    QUERN_ASSERT(stamped <= time_max);
    index = entry;
    time = std::max(time, stamped);
    rolling.add(index.value);
    rolling.add(static_cast<uint64_t>(time.ms));
    sessions.expire(time);
}

// A claim is stored as the fingerprint of an empty result, under a number that no call reaches. A result never changes,
// so a shared claim has the next number.
Token CatalogueState::claim_token(const Command& command) {
    Token token = command.token;
    if (settings.level < evidence_level || !token.session || token.attempt.id() == 0) return token;
    const auto place = [&token](bool is_shared) {
        return Token{token.session, sdk_claim_seq + (is_shared ? 1 : 0), 0, token.expires};
    };
    const auto stored = [&](bool is_shared) { return sessions.fingerprint_of(command.principal, place(is_shared)); };
    const SdkClaim before{static_cast<uint32_t>(stored(true).value_or(stored(false).value_or(0)))};
    const SdkClaim claim = before.after(token.attempt);
    const Token at = place(claim.is_shared());
    if (claim.bits != 0 &&
        sessions.check(command.principal, at, claim.bits, time).state == SessionTable::TokenState::fresh)
        sessions.remember(command.principal, at, claim.bits, time, store_reply({}));
    if (!claim.admits(token.attempt)) token.session = token.attempt.own_session(token.session);
    return token;
}

std::optional<Reply> CatalogueState::recall(UserId user, const Token& token, uint64_t asked) {
    if (!token.session) return std::nullopt;
    const SessionTable::Check check = sessions.check(user, token, asked, time);
    if (check.state == SessionTable::TokenState::fresh) return std::nullopt;
    if (check.state != SessionTable::TokenState::repeated) {
        return Reply{.result = SessionTable::refusal(check.state, token, time), .version = version};
    }
    Reply reply = load_reply(*check.reply);
    reply.repeated = true;
    return reply;
}

std::optional<Error> CatalogueState::held_up(const Command& command) const {
    if (settings.upkeep.has_cut(time) && is_one_of<MoveQueue, EndPart, CreateGroup, EndGroup>(command) &&
        !PLANTED(queue_moves_across_cut)) {
        return Error(ErrorCode::invalid_argument, "queues stay in their groups while a backup is being taken");
    }
    // The backup needs the subscription of every backlog that its groups have at the cut.
    const auto* change = std::get_if<ChangeSubscription>(&command.operation);
    if (change != nullptr && change->step == ChangeSubscription::Step::remove && settings.upkeep.has_cut(time)) {
        return Error(ErrorCode::invalid_argument, "closing subscriptions stay while a backup is being taken");
    }
    if (settings.upkeep.restoring.ms != 0 &&
        is_one_of<CreateQueue, DeleteQueue, SetQueueAttributes, ChangeSubscription>(command)) {
        return Error(
            ErrorCode::invalid_argument,
            "a backup is being restored; if that was broken off, run `quern backup restore` again, with --cut " +
                std::to_string(settings.upkeep.restoring.ms));
    }
    return std::nullopt;
}

Reply CatalogueState::apply(const Command& command) {
    const bool is_edit = settings.level >= evidence_level && is_sdk_edit(command);
    const uint64_t asked = command.token.session ? fingerprint(command, is_edit) : 0;
    const Token token = claim_token(command);
    if (std::optional<Reply> known = recall(command.principal, token, asked)) {
        hash_reply(*known);
        return *known;
    }
    Reply reply;
    const bool needs_cluster =
        !std::holds_alternative<Bootstrap>(command.operation) && !std::holds_alternative<Tick>(command.operation);
    if (needs_cluster && !bootstrapped()) {
        reply.result = Error(ErrorCode::unavailable, "the cluster is not bootstrapped yet");
    } else if (settings.level < level_needed(command)) {
        reply.result = level_too_low(level_needed(command));
    } else if (command.authorised_at && command.authorised_at < policy_version) {
        reply.result = Error(ErrorCode::stale_catalogue, "permissions changed since the request was authorised");
    } else if (std::optional<Error> wait = held_up(command)) {
        reply.result = std::move(*wait);
    } else {
        const auto run_it = [this, &command](const auto& operation) {
            if constexpr (requires { run(operation, command.principal); }) {
                return run(operation, command.principal);
            } else {
                return run(operation);
            }
        };
        reply.result = std::visit(run_it, command.operation);
    }
    reply.version = version;
    const auto* error = std::get_if<Error>(&reply.result);
    const bool is_conflict = is_edit && error != nullptr && error->code == ErrorCode::queue_changed;
    if (command.token.session && !is_conflict && !comes_again(command, reply) && !PLANTED(catalogue_forgets_tokens)) {
        sessions.remember(command.principal, token, asked, time, reply_to_remember(command, reply));
    }
    hash_reply(reply);
    return reply;
}

CatalogueState::Result CatalogueState::run(const Tick&) { return std::monostate{}; }

CatalogueVersion CatalogueState::raise_version() {
    version = version.next();
    return version;
}

void CatalogueState::hash_reply(const Reply& reply) {
    ByteWriter writer(64 * 1024);
    write_reply(writer, reply);
    for (const Buffer& chunk : std::move(writer).finish()) rolling.add(chunk.span());
    rolling.add(reply.repeated ? 1 : 0);
}

const QueueRecord* CatalogueState::find_queue(const QueueName& name) const {
    const auto found = names.find(name);
    return found == names.end() ? nullptr : *found;
}

const QueueRecord* CatalogueState::find_queue(QueueId id) const {
    const auto found = queues.find(id);
    return found == queues.end() ? nullptr : &found->second;
}

const UserRecord* CatalogueState::find_user_by_key(const std::string& key_id) const {
    const auto owner = key_owners.find(key_id);
    if (owner == key_owners.end()) return nullptr;
    const auto found = users.find(owner->second);
    return found == users.end() ? nullptr : &found->second;
}

}  // namespace quern::metadata
