#include "system/os/os_env.h"

#include <csignal>

#include "system/os/os_env_parts.h"
#include "system/os/tls/tls_context.h"

namespace quern::os {

Result<std::unique_ptr<OsEnv>> OsEnv::open(const OsOptions& options) {
    if (options.wall_uncertainty < Duration::zero() || options.connect_limit <= Duration::zero() ||
        options.connect_limit > Duration::seconds(10)) {
        return fail(ErrorCode::invalid_argument, "a time limit of the environment is out of range");
    }
    Result<std::unique_ptr<ProcessLog>> log = make_log(options.log_level, options.log_file, options.log_speaker);
    if (!log) return fail(std::move(log.error()));
    DataDirectory directory;
    if (!options.data_directory.empty()) {
        Result<DataDirectory> opened = DataDirectory::open(options.data_directory);
        if (!opened) return fail(std::move(opened.error()));
        directory = std::move(*opened);
    }
    std::shared_ptr<const TlsContext> tls;
    std::optional<TlsFollower> follower;
    if (options.tls && options.tls_followed) follower.emplace(*options.tls);
    std::shared_ptr<const TlsContext> public_tls;
    for (const auto& [files, context] : {std::pair{&options.tls, &tls}, {&options.public_tls, &public_tls}}) {
        if (!*files) continue;
        Result<std::shared_ptr<const TlsContext>> loaded = TlsContext::load(**files);
        if (!loaded) return fail(std::move(loaded.error()));
        *context = std::move(*loaded);
    }
    // A peer that went away is an error of the write, not the end of the process.
    std::signal(SIGPIPE, SIG_IGN);
    auto parts = std::make_unique<Parts>(options, std::move(directory), std::move(*log));
    parts->network.share_ports(options.shared_ports);
    parts->network.set_tls(std::move(tls));
    parts->network.set_public_tls(std::move(public_tls));
    parts->network.set_client_ports(options.client_ports);
    parts->network.keep_listeners_plain(options.plain_listeners);
    parts->network.follow_tls(std::move(follower));
    return std::unique_ptr<OsEnv>(new OsEnv(std::move(parts)));
}

OsEnv::OsEnv(std::unique_ptr<Parts> parts) : parts_(std::move(parts)) {}

OsEnv::~OsEnv() {
    parts_->disk.stop();  // its lanes post to the loop until then
    parts_->loop.discard();
    parts_->disk.drop_jobs();
}

ProcessLog& OsEnv::log() { return *parts_->log; }

Env OsEnv::env() {
    Parts& p = *parts_;
    return Env{p.clock, p.timers, p.network, p.disk, p.entropy, p.loop, *p.log, p.metrics, p.faults};
}

void OsEnv::renew_tls(const LoadedTls& loaded) {
    if (loaded.use == TlsFiles::Use::public_server) return parts_->network.set_public_tls(loaded.context);
    parts_->network.renew_tls(loaded.context);
}

void OsEnv::run() { parts_->loop.run(); }

bool OsEnv::run_until(Callback<bool()> done, Instant deadline) {
    return parts_->loop.run_until(std::move(done), deadline);
}

void OsEnv::stop() { parts_->loop.stop(); }

void OsEnv::post(Callback<void()> task) { parts_->loop.post_from_any_thread(std::move(task)); }

}  // namespace quern::os
