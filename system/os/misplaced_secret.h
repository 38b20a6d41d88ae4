// Keeps a secret out of errors and logs if it was given in place of the name of its file.
#pragma once

#include <string>

#include "system/base/result.h"

namespace quern::os {

// Fails with not_found, without repeating `path`, if there is no such file and the name looks like a key or a token.
Result<void> refuse_secret_as_path(const std::string& path);

}  // namespace quern::os
