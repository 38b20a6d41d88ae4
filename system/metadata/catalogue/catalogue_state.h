// What the catalogue consists of, and its operations by topic: catalogue_queues.cc,
// catalogue_users.cc, catalogue_bootstrap.cc, catalogue_nodes.cc, catalogue_groups.cc, catalogue_moves.cc,
// catalogue_parts.cc, catalogue_dead_letters.cc, catalogue_subscriptions.cc, catalogue_upkeep.cc,
// catalogue_restore.cc.
// Each operation checks everything before it changes anything: an Error means that nothing was changed. A change raises the version by one,
// and the beginning of a restore by more; what changes nothing does not.
#pragma once

#include <map>
#include <set>

#include "system/base/checksum.h"
#include "system/base/limits.h"
#include "system/base/session/session_table.h"
#include "system/metadata/catalogue.h"
#include "system/metadata/catalogue/change_log.h"
#include "system/metadata/catalogue/frozen_catalogue.h"

namespace quern::metadata {

// Orders records by their names, and finds them by a name.
struct ByQueueName {
    using is_transparent = void;
    static const QueueName& name_of(const QueueName& name) { return name; }
    static const QueueName& name_of(const QueueRecord* record) { return record->name; }
    bool operator()(const auto& one, const auto& other) const { return name_of(one) < name_of(other); }
};

class CatalogueState {
public:
    explicit CatalogueState(const CatalogueBounds& bounds = {});

    void begin_entry(LogIndex entry, ClusterTime stamped);
    Reply apply(const Command& command);

    const QueueRecord* find_queue(const QueueName& name) const;
    const QueueRecord* find_queue(QueueId id) const;
    const UserRecord* find_user_by_key(const std::string& key_id) const;

    // Puts a record with all that is derived from it in its place; used by commands and by restore.
    void add_queue(QueueRecord record);
    void add_user(UserRecord record);

    FrozenCatalogue freeze(size_t chunk_bytes) const;
    // Fills an empty state. Returns false if the chunks are damaged.
    bool restore(const std::vector<Buffer>& chunks);
    uint64_t state_hash() const;
    // Says what does not fit together; empty if everything does.
    std::string find_contradiction() const;

    using Result = decltype(Reply::result);

    CatalogueBounds bounds;
    LogIndex index;
    ClusterTime time;
    ClusterId cluster;
    CatalogueVersion version;
    CatalogueVersion policy_version;
    ClusterTime name_freed;                  // when a deletion of a queue last began or ended
    RecordMap<QueueId, QueueRecord> queues;  // active and deleting
    RecordMap<std::string, UserRecord> users;
    ClusterRecord settings;
    bool uses_extensions = false;  // see extended_catalogue_format_version; stays set, since replies keep old records
    bool uses_totals = false;      // likewise, for totals_catalogue_format_version
    bool uses_topics = false;      // likewise, for topics_catalogue_format_version
    std::map<NodeId, NodeRecord> nodes;
    std::map<GroupId, GroupRecord> groups;
    SessionTable sessions;  // with replies as session_codec.h makes them
    RollingHash rolling;
    ChangeLog changes;
    ClusterTime freed_before_log;  // `name_freed` when the change log began

    // Derived.
    CatalogueVersion placement_version;  // see Catalogue::placement_version()
    // The active queues without their further parts. These are the records of `queues`, so no name is held twice.
    // Only store_queue() may put a record there.
    std::set<const QueueRecord*, ByQueueName> names;
    std::set<std::pair<QueueName, QueueId>> deleting;
    std::set<std::pair<QueueName, std::string>> sources;    // each dead-letter queue with those in `names` that name it
    std::map<GroupId, uint64_t> active_in_group;            // data groups
    std::set<std::pair<uint64_t, GroupId>> groups_by_load;  // the active ones
    std::map<GroupId, uint64_t> named_in_records;           // as `group` or `other`, of any queue
    std::set<QueueId> with_copy;                            // `other` is set
    std::set<QueueId> with_parts;                           // active queues that have or must have several
    std::set<QueueId> with_closing;                         // active topics that have closing subscriptions
    size_t active_topics = 0;
    std::map<std::string, std::string> key_owners;  // key id to user name
    std::map<UserId, std::string> user_names;
    struct Holding {
        uint64_t queues = 0;
        uint64_t bytes = 0;  // of their records
        bool operator==(const Holding&) const = default;
    };
    std::map<UserId, Holding> holdings;  // by who made the queues
    uint64_t queue_records_bytes = 0;

    bool bootstrapped() const { return static_cast<bool>(version); }
    size_t count_nodes(NodeStateKind state) const;  // of those that store data
    // Stores and announces a changed record, under the present version.
    NodeRecord update_node(NodeRecord record);
    void update_group(GroupRecord record);
    void forget_changes() {
        changes.restart(version);
        freed_before_log = name_freed;
    }

private:
    Result run(const Bootstrap& command);
    Result run(const CreateQueue& command, UserId principal);
    Result run(const DeleteQueue& command);
    Result run(const ForgetQueue& command);
    Result run(const SetQueueAttributes& command, UserId principal);
    Result run(const TagQueue& command);
    Result run(const SetQueueOwner& command);
    Result run(const CreateUser& command);
    Result run(const DeleteUser& command);
    Result run(const AddAccessKey& command);
    Result run(const RemoveAccessKey& command);
    Result run(const SetUserShare& command);
    Result run(const ResealAccessKey& command);
    Result run(const AddGrant& command);
    Result run(const RemoveGrant& command);
    Result run(const UpdateNode& command);
    Result run(const Tick& command);
    Result run(const Join& command);
    Result run(const SetNodeState& command);
    Result run(const SetTarget& command);
    Result run(const SettleGroup& command);
    Result run(const ForgetReplica& command);
    Result run(const SetCluster& command);
    Result run(const MoveQueue& command);
    Result run(const DecideMove& command);
    Result run(const ForgetCopy& command);
    Result run(const CreateGroup& command);
    Result run(const EndGroup& command);
    Result run(const AddPart& command);
    Result run(const ClosePart& command);
    Result run(const EndPart& command);
    Result run(const ChangeUpkeep& command);
    Result run(const RestoreUser& command);
    Result run(const RestoreQueue& command, UserId principal);
    Result run(const ChangeSubscription& command, UserId principal);

    // Returns why the command has to wait for the end of a backup or a restore.
    std::optional<Error> held_up(const Command& command) const;
    std::optional<Error> begin_cut(const ChangeUpkeep& command);
    std::optional<Error> begin_restore(const ChangeUpkeep& command);
    std::optional<Error> ask_to_stop(const ChangeUpkeep& command);
    std::optional<Error> check_restore(ClusterTime cut) const;

    // Returns the reply if the command's token decides it: the command is a repetition, or its token is refused.
    std::optional<Reply> recall(UserId user, const Token& token, uint64_t asked);
    // Returns the token under which the command is remembered (base/session/sdk_attempt.h).
    Token claim_token(const Command& command);
    CatalogueVersion raise_version();
    template <typename Record>
    Record announce(const Record& record) {
        changes.add(Change{version, record});
        return record;
    }
    // Announces a queue's record without its tags and policies: they may be long, and watchers share their links with clients.
    QueueRecord announce(const QueueRecord& record) {
        QueueRecord told = record;
        told.tags.clear();
        told.policies = {};
        changes.add(Change{version, std::move(told)});
        return record;
    }
    // Stores and announces a changed record of an active queue, and those of its other parts.
    QueueRecord update_queue(QueueRecord record);
    void share_with_parts(QueueRecord& whole);
    void remove_part(QueueRecord part, const PartTotals& totals);
    // Puts an active queue, or a part, into the state `deleting`, under the present version.
    QueueRecord begin_deletion(QueueRecord record);
    void replace_queue(const QueueRecord& record);
    void store_queue(QueueRecord record);
    // Returns why the queue may not have the dead-letter queue that its record names.
    std::optional<Error> check_dead_letter_queue(const QueueRecord& record, UserId asker) const;
    // Returns nothing if the user may hold `more`, otherwise an error that says how this would exceed its share.
    std::optional<Error> lacks_room(UserId user, const Holding& more) const;
    // Returns why a queue or topic may not get this record: it is too large for a topic, or for its owner's share.
    std::optional<Error> lacks_room_to_grow(const QueueRecord& before, const QueueRecord& after) const;
    // Adds a record to what its owner holds and to the groups that it names, or takes it out.
    void count_queue(const QueueRecord& record);
    void uncount_queue(const QueueRecord& record);
    void load_changed(GroupId group, int64_t by);
    UserRecord update_user(UserRecord record);
    // True if the change would leave nobody with a key and the permission to administer.
    bool ends_administration(const UserRecord& before, const UserRecord& after) const;
    bool another_administers(const std::string& name) const;
    void place_groups(const Bootstrap& command);
    void hash_reply(const Reply& reply);
    std::string find_queue_contradiction() const;
    std::string find_topic_contradiction() const;
    std::string find_user_contradiction() const;
    std::string find_placement_contradiction() const;
};

}  // namespace quern::metadata
