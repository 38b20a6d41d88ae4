#include "system/sdk/target.h"

#include <fmt/format.h>

#include <cstdlib>
#include <filesystem>

#include "system/os/secret_file.h"
#include "system/sdk/client_file.h"

namespace quern::sdk {

namespace {

std::string from_environment(const char* name) {
    const char* value = std::getenv(name);
    return value == nullptr ? std::string() : std::string(value);
}

std::vector<std::string> split_commas(const std::string& text) {
    std::vector<std::string> parts;
    for (size_t begin = 0; begin <= text.size();) {
        const size_t end = std::min(text.find(',', begin), text.size());
        if (end > begin) parts.push_back(text.substr(begin, end - begin));
        begin = end + 1;
    }
    return parts;
}

// Returns the files for TLS, which is used if an authority is named. "system" means this machine's authorities.
std::optional<os::TlsFiles> tls_files(const std::string& authority, const std::string& certificate,
                                      const std::string& key) {
    if (authority.empty()) return std::nullopt;
    os::TlsFiles files;
    if (authority != "system") files.authority = authority;
    files.certificate = certificate;
    files.key = key;
    return files;
}

constexpr const char* machine_client_file = "/etc/quern/client.toml";

// Returns the error for a key without a secret. Most often a command was started in another directory than `quern dev`.
Error no_secret(const std::string& client_file) {
    std::string why = "there is no " + client_file;
    if (std::filesystem::path(client_file).is_relative()) why += " in this directory";
    if (std::filesystem::exists(client_file)) why = client_file + " names no secret file";
    return Error(
        ErrorCode::invalid_argument,
        fmt::format("no key to log in with: {}. Run this where `quern dev` runs, or as root on one of the initial "
                    "nodes, or give a secret file (--secret-file, QUERN_SECRET_FILE, or Options::secret_file)",
                    why));
}

}  // namespace

Result<Target> resolve_target(const TargetOptions& options, const std::string& client_file) {
    ClientFile written;
    std::error_code unreadable;
    const bool names_cluster = !options.endpoints.empty() || !from_environment("QUERN_ENDPOINTS").empty();
    const bool is_local = names_cluster || std::filesystem::exists(client_file, unreadable);
    if (const std::string file = is_local ? client_file : machine_client_file;
        std::filesystem::exists(file, unreadable)) {
        Result<ClientFile> read = read_client_file(file);
        if (!read) return fail(std::move(read.error()));
        written = std::move(*read);
    }
    auto choose = [](const std::string& given, const char* variable, const std::string& file) {
        if (!given.empty()) return given;
        const std::string value = from_environment(variable);
        return value.empty() ? file : value;
    };
    std::vector<std::string> endpoints = options.endpoints;
    if (endpoints.empty()) endpoints = split_commas(from_environment("QUERN_ENDPOINTS"));
    if (endpoints.empty()) endpoints = written.endpoints;
    if (endpoints.empty()) endpoints.emplace_back("127.0.0.1:7400");

    Target target;
    for (const std::string& text : endpoints) {
        Result<Endpoint> endpoint = Endpoint::parse(text);
        if (!endpoint) return fail(std::move(endpoint.error()));
        target.endpoints.push_back(std::move(*endpoint));
    }
    target.only_endpoints = options.only_endpoints || from_environment("QUERN_ONLY_ENDPOINTS") == "1";
    target.key_id = choose(options.key_id, "QUERN_KEY", written.key_id);
    if (target.key_id.empty()) target.key_id = "admin";
    const std::string certificate = choose(options.certificate, "QUERN_CERTIFICATE", "");
    target.tls = tls_files(choose(options.authority, "QUERN_AUTHORITY", written.authority), certificate,
                           choose(options.certificate_key, "QUERN_CERTIFICATE_KEY", ""));
    if (!target.tls && !certificate.empty()) {
        return fail(ErrorCode::invalid_argument,
                    "a client certificate is used only with TLS; give --authority as well");
    }
    target.secret = options.secret;
    if (!target.secret.empty()) return target;
    const std::string secret_file = choose(options.secret_file, "QUERN_SECRET_FILE", written.secret_file);
    if (secret_file.empty()) return fail(no_secret(client_file));
    Result<std::vector<std::string>> secret = os::read_secret_file(secret_file);
    if (!secret) return fail(std::move(secret.error()));
    target.secret = std::move(secret->front());
    return target;
}

}  // namespace quern::sdk
