#include "system/balancer/tasks/resealer.h"

#include <fmt/format.h>

#include <algorithm>

#include "system/balancer/catalogue_client.h"
#include "system/base/secret_fingerprints.h"
#include "system/base/tuning.h"
#include "system/metadata/secret_box.h"

namespace quern::balancer {

namespace {

GroupCall::Options step_options(const Context& context, bool mutates) {
    GroupCall::Options options;
    options.group = metadata_group;
    options.deadline = context.env.clock.now() + context.env.tuning.reseal_step_timeout;
    options.mutates = mutates;
    return options;
}

}  // namespace

Resealer::Resealer(const Context& context) : context_(context), call_(context), timer_(context.env.timers) {}

Resealer::~Resealer() {
    for (const auto& [node, call] : asked_) context_.upstreams.cancel(call);
}

void Resealer::begin_later() {
    if (context_.options.keys->all().size() < 2) return timer_.cancel();  // there is only one secret
    timer_.start(context_.env.clock.now() + context_.env.tuning.reseal_rest, [this] { ask_nodes(); });
}

void Resealer::ask_nodes() {
    for (const auto& [node, call] : std::exchange(asked_, {})) context_.upstreams.cancel(call);
    lacking_.reset();
    const Instant deadline = context_.env.clock.now() + context_.env.tuning.node_answer_patience;
    for (const NodeId node : context_.upstreams.nodes()) {
        asked_[node] =
            context_.upstreams.ask({node}, wire::GroupStatus{}, deadline,
                                   [this, node](const Result<wire::QueryReply>& reply) { on_node_reply(node, reply); });
    }
    if (asked_.empty()) begin_later();
}

void Resealer::on_node_reply(NodeId node, const Result<wire::QueryReply>& reply) {
    const size_t erased = asked_.erase(node);
    QUERN_ASSERT(erased == 1);
    const uint32_t ours = secret_fingerprints(*context_.options.keys).front();
    const auto* status = reply ? std::get_if<wire::GroupStatusAnswer>(&reply->answer) : nullptr;
    const bool has =
        status != nullptr && std::find(status->secrets.begin(), status->secrets.end(), ours) != status->secrets.end();
    if (!has) lacking_ = node;
    if (!asked_.empty()) return;
    if (!lacking_) return begin_round();
    if (!std::exchange(told_lacking_, true)) {
        context_.env.log.write(LogLevel::warning, {"balancer", "reseal_waits"},
                               fmt::format("user secrets cannot be re-encrypted with the new cluster secret {} yet: "
                                           "node {} does not have it, or does not answer",
                                           fingerprint_text(ours), lacking_->value));
    }
    begin_later();
}

// Starts a round. The last one may still be under way, if the cluster's keys have changed again meanwhile.
void Resealer::begin_round() {
    call_.cancel();
    old_.clear();
    after_.clear();
    found_ = 0;
    list();
}

void Resealer::list() {
    QUERN_ASSERT(old_.empty());
    call_.query(step_options(context_, false), wire::ListUsers{after_, limits::listed_users_max, {}},
                [this](Result<GroupReply> result) { listed(std::move(result)); });
}

void Resealer::listed(Result<GroupReply> result) {
    if (!result || result->reply->error.code != ErrorCode::ok) return end_round(false);
    const auto* answer = std::get_if<wire::UserListAnswer>(&result->reply->answer);
    if (answer == nullptr) return end_round(false);
    for (const metadata::UserRecord& user : answer->records) collect(user);
    more_ = answer->more && !answer->records.empty();
    if (more_) after_ = answer->records.back().name;
    reseal_next();
}

void Resealer::collect(const metadata::UserRecord& user) {
    const ClusterKeys& keys = *context_.options.keys;
    for (const metadata::AccessKey& key : user.keys) {
        const ByteSpan sealed = key.secret_sealed.span();
        Result<std::string> secret = metadata::unseal_secret(keys.current().key_encryption, key.id, sealed);
        if (!secret) {
            secret = metadata::unseal_secret(keys, key.id, sealed);
            if (secret) {
                old_.push_back({user.name, key});
            } else {
                context_.env.log.write(LogLevel::error, {"balancer", "secret_unreadable"},
                                       "the secret of access key " + printable(key.id) +
                                           " is not encrypted with any of the cluster secrets");
            }
        }
        if (secret) metadata::wipe(*secret);
    }
}

void Resealer::reseal_next() {
    if (old_.empty()) return more_ ? list() : end_round(true);
    ++found_;
    Old old = std::move(old_.front());
    old_.pop_front();
    Result<std::string> secret =
        metadata::unseal_secret(*context_.options.keys, old.key.id, old.key.secret_sealed.span());
    // The cluster's keys may have changed since. Then another round follows.
    if (!secret) return end_round(false);
    Result<Buffer> sealed = metadata::seal_secret(
        context_.options.keys->current().key_encryption,
        metadata::generate_nonce([this] { return context_.env.entropy.next(); }), old.key.id, *secret);
    metadata::wipe(*secret);
    QUERN_ASSERT(sealed.has_value());  // it was sealed before, so its length is right
    metadata::Command command;
    command.operation = metadata::ResealAccessKey{std::move(old.user), {old.key.id, std::move(*sealed)}};
    call_.query(step_options(context_, true), wire::Change{std::move(command)},
                [this](Result<GroupReply>) { reseal_next(); });
}

void Resealer::end_round(bool complete) {
    old_.clear();
    if (!complete || found_ > 0) return begin_later();
    context_.env.log.write(LogLevel::info, {"balancer", "resealed"},
                           "all user secrets are encrypted with the first cluster secret");
}

}  // namespace quern::balancer
