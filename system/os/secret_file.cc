#include "system/os/secret_file.h"
#include "system/base/cluster_keys.h"

#include <fmt/format.h>
#include <sys/stat.h>
#include <charconv>
#include <optional>

#include <cerrno>
#include <fstream>

namespace quern::os {

Result<std::vector<std::string>> read_secret_file(const std::string& path) {
    struct stat status {};
    if (::stat(path.c_str(), &status) != 0) {
        return fail(ErrorCode::not_found, "the file " + path + " does not exist");
    }
    // A group that may read it is the operator's choice; one that may change it could choose the secret.
    if (S_ISREG(status.st_mode) && (status.st_mode & (S_IRWXO | S_IWGRP)) != 0) {
        return fail(ErrorCode::permission_denied,
                    fmt::format("the file {} holds a secret, and other users of this machine may read or "
                                "change it (mode {:04o}); run: chmod 600 {}",
                                path, status.st_mode & 07777U, path));
    }
    std::ifstream file(path);
    if (!file) return fail(ErrorCode::permission_denied, "cannot read " + path);
    std::vector<std::string> lines;
    for (std::string line; std::getline(file, line);) {
        if (!line.empty()) lines.push_back(std::move(line));
    }
    if (lines.empty()) return fail(ErrorCode::invalid_argument, "the file " + path + " is empty");
    return lines;
}

static std::optional<std::vector<uint8_t>> from_hexadecimal(const std::string& text) {
    std::vector<uint8_t> bytes;
    for (size_t i = 0; i + 1 < text.size(); i += 2) {
        unsigned value = 0;
        const auto parsed = std::from_chars(text.data() + i, text.data() + i + 2, value, 16);
        if (parsed.ptr != text.data() + i + 2) return std::nullopt;
        bytes.push_back(static_cast<uint8_t>(value));
    }
    if (bytes.size() != ClusterKeys::secret_bytes || text.size() % 2 != 0) return std::nullopt;
    return bytes;
}

Result<std::vector<std::vector<uint8_t>>> read_cluster_secrets(const std::string& path) {
    const Result<std::vector<std::string>> lines = read_secret_file(path);
    if (!lines) return fail(lines.error());
    std::vector<std::vector<uint8_t>> secrets;
    for (const std::string& line : *lines) {
        std::optional<std::vector<uint8_t>> secret = from_hexadecimal(line);
        if (!secret)
            return fail(ErrorCode::invalid_argument, "the lines of " + path + " must have 64 hexadecimal digits each");
        secrets.push_back(std::move(*secret));
    }
    return secrets;
}

}  // namespace quern::os
