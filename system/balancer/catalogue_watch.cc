// How the balancer's copy of the catalogue follows the metadata group.
#include <algorithm>

#include "system/balancer/catalogue_client.h"
#include "system/balancer/routing/leader_table.h"
#include "system/balancer/tasks/couriers.h"
#include "system/base/tuning.h"

namespace quern::balancer {

CatalogueClient::Waiter CatalogueClient::refresh(const Asker& asker, Instant deadline, RefreshDone done) {
    const Waiter waiter = add_waiter(asker, std::nullopt, deadline, std::move(done));
    if (!waiting_.at(waiter).has_place) return waiter;
    refreshing_.insert(waiter);
    if (!watch_.busy()) poll();
    return waiter;
}

void CatalogueClient::hurry() {
    hurried_ = true;
    if (!watch_.busy()) poll();
}

void CatalogueClient::poll() {
    watch_timer_.cancel();
    hurried_ = false;
    GroupCall::Options options;
    options.group = metadata_group;
    options.deadline = context_.env.clock.now() + context_.env.tuning.watch_timeout;
    options.attempt_timeout = context_.env.tuning.watch_attempt_timeout;
    const CatalogueVersion since = followed_ ? cache_.version() : CatalogueVersion{};
    const std::optional<wire::Announcement> own = announcer_.next(context_.env);
    watch_.query(options, wire::Watch{since, own, !own && level_ >= ordered_level, key_uses_.next()},
                 [this](Result<GroupReply> result) { on_watch_reply(std::move(result)); });
}

void CatalogueClient::on_watch_reply(Result<GroupReply> result) {
    const Instant started = watch_.attempt_started();
    bool ok = result && result->reply->error.code == ErrorCode::ok;
    const bool held_back = ok && context_.env.faults.fire(FaultPoint::cache_stale);
    const CatalogueVersion known = cache_.version();
    ok = ok && !held_back && take_watch(*result->reply);
    // A refresh that was asked for after the poll left needs another poll.
    std::vector<Waiter> refreshed;
    for (const Waiter waiter : refreshing_) {
        if (ok && waiting_.at(waiter).came <= started) refreshed.push_back(waiter);
    }
    for (const Waiter waiter : refreshed) refreshing_.erase(waiter);
    // An empty catalogue belongs to a new cluster, whose first command is under way.
    const bool may_rest = refreshing_.empty() && !hurried_ && (ok || held_back) && cache_.version();
    const Duration pause = may_rest ? context_.env.tuning.watch_interval : context_.env.tuning.watch_retry_pause;
    const bool has_next_page = !ok && cache_.version() > known;
    watch_timer_.start(context_.env.clock.now() + (has_next_page ? Duration::zero() : pause), [this] { poll(); });
    tell(std::move(refreshed), [this](Waiter waiter) {
        std::optional<Done> done = remove(waiter);
        if (done) std::get<RefreshDone> (*done)({});
    });
}

// Takes the answer of a watch. Returns false if the copy is not up to date after it.
bool CatalogueClient::take_watch(const wire::QueryReply& reply) {
    const auto* answer = std::get_if<wire::WatchAnswer>(&reply.answer);
    if (answer == nullptr) return false;
    if (reply.cluster && reply.cluster != context_.options.cluster) {
        context_.env.log.write(LogLevel::error, {"balancer", "other_cluster"},
                               "a storage node of another cluster answered; it is ignored");
        return false;
    }
    note(reply);
    announcer_.take(*answer);
    const Instant asked_at = watch_.attempt_started();
    if (answer->reset || !followed_) freed_names_.begin(std::min(answer->names_kept_since, time()));
    note_freed_names(answer->changes, std::min(answer->names_freed_until, time()));
    if (answer->reset) {
        cache_.reset(answer->nodes, answer->groups, reply.version, asked_at);
        followed_ = true;
    } else if (followed_) {
        // The next page may take a permission away, so only the last one renews the lease.
        cache_.watched(answer->changes, reply.version, answer->more ? Instant{} : asked_at);
    } else {
        first_fill(*answer, reply.version, asked_at);
    }
    tell_placement();
    for (const QueueId queue : answer->need_courier) context_.couriers.send(queue);
    if (answer->more) return false;
    renewals_.followed(reply.policy_version);
    return true;
}

// Notes queue names that were freed. The catalogue does not say when each was; `until` is the latest possible time.
void CatalogueClient::note_freed_names(const std::vector<metadata::Change>& changes, ClusterTime until) {
    for (const metadata::Change& change : changes) {
        const auto* removed = std::get_if<metadata::QueueRemoved>(&change.record);
        if (removed != nullptr) freed_names_.add(removed->name, until);
    }
}

// Fills the empty copy from all changes since version 0. The result is the same as after a reset.
void CatalogueClient::first_fill(const wire::WatchAnswer& answer, CatalogueVersion version, Instant asked_at) {
    std::map<NodeId, metadata::NodeRecord> nodes;
    std::map<GroupId, metadata::GroupRecord> groups;
    for (const metadata::Change& change : answer.changes) {
        if (const auto* node = std::get_if<metadata::NodeRecord>(&change.record)) {
            nodes[node->id] = *node;
        } else if (const auto* group = std::get_if<metadata::GroupRecord>(&change.record)) {
            groups[group->id] = *group;
        }
    }
    std::vector<metadata::NodeRecord> node_list;
    std::vector<metadata::GroupRecord> group_list;
    for (const auto& [id, node] : nodes) node_list.push_back(node);
    for (const auto& [id, group] : groups) group_list.push_back(group);
    cache_.reset(node_list, group_list, version, asked_at);
    followed_ = true;
}

void CatalogueClient::tell_placement() {
    if (!cache_.nodes().empty()) context_.upstreams.set_nodes(cache_.nodes());
    if (!cache_.groups().empty()) context_.leaders.set_groups(cache_.groups());
}

void CatalogueClient::note(const wire::QueryReply& reply) {
    if (reply.time_lead_ms >= 0) {
        time_lead_ms_ = reply.time_lead_ms;
        if (time() > reply.time.plus_ms(limits::request_horizon_ms_max / 4))
            time_.reset(reply.time, context_.env.clock.now());
    }
    time_.saw(reply.time, context_.env.clock.now());
    level_ = std::max(level_, reply.level);
    learned_settings(reply);
}

void CatalogueClient::learned_settings(const wire::QueryReply& reply) {
    if (reply.version < settings_version_) return;
    settings_version_ = reply.version;
    settings_ = reply.settings;
}

}  // namespace quern::balancer
