// The encrypted store. tests/operation/backup_encryption_test.py has the commands.
#include <gtest/gtest.h>

#include "harness/backups/memory_store.h"
#include "system/backup/encrypted_store.h"
#include "system/backup/manifest.h"
#include "system/base/base64.h"

namespace quern::backup {
namespace {

struct Encrypted : testing::Test {
    Encrypted() {
        auto memory = std::make_unique<harness::MemoryStore>();
        files = &memory->files;
        store = open_encrypted_store(std::move(memory), Key{1});
        EXPECT_TRUE(store->add(page, "a page"));
        EXPECT_TRUE(store->publish(latest_manifest, "a manifest"));
    }
    ErrorCode error_of(const std::string& name) const {
        const Result<std::string> bytes = store->get(name);
        return bytes ? ErrorCode::ok : bytes.error().code;
    }

    const std::string page = data_name(sha256_text("a page"));
    std::map<std::string, std::string>* files;
    std::unique_ptr<Store> store;
};

// The values were computed from docs/formats/backup.md with Python's `cryptography`.
TEST_F(Encrypted, files_have_the_documented_format) {
    EXPECT_EQ(files->begin()->first,
              "data/9e/9e32900a10a1303081bf537d5f68b861e47147626f2e1c5cbffff6d7022b9032521dd2ecb8d16dd9");
    EXPECT_EQ(to_base64(files->begin()->second), "/tb5w4H1h1B3a5+RX4UZlP87Ij4H6w==");
    const SealedManifest manifest = parse_sealed_manifest(files->at(latest_manifest)).value();
    EXPECT_EQ(manifest.id, "f8c0b662112f947ed087d56bb22b4d0c25833766db8f2712386180dfe7df6a6ac094f8bdb8246768");
    EXPECT_EQ(to_base64(manifest.sealed), "Un0HomWe2ERC9Dnl0AGG/W3nEiTDPDvF868=");
    EXPECT_EQ(store->get(page).value(), "a page");
    EXPECT_EQ(store->get(latest_manifest).value(), "a manifest");
}

TEST_F(Encrypted, a_change_to_any_byte_is_damage_even_if_the_checksum_fits) {
    std::string& stored = files->begin()->second;
    const std::string intact = stored;
    for (size_t at = 0; at < intact.size(); ++at) {
        (stored = intact)[at] ^= 1;
        EXPECT_EQ(error_of(page), ErrorCode::corrupt) << at;
        stored = intact.substr(0, at);
        EXPECT_EQ(error_of(page), ErrorCode::corrupt) << at;
    }
    SealedManifest manifest = parse_sealed_manifest(files->at(latest_manifest)).value();
    for (char& byte : manifest.sealed) {
        byte ^= 1;
        files->at(latest_manifest) = to_json(manifest);
        EXPECT_EQ(error_of(latest_manifest), ErrorCode::corrupt);
        byte ^= 1;
    }
}

TEST_F(Encrypted, a_file_cannot_stand_in_for_another) {
    const auto& [name, bytes] = *files->begin();
    files->at(latest_manifest) = to_json(SealedManifest{name.substr(name.rfind('/') + 1), bytes});
    EXPECT_EQ(error_of(latest_manifest), ErrorCode::corrupt);
    ASSERT_TRUE(store->add(data_name(sha256_text("other")), "other"));
    std::swap(files->begin()->second, std::next(files->begin())->second);
    EXPECT_EQ(error_of(page), ErrorCode::corrupt);
}

TEST_F(Encrypted, only_files_of_this_key_are_listed_and_removed) {
    const std::string stored = files->begin()->first;
    std::map<std::string, std::string> kept{*files->rbegin()};
    for (const std::string& name : {page, stored + ".bak", "data/" + stored, data_name(std::string(80, 'a'))})
        kept[name] = (*files)[name] = "foreign";
    (*files)[stored + ".new"] = "interrupted";
    std::vector<std::string> removed;
    ASSERT_TRUE(
        store->remove(store->list(data_folder).value(), [&](const StoredFile& file) { removed.push_back(file.name); }));
    EXPECT_EQ(removed, (std::vector{page, page + ".new"}));
    EXPECT_EQ(*files, kept);
}

TEST_F(Encrypted, a_location_with_leftover_plaintext_does_not_pass_for_a_new_one) {
    files->erase(latest_manifest);
    EXPECT_EQ(error_of(latest_manifest), ErrorCode::not_found);
    (*files)[page] = "a page";
    EXPECT_EQ(error_of(latest_manifest), ErrorCode::invalid_argument);
}

TEST(BackupKey, may_be_saved_in_any_usual_way) {
    const std::string digits = "ab" + std::string(62, '0');
    const Key key{0xab};
    for (const std::string& line :
         {digits, "AB" + digits.substr(2), "\xef\xbb\xbf" + digits + " \r", to_base64(as_text(key))})
        EXPECT_EQ(parse_key({line}).value(), key) << line;
    for (const std::string& line : {digits + "00", digits.substr(1), "-" + digits.substr(1), std::string("password")})
        EXPECT_FALSE(parse_key({line})) << line;
    EXPECT_FALSE(parse_key({digits, digits}));
}

}  // namespace
}  // namespace quern::backup
