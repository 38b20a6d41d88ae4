// Reads and writes client.toml, which says where a cluster started by `quern dev` is and which key opens it. Commands
// and programs in the same directory find the cluster by it.
#pragma once

#include <string>
#include <vector>

#include "system/base/result.h"

namespace quern::sdk {

struct ClientFile {
    std::vector<std::string> endpoints;
    std::string key_id;
    std::string secret_file;
    std::string authority;  // as --authority
};

// Reads the file. Its relative paths begin at its folder. The error invalid_argument names file and line.
Result<ClientFile> read_client_file(const std::string& path);
std::string to_toml(const ClientFile& file);

}  // namespace quern::sdk
