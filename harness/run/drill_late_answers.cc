// Drill 19 lets an answer meet a state that has moved on (Q25). Faults hold answers back, too, but seldom the one that
// matters, and just then.
#include <fmt/format.h>

#include "harness/run/client_numbers.h"
#include "harness/run/drill_guest.h"
#include "system/client/consumer.h"

namespace quern::harness {

namespace {

// The first balancer gets the late answers. Changes go through the second one.
constexpr size_t late = 0;
constexpr size_t other = 1;
constexpr metadata::ActionSet peek = metadata::action_bit(metadata::Action::peek);
// Each answer is held back for 1 ms to a second, so about half of them are overtaken.
constexpr int rounds = 10;

// Lets the balancer read a key or a queue that is new to it, and holds the answer back while `change` is made.
void overtake(DrillGuest& guest, const hostile::Credentials& key, const wire::Request& change) {
    TestBed& bed = guest.drill().bed;
    sim::FaultPointBoard& board = bed.world().fault_points();
    Conversation changer = guest.converse(other);
    changer.say(1, DrillGuest::request(wire::PeekRequest{}));
    changer.answer(1);
    Conversation first = guest.converse(late, key);
    wire::Request look = DrillGuest::request(wire::PeekRequest{});
    look.queue_name = change.queue_name;
    first.say(1, look);
    const uint64_t before = board.fired(FaultPoint::answer_held_back);
    board.set(FaultPoint::answer_held_back, 1'000'000);
    const auto held = [&] { return board.fired(FaultPoint::answer_held_back) > before; };
    guest.expect(bed.clock().run_until(held, Duration::seconds(1)), "a balancer does not read what is new to it");
    board.set(FaultPoint::answer_held_back, 0);
    changer.say(2, change);
    guest.drill().supervisor.wait(Duration::seconds(3));
    guest.expect(has_code(changer.answer(2), ErrorCode::ok), "a user or queue cannot be changed");
}

void user_changes_meanwhile(DrillGuest& guest, int round) {
    const std::string user = fmt::format("overtaken{}", round);
    hostile::Credentials key;
    guest.expect(guest.administrator().create_user(user, key) && guest.administrator().grant(user, "", peek),
                 "no user can be made");
    if (!guest.good()) return;
    const bool deleted = round % 2 == 1;
    overtake(guest, key,
             deleted ? DrillGuest::request(wire::DeleteUserRequest{user}) : Administrator::revocation(user, "", peek));
    Conversation second = guest.converse(late, key);
    second.say(1, DrillGuest::request(wire::PeekRequest{}));
    // A refused login ends the connection, so there is no answer.
    const std::optional<wire::Response> answer = second.answer(1);
    guest.expect(deleted ? !answer : has_code(answer, ErrorCode::access_denied),
                 "a balancer goes by a record of a user that a change has overtaken");
}

void queue_goes_meanwhile(DrillGuest& guest, int round) {
    wire::Request change = DrillGuest::request(wire::CreateQueueRequest{});
    change.queue_name += std::to_string(round);
    Conversation maker = guest.converse(other);
    maker.say(1, change);
    guest.expect(has_code(maker.answer(1), ErrorCode::ok), "no queue can be made");
    guest.drill().supervisor.wait(Duration::seconds(1));
    change.operation = wire::DeleteQueueRequest{};
    overtake(guest, {sim::admin_key_id, sim::admin_secret}, change);
    sim::Cluster& cluster = guest.drill().bed.cluster();
    const metadata::MetadataCache& cache = cluster.node_on(*cluster.balancer_machines()[late])->balancer()->cache();
    guest.expect(cache.last_known_queue(metadata::QueueName{metadata::default_account, change.queue_name}) == nullptr,
                 "a balancer keeps the record of a queue that a deletion has overtaken");
}

// A purge by name is repeated after its queue was deleted and made again. The balancer has started since, and has to
// learn from the catalogue that the name was freed.
void purge_is_repeated(DrillGuest& guest) {
    const GroupDrill& drill = guest.drill();
    wire::Request purge = guest.stamped(wire::PurgeRequest{}, Duration::milliseconds(800));
    purge.begun = ClusterTime{drill.bed.world().wall_now().ns / 1'000'000};
    guest.expect(
        guest.administrator().delete_queues(DrillGuest::queue) && guest.administrator().create_queue(DrillGuest::queue),
        "a queue cannot be made anew");
    sim::Machine& balancer = *drill.bed.cluster().balancer_machines()[late];
    balancer.kill();
    balancer.start();
    drill.supervisor.wait(Duration::seconds(2));
    for (const size_t endpoint : {late, other}) {
        Conversation client = guest.converse(endpoint);
        client.say(1, purge);
        guest.expect(has_code(client.answer(1), ErrorCode::queue_does_not_exist),
                     "a repeated purge is not kept from a queue that was made since");
    }
}

// The same poll waits at two balancers, and is repeated later, as by a client that got no answer.
void receive_is_repeated(DrillGuest& guest) {
    const GroupDrill& drill = guest.drill();
    wire::Request poll = guest.stamped(wire::ReceiveRequest{1, 10'000, 60'000}, Duration::seconds(5));
    Conversation one = guest.converse(late);
    Conversation two = guest.converse(other);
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
    sim::SimFaultPoints& cuts = drill.bed.cluster().balancer_machines()[late]->fault_points();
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

struct Holder final : client::ConsumerHandler {
    void on_message(client::Consumer&, const wire::ReceivedMessage&) override { holds = true; }
    void on_lease_lost(client::Consumer&, MessageSeq) override { holds = false; }
    bool holds = false;
};

// The first extension is asked after half of the lease. Its answer comes late, and no other gets through.
void extension_is_confirmed_late(DrillGuest& guest) {
    const GroupDrill& drill = guest.drill();
    const Duration lease = Duration::seconds(4);
    client::Options options;
    options.endpoints = {drill.bed.cluster().client_endpoints()[late]};
    options.key_id = sim::admin_key_id;
    options.secret = sim::admin_secret;
    client::Client client(drill.bed.host().client_env(client_numbers::guest), options);
    client::ConsumerOptions consuming;
    consuming.queue = DrillGuest::queue;
    consuming.messages_held_max = 1;
    consuming.extend_leases = true;
    consuming.visibility_ms = lease.to_milliseconds();
    Holder holder;
    client::Consumer consumer(client, consuming, holder);
    guest.put_message();
    consumer.start();
    if (!drill.ground.expect("Q25", "a consumer gets a message", lease / 8, [&] { return holder.holds; })) return;
    const sim::SimTime ends = drill.bed.now() + lease / 2 + lease;
    sim::Machine& balancer = *drill.bed.cluster().balancer_machines()[late];
    drill.bed.world().fabric().clog(balancer.index(), guest.machine().index(), drill.bed.now() + lease * 7 / 8);
    drill.supervisor.wait(lease * 3 / 4);
    balancer.fault_points().set_cut_groups({guest.group()});
    drill.supervisor.wait(ends - drill.ground.election_time() - drill.bed.now());
    guest.expect(holder.holds, "a consumer does not believe an extension that was confirmed");
    drill.supervisor.wait(drill.ground.election_time() * 2);
    guest.expect(!holder.holds, "a consumer believes that a lease lasts longer since its extension was confirmed late");
    balancer.fault_points().set_cut_groups({});
    consumer.stop();
    drill.supervisor.wait(Duration::seconds(2));
    guest.purge();
}

}  // namespace

bool drill_late_answers(const GroupDrill& drill, Administrator& administrator) {
    if (drill.bed.cluster().balancer_machines().size() <= other) return false;
    DrillGuest guest(drill, administrator, "Q25");
    return guest.visit([&] {
        for (int round = 0; round < rounds && guest.good(); ++round) user_changes_meanwhile(guest, round);
        for (int round = 0; round < rounds / 2 && guest.good(); ++round) queue_goes_meanwhile(guest, round);
        extension_is_confirmed_late(guest);
        purge_is_repeated(guest);
        receive_is_repeated(guest);
    });
}

}  // namespace quern::harness
