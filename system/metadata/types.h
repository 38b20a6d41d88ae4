// The records of the catalogue: queues, users, nodes and placement. Every record carries the catalogue
// version that last changed it.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <map>
#include <span>
#include <string>
#include <vector>

#include "system/base/buffer.h"
#include "system/base/feature_level.h"
#include "system/base/ids.h"
#include "system/base/queue_attributes.h"
#include "system/base/seldom.h"
#include "system/base/time.h"
#include "system/metadata/upkeep.h"

namespace quern::metadata {

constexpr const char* default_account = "000000000000";

// Returns the 12 digits of an account that may have a region before it.
inline std::string_view without_region(std::string_view account) { return account.substr(account.find(':') + 1); }

// Queue names are unique within an account and a region (docs/adr/0016).
struct QueueName {
    std::string account;  // 12 digits; outside the cluster's own region "REGION:ACCOUNT"
    std::string name;
    auto operator<=>(const QueueName&) const = default;

    bool is_of(std::string_view users_account) const { return without_region(account) == users_account; }
    bool has_region() const { return account.find(':') != std::string::npos; }
    std::string in_full() const { return account + ':' + name; }
};
// Administrators list the queues of all accounts and regions under this one. Names are then given in full.
constexpr std::string_view all_accounts = "*";

// A topic is a queue record whose name begins with this character. No queue's name has it, so a topic and a queue may
// share what users know as their name. It sorts behind all characters of queue names.
constexpr char topic_mark = '~';
constexpr bool is_topic_name(std::string_view name) { return name.starts_with(topic_mark); }
constexpr std::string_view without_topic_mark(std::string_view name) {
    return name.substr(is_topic_name(name) ? 1 : 0);
}

enum class QueueStateKind : uint8_t {
    active = 0,
    deleting = 1,  // nobody finds it by its name; the group has yet to confirm DropQueue
};

// A queue that one group cannot carry has several parts. Each is a queue of its own in its group, with a record of its
// own, and each of these records lists them all.
struct Parts {
    struct Part {
        QueueId id;
        bool closing = false;  // it takes no new sends, and ends when it is empty
        bool operator==(const Part&) const = default;
    };
    // Of the last change of this list or of the queue's receive wait; below evidence_level, of any change of the queue.
    CatalogueVersion version;  // 0: the queue has no parts, and may get none
    std::vector<Part> all;     // by id, so the first is the queue itself; empty if `version` is 0
    bool operator==(const Parts&) const = default;

    const Part* find(QueueId id) const {
        const auto found = std::ranges::find(all, id, &Part::id);
        return found == all.end() ? nullptr : &*found;
    }
    bool is_closing(QueueId id) const { return find(id) != nullptr && find(id)->closing; }
    size_t open_count() const { return static_cast<size_t>(std::ranges::count(all, false, &Part::closing)); }
};

// How many messages a partition has had sent, deleted and so on. queue/counter_table.h gives the positions.
using PartTotals = std::vector<uint64_t>;
constexpr size_t part_totals_max = 32;

// What a user may do, as a bit set.
enum class Action : uint8_t {
    send = 0,
    receive,
    delete_message,
    change_visibility,
    purge,
    get_attributes,
    set_attributes,
    create_queue,
    delete_queue,
    list_queues,
    peek,
    administer,  // users, nodes, cluster; it includes `observe`
    observe,     // the state of the cluster, and of the queues of all accounts; no message
    count
};
std::string_view action_name(Action action);
// Returns the action with this name, or `count`.
Action action_from(std::string_view name);
using ActionSet = uint32_t;
constexpr ActionSet action_bit(Action action) { return 1u << static_cast<unsigned>(action); }
constexpr ActionSet known_actions = (1u << static_cast<unsigned>(Action::count)) - 1;
// These allow everything, and every level of a cluster knows them.
constexpr ActionSet all_actions = known_actions & ~action_bit(Action::observe);
constexpr ActionSet queue_actions = all_actions & ~(1u << static_cast<unsigned>(Action::administer));

enum class Effect : uint8_t { allow = 0, deny = 1 };

// One test of a statement's Condition, in the words of IAM. It holds if the key matches one of the values.
struct Condition {
    std::string test;  // the operator, such as "ForAnyValue:StringLikeIfExists"
    std::string key;   // such as "aws:SecureTransport"
    std::vector<std::string> values{};
    bool operator==(const Condition&) const = default;
};

// One statement of a queue's policy.
struct Statement {
    Effect effect = Effect::allow;
    ActionSet actions = 0;
    std::vector<std::string> principals{};  // "*", "ACCOUNT" or "ACCOUNT/USER"
    std::vector<Condition> conditions{};    // all must hold; needs lossless_level
    bool operator==(const Statement&) const = default;
};

// Which queues may have a queue as their dead-letter queue.
enum class Sources : uint8_t { unsaid = 0, all, none, listed };

// What SQS clients have set about encryption. Quern only records it, and encrypts nothing. Needs lossless_level.
struct Encryption {
    enum class Managed : uint8_t { unsaid = 0, off, on };
    Managed managed = Managed::unsaid;  // SqsManagedSseEnabled
    std::string kms_key{};              // KmsMasterKeyId
    uint32_t key_reuse_seconds = 0;     // KmsDataKeyReusePeriodSeconds; 0: not set
    bool operator==(const Encryption&) const = default;
};

// What a delete does whose receipt is from an earlier receive of the message than the last.
enum class LateDeletes : uint8_t { as_cluster = 0, ignore, accept };

enum class FilterScope : uint8_t { attributes = 0, body };

// Says that a queue gets the messages of a topic.
struct Subscription {
    SubscriptionId id{};  // names its backlog, and stays when a closing subscription is opened again
    // The version of the latest subscribe that was no repetition. Users know the subscription by this, in its ARN.
    CatalogueVersion serial{};
    // If not 0, the version of the unsubscribe. It then matches nothing, and is removed once its backlog is empty.
    CatalogueVersion closed_at{};
    QueueName queue{};     // looked up for each batch; it need not exist
    bool raw = true;       // false: each message is wrapped in the JSON envelope of SNS
    std::string filter{};  // an SNS filter policy; empty: every message matches
    FilterScope filter_scope = FilterScope::attributes;
    std::string dead_letter_queue{};  // in the topic's account and region; empty: none

    // The balancer sets these three from the permissions of whoever named that queue.
    std::string subscriber{};  // "ACCOUNT/USER"
    bool may_send = false;
    bool may_send_dead_letters = false;

    std::string region{};       // in the topic's ARN, since a cluster may have no region of its own
    std::string endpoint{};     // the queue's ARN as an SNS client gave it; it is only kept
    std::string service_url{};  // at which that client reached the cluster, for the envelope's UnsubscribeURL
    bool operator==(const Subscription&) const = default;
};

// What a queue's record says of other queues and accounts. Its group needs none of it.
struct QueuePolicies {
    std::string dead_letter_queue{};  // of the same account; it is looked up by this name for each batch
    Sources sources = Sources::unsaid;
    std::vector<std::string> listed_sources{};
    std::vector<Statement> statements{};
    std::string document{};             // from which the statements were made; it is only kept
    bool throughput_per_group = false;  // likewise: SQS has the attribute, and Quern has no such limit
    Encryption encryption{};
    LateDeletes late_deletes = LateDeletes::as_cluster;  // of a standard queue; needs lossless_level
    uint8_t min_partitions = 1;  // the planner keeps so many open, whatever the load; above 1 needs lossless_level
    // These two are for topics, and need evidence_level.
    std::vector<Subscription> subscriptions{};            // by id; only ChangeSubscription changes them
    std::map<std::string, std::string> topic_settings{};  // SNS attributes that are only kept, such as DisplayName
    bool operator==(const QueuePolicies&) const = default;

    // True if it has something that formats below lossless_level lack.
    bool has_extensions() const {
        return encryption != Encryption{} || late_deletes != LateDeletes::as_cluster || min_partitions != 1 ||
               std::ranges::any_of(statements, [](const Statement& one) { return !one.conditions.empty(); });
    }
    bool takes_dead_letters_of(std::string_view queue) const {
        return sources == Sources::listed ? std::ranges::count(listed_sources, queue) > 0 : sources != Sources::none;
    }
};

constexpr bool is_fifo_name(std::string_view name) { return name.ends_with(".fifo"); }

struct QueueRecord {
    QueueId id;  // the version at which it was created
    QueueName name;
    GroupId group;
    QueueAttributes attributes;
    std::map<std::string, std::string> tags;
    CatalogueVersion version;  // of the last change, except of `move` and `other`: requests do not depend on those
    ClusterTime created;
    ClusterTime modified;
    UserId owner;             // whose share of the catalogue, of memory and of disks it takes
    CatalogueVersion home{};  // at which its last move was decided; 0: there was none
    CatalogueVersion move{};  // at which the move under way began; 0: there is none
    GroupId other{};          // may hold a closed copy: where it is going, or what a move has left behind; 0: none
    QueueStateKind state = QueueStateKind::active;
    Parts parts{};
    Seldom<QueuePolicies> policies{};
    Seldom<PartTotals> removed_totals{};  // the sum over its removed partitions, from evidence_level on
    bool operator==(const QueueRecord&) const = default;

    bool is_topic() const { return is_topic_name(name.name); }
    const Subscription* find_subscription(SubscriptionId wanted) const {
        const auto found = std::ranges::find(policies->subscriptions, wanted, &Subscription::id);
        return found == policies->subscriptions.end() ? nullptr : &*found;
    }
    // True for all parts but the first. Their names are "QUEUE/ID", which nobody can ask for.
    bool is_further_part() const { return !parts.all.empty() && parts.all.front().id != id; }
    bool has_part(QueueId part) const { return part == id || parts.find(part) != nullptr; }
    // True for a part that is to end. That is a move to its own group, and the decision "moved" deletes it.
    bool is_ending() const { return other == group; }
    // Returns the name on which permissions are judged.
    std::string_view whole_name() const { return std::string_view(name.name).substr(0, name.name.find('/')); }
    // Returns the attributes that its group obeys. The parts share the limit of leases.
    QueueAttributes attributes_in_group() const {
        QueueAttributes own = attributes;
        own.partitions = 1;
        own.fifo = is_fifo_name(name.name);
        own.topic = is_topic();
        // A topic's messages never expire, and the balancer checks their size without Quern's own bytes.
        if (own.topic) {
            own.retention_ms = int64_t{1} << 50;
            own.message_bytes_max = limits::message_bytes_max;
        }
        if (policies && policies->dead_letter_queue == whole_name()) own.receives_max = 0;
        if (const size_t count = parts.all.size(); count > 1) {
            const auto place =
                static_cast<uint64_t>(std::ranges::find(parts.all, id, &Parts::Part::id) - parts.all.begin());
            const uint64_t limit = own.leased_messages_max;
            own.leased_messages_max = std::max<uint64_t>(1, limit / count + (place < limit % count ? 1 : 0));
        }
        return own;
    }
};

// Applies to queues of the user's account whose name starts with `queue_prefix` (empty: all).
struct Grant {
    Effect effect = Effect::allow;
    ActionSet actions = 0;
    std::string queue_prefix;  // or a name and '$': that queue alone (authorise.h)
    auto operator<=>(const Grant&) const = default;
};

struct AccessKey {
    std::string id;        // public, e.g. "QK" + 18 characters
    Buffer secret_sealed;  // encrypted under the cluster's key-encryption key, never in clear here
    bool operator==(const AccessKey& o) const { return id == o.id && secret_sealed.text() == o.secret_sealed.text(); }
};

struct UserRecord {
    UserId id;  // the version at which it was created
    std::string name;
    std::string account;
    std::vector<AccessKey> keys;  // at most 2, so that keys can be rotated
    std::vector<Grant> grants;    // at most 64; one for each effect and prefix
    CatalogueVersion version;
    // The most that the user may hold of each thing that all users of a balancer share, in per cent, and its weight
    // when there is not enough (base/shares.h).
    uint8_t share = 100;
    bool operator==(const UserRecord&) const = default;
};

// What the planner does of itself. It always moves replicas off nodes that are draining or lost.
enum class Balance : uint8_t {
    off = 0,     // nothing
    repair = 1,  // it calls a node lost that has been silent for long
    on = 2,      // it also spreads replicas over hosts, zones and nodes
};

// The cluster settings that balancers need to serve queues.
struct QueueSettings {
    bool encrypted_disks = false;
    bool accepts_late_deletes = false;
    bool operator==(const QueueSettings&) const = default;
};

// What holds for the whole cluster.
struct ClusterRecord {
    uint32_t level = fixed_level;
    uint32_t replication = 3;            // voters of each data group
    uint32_t metadata_replicas = 5;      // voters of group 0, where there are so many nodes
    int64_t replace_after_ms = 600'000;  // a node that is silent for so long is lost
    Balance balance = Balance::on;
    Upkeep upkeep{};
    // Both need lossless_level.
    bool encrypted_disks = false;       // the operator declares that all data directories are on encrypted disks
    bool accepts_late_deletes = false;  // for standard queues whose own attribute does not say
    bool operator==(const ClusterRecord&) const = default;

    QueueSettings queue_settings() const { return {encrypted_disks, accepts_late_deletes}; }
};

// Names a field of the ClusterRecord.
enum class Setting : uint8_t {
    level = 0,
    replication,
    metadata_replicas,
    replace_after_ms,
    balance,
    encrypted_disks,
    late_deletes
};
constexpr std::array<std::string_view, 7> setting_names = {
    "level", "replication", "metadata_replicas", "replace_after_ms", "balance", "encrypted_disks", "late_deletes"};
constexpr std::array<std::string_view, 3> balance_names = {"off", "repair", "on"};
constexpr std::array<std::string_view, 2> encrypted_disks_names = {"off", "on"};
constexpr std::array<std::string_view, 2> late_deletes_names = {"ignore", "accept"};

// Returns the names of a setting's values; empty if its values are numbers.
constexpr std::span<const std::string_view> value_names(Setting setting) {
    if (setting == Setting::balance) return balance_names;
    if (setting == Setting::encrypted_disks) return encrypted_disks_names;
    if (setting == Setting::late_deletes) return late_deletes_names;
    return {};
}

//   active ←─→ draining ─→ removed
//      ↕                      ↑
//     lost ───────────────────┘
enum class NodeStateKind : uint8_t { active = 0, draining = 1, removed = 2, lost = 3 };
constexpr std::string_view state_name(NodeStateKind state) {
    constexpr std::array<std::string_view, 4> names = {"active", "draining", "removed", "lost"};
    return names[static_cast<size_t>(state)];
}

struct NodeRecord {
    NodeId id;
    NodeUuid uuid;  // 0 until the node first spoke; never changes after
    std::string host;
    uint16_t peer_port = 0;
    uint16_t client_port = 0;  // 0: no balancer there
    bool storage = true;
    NodeStateKind state = NodeStateKind::active;
    CatalogueVersion version;
    std::string zone{};    // nodes of one zone may fail together; empty: none was named
    NodeId certificate{};  // the number in the name of its certificate; 0: its id
    bool operator==(const NodeRecord&) const = default;

    bool has_address_of(const NodeRecord& other) const { return host == other.host && peer_port == other.peer_port; }
    NodeId certificate_number() const { return certificate ? certificate : id; }
};

// Lists of nodes are sorted.
using Nodes = std::vector<NodeId>;
inline bool has(const Nodes& nodes, NodeId node) { return std::binary_search(nodes.begin(), nodes.end(), node); }

enum class GroupStateKind : uint8_t {
    active = 0,
    ending = 1,  // it gets no more queues
    ended =
        2,  // it has no replicas, and all that hold it are leaving; the record stays, so that its id does not return
};

// Says where a group should be. Its own log says where it is: the leader compares the two, and takes the next step.
struct GroupRecord {
    GroupId id;
    Uuid incarnation;
    Nodes replicas;  // the voters with which the group last settled
    CatalogueVersion version;
    Nodes target{};         // the voters that it should have; empty: it is settled
    LogIndex settled_at{};  // where its log names `replicas`, or later; 0: it never moved
    Nodes held{};           // all nodes that may have data of it
    Nodes leaving{};        // those of `held` that must erase it
    Nodes first_voters{};   // the configuration with which it began
    Nodes founders{};       // those of them that it never settled without; only they may start with that configuration
    GroupStateKind state = GroupStateKind::active;
    bool operator==(const GroupRecord&) const = default;

    bool has_ended() const { return state == GroupStateKind::ended; }
    // Makes this the record of a group that began on `replicas` and never moved.
    void found() { held = first_voters = founders = replicas; }
    const Nodes& wanted() const { return target.empty() ? replicas : target; }
    // Returns the nodes that may take part in the group now.
    Nodes members() const {
        Nodes nodes = held.empty() ? replicas : held;
        std::erase_if(nodes, [this](NodeId node) { return has(leaving, node); });
        return nodes;
    }
};

}  // namespace quern::metadata
