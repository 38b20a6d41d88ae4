#include "system/metadata/catalogue/fingerprint.h"

#include "system/base/attribute_bytes.h"
#include "system/metadata/record_codec.h"

namespace quern::metadata {

namespace {

// Names come as clients wrote them, of any length.
struct AddAsked {
    RollingHash& hash;
    bool ignores_values;

    void operator()(const Bootstrap&) const {}
    void operator()(const CreateQueue& c) const {
        add(c.name);
        add(c.attributes);
        add(c.tags);
        add(c.policies);
    }
    void operator()(const DeleteQueue& c) const { add(c.name); }
    void operator()(const ForgetQueue& c) const { hash.add(c.queue.value); }
    void operator()(const SetQueueAttributes& c) const {
        add(c.name);
        if (ignores_values) return;
        add(c.attributes);
        hash.add(uint64_t{c.mask});
        add(c.policies);
        if (c.expected) hash.add(c.expected.value);
    }
    void operator()(const TagQueue& c) const {
        add(c.name);
        add(c.set);
        for (const std::string& key : c.remove) add(key);
    }
    void operator()(const CreateUser& c) const {
        add(c.name);
        add(c.account);
    }
    void operator()(const DeleteUser& c) const { add(c.name); }
    void operator()(const AddAccessKey& c) const { add(c.user); }
    void operator()(const RemoveAccessKey& c) const {
        add(c.user);
        add(c.key_id);
    }
    void operator()(const AddGrant& c) const { add(c.user, c.grant); }
    void operator()(const RemoveGrant& c) const { add(c.user, c.grant); }
    void operator()(const UpdateNode& c) const {
        hash.add(uint64_t{c.node.id.value});
        hash.add(static_cast<uint64_t>(c.node.state));
        add(c.node.host);
        hash.add(uint64_t{c.node.peer_port} << 16 | c.node.client_port);
    }
    void operator()(const SetUserShare& c) const {
        add(c.user);
        hash.add(c.share);
    }
    void operator()(const ResealAccessKey& c) const { add(c.user); }
    void operator()(const SetQueueOwner& c) const {
        add(c.name);
        add(c.user);
    }
    void operator()(const Tick&) const {}
    void operator()(const Join& c) const { hash.add(c.node.uuid.low); }
    void operator()(const SetNodeState& c) const {
        hash.add(uint64_t{c.node.value} << 16 | static_cast<uint64_t>(c.state) << 8 | uint64_t{c.gone});
    }
    void operator()(const SetTarget& c) const { add(c.group, c.version); }
    void operator()(const SettleGroup& c) const { add(c.group, c.version); }
    void operator()(const ForgetReplica& c) const { add(c.group, c.version); }
    void operator()(const MoveQueue& c) const {
        hash.add(c.queue.value);
        add(c.to, c.version);
    }
    void operator()(const DecideMove& c) const { hash.add(c.move.value << 1 | uint64_t{c.moved}); }
    void operator()(const ForgetCopy& c) const { hash.add(c.home.value); }
    void operator()(const CreateGroup& c) const { hash.add(uint64_t{c.group.value}); }
    void operator()(const EndGroup& c) const { hash.add(uint64_t{c.group.value}); }
    void operator()(const AddPart& c) const { add(c.group, c.version); }
    void operator()(const ClosePart& c) const { hash.add(c.part.value << 1 | uint64_t{c.closing}); }
    void operator()(const EndPart& c) const { hash.add(c.part.value); }
    void operator()(const ChangeUpkeep& c) const {
        hash.add(static_cast<uint64_t>(c.step));
        hash.add(static_cast<uint64_t>(c.time.ms));
        hash.add(static_cast<uint64_t>(c.number));
        for (const NodeId node : c.nodes) hash.add(uint64_t{node.value});
    }
    void operator()(const RestoreUser& c) const { add(c.user.name); }
    void operator()(const RestoreQueue& c) const {
        add(c.queue.name);
        hash.add(uint64_t{c.opens});
    }
    // Leaves out what depends on the balancer or the gateway that takes an attempt, and on the user's permissions.
    void operator()(const ChangeSubscription& c) const {
        using Step = ChangeSubscription::Step;
        const Subscription& given = c.subscription;
        add(c.name);
        hash.add(uint64_t{c.mask} << 8 | static_cast<uint64_t>(c.step));
        add(given.queue);
        if (c.step != Step::subscribe) hash.add(c.step == Step::remove ? given.id.value : given.serial.value);
        const uint32_t mask = c.step == Step::subscribe ? UINT32_MAX : c.mask;
        if ((mask & ChangeSubscription::raw_bit) != 0) hash.add(uint64_t{given.raw});
        if ((mask & ChangeSubscription::filter_bit) != 0) add(given.filter);
        if ((mask & ChangeSubscription::filter_scope_bit) != 0) hash.add(static_cast<uint64_t>(given.filter_scope));
        if ((mask & ChangeSubscription::dead_letter_queue_bit) != 0) add(given.dead_letter_queue);
    }
    void operator()(const SetCluster& c) const {
        hash.add(static_cast<uint64_t>(c.setting));
        hash.add(static_cast<uint64_t>(c.value));
    }

    void add(const std::string& text) const { hash.add(as_bytes(text)); }
    void add(GroupId group, CatalogueVersion version) const {
        hash.add(uint64_t{group.value});
        hash.add(version.value);
    }
    void add(const QueueName& name) const {
        add(name.account);
        add(name.name);
    }
    void add(const std::map<std::string, std::string>& tags) const {
        hash.add(tags.size());
        for (const auto& [key, value] : tags) {
            add(key);
            add(value);
        }
    }
    void add(const QueueAttributes& attributes) const {
        ByteWriter writer(1024);
        write_basic_attributes(writer, attributes);
        hash.add(writer.pending());
        if (attributes.partitions != 1) hash.add(attributes.partitions);
        if (!attributes.has_rules()) return;
        const QueueAttributes& a = attributes;
        for (const uint8_t value : {a.content_deduplication, a.group_deduplication, a.priority_levels, a.paused}) {
            hash.add(value);
        }
        hash.add(a.receives_max);
    }
    void add(const Seldom<QueuePolicies>& policies) const {
        if (!policies) return;
        add(policies->dead_letter_queue);
        add(policies->document);
        hash.add(static_cast<uint64_t>(policies->sources) << 1 | uint64_t{policies->throughput_per_group});
        for (const std::string& name : policies->listed_sources) add(name);
        for (const Statement& statement : policies->statements) {
            hash.add(uint64_t{statement.actions} << 1 | static_cast<uint64_t>(statement.effect));
            for (const std::string& principal : statement.principals) add(principal);
            for (const Condition& condition : statement.conditions) {
                add(condition.test);
                add(condition.key);
                for (const std::string& value : condition.values) add(value);
            }
        }
        if (!policies->topic_settings.empty()) add(policies->topic_settings);
        if (!policies->has_extensions()) return;
        const Encryption& encryption = policies->encryption;
        hash.add(static_cast<uint64_t>(policies->late_deletes) << 2 | static_cast<uint64_t>(encryption.managed));
        add(encryption.kms_key);
        hash.add(uint64_t{encryption.key_reuse_seconds});
        if (policies->min_partitions != 1) hash.add(uint64_t{policies->min_partitions});
    }
    void add(const std::string& user, const Grant& grant) const {
        add(user);
        hash.add(static_cast<uint64_t>(grant.effect));
        hash.add(uint64_t{grant.actions});
        add(grant.queue_prefix);
    }
};

}  // namespace

uint64_t fingerprint(const Command& command, bool ignores_values) {
    RollingHash hash;
    hash.add(command.operation.index());
    std::visit(AddAsked{hash, ignores_values}, command.operation);
    return hash.value();
}

}  // namespace quern::metadata
