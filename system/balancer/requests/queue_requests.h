// Requests that create, delete, change and list queues. The catalogue decides first, then the queue's group is
// notified:
//   create:  catalogue → group gets the record (if it cannot be reached now, the first use sends it)
//   delete:  catalogue (hides the queue) → group drops the messages → catalogue forgets the record;
//            ok only after the drop, which is the fence (docs/concepts/guarantees.md promise 6)
//   set:     catalogue → group gets the attributes, and refuses older ones from then on
// Topics take the same steps, but their creation waits for the group, as a change does.
#pragma once

#include "system/balancer/requests/catalogue_request.h"

namespace quern::balancer {

std::unique_ptr<ActiveRequest> make_queue_request(const Context& context, AnswerSink& sink, Identity& identity,
                                                  Arrived arrived);

std::unique_ptr<ActiveRequest> make_subscription_request(const Context& context, AnswerSink& sink, Identity& identity,
                                                         Arrived arrived);

// Makes the handler of a request that moves a queue to another group.
std::unique_ptr<ActiveRequest> make_move_request(const Context& context, AnswerSink& sink, Identity& identity,
                                                 Arrived arrived);

}  // namespace quern::balancer
