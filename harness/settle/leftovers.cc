#include "harness/settle/leftovers.h"

#include <fmt/format.h>

#include "harness/settle/replica_difference.h"
#include "sim/world/platter.h"

namespace quern::harness {

namespace {

// An idle client connection costs its balancer less than this.
constexpr uint64_t idle_session_bytes_max = 128 * 1024;

bool is_of_cancelled_copy(sim::Cluster& cluster, const sim::Machine& machine, const std::string& path) {
    const replica::ReplicaHost* host = cluster.host_on(machine);
    return host != nullptr && std::ranges::any_of(host->groups(), [&](const auto& group) {
               return path.starts_with(fmt::format("bodies/g{:06}-", group.first.value)) &&
                      is_cancelled_copy(cluster, *host, group.first);
           });
}

std::string held_by(const sim::Machine& machine, const balancer::Stats& stats) {
    const uint64_t requests = stats.inflight + stats.parked;
    if (requests == 0 && stats.memory_bytes <= stats.sessions * idle_session_bytes_max) return {};
    return fmt::format("the balancer of {} holds places of {} polls, {} requests, and {} bytes for {} connections",
                       machine.name(), stats.parked, stats.inflight, stats.memory_bytes, stats.sessions);
}

// Changes of members stay in memory until a snapshot covers them, whatever the limit of the cache is.
size_t bytes_of_configurations(const raft::Raft& core) {
    const raft::Status status = core.status();
    size_t bytes = 0;
    for (LogIndex index = status.first; index <= status.last; index = index.next()) {
        const raft::Configuration& members = core.configuration_at(index);
        // Each such entry has an object of its own, also if it repeats the members of the one before.
        if (&members != &core.configuration_at(index.prev())) bytes += raft::encode_configuration(members).size();
    }
    return bytes;
}

bool caches_too_much(const raft::Raft& core, size_t bytes_max) {
    return core.cached_bytes() > bytes_max && core.cached_bytes() > bytes_of_configurations(core);
}

std::string held_by(sim::Machine& machine, replica::ReplicaHost& host) {
    for (const auto& [group, replica] : host.groups()) {
        if (replica->started() && caches_too_much(replica->core(), machine.env().tuning.raft_payload_bytes_max)) {
            return fmt::format("{} keeps {} bytes of entries of group {} in memory", machine.name(),
                               replica->core().cached_bytes(), group.value);
        }
        const replica::QueueService* data = host.data(group);
        if (data == nullptr || data->polls().parked() == 0) continue;
        return fmt::format("{} has {} polls parked in group {}", machine.name(), data->polls().parked(), group.value);
    }
    const int64_t bytes = machine.env().metrics.gauge("body_read_bytes").value;
    if (bytes == 0) return {};
    return fmt::format("{} counts {} bytes of bodies as being read", machine.name(), bytes);
}

}  // namespace

std::string bodies_kept(sim::Cluster& cluster, const std::vector<sim::Machine*>& storage) {
    for (const sim::Machine* machine : storage) {
        for (const std::string& path : machine->disk().platter().paths()) {
            if (sim::file_class(path) != "bodies" || is_of_cancelled_copy(cluster, *machine, path)) continue;
            if (machine->disk().platter().find(path)->lost()) continue;
            return fmt::format("{} still has {} ({} bytes), though the queues are empty", machine->name(), path,
                               machine->disk().platter().find(path)->size());
        }
    }
    return {};
}

std::string bodies_missing(sim::Cluster& cluster, const std::vector<sim::Machine*>& machines) {
    std::vector<replica::ReplicaHost*> hosts;
    for (const sim::Machine* machine : machines) {
        replica::ReplicaHost* host = cluster.host_on(*machine);
        if (host != nullptr && host->node_storage() != nullptr) hosts.push_back(host);
    }
    for (replica::ReplicaHost* host : hosts) {
        if (host->node_storage()->space() == storage::SpaceState::hard) continue;
        for (const auto& [group, replica] : host->groups()) {
            for (const BodyRef& body : host->node_storage()->missing_bodies(group)) {
                for (replica::ReplicaHost* other : hosts) {
                    if (other == host || !other->node_storage()->stores_body(group, body)) continue;
                    return fmt::format("s{} group {} lacks a body of the entry {}, which s{} stores",
                                       host->self().value, group.value, body.index.value, other->self().value);
                }
            }
        }
    }
    return {};
}

std::string held_for_clients(sim::Cluster& cluster, const std::vector<sim::Machine*>& machines) {
    for (sim::Machine* machine : machines) {
        node::Node* node = cluster.node_on(*machine);
        if (node == nullptr) continue;
        std::string held;
        if (node->balancer() != nullptr) held = held_by(*machine, node->balancer()->stats());
        if (held.empty() && node->host() != nullptr) held = held_by(*machine, *node->host());
        if (!held.empty()) return held;
    }
    return {};
}

std::string deletions_left(sim::Cluster& cluster, const std::vector<sim::Machine*>& storage) {
    for (const sim::Machine* machine : storage) {
        const replica::ReplicaHost* host = cluster.host_on(*machine);
        if (host == nullptr || is_cancelled_copy(cluster, *host, metadata_group)) continue;
        const size_t count = host->catalogue().deleting_queues().size();
        if (count > 0) return fmt::format("the catalogue of {} has {} queues half deleted", machine->name(), count);
    }
    return {};
}

}  // namespace quern::harness
