// Commands of the metadata group (group 0) and their replies.
#pragma once

#include <optional>
#include <variant>

#include "system/base/large_variant.h"
#include "system/base/result.h"
#include "system/base/session/token.h"
#include "system/metadata/types.h"

namespace quern::metadata {

// The first command of a cluster: names its nodes and places group 0 and `data_groups` groups on them
// (placement.h). Later ones are refused with already_exists. Its reply is the first user.
struct Bootstrap {
    ClusterId cluster;
    std::vector<NodeRecord> nodes;
    uint32_t data_groups = 1;
    uint32_t replication = 3;  // 1 to 7; all storage nodes where there are fewer
    Uuid seed;                 // incarnations of the groups are derived from it
    UserRecord first_user;     // the administrator; without grants it may do everything
    uint32_t level = newest_level;
    Balance balance = Balance::on;
};

// Idempotent when the attributes agree (those not given are the defaults; tags do not count), else
// queue_already_exists. Goes to the data group with the fewest queues (lowest id on a tie). A user may own as many
// queues, and as many bytes of their records, as it leaves free for others; beyond that the command is refused with
// over_limit. While a deleted queue of that name is not forgotten yet, nothing is changed and the reply is the old
// queue's record, in state deleting. That queue has to be dropped and forgotten first, so that two queues never take
// requests under one name.
struct CreateQueue {
    QueueName name;
    QueueAttributes attributes;
    std::map<std::string, std::string> tags;
    Seldom<QueuePolicies> policies{};
    // Sorted. From evidence_level on, the leader names groups that get the queue only if there is no other.
    std::vector<GroupId> avoided{};
};
// Commands that name a queue may also say which incarnation of it is meant: if the name belongs to another
// one by now they are refused with stale_catalogue. Id 0: whichever has the name.

// Deletes a queue: nobody finds it by its name any more. Until ForgetQueue its record stays, in state `deleting`, and
// nobody can take the name again. A move that is under way is decided: the queue stays.
struct DeleteQueue {
    QueueName name;
    QueueId queue = {};
};
// Forgets the record of a deleted queue, once its data group has confirmed DropQueue. Refused for an active queue, and
// while another group may hold a copy or one of its parts is left; does nothing for an unknown one.
struct ForgetQueue {
    QueueId queue;
};
struct SetQueueAttributes {
    QueueName name;
    QueueAttributes attributes;  // the whole set; `mask` says which fields count
    uint32_t mask = 0;           // bit per field, see validate.h
    QueueId queue = {};
    Seldom<QueuePolicies> policies{};  // `mask` says which of these count, too
    CatalogueVersion expected{};       // queue_changed unless the record is at this version; 0: any
};
// Gives the queue to another user of the same account, whose share it takes from now on.
struct SetQueueOwner {
    QueueName name;
    std::string user;
    QueueId queue = {};
};
// Removes tags first, then sets others.
struct TagQueue {
    QueueName name;
    std::map<std::string, std::string> set;
    std::vector<std::string> remove;
    QueueId queue = {};
};
struct CreateUser {
    std::string name;
    std::string account;
    AccessKey key;
};
// This, and what takes a key or a permission away, is refused with invalid_argument if nobody could
// administer the cluster afterwards.
struct DeleteUser {
    std::string name;
};
struct AddAccessKey {
    std::string user;
    AccessKey key;
};
struct RemoveAccessKey {
    std::string user;
    std::string key_id;
};
// Joins the grant of the same effect and prefix, if there is one.
struct AddGrant {
    std::string user;
    Grant grant;
};
// Removes the grants equal in effect and prefix for these actions.
struct RemoveGrant {
    std::string user;
    Grant grant;
};
// 1 to 100 per cent.
struct SetUserShare {
    std::string user;
    uint8_t share = 100;
};
// Replaces the sealed secret of an access key by the same secret, sealed under the cluster's present key-encryption
// key. Does nothing if the access key is gone.
struct ResealAccessKey {
    std::string user;
    AccessKey key;
};
// Records what a node knows of itself: its address, its zone and, once, the uuid of its disk (0: as it is). The node is
// found by its id. Its state stays.
struct UpdateNode {
    NodeRecord node;
};

// The commands from here to SetCluster need elastic_level; those on queues and on whole groups mobile_level.

// Adds a node under the next id; the reply is its record. The same uuid gets the same id again. A node that had the
// address is lost from now on.
struct Join {
    NodeRecord node;  // without id and state
};
// Changes a node's state. Draining needs `replication` other active nodes. Only a node that is not active and holds
// nothing can be removed, and it never comes back.
struct SetNodeState {
    NodeId node;
    NodeStateKind state = NodeStateKind::active;
    // For removal: the node will never erase what it holds of groups that have settled without it.
    bool gone = false;
};
// The next three are refused with stale_catalogue unless the group's record is still at `version`. So one that comes
// late, or twice, changes nothing.

// Says where a group should go: to `replication` active nodes, of which none has yet to erase it.
struct SetTarget {
    GroupId group;
    Nodes nodes;
    CatalogueVersion version;
};
// Says that the group's committed configuration at `index` is its target. All others that hold it are leaving.
struct SettleGroup {
    GroupId group;
    Nodes nodes;
    LogIndex index;
    CatalogueVersion version;
};
// Says that a leaving node has erased its replica.
struct ForgetReplica {
    GroupId group;
    NodeId node;
    CatalogueVersion version;
};
// The next three move a queue to another group; the reply is its record. They are refused with stale_catalogue if the
// record is not the one on which they were decided.

// Begins a move. None may begin while `other` is set.
struct MoveQueue {
    QueueId queue;
    GroupId to;
    CatalogueVersion version;  // of the queue's record
};
// Decides whether the queue has moved or stayed. Of two opposite decisions the first one wins.
struct DecideMove {
    QueueId queue;
    CatalogueVersion move;
    bool moved = false;
    PartTotals totals{};  // of a partition that this removes
};
// Says that both groups know of the decision at `home`, and that `other` has no copy any more.
struct ForgetCopy {
    QueueId queue;
    CatalogueVersion home;
};
// Makes a data group on `replication` active nodes. `group` must be the next id, so a repetition makes no second one.
struct CreateGroup {
    GroupId group;
    Nodes nodes;
};
// Lets a data group get no more queues, and ends it if no record names it any more. The last active one is refused.
struct EndGroup {
    GroupId group;
};
// The next three change the parts of a queue; the reply is a record. They are refused with stale_catalogue unless the
// parts are still at `version`.

// Makes another part in this group, if the attribute `partitions` allows it. It counts as a queue of the owner.
struct AddPart {
    QueueId queue;
    GroupId group;
    CatalogueVersion version;
};
// Lets a part take no new sends, or take them again. The first part never closes.
struct ClosePart {
    QueueId part;
    bool closing = true;
    CatalogueVersion version;
};
// Begins to end a part that closes. This is a move to its own group: "moved" deletes it, and is decided only if the
// sealed part is empty.
struct EndPart {
    QueueId part;
    CatalogueVersion version;
};
// Changes one setting. The level only rises, and is the only one that can be set below elastic_level.
struct SetCluster {
    Setting setting = Setting::level;
    int64_t value = 0;
};
// The next three need upkeep_level.

// Changes the cluster's Upkeep. A step that names a cut or a restore that is over gets not_found.
struct ChangeUpkeep {
    enum class Step : uint8_t {
        // `time` is the cut, and `number` the cutter. queue_changed: a queue is moving, so ask again soon.
        // already_exists: somebody else is taking a backup.
        begin_cut = 0,
        keep_cut,
        end_cut,
        note_backup,  // `time` is its cut, and `number` the interval
        // `time` is the backup's cut, and `number` its catalogue's version. The cluster must have no queue, unless it
        // is restoring this backup already. Its version leaps beyond that one, so no id of the old cluster comes again.
        begin_restore,
        end_restore,
        wish_to_stop,  // `nodes`
        // `nodes` take the reservation over from whoever got it at `time`. queue_changed: another one was faster.
        reserve_stop,
        begin_restore_in_send_order,  // from evidence_level; only the step that began a restore can resume it
    };
    Step step = Step::begin_cut;
    ClusterTime time{};
    int64_t number = 0;
    Nodes nodes{};
};
constexpr std::array<std::string_view, 9> upkeep_step_names = {
    "begin_cut",    "keep_cut",      "end_cut",
    "note_backup",  "begin_restore", "end_restore",
    "wish_to_stop", "reserve_stop",  "begin_restore_in_send_order"};
// Makes a user of a backup, with a new id. A user who has that name already stays as he is.
struct RestoreUser {
    ClusterTime cut;
    UserRecord user;
};
// Makes a queue of a backup, with a new id; the reply is its record. Name, attributes, tags and policies count.
struct RestoreQueue {
    ClusterTime cut;
    QueueRecord queue;
    std::string owner{};  // if there is no such user, the queue is the asker's
    // False: the queue is paused and has one part, so that its messages can be put in. If it exists, it stays as it is.
    bool opens = false;
};
// Changes one subscription of a topic; the reply is the topic's record. Needs evidence_level.
struct ChangeSubscription {
    enum class Step : uint8_t {
        // Finds it by `queue`. If it is open and the fields of `mask` agree, nothing changes; if they differ, the error
        // is already_exists. A closing one is opened again, with the same id and a new serial.
        subscribe = 0,
        set,          // finds it by `serial`, or if that is 0 by `queue`, and takes the fields of `mask`; not_found
                      // unless it is open
        unsubscribe,  // finds it likewise; does nothing unless it is open
        remove,       // only the cluster does this; does nothing unless `id` and `closed_at` still agree
    };
    // The bits of `mask`.
    static constexpr uint32_t raw_bit = 1, filter_bit = 2, filter_scope_bit = 4, dead_letter_queue_bit = 8;

    Step step = Step::subscribe;
    Subscription subscription{};
    uint32_t mask = 0;
    QueueName name{};  // of the topic
    QueueId topic{};   // see DeleteQueue
};
// Lets time pass (session expiry).
struct Tick {};

struct Command {
    Token token;
    UserId principal;
    LargeVariant<Bootstrap, CreateQueue, DeleteQueue, ForgetQueue, SetQueueAttributes, TagQueue, CreateUser, DeleteUser,
                 AddAccessKey, RemoveAccessKey, AddGrant, RemoveGrant, UpdateNode, Tick, SetUserShare, ResealAccessKey,
                 SetQueueOwner, Join, SetNodeState, SetTarget, SettleGroup, ForgetReplica, SetCluster, MoveQueue,
                 DecideMove, ForgetCopy, CreateGroup, EndGroup, AddPart, ClosePart, EndPart, ChangeUpkeep, RestoreUser,
                 RestoreQueue, ChangeSubscription>
        operation;
    // The version at which the principal's permission was judged. Below policy_version() the command is
    // refused with stale_catalogue, so that a revoked key changes nothing once its revocation is applied.
    // 0 for what the cluster does of itself.
    CatalogueVersion authorised_at = {};
};

// Returns the lowest level of the cluster at which the command is carried out.
uint32_t level_needed(const Command& command);

// stale_catalogue is not remembered, nor a creation that has to wait: the command may come again with its token.
// The record after the command where there is one (for a deleted queue: as it was, state deleting).
struct Reply {
    LargeVariant<std::monostate, QueueRecord, UserRecord, NodeRecord, Error> result;
    CatalogueVersion version;  // of the catalogue after the command
    bool repeated = false;
};

}  // namespace quern::metadata
