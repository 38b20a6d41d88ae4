#include "harness/settle/catalogue_check.h"

namespace quern::harness {

namespace {

std::string bytes_of(const metadata::Catalogue& catalogue) {
    std::string bytes;
    for (const Buffer& chunk : catalogue.snapshot(1 << 20)) bytes.append(chunk.data(), chunk.data() + chunk.size());
    return bytes;
}

}  // namespace

void check_catalogues(TestBed& bed, const std::vector<sim::Machine*>& storage) {
    for (const sim::Machine* machine : storage) {
        const replica::ReplicaHost* host = bed.cluster().host_on(*machine);
        if (host == nullptr || !host->groups().contains(metadata_group)) continue;
        const metadata::Catalogue& catalogue = host->catalogue();
        const std::string bytes = bytes_of(catalogue);
        const Result<metadata::Catalogue> restored =
            metadata::Catalogue::restore({Buffer::copy_of(bytes)}, bed.cluster().shape().tables.catalogue);
        if (!restored || bytes_of(*restored) != bytes) {
            bed.found("R14", "a snapshot of the catalogue of " + machine->name() + " gives another catalogue back");
        }
        if (!catalogue.changes_since(catalogue.version(), 1)) {
            bed.found("R14", "the catalogue of " + machine->name() + " would reset a watcher that is up to date");
        }
    }
}

}  // namespace quern::harness
