#include "system/wire/response_summary.h"

#include "system/wire/client_codec_internal.h"

namespace quern::wire {

namespace {

bool hands_out(const fb::Response& response) {
    const auto* received = response.body_as_ReceiveResponse();
    const auto* peeked = response.body_as_PeekResponse();
    const auto* messages = received != nullptr ? received->messages()
                           : peeked != nullptr ? peeked->messages()
                                               : nullptr;
    return messages != nullptr && messages->size() > 0;
}

}  // namespace

Result<ResponseSummary> summarise_response(const Buffer& head) {
    auto root = Root<fb::Response>::read(head.span(), "QRSP");
    if (!root) return fail(std::move(root.error()));
    const fb::Response& from = **root;
    Reader reader(head.size());
    ResponseSummary summary;
    summary.error = read_error(reader, from.error());
    summary.leader = NodeId(from.leader());
    summary.hands_out = hands_out(from);
    const fb::ReceiveResponse* received = from.body_as_ReceiveResponse();
    const fb::RedriveResponse* redrive = from.body_as_RedriveResponse();
    summary.wants_courier = received != nullptr ? received->dead_letters() : redrive != nullptr && redrive->id() != 0;
    if (!reader.ok()) return reader.failure();
    return summary;
}

}  // namespace quern::wire
