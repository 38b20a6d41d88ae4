// How much a node does at a time, and how long it waits. Production runs with these values. The simulator draws small
// ones (harness/plan/small_limits.h), so that the code behind each bound runs there, too.
//
// Bounds in bytes let one item pass, however large it is.
//
// Replicated state does not depend on them, so the nodes of a cluster may have different ones. What is promised about
// messages holds for any values; what is promised about times and refusals holds for these.
#pragma once

#include <cstddef>

#include "system/base/client_limits.h"
#include "system/base/cluster_time_estimate.h"
#include "system/base/retry_budget.h"
#include "system/base/time.h"

namespace quern {

struct Tuning {
    // Storage.
    size_t entry_read_bytes_at_once = 1024 * 1024;      // of log entries, for one request for bodies
    size_t body_reads_at_once = 8;                      // of one request
    size_t body_run_bytes = 128 * 1024;                 // of neighbouring stored bodies that share one read
    size_t carry_step_bytes = 1024 * 1024;              // of bodies that are copied out of the log
    size_t unsynced_bytes_max = 2u << 20;               // of bodies or a snapshot; WAL writes wait behind their sync
    size_t rewrite_step_bytes = 1024 * 1024;            // of a body segment that is mostly garbage
    size_t rewrite_step_records = 4096;                 // the same, alive or not; a megabyte holds 20,000 tiny ones
    Duration rewrite_patience = Duration::seconds(2);   // for consumers to empty such a segment further
    size_t body_segment_records_max = 256 * 1024;       // then it is full, since its footer is encoded in one turn
    size_t blank_step_bytes = 512 * 1024;               // of zeros for a spare; a durable write waits for no more
    size_t hurried_blank_step_bytes = 8 * 1024 * 1024;  // the same while there is no other spare
    Duration spare_retry_interval = Duration::milliseconds(500);  // while the disk is full
    Duration space_look_interval = Duration::seconds(5);
    Duration low_space_look_interval = Duration::milliseconds(500);
    Duration roll_retry_interval = Duration::milliseconds(500);  // while the log has no room
    Duration wal_closing_delay = Duration::milliseconds(20);  // until an empty batch proves that the last one was whole
    Duration watermark_write_pause = Duration::milliseconds(10);
    Duration watermark_sync_delay = Duration::seconds(1);
    Duration file_watch_interval = Duration::seconds(5);
    size_t files_watched_per_round = 32;  // beside the superblock and the current WAL segment
    size_t wal_segments_kept = 6;         // beyond them, groups take snapshots to free the oldest
    size_t wal_batch_bytes_target = 4u << 20;
    size_t light_write_bytes_max = 256u << 10;  // a write with larger payloads lets others pass
    size_t read_entries_kept = 16;  // a consumer that took some messages of an entry soon comes back for the next
    size_t body_index_chunk_slots = 512;
    size_t read_piece_bytes = 4u << 20;      // of a file that is read as a whole; a multiple of 4,096
    size_t space_look_bytes_min = 1u << 20;  // that files must have grown before the free space is looked up again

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
    size_t reads_pending_max = limits::proposals_pending_max;   // at their barrier
    Duration pre_vote_repetition = Duration::milliseconds(10);  // see raft::Options
    Duration successor_head_start = Duration::milliseconds(30);
    Duration hurried_vote_patience = Duration::milliseconds(100);
    Duration late_timer_grace = Duration::milliseconds(20);
    size_t leader_move_doublings_max = 6;  // of the wait between two moves of leadership
    size_t relays_bytes_max = limits::relays_bytes_max;
    size_t waiting_answers_bytes_max = limits::waiting_answers_bytes_max;
    size_t sealed_users_checked_at_once = 500;  // before a secret is removed
    Duration drain_grace =
        Duration::milliseconds(300);  // long enough for transfers of leadership to reach their targets
    // A process that is being killed may accept one more connection before it closes its port, so the first pause is
    // short.
    Duration peer_redial_min = Duration::milliseconds(2);
    Duration peer_redial_max = Duration::milliseconds(500);
    Duration peer_link_patience_min = Duration::seconds(1);
    size_t loaded_bytes_max = limits::append_bytes_max;  // of entries or bodies that are read for a peer at a time
    size_t leader_moves_forgotten_after = 16;            // such waits

    // Snapshots.
    size_t written_chunk_bytes = 256u << 10;  // each is encoded in one turn
    size_t bodies_carried_at_once = 8192;     // and then synced
    size_t bodies_dropped_per_turn = 4096;    // after a snapshot, of those that died while it was written
    Duration snapshot_retry_pause = Duration::milliseconds(500);  // after one that failed
    size_t catalogue_chunk_bytes = 1u << 20;
    size_t earlier_terms_kept = limits::earlier_terms_max;  // see raft::SnapshotMeta
    size_t snapshots_sent_at_once = 4;                      // to one peer
    size_t sent_chunk_bytes = 1u << 20;
    // Each chunk takes a round trip, and a queue may hold a million messages of one byte.
    size_t bodies_per_chunk = 1024;
    // A chunk must fit into a frame between nodes. A single body may be larger than this.
    size_t body_bytes_per_chunk = 4u << 20;
    size_t chunks_at_once = 16;                 // in flight, of one snapshot or one group's repair of bodies
    size_t pipelined_chunk_bytes = 512u << 10;  // bounds state and bodies further if several chunks may be in flight
    Duration chunk_queue_target = Duration::milliseconds(4);  // see ChunkWindow
    size_t body_lists_per_turn = 16;  // of `bodies_per_chunk` each; they may all be empty bodies
    size_t rests_per_chunk = 3;       // a copy for a newcomer rests so many times as long as a chunk took
    Duration chunk_rest_max = Duration::seconds(1);
    Duration chunk_answer_timeout = Duration::seconds(10);
    Duration next_chunk_timeout = Duration::seconds(2);     // then a replica that lacks its snapshot asks again
    Duration snapshot_resend_pause = Duration::seconds(1);  // and four heartbeats

    // Nodes that come and go.
    Duration join_retry_pause = Duration::milliseconds(50);
    Duration join_answer_timeout = Duration::seconds(1);
    Duration address_taken_patience = Duration::seconds(15);  // until the cluster has missed the node that had it
    Duration membership_step_interval = Duration::milliseconds(100);  // while a group moves, or a replica is erased
    Duration placement_watch_interval = Duration::milliseconds(250);  // of a node without the catalogue
    Duration placement_check_interval = Duration::seconds(10);        // of a node with it
    Duration placement_answer_timeout = Duration::seconds(1);
    size_t groups_received_at_once = 2;                       // by one node
    Duration newcomer_patience = Duration::seconds(60);       // then a silent node is taken out of a target
    Duration level_rest = Duration::seconds(600);             // without a restart, before the cluster's level rises
    size_t pings_per_report = 5;                              // the planner asks all nodes for their load
    Duration load_period = Duration::seconds(60);             // loads are averages of so long
    Duration moved_group_rest = Duration::seconds(600);       // before it moves again for its load
    Duration leader_rest = Duration::seconds(60);             // a group's leader, and a node that has come back
    Duration spare_nodes_patience = Duration::seconds(1800);  // before fewer nodes are wanted
    Duration group_count_patience = Duration::seconds(60);    // before a group is made or ended
    size_t queues_searched_per_plan = 64 * 1024;              // for those of a group that ends

    // Queues that move.
    Duration move_look_min = Duration::milliseconds(2);  // between two steps that bring nothing new; it doubles
    Duration move_look_max = Duration::milliseconds(100);
    Duration mover_patience = Duration::milliseconds(200);  // then a balancer that waits for a move takes it over
    Duration adoption_patience = Duration::seconds(2);      // then the queue stays where it was
    size_t precopy_bytes_min = 64 * 1024;                   // so many contents go ahead, while the queue is open
    // The old group keeps its closed copy so long. Balancers that have not heard of the move learn of it there.
    Duration closed_copy_time = Duration::seconds(1);
    size_t moves_at_once = 4;  // that one balancer's janitor begins; each may hold an image of some MiB

    // Queues with parts.
    uint64_t part_load_max = 400;  // of a core in each replica, in thousandths; beyond it a queue gets another part
    uint64_t part_work_max =
        200'000;  // likewise, in commands and KiB a second: a disk may be full of work before a core
    Duration part_closing_time = Duration::seconds(120);  // before the planner first tries to end a part that closes
    Duration follow_up_time =
        Duration::milliseconds(20);                 // messages that a question was told of are kept for it so long
    Duration question_wait = Duration::seconds(2);  // then a client asks again, and so hears of new parts
    Duration leaderless_patience = Duration::seconds(1);  // then requests go to other partitions; outlasts an election
    Duration avoided_part_time = Duration::milliseconds(500);  // until a client tries such a partition again

    // Links.
    size_t linked_nodes_min = 16;                      // up to so many nodes, each is linked to all
    Duration idle_link_time = Duration::seconds(600);  // beyond them, a balancer closes a link that it does not use

    // Leaders.
    // While a disk writes large entries, every later command waits for all that are under way.
    size_t entry_bytes_target = 256u << 10;
    size_t entry_commands_target = 256;  // more would save little, and every later command waits for all of them
    size_t entries_at_once = 4;          // that leave without a pause
    // How far apart further entries leave. A quick disk writes four entries in this time. A shorter distance costs
    // throughput, since it makes more entries with less in each.
    Duration entry_distance = Duration::milliseconds(4);
    size_t entries_per_round_trip = 8;  // to a distant majority; see EntryPace
    size_t entries_under_way_max = 32;
    // From so many commands in flight on, an entry waits for more of them, but only so long after the previous one left.
    size_t gathering_commands_min = 8;
    Duration gathering_time = Duration::milliseconds(2);
    // With this much under way, the entries themselves keep the disk or the loop busy. More of them would only hold up
    // others.
    size_t busy_entry_bytes = 256u << 10;
    size_t busy_entry_messages = 8 * 1024;
    size_t large_command_bytes = 64u << 10;
    size_t large_commands_bytes_max = 6u << 20;         // large commands wait while so much of one group is under way
    Duration shared_group_time = Duration::seconds(1);  // so long a small command shows that its user is still there
    size_t pending_command_bytes_max = 64u << 20;       // of one group, beyond its next entry
    size_t received_bytes_max = limits::receive_bytes_max;  // of the bodies of one receive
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
    // Of requests that wait for their user's turn, or for a read. Beyond it the user who has most is refused.
    size_t waiting_request_bytes_max = 64u << 20;
    Duration catch_up_patience = Duration::seconds(1);  // beyond its wait, until a receive has seen what is due

    // Balancers.
    size_t cached_queues_max = 100'000;  // see MetadataCache::Options
    size_t cached_users_max = 10'000;
    size_t cached_absences_max = 4096;
    size_t cache_tombstones_max = 4096;
    Duration cache_lease = Duration::seconds(2);  // the promise of how soon a revocation counts rests on no longer one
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
    size_t couriers_max = 64;                          // of one balancer; each may hold a batch
    Duration courier_patience = Duration::seconds(2);  // a queue whose courier is silent for so long gets another
    Duration courier_call_delay = Duration::milliseconds(50);  // a leader first leaves the work to who has caused it
    size_t courier_calls_max = 16;                             // queues of one group in one call for couriers
    size_t called_couriers_max = 1024;  // queues that the leader of group 0 keeps for the next balancers
    Duration dead_letter_wait = Duration::milliseconds(250);  // of an empty answer, until its dead letters have moved
    Duration node_answer_patience = Duration::seconds(1);     // when every node is asked something
    Duration reseal_rest = Duration::seconds(1);              // between two rounds
    Duration reseal_step_timeout = Duration::seconds(5);
    size_t audit_changes_max = 600;  // lines of one key and operation in one interval
    // So many objects are remembered, so that the first change to each is still written: of one key, and of all keys.
    size_t audit_objects_max = 1000;
    size_t audit_objects_all_max = 100'000;
    Duration audit_interval = Duration::seconds(60);
    // So many connections or polls may end to make room for one asker. More are needed only if each holds next to
    // nothing.
    size_t ended_for_room_max = 16;
    size_t catalogue_requests_per_second_max = limits::catalogue_requests_per_second_max;
    size_t catalogue_reads_per_second_max = limits::catalogue_reads_per_second_max;
    size_t key_lookups_per_second_max = limits::key_lookups_per_second_max;
    size_t calls_retried_freely_max = RetryBudget::Bounds{}.calls_free_max;
    size_t retries_saved_max = RetryBudget::Bounds{}.saved_max;
    size_t users_waiting_max = 16 * 1024;  // for the catalogue; a request that finds no place is refused
    size_t strangers_waiting_max = 2 * limits::greetings_max;
    Duration time_estimate_period = ClusterTimeEstimate::usual_period;
    size_t change_corrections_max = 4;   // so often a change of the catalogue is authorised anew
    size_t request_corrections_max = 8;  // the same for a request on messages
    Duration corrections_forgotten_after = Duration::seconds(1);  // of a poll that was parked for longer
    size_t poll_head_bytes_max = 1024;                            // a longer head of a poll is encoded anew
    Duration parked_attempt_min = Duration::seconds(1);  // a call whose attempt took so long begins its search anew
    Duration request_deadline_max = Duration::seconds(3600);
    size_t requests_per_connection_max = limits::requests_inflight_per_connection_max;
    Duration frame_time_max = Duration::milliseconds(limits::frame_ms_max);
    Duration probe_patience = Duration::milliseconds(100);       // of a link that may be dead
    size_t telling_timeouts = 3;                                 // see NodeHealth
    Duration telling_attempt_min = Duration::milliseconds(500);  // a timeout of a shorter one is no sign of trouble
    Duration telling_silence = Duration::milliseconds(1500);
    Duration suspect_time = Duration::seconds(5);
    Duration node_handshake_patience = Duration::seconds(2);
    Duration watch_interval = Duration::milliseconds(500);
    Duration watch_timeout = Duration::seconds(2);
    Duration watch_attempt_timeout = Duration::milliseconds(500);
    Duration request_timeout = Duration::seconds(30);    // when the client gives no deadline
    Duration user_check_timeout = Duration::seconds(5);  // of the look whether a connection's user still exists
    size_t small_request_bytes_max = 32 * 1024;          // more than hundreds of receipts take, which come all the time
    size_t unread_answer_bytes_max = 8u << 20;  // of one connection; beyond it requests for messages are refused
    Duration node_redial_max = Duration::milliseconds(400);  // a node that starts must be in use within a second
    size_t cached_bytes_max = 64u << 20;                     // of queues, and as much of users
    Duration node_redial_min = Duration::milliseconds(20);
    Duration node_refusal_pause = Duration::seconds(1);  // after a node has refused the login
    size_t audit_kinds_max = 100;                        // of changes by one key in one interval
    size_t audit_keys_max = 10'000;

    // Connections.
    size_t write_bytes_target = 1024 * 1024;    // one write holds whole frames, and not many more bytes than this
    size_t frames_per_turn = 128;               // that one connection delivers
    Duration linger = Duration::seconds(1);     // after close() the peer gets so long to take what is queued
    size_t link_requests_ended_per_turn = 128;  // that were lost or are late
    size_t link_requests_lined_up_per_turn = 4096;
    size_t connection_out_bytes_max = limits::connection_out_bytes_max;
    size_t greetings_max = limits::greetings_max;
    Duration handshake_patience = Duration::milliseconds(limits::handshake_ms_max);
    // Refused logins are answered at multiples of this time after the look-up began. So the time does not show whether
    // the name had to be looked up.
    Duration refusal_beat = Duration::milliseconds(100);
    size_t node_addresses_max = 1024;                 // that a port tells from those of strangers
    Duration one_user_after = Duration::seconds(10);  // after this time without others a user counts as the only one
    Duration other_user_lately = Duration::milliseconds(10);  // a user rests only if another has come within this time
    size_t turn_steps_of_one_user = 128;                      // see UserTurns
    size_t turn_steps_of_several = 32;
    size_t frames_after_wait = 8;  // that a connection may deliver when its turn in line has come
    size_t link_window_bytes = limits::link_window_bytes;
};

extern const Tuning usual_tuning;

}  // namespace quern
