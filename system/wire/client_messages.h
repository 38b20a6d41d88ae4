// What clients ask and get, as values: one Request and one Response, each a FlatBuffer head with message
// contents as attachments, so that bodies are never copied into or out of a FlatBuffer. A balancer
// passes a request's body on as it is; the leader's response reaches the client as it is.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <variant>
#include <vector>

#include "system/base/large_variant.h"
#include "system/base/result.h"
#include "system/base/session/token.h"
#include "system/metadata/command.h"
#include "system/metadata/load.h"
#include "system/metadata/observation.h"
#include "system/queue/command.h"
#include "system/queue/label.h"
#include "system/queue/receipt.h"
#include "system/wire/frame.h"

namespace quern::wire {

using ReceiptBytes = std::array<uint8_t, queue::receipt_bytes>;

// --- requests ---------------------------------------------------------------------------------------

struct SendRequest {
    std::vector<queue::SendEntry> entries;  // contents are spans into the request's body
    bool may_expire_unseen = false;         // see queue::Send
};
struct ReceiveRequest {
    uint32_t messages_max = 1;
    int64_t wait_ms = -1;        // -1: the queue's receive wait; 0: answer at once
    int64_t visibility_ms = -1;  // -1: the queue's
    // It takes nothing, and is answered with the number of ready messages. A receive should follow at once.
    bool question = false;
    std::string attempt{};  // FIFO: a receive with the same id gets the same messages, while their leases are unchanged
    bool within_queue_wait = false;  // `wait_ms` is only an upper bound on the queue's receive wait

    // Returns the wait in a queue with this receive wait.
    int64_t wait_ms_in(int64_t queue_wait_ms) const {
        return wait_ms < 0 || (within_queue_wait && queue_wait_ms < wait_ms) ? queue_wait_ms : wait_ms;
    }
};
struct DeleteRequest {
    std::vector<ReceiptBytes> receipts;
};
struct ChangeVisibilityRequest {
    struct Entry {
        ReceiptBytes receipt;
        int64_t visibility_ms = 0;  // with an error also queue::lease_as_it_is
        std::string error{};        // why the consumer could not handle the message
    };
    std::vector<Entry> entries;
    bool renews_expired = false;  // see queue::ChangeVisibility; the SQS gateway sets it

    bool has_errors() const {
        for (const Entry& entry : entries) {
            if (!entry.error.empty()) return true;
        }
        return false;
    }
};
struct PurgeRequest {};
struct PeekRequest {
    MessageSeq from;
    uint32_t messages_max = 1;
    // To page through all partitions: the one that `from` counts in. Earlier ones are left out, and later ones read from
    // their start. With 0, `from` applies to each. This does not go over the wire.
    QueueId from_partition{};
};
struct QueueStatusRequest {  // record and counters
    // Only the response's `record` and `settings` count. It then succeeds even if the queue's groups have no leader.
    // Balancers of earlier releases ignore this.
    bool record_only = false;
    // The client is about to change the record. This needs set_attributes instead of get_attributes, since a change
    // returns the record too. The response has no counters.
    bool for_change = false;
};
inline constexpr QueueStatusRequest queue_record_request{.record_only = true};

struct CreateQueueRequest {
    QueueAttributes attributes;
    std::map<std::string, std::string> tags;
    Seldom<metadata::QueuePolicies> policies{};
};
struct DeleteQueueRequest {};
struct SetAttributesRequest {
    QueueAttributes attributes;
    uint32_t mask = 0;  // metadata/validate.h
    Seldom<metadata::QueuePolicies> policies{};
    CatalogueVersion expected{};  // see metadata::SetQueueAttributes
};
struct ListQueuesRequest {
    std::string prefix;
    std::string after;  // continue behind this name
    uint32_t count_max = 1000;
    std::string account{};            // empty: the asker's own; others for administrators
    std::string dead_letter_queue{};  // if it is given: only the queues that have this one
    bool with_readable = false;       // of those: get_attributes on a queue counts as list_queues
};
struct CreateUserRequest {
    std::string name;
    std::string account;  // empty: the asker's
    // An access key that exists elsewhere, and is taken over. If both are empty, a key is drawn.
    std::string key_id{};
    std::string secret{};
};
struct DeleteUserRequest {
    std::string name;
};
struct ListUsersRequest {
    std::string after;  // continue behind this name
    uint32_t count_max = limits::listed_users_max;
    bool own = false;  // lists the asker alone, and needs no permission
};
struct GrantRequest {
    std::string user;
    metadata::Grant grant;
    bool revoke = false;
};
// A further key for the user, so that it can change over before the first one is removed.
struct AddKeyRequest {
    std::string user;
};
struct RemoveKeyRequest {
    std::string user;
    std::string key_id;
};
// Sets a user's share of what all users share, in per cent (metadata::UserRecord).
struct SetShareRequest {
    std::string user;
    uint8_t share = 100;
};
// Makes this user the owner of the queue, which takes its share from now on.
struct SetOwnerRequest {
    std::string user;
};
struct ClusterStatusRequest {
    std::shared_ptr<const metadata::Look> look{};  // unless it is null, the answer has an observation
};
struct TransferLeaderRequest {
    GroupId group;
    NodeId target;
};
struct SetNodeStateRequest {
    metadata::SetNodeState change;
};
struct SetClusterRequest {
    metadata::SetCluster change;
};
// Moves the queue of the request's name to another group. The answer comes when the queue takes requests there.
struct MoveQueueRequest {
    GroupId to;
    std::string account{};  // empty: the asker's own
};
// Removes tags first, then sets others.
struct TagQueueRequest {
    std::map<std::string, std::string> set;
    std::vector<std::string> remove;
};

// The next three go to the first part of a queue that has several, unless they name another by its id. With
// `covers_parts`, which the client library sets, the client asks the others too, and so must know them.
struct ExplainRequest {
    MessageSeq seq;  // 0: the queue as a whole
    bool covers_parts = false;
};
// Needs `receive` and `delete_message` on the queue, and `send` on the destination if there is one.
struct StartRedriveRequest {
    queue::StartRedrive redrive;
    bool covers_parts = false;
    bool surveys = false;  // it starts nothing, and is answered with the partition's share
};
struct CancelRedriveRequest {
    uint64_t id = 0;
};

// The next two are about a topic. See Request::is_topic for the other operations on topics.

// Needs `receive` on the topic. The response has the topic's record, and comes when its group obeys that. Of the change
// only step, mask and subscription count. An empty account of the subscription's queue stands for the topic's.
struct ChangeSubscriptionRequest {
    std::shared_ptr<const metadata::ChangeSubscription> change;  // never null
};
// Needs `purge` on the topic, and gets a PurgeResponse.
struct DiscardBacklogRequest {
    queue::DiscardBacklog discard;
};

// The rest is for administrators who take and restore backups (docs/adr/0018), or stop nodes.

struct UpkeepRequest {
    metadata::ChangeUpkeep change;
};
// The keys come with their secrets in clear. The balancer seals them.
struct RestoreUserRequest {
    std::shared_ptr<const metadata::RestoreUser> restore;  // never null
};
struct RestoreQueueRequest {
    std::shared_ptr<const metadata::RestoreQueue> restore;  // never null
};
// The queue is named by its id, and may be of any account.
struct RestoreMessagesRequest {
    Buffer page;  // queue/snapshot/backup_page.h
};
// Goes to the leader of one group. not_found: the leader does not have this cut, so the backup must begin anew.
struct CutRequest {
    enum class Step : uint8_t {
        begin = 0,  // these three are those of queue::HoldCut, for data groups
        keep,
        end,
        read,     // the page from message `number` of `queue` on; of group 0, that piece of its snapshot
        arrival,  // how far `queue` had taken in the batch `number` of `source`
    };
    Step step = Step::begin;
    GroupId group{};
    ClusterTime cut{};
    QueueId queue{};
    uint64_t number = 0;
    QueueId source{};
};

using Operation =
    LargeVariant<SendRequest, ReceiveRequest, DeleteRequest, ChangeVisibilityRequest, PurgeRequest, PeekRequest,
                 QueueStatusRequest, CreateQueueRequest, DeleteQueueRequest, SetAttributesRequest, ListQueuesRequest,
                 CreateUserRequest, DeleteUserRequest, ListUsersRequest, GrantRequest, ClusterStatusRequest,
                 TransferLeaderRequest, AddKeyRequest, RemoveKeyRequest, SetShareRequest, SetOwnerRequest,
                 SetNodeStateRequest, SetClusterRequest, MoveQueueRequest, TagQueueRequest, ExplainRequest,
                 StartRedriveRequest, CancelRedriveRequest, UpkeepRequest, RestoreUserRequest, RestoreQueueRequest,
                 RestoreMessagesRequest, CutRequest, ChangeSubscriptionRequest, DiscardBacklogRequest>;

struct Request {
    // The queue by id (as an earlier response gave it; saves the look-up by name) or by name. With both,
    // the id is tried and the name is for error texts and permissions.
    QueueId queue;
    std::string queue_name;
    Token token;              // mutating operations and receives; see queue and metadata commands
    int64_t deadline_ms = 0;  // from arrival; 0: the server's default. Long polls: besides wait_ms
    Operation operation;
    // Set in each attempt of a request by name that has a token: the cluster time when it was asked first. A request
    // on messages must not reach a queue that was created under this name since. 0: any queue of that name will do.
    ClusterTime begun;
    // True if no earlier attempt of this request can have been done, or be done later. Then a full queue can refuse it
    // without a note in the log.
    bool first_attempt = false;
    // The version of the queue's parts that the client knows. With another one a request on messages is not passed on.
    CatalogueVersion parts_known{};
    // If not 0, the client has another partition to go to. The balancer then responds not_leader once it has for so long
    // both known the queue's newest partition and found no leader of this partition's group. Only a receive gets that
    // response after an attempt that may have been applied.
    uint32_t leader_patience_ms = 0;
    // True if the request is about a topic, whose `queue_name` has metadata::topic_mark. Without it a topic is not
    // found, by name or by id, and with it no queue is. A send is then a publish, whose contents are laid out as
    // publication.h says. Create, delete, set attributes, tag, set owner, status, move and list work as for queues; a
    // listing's prefix and names have the mark. Requests of administrators that give only an id need not set it.
    bool is_topic = false;
};

// --- responses --------------------------------------------------------------------------------------

struct SendResponse {
    std::vector<queue::SendResult> results;  // in the order of the entries
    // The rest is about a publish.
    std::vector<SubscriptionId> unattended{};  // for the balancer: these need a courier
    SubscriptionId slowest{};                  // with queue_full: who has yet to get the topic's oldest message
    std::string slowest_queue{};               // the balancer adds the name of its queue
};
struct ReceivedMessage {
    MessageSeq seq;
    ReceiptBytes receipt{};
    uint32_t receive_count = 0;
    ClusterTime sent;
    ClusterTime first_received;
    ClusterTime leased_until;
    Buffer content;  // body, then attributes, then label
    uint32_t body_bytes = 0;
    uint32_t label_bytes = 0;

    std::string_view body() const { return content.text().substr(0, body_bytes); }
    std::string_view attributes() const {
        return content.text().substr(body_bytes, content.size() - body_bytes - label_bytes);
    }
    // The result refers to `content`.
    queue::Label label() const { return queue::decode_label(content.span(), label_bytes).value_or(queue::Label{}); }
};
struct ReceiveResponse {
    std::vector<ReceivedMessage> messages;
    uint64_t ready = 0;         // the answer to a question
    bool dead_letters = false;  // the receive has met messages that are dead letters now
    // The client library lists the partitions in which it found no leader. This does not go over the wire.
    std::vector<QueueId> skipped{};
};
struct DeleteResponse {
    std::vector<ErrorCode> results;
};
struct ChangeVisibilityResponse {
    std::vector<ErrorCode> results;
};
struct PurgeResponse {
    uint64_t purged = 0;
    CatalogueVersion record_version{};  // see queue::PurgeReply
};
struct PeekResponse {
    struct Message {
        ReceivedMessage message;  // without receipt
        uint8_t state = 0;        // queue::GroupState::MessageState
    };
    std::vector<Message> messages;
};
struct QueueStatusResponse {
    metadata::QueueRecord record;
    queue::Counters counters;
    ClusterTime oldest_sent = ClusterTime::never();
    NodeId leader;
    ClusterTime now;  // when the leader answered; the time of its last log entry may be much earlier
    // The client library adds up the answers of all parts, and lists them here. This does not go over the wire.
    struct Part {
        QueueId id;
        GroupId group;
        LogIndex index;
        bool closing = false;
        queue::Counters counters;
    };
    std::vector<Part> parts{};
    queue::Transfers transfers{};
    metadata::QueueSettings settings{};  // the cluster's, as the balancer knows them
};
struct QueueResponse {  // create, set attributes, delete
    metadata::QueueRecord record;
};
struct ListQueuesResponse {
    std::vector<std::string> names;
    bool more = false;
    CatalogueVersion version;      // all pages of a listing should show the same one
    std::vector<UserId> owners{};  // of the queues, in the same order
};
struct CreateUserResponse {  // and a further key
    std::string key_id;
    std::string secret;  // shown once
};
struct ListUsersResponse {
    struct User {
        std::string name;
        std::string account;
        std::vector<std::string> key_ids;
        std::vector<metadata::Grant> grants;
        uint8_t share = 100;
        UserId id{};
        std::vector<ClusterTime> keys_used{};  // beside key_ids, or empty; 0: no use is known
    };
    std::vector<User> users;
    bool more = false;
    std::string region{};  // of the cluster; empty: it has none, or an older balancer responded
    std::map<std::string, std::string> settings{};  // see node::Config::compared_settings; empty from an older one
};
// What the planner and the leaders of groups are doing, one sentence each.
struct Moves {
    std::vector<std::string> under_way;
    std::vector<std::string> waits;                // what cannot go on, and why
    std::optional<metadata::Capacity> capacity{};  // from a planner that has asked for the nodes' loads
    std::vector<std::string> next{};               // the planner's steps that have not ended, with reason and size
    std::map<NodeId, uint32_t> leaving_mib{};      // of messages, on nodes that are draining or lost
};
struct ClusterStatusResponse {
    struct Node {
        metadata::NodeRecord record;
        bool reachable = false;
        // Fingerprints of the cluster's secrets that it has; the first is the one it uses.
        std::vector<uint32_t> secrets{};
        std::optional<metadata::Evidence> evidence{};  // a balancer of an earlier release gives none
    };
    struct Replica {
        NodeId node;
        bool leader = false;
        bool reachable = false;
        LogIndex applied;
    };
    struct Group {
        GroupId id;
        Term term;
        NodeId leader;  // 0: none known
        LogIndex commit;
        std::vector<Replica> replicas;  // also those that are on their way in or out
        metadata::Nodes target{};       // see metadata::GroupRecord
        metadata::Nodes leaving{};
    };
    ClusterId cluster;
    CatalogueVersion version;
    uint64_t queues = 0;
    uint64_t users = 0;
    std::vector<Node> nodes;
    std::vector<Group> groups;
    bool healthy = false;                               // every group has a leader and all its replicas
    std::optional<metadata::ClusterRecord> settings{};  // nothing: the leader of group 0 did not answer
    Moves moves{};
    std::shared_ptr<const metadata::Observation> observation{};  // null unless it was asked for

    // Returns how many groups have data on the node, or may have.
    size_t groups_on(NodeId node) const {
        return static_cast<size_t>(std::ranges::count_if(groups, [node](const Group& group) {
            return metadata::has(group.leaving, node) || std::ranges::count(group.replicas, node, &Replica::node) > 0;
        }));
    }
};
struct OkResponse {};
// For the balancer that moves a queue. No client gets it.
struct QueueImageResponse {
    Buffer image;                   // queue/transfer/queue_image.h
    bool unused = false;            // see QueueImageParts
    MessageSeq precopy_end{};       // likewise
    metadata::PartTotals totals{};  // likewise
};
// Comes with the error parts_changed.
struct PartsResponse {
    metadata::Parts parts;            // if their version is 0, it lists the queue alone
    CatalogueVersion record_version;  // of two answers, the one with the higher version is the newer one
    int64_t receive_wait_ms = 0;      // the queue's attribute
};

struct ExplainResponse {
    std::vector<queue::Finding> findings;
};
struct RedriveResponse {  // start, cancel
    uint64_t id = 0;
    uint64_t moved = 0;
    queue::RedriveShare share{};  // for a survey; without a partition if that has no messages
};
// For a courier. A client gets only `admitted`, for a RestoreMessagesRequest whose page is a batch.
struct TransferResponse {
    queue::TransferWork work{};            // from the source
    std::vector<ReceivedMessage> batch{};  // likewise: the messages of its batch, as far as they can be read
    queue::AdmitReply admitted{};          // from the target
    std::vector<std::string> errors{};     // the last ones of the batch's messages; may be shorter or longer
};

struct CutResponse {
    bool reached = false;  // the group's time has passed the cut, so it can be read
    Buffer page{};         // of group 0: empty after the last piece
    // Where the next page begins; queue 0: there is none. For an arrival, `number` is the last message that was taken in.
    QueueId queue{};
    uint64_t number = 0;
};

using ResponseBody = LargeVariant<OkResponse, SendResponse, ReceiveResponse, DeleteResponse, ChangeVisibilityResponse,
                                  PurgeResponse, PeekResponse, QueueStatusResponse, QueueResponse, ListQueuesResponse,
                                  CreateUserResponse, ListUsersResponse, ClusterStatusResponse, QueueImageResponse,
                                  PartsResponse, ExplainResponse, RedriveResponse, TransferResponse, CutResponse>;

struct Response {
    Error error;  // code ok: the request was applied (or read) and `body` is the answer
    // The position at which it happened (docs/internals/architecture.md, "Overview"); zero where there is none.
    QueueId queue;
    GroupId group;
    LogIndex index;
    ClusterTime time;
    NodeId leader;  // who answered, or who leads as far as is known (not_leader)
    ResponseBody body;
};

// --- codecs -----------------------------------------------------------------------------------------

// A message as it lies in a frame: `head_bytes` of FlatBuffer, then attachments.
struct Encoded {
    Buffer head;
    BufferChain attachments;
};
Encoded encode(const Request& request);  // copies the contents of a send
// Encodes a send whose entries' contents are, one after another, the bytes of `contents`. These are not copied.
Encoded encode(const Request& request, BufferChain contents);
Encoded encode(const Response& response);
// `body` is verified first (depth, tables, identifier, alignment), then sizes and ranges are checked. Whether names are
// UTF-8 and counts keep their limits is not checked here. Spans and Buffers of the result refer to `body`.
// protocol_error; unsupported_operation for an operation unknown to this version.
Result<Request> decode_request(const Buffer& body, uint32_t head_bytes);
Result<Response> decode_response(const Buffer& body, uint32_t head_bytes);

// Returns a stable name, for logs, metrics and histories: "send", "receive", …
std::string_view operation_name(const Operation& operation);
// Returns the permission that the operation needs.
metadata::Action required_action(const Operation& operation);
// True if a client has to ask each part of a queue that has several, or to choose one.
bool goes_to_parts(const Operation& operation);
bool covers_parts(const Operation& operation);  // the field of that name
bool is_record_only(const Operation& operation);
bool has_labels(const SendRequest& send);
// True for an operation on messages that a cluster below ordered_level does not know.
bool needs_ordered_level(const Operation& operation);
// True if the operation changes state when applied, and so needs a token to be retried safely.
bool mutates(const Operation& operation);

}  // namespace quern::wire
