// Writes what the machines of a cluster need: a folder for each host, with configuration, secrets and certificate.
//
//   DIRECTORY/cluster.id, cluster.secret, admin.secret, authority.crt, authority.key    stay with the operator
//   DIRECTORY/HOST/                                                                     becomes /etc/quern on that host
#pragma once

#include <string>
#include <vector>

#include "system/base/result.h"
#include "system/io/entropy.h"

namespace quern::cli {

constexpr uint16_t usual_client_port = 7400;

struct FolderRequest {
    std::string directory = "quern-cluster";
    std::vector<std::string> hosts;
    std::vector<std::string> zones;  // none, or one for each host
    std::vector<std::string> join;   // hosts of a running cluster; none: `hosts` found a new one
    std::string data = "/var/lib/quern";
    bool unencrypted = false;  // for a new cluster; nodes that join do as the others do
    bool open_admin = false;   // other machines may reach the admin port
};

struct Folders {
    std::string cluster;  // its id
    bool encrypted = false;
};

// Writes the folders, and overwrites nothing. After an error nothing of this call is left. Errors: invalid_argument,
// already_exists, not_found, and those of writing.
Result<Folders> write_cluster_folders(const FolderRequest& request, Entropy& entropy);

}  // namespace quern::cli
