#include "harness/testbed/disk_audit.h"

#include <set>

#include <fmt/format.h>

#include "harness/testbed/resting_log.h"

namespace quern::harness {

namespace {

// A killed process leaves its last write in the page cache. If that began a segment, the log does not end before it.
bool shows_first_batch(const sim::Inode& inode) {
    std::vector<uint8_t> bytes(inode.size());
    return !inode.lost() && inode.read(0, bytes) && storage::decode_head(bytes).has_value();
}

}  // namespace

void check_no_damage_found(TestBed& bed, const sim::Machine& machine) {
    const replica::ReplicaHost* host = bed.cluster().host_on(machine);
    if (host == nullptr) return;
    for (const auto& [group, replica] : host->groups()) {
        if (const LogIndex faulty = host->node_storage()->log_of(group).faulty_from) {
            bed.found("R22", fmt::format("{} calls entry {} of group {} damaged, though its disk is sound",
                                         machine.name(), faulty.value, group.value));
        }
    }
}

// A start writes two batches before it acknowledges anything. A damaged superblock may hide the loss.
bool has_lost_end_of_log(sim::Machine& machine) {
    const sim::Platter& platter = machine.disk().platter();
    const sim::InodeRef superblock = platter.find("superblock");
    if (!superblock || superblock->damage_count() > 0) return false;
    for (auto file = platter.files().rbegin(); file != platter.files().rend(); ++file) {
        const auto& [path, inode] = *file;
        if (!path.ends_with(".seg") || !path.starts_with("wal/")) continue;
        if (inode->durable_end() == 0 && !(inode->dirty() && shows_first_batch(*inode))) continue;
        if (!inode->lost()) return false;
        const Result<Buffer> image = platter.durable_image(path, true);
        const auto first = image ? storage::decode_head(image->span()) : std::nullopt;
        return first && storage::parse_segment(*image, first->head.segment, first->head.tag).batches.size() > 2;
    }
    return false;
}

void check_disk_is_known(TestBed& bed, const sim::Machine& machine) {
    const auto known = [&] {
        const replica::ReplicaHost* host = bed.cluster().host_on(machine);
        const metadata::NodeRecord* record = host == nullptr ? nullptr : host->catalogue().find_node(host->self());
        return record == nullptr || (record->uuid && record->uuid == host->node_storage()->superblock().node_uuid);
    };
    if (bed.clock().run_until(known, Duration::seconds(30)) || !bed.clock().time_left()) return;
    bed.found("R11", "the catalogue does not know the disk of " + machine.name() + ", so it would take any other");
}

void check_log_files(TestBed& bed, sim::Machine& machine) {
    for (const std::string& path : machine.disk().platter().paths()) {
        if (!path.starts_with("wal/")) continue;
        const size_t digits_end = path.find_first_not_of("0123456789", 4);
        if (digits_end == 14 && (path.substr(14) == ".seg" || path.substr(14) == ".new")) continue;
        bed.found("L7", fmt::format("{} has a file {}, which no start would remove", machine.name(), path));
    }
    const std::optional<RestingLog> log = RestingLog::of(machine);
    if (!log) return;
    std::set<uint64_t> copied;
    for (const storage::DecodedHead& copy : log->segment.copies) copied.insert(copy.head.sequence);
    for (const storage::ParsedBatch& batch : log->segment.batches) {
        const uint64_t before = batch.head.sequence - 1;
        if (before == 0 || copied.contains(before)) continue;
        return bed.found("R18", fmt::format("{} has no copy of the head of batch {}", machine.name(), before));
    }
}

}  // namespace quern::harness
