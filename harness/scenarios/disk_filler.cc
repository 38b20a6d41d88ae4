#include "harness/scenarios/disk_filler.h"

#include <fmt/format.h>

#include <algorithm>

#include "harness/testbed/disturbance_log.h"
#include "harness/testbed/footprint.h"

namespace quern::harness {

namespace {

constexpr const char* filler_queue = "filler";
constexpr int fill_rounds = 3;
constexpr uint64_t filler_sends_per_segment = 4;
constexpr Duration filler_timeout = Duration::seconds(1);

wire::Request filler_send(const std::string& body, uint64_t count) {
    const queue::SendEntry entry{as_bytes(body), static_cast<uint32_t>(body.size())};
    return request_by_name(filler_queue, wire::SendRequest{std::vector(count, entry)});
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

}  // namespace

void DiskFiller::shrink_disks() {
    bed_.tell("operator", fmt::format("the disks shrink to {} log segments", segments_));
    window_ = bed_.disturbances().open("full_disks", Excuse::service | Excuse::storage);
    for (sim::Machine* machine : bed_.cluster().storage_machines()) {
        if (bed_.cluster().host_on(*machine) == nullptr) continue;
        sizes_.emplace_back(machine, machine->disk().platter().quota());
        machine->disk().platter().set_quota(small_disk_bytes(bed_.cluster(), *machine, segments_));
    }
}

void DiskFiller::restore_disks() {
    for (const auto& [machine, bytes] : std::exchange(sizes_, {})) machine->disk().platter().set_quota(bytes);
    bed_.disturbances().close(window_);
}

wire::Request DiskFiller::large_send() const {
    return filler_send(
        body_, std::max<uint64_t>(1, bed_.cluster().shape().segment_bytes / filler_sends_per_segment / body_.size()));
}

// Sends until a request is refused or twice the disk's size has been offered. Returns true in the first case.
bool DiskFiller::fill_disks() {
    for (uint64_t sends = 0; sends < 2 * segments_ * filler_sends_per_segment; ++sends) {
        if (call_native(crew_.first().library(), large_send(), {filler_timeout}).error.code != ErrorCode::ok)
            return true;
        // Leaders learn of full followers by pings. Like a real reserve, this one must outlast a ping's worth of sends.
        supervisor_.wait(bed_.cluster().shape().ping_interval / 3);
    }
    return false;
}

// Returns what did not happen; empty if everything did.
std::string DiskFiller::fill_and_purge() {
    const std::string small_body = "x";
    for (int round = 1; round <= fill_rounds; ++round) {
        if (fill_disks()) ++bed_.tallies()["disks.filled"];
        bed_.tell("operator", "the queue that fills the disks is purged");
        if (!administrator_.ask(request_by_name(filler_queue, wire::PurgeRequest{})))
            return fmt::format("purge {} fails", round);
        supervisor_.wait(bed_.cluster().shape().ping_interval * 2);
        if (!administrator_.ask(filler_send(small_body, 1))) return fmt::format("sends fail after purge {}", round);
    }
    return {};
}

bool DiskFiller::prepare() { return bed_.plan().small_disks == 0 || administrator_.create_queue(filler_queue); }

void DiskFiller::start(Duration /*length*/) {
    if (bed_.plan().small_disks == 0) return;
    shrink_disks();
    fill_during_faults();
}

void DiskFiller::fill_during_faults() {
    if (stopped_) return;
    after(Duration::milliseconds(100), 0, [this] { fill_during_faults(); });
    if (call_ && !call_->answer()) return;
    const bool is_full = call_ && call_->answer()->error.code == ErrorCode::insufficient_storage;
    if (is_full) ++bed_.tallies()["disks.filled_during_faults"];
    call_.emplace(crew_.first().library(), is_full ? request_by_name(filler_queue, wire::PurgeRequest{}) : large_send(),
                  client::CallOptions{filler_timeout});
}

void DiskFiller::stop() {
    stopped_ = true;
    if (!sizes_.empty()) restore_disks();
}

void DiskFiller::fill_all() {
    shrink_disks();
    const std::string left = fill_and_purge();
    restore_disks();
    expect(left.empty(), "L9", "small disks were filled, and " + left);
}

// Only a bare majority of the queue's group responds, and one follower in it has nothing free but its reserve. If sends
// used that up, no purge could be committed.
void DiskFiller::fill_a_needed_follower() {
    const std::optional<wire::Response> sent = administrator_.ask(filler_send("x", 1));
    const replica::ReplicaHost* leader = sent ? bed_.cluster().leader_of(sent->group) : nullptr;
    if (leader == nullptr) return;
    const raft::Configuration members = leader->groups().at(sent->group)->configuration();
    const auto is_fit = [this](const sim::Machine* machine) {
        return std::ranges::count(supervisor_.core(), machine) > 0 && !faults_.damaged(*machine);
    };
    if (members.joint() || !members.learners.empty() || !is_fit(bed_.cluster().machine_of(leader->self()))) return;
    std::vector<sim::Machine*> needed;
    std::vector<sim::Machine*> absent;
    for (const NodeId voter : members.voters) {
        sim::Machine* machine = bed_.cluster().machine_of(voter);
        if (voter == leader->self() || machine == nullptr) continue;
        (is_fit(machine) && needed.size() < members.voters.size() / 2 ? needed : absent).push_back(machine);
    }
    if (needed.empty() || needed.size() < members.voters.size() / 2) return;
    const sim::ClusterShape& shape = bed_.cluster().shape();
    bed_.tell("operator", fmt::format("group {} needs {}, whose disk is full", sent->group.value, needed[0]->name()));
    window_ = bed_.disturbances().open("full_disks", Excuse::service | Excuse::storage);
    sim::Platter& platter = needed[0]->disk().platter();
    sizes_.emplace_back(needed[0], platter.quota());
    platter.set_quota(std::min(platter.quota(), platter.used() + 2 * shape.segment_bytes - 1));
    for (sim::Machine* machine : absent) machine->fault_points().set_cut_groups({sent->group});
    // By then the leader knows of both.
    supervisor_.wait(std::max(shape.election_timeout * 2, shape.tuning.space_look_interval + shape.ping_interval * 2));
    if (fill_disks()) ++bed_.tallies()["disks.filled_in_a_bare_majority"];
    const bool purged = administrator_.ask(request_by_name(filler_queue, wire::PurgeRequest{})).has_value();
    for (sim::Machine* machine : absent) machine->fault_points().set_cut_groups({});
    restore_disks();
    expect(purged, "L9", "a follower in a bare majority had a full disk, and a purge fails");
}

void DiskFiller::check(Stage stage) {
    if (stage == Stage::led && bed_.plan().small_disks != 0) delete_queues(filler_queue, "L9");
    if (stage != Stage::stable || !bed_.verdict().good() ||
        !expect(administrator_.create_queue(filler_queue), "L15", "a queue cannot be created"))
        return;
    if (bed_.plan().fills_disk != 0) fill_all();
    if (bed_.verdict().good()) fill_a_needed_follower();
    delete_queues(filler_queue, "L9");
}

}  // namespace quern::harness
