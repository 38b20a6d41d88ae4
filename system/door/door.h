// The port at which a balancer speaks the APIs of Amazon SQS and SNS (docs/clients/sqs.md). It checks each request's
// signature, has system/sqs or system/sns translate it, and asks the balancer as a native client with the same key would.
// It has no state that a restart could lose. The Node owns it, and destroys it before the balancer.
#pragma once

#include <map>
#include <memory>

#include "system/base/client_limits.h"
#include "system/door/visit.h"

namespace quern::door {

class Door final : private VisitOwner {
public:
    struct Options : Settings {
        Endpoint at;
        std::optional<http::PublicUrl> url{};
        // For all connections that have not proved anything yet (lobby.h).
        size_t strangers_max = limits::greetings_max;
        size_t strangers_bytes_max = 64 * 1024 * 1024;
    };
    // `balancer` must outlive this object.
    Door(Env& env, Options options, balancer::LocalAccess& balancer);
    ~Door() override;

    // Begins to listen. Fails with address_in_use, permission_denied or invalid_argument.
    Result<void> start();
    // Returns how long /ready should fail before drain() is called; 0 if no load balancer has been checking it.
    Duration notice_time() const;
    // Takes no more connections, answers the requests under way, and refuses long polls, so that SDKs ask again.
    // `done` runs from the loop when all connections have ended, after at most `limit`.
    void drain(Duration limit, Callback<void()> done);
    size_t connections() const { return visits_.size(); }

private:
    void accepted(std::unique_ptr<Connection> connection);
    void visit_ended(uint64_t number) override;
    void drain_after(uint64_t last);
    void check_drained();

    Env& env_;
    const Options options_;
    const PublicAddress address_;
    Lobby lobby_;
    ClientPool clients_;
    Context context_;
    std::map<uint64_t, std::unique_ptr<Visit>> visits_;  // by number; ended ones stay until the next turn
    uint64_t last_visit_ = 0;
    std::unique_ptr<Listener> listener_;
    Gauge& connections_;
    Callback<void()> drained_;
    OwnedTimer drain_timer_;
    LifeGuard guard_;
};

}  // namespace quern::door
