// What a node's storage role is started with.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "system/base/client_limits.h"
#include "system/base/cluster_keys.h"
#include "system/base/table_sizes.h"
#include "system/io/network.h"
#include "system/metadata/types.h"
#include "system/storage/types.h"

namespace quern::replica {

class ReplicaObserver;

// Default for how much memory a node uses for the messages in its queues, without their bodies.
constexpr uint64_t message_memory_default = 4ull << 30;

struct ScrubOptions {
    Duration interval{};  // from the end of one round to the beginning of the next; zero: there are none
    uint64_t bytes_per_second = 16u << 20;
};

// When an initial member with an empty data directory may create the cluster (membership/joiner.h).
enum class Founding : uint8_t {
    if_all_are_empty,  // nothing says that the cluster has existed before
    never,             // this node has been a member of it
    ordered,           // an operator wants a new cluster, so a majority of the initial members is enough
};

// A change to a user that no user has asked for, and so no balancer has audited (node/admin_reset.h).
struct UserChange {
    std::string_view step;  // such as "add_key"
    std::string user;
    std::string key_id{};  // empty unless a key is added or removed
    Endpoint from{};
    ErrorCode result = ErrorCode::ok;
};

struct HostOptions {
    ClusterId cluster;
    NodeId self;
    Endpoint peer_at;
    const ClusterKeys* keys = nullptr;  // outlives the host
    // The cluster's first nodes, which found the metadata group. The list is the same on all of them. It is empty on
    // other nodes.
    std::vector<metadata::NodeRecord> nodes;
    std::vector<Endpoint> join;               // further peer ports at which to look for the cluster
    std::vector<metadata::NodeRecord> known;  // nodes that this one has heard of before it started
    metadata::NodeRecord own;                 // its address, zone and certificate
    Duration founding_pause{};                // see joiner.h
    Founding founding = Founding::if_all_are_empty;
    bool hold_expiry = false;  // the retention of all messages begins again at this start
    uint32_t data_groups = 4;
    uint32_t replication = 3;
    uint32_t level_max = newest_level;  // tests lower it, to play a node of an earlier version
    uint32_t first_level = newest_level;
    metadata::Balance first_balance = metadata::Balance::on;
    metadata::UserRecord first_user;  // its key is sealed
    Duration election_timeout = Duration::milliseconds(1000);
    Duration heartbeat_interval = Duration::milliseconds(100);
    Duration ping_interval = Duration::milliseconds(1000);
    size_t snapshot_entries = 50'000;
    storage::Options storage;
    ScrubOptions scrub;
    uint64_t message_memory_bytes = message_memory_default;
    TableSizes tables{};
    size_t greetings_max = limits::greetings_max;    // on the peer port
    std::function<void(const UserChange&)> audit{};  // runs on the leader of group 0; may be null
    std::function<void()> nodes_changed{};           // runs when Membership::addresses() has changed; may be null
    ReplicaObserver* observer = nullptr;
};

}  // namespace quern::replica
