// A whole Quern cluster in a simulated world: machines s1..sN run storage nodes (or both roles), b1..bM
// balancers. The node objects are the ones quernd runs. A machine that starts again boots a new node on
// its old disk, as a process would.
//
// Storage machines beyond the founders are spares: they run no node until they are put into service, and then it joins.
// A node that was removed from the cluster ends, and its machine is out of service again.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "sim/world/world.h"
#include "system/base/tuning.h"
#include "system/node/node.h"
#include "system/replica/observer.h"

namespace quern::sim {

struct ClusterShape {
    uint32_t storage_nodes = 3;
    uint32_t founders = 0;  // so many of the storage nodes begin the cluster; 0: all, and none can join
    uint32_t zones = 0;     // the storage nodes stand in so many, in turn
    uint32_t first_level = newest_level;
    metadata::Balance balance = metadata::Balance::repair;
    Duration founding_pause{};  // see node::Config
    // Founders are told to create the cluster until they have run once, so a majority of them is enough. The timing of
    // kept plans rests on that.
    bool founding_ordered = true;
    uint32_t balancers = 2;  // 0: the storage nodes run both roles
    // See node::Config. It makes watches and logins longer, and the timing of kept plans rests on their lengths.
    bool announce = false;
    bool names_askers = false;    // likewise, for receives and deletes
    bool notes_key_uses = false;  // likewise, for watches
    uint32_t data_groups = 2;
    uint32_t replication = 3;
    Duration election_timeout = Duration::milliseconds(500);
    Duration heartbeat_interval = Duration::milliseconds(100);
    Duration ping_interval = Duration::milliseconds(1000);
    size_t snapshot_entries = 2'000;
    uint64_t segment_bytes = 1u << 20;
    uint64_t payload_cache_bytes = 0;  // 0: four segments
    uint64_t body_read_bytes = storage::Options{}.body_read_bytes;
    uint64_t message_memory_bytes = replica::message_memory_default;
    uint64_t least_message_memory_bytes = UINT64_MAX;  // for the first storage node, if that is less
    uint64_t client_memory_bytes = limits::client_memory_default;
    uint64_t descriptors_max = 0;
    TableSizes tables{};
    Tuning tuning{};
    ClockOptions clock{};
    DiskOptions disk{};
    replica::ScrubOptions scrub{};
    uint16_t admin_port = 0;  // on every node; 0: none
    bool doors = false;       // balancers speak SQS at `sqs_port`
    std::string sqs_url{};
    std::string sqs_region{};
    std::vector<AddressRange> trusted_proxies{};
    replica::ReplicaObserver* observer = nullptr;
    std::string name_prefix{};  // of its machines, so that a world can have several clusters
};

constexpr uint16_t peer_port = 9000;
constexpr uint16_t client_port = 9100;
constexpr uint16_t sqs_port = 9324;
constexpr const char* admin_key_id = "admin";
constexpr const char* admin_secret = "the administrator's secret";

class Cluster {
public:
    // The machines are added to `world`, which must outlive this object.
    Cluster(World& world, const ClusterShape& shape);
    ~Cluster();
    Cluster(const Cluster&) = delete;
    Cluster& operator=(const Cluster&) = delete;

    const ClusterShape& shape() const { return shape_; }
    // `told` is called with `over` false when a machine's node begins to start, and with true when that succeeded or
    // failed.
    void on_boot(Callback<void(const Machine&, bool over)> told) { on_boot_ = std::move(told); }
    // Returns where clients connect: at the balancers or, if there are none, at the storage nodes.
    std::vector<Endpoint> client_endpoints() const;
    const std::vector<Machine*>& storage_machines() const { return storage_; }
    // Counts the lives of nodes that ended, whether by a fault or by themselves.
    uint64_t nodes_ended() const { return nodes_ended_; }
    const std::vector<Machine*>& balancer_machines() const { return balancers_; }
    std::vector<Machine*> machines() const;

    bool in_service(const Machine& machine) const { return place_of(machine).in_service; }
    // True if the last start there that came to an end has failed.
    bool fails_to_start(const Machine& machine) const { return place_of(machine).failed; }
    void put_into_service(const Machine& machine);
    // Returns the ids under which storage nodes have run so far, and those of the founders, sorted.
    std::vector<NodeId> node_ids();
    // Returns the machine on which that node runs, or ran; null if it never did.
    Machine* machine_of(NodeId node);
    // True if the disk with which that node ran is gone.
    bool has_lost_disk(NodeId node);
    // The configuration with which the machine's next node starts.
    node::Config& config_of(const Machine& machine) { return place_of(machine).config; }

    // Returns the node object of a machine's present life; nullptr while it is down or failed to start.
    node::Node* node_on(const Machine& machine);
    replica::ReplicaHost* host_on(const Machine& machine);
    // Returns the host whose replica leads the group and is ready to serve; nullptr if there is none.
    replica::ReplicaHost* leader_of(GroupId group);
    // Returns the groups that have not ended, with group 0, as far as any catalogue has shown them.
    std::vector<GroupId> groups();
    GroupId last_group();  // that was ever made

    // Runs the world until every group has a ready leader and every balancer is fresh. Returns false if that takes
    // longer than `within`.
    bool wait_healthy(Duration within);
    bool healthy();
    // True if every running node has its links to all storage nodes.
    bool connected();

    struct StartFailure {
        std::string machine;
        Error error;
        bool first = false;  // no node has ever started on that disk
    };
    // These list the nodes that refused to start, and those that stopped because their disk failed, in order of time.
    const std::vector<StartFailure>& start_failures() const { return start_failures_; }
    const std::vector<StartFailure>& fatal_stops() const { return fatal_stops_; }

private:
    struct Place {
        Machine* machine = nullptr;
        node::Config config;
        std::unique_ptr<node::Node> node;
        bool started = false;
        bool failed = false;
        uint64_t started_on = 0;  // the identity of the superblock with which a start last succeeded
        bool in_service = true;
    };
    struct Home {
        Machine* machine = nullptr;
        uint64_t superblock = 0;  // the identity of that file; 0: the node has not run yet
    };
    Place& place_of(const Machine& machine) const {
        return *places_.at(machine.index() - places_.front()->machine->index());
    }
    void note_homes();
    void note_groups();
    void stopped(Place& place, const Error& error);
    void add_place(const std::string& name, node::Role role, NodeId id);
    void boot(Place& place);

    World& world_;
    ClusterShape shape_;
    std::vector<metadata::NodeRecord> records_;
    std::map<NodeId, Home> homes_;
    CatalogueVersion groups_seen_at_;
    GroupId last_group_;
    std::set<GroupId> ended_groups_;
    uint64_t nodes_ended_ = 0;
    std::vector<std::unique_ptr<Place>> places_;  // by machine index minus the first one's
    std::vector<Machine*> storage_;
    std::vector<Machine*> balancers_;
    Callback<void(const Machine&, bool over)> on_boot_;
    std::vector<StartFailure> start_failures_;
    std::vector<StartFailure> fatal_stops_;
};

}  // namespace quern::sim
