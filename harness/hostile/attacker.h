// One attack under way: a user's connections, what it has learned from answers, and a timer for its acts. The habit
// defines what an act is (habits.h).
//
// The attacker's own queues are named own_queue(n), and nobody else uses them. On queues that honest clients use, it
// does nothing that would keep messages from them for long, and reports what it does to the audience.
#pragma once

#include <array>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "harness/hostile/attack.h"
#include "harness/hostile/raw_connection.h"
#include "system/base/prng.h"

namespace quern::hostile {

constexpr const char* own_prefix = "h-";
std::string own_queue(uint64_t number);
// Returns the name of an own queue to which nobody sends, so that polls wait there.
inline std::string empty_queue() { return own_queue(2'000); }
std::string user_name(Role role);

// Is notified of requests that hostile clients make.
class Audience {
public:
    virtual ~Audience() = default;
    // Returns the number by which on_answer() will name the request; 0 if its answer does not matter.
    virtual uint64_t asked(Role role, const wire::Request& request) = 0;
    virtual void on_answer(uint64_t number, const Result<wire::Response>& response) = 0;
};

// What the attackers know of the cluster. It must outlive them.
struct Ground {
    std::vector<Endpoint> balancers;
    std::array<Credentials, role_count> users;
    struct Queue {
        std::string name;
        QueueAttributes attributes;
    };
    std::vector<Queue> shared;  // queues that honest clients use
    bool text_bodies = false;   // those clients use SQS, which cannot carry other bytes
    Audience* audience = nullptr;
};

// A request, and the message contents to which it refers.
struct Wish {
    wire::Request request;
    std::vector<Buffer> contents;
};

class Attacker {
public:
    Attacker(Env& env, const Ground& ground, const Attack& attack, uint64_t seed);
    ~Attacker();
    // Begins to act at the attack's start time, counted from now.
    void start();
    // Ends the acts. Connections and open requests stay.
    void rest() { timer_.cancel(); }

    uint32_t acts() const { return acts_; }
    uint64_t done() const { return done_; }

    // The rest is for habits.
    struct Lease {
        std::string queue;
        wire::ReceiptBytes receipt{};
    };
    Role role() const { return attack_.role; }
    const Attack& attack() const { return attack_; }
    const Ground& ground() const { return ground_; }
    // Returns the n-th connection. Dials it if there is none yet, or it is gone.
    RawConnection& connection(size_t number) { return connection(number, attack_.role); }
    RawConnection& connection(size_t number, Role as);
    RawConnection& dial(size_t number, const Credentials& credentials, RawConnection::Login login);
    void drop(size_t number);
    size_t connections() const { return connections_.size(); }
    uint64_t ask(size_t connection, const Wish& wish);
    // Returns the newest leases that it was given; empty if there is none.
    const std::vector<Lease>& leases() const { return leases_; }
    void cancel_some(size_t connection, Prng& dice);
    void cancel_latest_first(size_t connection);
    // Returns the latest cluster time that an answer showed.
    ClusterTime cluster_time() const { return time_; }
    // Returns the id of that queue, as an answer showed it; 0 if none did.
    QueueId id_of(const std::string& queue) const;

private:
    void schedule();
    void act();
    void learn(const std::string& queue, const wire::Response& response);

    Env& env_;
    const Ground& ground_;
    const Attack attack_;
    const uint64_t seed_;
    uint32_t acts_ = 0;
    uint64_t done_ = 0;  // requests that succeeded
    Instant begins_;
    std::vector<std::unique_ptr<RawConnection>> connections_;
    std::vector<Lease> leases_;
    std::map<std::string, QueueId> ids_;
    ClusterTime time_;
    OwnedTimer timer_;
    LifeGuard guard_;
};

}  // namespace quern::hostile
