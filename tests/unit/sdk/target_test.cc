#include "system/sdk/target.h"

#include <gtest/gtest.h>
#include <stdlib.h>

namespace quern::sdk {
namespace {

TEST(Target, without_a_key_the_error_names_the_file_that_is_missing) {
    ::unsetenv("QUERN_SECRET_FILE");
    const Result<Target> target = resolve_target({}, "no-such-data/client.toml");
    ASSERT_FALSE(target.has_value());
    EXPECT_EQ(target.error().code, ErrorCode::invalid_argument);
    EXPECT_EQ(target.error().detail,
              "no key to log in with: there is no no-such-data/client.toml in this directory. Run this where `quern "
              "dev` runs, or as root on one of the initial nodes, or give a secret file (--secret-file, "
              "QUERN_SECRET_FILE, or Options::secret_file)");
}

}  // namespace
}  // namespace quern::sdk
