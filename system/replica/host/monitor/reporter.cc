#include "system/replica/host/monitor/reporter.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "system/base/number_text.h"
#include "system/base/telemetry/certificate_expiry.h"
#include "system/base/version.h"

namespace quern::replica {

Reporter::Reporter(GroupHost& host, const HostOptions& options, HostedGroups& groups, PeerLinks& links,
                   Membership& membership, const Scrubber& scrubber, DiskProgress& disk)
    : host_(host),
      options_(options),
      groups_(groups),
      links_(links),
      view_(membership.view()),
      scrubber_(scrubber),
      health_(host, groups, links, membership.view(), disk),
      names_(host.env(), groups, membership.calls()),
      queues_(groups, names_),
      alarms_(host.env(), groups.traffic(), names_),
      begun_(host.env().clock.now()),
      measured_(begun_) {
    host.env().metrics.counter("leader_changes_total");
}

// Without an agreed time, the node's own is good enough for people.
ClusterTime Reporter::time() const {
    const Clock& clock = host_.env().clock;
    return links_.clock().shown_time(clock.now()).value_or(ClusterTime{clock.wall().earliest.ns / 1'000'000});
}

metadata::Nodes Reporter::silent_nodes() const {
    using State = metadata::NodeStateKind;
    metadata::Nodes silent;
    for (const auto& [id, node] : view_.nodes()) {
        if ((node.state == State::active || node.state == State::draining) && health_.is_silent(id))
            silent.push_back(id);
        const auto needs_it = [lost = id](const auto& group) { return metadata::has(group.second.replicas, lost); };
        if (node.state == State::lost && std::ranges::any_of(view_.groups(), needs_it)) silent.push_back(id);
    }
    return silent;
}

queue::MessageCounts Reporter::led_messages() const {
    queue::MessageCounts sum;
    for (const auto& [id, replica] : groups_.replicas()) {
        const queue::GroupState* state = groups_.led_state(id);
        if (state == nullptr) continue;
        sum.ready += state->message_counts().ready;
        sum.delayed += state->message_counts().delayed;
        sum.leased += state->message_counts().leased;
    }
    return sum;
}

void Reporter::measure_groups(Duration since, ClusterTime time) {
    std::erase_if(known_, [this](const auto& one) { return groups_.replica(one.first) == nullptr; });
    std::vector<uint32_t> taken;
    for (const auto& [id, replica] : groups_.replicas()) {
        if (!replica->started()) continue;
        const raft::Status status = replica->status();
        Known& known = known_.try_emplace(id, Known{{}, status.applied}).first->second;
        const uint64_t entries =
            status.applied.value - std::min(std::exchange(known.applied, status.applied), status.applied).value;
        known.entries_per_second = static_cast<int64_t>(entries) * 1000 / std::max<int64_t>(since.to_milliseconds(), 1);
        if (status.leader_ready && std::exchange(known.led, status.term) != status.term) taken.push_back(id.value);
    }
    if (taken.empty()) return;
    host_.env().metrics.counter("leader_changes_total").add(taken.size());
    constexpr size_t named_max = 8;
    const std::string which = taken.size() > named_max
                                  ? fmt::format("{} more groups", taken.size())
                                  : fmt::format("group{} {}", taken.size() == 1 ? "" : "s", fmt::join(taken, ", "));
    groups_.traffic().events.add(
        {time, "leader_changed", fmt::format("Node {} leads {} now", host_.self().value, which)});
}

void Reporter::measure_shortage() {
    shortage_ = metadata::Shortage::none;
    const size_t queues = QueueWatch::surveyed_per_round / std::max<size_t>(groups_.replicas().size(), 1) + 1;
    for (const auto& [id, replica] : groups_.replicas()) {
        const QueueService* data = groups_.data(id);
        if (data != nullptr && replica->started())
            shortage_ = std::max(shortage_, data->space().worst_shortage(queues));
    }
}

bool Reporter::is_without_time() const {
    return links_.lacks_time(host_.self()) && std::ranges::all_of(groups_.replicas(), [this](const auto& group) {
               return group.first == metadata_group || links_.lacks_time(group.second->status().leader);
           });
}

std::string Reporter::refusals() const {
    metadata::Shortage shortage = shortage_;
    for (const metadata::GroupHealth& group : health_.survey().groups) {
        if (group.is_stopped())
            return fmt::format("some queues are unavailable because group {} has no majority", group.id.value);
        if (group.id == metadata_group) continue;
        if (group.lacks_time())
            return fmt::format("some queues are unavailable because group {} has no cluster time", group.id.value);
        if (group.lacks_space()) shortage = metadata::Shortage::disk_full;
    }
    if (groups_.catalogue().settings().upkeep.restoring.ms != 0) return "queues are closed until a restore is complete";
    if (shortage == metadata::Shortage::none) return {};
    return fmt::format("sends {}are refused because {}",
                       shortage == metadata::Shortage::disk_full ? "" : "to the largest queues ",
                       metadata::shortage_text(shortage));
}

void Reporter::note_events(ClusterTime time) {
    EventBook& events = groups_.traffic().events;
    for (const Traffic::Purge& purge : groups_.traffic().take_purges()) {
        const std::optional<QueueNames::Known> known = names_.find(purge.queue);
        const std::string name = known ? known->name.name : fmt::format("with the id {}", purge.queue.value);
        events.add({purge.time, "queue_purged",
                    fmt::format("Queue {} was purged of {}", name, counted_text(purge.messages, "message")),
                    purge.asker.substr(0, purge.asker.find(' '))});
    }
    // The leader of the catalogue has a link to every node, so it speaks for all.
    const GroupReplica* catalogue = groups_.replica(metadata_group);
    if (catalogue == nullptr || !catalogue->started() || !catalogue->status().leader_ready) return silent_.clear();
    if (host_.env().clock.now() - begun_ < links_.ping_patience()) return;
    const metadata::Nodes before = std::exchange(silent_, silent_nodes());
    for (const NodeId node : silent_) {
        if (!metadata::has(before, node))
            events.add({time, "node_silent", fmt::format("Node {} is silent", node.value)});
    }
    for (const NodeId node : before) {
        if (links_.has(node) && !health_.is_silent(node))
            events.add({time, "node_back", fmt::format("Node {} answers again", node.value)});
    }
}

void Reporter::measure() {
    Env& env = host_.env();
    const Instant now = env.clock.now();
    health_.every_ping();
    // Pings also go out whenever a link is made.
    if ((now - measured_) * 6 < links_.ping_patience()) return;
    const ClusterTime shown = time();
    measure_groups(now - std::exchange(measured_, now), shown);
    queues_.measure(now, shown);
    std::map<QueueId, uint64_t> stuck = queues_.stuck_queues(now);
    stuck.merge(queues_.topics().stuck_topics(shown));
    alarms_.update(stuck, shown);
    measure_shortage();
    note_events(shown);
    Traffic& traffic = groups_.traffic();
    traffic.consumers.sweep(now, [this](GroupId group, QueueId queue) {
        const queue::GroupState* state = groups_.led_state(group);
        return ConsumerBook::Led{state, state != nullptr && groups_.data(group)->polls().has_parked(queue)};
    });
    history_.add(now, shown,
                 {traffic.sent(), traffic.deleted(), led_messages().live(), host_.storage().room_bytes(),
                  links_.clock().own_offset(now), env.metrics.histogram("commit_seconds"),
                  env.metrics.histogram("sync_seconds")});
}

void Reporter::describe_disk(metadata::HealthReport& report) const {
    const storage::NodeStorage& storage = host_.storage();
    uint64_t queued_bytes = 0;  // in the log
    std::pair<uint64_t, GroupId> most_queued;
    for (const auto& [id, replica] : groups_.replicas()) {
        const uint64_t bytes = groups_.bodies_in_log(id).bytes;
        queued_bytes = std::min(queued_bytes + bytes, storage.wal_bytes());
        most_queued = std::max(most_queued, {bytes, id});
    }
    report.message_bytes = static_cast<int64_t>(storage.body_file_bytes() + queued_bytes);
    report.log_bytes = static_cast<int64_t>(storage.wal_bytes() - queued_bytes);
    report.free_bytes = host_.env().metrics.gauge_value(labelled("disk_bytes", "kind", "free"));
    report.disk_state = storage.space() == storage::SpaceState::ok     ? 0
                        : storage.space() == storage::SpaceState::hard ? 2
                                                                       : 1;
    report.spare_bytes = static_cast<int64_t>(storage.spare_bytes());
    report.snapshot_bytes = static_cast<int64_t>(storage.snapshot_file_bytes());
    using metadata::LogKeptFor;
    for (const GroupId id : storage.groups_pinning_oldest_segment()) {
        GroupReplica* replica = groups_.replica(id);
        if (replica == nullptr) continue;
        const bool has_applied = replica->has_applied(storage.ends_of(id).snapshot.next());
        const auto reason = static_cast<int64_t>(replica->body_hold().holds() ? LogKeptFor::backup
                                                 : has_applied                ? LogKeptFor::next_snapshot
                                                                              : LogKeptFor::unapplied_entries);
        if (reason > report.log_kept_for)
            std::tie(report.log_keeper, report.log_kept_for) = std::pair(id.value, reason);
    }
    // A snapshot would only copy them.
    if (report.log_kept_for == static_cast<int64_t>(LogKeptFor::next_snapshot) &&
        queued_bytes > storage.wal_bytes() / 2) {
        report.log_keeper = most_queued.second.value;
        report.log_kept_for = static_cast<int64_t>(LogKeptFor::messages);
    }
}

void Reporter::describe_upkeep(metadata::HealthReport& report) const {
    const Env& env = host_.env();
    report.level_max = options_.level_max;
    report.descriptors_max = env.metrics.gauge_value("descriptors_max");
    report.files_exposed = env.metrics.gauge_value("files_exposed");
    report.disk_size_bytes = env.metrics.gauge_value("disk_size_bytes");
    report.data_in_memory = env.metrics.gauge_value("data_in_memory");
    report.certificate_reload_failed = env.metrics.gauge_value("certificate_reload_failed");
    report.peers_unreached = std::ranges::count_if(links_.nodes(), [&](NodeId node) {
        return !links_.reachability().reaches(node, env.clock.now()) && !health_.is_silent(node);
    });
    report.scrub_interval_ms = options_.scrub.interval.to_milliseconds();
    report.scrub_finished_ms = scrubber_.finished_ms() / 1000 * 1000;
    report.damage_left = scrubber_.damage_left();
}

metadata::HealthReport Reporter::report(const metadata::Look& look) {
    Env& env = host_.env();
    const Instant now = env.clock.now();
    metadata::HealthReport report{host_.self(), program_version, (now - begun_).to_milliseconds()};
    history_.describe(look, report);
    const queue::MessageCounts messages = led_messages();
    report.ready = static_cast<int64_t>(messages.ready);
    report.leased = static_cast<int64_t>(messages.leased);
    report.delayed = static_cast<int64_t>(messages.delayed);
    describe_disk(report);
    describe_upkeep(report);
    report.disk_stuck_ms = health_.disk().stuck_for().to_milliseconds();
    report.sync_p99_us = std::max(report.sync_p99_us, report.disk_stuck_ms * 1000);
    const WallReading wall = env.clock.wall();
    report.clock_allowed_us = (wall.latest - wall.earliest).ns / 2000;
    report.lacks_time = links_.lacks_time(host_.self()) ? 1 : 0;
    report.time_lead_ms = links_.clock().correction().lead().to_milliseconds();
    report.clock_jump_ms = links_.clock().correction().recent_jump(now).to_milliseconds();
    report.certificate_ends_ms = reported_certificate_expiry_ms(env.metrics, env.clock.wall().latest.ns);
    for (const auto& [id, known] : known_) {
        const QueueService* data = groups_.data(id);
        const size_t queues = data == nullptr ? 0 : data->state().queue_count() - data->state().topics().size();
        report.replicas.push_back({id, static_cast<int64_t>(queues), known.entries_per_second});
    }
    report.needed = metadata::groups_stopped_by(health_.survey(), {host_.self()}).empty() ? 0 : 1;
    report.queues = queues_.report(look, now, time());
    alarms_.add_reports(report.queues);
    report.topics = queues_.topics().report(now, time());
    report.events = groups_.traffic().events.find(look);
    return report;
}

metadata::Survey Reporter::survey() {
    metadata::Survey survey = health_.survey();
    survey.time = time();
    survey.silent = silent_nodes();
    survey.reports = {report({})};
    survey.upkeep = groups_.catalogue().settings().upkeep;
    return survey;
}

}  // namespace quern::replica
