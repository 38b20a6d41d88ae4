#include "system/replica/host/registry/catalogue_calls.h"

#include "system/base/tuning.h"

namespace quern::replica {

NodeId CatalogueCalls::leader() const {
    if (answered_) return answered_;
    const GroupReplica* own = groups_.replica(metadata_group);
    return own == nullptr ? NodeId{} : own->status().leader;
}

// This node's replica may name a leader for ever, if it was taken out of the group. So the peers get their turns, too.
NodeId CatalogueCalls::guess() {
    if (answered_) return answered_;
    const NodeId named = leader();
    const std::vector<NodeId> peers = links_.reachability().reached(host_.env().clock.now());
    const size_t turn = turn_++;
    if (peers.empty() || (named && turn % 2 == 0)) return named ? named : host_.self();
    return peers[(named ? turn / 2 : turn) % peers.size()];
}

void CatalogueCalls::ask(NodeId node, wire::Query query, bool follows_hint,
                         Callback<void(Result<wire::QueryReply>)> done) {
    auto answered =
        guard_.wrap([this, node, query, follows_hint, done = std::move(done)](Result<wire::QueryReply> reply) mutable {
            const bool good = reply && reply->error.code == ErrorCode::ok;
            answered_ = good ? node : NodeId{};
            if (good || !reply) return done(std::move(reply));
            const NodeId hint = reply->error.code == ErrorCode::not_leader ? reply->leader : NodeId{};
            if (!follows_hint || !hint || hint == node) return done(fail(std::move(reply->error)));
            ask(hint, std::move(query), false, std::move(done));
        });
    if (node == host_.self()) return groups_.metadata().query(std::move(query), std::move(answered));
    const Instant deadline = host_.env().clock.now() + host_.env().tuning.placement_answer_timeout;
    links_.ask(node, wire::FrameKind::query, wire::encode(query), deadline,
               [answered = std::move(answered)](Result<wire::Frame> frame) mutable {
                   answered(frame ? wire::decode_query_reply(*frame) : fail(std::move(frame.error())));
               });
}

void CatalogueCalls::change(decltype(metadata::Command::operation) operation, Callback<void(Result<void>)> done) {
    metadata::Command command;
    command.operation = std::move(operation);
    ask(wire::Change{std::move(command)}, [done = std::move(done)](Result<wire::QueryReply> reply) mutable {
        if (!reply) return done(fail(std::move(reply.error())));
        const auto* answer = std::get_if<wire::ChangeAnswer>(&reply->answer);
        if (answer == nullptr) return done(fail(ErrorCode::protocol_error, "the response is invalid"));
        const auto* error = std::get_if<Error>(&answer->reply.result);
        done(error == nullptr ? Result<void>() : fail(*error));
    });
}

}  // namespace quern::replica
