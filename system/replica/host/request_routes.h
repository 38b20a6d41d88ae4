// Routes the requests that balancers bring to this node: to the service of their group here, or on to another node that
// the balancer does not reach itself. Both kinds share their numbers, so that cancel() works for either.
#pragma once

#include <map>

#include "system/base/open_work.h"
#include "system/base/tuning.h"
#include "system/replica/host/relays.h"
#include "system/replica/service/queue_service.h"

namespace quern::replica {

class RequestRoutes {
public:
    RequestRoutes(Env& env, PeerLinks& links) : env_(env), relays_(env, links, env.tuning.relays_bytes_max) {}

    // Hands a request to its group's service, which outlives this object; null: the group is not here. `done` runs from
    // the loop, once, unless cancelled. Returns a number for cancel().
    uint64_t forward(QueueService* service, const wire::Forward& request, CatalogueVersion policy_version,
                     Responder done);
    // Gives an answer that is known already, from the loop.
    uint64_t answer(wire::Response response, Responder done);
    // Passes a request on to another node. The outcome of an error says whether it may have been applied. Returns a
    // number for cancel().
    uint64_t relay(wire::Relay relay, Relays::Done done);
    // Cancels a request, since nobody waits for its answer any more.
    void cancel(uint64_t request);

    void list_work(OpenWork& work) const {
        work.add("requests in groups", forwarded_.size());
        relays_.list_work(work);
    }

private:
    struct Forwarded {
        QueueService* service = nullptr;
        uint64_t number = 0;  // its number at the service
    };

    Env& env_;
    Relays relays_;
    uint64_t next_ = 1;
    std::map<uint64_t, Forwarded> forwarded_;
    LifeGuard guard_;
};

}  // namespace quern::replica
