#include "system/node/admin_secret_check.h"

#include <fmt/format.h>

#include "system/base/secret_text.h"
#include "system/node/admin_reset.h"
#include "system/replica/host/registry/catalogue_calls.h"

namespace quern::node {

void AdminSecretCheck::check(std::string key_id, std::string secret) {
    key_id_ = std::move(key_id);
    secret_ = std::move(secret);
    ++checks_;
    timer_.cancel();
    if (!secret_.empty() && node_.config().role != Role::balancer) ask();
}

void AdminSecretCheck::ask() {
    if (!node_.storing()) return ask_later();
    node_.host()->catalogue_calls().ask(wire::FindUser{key_id_},
                                        guard_.wrap([this, check = checks_](const Result<wire::QueryReply>& reply) {
                                            if (check == checks_) on_reply(reply);
                                        }));
}

void AdminSecretCheck::ask_later() {
    timer_.start(env_.clock.now() + node_.config().ping_interval, [this] { ask(); });
}

void AdminSecretCheck::on_reply(const Result<wire::QueryReply>& reply) {
    const auto* answer = reply && reply->version ? std::get_if<wire::UserAnswer>(&reply->answer) : nullptr;
    if (answer == nullptr) return ask_later();
    const ClusterKeys keys(node_.config().cluster_secrets);
    const auto logs_in = [this](const std::string& stored) { return clean_secret(stored) == clean_secret(secret_); };
    if (answer->record && has_key(*answer->record, keys, key_id_, logs_in)) return;
    env_.log.write(
        LogLevel::warning, {"quernd", "admin_secret_ignored"},
        fmt::format("admin_secret_file is ignored: the cluster has {} access key {}, and reads that file only "
                    "when it is created. If you rotated the key, update `admin_key_id` and the file. Only if the "
                    "secret is lost, run `quernd --config FILE --reset-admin`, which removes that user's other keys",
                    answer->record ? "another secret for the" : "no", printable(key_id_)));
}

}  // namespace quern::node
