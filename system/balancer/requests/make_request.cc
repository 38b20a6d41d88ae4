#include "system/balancer/requests/cluster_requests.h"
#include "system/balancer/requests/data_request.h"
#include "system/balancer/requests/queue_requests.h"
#include "system/balancer/requests/upkeep_requests.h"
#include "system/balancer/requests/user_requests.h"
#include "system/wire/client_operations.h"

namespace quern::balancer {

std::unique_ptr<ActiveRequest> make_request(const Context& context, AnswerSink& sink, Identity& identity,
                                            Arrived arrived) {
    using wire::Handler;
    switch (wire::operation_info(arrived.request.operation).handler) {
        case Handler::queue: return make_queue_request(context, sink, identity, std::move(arrived));
        case Handler::user: return make_user_request(context, sink, identity, std::move(arrived));
        case Handler::cluster: return make_cluster_request(context, sink, identity, std::move(arrived));
        case Handler::move: return make_move_request(context, sink, identity, std::move(arrived));
        case Handler::upkeep: return make_upkeep_request(context, sink, identity, std::move(arrived));
        case Handler::data: break;
    }
    return std::make_unique<DataRequest>(context, sink, identity, std::move(arrived));
}

}  // namespace quern::balancer
