// Writes requests as SDKs of AWS do, and as forgers would. It shares no code with the door's check of signatures.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "system/base/time.h"

namespace quern::harness {

struct SqsRequest {
    std::string action;
    // A value of digits alone is a number in JSON. Values have no characters that JSON escapes.
    std::vector<std::pair<std::string, std::string>> parameters;
    std::string invocation{};
    bool json = true;
    bool chunked = false;
    bool expects_continue = false;

    std::string key_id{};
    std::string secret{};
    ClusterTime time{};
    int attempt = 1;
    bool signs_target = true;
    bool traced = false;  // a load balancer gives each attempt a trace header of its own

    std::string text() const;
};

}  // namespace quern::harness
