// What nodes say to each other on the peer port, after a handshake that proved both ends.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <variant>
#include <vector>

#include "system/base/large_variant.h"
#include "system/base/room.h"
#include "system/io/clock.h"
#include "system/metadata/catalogue.h"
#include "system/raft/types.h"
#include "system/wire/client_messages.h"
#include "system/wire/time_report.h"

namespace quern::wire {

// All raft messages for one node that one turn of the loop produced. Payloads are attachments.
struct RaftMessage {
    Uuid incarnation;  // of the group; a receiver of another incarnation drops the message (R11)
    raft::Message message;
};
Encoded encode_raft(std::span<const RaftMessage> messages);
Result<std::vector<RaftMessage>> decode_raft(const Frame& frame);

// Liveness of the link and one clock sample: the asker notes when it sent and received.
struct Ping {
    Instant sent;  // the asker's monotonic clock, echoed
};
struct Pong {
    Instant sent;                 // the ping's; only older versions read it
    WallReading wall;             // the answerer's clock
    std::vector<NodeId> reaches;  // nodes that answer the answerer's own pings
    Room room{};
    bool lacks_time = false;        // the answerer has had no cluster time for a while
    uint32_t level = newest_level;  // the highest that the answerer can work at
    bool ready = true;              // each of the answerer's replicas follows a leader, and has no damage to repair
    uint64_t messages_max = 0;      // that fit into the answerer's memory; 0: not reported
    uint64_t messages_held = 0;
    metadata::Impairments impairments = 0;  // that the answerer knows of without a test write
    TimeReport time{};
    std::vector<NodeId> slow_peers{};  // those of `reaches` that respond slowly, sorted
};
Encoded encode(const Ping& message);
Encoded encode(const Pong& message);
Result<Ping> decode_ping(const Frame& frame);
Result<Pong> decode_pong(const Frame& frame);

// Names the groups that the sender has begun to lead and answers for. A new connection gets all that it leads.
struct Leading {
    struct Group {
        GroupId id;
        Term term;
        bool operator==(const Group&) const = default;
    };
    std::vector<Group> groups;
};
Encoded encode(const Leading& message);
Result<Leading> decode_leading(const Frame& frame);

constexpr size_t asker_bytes_max = 256;

// With this a balancer passes on a client's request. The request's body follows as attachment, unchanged.
// `authorised_at` is the catalogue version the permission was judged at: a node that knows a newer policy_version
// refuses with stale_catalogue.
struct ForwardHeader {
    GroupId group;
    QueueId queue;
    CatalogueVersion record_version;
    CatalogueVersion authorised_at;
    UserId principal;
    int64_t deadline_ms = 0;  // left at sending
    uint32_t request_head_bytes = 0;
    // Commands that a balancer adds of itself; then there is no client request. queue/command.h says what their
    // `record_version` means; `authorised_at` is their `as_of`. seal_queue is answered with an image or a pre-copy.
    // `transfer` is a courier's. It brings a batch of one command (command_codec.h): a step of a transfer, or a Tick if
    // the courier only asks for its work. `cut` brings a client's CutRequest, which is about no queue.
    enum class Kind : uint8_t {
        client_request = 0,
        ensure_queue,
        drop_queue,
        seal_queue,
        adopt_queue,
        drop_copy,
        transfer,
        cut
    };
    Kind kind = Kind::client_request;
    QueueAttributes attributes;  // ensure_queue
    UserId owner{};              // likewise
    // What the answer may be, so that a node can judge whether it has room for it.
    enum class Answer : uint8_t { short_one = 0, peeked_messages = 1, received_messages = 2 };
    Answer answer = Answer::short_one;
    // False if the balancer has sent this request before, and it may have been done, or be done later.
    bool first_attempt = false;
    CatalogueVersion home{};  // of the queue's record
    // seal_queue: the image leaves out the contents of earlier messages. With 1, and not with 0, the group may leave
    // the queue open and answer with a pre-copy.
    MessageSeq contents_from{};
    uint32_t level = 0;    // the cluster's, if the request needs a certain one; an older balancer does not say it
    uint64_t courier = 0;  // transfer: tells the couriers of a queue apart
    Buffer asker{};        // for people: "USER KEY ADDRESS" of who receives, deletes, purges or asks why; may be empty
    bool accepts_late_deletes = false;  // of a delete: what the queue's attribute says, or else the cluster's setting
    std::string routes{};               // of a publish: see queue::Send
    SubscriptionId subscription{};      // transfer: whose backlog in a topic the courier delivers
};
struct Forward {
    ForwardHeader header;
    Buffer request;  // the client request's body, the image for adopt_queue, or the command for transfer; else empty
};
Encoded encode(const Forward& message);
Result<Forward> decode_forward(const Frame& frame);
// The answer is a Response (client_messages.h) in a forward_reply frame.

// Questions of balancers and nodes to the metadata group; linearizable, answered by its leader.
struct FindQueue {
    metadata::QueueName name;
};
struct FindQueueById {
    QueueId id;
};
struct FindUser {
    std::string key_id;
    UserId id{};  // if it is given, the key does not count
};
// What a balancer says of itself with each watch.
struct Announcement {
    NodeId node;
    std::string address{};  // "host:port" of its client port; empty: it knows none that others could dial
    uint32_t busy = 0;      // the share of time in which its loop works, in thousandths
    bool stores = false;    // its process is a storage node, too
    bool leaving = false;   // it is about to stop
    bool operator==(const Announcement&) const = default;
};
// See balancer/key_uses.h.
struct KeyUse {
    std::string key_id;
    ClusterTime at;
};
constexpr size_t key_uses_max = 16;  // in one watch
constexpr size_t keys_remembered_max = 100'000;
// The changes after `since`, at most 1,000 and what belongs to the last one's version; answered at once.
struct Watch {
    CatalogueVersion since;
    std::optional<Announcement> balancer{};
    bool has_couriers = false;  // it is a balancer, though it does not announce itself
    std::vector<KeyUse> uses{};
};
struct ListQueues {
    std::string account;
    std::string prefix;
    std::string after;
    uint32_t count_max = 1000;
    UserId user;                      // whose turn it takes; 0: the cluster asks for itself
    std::string dead_letter_queue{};  // see ListQueuesRequest
    bool with_places = false;         // the records have their groups and parts, besides ids, names and owners
};
struct ListUsers {
    std::string after;
    uint32_t count_max = 500;
    UserId user;  // likewise
};
struct ListDeleting {  // queues whose deletion or move is not finished, by id, without names and tags
    QueueId after;
};
struct GroupStatus {  // of all groups this node hosts; any node answers for itself
    bool load_alone = false;
    std::shared_ptr<const metadata::Look> look{};  // unless it is null, the answer has a report
};
struct Change {  // a catalogue command
    metadata::Command command;
};
struct TransferLeader {  // asked of the group's leader
    GroupId group;
    NodeId target;
};
// Two nodes tell each other of all nodes that they know. Any node answers, also while group 0 has no leader, so the
// records may be old.
struct Meet {
    std::vector<metadata::NodeRecord> nodes;
};
// A leader names queues that have no courier. The leader of group 0 passes them on to balancers (WatchAnswer).
struct CallCouriers {
    std::vector<QueueId> queues;
};
using Query = LargeVariant<FindQueue, FindQueueById, FindUser, Watch, ListQueues, ListUsers, ListDeleting, GroupStatus,
                           Change, TransferLeader, Meet, CallCouriers>;

struct QueueAnswer {
    std::optional<metadata::QueueRecord> record;
};
struct UserAnswer {
    std::optional<metadata::UserRecord> record;
};
struct WatchAnswer {
    bool reset = false;  // the change log did not reach back: start over with these
    std::vector<metadata::Change> changes;
    std::vector<metadata::NodeRecord> nodes;
    std::vector<metadata::GroupRecord> groups;
    bool more = false;  // changes were cut: they reach up to QueryReply::version, and there are newer ones
    // With `reset`: since this time only the names in `changes` have lost their queues. never(): that is not known.
    ClusterTime names_kept_since = ClusterTime::never();
    ClusterTime names_freed_until = ClusterTime::never();  // the names in `changes` had lost theirs by then
    // For a balancer that has announced itself: the addresses of some others.
    std::vector<std::string> balancers{};
    bool balancers_complete = false;      // false: the leader is new, and may not have heard of all
    std::vector<QueueId> need_courier{};  // only this balancer is told of them
    metadata::Nodes voters{};             // of group 0, while it moves; they may differ from both lists of its record
};
struct QueueListAnswer {
    std::vector<metadata::QueueRecord> records;
    bool more = false;
};
struct UserListAnswer {
    std::vector<metadata::UserRecord> records;
    bool more = false;
    std::vector<KeyUse> uses{};  // of those of their keys of which one is known
};
struct GroupStatusAnswer {
    struct Group {
        GroupId id;
        Term term;
        NodeId leader;
        bool is_leader = false;
        LogIndex commit;
        LogIndex applied;
    };
    std::vector<Group> groups;
    uint64_t queues = 0;
    uint64_t users = 0;
    std::vector<uint32_t> secrets{};                    // base/secret_fingerprints.h
    std::optional<metadata::ClusterRecord> settings{};  // from the leader of group 0 alone
    Moves moves{};
    std::optional<metadata::NodeLoad> load{};  // if that alone was asked for
    std::shared_ptr<const metadata::HealthReport> report{};
    std::optional<metadata::Evidence> evidence{};  // a node of an earlier release gives none
};
struct MeetAnswer {
    std::vector<metadata::NodeRecord> nodes;
};
struct ChangeAnswer {
    metadata::Reply reply;
};
struct QueryReply {
    Error error;  // not_leader carries `leader`
    NodeId leader;
    CatalogueVersion version;  // the answer was read at
    CatalogueVersion policy_version;
    ClusterId cluster;
    ClusterTime time;
    LargeVariant<std::monostate, QueueAnswer, UserAnswer, WatchAnswer, QueueListAnswer, UserListAnswer,
                 GroupStatusAnswer, ChangeAnswer, MeetAnswer>
        answer;
    uint32_t level = fixed_level;  // the cluster's
    metadata::QueueSettings settings{};
    int64_t time_lead_ms = -1;  // how far `time` is ahead of the time of day; -1: `time` may be that of an old entry
};
Encoded encode(const Query& query);
Encoded encode(const QueryReply& reply);
Result<Query> decode_query(const Frame& frame);
Result<QueryReply> decode_query_reply(const Frame& frame);

// Snapshot transfer: offer → reply(accepted) → chunks, each answered → reply(done). The last chunk leaves when all
// others have been answered.
struct SnapshotOffer {
    GroupId group;
    Uuid incarnation;
    NodeId from;
    Term term;
    raft::SnapshotMeta meta;
};
struct SnapshotChunk {
    GroupId group;
    LogIndex snapshot_index;
    uint64_t ordinal = 0;
    bool last = false;
    // Either a part of the encoded state (attachment), or bodies: attachment is all contents, one after
    // another.
    std::vector<BodyRef> bodies;
    // Bodies of the state that the sender does not have: a later entry dropped them, or they are damaged on all nodes
    // that it can ask. The receiver keeps those that it has itself.
    std::vector<BodyRef> absent;
    Buffer bytes;
    // Bodies that the sender is about to send. The receiver answers which of them it wants.
    std::vector<BodyRef> named{};
    uint64_t attempt = 0;  // from the reply to the offer; 0 from earlier versions
};
struct SnapshotReply {
    GroupId group;
    LogIndex snapshot_index;
    uint64_t ordinal = 0;           // of the chunk it answers
    bool accepted = false;          // false: stop
    bool done = false;              // installed and durable
    bool has_bodies = false;        // the receiver stores bodies of the group, so the sender should name them first
    std::vector<BodyRef> wanted{};  // those of SnapshotChunk::named that it lacks, in their order
    uint32_t chunks_max = 0;        // that may be in flight; 0 from earlier versions, which take one at a time
    uint64_t attempt = 0;           // tells this transfer from earlier ones, whose chunks may still be on their way
};
Encoded encode(const SnapshotOffer& message);
Encoded encode(const SnapshotChunk& message);
Encoded encode(const SnapshotReply& message);
Result<SnapshotOffer> decode_snapshot_offer(const Frame& frame);
Result<SnapshotChunk> decode_snapshot_chunk(const Frame& frame);
Result<SnapshotReply> decode_snapshot_reply(const Frame& frame);

}  // namespace quern::wire
