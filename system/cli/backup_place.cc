#include "system/cli/backup_place.h"

#include <unistd.h>

#include <algorithm>
#include <cstdio>

#include "system/backup/encrypted_store.h"
#include "system/base/typed_words.h"
#include "system/cli/command.h"
#include "system/files/folder_store.h"
#include "system/os/clock.h"
#include "system/os/entropy.h"
#include "system/os/secret_file.h"
#include "system/s3/store.h"

namespace quern::cli {

namespace {

Result<std::string> plain_sse(const std::string& text) {
    for (const char* name : {"AES256", "aws:kms", "aws:kms:dsse"}) {
        if (to_lower_ascii(name) == to_lower_ascii(text)) return name;
    }
    return fail(ErrorCode::invalid_argument, "must be AES256, aws:kms or aws:kms:dsse");
}

Result<std::unique_ptr<backup::Store>> open_plain_store(const BackupPlace& place, std::function<bool()> interrupted) {
    if (!place.address.starts_with("s3://")) {
        if (place.sse.headers().empty()) return files::open_folder_store(place.address);
        return fail(
            Error(ErrorCode::invalid_argument, "server-side encryption needs S3; for a directory, use --key-file")
                .with_advice());
    }
    if (place.sse.algorithm == "AES256" && !place.sse.kms_key_id.empty())
        return fail(
            Error(ErrorCode::invalid_argument, "--sse-kms-key-id needs --sse aws:kms, not AES256").with_advice());
    static const os::SystemClock clock({});
    static os::SystemEntropy entropy;
    return s3::open_store(place.address, place.sse, {clock, entropy, std::move(interrupted), print_backup_notice});
}

}  // namespace

void add_backup_place(CLI::App* command, BackupPlace& place) {
    command->add_option("place", place.address, "a directory, or s3://BUCKET/PATH")
        ->required()
        ->check([](const std::string& text) {
            return !text.empty() && (text.starts_with("s3://") || text.find(':') >= text.find('/'))
                       ? ""
                       : "must be a directory, or s3://BUCKET/PATH";
        });
    // An unset shell variable must not turn encryption off.
    command->add_option("--key-file", place.key_file, "the key with which the backups are encrypted")
        ->type_name("FILE")
        ->check([](const std::string& text) { return text.empty() ? "must name a file" : ""; });
    rewrite_option(command->add_option("--sse", place.sse.algorithm,
                                       "server-side encryption in S3: AES256, aws:kms or aws:kms:dsse"),
                   plain_sse)
        ->type_name("KIND");
    command->add_option("--sse-kms-key-id", place.sse.kms_key_id, "the KMS key for server-side encryption")
        ->type_name("KEY")
        ->check([](const std::string& text) {
            const bool is_word = !text.empty() && std::ranges::all_of(text, [](char c) { return c > ' ' && c <= '~'; });
            return is_word ? "" : "must be the ID, alias or ARN of a key";
        });
}

Result<std::unique_ptr<backup::Store>> open_backup_place(const BackupPlace& place, std::function<bool()> interrupted) {
    Result<std::unique_ptr<backup::Store>> store = open_plain_store(place, std::move(interrupted));
    if (!store || place.key_file.empty()) return store;
    const Result<Key> key = os::read_secret_file(place.key_file).and_then(backup::parse_key);
    if (!key) return fail(Error(key.error()).with_advice());
    return backup::open_encrypted_store(std::move(*store), *key);
}

// It is called from inside the store, so unlike fmt::print() it must not throw.
void print_backup_notice(const std::string& text) {
    std::fprintf(stderr, "%squern: %s\n", ::isatty(STDERR_FILENO) == 1 ? "\r\033[K" : "", text.c_str());
}

}  // namespace quern::cli
