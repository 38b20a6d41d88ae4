// Drill 19 lets an answer meet a state that has moved on (Q25). Faults hold answers back, too, but seldom the one that
// matters, and just then.
#include <fmt/format.h>

#include "harness/drills/drill_guest.h"

namespace quern::harness {

namespace {

constexpr metadata::ActionSet peek = metadata::action_bit(metadata::Action::peek);
// An answer is held back for 1 ms to a second, so not every round overtakes it.
constexpr int rounds = 10;

// Lets the balancer read a key or a queue that is new to it, and holds the answer back while `change` is made.
void overtake(DrillGuest& guest, const hostile::Credentials& key, const wire::Request& change) {
    TestBed& bed = guest.drill().bed;
    sim::FaultPointBoard& board = bed.world().fault_points();
    Conversation changer = guest.converse(DrillGuest::other_balancer);
    changer.say(1, DrillGuest::request(wire::PeekRequest{}));
    changer.answer(1);
    Conversation first = guest.converse(DrillGuest::late_balancer, key);
    wire::Request look = DrillGuest::request(wire::PeekRequest{});
    look.queue_name = change.queue_name;
    first.say(1, look);
    const uint64_t before = board.fired(FaultPoint::answer_held_back);
    board.set(FaultPoint::answer_held_back, 1'000'000);
    const auto held = [&] { return board.fired(FaultPoint::answer_held_back) > before; };
    guest.expect(bed.clock().run_until(held, Duration::seconds(1)), "a balancer does not read what is new to it");
    board.set(FaultPoint::answer_held_back, 0);
    changer.say(2, change);
    guest.expect(has_code(changer.answer(2), ErrorCode::ok), "a user or queue cannot be changed");
    // For a listing the balancer asks for the latest changes at once.
    Conversation lister = guest.converse(DrillGuest::late_balancer);
    lister.say(1, DrillGuest::request(wire::ListQueuesRequest{"", "", 1}));
    guest.drill().supervisor.wait(Duration::seconds(3));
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
    Conversation second = guest.converse(DrillGuest::late_balancer, key);
    second.say(1, DrillGuest::request(wire::PeekRequest{}));
    // A refused login ends the connection, so there is no answer.
    const std::optional<wire::Response> answer = second.answer(1);
    guest.expect(deleted ? !answer : has_code(answer, ErrorCode::access_denied),
                 "a balancer goes by a record of a user that a change has overtaken");
}

void queue_goes_meanwhile(DrillGuest& guest, int round) {
    wire::Request change = DrillGuest::request(wire::CreateQueueRequest{});
    change.queue_name += std::to_string(round);
    Conversation maker = guest.converse(DrillGuest::other_balancer);
    maker.say(1, change);
    guest.expect(has_code(maker.answer(1), ErrorCode::ok), "no queue can be made");
    guest.drill().supervisor.wait(Duration::seconds(1));
    change.operation = wire::DeleteQueueRequest{};
    overtake(guest, {sim::admin_key_id, sim::admin_secret}, change);
    sim::Cluster& cluster = guest.drill().bed.cluster();
    const metadata::MetadataCache& cache =
        cluster.node_on(*cluster.balancer_machines()[DrillGuest::late_balancer])->balancer()->cache();
    guest.expect(cache.last_known_queue(metadata::QueueName{metadata::default_account, change.queue_name}) == nullptr,
                 "a balancer keeps the record of a queue that a deletion has overtaken");
}

// The balancer still has the record of the old queue when the send comes.
void queue_is_made_anew(DrillGuest& guest) {
    Conversation sender = guest.converse(DrillGuest::late_balancer);
    Conversation changer = guest.converse(DrillGuest::other_balancer);
    for (int round = 0; round < 3; ++round) {
        sender.say(1, guest.stamped(DrillGuest::one_message(), Duration::milliseconds(800)));
        guest.expect(has_code(sender.answer(1), ErrorCode::ok),
                     "a send by name does not reach a queue that was made anew");
        for (const wire::Operation& change :
             {wire::Operation(wire::DeleteQueueRequest{}), {wire::CreateQueueRequest{}}}) {
            changer.say(1, DrillGuest::request(change));
            guest.expect(has_code(changer.answer(1), ErrorCode::ok), "a queue cannot be made anew");
        }
    }
}

// Two polls are parked when one of their users loses its permission or its key. The other poll waits on.
void permission_goes_meanwhile(DrillGuest& guest, bool key_goes) {
    const std::string user = key_goes ? "keyless" : "revoked";
    const metadata::ActionSet receive = metadata::action_bit(metadata::Action::receive);
    hostile::Credentials key;
    guest.expect(guest.administrator().create_user(user, key) && guest.administrator().grant(user, "", receive),
                 "no user can be made");
    if (!guest.good()) return;
    const Duration wait = Duration::seconds(40);
    Conversation loser = guest.converse(DrillGuest::late_balancer, key);
    Conversation bystander = guest.converse(DrillGuest::late_balancer);
    Conversation changer = guest.converse(DrillGuest::other_balancer);
    for (Conversation* client : {&loser, &bystander}) {
        client->say(1, DrillGuest::request(wire::ReceiveRequest{1, wait.to_milliseconds(), 60'000}));
    }
    guest.drill().supervisor.wait(Duration::seconds(1));
    changer.say(1, key_goes ? DrillGuest::request(wire::RemoveKeyRequest{user, key.key_id})
                            : Administrator::revocation(user, "", receive));
    guest.drill().supervisor.wait(Duration::seconds(1));
    guest.expect(has_code(loser.answer(1), key_goes ? ErrorCode::unauthenticated : ErrorCode::access_denied),
                 "a poll is not refused after its user has lost the right to it");
    guest.drill().supervisor.wait(wait);
    guest.expect(has_code(bystander.answer(1), ErrorCode::ok), "a poll fails since another user has lost a right");
}

}  // namespace

bool drill_late_answers(const GroupDrill& drill) {
    if (drill.bed.cluster().balancer_machines().size() < 2) return false;
    DrillGuest guest(drill, drill.administrator, "Q25");
    return guest.visit([&] {
        for (int round = 0; round < rounds && guest.good(); ++round) user_changes_meanwhile(guest, round);
        for (int round = 0; round < rounds / 2 && guest.good(); ++round) queue_goes_meanwhile(guest, round);
        queue_is_made_anew(guest);
        for (const bool key_goes : {false, true}) permission_goes_meanwhile(guest, key_goes);
    });
}

}  // namespace quern::harness
