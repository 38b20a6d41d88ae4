// Encrypts and authenticates the manifests and data files of another store (docs/formats/backup.md, "Encryption").
#pragma once

#include <memory>

#include "system/backup/store.h"
#include "system/base/mac.h"

namespace quern::backup {

// Takes the lines of a key file: one, with 32 bytes in hexadecimal or base64. Fails with invalid_argument.
Result<Key> parse_key(const std::vector<std::string>& lines);

// Data files must be named by their checksums, and all files but those and manifests must be
// empty. Reading a manifest fails with invalid_argument if it has another key, or none.
std::unique_ptr<Store> open_encrypted_store(std::unique_ptr<Store> inner, const Key& key);

}  // namespace quern::backup
