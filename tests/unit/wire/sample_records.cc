#include "tests/unit/wire/samples.h"

namespace quern::wire::samples {

QueueAttributes attributes(Prng& prng) {
    QueueAttributes a;
    a.message_bytes_max = prng.next();
    a.queue_messages_max = prng.next();
    a.queue_bytes_max = prng.next();
    a.overflow = static_cast<Overflow>(prng.below(2));
    a.visibility_ms = signed_number(prng);
    a.delay_ms = signed_number(prng);
    a.retention_ms = signed_number(prng);
    a.receive_wait_ms = signed_number(prng);
    a.leased_messages_max = prng.next();
    a.fifo = prng.chance(1, 2);
    for (uint8_t* field : {&a.content_deduplication, &a.group_deduplication, &a.priority_levels, &a.paused}) {
        *field = static_cast<uint8_t>(prng.next());
    }
    a.receives_max = static_cast<uint16_t>(prng.next());
    a.topic = prng.chance(1, 2);
    return a;
}

static metadata::Subscription subscription(Prng& prng) {
    return {SubscriptionId(prng.next()),
            CatalogueVersion(prng.next()),
            CatalogueVersion(prng.next()),
            {text(prng), text(prng)},
            prng.chance(1, 2),
            text(prng),
            static_cast<metadata::FilterScope>(prng.below(2)),
            text(prng),
            text(prng),
            prng.chance(1, 2),
            prng.chance(1, 2),
            text(prng),
            text(prng),
            text(prng)};
}

metadata::ChangeSubscription subscription_change(Prng& prng) {
    return {static_cast<metadata::ChangeSubscription::Step>(prng.below(4)),
            subscription(prng),
            number32(prng),
            {text(prng), text(prng)},
            QueueId(prng.next())};
}

metadata::QueuePolicies policies(Prng& prng) {
    if (prng.chance(1, 2)) return {};
    const auto names = [](Prng& p) { return list(p, [](Prng& q) { return text(q); }); };
    const auto condition = [&](Prng& p) { return metadata::Condition{text(p), text(p), names(p)}; };
    const auto statement = [&](Prng& p) {
        return metadata::Statement{static_cast<metadata::Effect>(p.below(2)), number32(p) & metadata::all_actions,
                                   names(p), list(p, condition)};
    };
    return {text(prng),
            static_cast<metadata::Sources>(prng.below(4)),
            names(prng),
            list(prng, statement),
            text(prng),
            prng.chance(1, 2),
            {static_cast<metadata::Encryption::Managed>(prng.below(3)), text(prng), number32(prng)},
            static_cast<metadata::LateDeletes>(prng.below(3)),
            1,
            list(prng, subscription, 2),
            tags(prng)};
}

metadata::Grant grant(Prng& prng) {
    return {static_cast<metadata::Effect>(prng.below(2)), number32(prng) & metadata::all_actions, text(prng)};
}

metadata::AccessKey key(Prng& prng) { return {text(prng), bytes(prng)}; }

metadata::QueueRecord queue_record(Prng& prng) {
    metadata::QueueRecord record;
    record.id = QueueId(prng.next());
    record.name = {text(prng), text(prng)};
    record.group = GroupId(number32(prng));
    record.attributes = attributes(prng);
    record.tags = tags(prng);
    record.policies = policies(prng);
    record.version = CatalogueVersion(prng.next());
    record.created = {signed_number(prng)};
    record.modified = {signed_number(prng)};
    record.state = static_cast<metadata::QueueStateKind>(prng.below(2));
    record.owner = UserId(prng.next());
    record.home = CatalogueVersion(prng.next());
    record.move = CatalogueVersion(prng.next());
    record.other = GroupId(number32(prng));
    if (record.home.value % 2 == 1) record.parts = {record.home, {{QueueId(3)}, {QueueId(9), true}}};
    return record;
}

metadata::UserRecord user_record(Prng& prng) {
    metadata::UserRecord record;
    record.id = UserId(prng.next());
    record.name = text(prng);
    record.account = text(prng);
    record.keys = list(prng, key, 2);
    record.grants = list(prng, grant);
    record.share = static_cast<uint8_t>(1 + prng.below(100));
    record.version = CatalogueVersion(prng.next());
    return record;
}

metadata::NodeRecord node_record(Prng& prng) {
    metadata::NodeRecord record;
    record.id = NodeId(number32(prng));
    record.uuid = uuid(prng);
    record.host = text(prng);
    record.peer_port = static_cast<uint16_t>(prng.next());
    record.client_port = static_cast<uint16_t>(prng.next());
    record.storage = prng.chance(1, 2);
    record.state = static_cast<metadata::NodeStateKind>(prng.below(4));
    record.zone = text(prng);
    record.certificate = NodeId(number32(prng));
    record.version = CatalogueVersion(prng.next());
    return record;
}

metadata::GroupRecord group_record(Prng& prng) {
    metadata::GroupRecord record;
    record.id = GroupId(number32(prng));
    record.incarnation = uuid(prng);
    for (metadata::Nodes* field :
         {&record.replicas, &record.target, &record.held, &record.leaving, &record.first_voters, &record.founders}) {
        *field = nodes(prng);
    }
    record.held.emplace_back(1000);  // only a record of an earlier version has none
    record.settled_at = LogIndex(prng.next());
    record.state = static_cast<metadata::GroupStateKind>(prng.below(3));
    record.version = CatalogueVersion(prng.next());
    return record;
}

std::optional<metadata::ClusterRecord> settings(Prng& prng) {
    if (prng.chance(1, 4)) return std::nullopt;
    return metadata::ClusterRecord{number32(prng),
                                   number32(prng),
                                   number32(prng),
                                   signed_number(prng),
                                   static_cast<metadata::Balance>(prng.below(metadata::balance_names.size())),
                                   {},
                                   prng.chance(1, 2),
                                   prng.chance(1, 2)};
}

Moves moves(Prng& prng) {
    const auto sentence = [](Prng& p) { return text(p); };
    Moves moves{list(prng, sentence), list(prng, sentence)};
    if (moves.waits.size() % 2 == 1)
        moves.capacity = {5, moves.waits.front(), {{NodeId(1), 310}, {NodeId(7), 0}}, 3, 2};
    return moves;
}

metadata::SetNodeState set_node_state(Prng& prng) {
    return {NodeId(number32(prng)), static_cast<metadata::NodeStateKind>(prng.below(4)), prng.chance(1, 2)};
}

metadata::SetCluster set_cluster(Prng& prng) {
    return {static_cast<metadata::Setting>(prng.below(metadata::setting_names.size())), signed_number(prng)};
}

}  // namespace quern::wire::samples
