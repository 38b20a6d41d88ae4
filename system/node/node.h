// The composition root: one node of the cluster, in either role or both, on any Env. quernd runs it on system/os, and
// the simulator runs the same code in its own world.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "system/base/address_range.h"
#include "system/base/client_limits.h"
#include "system/base/telemetry/audit_log.h"
#include "system/io/env.h"
#include "system/replica/host/host.h"
#include "system/replica/host/registry/options.h"

namespace quern {
class SpanLog;
namespace balancer {
class Balancer;
}
namespace console {
class Door;
}
namespace door {
class Door;
}
namespace http {
class Pages;
class Port;
}  // namespace http
namespace replica {
class Joiner;
}
}  // namespace quern

namespace quern::node {

class NodePages;
class WaitingPort;
using replica::Founding;

enum class Role : uint8_t { all, balancer, storage };

struct Config {
    Role role = Role::all;
    NodeId self;  // 0: the cluster gives the id, or a balancer draws one
    ClusterId cluster;
    Endpoint client_at;                // balancer, all
    Endpoint peer_at;                  // storage, all
    std::optional<Endpoint> admin_at;  // health, metrics and console over HTTP (node_pages.h); nothing: off
    std::optional<Endpoint> sqs_at;    // balancer, all: the API of Amazon SQS over HTTP; nothing: off
    // Returns a file of the console's page, for those who work on it. Null: the files in the program count.
    std::function<std::optional<std::string>(std::string_view name)> console_files;
    std::string sqs_region;     // its queues have plain names; empty: all regions have the same queues
    std::string sqs_url;        // at which clients reach `sqs_at`, perhaps with a path; empty: as each request says
    bool sqs_deferred = false;  // the SQS port stays closed until Node::start_door() is called
    bool sqs_region_in_urls = false;                  // queue URLs name the region even if it is `sqs_region`
    bool sqs_retry_recognition = true;                // false: every attempt of an SDK is a new call
    Duration http_idle_time = Duration::seconds(75);  // after which an unused HTTP connection is closed
    std::vector<AddressRange> trusted_proxies;        // who may say for which client a request is
    bool emulator = false;                            // a single node for tests; it accepts any SQS credentials
    bool sqs_enforces_policies = true;                // false, in an emulator: their text is only recorded
    std::string sns_signing_cert_url;                 // see balancer::Options::signing_cert_url
    // The settings that change responses, by their keys. A backup records them, and a restore compares them. Any user
    // may read them.
    std::map<std::string, std::string> compared_settings;
    // The cluster's secrets, 32 bytes each. The first is used; the others are accepted as well, while secrets are
    // replaced (base/cluster_keys.h).
    std::vector<std::vector<uint8_t>> cluster_secrets;
    std::vector<metadata::NodeRecord> nodes;  // the first storage nodes, equal on all of them
    std::vector<Endpoint> join;               // peer ports of nodes to ask for the others; needed without `nodes`
    std::string advertised_host;              // where others reach a node that joins; empty: the host of `peer_at`
    bool announce = true;                     // see balancer::Options
    bool notes_key_uses = false;              // likewise
    bool names_askers = true;                 // likewise
    std::string zone;
    NodeId certificate;                 // the number in the name of the node's certificate, if `self` is 0
    uint32_t level_max = newest_level;  // see replica::HostOptions
    // Of a new cluster.
    uint32_t first_level = newest_level;
    metadata::Balance first_balance = metadata::Balance::on;
    Founding founding = Founding::if_all_are_empty;
    // How long a founder waits for members to call. They dial twice in this time.
    Duration founding_pause = Duration::milliseconds(1200);
    bool hold_expiry = false;  // see replica::HostOptions
    uint32_t data_groups = 4;
    uint32_t replication = 3;
    // The administrator of a new cluster.
    UserId admin_id;  // all further ids count up from it (metadata/founding_ids.h); 0: from 1
    std::string admin_key_id = "admin";
    std::string admin_secret;
    std::string admin_account = metadata::default_account;
    Duration election_timeout = Duration::milliseconds(1000);
    Duration heartbeat_interval = Duration::milliseconds(100);
    Duration ping_interval = Duration::milliseconds(1000);
    size_t snapshot_entries = 50'000;
    // How many descriptors the process may open; 0: no limit. Up to half of them are for connections of clients.
    uint64_t descriptors_max = 0;
    uint64_t client_memory_bytes = limits::client_memory_default;     // of the balancer, for its clients
    uint64_t message_memory_bytes = replica::message_memory_default;  // of the storage role
    TableSizes tables{};
    storage::Options storage;
    replica::ScrubOptions scrub;
    SpanLog* spans = nullptr;   // null: nothing is traced; must outlive the node
    AuditLog* audit = nullptr;  // null: the ordinary log; must outlive the node
    AuditLevel audit_level = AuditLevel::changes;
    replica::ReplicaObserver* observer = nullptr;  // the harness's; must outlive the node
};

constexpr uint32_t data_groups_max = limits::groups_max - 1;  // group 0 is the catalogue

// Checks the configuration. The error invalid_argument names a field that is wrong or missing.
Result<void> validate(const Config& config);
// The part of that for `sqs_url`. Its error does not name the field.
Result<void> validate_sqs_url(const Config& config);

// Returns the DNS name that the node's certificate must have if the network uses TLS. It names node 0 if any
// node's name will do.
std::string certificate_name(const Config& config);
// Returns the number for which a certificate with these names lets this node speak; 0 if it does not.
NodeId certified_node(const Config& config, const std::vector<std::string>& names);

class Node {
public:
    // `fatal` is called once if the node must stop because its disk failed, or it was removed from the cluster.
    Node(Env& env, Config config, Callback<void(const Error&)> fatal);
    ~Node();
    Node(const Node&) = delete;
    Node& operator=(const Node&) = delete;

    // `waits` runs first if the start depends on other nodes, which may take any time.
    void start(Callback<void(Result<void>)> ready, Callback<void()> waits = {});
    // Opens the SQS port of a started node. Only a node with `sqs_deferred` needs this call.
    Result<void> start_door();
    // True from start() until the node knows who it is.
    bool is_joining() const { return joiner_ != nullptr; }
    // Lets a node that waits with an empty data directory create a new cluster (Founding::ordered).
    void order_new_cluster();
    // If the node cannot create or join its cluster, says why in the log and at the client port. Call it regularly.
    void explain_wait();
    // Returns the id under which the node runs, once it has started.
    NodeId id() const { return host_ != nullptr ? host_->self() : config_.self; }
    // Refuses new work, finishes work under way and transfers leaderships. Calls `done` within `limit`.
    void drain(Duration limit, Callback<void()> done);
    // Replaces the cluster's secrets. Connections stay. Fails with invalid_argument as validate() does.
    Result<void> replace_secrets(std::vector<std::vector<uint8_t>> secrets);
    // True if the node works: for storage, every local group knows a leader; for a balancer, the catalogue is fresh.
    bool healthy() const;
    // Says why no requests should be sent to this node now; empty if they may be.
    std::string reason_not_ready() const;
    // True once the storage role has recovered and works.
    bool storing() const { return host_ != nullptr && started_; }
    // Returns null if the node was not started, or has no such port.
    const http::Port* admin() const { return admin_.get(); }
    replica::ReplicaHost* host() { return host_.get(); }  // null without storage
    balancer::Balancer* balancer() { return balancer_.get(); }
    http::Pages* console();  // null without an admin port, or without a balancer
    door::Door* door() { return door_.get(); }
    const Config& config() const { return config_; }

private:
    class Local;
    Result<void> start_admin();
    void start_roles(replica::HostOptions options, Callback<void(Result<void>)> ready);
    void start_balancer(const replica::HostOptions& own, Callback<void(Result<void>)> ready);
    void start_console();
    void drain_door(Duration limit, Callback<void()> done);
    void drain_roles(Duration limit, Callback<void()> done);

    Env& env_;
    Config config_;
    std::unique_ptr<ClusterKeys> keys_;  // from start() on
    Callback<void(const Error&)> fatal_;
    bool started_ = false;
    bool draining_ = false;
    std::unique_ptr<NodePages> pages_;
    std::unique_ptr<http::Port> admin_;
    std::unique_ptr<replica::Joiner> joiner_;    // until the node knows who it is
    std::unique_ptr<WaitingPort> waiting_port_;  // likewise
    std::string explained_;                      // the reason for waiting that was logged last
    std::unique_ptr<replica::ReplicaHost> host_;
    std::unique_ptr<Local> local_;
    std::unique_ptr<balancer::Balancer> balancer_;
    std::unique_ptr<door::Door> door_;
    std::unique_ptr<console::Door> console_;
    OwnedTimer drain_timer_;
    LifeGuard guard_;
};

}  // namespace quern::node
