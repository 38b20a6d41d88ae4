// Drill 17 judges how the client library gets past balancers that are of no use (L25). In other runs a call may take
// any time once there is a fault. The times are written out, so that a wrong constant in the product shows.
#include "harness/drills/drill_guest.h"
#include "system/replica/host/peer_requests.h"

namespace quern::harness {

namespace {

// The library dials the next endpoint after so long. After a request it waits so long, pings, and waits as long again.
constexpr Duration silence = Duration::milliseconds(200);
// While only polls are under way it looks once a second, pings after a second without a byte, and waits a second.
constexpr Duration poll_silence = Duration::seconds(3);
constexpr Duration backoff_max = Duration::seconds(1);

class LostBalancer {
public:
    explicit LostBalancer(DrillGuest& guest)
        : guest_(guest),
          drill_(guest.drill()),
          balancers_(drill_.bed.cluster().balancer_machines()),
          quick_(drill_.ground.election_time()) {}

    // A machine that stands still accepts connections, and says nothing.
    void only_one_answers(const sim::Machine* good) {
        for (sim::Machine* other : balancers_) {
            if (other != good) other->pause();
        }
        guest_.new_client();
        send("a new client finds the one balancer that answers",
             silence * static_cast<int64_t>(balancers_.size() - 1) + quick_);
        for (sim::Machine* other : balancers_) {
            if (other != good) other->resume();
        }
        rest();
    }

    void stands_still() {
        sim::Machine& used = connect();
        rest();
        used.pause();
        send("a client leaves a balancer that stands still", silence * 2 + quick_);
        send("the next call does not try that balancer", quick_);
        used.resume();
        rest();
    }

    // The poll has waited for longer than its timeout by then. That must not count against the search for a balancer.
    void stands_still_with_poll(bool message_comes) {
        guest_.purge();
        sim::Machine& used = connect();
        const Duration wait = Duration::seconds(7);
        const sim::SimTime ends = drill_.bed.now() + wait;
        const auto poll = guest_.begin(wire::ReceiveRequest{1, wait.to_milliseconds(), 60'000}, {Duration::seconds(1)});
        drill_.supervisor.wait(Duration::milliseconds(2'500));
        used.pause();
        if (message_comes) {
            guest_.put_message();
            const wire::Response got = guest_.succeeds(poll, "a poll leaves its balancer", poll_silence + quick_);
            guest_.expect(messages_in(got) == 1, "a poll that has left its balancer misses a message");
        } else {
            guest_.succeeds(poll, "a poll that was sent again ends with its wait", ends + quick_ - drill_.bed.now());
            guest_.expect(drill_.bed.now() + quick_ >= ends, "a poll that was sent again ends early");
        }
        used.resume();
        rest();
    }

    void has_no_nodes() {
        const Duration attempt = Duration::milliseconds(500);
        sim::Machine& used = connect(attempt);
        for (const sim::Machine* node : drill_.bed.cluster().storage_machines()) drill_.cut(used, *node, true);
        send("a client leaves a balancer that reaches no node", attempt + quick_);
        send("the next call does not try that balancer", quick_);
        for (const sim::Machine* node : drill_.bed.cluster().storage_machines()) drill_.cut(used, *node, false);
        drill_.supervisor.wait(GroupDrill::link_noticed_within);
    }

    // The balancer answers pings, and nothing else for a while.
    void is_only_slow() {
        sim::Machine& used = connect();
        const uint64_t made = connections();
        used.fault_points().set_cut_groups({guest_.group()});
        const auto call = guest_.begin(DrillGuest::one_message());
        drill_.supervisor.wait(Duration::seconds(3));
        guest_.expect(!call->answer(), "a call ends although its balancer cannot reach the group");
        used.fault_points().set_cut_groups({});
        guest_.succeeds(call, "a slow balancer answers", silence + quick_);
        guest_.expect(connections() == made, "a client gives up a balancer that answers its pings");
    }

    void all_are_dead() {
        connect();
        for (sim::Machine* balancer : balancers_) balancer->kill();
        drill_.supervisor.wait(quick_);
        const Duration timeout = Duration::milliseconds(500);
        const auto hurried = guest_.begin(DrillGuest::one_message(), {timeout});
        const auto patient = guest_.begin(DrillGuest::one_message());
        drill_.supervisor.wait(timeout - quick_);
        guest_.expect(!hurried->answer(), "a call gives up before its timeout");
        drill_.supervisor.wait(quick_ * 2);
        const Error error = hurried->answer() ? hurried->answer()->error : Error{};
        guest_.expect(error.code == ErrorCode::timed_out && error.outcome == Outcome::not_applied &&
                          error.detail.find("connection_refused") != std::string::npos,
                      "a call that reached nobody does not say so at its timeout: " + error.to_string());
        drill_.supervisor.wait(Duration::seconds(8));
        balancers_.back()->start();
        guest_.succeeds(patient, "a call goes on once a balancer is back", backoff_max * 2 + quick_);
        for (size_t i = 0; i + 1 < balancers_.size(); ++i) balancers_[i]->start();
        rest();
    }

    // Nodes tell each new connection which groups they lead.
    void need_not_guess() {
        const uint64_t retries = drill_.retries();
        for (size_t i = 0; i < balancers_.size(); ++i) {
            guest_.succeeds(guest_.begin(DrillGuest::one_message(), {{}, i}), "a balancer that was dead serves",
                            backoff_max * 2);
        }
        guest_.expect(drill_.retries() == retries, "a balancer that has just started has to guess who leads");
    }

    // The client does not know how long the queue lets polls wait, and must allow for the longest time.
    void queue_waits_long() {
        guest_.purge();
        const Duration wait = Duration::seconds(20);
        const wire::SetAttributesRequest change{{.receive_wait_ms = wait.to_milliseconds()}, 1u << 7};
        guest_.succeeds(guest_.begin(change), "a queue's wait is set", quick_);
        const uint64_t requests = drill_.requests();
        const sim::SimTime asked = drill_.bed.now();
        guest_.succeeds(guest_.begin(wire::ReceiveRequest{1, -1, 60'000}), "a poll ends with the queue's wait",
                        wait + quick_);
        guest_.expect(drill_.bed.now() - asked >= wait - quick_, "a poll does not wait as long as its queue says");
        guest_.expect(drill_.requests() == requests + 1, "a poll that waits as long as its queue says is sent again");
    }

    void poll_is_cancelled() {
        auto poll = guest_.begin(wire::ReceiveRequest{1, 10'000, 60'000});
        rest();
        poll.reset();
        rest();
        guest_.put_message();
        const wire::Response got =
            guest_.succeeds(guest_.begin(wire::ReceiveRequest{1, 0, 60'000}), "a receive ends", quick_);
        guest_.expect(messages_in(got) == 1, "a poll that its program has cancelled takes a message");
    }

private:
    void send(const std::string& what, Duration within) {
        guest_.succeeds(guest_.begin(DrillGuest::one_message()), what, within);
    }
    void rest() { drill_.supervisor.wait(Duration::seconds(1)); }
    uint64_t connections(const sim::Machine& to) const {
        return drill_.bed.world().fabric().streams_made(guest_.machine().index(), to.index());
    }
    uint64_t connections() const {
        uint64_t sum = 0;
        for (const sim::Machine* balancer : balancers_) sum += connections(*balancer);
        return sum;
    }
    // Makes a new client, and returns the balancer that it has chosen.
    sim::Machine& connect(Duration attempt_timeout = client::Options{}.attempt_timeout) {
        std::vector<uint64_t> before;
        for (const sim::Machine* balancer : balancers_) before.push_back(connections(*balancer));
        const uint64_t all_before = connections();
        guest_.new_client(attempt_timeout);
        guest_.succeeds(guest_.begin(wire::QueueStatusRequest{}), "a new client is served", quick_ * 2);
        guest_.expect(connections() == all_before + 1, "a client dials more balancers than it needs");
        size_t used = 0;
        while (used + 1 < before.size() && connections(*balancers_[used]) == before[used]) ++used;
        return *balancers_[used];
    }

    DrillGuest& guest_;
    const GroupDrill& drill_;
    const std::vector<sim::Machine*>& balancers_;
    const Duration quick_;
};

}  // namespace

bool drill_lost_balancer(const GroupDrill& drill) {
    const std::vector<sim::Machine*>& balancers = drill.bed.cluster().balancer_machines();
    if (balancers.size() < 2) return false;
    DrillGuest guest(drill, drill.administrator, "L25");
    return guest.visit([&] {
        LostBalancer lost(guest);
        for (int round = 0; round < 2; ++round) {
            for (const sim::Machine* good : balancers) lost.only_one_answers(good);
        }
        lost.stands_still();
        lost.stands_still_with_poll(true);
        lost.stands_still_with_poll(false);
        lost.has_no_nodes();
        lost.is_only_slow();
        lost.all_are_dead();
        lost.need_not_guess();
        lost.queue_waits_long();
        lost.poll_is_cancelled();
    });
}

}  // namespace quern::harness
