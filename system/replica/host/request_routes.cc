#include "system/replica/host/request_routes.h"

namespace quern::replica {

uint64_t RequestRoutes::answer(wire::Response response, Responder done) {
    const uint64_t id = next_++;
    forwarded_[id] = {};
    env_.loop.post(guard_.wrap([this, id, response = std::move(response), done = std::move(done)]() mutable {
        if (forwarded_.erase(id) > 0) done(wire::encode(response));
    }));
    return id;
}

uint64_t RequestRoutes::forward(QueueService* service, const wire::Forward& request, CatalogueVersion policy_version,
                                Responder done) {
    if (service == nullptr) {
        wire::Response response;
        response.group = request.header.group;
        response.error = Error(ErrorCode::group_does_not_exist);
        return answer(std::move(response), std::move(done));
    }
    const uint64_t id = next_++;
    const uint64_t number =
        service->forward(request, policy_version, [this, id, done = std::move(done)](wire::Encoded response) mutable {
            const size_t ended = forwarded_.erase(id);
            QUERN_ASSERT(ended == 1);
            done(std::move(response));
        });
    forwarded_.emplace_hint(forwarded_.end(), id, Forwarded{service, number});
    return id;
}

uint64_t RequestRoutes::relay(wire::Relay relay, Relays::Done done) {
    const uint64_t id = next_++;
    relays_.begin(id, std::move(relay), std::move(done));
    return id;
}

void RequestRoutes::cancel(uint64_t request) {
    const auto found = forwarded_.find(request);
    if (found == forwarded_.end()) return relays_.cancel(request);
    const Forwarded forwarded = found->second;
    forwarded_.erase(found);
    if (forwarded.service != nullptr) forwarded.service->cancel(forwarded.number);
}

}  // namespace quern::replica
