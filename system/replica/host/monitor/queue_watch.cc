#include "system/replica/host/monitor/queue_watch.h"

#include "system/base/prng.h"
#include "system/metadata/problems.h"

namespace quern::replica {

namespace {

using Summary = queue::GroupState::Summary;

constexpr Duration refusals_window = Duration::seconds(300);
constexpr Duration dead_letters_window = Duration::seconds(3600);
constexpr Duration late_deletes_window = Duration::seconds(900);
// For so long after a refusal, or a look, a queue counts as full, or as looked at. Messages that wait so long for
// another queue count as stuck.
constexpr Duration lately = Duration::seconds(30);

bool was_lately(const std::optional<Instant>& at, Instant now) { return at && now - *at < lately; }

int64_t wait_of(const Summary& queue, ClusterTime time) {
    const bool waits = queue.counters.ready > 0 && queue.oldest_sent != ClusterTime::never();
    return waits ? std::max<int64_t>(time.ms - queue.oldest_sent.ms, 1) : 0;
}

// A new leader does not know when the queue was served last, unless it never was.
Instant first_guess_of_served(const Summary& queue, Instant now, ClusterTime time) {
    const bool never = queue.counters.received == 0 && !queue.receives_paused;
    return never ? now - Duration::milliseconds(wait_of(queue, time)) : now;
}

}  // namespace

QueueWatch::Watched::Watched(Instant now)
    : served(now),
      moved(now),
      refused(refusals_window),
      unstored(refusals_window),
      dead_letters(dead_letters_window),
      late_deletes(late_deletes_window) {}

QueueWatch::Candidate QueueWatch::candidate_of(GroupId group, const Summary& queue, ClusterTime time) const {
    Candidate candidate{group};
    candidate.ranks[holding_dead_letters] = queue.dead_letters > 0;
    candidate.ranks[moving_out] = queue.leaving > 0;
    const int64_t wait_ms = candidate.ranks[waiting] = wait_of(queue, time);
    if (wait_ms == 0 || queue.receives_paused || queue.dead_letters > 0) return candidate;
    // A queue that is meant to wait must not hide one that is not, and neither must one that has consumers.
    const std::optional<QueueNames::Known> known = names_.find(queue.queue);
    const int64_t allowed_ms = known ? known->alert_after_ms : metadata::alert_after_ms({});
    const int64_t per_mille = std::min<int64_t>(wait_ms * 1000 / std::max<int64_t>(allowed_ms, 1), 1000);
    candidate.ranks[overdue] = per_mille > 0 && queue.counters.leased == 0 ? per_mille + 1000 : per_mille;
    return candidate;
}

// Goes on where the last round has stopped, and around the groups at most once.
void QueueWatch::survey(ClusterTime time, Candidates& candidates) {
    const HostedGroups::Replicas& replicas = groups_.replicas();
    size_t left = surveyed_per_round;
    for (size_t turns = 0; turns < replicas.size() && left > 0; ++turns) {
        auto next = surveyed_queue_ ? replicas.lower_bound(surveyed_group_) : replicas.upper_bound(surveyed_group_);
        surveyed_group_ = (next == replicas.end() ? replicas.begin() : next)->first;
        const queue::GroupState* state = groups_.led_state(surveyed_group_);
        const auto visit = [&](const Summary& queue) {
            --left;
            if (queue.is_topic) return topics_.visit(surveyed_group_, queue, time);
            const Candidate found = candidate_of(surveyed_group_, queue, time);
            if (candidates.size() < watched_max || found.ranks != Candidate{}.ranks)
                candidates.emplace(queue.queue, found);
        };
        surveyed_queue_ = state == nullptr ? QueueId{} : state->survey(surveyed_queue_, left, visit);
    }
}

void QueueWatch::add_busiest(Instant now, Candidates& candidates) {
    std::erase_if(led_, [this](const auto& one) { return groups_.led_state(one.first) == nullptr; });
    for (const auto& [group, replica] : groups_.replicas()) {
        if (groups_.led_state(group) == nullptr) continue;
        QueueService& service = *groups_.data(group);
        Led& led = led_.try_emplace(group, Led{now, service.work()}).first->second;
        const uint64_t work = service.work() - std::min(std::exchange(led.work, service.work()), service.work());
        if (work == 0 || candidates.size() < watched_max) continue;
        for (const QueueMeter::Share& share : service.queue_meter().busiest(watched_max)) {
            if (!service.state().has_queue(share.queue) || service.state().attributes(share.queue)->topic) continue;
            candidates.emplace(share.queue, Candidate{group}).first->second.ranks[working] =
                static_cast<int64_t>(work * share.per_mille);
        }
    }
}

// Owners take turns, so that nobody hides the queues of others. Of equal queues, those stay that are watched already.
std::vector<QueueId> QueueWatch::ranking(const Candidates& candidates, size_t rank) const {
    std::vector<std::tuple<size_t, int64_t, bool, QueueId>> order;
    for (const auto& [id, candidate] : candidates) {
        if (candidate.ranks[rank] > 0) order.emplace_back(0, -candidate.ranks[rank], !watched_.contains(id), id);
    }
    std::ranges::sort(order);
    std::map<UserId, size_t> turns;
    for (auto& [turn, value, is_new, id] : order)
        turn = turns[groups_.data(candidates.at(id).group)->state().owner(id)]++;
    if (turns.size() > 1) std::ranges::sort(order);
    std::vector<QueueId> ids;
    for (size_t i = 0; i < std::min(order.size(), watched_max); ++i) ids.push_back(std::get<QueueId>(order[i]));
    return ids;
}

// The rankings take turns to name a queue.
void QueueWatch::choose(const Candidates& candidates, Instant now) {
    if (candidates.size() <= watched_max) {
        for (const auto& [id, candidate] : candidates)
            watched_.try_emplace(id, now).first->second.group = candidate.group;
        return;
    }
    std::array<std::vector<QueueId>, rank_count> rankings;
    for (size_t rank = 0; rank < rank_count; ++rank) rankings[rank] = ranking(candidates, rank);
    std::set<QueueId> chosen;
    for (size_t place = 0; place < watched_max; ++place) {
        for (const std::vector<QueueId>& ids : rankings) {
            if (place < ids.size() && chosen.size() < watched_max) chosen.insert(ids[place]);
        }
    }
    for (const QueueId id : chosen) watched_.try_emplace(id, now).first->second.group = candidates.at(id).group;
    for (auto one = watched_.begin(); watched_.size() > watched_max;)
        one = chosen.contains(one->first) ? std::next(one) : watched_.erase(one);
}

// A change of the queue may have been the fix, so earlier ones do not count.
int64_t QueueWatch::late_deletes_of(QueueId id, const Watched& queue, Instant now) const {
    const bool is_unchanged = groups_.led_state(queue.group)->record_version(id) == queue.late_deletes_at;
    return is_unchanged ? queue.late_deletes.total(now) : 0;
}

// Also forgets the queues that this node no longer leads.
void QueueWatch::take_news(Instant now) {
    const auto is_gone = [this](QueueId id, GroupId group) {
        const queue::GroupState* state = groups_.led_state(group);
        return state == nullptr || !state->has_queue(id);
    };
    std::erase_if(watched_, [&](const auto& one) { return is_gone(one.first, one.second.group); });
    for (const auto& [id, news] : groups_.traffic().take_queue_news()) {
        if (is_gone(id, news.group)) continue;
        if (groups_.led_state(news.group)->attributes(id)->topic) {
            topics_.take_news(id, news, now);
            continue;
        }
        Watched& queue = watched_.try_emplace(id, now).first->second;
        queue.group = news.group;
        queue.refused.add(now, news.refused);
        queue.dead_letters.add(now, news.dead_letters);
        queue.unstored.add(now, news.unstored);
        if (news.refused > 0) queue.refused_at = now;
        if (news.unstored > 0) queue.unstored_at = now;
        if (news.late_deletes == 0) continue;
        if (std::exchange(queue.late_deletes_at, news.late_deletes_at) != news.late_deletes_at)
            queue.late_deletes = RecentCount(late_deletes_window);
        queue.late_deletes.add(now, news.late_deletes);
    }
}

void QueueWatch::measure(Instant now, ClusterTime time) {
    topics_.sweep(now, time);
    take_news(now);
    Candidates candidates;
    for (auto& [id, queue] : watched_) {
        const Summary summary = *groups_.led_state(queue.group)->summary(id);
        Candidate& candidate = candidates[id] = candidate_of(queue.group, summary, time);
        // A queue that is served makes room for one that may be stuck, however old its messages are.
        if (queue.last.queue && summary.counters.received != queue.last.counters.received) queue.received_at = now;
        if (was_lately(queue.received_at, now)) candidate.ranks[overdue] = 0;
        candidate.ranks[asked_for] = was_lately(queue.asked_at, now);
        candidate.ranks[refusing] = was_lately(queue.refused_at, now) || was_lately(queue.unstored_at, now);
        candidate.ranks[deleting_late] = late_deletes_of(id, queue, now);
    }
    survey(time, candidates);
    // Among equally overdue queues, those that are not watched take turns by lot.
    for (auto& [id, candidate] : candidates) {
        constexpr int64_t lots = 1024;
        const auto lot = static_cast<int64_t>(mix64(id.value ^ mix64(static_cast<uint64_t>(time.ms))) % (lots - 1));
        if (int64_t& rank = candidate.ranks[overdue]; rank > 0)
            rank = rank * lots + (watched_.contains(id) ? lots - 1 : lot);
    }
    add_busiest(now, candidates);

    choose(candidates, now);
    for (auto& [id, queue] : watched_) {
        const Summary before = std::exchange(queue.last, *groups_.led_state(queue.group)->summary(id));
        const queue::Counters& counters = queue.last.counters;
        if (!before.queue) {
            queue.served = first_guess_of_served(queue.last, now, time);
        } else if (before.counters.ready == 0 || counters.received != before.counters.received ||
                   queue.last.receives_paused) {
            queue.served = now;
        }
        if (before.leaving == 0 || before.moved != queue.last.moved) queue.moved = now;
        queue.pulse.add(time, {static_cast<uint32_t>(counters.sent), static_cast<uint32_t>(counters.deleted),
                               static_cast<uint32_t>(std::min<uint64_t>(counters.live(), UINT32_MAX))});
    }
}

uint64_t QueueWatch::stuck_in(const Watched& queue, Instant now) const {
    return now - queue.moved < lately ? 0 : queue.last.leaving;
}

std::map<QueueId, uint64_t> QueueWatch::stuck_queues(Instant now) const {
    std::map<QueueId, uint64_t> stuck;
    for (const auto& [id, queue] : watched_) {
        if (const uint64_t count = stuck_in(queue, now); count > 0) stuck[id] = count;
    }
    return stuck;
}

metadata::QueueReport QueueWatch::report_of(const Watched& queue, Instant now, ClusterTime time) const {
    const Summary& summary = queue.last;
    metadata::QueueReport report;
    report.ready = static_cast<int64_t>(summary.counters.ready);
    report.leased = static_cast<int64_t>(summary.counters.leased);
    report.delayed = static_cast<int64_t>(summary.counters.delayed);
    report.bytes = static_cast<int64_t>(summary.counters.live_bytes);
    report.oldest_ms = wait_of(summary, time);
    report.sent_per_second = queue.pulse.rate(0);
    report.deleted_per_second = queue.pulse.rate(1);
    report.consumers = static_cast<int64_t>(groups_.traffic().consumers.count(summary.queue, now));
    report.unserved_ms = (now - queue.served).to_milliseconds();
    report.dead_letters = static_cast<int64_t>(summary.dead_letters);
    report.dead_letters_new = queue.dead_letters.total(now);
    report.refused = was_lately(queue.refused_at, now) ? queue.refused.total(now) : 0;
    report.late_deletes = late_deletes_of(summary.queue, queue, now);
    report.stuck = static_cast<int64_t>(stuck_in(queue, now));
    const metadata::Shortage shortage = groups_.data(queue.group)->space().shortage(summary.queue);
    report.shortage = static_cast<int64_t>(shortage);
    if (shortage != metadata::Shortage::none) report.refused += queue.unstored.total(now);
    return report;
}

std::vector<metadata::QueueReport> QueueWatch::report(const metadata::Look& look, Instant now, ClusterTime time) {
    std::vector<QueueId> ids = topics_.topics();
    for (const auto& [group, replica] : groups_.replicas()) {
        const queue::GroupState* state = groups_.led_state(group);
        for (size_t i = 0; state != nullptr && i < look.queues.size() && watched_.size() < 2 * watched_max; ++i) {
            const std::optional<Summary> summary = state->summary(look.queues[i]);
            if (!summary || summary->is_topic) continue;
            const auto [place, is_new] = watched_.try_emplace(summary->queue, now);
            if (is_new) {
                place->second.last = *summary;
                place->second.served = first_guess_of_served(*summary, now, time);
            }
            place->second.group = group;
            place->second.asked_at = now;
        }
    }
    std::vector<metadata::QueueReport> reports;
    for (const auto& [id, queue] : watched_) {
        ids.push_back(id);
        const std::optional<QueueNames::Known> known = names_.find(id);
        const queue::GroupState* state = groups_.led_state(queue.group);
        if (!known || state == nullptr) continue;
        metadata::QueueReport& report = reports.emplace_back(report_of(queue, now, time));
        report.id = known->whole;
        report.name = known->name;
        report.alert_after_ms = known->alert_after_ms;
        if (led_.contains(queue.group))
            report.consumers_known_ms = (now - led_.at(queue.group).since).to_milliseconds();
        const bool is_named = queue.asked_at == now && std::ranges::count(look.queues, id) > 0;
        const bool is_shown = look.span != metadata::Span::none && (look.prefix.empty() || is_named);
        if (is_shown && !look.one_queue)
            report.series.live = queue.pulse.levels(2, {look.span, look.until, metadata::sketch_points});
        if (!look.one_queue || !is_named) continue;
        const Pulse::Chart chart{look.span, look.until, metadata::points_of(look.span)};
        report.series = {queue.pulse.rates(0, chart), queue.pulse.rates(1, chart), queue.pulse.levels(2, chart)};
        report.consumer_list = groups_.traffic().consumers.list(id, *state, now, time);
    }
    names_.want(ids);
    return reports;
}

}  // namespace quern::replica
