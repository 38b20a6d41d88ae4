#include "system/backup/encrypted_store.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "system/backup/manifest.h"
#include "system/base/aead.h"
#include "system/base/assert.h"
#include "system/base/base64.h"
#include "system/base/hexadecimal.h"
#include "system/base/secret_text.h"

namespace quern::backup {

namespace {

std::string digits_of(ByteSpan bytes) { return fmt::format("{:02x}", fmt::join(bytes, "")); }
std::span<uint8_t> writable(std::string& text) { return {reinterpret_cast<uint8_t*>(text.data()), text.size()}; }
bool is_manifest_name(const std::string& name) { return name == latest_manifest || cut_of(name); }

// Splits "data/XX/DIGITS.new" into the digits and what follows them.
std::pair<std::string, std::string> digits_and_suffix(const std::string& name) {
    const std::string last = name.substr(name.rfind('/') + 1);
    const size_t dot = std::min(last.find('.'), last.size());
    return {last.substr(0, dot), last.substr(dot)};
}

Digest checksum_in(const std::string& name) {
    const std::vector<uint8_t> bytes = from_hexadecimal(digits_and_suffix(name).first).value_or(std::vector<uint8_t>());
    Digest checksum{};
    QUERN_ASSERT(bytes.size() == checksum.size());
    std::ranges::copy(bytes, checksum.begin());
    return checksum;
}

// Each content has a key of its own, so the nonce can be fixed. Equal files stay equal, which keeps backups incremental.
std::string encrypt_file(const Key& key, const Digest& checksum, std::string_view clear) {
    std::string sealed(clear.size() + gcm_tag_bytes, '\0');
    gcm_encrypt({hmac_sha256(key, checksum)}, as_bytes(clear), writable(sealed));
    return sealed;
}

bool decrypt_in_place(const Key& key, const Digest& checksum, std::string& bytes) {
    if (bytes.size() < gcm_tag_bytes) return false;
    const size_t size = bytes.size() - gcm_tag_bytes;
    const bool is_authentic = gcm_decrypt({hmac_sha256(key, checksum)}, as_bytes(bytes), writable(bytes).first(size));
    bytes.resize(size);
    return is_authentic;
}

class EncryptedStore final : public Store {
public:
    EncryptedStore(std::unique_ptr<Store> inner, const Key& key)
        : inner_(std::move(inner)),
          name_key_(derive_key(key, "quern backup name")),
          data_key_(derive_key(key, "quern backup data")),
          manifest_key_(derive_key(key, "quern backup manifest")) {}

    std::string place() const override { return inner_->place(); }

    // Damage to a data file is reported here, under the name that the operator can find.
    Result<std::string> get(const std::string& name) override {
        const std::string stored = stored_name(name);
        Result<std::string> bytes = inner_->get(stored);
        if (bytes && is_manifest_name(name)) return decrypt_manifest(*bytes);
        if (!bytes && bytes.error().code == ErrorCode::not_found && name == latest_manifest) {
            if (const Result<void> own = check_data_files(); !own) return fail(own.error());
        }
        if (!is_data_name(name)) return bytes;
        if (!bytes && bytes.error().code == ErrorCode::not_found) return damaged(*this, stored + " is missing");
        if (bytes && !decrypt_in_place(data_key_, checksum_in(name), *bytes))
            return damaged(*this, stored + " fails authentication");
        return bytes;
    }

    void read_ahead(const std::vector<std::string>& names) override {
        std::vector<std::string> stored = names;
        for (std::string& name : stored) name = stored_name(name);
        inner_->read_ahead(stored);
    }

    Result<void> add(const std::string& name, std::string_view bytes) override {
        return inner_->add(stored_name(name), encrypt_file(data_key_, checksum_in(name), bytes));
    }

    Result<std::vector<std::string>> flush() override {
        Result<std::vector<std::string>> written = inner_->flush();
        if (!written) return written;
        for (std::string& name : *written) name = clear_name(name);
        return written;
    }

    Result<void> publish(const std::string& name, std::string_view bytes) override {
        if (bytes.empty()) return inner_->publish(name, bytes);
        QUERN_ASSERT(is_manifest_name(name));
        const Digest checksum = sha256_digest(as_bytes(bytes));
        return inner_->publish(name,
                               to_json(SealedManifest{id_of(checksum), encrypt_file(manifest_key_, checksum, bytes)}));
    }

    Result<std::vector<StoredFile>> list(const std::string& prefix) override {
        Result<std::vector<StoredFile>> files = inner_->list(prefix);
        if (!files) return files;
        for (StoredFile& file : *files) file.name = clear_name(file.name);
        std::erase_if(*files, [](const StoredFile& file) { return file.name.empty(); });
        return files;
    }

    Result<void> remove(std::span<const StoredFile> files, const OnRemoved& on_removed) override {
        std::vector<StoredFile> stored(files.begin(), files.end());
        for (StoredFile& file : stored) file.name = stored_name(file.name);
        return inner_->remove(stored, [&](const StoredFile& file) {
            on_removed({clear_name(file.name), file.bytes, file.modified});
        });
    }

private:
    std::string id_of(const Digest& checksum) const { return digits_of(wrap_digest(name_key_, checksum)); }

    std::optional<Digest> checksum_of(const std::string& id) const {
        const std::optional<std::vector<uint8_t>> wrapped = from_hexadecimal(id);
        return wrapped ? unwrap_digest(name_key_, *wrapped) : std::nullopt;
    }

    std::string stored_name(const std::string& name) const {
        return is_data_name(name) ? data_name(id_of(checksum_in(name))) + digits_and_suffix(name).second : name;
    }

    // Returns an empty name for a file among the data that was not written with this key.
    std::string clear_name(const std::string& stored) const {
        if (!stored.starts_with(data_folder)) return stored;
        const auto [id, suffix] = digits_and_suffix(stored);
        const std::optional<Digest> checksum = checksum_of(id);
        const std::string name = checksum ? data_name(digits_of(*checksum)) + suffix : "";
        return stored_name(name) == stored ? name : "";
    }

    // An interrupted backup without the key has left plaintext, which no prune with the key would ever remove.
    Result<void> check_data_files() const {
        const Result<std::vector<StoredFile>> files = inner_->list(data_folder);
        if (!files) return fail(files.error());
        const auto foreign =
            std::ranges::find_if(*files, [this](const StoredFile& file) { return clear_name(file.name).empty(); });
        if (foreign == files->end()) return {};
        return fail(Error(ErrorCode::invalid_argument,
                          fmt::format("{}/{} has files that are not encrypted with this key, perhaps from an "
                                      "unfinished backup; choose an empty location",
                                      place(), data_folder))
                        .with_advice());
    }

    Result<std::string> decrypt_manifest(const std::string& text) const {
        Result<SealedManifest> manifest = parse_sealed_manifest(text);
        if (!manifest) return fail(manifest.error());
        const std::optional<Digest> checksum = checksum_of(manifest->id);
        if (!checksum) {
            return fail(Error(ErrorCode::invalid_argument,
                              "wrong key: the backup in " + place() + " is encrypted with a different one")
                            .with_advice());
        }
        if (!decrypt_in_place(manifest_key_, *checksum, manifest->sealed))
            return fail(ErrorCode::corrupt, "its manifest fails authentication");
        return std::move(manifest->sealed);
    }

    const std::unique_ptr<Store> inner_;
    const Key name_key_;
    const Key data_key_;
    const Key manifest_key_;
};

}  // namespace

Result<Key> parse_key(const std::vector<std::string>& lines) {
    const std::string line = lines.size() == 1 ? clean_secret(lines.front()) : "";
    const std::optional<std::vector<uint8_t>> digits = from_hexadecimal(line);
    const std::string bytes = digits ? std::string(as_text(*digits)) : from_base64(line).value_or("");
    Key key{};
    if (bytes.size() != key.size()) {
        return fail(Error(ErrorCode::invalid_argument,
                          "--key-file must have one line, with 32 random bytes in hexadecimal or base64; "
                          "`openssl rand -hex 32` prints a new key")
                        .with_advice());
    }
    std::ranges::copy(as_bytes(bytes), key.begin());
    return key;
}

std::unique_ptr<Store> open_encrypted_store(std::unique_ptr<Store> inner, const Key& key) {
    return std::make_unique<EncryptedStore>(std::move(inner), key);
}

}  // namespace quern::backup
