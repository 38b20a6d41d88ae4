#include "system/os/secret_file.h"

#include <fmt/format.h>
#include <sys/stat.h>

#include <cerrno>
#include <optional>

#include "system/base/cluster_keys.h"
#include "system/base/hexadecimal.h"
#include "system/base/secret_text.h"
#include "system/base/shell_word.h"
#include "system/base/typed_words.h"
#include "system/os/misplaced_secret.h"
#include "system/os/text_file.h"

namespace quern::os {

Result<std::vector<std::string>> read_secret_file(const std::string& path) {
    if (Result<void> named = refuse_secret_as_path(path); !named) return fail(std::move(named.error()));
    struct stat status {};
    if (::stat(path.c_str(), &status) != 0 && (errno == ENOENT || errno == ENOTDIR)) {
        return fail(ErrorCode::not_found, "the file " + path + " does not exist");
    }
    // A group that may read it is the operator's choice; one that may change it could choose the secret.
    if (S_ISREG(status.st_mode) && (status.st_mode & (S_IRWXO | S_IWGRP)) != 0) {
        return fail(ErrorCode::permission_denied,
                    fmt::format("the file {} holds a secret, and other users of this machine may read or "
                                "change it (mode {:04o}); run: chmod 600 {}",
                                path, status.st_mode & 07777U, shell_word(path)));
    }
    const Result<std::string> bytes = read_bounded_file(path, secret_file_bytes_max);
    if (!bytes) return fail(bytes.error());
    std::vector<std::string> lines;
    for (std::string_view rest = *bytes; !rest.empty();) {
        const std::string_view line = rest.substr(0, rest.find('\n'));
        if (!clean_secret(line).empty()) lines.emplace_back(line);
        rest.remove_prefix(std::min(line.size() + 1, rest.size()));
    }
    if (lines.empty()) return fail(ErrorCode::not_found, "the file " + path + " is empty");
    return lines;
}

Result<std::vector<std::vector<uint8_t>>> read_cluster_secrets(const std::string& path) {
    const Result<std::vector<std::string>> lines = read_secret_file(path);
    if (!lines) return fail(lines.error());
    std::vector<std::vector<uint8_t>> secrets;
    for (const std::string& line : *lines) {
        for (const std::string& digits : split_list(clean_secret(line), "\r")) {
            std::optional<std::vector<uint8_t>> secret = from_hexadecimal(digits);
            if (!secret || secret->size() != ClusterKeys::secret_bytes) {
                const std::string cause = digits.size() == 2 * ClusterKeys::secret_bytes
                                              ? "another character"
                                              : fmt::format("{} characters", digits.size());
                return fail(
                    ErrorCode::invalid_argument,
                    fmt::format("the lines of {} must have 64 hexadecimal digits each, but one has {}", path, cause));
            }
            secrets.push_back(std::move(*secret));
        }
    }
    return secrets;
}

}  // namespace quern::os
