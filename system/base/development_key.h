// The access key that `quern dev` gives a new cluster, so that examples can name it. Its secret is no secret. So every
// balancer treats the key as unknown unless the connection comes from 127.0.0.0/8.
#pragma once

#include <string_view>

namespace quern::development_key {

constexpr std::string_view user = "dev";
constexpr std::string_view id = "quern_dev";
constexpr std::string_view secret = "for-this-machine-only";

}  // namespace quern::development_key
