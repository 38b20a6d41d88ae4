#include "system/daemon/certificate_watch.h"

#include <fmt/format.h>

#include <algorithm>

namespace quern::daemon {

namespace {

constexpr Duration day = Duration::seconds(24 * 3600);
constexpr int64_t warning_days = 14;

}  // namespace

Result<os::CertificateFacts> check_certificate(const DaemonConfig& config) {
    if (!config.tls) return os::CertificateFacts{};
    Result<os::CertificateFacts> facts = os::check_tls(*config.tls);
    if (!facts) return facts;
    if (!facts->trusted) {
        return fail(
            ErrorCode::certificate_refused,
            fmt::format("the certificate in {} is not signed by a CA in tls.authority, so no node would accept it",
                        config.tls->certificate));
    }
    const std::string wanted = node::certificate_name(config.node);
    if (node::certified_node(config.node, facts->names)) return facts;
    if (!config.node.self && !config.node.certificate) {
        return fail(
            ErrorCode::certificate_refused,
            fmt::format(
                "the certificate in {} is not for a node of this cluster; create one with `quern certificate node`",
                config.tls->certificate));
    }
    return fail(
        ErrorCode::certificate_refused,
        fmt::format("the certificate in {} does not name {}, which other nodes require of node {}",
                    config.tls->certificate, wanted, std::max(config.node.self, config.node.certificate).value));
}

CertificateWatch::CertificateWatch(os::OsEnv& os, const DaemonConfig& config, const os::CertificateFacts& facts)
    : os_(os), env_(os.env()), config_(config), expires_(facts.expires), timer_(env_.timers), signal_(os, [this] {
          reload();
      }) {
    if (config_.tls) look();
}

void CertificateWatch::reload() {
    if (!config_.tls) return;
    Result<os::CertificateFacts> facts = check_certificate(config_);
    Result<void> taken = facts ? os_.renew_tls(*config_.tls) : fail(facts.error());
    if (!taken) {
        return env_.log.write(
            LogLevel::error, {"quernd", "certificate_refused"},
            "SIGHUP: the new certificate cannot be used, so the old one stays in use: " + taken.error().to_string());
    }
    expires_ = facts->expires;
    env_.log.write(LogLevel::info, {"quernd", "certificate_taken"},
                   "SIGHUP: new connections use the certificate that is valid until " + os::date_text(expires_));
    look();
}

void CertificateWatch::look() {
    env_.metrics.gauge("certificate_expires_seconds").set(expires_);
    const int64_t now = env_.clock.wall().latest.ns / 1'000'000'000;
    const int64_t days = (expires_ - now) / (24 * 3600);
    if (expires_ <= now) {
        env_.log.write(LogLevel::error, {"quernd", "certificate_expired"},
                       "the certificate has expired, so new connections fail; replace it in " +
                           config_.tls->certificate + " and send SIGHUP");
    } else if (days < warning_days) {
        env_.log.write(LogLevel::warning, {"quernd", "certificate_ends"},
                       fmt::format("the certificate expires in {} days, at {}; replace it in {} and send SIGHUP", days,
                                   os::date_text(expires_), config_.tls->certificate));
    }
    timer_.start(env_.clock.now() + day, [this] { look(); });
}

}  // namespace quern::daemon
