// Where a simulated operator keeps backups: in memory, with or without encryption.
#pragma once

#include <memory>

#include "harness/backups/memory_store.h"

namespace quern::harness {

class BackupLocation {
public:
    // Half of all seeds encrypt. The choice and the key are drawn apart from everything else, and encryption takes no
    // simulated time, so a run has the same events either way. `use` tells apart the locations of one run.
    enum class Use : uint8_t { backups = 1, salvage };
    BackupLocation(uint64_t seed, Use use);

    bool is_encrypted() const { return store_.get() != memory_; }
    // What the commands work with.
    backup::Store& store() { return *store_; }
    // The files as they are stored.
    MemoryStore& memory() { return *memory_; }
    // Returns the name in memory() of a file that store() has.
    std::string stored_name(const std::string& name);
    // In an encrypted location, no file may show a name or a checksum, and the backups must not open with another key
    // or without one. Returns what was wrong as an error.
    Result<void> check_secrecy();

private:
    MemoryStore* memory_ = nullptr;  // store_ owns it
    std::unique_ptr<backup::Store> store_;
};

}  // namespace quern::harness
