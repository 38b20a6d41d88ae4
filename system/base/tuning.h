// How much a node does at a time, and how long it waits. Production runs with these values. The simulator draws small
// ones (harness/plan/small_limits.h), so that the code behind each bound runs there, too.
//
// Bounds in bytes let one item pass, however large it is.
//
// No promise depends on them, and neither does replicated state: the nodes of a cluster may have different ones.
#pragma once

#include <cstddef>

#include "system/base/limits.h"
#include "system/base/time.h"

namespace quern {

struct Tuning {
    // Storage.
    size_t entry_read_bytes_at_once = 1024 * 1024;      // of log entries, for one request for bodies
    size_t body_reads_at_once = 8;                      // of one request
    size_t carry_step_bytes = 1024 * 1024;              // of bodies that are copied out of the log
    size_t rewrite_step_bytes = 1024 * 1024;            // of a body segment that is mostly garbage
    size_t blank_step_bytes = 512 * 1024;               // of zeros for a spare; a durable write waits for no more
    size_t hurried_blank_step_bytes = 8 * 1024 * 1024;  // the same while there is no other spare
    Duration spare_retry_interval = Duration::milliseconds(500);  // while the disk is full
    Duration space_look_interval = Duration::seconds(5);
    Duration low_space_look_interval = Duration::milliseconds(500);
    Duration roll_retry_interval = Duration::milliseconds(500);  // while the log has no room
    Duration wal_closing_delay = Duration::milliseconds(20);  // until an empty batch proves that the last one was whole
    size_t wal_segments_kept = 6;                             // beyond them, groups take snapshots to free the oldest
    size_t wal_batch_bytes_target = 4u << 20;
    size_t light_write_bytes_max = 256u << 10;  // a write with larger payloads lets others pass
    size_t read_entries_kept = 16;  // a consumer that took some messages of an entry soon comes back for the next

    // Replicas.
    size_t append_bytes_max = limits::append_bytes_max;                          // of entries in one message
    size_t append_inflight_messages_max = limits::append_inflight_messages_max;  // to one follower
    size_t append_inflight_bytes_max = limits::append_inflight_bytes_max;
    size_t uncommitted_bytes_max = limits::uncommitted_bytes_max;
    size_t committed_entries_max = limits::committed_entries_max;
    size_t load_entries_max = limits::load_entries_max;
    size_t raft_frame_bytes_target = limits::raft_frame_bytes_target;
    size_t raft_queued_bytes_max = limits::connection_out_bytes_max / 2;  // on a link; beyond it entries are dropped
    size_t applied_per_turn = 256;                                        // entries of one group
    size_t apply_load_bytes = 8u << 20;                                   // of entries that are read back to be applied
    size_t reads_per_turn = 128;                                          // that have passed their barrier
    size_t raft_payload_bytes_max = 32u << 20;  // beyond it the core drops payloads that were applied
    size_t bodies_listed_at_once = 4096;
    size_t repaired_entries_at_once = 1024;
    size_t repaired_bodies_at_once = 64;                  // at most wire::repair_bodies_max
    Duration repair_pause = Duration::milliseconds(200);  // after no peer could help
    Duration body_repair_pause = Duration::seconds(1);    // before peers are asked for bodies that nobody waits for
    Duration repair_answer_timeout = Duration::seconds(2);
    Duration stuck_disk_patience = Duration::seconds(3);    // a write that takes longer shows a stuck disk
    size_t peer_requests_withdrawn_per_turn = 128;          // of connections that have ended
    Duration clock_sample_age_max = Duration::seconds(30);  // see ClusterClock::Options
    Duration clock_holdover_max = Duration::seconds(60);

    // Snapshots.
    size_t written_chunk_bytes = 1u << 20;
    size_t bodies_carried_at_once = 1024;
    Duration snapshot_retry_pause = Duration::milliseconds(500);  // after one that failed
    size_t catalogue_chunk_bytes = 1u << 20;
    size_t snapshots_sent_at_once = 4;  // to one peer
    size_t sent_chunk_bytes = 1u << 20;
    // Each chunk takes a round trip, and a queue may hold a million messages of one byte.
    size_t bodies_per_chunk = 1024;
    // A chunk must fit into a frame between nodes. A single body may be larger than this.
    size_t body_bytes_per_chunk = 4u << 20;
    size_t body_lists_per_turn = 16;  // of `bodies_per_chunk` each; they may all be empty bodies
    Duration chunk_answer_timeout = Duration::seconds(10);
    Duration next_chunk_timeout = Duration::seconds(2);  // then a replica that lacks its snapshot asks again

    // Leaders.
    // While a disk writes large entries, every later command waits for all that are under way.
    size_t entry_bytes_target = 256u << 10;
    size_t entry_commands_target = 256;  // more would save little, and every later command waits for all of them
    size_t entries_at_once = 4;          // that leave without a pause
    // How far apart further entries leave. A quick disk writes four entries in this time. A shorter distance costs
    // throughput, since it makes more entries with less in each.
    Duration entry_distance = Duration::milliseconds(4);
    size_t entries_under_way_max = 32;
    // With this much under way, the entries themselves keep the disk or the loop busy. More of them would only hold up
    // others.
    size_t busy_entry_bytes = 256u << 10;
    size_t busy_entry_messages = 8 * 1024;
    size_t large_command_bytes = 64u << 10;
    size_t large_commands_bytes_max = 6u << 20;         // large commands wait while so much of one group is under way
    Duration shared_group_time = Duration::seconds(1);  // so long a small command shows that its user is still there
    size_t pending_command_bytes_max = 64u << 20;       // of one group, beyond its next entry
    size_t refusals_per_turn = 256;
    // An entry is applied in one turn, and so many messages take about 2 ms. A quarter would slow down consumers that
    // receive and delete a hundred at a time.
    size_t entry_messages_target = 8 * 1024;
    // So many short entries may leave early while users wait for each other. A user who asks for little then need not
    // wait for another's large commands.
    size_t entries_extra_max = 4;
    size_t extra_commands_max = 32;                            // in each of these
    size_t polls_per_turn = 128;                               // that are woken, refused or ended
    size_t woken_polls_max = 4 * limits::entry_commands_max;   // whose receives are under way
    Duration poll_refusal_pause = Duration::milliseconds(20);  // no poll is woken so long after a refused receive
    Duration tick_retry_pause = Duration::milliseconds(20);
    size_t catalogue_commands_waiting_max = 4096;  // beyond it, the user who has most loses his newest
    size_t listings_waiting_max = 256;             // of one user; some tenths of a second of work
    size_t catalogue_entry_commands_max = 64;
    size_t catalogue_entry_bytes_target = 64 * 1024;  // each node applies an entry in one turn
    // An answer must fit into a frame between nodes, even with the largest records.
    size_t changes_per_answer_max = 1000;
    size_t queues_per_answer_max = limits::listed_queues_max;
    size_t users_per_answer_max = limits::listed_users_max;

    // Balancers.
    size_t cached_queues_max = 100'000;  // see MetadataCache::Options
    size_t cached_users_max = 10'000;
    size_t cached_absences_max = 4096;
    size_t cache_tombstones_max = 4096;
    size_t freed_names_max = 100'000;
    size_t deleted_queues_max = 4096;                       // beyond it the oldest ids are forgotten
    size_t readers_told_per_turn = 128;                     // of those who wait for the catalogue
    Duration fetch_attempt_timeout = Duration::seconds(1);  // of a read of the catalogue
    Duration watch_retry_pause = Duration::milliseconds(10);
    // The look-up of a key must not outlast the handshake.
    Duration secret_patience = Duration::seconds(3);
    // A client that takes no byte from one check to the next is disconnected.
    Duration progress_interval = Duration::seconds(15);
    size_t sessions_checked_per_turn = 128;
    size_t requests_withdrawn_per_turn = 256;  // of clients that have left
    size_t polls_ended_per_turn = 128;         // when the balancer stops
    size_t permits_renewed_per_turn = 128;
    Duration attempt_timeout = Duration::seconds(2);       // of a call to a group; it doubles with each that times out
    Duration attempt_timeout_max = Duration::seconds(10);  // then it doubles no more
    Duration call_backoff_min = Duration::milliseconds(5);
    Duration call_backoff_max = Duration::milliseconds(100);
    size_t calls_resumed_per_turn = 128;                 // when their group has a leader again
    size_t hops_max = 3;                                 // hints at a leader that a call follows in one round
    Duration unpaid_retry_pause = Duration::seconds(1);  // of a call whose user has no retries left
    size_t local_requests_ended_per_turn = 128;          // whose time is over
    Duration balancer_ping_interval = Duration::milliseconds(500);
    Duration pong_patience = Duration::seconds(1);
    Duration janitor_rest_min = Duration::seconds(4);  // between two looks for deletions that nobody finished
    size_t janitor_queues_per_round = 256;
    Duration janitor_step_timeout = Duration::seconds(5);
    Duration node_answer_patience = Duration::seconds(1);  // when every node is asked something
    Duration reseal_rest = Duration::seconds(1);           // between two rounds
    Duration reseal_step_timeout = Duration::seconds(5);

    // Connections.
    size_t write_bytes_target = 1024 * 1024;    // one write holds whole frames, and not many more bytes than this
    size_t frames_per_turn = 128;               // that one connection delivers
    Duration linger = Duration::seconds(1);     // after close() the peer gets so long to take what is queued
    size_t link_requests_ended_per_turn = 128;  // that were lost or are late
    size_t link_requests_lined_up_per_turn = 4096;
};

extern const Tuning usual_tuning;

}  // namespace quern
