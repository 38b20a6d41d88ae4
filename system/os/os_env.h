// The real world as an Env: one event loop run by the calling thread, TCP, files below one data
// directory, the system's clocks and random bits. Whatever uses env() is destroyed before this.
//
// Threads: the loop's, which all callbacks run in, and those for the disk, the log and names, which never
// run callbacks. Several OsEnv in one process share nothing.
#pragma once

#include <memory>
#include <optional>
#include <set>
#include <string>

#include "system/io/env.h"
#include "system/os/log.h"
#include "system/os/net/client_ports.h"
#include "system/os/tls/tls_files.h"

namespace quern::os {

struct OsOptions {
    // Made if missing and locked for this process. Empty: no disk; every disk operation fails with
    // not_supported (for clients).
    std::string data_directory;
    LogLevel log_level = LogLevel::info;
    std::string log_file;  // empty: stderr
    // Stands in each line of the log, where several processes write into one. Empty: nothing does.
    std::string log_speaker{};
    // Half the width of wall-clock readings: how far the operator lets clocks be off.
    Duration wall_uncertainty = Duration::milliseconds(50);
    // The longest that a connect may take, with all addresses of the host, once its name is resolved; at most 10 s.
    Duration connect_limit = Duration::seconds(10);
    // If set, all connections use TLS, whichever side opened them. Otherwise none does.
    std::optional<TlsFiles> tls{};
    // The certificate of the ports in client_ports.public_at, which use TLS also if `tls` is not set. Its use is
    // public_server.
    std::optional<TlsFiles> public_tls{};
    ClientPorts client_ports{};
    // If set, connections that others open are plain all the same.
    bool plain_listeners = false;
    // Before each connect, checks whether these files have changed, and reads them again if so. If false, only
    // renew_tls() does.
    bool tls_followed = true;
    // The port where nodes meet, if this process listens at one: TLS handshakes of those who connect
    // to it go before those of others.
    uint16_t nodes_port = 0;
    // Ports at which other processes of this user may listen as well, if they say so too (SO_REUSEPORT). The kernel
    // then spreads new connections over them.
    std::set<uint16_t> shared_ports{};
};

class OsEnv {
public:
    // Ignores SIGPIPE for the process. Errors: already_exists, "data directory X is in use by
    // another process"; permission_denied, no_space, io_failed, invalid_argument; those of check_tls().
    static Result<std::unique_ptr<OsEnv>> open(const OsOptions& options);
    ~OsEnv();
    OsEnv(const OsEnv&) = delete;
    OsEnv& operator=(const OsEnv&) = delete;

    Env env();
    ProcessLog& log();

    // Uses these certificates for all connections made from now on. Older connections go on, but those end whose
    // peer's certificate is from an authority that is no longer trusted. Those for a public_server replace the public
    // certificate.
    void renew_tls(const LoadedTls& loaded);

    // Runs callbacks until stop(); may be called again afterwards.
    void run();
    // Runs callbacks until `done()` holds (asked between callbacks), `deadline` or stop(); returns
    // done().
    bool run_until(Callback<bool()> done, Instant deadline);
    // Makes run() or run_until() return soon; if none runs, the next one does. May be called from any thread.
    void stop();
    // Runs `task` in the loop, after what this thread posted before. May be called from any thread.
    void post(Callback<void()> task);

private:
    friend class OsAccess;
    struct Parts;
    explicit OsEnv(std::unique_ptr<Parts> parts);
    std::unique_ptr<Parts> parts_;
};

}  // namespace quern::os
