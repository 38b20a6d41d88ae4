// The checks of `quern doctor`, which are the lines of docs/operating/checklist.md. Pure.
#pragma once

#include "system/wire/client_messages.h"

namespace quern::cli {

struct Check {
    std::string_view code;
    std::string_view good;             // what holds if nothing is found
    std::string_view advice;           // what to do otherwise
    std::vector<std::string> found{};  // one sentence each
};

// The status has an observation. `encrypted` says whether it came over TLS.
std::vector<Check> check_up(const wire::ClusterStatusResponse& status, ClusterTime now, bool encrypted);

}  // namespace quern::cli
