#include "system/cli/cluster/cluster_folders.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <sys/stat.h>

#include <algorithm>
#include <filesystem>
#include <map>
#include <set>

#include "system/base/telemetry/log.h"
#include "system/cli/cluster/certificate_files.h"
#include "system/cli/dev/dev_record.h"
#include "system/files/private_file.h"
#include "system/io/network.h"
#include "system/metadata/validate.h"
#include "system/sdk/client_file.h"

namespace quern::cli {

namespace {

constexpr uint16_t usual_peer_port = 7500;
constexpr uint16_t usual_admin_port = 7600;
constexpr uint16_t usual_sqs_port = 9324;

using Files = std::map<std::string, std::string>;  // by their paths below the directory

struct Shared {
    std::string id;
    std::string secret;
    std::string admin_secret;  // empty for nodes that join
    std::optional<os::CertifiedKey> authority;
};

Result<void> check_request(const FolderRequest& request) {
    const auto wrong = [](std::string what) { return fail(ErrorCode::invalid_argument, std::move(what)); };
    for (const std::vector<std::string>* hosts : {&request.hosts, &request.join}) {
        for (const std::string& host : *hosts) {
            const bool has_port = std::ranges::count(host, ':') == 1;
            const bool is_name = !host.starts_with('.') && host.find_first_of("/[\"\\") == std::string::npos;
            if (metadata::validate_host(host) && is_name && !has_port && host != "0.0.0.0" && host != "::") continue;
            return wrong(
                fmt::format("'{}' is not a host name or address; give it without a port or spaces", printable(host)));
        }
    }
    if (std::set(request.hosts.begin(), request.hosts.end()).size() != request.hosts.size())
        return wrong("a host is listed twice; for several nodes on one machine, use 127.0.0.1,127.0.0.2,127.0.0.3");
    if (request.hosts.size() > limits::founders_max)
        return wrong(fmt::format("--nodes takes at most {} hosts; add the others with --join", limits::founders_max));
    if (!request.zones.empty() && request.zones.size() != request.hosts.size())
        return wrong("--zones needs one zone for each host");
    for (const std::string& zone : request.zones) {
        if (Result<void> valid = metadata::validate_zone(zone); !valid) return valid;
    }
    if (request.data.empty() || printable(request.data, 4096) != request.data ||
        request.data.find_first_of("\"\\") != std::string::npos) {
        return wrong("--data must be a path without special characters");
    }
    return {};
}

std::string drawn_hex(Entropy& entropy, int words) {
    std::string text;
    while (words-- > 0) text += fmt::format("{:016x}", entropy.next());
    return text;
}

Result<Shared> found_cluster(const FolderRequest& request, Entropy& entropy, Files& files) {
    Shared shared{drawn_hex(entropy, 2), drawn_hex(entropy, 4) + "\n", drawn_hex(entropy, 4) + "\n", {}};
    files = {
        {"cluster.id", shared.id + "\n"}, {"cluster.secret", shared.secret}, {"admin.secret", shared.admin_secret}};
    if (request.unencrypted || std::ranges::all_of(request.hosts, is_loopback)) return shared;
    Result<os::CertifiedKey> authority = certify(authority_request(), authority_days, nullptr);
    if (!authority) return fail(std::move(authority.error()));
    files["authority.crt"] = authority->certificate;
    files["authority.key"] = authority->key;
    shared.authority = std::move(*authority);
    return shared;
}

Result<Shared> find_cluster(const std::string& directory) {
    const Result<std::string> id = files::read_whole_file(directory + "/cluster.id");
    const Result<std::string> secret = files::read_whole_file(directory + "/cluster.secret");
    if (!id || !secret) {
        return fail(ErrorCode::not_found, (id ? secret : id).error().detail +
                                              "; --directory must be the directory that the first `quern init` wrote");
    }
    Shared shared{id->substr(0, id->find('\n')), *secret, "", {}};
    if (ClusterId known; !parse_cluster_id(shared.id, known))
        return fail(ErrorCode::invalid_argument, directory + "/cluster.id must have 32 hexadecimal digits");
    if (!std::filesystem::exists(directory + "/authority.crt")) return shared;
    Result<os::CertifiedKey> authority = read_authority(directory);
    if (!authority) return fail(std::move(authority.error()));
    shared.authority = std::move(*authority);
    return shared;
}

std::string configuration_of(const FolderRequest& request, const Shared& shared, size_t place) {
    const std::string& host = request.hosts[place];
    // On Debian a machine's own name stands for 127.0.1.1, where no other machine could reach it.
    const std::string any = is_loopback(host) ? host : host.find(':') != std::string::npos ? "::" : "0.0.0.0";
    const std::string admin = request.open_admin || is_loopback(host) ? any : "127.0.0.1";
    std::string text = "# See docs/reference/configuration.md. Relative paths begin at the folder of this file.\n";
    const auto field = [&text](std::string_view name, const std::string& value) {
        text += fmt::format("{} = \"{}\"\n", name, value);
    };
    field("cluster", shared.id);
    std::vector<std::string> peers;
    for (const std::string& peer : request.join) peers.push_back(Endpoint{peer, usual_peer_port}.to_string());
    text += peers.empty() ? fmt::format("node = {}\n", place + 1)
                          : fmt::format("join = [\"{}\"]\nadvertise = \"{}\"\n", fmt::join(peers, "\", \""), host);
    if (!request.zones.empty()) field("zone", request.zones[place]);
    field("\nclient", Endpoint{any, usual_client_port}.to_string());
    field("peer", Endpoint{any, usual_peer_port}.to_string());
    field("sqs", Endpoint{any, usual_sqs_port}.to_string());
    field("admin", Endpoint{admin, usual_admin_port}.to_string());
    field("\ndata", request.data);
    field("secret_file", "cluster.secret");
    if (peers.empty()) field("admin_secret_file", "admin.secret");
    if (shared.authority) {
        text += "\n[tls]\ncertificate = \"node.crt\"\nkey = \"node.key\"\nauthority = \"authority.crt\"\n";
    } else if (request.unencrypted) {
        text += "unencrypted = true\n";
    }
    for (size_t i = 0; peers.empty() && i < request.hosts.size(); ++i) {
        text += fmt::format("\n[[nodes]]\nid = {}\nhost = \"{}\"\npeer_port = {}\nclient_port = {}\n", i + 1,
                            request.hosts[i], usual_peer_port, usual_client_port);
    }
    return text;
}

Result<void> add_host(const FolderRequest& request, const Shared& shared, size_t place, NodeId number, Files& files) {
    const std::string folder = request.hosts[place] + "/";
    files[folder + "node.toml"] = configuration_of(request, shared, place);
    files[folder + "cluster.secret"] = shared.secret;
    if (request.join.empty()) {
        sdk::ClientFile client{{}, "admin", "admin.secret", shared.authority ? "authority.crt" : ""};
        for (const std::string& host : request.hosts)
            client.endpoints.push_back(Endpoint{host, usual_client_port}.to_string());
        files[folder + "client.toml"] = sdk::to_toml(client);
        files[folder + "admin.secret"] = shared.admin_secret;
    }
    if (!shared.authority) return {};
    ClusterId cluster;
    QUERN_ASSERT(parse_cluster_id(shared.id, cluster));
    Result<os::CertifiedKey> made =
        certify(node_request(cluster, number, {request.hosts[place]}), certificate_days, &*shared.authority);
    if (!made) return fail(std::move(made.error()));
    files[folder + "node.crt"] = made->certificate;
    files[folder + "node.key"] = made->key;
    files[folder + "authority.crt"] = shared.authority->certificate;
    return {};
}

// Makes the folders, which must be new, and then the files. Removes those folders after an error.
Result<void> write_all(const std::string& directory, const std::vector<std::string>& folders, const Files& files) {
    Result<void> done;
    std::vector<std::string> made;
    for (size_t i = 0; done && i < folders.size(); ++i) {
        if (::mkdir(folders[i].c_str(), 0700) == 0) {
            made.push_back(folders[i]);
        } else if (errno == EEXIST) {
            done = fail(ErrorCode::already_exists, folders[i] +
                                                       " already exists and may hold a cluster's secrets; add new "
                                                       "hosts with --join, or choose another --directory");
        } else {
            done = fail(ErrorCode::invalid_argument,
                        "cannot create " + folders[i] + ": " + std::generic_category().message(errno));
        }
    }
    for (const auto& [name, text] : files) {
        if (done) done = files::write_new_file(directory + "/" + name, text, 0600);
    }
    std::error_code ignored;
    for (size_t i = 0; !done && i < made.size(); ++i) std::filesystem::remove_all(made[i], ignored);
    return done;
}

}  // namespace

Result<Folders> write_cluster_folders(const FolderRequest& asked, Entropy& entropy) {
    if (Result<void> valid = check_request(asked); !valid) return fail(std::move(valid.error()));
    FolderRequest request = asked;
    const bool founds = request.join.empty();
    Files files;
    const Result<Shared> shared = founds ? found_cluster(request, entropy, files) : find_cluster(request.directory);
    if (!shared) return fail(shared.error());
    const bool is_local =
        std::ranges::all_of(request.hosts, is_loopback) && std::ranges::all_of(request.join, is_loopback);
    request.unencrypted = !shared->authority && !is_local;
    std::vector<std::string> folders(founds ? 1 : 0, request.directory);
    for (size_t place = 0; place < request.hosts.size(); ++place) {
        // The certificate of a node that joins needs a number that no other has. It need not be the node's id.
        const uint64_t number = founds ? place + 1 : 10'000 + entropy.next() % 990'000;
        Result<void> added = add_host(request, *shared, place, NodeId(static_cast<uint32_t>(number)), files);
        if (!added) return fail(std::move(added.error()));
        folders.push_back(request.directory + "/" + request.hosts[place]);
    }
    if (Result<void> written = write_all(request.directory, folders, files); !written)
        return fail(std::move(written.error()));
    return Folders{shared->id, shared->authority.has_value()};
}

}  // namespace quern::cli
