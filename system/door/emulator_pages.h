// The pages that set-up scripts for LocalStack poll until it is ready. Only an emulator has them. Its port opens when
// it is ready, so they never change.
#pragma once

#include <optional>
#include <string_view>

#include "system/http/message.h"

namespace quern::door {

// Returns nothing if there is no such page.
std::optional<http::Response> emulator_page(std::string_view path);

}  // namespace quern::door
