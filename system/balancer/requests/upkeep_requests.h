// Requests of administrators who take or restore a backup, or want to stop a node.
#pragma once

#include "system/balancer/requests/active_request.h"

namespace quern::balancer {

std::unique_ptr<ActiveRequest> make_upkeep_request(const Context& context, AnswerSink& sink, Identity& identity,
                                                   Arrived arrived);

}  // namespace quern::balancer
