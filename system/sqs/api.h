// What another API of AWS supplies to be served like SQS: with the same signatures, forms, actions and responses. Its
// requests are all about topics, and it speaks only the Query protocol.
#pragma once

#include <string>
#include <string_view>

#include "system/sqs/fault.h"

namespace quern::sqs {

struct ActionInfo;
struct Caller;
class Input;

struct Api {
    std::string_view xml_namespace;
    // Finds the action of that name, and sets `topic` to the one that the request names. That may change the caller's
    // region.
    Checked<const ActionInfo*> (*choose)(std::string_view name, const Input& input, Caller& caller, std::string& topic);
    // Gives a fault the API's code and text, unless it has them already.
    Fault (*reword)(Fault fault);
};

}  // namespace quern::sqs
