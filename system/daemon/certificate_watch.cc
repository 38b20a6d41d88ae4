#include "system/daemon/certificate_watch.h"

#include <fmt/format.h>

#include <algorithm>

namespace quern::daemon {

namespace {

constexpr Duration day = Duration::seconds(24 * 3600);
constexpr Duration certificate_poll_interval = Duration::seconds(1);
// Unchanged files can become usable: a certificate's first second may be in the future.
constexpr Duration certificate_retry_interval = Duration::seconds(5);

Result<void> check_node_certificate(const DaemonConfig& config, const os::CertificateFacts& facts) {
    if (!facts.trusted) {
        return fail(
            ErrorCode::certificate_refused,
            fmt::format(
                "the certificate in {} is not signed by a CA in tls.authority, so no node would accept "
                "it ({}); the file needs all intermediates, and one from a public CA belongs under [public_tls]",
                config.tls->certificate, facts.distrust));
    }
    const std::string wanted = node::certificate_name(config.node);
    if (node::certified_node(config.node, facts.names)) return {};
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

}  // namespace

Result<Certificates> check_certificates(const DaemonConfig& config) {
    Certificates certificates;
    if (config.tls) {
        Result<os::CertificateFacts> facts = os::inspect_tls(*config.tls);
        if (!facts) return fail(std::move(facts.error()));
        if (Result<void> own = check_node_certificate(config, *facts); !own) return fail(std::move(own.error()));
        certificates.of_node = std::move(*facts);
    }
    if (config.client_tls.public_files) {
        Result<os::CertificateFacts> facts = os::inspect_tls(*config.client_tls.public_files);
        if (!facts) return fail(std::move(facts.error()));
        certificates.of_clients = std::move(*facts);
    }
    return certificates;
}

CertificateWatch::CertificateWatch(os::OsEnv& os, const DaemonConfig& config, const Certificates& in_use)
    : os_(os),
      env_(os.env()),
      config_(config),
      poll_timer_(env_.timers),
      warning_timer_(env_.timers),
      signal_(os, [this] {
          for (Watched& watched : watched_) reload(watched, Cause::signal);
      }) {
    const auto watch = [this](const std::optional<os::TlsFiles>& files, const char* name,
                              const os::CertificateFacts& facts) {
        if (!files) return;
        watched_.push_back({*files, name, facts.expires, facts.renewal_due, facts.stamps, facts.stamps});
        watched_.back().reader = std::make_unique<os::BackgroundRead>(os_, name);
    };
    watch(config.tls, "certificate", in_use.of_node);
    watch(config.client_tls.public_files, "public certificate", in_use.of_clients);
    if (watched_.empty()) return;
    publish();
    warn_of_expiry();
    poll();
}

// Polling also sees what inotify would miss: a symbolic link that is swapped further up, and network file systems.
void CertificateWatch::poll() {
    for (Watched& watched : watched_) {
        if (watched.reader->is_running()) continue;
        watched.reader->start([this, &watched, files = watched.files] {
            return [this, &watched, now = os::stamps_of(files)] { on_stamps(watched, now); };
        });
    }
    poll_timer_.start(env_.clock.now() + certificate_poll_interval, [this] { poll(); });
}

void CertificateWatch::on_stamps(Watched& watched, const os::FileStamps& now) {
    if (std::exchange(watched.seen, now) != now) return;  // the next file may be about to change
    if (now != watched.tried) {
        reload(watched, Cause::change);
    } else if (!watched.refusal.empty() && watched.retry_at <= env_.clock.now()) {
        reload(watched, Cause::retry);
    }
}

void CertificateWatch::reload(Watched& watched, Cause cause) {
    watched.reader->start([this, &watched, cause, files = watched.files] {
        const os::FileStamps before = os::stamps_of(files);
        return [this, &watched, cause, before, loaded = os::load_tls(files)] {
            watched.tried = before;
            on_loaded(watched, cause, loaded);
        };
    });
}

void CertificateWatch::on_loaded(Watched& watched, Cause cause, const Result<os::LoadedTls>& loaded) {
    watched.retry_at = env_.clock.now() + certificate_retry_interval;
    const Result<void> taken = loaded.and_then([this](const os::LoadedTls& tls) {
        return tls.use == os::TlsFiles::Use::node ? check_node_certificate(config_, tls.facts) : Result<void>();
    });
    if (taken) os_.renew_tls(*loaded);
    const std::string earlier = std::exchange(watched.refusal, taken ? std::string() : taken.error().to_string());
    const char* why = cause == Cause::signal ? "SIGHUP" : "files have changed";
    if (taken) watched.expires = loaded->facts.expires;
    if (taken) watched.renewal_due = loaded->facts.renewal_due;
    publish();
    if (taken) {
        env_.log.write(LogLevel::info, {"quernd", "certificate_taken"},
                       fmt::format("{}: new connections use the {} that is valid until {}", why, watched.name,
                                   os::date_text(watched.expires)));
        warn_of_expiry();
    } else if (cause == Cause::signal || watched.refusal != earlier) {
        env_.log.write(LogLevel::error, {"quernd", "certificate_refused"},
                       fmt::format("{}: the new {} cannot be used, so the old one stays in use: {}", why, watched.name,
                                   watched.refusal));
    }
}

void CertificateWatch::publish() {
    int64_t earliest = INT64_MAX;
    int64_t renewal_due = INT64_MAX;
    bool failed = false;
    for (const Watched& watched : watched_) {
        earliest = std::min(earliest, watched.expires);
        renewal_due = std::min(renewal_due, watched.renewal_due);
        failed = failed || !watched.refusal.empty();
        if (watched.files.use != os::TlsFiles::Use::public_server) continue;
        env_.metrics.gauge("public_certificate_expires_seconds").set(watched.expires);
    }
    env_.metrics.gauge("certificate_expires_seconds").set(earliest);
    env_.metrics.gauge("certificate_renewal_due_seconds").set(renewal_due);
    env_.metrics.gauge("certificate_reload_failed").set(failed ? 1 : 0);
}

void CertificateWatch::warn_of_expiry() {
    const int64_t now = env_.clock.wall().latest.ns / 1'000'000'000;
    Duration until_next = day;
    for (const Watched& watched : watched_) {
        const int64_t left = watched.expires - now;
        if (left <= 0) {
            env_.log.write(LogLevel::error, {"quernd", "certificate_expired"},
                           fmt::format("the {} has expired, so new connections fail; replace it in {}", watched.name,
                                       watched.files.certificate));
            continue;
        }
        const int64_t days = left / (24 * 3600);
        const bool is_due = now >= watched.renewal_due;
        const int64_t next_change = is_due ? left : watched.renewal_due - now;
        if (next_change < 24 * 3600) until_next = std::min(until_next, Duration::seconds(next_change));
        if (!is_due) continue;
        env_.log.write(LogLevel::warning, {"quernd", "certificate_ends"},
                       fmt::format("the {} expires in {}, at {}; replace it in {}", watched.name,
                                   days == 0 ? "less than a day" : fmt::format("{} days", days),
                                   os::date_text(watched.expires), watched.files.certificate));
    }
    warning_timer_.start(env_.clock.now() + until_next, [this] { warn_of_expiry(); });
}

}  // namespace quern::daemon
