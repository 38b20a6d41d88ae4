// Keeps a node's certificate current: reads its files again on SIGHUP, and warns once a day before it expires. The
// metric certificate_expires_seconds says when that is, in seconds since 1970.
#pragma once

#include "system/daemon/config_file.h"
#include "system/os/os_env.h"
#include "system/os/process/signals.h"

namespace quern::daemon {

// Reads the certificate and its key, and checks that it names this node. Fails with certificate_refused if not, or
// with the errors of os::check_tls(). Does nothing without [tls].
Result<os::CertificateFacts> check_certificate(const DaemonConfig& config);

class CertificateWatch {
public:
    // `facts` describe the certificate in use. Without [tls] this object does nothing.
    CertificateWatch(os::OsEnv& os, const DaemonConfig& config, const os::CertificateFacts& facts);

private:
    void reload();
    void look();

    os::OsEnv& os_;
    Env env_;
    const DaemonConfig& config_;
    int64_t expires_;
    OwnedTimer timer_;
    os::ReloadSignal signal_;
};

}  // namespace quern::daemon
