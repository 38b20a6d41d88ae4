// What each metric means. A test compares this list with what a node shows, and with docs/reference/metrics.md.
// The metrics of single queues have their texts in system/queue/counter_table.h and system/node/queue_metrics.cc,
// and those of topics in system/node/topic_metrics.cc.
#include "system/base/telemetry/metrics.h"

namespace quern {

namespace {

constexpr std::pair<std::string_view, std::string_view> help_texts[] = {
    {"build_info", "Always 1; the labels are the program's version and the cluster's feature level."},
    {"problem", "Current occurrences of each problem, as seen by this node."},
    {"node_ready", "1 while /ready returns 200."},
    {"node_safe_to_stop", "1 while pings show no reason against a stop."},
    {"node_load", "Fraction of the last minute in which the event loop was busy."},
    {"requests_total", "Responses to clients: ok, refused (client error), failed, or of unknown outcome."},
    {"errors_total", "Error responses to clients, by code."},
    {"request_seconds", "Response time; for a receive, measured at the leader from when messages were available."},
    {"commit_seconds", "Time from proposing an entry until a majority has it and it is applied."},
    {"sync_seconds", "Time to make a log write durable."},
    {"log_lines_dropped_total", "Log, audit and trace lines dropped because their reader or disk was too slow."},
    {"loop_turn_seconds", "Event loop timer lag, sampled ten times per second."},
    {"messages", "Messages in the queues that this node leads."},
    {"messages_total", "Message events while this node led their queues."},
    {"messages_held", "Messages in all replicas on this node; each takes about 96 bytes of message_memory_mib."},
    {"message_wait_seconds", "Time from a message's send to its first receive, including its delay."},
    {"oldest_message_seconds", "Age of the oldest message in the queues led here that have ready messages."},
    {"groups", "Replicas on this node: by their role, and without a label their total."},
    {"groups_without_leader", "Replicas on this node that have no known leader."},
    {"groups_short_of_replicas", "Groups of the cluster that still have a replica on a lost node."},
    {"group_entries_unapplied", "Committed entries that this node has yet to apply."},
    {"group_queues", "Queues in the groups on this node."},
    {"replica_behind_entries", "Lag, in entries, of the slowest follower of any group that this node leads."},
    {"leader_changes_total", "Times this node became the leader of a group."},
    {"replicas_here", "Groups for which this node may have data, including those being received or erased."},
    {"moves_under_way", "Groups of the cluster that have not reached their target."},
    {"catalogue_reachable", "1 while this storage node sees a majority and a leader of group 0."},
    {"catalogue_version", "The newest version of the catalogue that this node knows."},
    {"nodes_wanted", "Storage nodes that the cluster should have; 0 except on the catalogue's leader."},
    {"balancers_wanted", "Balancer-only nodes that the cluster should have; 0 except on the catalogue's leader."},
    {"disk_bytes", "Bytes on the data directory's file system, by kind."},
    {"disk_size_bytes", "Size of the data directory's file system."},
    {"data_in_memory", "1 if the data directory is on tmpfs or ramfs, which a reboot erases."},
    {"disk_stuck", "1 while a write has been pending for more than 3 s."},
    {"clock_offset_seconds", "How far this clock is ahead of the median of the clocks used for cluster time."},
    {"certificate_expires_seconds", "When the node's certificate or its public one expires, in seconds since 1970."},
    {"certificate_renewal_due_seconds", "When the problem certificate_ends begins, in seconds since 1970."},
    {"public_certificate_expires_seconds", "When the certificate in [public_tls] expires, in seconds since 1970."},
    {"certificate_reload_failed", "1 while changed certificate files cannot be used, and the old ones stay in use."},
    {"backup_completed_seconds",
     "Point in time of the last backup, in seconds since 1970; 0 on a node without the catalogue."},
    {"damage_found_total", "Damaged or missing files, log entries and bodies, whether or not they were repaired."},
    {"scrub_finished_seconds", "When the last scrub finished, in seconds since 1970."},
    {"scrub_bytes_total", "Bytes that the scrub has read."},
    {"scrub_damage_total", "Damaged items found by the scrub."},
    {"scrub_damage_left", "Damaged items that the last scrub could not repair."},
    {"descriptors_max", "The process's limit on open file descriptors."},
    {"files_exposed", "Files of the node that all users of its machine could access when it started."},
    {"connections", "Open connections, by the port's role."},
    {"polls_parked", "Long polls from this balancer's clients that are waiting."},
    {"sqs_requests_total", "Complete requests received on the SQS port."},
    {"sqs_errors_total", "Requests on the SQS port that got a status other than 200."},
    {"balancer_load", "Fraction of the last minute in which the balancer's event loop was busy."},
    {"balancer_requests_in_flight", "Requests in flight."},
    {"balancer_requests_total", "Requests received."},
    {"balancer_retries_total", "Retries sent to storage nodes."},
    {"balancer_client_memory_bytes", "Memory in use for clients; the limit is client_memory_mib."},
    {"balancer_catalogue_fresh", "0 while the metadata group cannot be reached."},
    {"balancer_catalogue_reads_total", "Queue and user lookups that missed the cache."},
    {"balancer_deadlines_missed_total", "Requests that the client abandoned after their response was due."},
    {"balancer_nodes_unconnected", "Storage nodes to which the balancer has no connection."},
    {"balancer_links_made_on_demand_total", "Connections to nodes that were opened on demand for a request."},
    {"balancer_nodes_suspected_total", "Times a node was avoided because requests to it timed out."},
    {"balancer_nodes_quiet_total", "Times a node went silent with a response outstanding."},
    {"balancer_deletions_finished_total", "Queue deletions finished on behalf of another balancer."},
    {"balancer_batches_moved_total", "Dead-letter and redrive batches moved by this balancer."},
    {"balancer_batches_held_up_total",
     "Times the destination of a dead-letter or redrive batch accepted no more messages."},
    {"wal_batches_total", "Group commits."},
    {"wal_written_bytes_total", "Bytes written to the log."},
    {"wal_read_bytes_total", "Bytes read back from the log."},
    {"wal_torn_tails_total", "Torn, unacknowledged log tails dropped at startup."},
    {"body_read_bytes", "Memory of requests whose messages are being read from disk."},
    {"body_read_bytes_peak", "Peak of body_read_bytes since startup."},
    {"body_segments_rewritten_total", "Segments of long-lived bodies that were compacted."},
    {"snapshot_body_bytes_sent_total", "Bytes of bodies that this node has sent with snapshots."},
    {"queues_left_out", "1 if this page omits queues; choose a longer prefix."},
    {"topics_left_out", "1 if this page omits topics; choose a longer prefix."},
    {"groups_leading", "Older name of the leaders in groups."},
    {"disk_free_bytes", "Older name of the free bytes in disk_bytes."},
    {"balancer_sessions", "Older name of the client connections in connections."},
    {"balancer_polls_parked", "Older name of polls_parked."},
    {"balancer_requests_ok", "Older name of the successful responses in requests_total."},
    {"balancer_nodes_suspected", "Older name of balancer_nodes_suspected_total."},
    {"balancer_nodes_quiet", "Older name of balancer_nodes_quiet_total."},
    {"balancer_deletions_finished", "Older name of balancer_deletions_finished_total."},
};

}  // namespace

std::string_view metric_help(std::string_view name) {
    for (const auto& [known, text] : help_texts) {
        if (known == name) return text;
    }
    return name.starts_with("balancer_requests_") ? "Older name of one code in errors_total." : "";
}

}  // namespace quern
