// Puts the result of an action, or a fault, into a response of either protocol.
#pragma once

#include "system/http/message.h"
#include "system/sqs/api.h"
#include "system/sqs/protocol.h"

namespace quern::sqs {

// What a request says about its answer. It can be known before anything else is checked.
struct Envelope {
    Envelope(const http::Request& request, std::string id);

    // `result` is from Output::take(); nothing if the action has none.
    http::Response success(std::string_view action, std::optional<std::string> result) const;
    // The headers X-Quern-Outcome and X-Quern-Error say what SQS has no words for.
    http::Response failure(const Fault& fault) const;

    Protocol protocol;
    Format format;
    std::string request_id;
    bool of_sts = false;
    const Api* api = nullptr;  // static; null: SQS or STS
};

}  // namespace quern::sqs
