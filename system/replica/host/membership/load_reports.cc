#include "system/replica/host/membership/load_reports.h"

#include "system/base/tuning.h"

namespace quern::replica {

void LoadReports::every_ping(bool at_once) {
    if (pings_left_ > 0 && --pings_left_ > 0 && !at_once) return;
    pings_left_ = host_.env().tuning.pings_per_report;
    if (awaited_ > 0) return;
    const Instant now = host_.env().clock.now();
    ++round_;
    for (const NodeId node : links_.nodes()) {
        if (links_.connected(node) == nullptr && !links_.reachability().relay_to(node, now)) continue;
        ++awaited_;
        links_.ask(
            node, wire::FrameKind::query, wire::encode(wire::Query(wire::GroupStatus{true})),
            now + links_.ping_patience(),
            guard_.wrap([this, round = round_, node](const Result<wire::Frame>& frame) { take(round, node, frame); }));
    }
    if (awaited_ == 0) end_round();
}

void LoadReports::clear() {
    ++round_;
    awaited_ = pings_left_ = 0;
    answers_.clear();
    loads_ = {};
}

void LoadReports::take(uint64_t round, NodeId node, const Result<wire::Frame>& frame) {
    if (round != round_) return;
    Result<wire::QueryReply> reply = frame ? wire::decode_query_reply(*frame) : fail(frame.error());
    auto* answer = reply ? std::get_if<wire::GroupStatusAnswer>(&reply->answer) : nullptr;
    if (answer != nullptr && answer->load) answers_[node] = std::move(*answer->load);
    if (--awaited_ == 0) end_round();
}

void LoadReports::end_round() {
    answers_[host_.self()] = own_.report();
    loads_.take(std::exchange(answers_, {}));
    complete_();
}

}  // namespace quern::replica
