// The API of Amazon SNS, for subscribers that are queues (docs/clients/sqs.md). An sqs::Exchange whose envelope points
// to it serves a request of SNS. Like system/sqs, this module is pure and allows nothing by itself.
#pragma once

#include "system/sqs/api.h"

namespace quern::sns {

extern const sqs::Api api;

}  // namespace quern::sns
