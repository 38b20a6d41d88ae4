#include "harness/testbed/footprint.h"

#include <algorithm>

#include "sim/world/disk_damage.h"
#include "system/replica/service/queue_service.h"

namespace quern::harness {

namespace {

void add_files(const sim::Platter& platter, Footprint& footprint) {
    for (const std::string& path : platter.paths()) {
        const uint64_t size = platter.find(path)->size();
        const std::string kind = sim::file_class(path);
        if (kind == "wal") footprint.log_bytes += size;
        if (kind == "snapshots") footprint.snapshot_bytes += size;
        if (kind == "bodies") footprint.body_bytes += size;
    }
}

}  // namespace

Footprint footprint_of(sim::Cluster& cluster, const sim::Machine& machine) {
    Footprint footprint;
    replica::ReplicaHost* host = cluster.host_on(machine);
    if (host == nullptr) return footprint;
    add_files(machine.disk().platter(), footprint);
    for (const auto& [id, group] : host->groups()) {
        if (!group->started()) continue;
        const replica::QueueService* data = host->data(id);
        if (data == nullptr) continue;
        footprint.memory_bytes += data->state().memory_bytes() - data->state().session_memory_bytes();
        for (const QueueId queue : data->state().queues()) {
            footprint.live_bytes += data->state().counters(queue).live_bytes;
            footprint.live_messages += data->state().counters(queue).live();
            footprint.records += data->state().usage(queue).messages;
        }
    }
    return footprint;
}

bool is_memory_crowded(sim::Cluster& cluster, const sim::Machine& machine, uint64_t more) {
    const uint64_t held = (footprint_of(cluster, machine).records + more) * replica::MessageRoom::message_bytes;
    return held >= cluster.shape().message_memory_bytes / 4 * 3;
}

bool is_memory_crowded(sim::Cluster& cluster) {
    return std::ranges::any_of(cluster.storage_machines(), [&cluster](const sim::Machine* machine) {
        return is_memory_crowded(cluster, *machine, 0);
    });
}

const metadata::Catalogue* newest_catalogue(sim::Cluster& cluster) {
    const metadata::Catalogue* newest = nullptr;
    for (const sim::Machine* machine : cluster.storage_machines()) {
        const replica::ReplicaHost* host = cluster.host_on(*machine);
        if (host == nullptr || (newest != nullptr && host->catalogue().version() <= newest->version())) continue;
        newest = &host->catalogue();
    }
    return newest;
}

}  // namespace quern::harness
