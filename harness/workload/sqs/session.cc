#include "harness/workload/sqs/session.h"

#include <fmt/format.h>

#include <algorithm>

#include "system/base/prng.h"

namespace quern::harness::aws {

namespace {

// An older connection may have been broken by a fault that is long over, and would delay a call that has no excuse.
constexpr Duration idle_time_max = Duration::seconds(2);
constexpr size_t idle_connections_max = 4;

}  // namespace

Session::Session(Env& its_env, SqsOptions its_options)
    : env(its_env),
      options(std::move(its_options)),
      region(!options.region.empty() ? options.region
             : options.seed % 2 == 0 ? "us-east-1"
                                     : "eu-west-1"),
      gateway(bounded(mix64(options.seed), options.endpoints.size())) {}

std::string Session::queue_url(std::string_view queue) const {
    return fmt::format("{}/{}{}/{}", options.route.origin(), options.is_home_region ? "" : region + ".", account_id,
                       queue);
}

std::string Session::arn_of(std::string_view queue) const {
    return fmt::format("arn:aws:sqs:{}:{}:{}", region, account_id, queue);
}

std::optional<std::string_view> Session::queue_of(std::string_view arn) const {
    const std::string prefix = arn_of({});
    if (!arn.starts_with(prefix) || arn == prefix) return std::nullopt;
    return arn.substr(prefix.size());
}

ClusterTime Session::time() const { return {env.clock.wall().earliest.ns / 1'000'000 + skew_ms_}; }

const Digest& Session::signing_key(const std::string& scope) {
    const auto [key, is_new] = keys_.try_emplace(scope);
    if (is_new) key->second = derive_signing_key(options.secret, scope);
    return key->second;
}

std::unique_ptr<HttpConnection> Session::take_connection(size_t index) {
    std::erase_if(idle_, [now = env.clock.now()](const Idle& idle) {
        return now - idle.since > idle_time_max || !idle.connection->is_reusable();
    });
    const auto found = std::ranges::find(idle_, index, &Idle::gateway);
    if (found == idle_.end()) return std::make_unique<HttpConnection>(env, options.endpoints[index]);
    std::unique_ptr<HttpConnection> connection = std::move(found->connection);
    idle_.erase(found);
    return connection;
}

void Session::keep_connection(size_t index, std::unique_ptr<HttpConnection> connection) {
    if (is_settled || !connection->is_reusable()) return;
    if (idle_.size() == idle_connections_max) idle_.erase(idle_.begin());
    idle_.push_back({index, env.clock.now(), std::move(connection)});
}

Digest derive_signing_key(std::string_view secret, std::string_view scope) {
    size_t end = scope.find('/');
    Digest key = hmac_sha256(as_bytes("AWS4" + std::string(secret)), as_bytes(scope.substr(0, end)));
    while (end != std::string_view::npos) {
        scope.remove_prefix(end + 1);
        end = scope.find('/');
        key = hmac_sha256(key, as_bytes(scope.substr(0, end)));
    }
    return key;
}

}  // namespace quern::harness::aws
