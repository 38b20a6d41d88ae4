#include "system/client/leases.h"

#include <algorithm>

#include "system/base/planted/planted_bug.h"

namespace quern::client {

namespace {

// A lease may be so short that it always ends on the way here. Such a message can still be finished, if that is quick.
constexpr int64_t way_ms_max = 250;

ClusterTime middle(ClusterTime from, ClusterTime until) { return from.plus_ms((until.ms - from.ms) / 2); }

}  // namespace

Leases::Leases(Client& client, std::string queue, bool extend, Lost lost)
    : client_(client), queue_(std::move(queue)), extend_(extend), lost_(std::move(lost)), timer_(client.env().timers) {}

bool Leases::outdated(const wire::ReceivedMessage& message) const {
    if (message.leased_until.plus_ms(way_ms_max) < client_.cluster_time()) return true;
    const auto held = held_.find(id_of(message));
    return held != held_.end() && held->second.receive_count > message.receive_count &&
           held->second.until >= message.leased_until;
}

// Returns the cluster time by which leases are kept. Empty answers carry the time of their group's last entry, so they
// may set the client's estimate back. Leases must not seem to last longer for that.
ClusterTime Leases::time() const {
    return std::max(client_.cluster_time(), at_delivery_.at(client_.env().clock.now()));
}

// Makes time() the client's estimate again, in which new leases are given. Those held keep the time that they have left.
void Leases::follow_client() {
    const Instant local = client_.env().clock.now();
    const ClusterTime now = client_.cluster_time();
    const int64_t step_ms = std::min<int64_t>(0, now.ms - at_delivery_.at(local).ms);
    at_delivery_ = {};
    at_delivery_.saw(now, local);
    if (step_ms == 0) return;
    for (auto& [id, held] : held_) {
        held.until = held.until.plus_ms(step_ms);
        held.extend_at = held.extend_at.plus_ms(step_ms);
        if (held.extending) held.extending = held.extending->plus_ms(step_ms);
        if (held.restarted) held.restarted = held.restarted->plus_ms(step_ms);
    }
}

void Leases::hold(const std::vector<wire::ReceivedMessage>& messages) {
    if (messages.empty()) return;
    follow_client();
    const ClusterTime now = time();
    for (const wire::ReceivedMessage& message : messages) {
        if (holds(id_of(message)) && outdated(message)) continue;
        const ClusterTime until = message.leased_until;
        const ClusterTime from = std::min(now, until);
        held_[id_of(message)] = {message.receipt,       std::max<int64_t>(1, until.ms - from.ms),
                                 middle(from, until),   until,
                                 message.receive_count, extend_};
    }
    arm_timer();
}

std::optional<wire::ReceiptBytes> Leases::release(queue::MessageId id) {
    const auto found = held_.find(id);
    if (found == held_.end()) return std::nullopt;
    const wire::ReceiptBytes receipt = found->second.receipt;
    held_.erase(found);
    return receipt;
}

void Leases::release(queue::MessageId id, const wire::ReceiptBytes& receipt) {
    if (holds(id, receipt)) held_.erase(id);
}

bool Leases::holds(queue::MessageId id, const wire::ReceiptBytes& receipt) const {
    const auto found = held_.find(id);
    return found != held_.end() && found->second.receipt == receipt;
}

int64_t Leases::shortest_ms() const {
    const ClusterTime now = time();
    int64_t shortest = INT64_MAX;
    for (const auto& [id, held] : held_) shortest = std::min(shortest, held.until.ms - now.ms);
    return shortest;
}

// The leases that restart in one turn of the loop share a request.
void Leases::restart(queue::MessageId id, bool extend) {
    Held& held = held_.at(id);
    held.extend = extend;
    held.restarted = held.extend_at = time();
    timer_.start(client_.env().clock.now(), [this] { due(); });
}

// Returns when something must be done about a lease.
ClusterTime Leases::due_time(const Held& held) const {
    return (held.extend || held.restarted) && !held.extending ? std::min(held.extend_at, held.until) : held.until;
}

void Leases::arm_timer() {
    ClusterTime earliest = ClusterTime::never();
    for (const auto& [id, held] : held_) earliest = std::min(earliest, due_time(held));
    if (earliest == ClusterTime::never()) return timer_.cancel();
    const int64_t left_ms = std::max<int64_t>(1, earliest.ms - time().ms);
    timer_.start(client_.env().clock.now() + Duration::milliseconds(left_ms), [this] { due(); });
}

void Leases::due() {
    const ClusterTime now = time();
    std::vector<std::pair<queue::MessageId, ErrorCode>> ended;
    std::vector<queue::MessageId> to_extend;
    for (auto& [id, held] : held_) {
        if (held.until <= now) {
            ended.emplace_back(id, held.refused);
        } else if (due_time(held) <= now) {
            held.extending = now;
            to_extend.push_back(id);
        }
    }
    for (const auto& [id, refused] : ended) {
        held_.erase(id);
        client_.env().loop.post(guard_.wrap([this, id = id, refused = refused] { lost_(id, refused); }));
    }
    // Each part gets requests of its own, so that one which does not answer costs the others no lease.
    std::vector<queue::MessageId> batch;
    for (const queue::MessageId& id : to_extend) {
        if (!batch.empty() && (batch.size() == limits::batch_entries_max || batch[0].queue != id.queue)) {
            extend(std::exchange(batch, {}));
        }
        batch.push_back(id);
    }
    if (!batch.empty()) extend(batch);
    arm_timer();
}

void Leases::extend(const std::vector<queue::MessageId>& ids) {
    std::vector<wire::ChangeVisibilityRequest::Entry> entries;
    std::vector<Asked> asked;
    for (const queue::MessageId id : ids) {
        const Held& held = held_.at(id);
        asked.push_back({id, held.receipt});
        entries.push_back({held.receipt, held.length_ms});
    }
    client_.change_visibility(queue_, std::move(entries),
                              guard_.wrap([this, asked = std::move(asked)](Result<std::vector<ErrorCode>> results) {
                                  extended(asked, std::move(results));
                              }));
}

void Leases::extended(const std::vector<Asked>& asked, Result<std::vector<ErrorCode>> results) {
    denied_ = !results && results.error().code == ErrorCode::access_denied;
    for (size_t i = 0; i < asked.size(); ++i) {
        const auto found = held_.find(asked[i].id);
        if (found == held_.end() || !found->second.extending) continue;
        if (found->second.receipt != asked[i].receipt) continue;  // the message has come again, with another lease
        const ClusterTime asked_at = *std::exchange(found->second.extending, std::nullopt);
        take(found->second, asked_at, results ? (*results)[i] : results.error().code);
    }
    arm_timer();
}

void Leases::take(Held& held, ClusterTime asked_at, ErrorCode result) const {
    held.refused = result;
    if (result == ErrorCode::ok || (PLANTED(failed_extension_believed) && result != ErrorCode::receipt_stale)) {
        // The extension was applied when it was asked for or later, so the lease lasts at least until then.
        held.until = (PLANTED(extension_counted_from_answer) ? time() : asked_at).plus_ms(held.length_ms);
        if (held.restarted && *held.restarted <= asked_at) held.restarted.reset();
        if (!held.restarted) held.extend_at = middle(asked_at, held.until);
        return;
    }
    if (result == ErrorCode::receipt_stale || result == ErrorCode::receipt_invalid) {
        held.until = std::min(held.until, asked_at);
        return;
    }
    // The lease stands as it was. Near the end of the 12 hours a shorter extension may still be granted.
    if (result == ErrorCode::invalid_argument) held.length_ms = std::max<int64_t>(1, held.length_ms / 2);
    held.extend_at = middle(std::min(time(), held.until), held.until);
}

}  // namespace quern::client
