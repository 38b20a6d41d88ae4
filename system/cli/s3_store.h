// Keeps backups in an S3 bucket.
#pragma once

#include <memory>

#include "system/backup/store.h"

namespace quern::cli {

// `address` is s3://BUCKET/PATH. Keys, region and endpoint come from the variables that the tools of AWS read. libcurl is
// loaded only here, so that no other command needs it or waits for it.
Result<std::unique_ptr<backup::Store>> open_s3_store(const std::string& address);

}  // namespace quern::cli
