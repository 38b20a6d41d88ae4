#include "system/sdk/client_file.h"

#include <filesystem>
#include <sstream>

#include <fmt/format.h>

#include "system/os/toml.h"

namespace quern::sdk {

Result<ClientFile> read_client_file(const std::string& path) {
    const Result<toml::table> read = os::read_toml(path);
    if (!read) return fail(read.error());
    const toml::table& table = *read;
    ClientFile file;
    file.key_id = table["key"].value_or(std::string());
    file.secret_file = table["secret_file"].value_or(std::string());
    file.authority = table["authority"].value_or(std::string());
    for (std::string* named : {&file.secret_file, &file.authority}) {
        if (!named->empty() && *named != "system")
            *named = (std::filesystem::path(path).parent_path() / *named).string();
    }
    if (const toml::array* endpoints = table["endpoints"].as_array()) {
        for (const toml::node& endpoint : *endpoints) file.endpoints.push_back(endpoint.value_or(std::string()));
    }
    return file;
}

std::string to_toml(const ClientFile& file) {
    toml::array endpoints;
    for (const std::string& endpoint : file.endpoints) endpoints.push_back(endpoint);
    toml::table table{{"endpoints", std::move(endpoints)}, {"key", file.key_id}, {"secret_file", file.secret_file}};
    if (!file.authority.empty()) table.insert("authority", file.authority);
    std::ostringstream text;
    text << toml::toml_formatter(table) << '\n';
    return std::move(text).str();
}

}  // namespace quern::sdk
