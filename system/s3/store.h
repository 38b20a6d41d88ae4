// Keeps backups in an S3 bucket.
#pragma once

#include <memory>

#include "system/backup/store.h"
#include "system/io/clock.h"
#include "system/io/entropy.h"
#include "system/s3/protection.h"

namespace quern::s3 {

// What the store needs of the command that uses it. Clock and entropy outlive the store.
struct Caller {
    const Clock& clock;
    Entropy& entropy;
    // Once this holds, a call that has to wait for more than a moment fails with cancelled.
    std::function<bool()> interrupted;
    // Is given warnings and notices of retries, one line each.
    std::function<void(const std::string&)> on_notice;
};

// `address` is s3://BUCKET/PATH. Keys, region and endpoint come from the environment (settings.h).
Result<std::unique_ptr<backup::Store>> open_store(const std::string& address, const ServerEncryption& encryption,
                                                  Caller caller);

}  // namespace quern::s3
