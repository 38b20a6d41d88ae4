// Keeps the node's certificate and the public one current. Their files are read again on SIGHUP, and when they have
// changed and then stayed the same for a second. Files that cannot be used are logged once and retried, while the old
// certificate stays in use. A certificate that will soon expire is logged once a day.
//
// Metrics: certificate_expires_seconds and certificate_renewal_due_seconds (the earlier of the two),
// public_certificate_expires_seconds and certificate_reload_failed.
#pragma once

#include <string>
#include <vector>

#include "system/daemon/config_file.h"
#include "system/os/background_read.h"
#include "system/os/process/signals.h"

namespace quern::daemon {

// Each is empty without its table.
struct Certificates {
    os::CertificateFacts of_node;     // [tls]
    os::CertificateFacts of_clients;  // [public_tls]
};

// Reads the certificates and their keys, and checks that other nodes would accept the node's. Fails with
// certificate_refused if not, or with the errors of os::inspect_tls(). The caller judges their dates.
Result<Certificates> check_certificates(const DaemonConfig& config);

class CertificateWatch {
public:
    // Without certificates this object does nothing. `config` outlives it.
    CertificateWatch(os::OsEnv& os, const DaemonConfig& config, const Certificates& in_use);

private:
    struct Watched {
        const os::TlsFiles& files;
        const char* name;  // for the log
        int64_t expires;
        int64_t renewal_due;
        os::FileStamps seen;    // by the last poll
        os::FileStamps tried;   // when the files were last read
        std::string refusal{};  // why they could not be used then
        Instant retry_at{};
        std::unique_ptr<os::BackgroundRead> reader{};
    };
    enum class Cause : uint8_t { signal, change, retry };

    void poll();
    void on_stamps(Watched& watched, const os::FileStamps& now);
    void reload(Watched& watched, Cause cause);
    void on_loaded(Watched& watched, Cause cause, const Result<os::LoadedTls>& loaded);
    void publish();
    void warn_of_expiry();

    os::OsEnv& os_;
    Env env_;
    const DaemonConfig& config_;
    std::vector<Watched> watched_;
    OwnedTimer poll_timer_;
    OwnedTimer warning_timer_;
    os::ReloadSignal signal_;
};

}  // namespace quern::daemon
