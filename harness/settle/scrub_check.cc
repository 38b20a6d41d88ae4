#include "harness/settle/scrub_check.h"

#include <fmt/format.h>

#include "harness/plan/concerns.h"
#include "harness/settle/core.h"
#include "harness/testbed/administrator.h"
#include "harness/testbed/rot.h"

namespace quern::harness {

namespace {

constexpr int64_t scrub_awaited_ms_max = 60'000;
// The name of a queue, and the body of its only message.
constexpr std::string_view scrubbed_name = "scrubbed-queue";
constexpr std::string_view scrubbed_body = "only the scrub reads this message";

enum class Scrubbed : uint8_t { entry, body, snapshot, superblock, count };
constexpr std::string_view scrubbed_things[] = {"a log entry", "a stored body", "a snapshot", "the superblock"};

uint64_t scrub_findings(sim::Machine& machine) { return machine.env().metrics.counter("scrub_damage_total").value; }

bool has_intact_copy(sim::Machine& machine, std::string_view folder, std::string_view text) {
    const sim::Platter& platter = machine.disk().platter();
    return std::ranges::any_of(platter.paths(), [&](const std::string& path) {
        const Result<Buffer> image = path.starts_with(folder) ? platter.durable_image(path) : Buffer();
        return image && image->text().find(text) != std::string_view::npos;
    });
}

// Returns a byte of the superblock's first copy that only the scrub reads, after flipping a bit of it if `flips`.
uint8_t superblock_byte(sim::Machine& machine, bool flips = false) {
    constexpr size_t cluster_id_offset = 32;
    const sim::InodeRef file = machine.disk().platter().find("superblock");
    std::array<uint8_t, sim::sector_bytes> sector{};
    if (file->read(0, sector) && flips) {
        sector[cluster_id_offset] ^= 1;
        file->replace_sector(0, sector);
    }
    return sector[cluster_id_offset];
}

// Returns the voters of the group that have applied all that its leader has committed.
std::vector<sim::Machine*> current_voters(TestBed& bed, const std::vector<sim::Machine*>& storage, GroupId group) {
    std::vector<sim::Machine*> voters;
    const replica::ReplicaHost* leader = bed.cluster().leader_of(group);
    for (sim::Machine* machine : storage) {
        const replica::ReplicaHost* host = bed.cluster().host_on(*machine);
        if (leader == nullptr || host == nullptr || !host->groups().contains(group)) continue;
        const replica::GroupReplica& replica = *host->groups().at(group);
        if (replica.started() && metadata::has(replica.configuration().voters, host->self()) &&
            replica.status().applied >= leader->groups().at(group)->status().commit)
            voters.push_back(machine);
    }
    return voters;
}

}  // namespace

void check_scrub_is_silent(TestBed& bed, const FaultInjector& faults) {
    if (bed.plan().scrub_ms == 0) return;
    for (sim::Machine* machine : bed.cluster().storage_machines()) {
        if (faults.is_sound(*machine) && scrub_findings(*machine) > 0)
            bed.found("R22", "the scrub of " + machine->name() + " reports damage, though its disk is sound");
    }
}

void check_scrub_repairs(TestBed& bed, FaultInjector& faults, Supervisor& supervisor, Administrator& administrator) {
    const RunPlan& plan = bed.plan();
    if (plan.scrub_ms == 0 || plan.scrub_ms > scrub_awaited_ms_max || !bed.verdict().good()) return;
    wire::Request send;
    send.queue_name = scrubbed_name;
    send.operation = wire::SendRequest{{{as_bytes(scrubbed_body), static_cast<uint32_t>(scrubbed_body.size())}}};
    const std::optional<wire::Response> sent =
        administrator.create_queue(send.queue_name) ? administrator.ask(send) : std::nullopt;
    if (!sent) return;  // small limits may leave no room
    supervisor.wait(Duration::milliseconds(200 + plan.heartbeat_ms));

    const auto choose = [&plan](uint64_t what, uint64_t count) {
        return bounded(draw(plan.seed, Concern::backups, 1, what), count);
    };
    const auto thing = static_cast<Scrubbed>(choose(0, static_cast<uint64_t>(Scrubbed::count)));
    const GroupId group = thing == Scrubbed::snapshot ? metadata_group : sent->group;
    std::vector<sim::Machine*> voters = current_voters(bed, storage_of(supervisor.core(), bed, faults), group);
    std::erase_if(voters, [&faults](const sim::Machine* machine) { return !faults.is_sound(*machine); });
    if (voters.size() < 2) return;
    sim::Machine& victim = *voters[choose(1, voters.size())];
    if (thing == Scrubbed::body || thing == Scrubbed::snapshot) {
        bed.cluster().host_on(victim)->groups().at(group)->take_snapshot();
        supervisor.wait(Duration::milliseconds(500));
    }
    const std::string_view text = thing == Scrubbed::snapshot ? scrubbed_name : scrubbed_body;
    const std::string_view folder = thing == Scrubbed::snapshot ? "snapshots/" : "bodies/";
    const uint8_t original = superblock_byte(victim);
    const auto is_intact = [&] {
        return thing == Scrubbed::superblock ? superblock_byte(victim) == original
                                             : has_intact_copy(victim, folder, text);
    };
    if (thing != Scrubbed::entry && !is_intact()) return;
    faults.note_damage(victim);
    const uint64_t findings = scrub_findings(victim);
    const bool damaged =
        thing == Scrubbed::superblock ? superblock_byte(victim, true) != original : rot_copies(victim, text) > 0;
    if (!damaged || is_intact()) return;  // a file that is being written is spared

    const std::string what = fmt::format("{} of {}", scrubbed_things[static_cast<size_t>(thing)], victim.name());
    bed.tell("scrub", what + " is damaged");
    const sim::SimTime limit = bed.now() + Duration::milliseconds(2 * plan.scrub_ms) + Duration::seconds(60);
    while (!is_intact() && bed.now() < limit && bed.clock().time_left()) supervisor.wait(Duration::milliseconds(250));
    if (!bed.clock().time_left()) return;
    if (!is_intact()) return bed.found("R21", "the scrub does not repair " + what);
    // A snapshot that was due anyway may have replaced an entry or a snapshot first.
    if (scrub_findings(victim) == findings && (thing == Scrubbed::body || thing == Scrubbed::superblock))
        return bed.found("R21", "the scrub does not report the damage to " + what);
    ++bed.tallies()["scrub.repairs"];
}

}  // namespace quern::harness
