#include "harness/scenarios/conversation.h"

namespace quern::harness {

Conversation::Conversation(TestBed& bed, Env& env, const Endpoint& to, hostile::Credentials as, Login login)
    : bed_(bed), connection_(env, to, std::move(as), login) {
    connection_.listen([this](wire::Frame frame) { heard_.push_back(std::move(frame)); });
}

void Conversation::say(uint64_t id, const wire::Request& request) {
    wire::Encoded encoded = wire::encode(request);
    say(wire::encode_frame(wire::FrameKind::request, id, std::move(encoded.head), std::move(encoded.attachments)));
}

std::optional<wire::Frame> Conversation::next() {
    bed_.clock().run_until([this] { return !heard_.empty() || connection_.gone(); }, Duration::seconds(1));
    if (heard_.empty()) return {};
    wire::Frame frame = std::move(heard_.front());
    heard_.pop_front();
    return frame;
}

std::optional<wire::Response> Conversation::answer(uint64_t id) {
    const std::optional<wire::Frame> frame = next();
    if (!frame || frame->kind != wire::FrameKind::response || frame->request_id != id) return {};
    Result<wire::Response> response = wire::decode_response(frame->body, frame->head_bytes);
    if (!response) return {};
    return std::move(*response);
}

bool Conversation::ends_with(ErrorCode code) {
    const std::optional<wire::Frame> frame = next();
    if (!frame || frame->kind != wire::FrameKind::goodbye) return false;
    const Result<Error> reason = wire::decode_goodbye(*frame);
    bed_.clock().run_until([this] { return connection_.gone(); }, Duration::milliseconds(200));
    return reason && reason->code == code && !reason->detail.empty() && connection_.gone() && heard_.empty();
}

}  // namespace quern::harness
