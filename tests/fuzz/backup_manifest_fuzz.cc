// Fuzzes the manifest of a backup, also with a checksum that fits. What is accepted can be written and read again.
#include <cstdlib>

#include "harness/backups/memory_store.h"
#include "system/backup/encrypted_store.h"
#include "system/backup/manifest.h"
#include "system/base/buffer.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
    using namespace quern;
    const std::string text(as_text({data, size}));
    const std::string sealed =
        text.empty() ? text : R"({"sha256":")" + backup::sha256_text(text) + "\"," + text.substr(1);
    for (const std::string& input : {text, sealed}) {
        const Result<backup::Manifest> manifest = backup::parse_manifest(input);
        if (manifest && !backup::parse_manifest(backup::to_json(*manifest))) std::abort();
    }
    if (const auto number = backup::number_in_name(text, "manifests/", ".json"))
        if (backup::manifest_name({*number}) != text) std::abort();
    if (backup::is_data_name(text) && !text.starts_with(backup::data_folder)) std::abort();
    (void)backup::parse_key({text});
    // Nothing that was made without the key passes for a file of an encrypted store.
    const std::string page = backup::data_name(backup::sha256_text(text));
    auto inner = std::make_unique<harness::MemoryStore>();
    auto& files = inner->files;
    const auto store = backup::open_encrypted_store(std::move(inner), Key{});
    if (!store->add(page, text) || store->get(page).value() != text) std::abort();
    files.begin()->second = text;
    files.insert({{backup::latest_manifest, sealed}, {backup::data_folder + text, ""}});
    if (store->get(page) || store->get(backup::latest_manifest) || store->list(backup::data_folder)->size() != 1)
        std::abort();
    return 0;
}
