// The beginnings of those of RunResult::warnings that another module must recognise.
#pragma once

#include <string_view>

namespace quern::harness::consumer {

constexpr std::string_view no_heartbeat_warning = "No heartbeat was seen";

}  // namespace quern::harness::consumer
