// Drill 18 judges what calls do while their group has no leader, and how soon they go on (L26). In other runs the
// client library asks again and again, which hides whatever a balancer does.
#include <algorithm>

#include <fmt/format.h>

#include "harness/drills/drill_guest.h"
#include "system/replica/host/peer_requests.h"

namespace quern::harness {

namespace {

constexpr Duration outage_length = Duration::seconds(4);
constexpr uint64_t crowd = 200;
// A budget pays for a hundred retries at once, ten a second, and one for ten calls. The first retry of a call is free.
constexpr uint64_t rounds_max = 2 * crowd + 100 + 10 * 4 + crowd / 10;

// Parts the replicas of the guest's group. All other groups go on.
void part(DrillGuest& guest, bool parted) {
    const GroupDrill& drill = guest.drill();
    for (sim::Machine* machine : drill.bed.cluster().storage_machines()) {
        machine->fault_points().set_cut_groups(parted ? std::set{guest.group()} : std::set<GroupId>{});
    }
    drill.ground.expect("L26", parted ? "a leader without followers steps down" : "a group has a leader again",
                        drill.bed.cluster().shape().election_timeout * 10,
                        [&] { return (guest.leader() == nullptr) == parted; });
}

void begin_outage(DrillGuest& guest) {
    guest.succeeds(guest.begin(DrillGuest::one_message()), "a send wakes its group", Duration::seconds(1));
    part(guest, true);
}

void balancer_waits(DrillGuest& guest) {
    const GroupDrill& drill = guest.drill();
    Conversation client = guest.converse(0);
    begin_outage(guest);
    client.say(1, guest.stamped(DrillGuest::one_message(), Duration::milliseconds(800)));
    drill.bed.clock().run_for(Duration::milliseconds(700));
    guest.expect(!client.has_heard(), "a balancer does not wait for a leader");
    drill.bed.clock().run_for(Duration::milliseconds(95));
    const uint64_t retries = drill.retries();
    const std::optional<wire::Response> refusal = client.answer(1);
    // The answer to an attempt of the last milliseconds may come too late. Then the balancer cannot know the outcome.
    const bool in_doubt = drill.retries() > retries && has_code(refusal, ErrorCode::outcome_unknown);
    guest.expect(
        in_doubt || (refusal && refusal->error.code != ErrorCode::ok && refusal->error.outcome == Outcome::not_applied),
        "a send that no leader has seen is not refused as certainly not done");
    client.say(2, guest.stamped(DrillGuest::one_message(), Duration::seconds(30)));
    drill.bed.clock().run_for(Duration::milliseconds(800));
    part(guest, false);
    const sim::SimTime led = drill.bed.now();
    const std::optional<wire::Response> done = client.answer(2);
    guest.expect(has_code(done, ErrorCode::ok) && drill.bed.now() - led <= drill.ground.election_time(),
                 "a send that waits at its balancer does not go on when there is a leader");
}

// With short attempts the client library repeats the calls, and with long ones the balancer.
void crowd_waits(DrillGuest& guest, bool short_attempts) {
    const GroupDrill& drill = guest.drill();
    guest.new_client(short_attempts ? Duration::milliseconds(100) : Duration::seconds(25));
    begin_outage(guest);
    const uint64_t requests = drill.requests();
    const uint64_t retries = drill.retries();
    std::vector<DrillGuest::Call> calls;
    while (calls.size() < crowd) calls.push_back(guest.begin(DrillGuest::one_message()));
    drill.supervisor.wait(outage_length);
    // In each round a balancer asks each replica, and follows up to three hints.
    const uint64_t asked = short_attempts ? drill.requests() - requests : drill.retries() - retries;
    const uint64_t asked_max = short_attempts ? rounds_max : rounds_max * (drill.voters.size() + 3);
    const std::string text = fmt::format("{} calls were asked {} times of at most {}", crowd, asked, asked_max);
    drill.bed.tell("drill", text);
    guest.expect(asked <= asked_max, text);
    part(guest, false);
    // A balancer tells its calls of the leader. In the library each success pays for the next retry.
    const Duration within = short_attempts ? Duration::seconds(6) : drill.ground.election_time() * 2;
    drill.ground.expect("L26", "all calls that waited go on", within, [&] {
        return std::ranges::all_of(calls, [](const auto& call) { return has_code(call->answer(), ErrorCode::ok); });
    });
}

}  // namespace

bool drill_outage(const GroupDrill& drill) {
    if (drill.bed.cluster().balancer_machines().empty()) return false;
    DrillGuest guest(drill, drill.administrator, "L26");
    return guest.visit([&] {
        balancer_waits(guest);
        crowd_waits(guest, false);
        crowd_waits(guest, true);
    });
}

}  // namespace quern::harness
