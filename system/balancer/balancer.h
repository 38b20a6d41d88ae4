// The balancer role. It takes client connections, authenticates and authorises them, and brings each request to the
// node that can answer it. It has no state but its cache of the catalogue: any number of balancers may run, and one
// that dies loses nothing.
//
// A request's way: session (decode, bounds) → authorise (cache) → route (queue → group → leader) →
// forward → answer. Retries happen here, and only where they are safe: a mutating request is sent again
// after its bytes left only if it carries a token. If any attempt may have been applied, the final error
// says `unknown` unless a later attempt with the same token was answered by the state machine itself.
#pragma once

#include <memory>
#include <vector>

#include "system/balancer/local_storage.h"
#include "system/base/client_limits.h"
#include "system/base/cluster_keys.h"
#include "system/base/open_work.h"
#include "system/base/recent_users.h"
#include "system/base/telemetry/audit_log.h"
#include "system/base/telemetry/span_log.h"
#include "system/io/env.h"
#include "system/metadata/cache.h"

namespace quern::balancer {

class LocalAccess;

struct Options {
    Endpoint client_at;
    // If set, the balancer announces itself with its watch, and names other balancers to its clients (announcer.h).
    bool announce = false;
    bool notes_key_uses = false;  // see key_uses.h
    bool names_askers = false;    // leaders learn who receives, deletes and purges (wire::ForwardHeader::asker)
    std::string advertised_host;  // is announced if the host of `client_at` is a wildcard
    NodeId self;                  // this node's id, also for a node without storage
    NodeUuid self_uuid;
    NodeId certificate;  // the number in the name of this node's certificate; 0: its id
    ClusterId cluster;
    std::string region;                                    // the cluster's own; empty: it has no regions
    std::map<std::string, std::string> compared_settings;  // are reported to clients, for backups
    // The keys prove this node to storage nodes, and open the secrets of access keys. They outlive the balancer.
    const ClusterKeys* keys = nullptr;
    // The storage nodes to start from. The catalogue's list replaces them once it is known.
    std::vector<metadata::NodeRecord> seeds;
    RecentUsers* users = nullptr;  // the node's; null: the balancer has its own
    AuditLog* audit = nullptr;     // null: the ordinary log; must outlive the balancer
    AuditLevel audit_level = AuditLevel::changes;
    SpanLog* spans = nullptr;  // null: nothing is traced; must outlive the balancer
    size_t connections_max = limits::client_connections_max;
    size_t greetings_max = limits::greetings_max;
    size_t memory_bytes = limits::client_memory_default;  // for all that is held for clients
    size_t polls_max = limits::client_polls_max;
    std::string signing_cert_url{};  // in the envelopes of topics; empty: topic::default_signing_cert_url
    bool publish_waits = false;      // a publish is acknowledged once its queues have it, or their couriers give up
};

struct Stats {
    uint64_t sessions = 0;
    uint64_t requests = 0;
    uint64_t inflight = 0;
    uint64_t parked = 0;        // long polls waiting at leaders
    uint64_t memory_bytes = 0;  // held for clients
    uint64_t retries = 0;
    bool catalogue_fresh = false;
    uint64_t nodes_unconnected = 0;
    uint32_t busy = 0;   // the share of time in which the loop has worked lately, in thousandths
    uint32_t level = 0;  // the cluster's
};

class Balancer {
public:
    // `local` may be null; it must outlive this object.
    Balancer(Env& env, Options options, LocalStorage* local);
    ~Balancer();
    Result<void> start();
    // Stops the balancer in order: refuses new requests with shutting_down, answers those under way (parked polls at
    // once, empty), then says goodbye. `done` runs when all sessions have ended, after at most `limit`.
    void drain(Duration limit, Callback<void()> done);
    // Notes that the cluster's keys have changed. With `fewer` one of them was retired, and all links to nodes are made
    // again.
    void keys_changed(bool fewer);
    // Replaces Options::seeds.
    void set_seeds(std::vector<metadata::NodeRecord> seeds);
    const Endpoint& client_endpoint() const;
    LocalAccess& access();
    Stats stats() const;
    const metadata::MetadataCache& cache() const;
    // False while the link to the node is down.
    bool connected(NodeId node) const;
    // Asserts that bounds hold, and that each connection's memory is counted. Takes time in proportion to all requests.
    void check_invariants() const;
    void list_work(OpenWork& work) const;

private:
    class Impl;
    std::unique_ptr<Impl> impl_;
};

}  // namespace quern::balancer
