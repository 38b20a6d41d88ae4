#include "sim/cluster.h"
#include "system/balancer/balancer.h"
#include "system/replica/group/group_replica.h"
#include "system/replica/host/registry/cluster_view.h"

#include <fmt/format.h>

namespace quern::sim {

namespace {

std::vector<uint8_t> cluster_secret() { return std::vector<uint8_t>(32, 0x51); }

}  // namespace

Cluster::Cluster(World& world, const ClusterShape& shape) : world_(world), shape_(shape) {
    for (uint32_t i = 1; i <= shape_.storage_nodes && (shape_.founders == 0 || i <= shape_.founders); ++i) {
        metadata::NodeRecord record;
        record.id = NodeId(i);
        record.host = fmt::format("{}s{}", shape_.name_prefix, i);
        record.peer_port = peer_port;
        record.client_port = shape_.balancers == 0 ? client_port : 0;
        records_.push_back(std::move(record));
    }
    const node::Role storage_role = shape_.balancers == 0 ? node::Role::all : node::Role::storage;
    for (uint32_t i = 1; i <= shape_.storage_nodes; ++i) {
        add_place(fmt::format("{}s{}", shape_.name_prefix, i), storage_role, NodeId(i));
    }
    for (uint32_t i = 1; i <= shape_.balancers; ++i) {
        add_place(fmt::format("{}b{}", shape_.name_prefix, i), node::Role::balancer, NodeId(1000 + i));
    }
    for (std::unique_ptr<Place>& place : places_) {
        Place* p = place.get();
        p->machine->set_program([this, p](Machine&) -> std::shared_ptr<void> {
            if (p->in_service) boot(*p);
            return {p, [this](void* place_of_dead) {
                        ++nodes_ended_;
                        note_homes();
                        static_cast<Place*>(place_of_dead)->started = false;
                        static_cast<Place*>(place_of_dead)->node.reset();
                    }};
        });
    }
}

Cluster::~Cluster() {
    for (std::unique_ptr<Place>& place : places_) {
        if (place->machine->running()) place->machine->kill();
    }
}

void Cluster::add_place(const std::string& name, node::Role role, NodeId id) {
    MachineOptions options;
    options.name = name;
    options.clock = shape_.clock;
    options.disk = shape_.disk;
    options.tuning = &shape_.tuning;
    auto place = std::make_unique<Place>();
    place->machine = &world_.add_machine(std::move(options));
    node::Config& config = place->config;
    config.role = role;
    config.self = id;
    config.cluster = {0x7175726e, 0x73696d};
    config.client_at = {name, client_port};
    config.announce = shape_.announce;
    config.names_askers = shape_.names_askers;
    config.notes_key_uses = shape_.notes_key_uses;
    config.peer_at = {name, peer_port};
    if (shape_.admin_port != 0) config.admin_at = Endpoint{name, shape_.admin_port};
    if (shape_.doors && role != node::Role::storage) config.sqs_at = Endpoint{name, sqs_port};
    if (config.sqs_at) config.sqs_url = shape_.sqs_url;
    config.sqs_region = shape_.sqs_region;
    config.trusted_proxies = shape_.trusted_proxies;
    config.cluster_secrets = {cluster_secret()};
    config.nodes = records_;
    config.data_groups = shape_.data_groups;
    config.replication = shape_.replication;
    config.admin_key_id = admin_key_id;
    config.admin_secret = admin_secret;
    config.election_timeout = shape_.election_timeout;
    config.heartbeat_interval = shape_.heartbeat_interval;
    config.ping_interval = shape_.ping_interval;
    config.observer = shape_.observer;
    config.snapshot_entries = shape_.snapshot_entries;
    config.message_memory_bytes = shape_.message_memory_bytes;
    if (storage_.empty())
        config.message_memory_bytes = std::min(config.message_memory_bytes, shape_.least_message_memory_bytes);
    config.client_memory_bytes = shape_.client_memory_bytes;
    config.descriptors_max = shape_.descriptors_max;
    config.tables = shape_.tables;
    config.scrub = shape_.scrub;
    config.storage.segment_bytes = shape_.segment_bytes;
    config.storage.body_segment_bytes = shape_.segment_bytes;
    config.storage.payload_cache_bytes =
        shape_.payload_cache_bytes != 0 ? shape_.payload_cache_bytes : shape_.segment_bytes * 4;
    config.storage.body_read_bytes = shape_.body_read_bytes;
    config.storage.soft_free_bytes = shape_.segment_bytes * 4;
    config.storage.hard_free_bytes = shape_.segment_bytes * 2;
    config.founding_pause = shape_.founding_pause;
    config.first_level = shape_.first_level;
    config.first_balance = shape_.balance;
    const bool stores = role != node::Role::balancer;
    if (stores && shape_.zones > 0) config.zone = fmt::format("z{}", (id.value - 1) % shape_.zones + 1);
    for (uint32_t i = 1; i <= shape_.storage_nodes && shape_.founders > 0; ++i) {
        config.join.push_back({fmt::format("{}s{}", shape_.name_prefix, i), peer_port});
    }
    if (stores && id.value <= records_.size()) {
        homes_[id].machine = place->machine;
    } else if (shape_.founders > 0) {
        config.nodes.clear();
        config.certificate = std::exchange(config.self, NodeId{});
        place->in_service = !stores;
    }
    world_.fabric().set_certificate(place->machine->index(), {node::certificate_name(config)});
    (role == node::Role::balancer ? balancers_ : storage_).push_back(place->machine);
    places_.push_back(std::move(place));
}

// The catalogue had taken the node in, but that answer was lost; it counted as lost, and an operator has removed it.
static bool was_removed_while_joining(const Error& error) {
    return error.detail.find(" was removed from the cluster, and never comes back") != std::string::npos;
}

void Cluster::boot(Place& place) {
    Place* p = &place;
    p->started = false;
    if (on_boot_) on_boot_(*p->machine, false);
    node::Config config = p->config;
    // An operator gives a founder `join` only once the cluster runs.
    if (!config.nodes.empty() && config.role != node::Role::balancer && p->started_on == 0) config.join.clear();
    if (shape_.founding_ordered && p->started_on == 0) config.founding = node::Founding::ordered;
    p->node = std::make_unique<node::Node>(p->machine->env(), std::move(config),
                                           [this, p](const Error& error) { stopped(*p, error); });
    p->node->start([this, p](Result<void> started) {
        p->started = started.has_value();
        p->failed = !started;
        const InodeRef superblock = p->machine->disk().platter().find("superblock");
        if (started && superblock) p->started_on = superblock->identity();
        const bool first = !superblock || superblock->identity() != p->started_on;
        note_homes();
        if (on_boot_) on_boot_(*p->machine, true);
        if (!started && was_removed_while_joining(started.error())) return stopped(*p, started.error());
        if (!started) start_failures_.push_back({p->machine->name(), started.error(), first});
    });
}

void Cluster::stopped(Place& place, const Error& error) {
    Place* p = &place;
    const bool removed = error.detail == replica::was_removed(p->node->id()).detail || was_removed_while_joining(error);
    if (removed) p->in_service = false;
    if (!removed) fatal_stops_.push_back({p->machine->name(), error});
    // A real process would exist until this call has returned, so the machine is killed afterwards.
    world_.scheduler().after(Duration::zero(), world_owner, EventKind::user, p->machine->identity(),
                             [p, removed, life = p->machine->life()] {
                                 if (!p->machine->running() || p->machine->life() != life) return;
                                 p->machine->kill();
                                 if (removed) p->machine->start();
                             });
}

void Cluster::put_into_service(const Machine& machine) {
    Place& place = place_of(machine);
    if (!std::exchange(place.in_service, true) && machine.running() && place.node == nullptr) boot(place);
}

void Cluster::note_homes() {
    for (const std::unique_ptr<Place>& place : places_) {
        if (place->node == nullptr || place->node->host() == nullptr) continue;
        Home& home = homes_[place->node->id()];
        const InodeRef superblock = place->machine->disk().platter().find("superblock");
        if (home.superblock == 0 && superblock) home = {place->machine, superblock->identity()};
    }
}

std::vector<NodeId> Cluster::node_ids() {
    if (shape_.founders > 0) note_homes();
    std::vector<NodeId> ids;
    for (const auto& [id, home] : homes_) ids.push_back(id);
    return ids;
}

Machine* Cluster::machine_of(NodeId node) {
    if (node.value - 1 < records_.size()) return storage_[node.value - 1];
    if (!homes_.contains(node)) note_homes();
    const auto home = homes_.find(node);
    return home == homes_.end() ? nullptr : home->second.machine;
}

bool Cluster::has_lost_disk(NodeId node) {
    const auto home = shape_.founders > 0 ? homes_.find(node) : homes_.end();
    if (home == homes_.end() || home->second.superblock == 0) return false;
    const InodeRef superblock = home->second.machine->disk().platter().find("superblock");
    return !superblock || superblock->identity() != home->second.superblock;
}

std::vector<Endpoint> Cluster::client_endpoints() const {
    std::vector<Endpoint> endpoints;
    for (const Machine* machine : balancers_.empty() ? storage_ : balancers_) {
        endpoints.push_back({machine->name(), client_port});
    }
    return endpoints;
}

std::vector<Machine*> Cluster::machines() const {
    std::vector<Machine*> all = storage_;
    all.insert(all.end(), balancers_.begin(), balancers_.end());
    return all;
}

node::Node* Cluster::node_on(const Machine& machine) {
    const uint32_t at = machine.index() - places_.front()->machine->index();
    return at < places_.size() && places_[at]->started ? places_[at]->node.get() : nullptr;
}

replica::ReplicaHost* Cluster::host_on(const Machine& machine) {
    node::Node* node = node_on(machine);
    return node != nullptr ? node->host() : nullptr;
}

replica::ReplicaHost* Cluster::leader_of(GroupId group) {
    for (const Machine* machine : storage_) {
        replica::ReplicaHost* host = host_on(*machine);
        if (host == nullptr) continue;
        auto found = host->groups().find(group);
        if (found != host->groups().end() && found->second->started() && found->second->status().leader_ready) {
            return host;
        }
    }
    return nullptr;
}

void Cluster::note_groups() {
    for (const Machine* machine : storage_) {
        const replica::ReplicaHost* host = host_on(*machine);
        if (host == nullptr || host->catalogue().placement_version() <= groups_seen_at_) continue;
        groups_seen_at_ = host->catalogue().placement_version();
        for (const metadata::GroupRecord& group : host->catalogue().groups()) {
            last_group_ = std::max(last_group_, group.id);
            if (group.has_ended()) ended_groups_.insert(group.id);
        }
    }
}

GroupId Cluster::last_group() {
    note_groups();
    return std::max(last_group_, GroupId(shape_.data_groups));
}

std::vector<GroupId> Cluster::groups() {
    std::vector<GroupId> groups;
    for (GroupId group, last = last_group(); group <= last; group = group.next()) {
        if (!ended_groups_.contains(group)) groups.push_back(group);
    }
    return groups;
}

bool Cluster::healthy() {
    for (const GroupId group : groups()) {
        if (leader_of(group) == nullptr) return false;
    }
    for (std::unique_ptr<Place>& place : places_) {
        if (!place->in_service) continue;
        if (!place->started || place->node == nullptr || !place->node->healthy()) return false;
    }
    return true;
}

bool Cluster::connected() {
    return std::ranges::all_of(places_, [](const std::unique_ptr<Place>& place) {
        if (!place->started) return true;
        const balancer::Balancer* balancer = place->node->balancer();
        if (balancer != nullptr && balancer->stats().nodes_unconnected > 0) return false;
        const replica::ReplicaHost* host = place->node->host();
        return host == nullptr || host->is_connected();
    });
}

bool Cluster::wait_healthy(Duration within) {
    return world_.run_until([this] { return healthy(); }, within);
}

}  // namespace quern::sim
