// The kinds of problems, and their alerts.
#include <fmt/format.h>

#include "system/metadata/problems.h"

namespace quern::metadata {

namespace {

using enum ProblemCode;

constexpr ProblemKind kinds[] = {
    {group_stopped, "group_stopped", "Queues are unavailable because a group has lost its majority", "30s", true,
     // A node that is cut off sees all groups stopped. It is believed only if no node sees the catalogue.
     R"(max by (job) (quern_problem{code="group_stopped"} * on (job, instance) quern_catalogue_reachable) > 0 or max by (job) (quern_catalogue_reachable) == 0 or absent(quern_catalogue_reachable))"},
    {disk_full, "disk_full", "A disk is full, and sends are refused", "0s", true},
    {node_silent, "node_silent", "A node does not answer", "2m", false,
     R"(max by (job) (quern_problem{code="node_silent"}) > 0)"},
    {disk_stuck, "disk_stuck", "A disk completes no writes, so its node does not count toward a majority", "1m"},
    {replicas_missing, "replicas_missing", "A group is missing replicas, and none are being created", "15m", false,
     R"(max by (job) (quern_problem{code="replicas_missing"}) > 0)"},
    {data_damaged, "data_damaged", "A node has damage that no peer could repair", "0s"},
    {restore_unfinished, "restore_unfinished", "A restore is unfinished, and its queues are closed", "1h", false,
     R"(max by (job) (quern_problem{code="restore_unfinished"}) > 0)"},
    {disk_slow, "disk_slow", "A disk takes more than 100 ms to sync", "5m"},
    {disk_filling, "disk_filling", "A disk will be full within six hours, or is low on space", "5m"},
    {clock_off, "clock_off", "A clock is off by more than half of what is allowed", "5m"},
    {clocks_jumped, "clocks_jumped", "A majority of the clocks has jumped", "0s", false,
     R"(max by (job) (quern_problem{code="clocks_jumped"}) > 0)"},
    {certificate_ends, "certificate_ends", "A certificate is due for renewal", "0s"},
    // A node does not know the versions of the others.
    {versions_mixed, "versions_mixed", "The nodes run different versions", "1d", false,
     "count by (job) (count by (job, version) (quern_build_info)) > 1"},
    {backup_old, "backup_old", "No backup has completed for twice the planned interval", "0s", false,
     R"(max by (job) (quern_problem{code="backup_old"}) > 0)"},
    {sends_refused, "sends_refused", "A queue is full, and refuses sends", "1m"},
    {topic_filling, "topic_filling", "A topic is near its backlog limit, or refuses publishes", "1m"},
    {subscription_stuck, "subscription_stuck", "Messages of a topic cannot reach a subscribed queue", "5m"},
    {messages_expired, "messages_expired", "Messages reached the end of their retention without being received", "0s"},
    {messages_stuck, "messages_stuck", "Dead letters or redriven messages cannot reach their queue", "5m"},
    {dead_letters, "dead_letters", "A queue holds dead letters, and some came in the last hour", "5m", false,
     R"(quern_problem{code="dead_letters"} > 0 and on (job) sum by (job) (increase(quern_messages_total{event="dead"}[1h])) > 0)"},
    // The node has waited already, for as long as the queue's tag says.
    {queue_waits, "queue_waits", "Messages are ready, but no consumer is receiving them", "0s"},
    {late_deletes, "late_deletes", "Consumers delete messages too late, so these are processed again", "0s"},
};

std::string alert_name(std::string_view code) {
    std::string name = "Quern";
    for (size_t i = 0; i < code.size(); ++i) {
        const bool begins_word = i == 0 || code[i - 1] == '_';
        if (code[i] != '_') name += begins_word ? static_cast<char>(code[i] - 'a' + 'A') : code[i];
    }
    return name;
}

}  // namespace

std::span<const ProblemKind> problem_kinds() { return kinds; }

std::string alert_rules() {
    std::string rules = "# Made by `quern alerts`. Do not edit.\ngroups:\n  - name: quern\n    rules:\n";
    for (const ProblemKind& kind : kinds) {
        const std::string usual = fmt::format(R"(quern_problem{{code="{}"}} > 0)", kind.name);
        rules += fmt::format(R"(      - alert: {0}
        expr: '{1}'
        for: {2}
        labels:
          severity: {3}
          problem: {4}
        annotations:
          summary: {5}
          description: '`quern cluster status` names it. The runbook is {4} in /usr/share/doc/quern/docs/runbooks.md.'
)",
                             alert_name(kind.name), kind.condition.empty() ? usual : kind.condition, kind.alert_after,
                             kind.urgent ? "critical" : "warning", kind.name, kind.summary);
    }
    return rules;
}

}  // namespace quern::metadata
