// What each metric means. A test compares this list with what a node shows, and with docs/reference/metrics.md.
#include "system/base/telemetry/metrics.h"

namespace quern {

namespace {

constexpr std::pair<std::string_view, std::string_view> help_texts[] = {
    {"build_info", "Is 1; the labels are the program's version and the cluster's level."},
    {"problem", "How often this node sees each problem now."},
    {"node_ready", "Is 1 while /ready answers 200."},
    {"node_safe_to_stop", "Is 1 while /safe-to-stop answers 200."},
    {"node_load", "The share of the last minute in which the event loop worked."},
    {"requests_total", "Answers to clients: ok, refused (the request's fault), failed, or of unknown outcome."},
    {"errors_total", "Answers to clients that were errors, by code."},
    {"request_seconds", "Time to answer; for a receive, at the leader and from when messages were there."},
    {"commit_seconds", "Time from proposing an entry until a majority has it and it is applied."},
    {"sync_seconds", "Time to make a write of the log durable."},
    {"loop_turn_seconds", "How late the event loop comes to a timer, sampled ten times a second."},
    {"messages", "Messages in the queues that this node leads."},
    {"messages_total", "What happened to messages while this node led their queues."},
    {"messages_held", "Messages of all replicas here; each takes about 96 bytes of message_memory_mib."},
    {"message_wait_seconds", "Time from a message's send to its first receive, with its delay."},
    {"oldest_message_seconds", "Age of the oldest message in the queues led here that have ready messages."},
    {"groups", "Replicas on this node, by their role."},
    {"groups_without_leader", "Replicas on this node that know no leader."},
    {"groups_short_of_replicas", "Groups of the cluster that still have a replica on a lost node."},
    {"group_entries_unapplied", "Committed entries that this node has yet to apply."},
    {"group_queues", "Queues in the groups on this node."},
    {"replica_behind_entries", "Entries that the worst follower of a group led here lacks."},
    {"leader_changes_total", "How often this node has begun to lead a group."},
    {"replicas_here", "Groups of which this node may have data, also those that it receives or erases."},
    {"moves_under_way", "Groups of the cluster that have not reached their target."},
    {"catalogue_reachable", "Is 1 while this storage node sees a majority and a leader of group 0."},
    {"catalogue_version", "The newest version of the catalogue that this node knows."},
    {"nodes_wanted", "Storage nodes that the cluster should have; 0 except on the catalogue's leader."},
    {"balancers_wanted", "Pure balancers that the cluster should have; 0 except on the catalogue's leader."},
    {"disk_bytes", "Bytes on the data directory's file system, by kind."},
    {"disk_stuck", "Is 1 while a write has taken longer than 3 s."},
    {"clock_offset_seconds", "How far this clock is ahead of the median of the clocks that count."},
    {"certificate_expires_seconds", "When the node's certificate expires, in seconds since 1970."},
    {"backup_completed_seconds", "The cut of the last backup, since 1970; 0 on a node without the catalogue."},
    {"scrub_finished_seconds", "When the last scrub ended, since 1970."},
    {"scrub_bytes_total", "Bytes that the scrub has read."},
    {"scrub_damage_total", "Damaged things that the scrub has found."},
    {"scrub_damage_left", "Damaged things that the last scrub could not have repaired."},
    {"descriptors_max", "How many descriptors the process may open."},
    {"files_exposed", "Files of the node that were open to all users of its machine when it started."},
    {"connections", "Open connections, by the port's role."},
    {"polls_parked", "Long polls of this balancer's clients that wait."},
    {"sqs_requests_total", "Whole requests that came to the port for SQS."},
    {"sqs_errors_total", "Requests to the port for SQS that got another status than 200."},
    {"balancer_load", "The share of the last minute in which the balancer's event loop worked."},
    {"balancer_requests_in_flight", "Requests under way."},
    {"balancer_requests_total", "Requests received."},
    {"balancer_retries_total", "Attempts at storage nodes beyond each request's first."},
    {"balancer_client_memory_bytes", "Memory in use for clients; the bound is client_memory_mib."},
    {"balancer_catalogue_fresh", "Is 0 while the metadata group cannot be reached."},
    {"balancer_catalogue_reads_total", "Queues and users that were not in the cache."},
    {"balancer_deadlines_missed_total", "Requests that their client gave up after they should have been answered."},
    {"balancer_nodes_unconnected", "Storage nodes to which the balancer has no connection."},
    {"balancer_links_made_on_demand_total", "Links to nodes that were made because a request needed them."},
    {"balancer_nodes_suspected_total", "How often a node was avoided because requests to it timed out."},
    {"balancer_nodes_quiet_total", "How often a node that owed an answer fell silent."},
    {"balancer_deletions_finished_total", "Deletions of queues that another balancer had begun."},
    {"balancer_batches_moved_total", "Batches of dead letters and of redrives that this balancer has carried."},
    {"balancer_batches_held_up_total", "How often the target of such a batch took nothing more."},
    {"wal_batches_total", "Group commits."},
    {"wal_written_bytes_total", "Bytes written to the log."},
    {"wal_read_bytes_total", "Bytes read back from the log."},
    {"wal_torn_tails_total", "Torn, unacknowledged ends of the log that were dropped at a start."},
    {"body_read_bytes", "Memory of requests whose messages are being read from disk."},
    {"body_read_bytes_peak", "The highest value of body_read_bytes since the start."},
    {"body_segments_rewritten_total", "Segments of long-lived bodies that were compacted."},
    {"snapshot_body_bytes_sent_total", "Bytes of bodies that this node has sent with snapshots."},
    {"queue_messages", "Messages in the queue."},
    {"queue_messages_total", "What has happened to the queue's messages since it was created."},
    {"queue_oldest_seconds", "Age of the queue's oldest message."},
    {"queue_bytes", "Bytes of the queue's messages."},
    {"queue_consumers", "Keys and addresses that hold leases, or have asked within a minute."},
    {"queues_left_out", "Is 1 if this page lacks queues; choose a longer prefix."},
};

}  // namespace

std::string_view metric_help(std::string_view name) {
    for (const auto& [known, text] : help_texts) {
        if (known == name) return text;
    }
    return {};
}

}  // namespace quern
