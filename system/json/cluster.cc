// The state of a cluster as JSON.
#include "system/base/secret_fingerprints.h"
#include "system/json/answers.h"
#include "system/wire/status_health.h"

namespace quern::json {

namespace {

using Status = wire::ClusterStatusResponse;

// With these, the longest names and the most replicas, a live page has less than 64 KiB.
constexpr size_t live_nodes_max = 24;
constexpr size_t live_groups_max = 12;
constexpr size_t live_moves_max = 4;

template <typename Range, typename Convert>
Json list_of(const Range& range, Convert convert, size_t count_max = SIZE_MAX) {
    Json list = Json::array();
    for (auto one = range.begin(); one != range.end() && list.size() < count_max; ++one) list.push_back(convert(*one));
    return list;
}

Json of_node(const Status& status, const Status::Node& node) {
    const NodeId id = node.record.id;
    const std::optional<uint32_t> busy = busy_percent(status, id);
    Json object{{"node", id.value},
                {"client", address(node.record, node.record.client_port)},
                {"peer", address(node.record, node.record.peer_port)},
                {"state", state_name(node.record.state)},
                {"zone", node.record.zone},
                {"replicas", status.groups_on(id)},
                {"busy_percent", busy ? Json(*busy) : Json()},
                {"reachable", node.reachable},
                {"secrets", list_of(node.secrets, fingerprint_text)}};
    if (status.observation == nullptr) return object;
    const auto report = std::ranges::find(status.observation->nodes, id, &metadata::HealthReport::node);
    if (report == status.observation->nodes.end()) return object;
    object["needed"] = metadata::has(status.observation->needed, id);
    if (report->version.empty()) return object;  // an earlier version reports nothing
    uint64_t behind = 0;
    for (const Status::Group& group : status.groups) {
        const auto own = std::ranges::find(group.replicas, id, &Status::Replica::node);
        if (own != group.replicas.end())
            behind = std::max(behind, group.commit.value - std::min(group.commit, own->applied).value);
    }
    object.update(
        {{"version", report->version},
         {"up_ms", report->up_ms},

         {"leads", std::ranges::count(status.groups, id, &Status::Group::leader)},
         {"behind_entries", behind},
         {"sync_p99_us", report->sync_p99_us},
         {"clock_offset_us", report->clock_offset_us},
         {"disk", {{"messages", report->message_bytes}, {"log", report->log_bytes}, {"free", report->free_bytes}}}});
    if (report->disk_size_bytes > 0)
        object["disk"].update({{"own", metadata::own_bytes(*report)}, {"size", report->disk_size_bytes}});
    return object;
}

Json of_group(const Status::Group& group) {
    const auto of_replica = [](const Status::Replica& one) {
        return Json{{"node", one.node.value},
                    {"leader", one.leader},
                    {"reachable", one.reachable},
                    {"applied", one.applied.value}};
    };
    return {{"group", group.id.value},
            {"leader", group.leader.value},
            {"term", group.term.value},
            {"commit", group.commit.value},
            {"replicas", list_of(group.replicas, of_replica)},
            {"target", list_of(group.target, [](NodeId node) { return node.value; })}};
}

Json of_problem(const metadata::Problem& problem) {
    Json object{{"code", problem.code}, {"text", problem.text}, {"urgent", problem.urgent}};
    if (problem.node) object["node"] = problem.node.value;
    if (!problem.queue.name.empty()) object.update({{"queue", problem.queue.name}, {"account", problem.queue.account}});
    if (!problem.topic.name.empty()) object.update({{"topic", problem.topic.name}, {"account", problem.topic.account}});
    return object;
}

Json of_series(const metadata::Series& series) {
    Json object = Json::object();
    for (const auto& [name, line] : {std::pair{"sent_per_1000_s", &series.sent},
                                     {"deleted_per_1000_s", &series.deleted},
                                     {"live", &series.live},
                                     {"commit_p50_us", &series.commit_p50_us},
                                     {"commit_p99_us", &series.commit_p99_us}}) {
        if (!line->empty()) object[name] = *line;
    }
    return object;
}

Json of_consumer(const metadata::ConsumerReport& consumer) {
    const std::string& name = consumer.name;
    const size_t first = name.find(' ');
    const size_t last = name.rfind(' ');
    return {{"user", name.substr(0, first)},
            {"key", first == last ? "" : name.substr(first + 1, last - first - 1)},
            {"address", name.substr(last + 1)},
            {"leases", consumer.leases},
            {"oldest_lease_ms", consumer.oldest_lease_ms},
            {"deleted_per_second", consumer.deleted_per_second},
            {"silent_ms", consumer.silent_ms}};
}

Json of_report(const metadata::QueueReport& queue) {
    if (queue.unknown != 0)
        return {
            {"queue", queue.name.name}, {"account", queue.name.account}, {"unknown", true}, {"series", Json::object()}};
    Json object{{"queue", queue.name.name},
                {"account", queue.name.account},
                {"ready", queue.ready},
                {"leased", queue.leased},
                {"delayed", queue.delayed},
                {"oldest_ms", queue.oldest_ms},
                {"sent_per_second", queue.sent_per_second},
                {"deleted_per_second", queue.deleted_per_second},
                {"consumers", queue.consumers},
                {"series", of_series(queue.series)}};
    if (queue.dead_letters > 0) object["dead_letters"] = queue.dead_letters;
    if (queue.late_deletes > 0) object["late_deletes_ignored"] = queue.late_deletes;
    if (queue.consumers_known_ms < 60'000) object["consumers_known_ms"] = queue.consumers_known_ms;
    if (!queue.consumer_list.empty()) object["consumer_list"] = list_of(queue.consumer_list, of_consumer);
    return object;
}

Json of_head(const Status& status) {
    Json object{{"cluster", uuid_text(status.cluster)},
                {"healthy", status.healthy},
                {"version", status.version.value},
                {"queues", status.queues},
                {"users", status.users}};
    if (const metadata::Observation* seen = status.observation.get()) {
        constexpr std::array services = {"normal", "degraded", "refusing_sends", "refusing_connections", "unavailable"};
        object.update({{"service", services.at(static_cast<size_t>(service_of(status)))},
                       {"sentence", seen->sentence},
                       {"problems", list_of(seen->problems, of_problem)},
                       {"problems_left_out", seen->problems_left_out}});
    }
    return object;
}

// Those without a leader come first, then the busiest.
Json of_busiest_groups(const Status& status) {
    std::map<GroupId, metadata::ReplicaReport> reports;
    for (const metadata::HealthReport& node : status.observation->nodes) {
        for (const metadata::ReplicaReport& replica : node.replicas) reports[replica.group] = replica;
    }
    std::vector<const Status::Group*> groups;
    for (const Status::Group& group : status.groups) groups.push_back(&group);
    std::ranges::stable_sort(groups, {}, [&](const Status::Group* group) {
        return std::pair(static_cast<bool>(group->leader), -reports[group->id].entries_per_second);
    });
    const auto of_one = [&](const Status::Group* group) {
        const metadata::ReplicaReport& report = reports[group->id];
        return Json{{"group", group->id.value},
                    {"leader", group->leader.value},
                    {"nodes", list_of(group->replicas, [](const Status::Replica& one) { return one.node.value; })},
                    {"queues", report.queues},
                    {"entries_per_second", report.entries_per_second}};
    };
    return list_of(groups, of_one, live_groups_max);
}

}  // namespace

// It is worked out here, so that it is also right if the balancer runs an earlier version.
metadata::Service service_of(const Status& status) {
    return metadata::service_of(wire::health_of(status, {}), status.observation->problems);
}

Json of_event(const metadata::Event& event) {
    return {{"time", time_text(event.time)},
            {"kind", event.kind},
            {"text", event.text},
            {"by", event.by.empty() ? Json() : Json(event.by)}};
}

Json of_status(const Status& status) {
    Json object = of_head(status);
    object["nodes"] = list_of(status.nodes, [&status](const Status::Node& node) { return of_node(status, node); });
    object["groups"] = list_of(status.groups, of_group);
    return object;
}

Json of_live(const Status& status) {
    using metadata::HealthReport;
    const metadata::Observation& seen = *status.observation;
    Json object = of_head(status);
    for (const auto& [name, field] : {std::pair{"ready", &HealthReport::ready},
                                      {"leased", &HealthReport::leased},
                                      {"delayed", &HealthReport::delayed},
                                      {"sent_per_second", &HealthReport::sent_per_second},
                                      {"deleted_per_second", &HealthReport::deleted_per_second}}) {
        int64_t sum = 0;
        for (const HealthReport& report : seen.nodes) sum += report.*field;
        object["messages"][name] = sum;
    }
    std::vector<Status::Node> nodes = status.nodes;
    std::erase_if(nodes,
                  [](const Status::Node& node) { return node.record.state == metadata::NodeStateKind::removed; });
    if (nodes.size() > live_nodes_max) std::ranges::stable_sort(nodes, {}, &Status::Node::reachable);
    const auto as_it_is = [](const std::string& text) { return text; };
    object.update(
        {{"dead_letters", seen.dead_letters},
         {"series", of_series(seen.series)},
         {"queue_list", list_of(seen.queues, of_report)},
         {"node_count", nodes.size()},
         {"nodes_needed", seen.needed.size()},
         {"nodes", list_of(
                       nodes, [&status](const Status::Node& node) { return of_node(status, node); }, live_nodes_max)},
         {"group_count", status.groups.size()},
         {"groups", of_busiest_groups(status)},
         {"next", list_of(status.moves.next, as_it_is, live_moves_max)},
         {"waits", list_of(status.moves.waits, as_it_is, live_moves_max)},
         {"events", list_of(seen.events, of_event)}});
    return object;
}

}  // namespace quern::json
