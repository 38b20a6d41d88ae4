#include "system/replica/host/membership/placement_watch.h"

#include "system/base/tuning.h"

namespace quern::replica {

uint64_t PlacementWatch::mark() {
    const uint64_t mark = wanted_ = begun_ + 1;
    hurry();
    return mark;
}

void PlacementWatch::hurry() {
    if (!reading_ && !confirmed(wanted_)) read();
}

bool PlacementWatch::is_out_of_touch() const {
    return host_.env().clock.now() - last_read_ > host_.env().tuning.placement_check_interval * 2;
}

void PlacementWatch::read() {
    timer_.cancel();
    reading_ = true;
    calls_.ask(
        wire::Watch{far_behind_ ? CatalogueVersion{} : view_.version()},
        guard_.wrap([this, number = ++begun_](const Result<wire::QueryReply>& reply) { on_reply(number, reply); }));
}

void PlacementWatch::on_reply(uint64_t number, const Result<wire::QueryReply>& reply) {
    reading_ = false;
    const auto* answer = reply && reply->version ? std::get_if<wire::WatchAnswer>(&reply->answer) : nullptr;
    // Records of another cluster with the same id could make this node erase its replicas.
    if (answer == nullptr || view_.is_contradicted_by(*answer)) return rest();
    const bool changed = view_.take(*reply, *answer);
    far_behind_ = answer->more;
    if (!far_behind_) confirmed_ = number;
    last_read_ = host_.env().clock.now();
    far_behind_ || !confirmed(wanted_) ? read() : rest();
    taken_(changed);
}

void PlacementWatch::rest() {
    const Tuning& tuning = host_.env().tuning;
    const Duration pause = confirmed(wanted_) ? tuning.placement_watch_interval : tuning.membership_step_interval;
    timer_.start(host_.env().clock.now() + pause, [this] {
        const bool due = host_.env().clock.now() >= last_read_ + host_.env().tuning.placement_check_interval;
        due || !confirmed(wanted_) || !follows_group() ? read() : rest();
    });
}

bool PlacementWatch::follows_group() const {
    const GroupReplica* own = groups_.replica(metadata_group);
    if (own == nullptr || !own->status().leader || own->configuration().joint()) return false;
    return raft::is_voter(own->configuration(), host_.self());
}

}  // namespace quern::replica
