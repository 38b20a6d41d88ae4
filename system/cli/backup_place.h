// The location that every backup command takes: a directory, or s3://BUCKET/PATH.
#pragma once

#include "system/backup/store.h"
#include "system/cli/command.h"
#include "system/s3/protection.h"

namespace quern::cli {

struct BackupPlace {
    std::string address;
    std::string key_file;  // empty: the backups are not encrypted
    s3::ServerEncryption sse;
};

void add_backup_place(CLI::App* command, BackupPlace& place);

// The store prints its warnings to stderr. Once `interrupted` holds, it stops waiting for S3.
Result<std::unique_ptr<backup::Store>> open_backup_place(const BackupPlace& place, std::function<bool()> interrupted);

// Prints a line to stderr, in place of a progress line if there is one.
void print_backup_notice(const std::string& text);

}  // namespace quern::cli
