// Drill 22 judges calls that come twice, and an extension that is confirmed late (Q25). Faults cause such calls, too,
// but the client library hides what the first answer was.
#include <algorithm>

#include "harness/drills/drill_guest.h"
#include "harness/testbed/client_numbers.h"
#include "harness/workload/lease_holder.h"

namespace quern::harness {

namespace {

// A purge by name is repeated after its queue was deleted and made again. The balancer has started since, and has to
// learn from the catalogue that the name was freed.
void purge_is_repeated(DrillGuest& guest) {
    const GroupDrill& drill = guest.drill();
    wire::Request purge = guest.stamped(wire::PurgeRequest{}, Duration::milliseconds(800));
    purge.begun = ClusterTime{drill.bed.world().wall_now().ns / 1'000'000};
    guest.expect(
        guest.administrator().delete_queues(DrillGuest::queue) && guest.administrator().create_queue(DrillGuest::queue),
        "a queue cannot be made anew");
    sim::Machine& balancer = *drill.bed.cluster().balancer_machines()[DrillGuest::late_balancer];
    balancer.kill();
    balancer.start();
    drill.supervisor.wait(Duration::seconds(2));
    for (const size_t endpoint : {DrillGuest::late_balancer, DrillGuest::other_balancer}) {
        Conversation client = guest.converse(endpoint);
        client.say(1, purge);
        guest.expect(has_code(client.answer(1), ErrorCode::queue_does_not_exist),
                     "a repeated purge is not kept from a queue that was made since");
    }
}

// A client has acknowledged its first send, so the group has forgotten the reply. A copy of that send comes after the
// queue has moved.
void send_is_repeated_after_a_move(DrillGuest& guest) {
    const std::vector<GroupId> groups = guest.drill().bed.cluster().groups();
    const auto other =
        std::ranges::find_if(groups, [&](GroupId id) { return id != metadata_group && id != guest.group(); });
    if (other == groups.end()) return;
    const wire::Request first = guest.stamped(DrillGuest::one_message(), Duration::milliseconds(800));
    wire::Request second = first;
    second.token.seq = second.token.acked_below = 2;
    Conversation client = guest.converse(DrillGuest::other_balancer);
    client.say(1, first);
    guest.expect(has_code(client.answer(1), ErrorCode::ok), "no message can be sent");
    client.say(2, second);
    guest.expect(has_code(client.answer(2), ErrorCode::ok), "no second message can be sent");
    guest.expect(guest.administrator().ask(DrillGuest::request(wire::MoveQueueRequest{*other})).has_value(),
                 "a short queue cannot be moved");
    client.say(3, first);
    guest.expect(has_code(client.answer(3), ErrorCode::session_expired),
                 "a send that its client has acknowledged is not refused after the queue has moved");
}

// The same poll waits at two balancers, and is repeated later, as by a client that got no answer.
void receive_is_repeated(DrillGuest& guest) {
    const GroupDrill& drill = guest.drill();
    wire::Request poll = guest.stamped(wire::ReceiveRequest{1, 10'000, 60'000}, Duration::seconds(5));
    Conversation one = guest.converse(DrillGuest::late_balancer);
    Conversation two = guest.converse(DrillGuest::other_balancer);
    one.say(1, poll);
    two.say(1, poll);
    drill.supervisor.wait(Duration::milliseconds(200));
    guest.put_message();
    const std::optional<wire::Response> first = one.answer(1);
    guest.expect(messages_in(first) == 1 && messages_in(two.answer(1)) == 1,
                 "one of two copies of a poll does not get the message that the other has leased");
    one.say(2, poll);
    guest.expect(messages_in(one.answer(2)) == 1, "a repeated receive does not get the message that it has leased");
    if (!guest.good()) return;
    // Only a balancer that has not heard of the deletion passes the repetition on to the group.
    sim::SimFaultPoints& cuts = drill.bed.cluster().balancer_machines()[DrillGuest::late_balancer]->fault_points();
    cuts.set_cut_groups({metadata_group});
    drill.supervisor.wait(Duration::milliseconds(600));  // a question that was under way is answered
    two.say(2, DrillGuest::request(wire::DeleteQueueRequest{}));
    guest.expect(has_code(two.answer(2), ErrorCode::ok), "a queue cannot be deleted");
    poll.queue = first->queue;
    one.say(3, poll);
    drill.supervisor.wait(drill.ground.election_time());
    cuts.set_cut_groups({});
    // An answer with an index speaks of all attempts, and one without of its own.
    const std::optional<wire::Response> last = one.answer(3);
    guest.expect(last && (last->error.code == ErrorCode::ok || last->error.outcome == Outcome::unknown || !last->index),
                 "a receive that has leased a message is called not applied, once its queue is gone");
}

// The first extension is asked after half of the lease. Its answer comes late, and no other gets through.
void extension_is_confirmed_late(DrillGuest& guest) {
    const GroupDrill& drill = guest.drill();
    const Duration lease = Duration::seconds(4);
    client::Options options;
    options.endpoints = {drill.bed.cluster().client_endpoints()[DrillGuest::late_balancer]};
    options.key_id = sim::admin_key_id;
    options.secret = sim::admin_secret;
    LeaseHolder holder(drill.bed.host().client_env(client_numbers::guest), options, DrillGuest::queue, lease);
    guest.put_message();
    holder.start();
    if (!drill.ground.expect("Q25", "a consumer gets a message", lease / 8, [&] { return holder.holds(); })) return;
    const sim::SimTime ends = drill.bed.now() + lease / 2 + lease;
    sim::Machine& balancer = *drill.bed.cluster().balancer_machines()[DrillGuest::late_balancer];
    drill.bed.world().fabric().clog(balancer.index(), guest.machine().index(), drill.bed.now() + lease * 7 / 8);
    drill.supervisor.wait(lease * 3 / 4);
    balancer.fault_points().set_cut_groups({guest.group()});
    drill.supervisor.wait(ends - drill.ground.election_time() - drill.bed.now());
    guest.expect(holder.holds(), "a consumer does not believe an extension that was confirmed");
    drill.supervisor.wait(drill.ground.election_time() * 2);
    guest.expect(!holder.holds(),
                 "a consumer believes that a lease lasts longer since its extension was confirmed late");
    balancer.fault_points().set_cut_groups({});
    holder.stop();
    drill.supervisor.wait(Duration::seconds(2));
    guest.purge();
}

}  // namespace

bool drill_repetitions(const GroupDrill& drill) {
    if (drill.bed.cluster().balancer_machines().size() < 2) return false;
    DrillGuest guest(drill, drill.administrator, "Q25");
    return guest.visit([&] {
        extension_is_confirmed_late(guest);
        send_is_repeated_after_a_move(guest);
        purge_is_repeated(guest);
        receive_is_repeated(guest);
    });
}

}  // namespace quern::harness
