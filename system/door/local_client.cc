#include "system/door/local_client.h"

#include "system/link/pipe.h"

namespace quern::door {

namespace {

client::Options with_one_endpoint(client::Options options) {
    options.endpoints = {{"balancer", 0}};
    return options;
}

}  // namespace

LocalClient::LocalClient(Env& env, balancer::LocalAccess& balancer, const http::Visitor& visitor,
                         client::Options options)
    : balancer_(balancer),
      from_(visitor.from),
      secure_(visitor.encrypted),
      env_{env.clock, env.timers, *this, env.disk, env.entropy, env.loop, env.log, env.metrics, env.faults, env.tuning},
      client_(env_, with_one_endpoint(std::move(options))) {}

void LocalClient::connect(const Endpoint&, Callback<void(Result<std::unique_ptr<Connection>>)> done) {
    env_.loop.post(guard_.wrap([this, done = std::move(done)]() mutable {
        auto [ours, theirs] = link::make_pipe(env_.loop, from_, secure_);
        balancer_.accept(std::move(theirs));
        done(std::move(ours));
    }));
}

std::shared_ptr<client::Client> make_local_client(Env& env, balancer::LocalAccess& balancer,
                                                  const http::Visitor& visitor, client::Options options) {
    const auto local = std::make_shared<LocalClient>(env, balancer, visitor, std::move(options));
    return {local, &local->client()};
}

}  // namespace quern::door
