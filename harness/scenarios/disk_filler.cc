#include "harness/scenarios/disk_filler.h"

#include <fmt/format.h>

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "harness/plan/concerns.h"
#include "harness/testbed/awaited_call.h"
#include "harness/testbed/disturbance_log.h"
#include "harness/testbed/footprint.h"

namespace quern::harness {

namespace {

constexpr const char* filler_queue = "filler";
constexpr int fill_rounds = 3;
constexpr uint64_t filler_sends_per_segment = 4;
constexpr uint64_t filler_message_bytes = 32U << 10U;
constexpr Duration filler_timeout = Duration::seconds(1);

wire::Request on_filler_queue(wire::Operation operation) {
    wire::Request request;
    request.queue_name = filler_queue;
    request.operation = std::move(operation);
    return request;
}

wire::Request filler_send(const std::string& body, uint64_t count) {
    const queue::SendEntry entry{as_bytes(body), static_cast<uint32_t>(body.size())};
    return on_filler_queue(wire::SendRequest{std::vector(count, entry)});
}

// Snapshots and the superblock are not scaled down like segments, so they come on top, with room to replace the
// snapshots. The reserve starts out free.
uint64_t small_disk_bytes(sim::Cluster& cluster, const sim::Machine& machine, uint64_t segments) {
    const uint64_t segment_bytes = cluster.shape().segment_bytes;
    const Footprint footprint = footprint_of(cluster, machine);
    uint64_t bytes = machine.disk().platter().used() + footprint.snapshot_bytes;
    for (const Buffer& chunk : cluster.host_on(machine)->catalogue().snapshot(segment_bytes)) bytes += chunk.size();
    return std::max(bytes + 3 * segment_bytes, bytes - footprint.log_bytes + segments * segment_bytes);
}

// Sends until a request is refused or twice the disk's size has been offered. Returns true in the first case.
bool fill_disks(TestBed& bed, Supervisor& supervisor, ClientCrew& crew, uint64_t segments) {
    const std::string body(filler_message_bytes, 'x');
    const uint64_t count =
        std::max<uint64_t>(1, bed.cluster().shape().segment_bytes / filler_sends_per_segment / body.size());
    for (uint64_t sends = 0; sends < 2 * segments * filler_sends_per_segment && bed.clock().time_left(); ++sends) {
        AwaitedCall call(crew.first().library(), filler_send(body, count), {filler_timeout});
        const std::optional<wire::Response>& response = call.answer();
        supervisor.run_until([&response] { return response.has_value(); }, filler_timeout * 2);
        if (!response || response->error.code != ErrorCode::ok) return true;
        // Leaders learn of full followers by pings. Like a real reserve, this one must outlast a ping's worth of sends.
        supervisor.wait(bed.cluster().shape().ping_interval / 3);
    }
    return false;
}

// Returns what did not happen; empty if everything did.
std::string fill_and_purge(TestBed& bed, Supervisor& supervisor, ClientCrew& crew, uint64_t segments) {
    Administrator administrator(bed, supervisor, crew);
    const std::string small_body = "x";
    for (int round = 1; round <= fill_rounds; ++round) {
        if (fill_disks(bed, supervisor, crew, segments)) ++bed.tallies()["disks.filled"];
        bed.tell("operator", "the queue that fills the disks is purged");
        if (!administrator.ask(on_filler_queue(wire::PurgeRequest{}))) return fmt::format("purge {} fails", round);
        supervisor.wait(bed.cluster().shape().ping_interval * 2);
        if (!administrator.ask(filler_send(small_body, 1))) return fmt::format("sends fail after purge {}", round);
    }
    return {};
}

}  // namespace

void fill_and_purge_disks(TestBed& bed, Supervisor& supervisor, ClientCrew& crew) {
    Administrator administrator(bed, supervisor, crew);
    if (!bed.verdict().good() || !administrator.create_queue(filler_queue)) return;
    // The smallest supported disk holds five log segments beside the reserve, which is two segments here.
    const uint64_t segments = 7 + bounded(draw(bed.plan().seed, Concern::full_disk, 0, 0), 3);
    bed.tell("operator", fmt::format("the disks shrink to {} log segments", segments));
    const size_t window = bed.disturbances().open("full_disks", Excuse::service | Excuse::storage);
    std::vector<std::pair<sim::Platter*, uint64_t>> sizes;
    for (sim::Machine* machine : bed.cluster().storage_machines()) {
        if (bed.cluster().host_on(*machine) == nullptr) continue;
        sim::Platter& disk = machine->disk().platter();
        sizes.emplace_back(&disk, disk.quota());
        disk.set_quota(small_disk_bytes(bed.cluster(), *machine, segments));
    }
    std::string left = fill_and_purge(bed, supervisor, crew, segments);
    for (const auto& [disk, bytes] : sizes) disk->set_quota(bytes);
    bed.disturbances().close(window);
    if (!administrator.delete_queues(filler_queue) && left.empty()) left = "the queue cannot be deleted";
    if (!left.empty() && bed.clock().time_left()) bed.found("L9", "small disks were filled, and " + left);
}

}  // namespace quern::harness
