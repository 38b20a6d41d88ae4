// The parameters of a request as one tree, whichever protocol has brought them. The tree is bounded in depth and in the
// number of its values. No parameter may come twice.
#pragma once

#include <map>
#include <optional>

#include "system/sqs/fault.h"
#include "system/sqs/text.h"

namespace quern::sqs {

constexpr size_t parameter_depth_max = 8;
constexpr size_t parameter_values_max = 4096;

struct Parameter {
    std::optional<Buffer> text;  // also of a number; it shares the bytes of the request
    // The items of a list are named by their numbers, from 1 on.
    std::map<std::string, Parameter, std::less<>> members;
};

// Reads a JSON object. A member that is null counts as absent, and so does an empty body. Texts are decoded in
// place, so none is copied.
Checked<Parameter> parse_json(std::string body);
// Arranges fields by their names, in which dots lead from one level to the next.
Checked<Parameter> arrange_fields(Fields fields);

}  // namespace quern::sqs
