#include "harness/backups/backup_location.h"

#include "harness/backups/site.h"
#include "harness/plan/concerns.h"
#include "system/backup/contents.h"
#include "system/backup/encrypted_store.h"

namespace quern::harness {

BackupLocation::BackupLocation(uint64_t seed, Use use) {
    auto memory = std::make_unique<MemoryStore>();
    memory_ = memory.get();
    store_ = std::move(memory);
    Prng prng(draw(seed, Concern::backups, static_cast<uint64_t>(use), 0));
    if (prng.chance(1, 2)) return;
    Key key{};
    for (uint8_t& byte : key) byte = static_cast<uint8_t>(prng.next());
    store_ = backup::open_encrypted_store(std::move(store_), key);
}

std::string BackupLocation::stored_name(const std::string& name) {
    std::string stored;
    auto usual = std::exchange(memory_->before_access, [&stored](const std::string& read) { stored = read; });
    (void)store_->get(name);
    memory_->before_access = std::move(usual);
    return stored;
}

Result<void> BackupLocation::check_secrecy() {
    if (!is_encrypted()) return {};
    const Result<backup::Manifest> manifest = backup::get_manifest(*store_);
    if (!manifest) return fail(manifest.error());
    // Every catalogue names the default account.
    for (const auto& [name, bytes] : memory_->files) {
        if (bytes.find(metadata::default_account) != std::string::npos ||
            bytes.find(manifest->catalogue.front()) != std::string::npos)
            return wrong("the encrypted file " + name + " has plaintext");
    }
    for (const std::string& name : backup::data_names(*manifest)) {
        if (memory_->files.contains(name)) return wrong("an encrypted file is named by the checksum of its plaintext");
    }
    auto manifest_alone = std::make_unique<MemoryStore>();
    manifest_alone->files[backup::latest_manifest] = memory_->files.at(backup::latest_manifest);
    const auto other = backup::open_encrypted_store(std::move(manifest_alone), Key{});
    for (backup::Store* store : {other.get(), static_cast<backup::Store*>(memory_)}) {
        const Result<backup::Contents> opened = backup::Contents::open(*store, {});
        if (opened || opened.error().code != ErrorCode::invalid_argument)
            return wrong("a wrong or missing key is not reported as such");
    }
    return {};
}

}  // namespace quern::harness
