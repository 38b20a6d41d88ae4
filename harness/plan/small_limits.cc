#include "harness/plan/small_limits.h"

#include <algorithm>
#include <type_traits>
#include <utility>

#include "harness/plan/concerns.h"
#include "harness/plan/node_limits.h"
#include "harness/plan/plan_reference.h"

namespace quern::harness {

namespace {

struct Limit {
    std::string_view name;
    int64_t least;
    void (*set)(NodeLimits&, int64_t);
    int64_t (*get)(const NodeLimits&);
    bool is_duration;
    bool throttles;  // see throttles()
    std::string_view meaning;
    int64_t most = INT64_MAX;  // where three times the least would be more than the usual value
};

void set_limit(size_t& limit, int64_t value) { limit = static_cast<size_t>(value); }
void set_limit(int64_t& limit, int64_t value) { limit = value; }
void set_limit(Duration& limit, int64_t value) { limit = Duration::milliseconds(value); }
int64_t limit_value(size_t limit) { return static_cast<int64_t>(limit); }
int64_t limit_value(int64_t limit) { return limit; }
int64_t limit_value(Duration limit) { return limit.to_milliseconds(); }

// clang-format off
#define QUERN_MEMBER(member) [](NodeLimits& limits, int64_t value) { set_limit(limits.member, value); }, \
    [](const NodeLimits& limits) { return limit_value(limits.member); }, \
    std::is_same_v<decltype(std::declval<NodeLimits&>().member), Duration>
#define QUERN_LIMIT(name, least, meaning) {#name, least, QUERN_MEMBER(tuning.name), false, meaning}
#define QUERN_THROTTLE(name, least, meaning) {#name, least, QUERN_MEMBER(tuning.name), true, meaning}
#define QUERN_BOUND(name, member, least, throttles, meaning) \
    {#name, least, QUERN_MEMBER(tables.member), throttles, meaning}
#define QUERN_RESOURCE(name, least, throttles, meaning) {#name, least, QUERN_MEMBER(resources.name), throttles, meaning}
// clang-format on

constexpr Limit all_limits[] = {
    QUERN_LIMIT(entry_read_bytes_at_once, 1, "Log bytes read at a time for one request for bodies"),
    QUERN_LIMIT(body_reads_at_once, 1, "Concurrent body reads of one request"),
    QUERN_LIMIT(body_run_bytes, 256, "Bytes of adjacent stored bodies that share one read"),
    QUERN_LIMIT(carry_step_bytes, 1, "Body bytes copied out of the log in one step"),
    QUERN_LIMIT(unsynced_bytes_max, 16384, "Bytes written to a body segment or snapshot file between two syncs"),
    QUERN_LIMIT(rewrite_step_bytes, 1024, "Bytes of a body segment compacted in one step"),
    QUERN_LIMIT(rewrite_step_records, 1, "Records of a body segment compacted in one step"),
    QUERN_LIMIT(rewrite_patience, 1, "Wait for consumers to drain a body segment before compacting it"),
    QUERN_LIMIT(body_segment_records_max, 8, "Records in one body segment"),
    QUERN_LIMIT(bodies_dropped_per_turn, 1, "Dead bodies released per turn after a snapshot"),
    QUERN_LIMIT(blank_step_bytes, 32768, "Bytes of a spare segment zeroed in one step"),
    QUERN_LIMIT(hurried_blank_step_bytes, 65536, "Bytes zeroed in one step while no spare segment is ready"),
    QUERN_LIMIT(spare_retry_interval, 20, "Pause between attempts to create a spare segment on a full disk"),
    QUERN_LIMIT(space_look_interval, 200, "Interval between checks of free disk space"),
    QUERN_LIMIT(low_space_look_interval, 20, "Interval between checks of free disk space while it is low"),
    QUERN_LIMIT(roll_retry_interval, 20, "Pause between attempts to start a WAL segment on a full disk"),
    QUERN_LIMIT(wal_closing_delay, 1, "Idle time before the WAL writes a closing batch"),
    QUERN_LIMIT(watermark_write_pause, 1, "Pause between writes of the watermark"),
    QUERN_LIMIT(watermark_sync_delay, 20, "Time until the watermark is synced"),
    QUERN_LIMIT(file_watch_interval, 200, "Interval between checks for lost files"),
    QUERN_LIMIT(files_watched_per_round, 1, "Files in one check for lost files"),
    QUERN_LIMIT(wal_segments_kept, 1, "WAL segments beyond which groups take snapshots to free the oldest"),
    QUERN_LIMIT(append_bytes_max, 1, "Entry bytes in one Raft append"),
    QUERN_THROTTLE(append_inflight_messages_max, 1, "Appends in flight to one follower"),
    QUERN_THROTTLE(append_inflight_bytes_max, 4096, "Entry bytes in flight to one follower"),
    QUERN_LIMIT(applied_per_turn, 1, "Entries of one group applied per turn"),
    QUERN_LIMIT(apply_load_bytes, 1, "Entry bytes read back from disk at a time to be applied"),
    QUERN_LIMIT(reads_per_turn, 1, "Linearizable reads served per turn"),
    QUERN_LIMIT(raft_payload_bytes_max, 1024, "Payload bytes beyond which Raft drops applied payloads from memory"),
    QUERN_LIMIT(bodies_listed_at_once, 1, "Live bodies listed in one step when a snapshot is loaded"),
    QUERN_LIMIT(repaired_entries_at_once, 1, "Damaged entries requested from a peer at a time"),
    QUERN_LIMIT(repair_pause, 10, "Pause after no peer could repair the damage"),
    QUERN_LIMIT(body_repair_pause, 100, "Delay before fetching missing bodies that no client waits for"),
    QUERN_LIMIT(repair_answer_timeout, 100, "Timeout of a repair request"),
    QUERN_LIMIT(stuck_disk_patience, 200, "Duration of a write after which the disk counts as stuck"),
    QUERN_LIMIT(peer_requests_withdrawn_per_turn, 1, "Requests of closed peer connections cancelled per turn"),
    QUERN_LIMIT(clock_sample_age_max, 7000, "Age at which a sample of a peer's clock is discarded"),
    QUERN_LIMIT(clock_holdover_max, 100, "How long cluster time runs on while no majority of clocks agrees"),
    QUERN_LIMIT(written_chunk_bytes, 256, "Size of the chunks in which a snapshot is written"),
    QUERN_LIMIT(bodies_carried_at_once, 1, "Bodies copied out of the log between two syncs"),
    QUERN_LIMIT(snapshot_retry_pause, 20, "Pause after a failed snapshot"),
    QUERN_LIMIT(catalogue_chunk_bytes, 64, "Size of the chunks of a catalogue snapshot"),
    QUERN_LIMIT(sent_chunk_bytes, 256, "Size of the chunks in which a snapshot is sent"),
    QUERN_LIMIT(bodies_per_chunk, 1, "Bodies in one chunk of a snapshot transfer"),
    QUERN_LIMIT(body_bytes_per_chunk, 4096, "Body bytes in one chunk of a snapshot transfer"),
    QUERN_LIMIT(chunks_at_once, 1, "Chunks of a snapshot transfer, or requests of a body repair, in flight"),
    QUERN_LIMIT(pipelined_chunk_bytes, 256, "Size of a snapshot chunk if several may be in flight"),
    QUERN_LIMIT(chunk_queue_target, 1, "Queueing delay at which the window of a snapshot transfer stops growing"),
    QUERN_LIMIT(body_lists_per_turn, 1, "Lists of bodies that a snapshot transfer goes through per turn"),
    QUERN_LIMIT(chunk_answer_timeout, 500, "Timeout for the response to a snapshot chunk"),
    QUERN_LIMIT(next_chunk_timeout, 200, "Wait for the next chunk before a replica requests its snapshot again"),
    QUERN_LIMIT(entries_per_round_trip, 1, "Log entries per round trip to a distant majority"),
    QUERN_LIMIT(entry_messages_target, 1, "Messages at which a log entry is full"),
    QUERN_LIMIT(entries_extra_max, 1, "Short entries that may leave early while users wait for each other"),
    QUERN_LIMIT(extra_commands_max, 1, "Commands in each short entry that leaves early"),
    QUERN_LIMIT(polls_per_turn, 1, "Long polls that a leader wakes, rejects or ends per turn"),
    QUERN_LIMIT(woken_polls_max, 1, "Woken long polls whose receives are in flight"),
    QUERN_LIMIT(poll_refusal_pause, 1, "Pause in waking long polls after a rejected receive"),
    QUERN_LIMIT(tick_retry_pause, 2, "Pause before a failed tick is proposed again"),
    // The catalogue has one entry in flight at a time.
    QUERN_THROTTLE(catalogue_entry_commands_max, 1, "Commands in one catalogue entry"),
    QUERN_THROTTLE(catalogue_entry_bytes_target, 1, "Size at which a catalogue entry is full"),
    QUERN_LIMIT(changes_per_answer_max, 1, "Catalogue changes in one response to a watch"),
    QUERN_LIMIT(queues_per_answer_max, 1, "Queues in one response of the catalogue"),
    QUERN_LIMIT(users_per_answer_max, 1, "Users in one response of the catalogue"),
    QUERN_LIMIT(cached_queues_max, 1, "Queues in a balancer's cache"),
    QUERN_LIMIT(cached_users_max, 1, "Users in a balancer's cache"),
    QUERN_LIMIT(deleted_queues_max, 1, "Ids of deleted queues that a balancer remembers"),
    QUERN_LIMIT(readers_told_per_turn, 1, "Requests waiting for the catalogue that resume per turn"),
    QUERN_LIMIT(fetch_attempt_timeout, 50, "Timeout of one attempt to read the catalogue"),
    QUERN_LIMIT(watch_retry_pause, 2, "Pause before a catalogue watch that must be repeated soon"),
    QUERN_LIMIT(secret_patience, 300, "Timeout for looking up an access key at login"),
    QUERN_LIMIT(progress_interval, 4000, "Time after which a client that reads nothing is disconnected"),
    QUERN_LIMIT(sessions_checked_per_turn, 1, "Client connections checked for progress per turn"),
    QUERN_LIMIT(requests_withdrawn_per_turn, 1, "Requests of disconnected clients cancelled per turn"),
    QUERN_LIMIT(polls_ended_per_turn, 1, "Long polls ended per turn when a balancer stops"),
    QUERN_LIMIT(permits_renewed_per_turn, 1, "Permissions of waiting requests checked again per turn"),
    QUERN_LIMIT(hops_max, 1, "Leader hints that a call follows in one round"),
    QUERN_LIMIT(unpaid_retry_pause, 20, "Pause of a call whose user has no retry budget left"),
    QUERN_LIMIT(local_requests_ended_per_turn, 1, "Expired requests to the node's own storage ended per turn"),
    QUERN_LIMIT(balancer_ping_interval, 100, "Interval of a balancer's pings to storage nodes"),
    QUERN_LIMIT(pong_patience, 100, "Timeout of a balancer's ping"),
    QUERN_LIMIT(janitor_rest_min, 200, "Least pause between two searches for unfinished queue deletions"),
    QUERN_LIMIT(janitor_queues_per_round, 1, "Queues that the janitor handles in one round"),
    QUERN_LIMIT(janitor_step_timeout, 200, "Timeout of one step of the janitor"),
    QUERN_LIMIT(couriers_max, 1, "Dead-letter and redrive workers on one balancer"),
    QUERN_LIMIT(courier_patience, 100, "Silence after which a queue gets another dead-letter or redrive worker"),
    QUERN_LIMIT(courier_call_delay, 1, "Delay before a leader requests a dead-letter or redrive worker"),
    QUERN_LIMIT(courier_calls_max, 1, "Queues of one group in one request for dead-letter or redrive workers"),
    QUERN_LIMIT(called_couriers_max, 4, "Queues without a worker that the catalogue's leader remembers"),
    QUERN_LIMIT(dead_letter_wait, 1, "How long an empty receive waits for its dead letters to move"),
    QUERN_LIMIT(frames_per_turn, 1, "Frames that one connection delivers per turn"),
    QUERN_LIMIT(linger, 10, "Time that a peer gets to read queued data after a close"),
    QUERN_LIMIT(link_requests_ended_per_turn, 1, "Lost or late requests of a link ended per turn"),
    QUERN_LIMIT(link_requests_lined_up_per_turn, 1, "Lost requests of a link queued per turn to be ended"),
    // Each write then takes a sync of its own.
    QUERN_THROTTLE(wal_batch_bytes_target, 1, "Size at which a WAL batch is full"),
    QUERN_LIMIT(light_write_bytes_max, 128, "Payload size above which a WAL write lets others pass"),
    QUERN_LIMIT(read_entries_kept, 1, "Entries read from disk that stay cached for the next receive"),
    QUERN_THROTTLE(uncommitted_bytes_max, 4096, "Uncommitted bytes in one group's log"),
    QUERN_LIMIT(committed_entries_max, 1, "Committed entries in one output of Raft"),
    QUERN_LIMIT(load_entries_max, 1, "Entries that Raft has loaded from disk at a time"),
    QUERN_LIMIT(raft_frame_bytes_target, 1, "Entry bytes at which a frame of Raft messages is full"),
    QUERN_THROTTLE(raft_queued_bytes_max, 4096, "Bytes queued on a link beyond which Raft entries are dropped"),
    QUERN_LIMIT(repaired_bodies_at_once, 1, "Missing bodies requested from a peer at a time"),
    QUERN_LIMIT(snapshots_sent_at_once, 1, "Concurrent snapshot transfers to one peer"),
    QUERN_LIMIT(entry_bytes_target, 256, "Size at which a log entry is full"),
    QUERN_LIMIT(entry_commands_target, 1, "Commands at which a log entry is full"),
    QUERN_LIMIT(entries_at_once, 1, "Entries that a leader proposes without a pause"),
    QUERN_LIMIT(entry_distance, 1, "Interval between entries beyond entries_at_once"),
    QUERN_LIMIT(gathering_commands_min, 2, "Commands in flight from which an entry waits for more"),
    {"gathering_time", 1, QUERN_MEMBER(tuning.gathering_time), false, "Longest wait of an entry for more commands", 1},
    QUERN_LIMIT(entries_under_way_max, 2, "Entries of one group in flight"),
    QUERN_LIMIT(busy_entry_bytes, 1024, "Bytes in flight at which a leader holds back further entries"),
    QUERN_LIMIT(busy_entry_messages, 8, "Messages in flight at which a leader holds back further entries"),
    QUERN_LIMIT(large_command_bytes, 256, "Size from which a command counts as large"),
    QUERN_LIMIT(large_commands_bytes_max, 4096, "Bytes in flight in a group at which large commands wait"),
    QUERN_LIMIT(shared_group_time, 10, "How long a small command shows that its user still uses the group"),
    QUERN_THROTTLE(pending_command_bytes_max, 16384, "Bytes of commands that wait for an entry in one group"),
    QUERN_LIMIT(refusals_per_turn, 1, "Waiting commands that a leader rejects per turn"),
    QUERN_THROTTLE(catalogue_commands_waiting_max, 2, "Commands that wait at the catalogue's leader"),
    QUERN_THROTTLE(listings_waiting_max, 1, "Listings of one user that wait at the catalogue's leader"),
    QUERN_LIMIT(cached_absences_max, 1, "Names that a balancer caches as having no queue"),
    QUERN_LIMIT(cache_tombstones_max, 1, "Versions that a balancer remembers of uncached records"),
    QUERN_LIMIT(freed_names_max, 1, "Names of recently deleted queues that a balancer remembers"),
    QUERN_LIMIT(attempt_timeout, 100, "First timeout of a balancer's attempt at a group; it doubles"),
    QUERN_LIMIT(attempt_timeout_max, 2000, "Longest timeout of a balancer's attempt at a group"),
    QUERN_LIMIT(call_backoff_min, 1, "Shortest backoff between a balancer's attempts"),
    QUERN_LIMIT(call_backoff_max, 10, "Longest backoff between a balancer's attempts"),
    QUERN_LIMIT(calls_resumed_per_turn, 1, "Calls resumed per turn when their group has a leader again"),
    QUERN_LIMIT(node_answer_patience, 100, "Timeout for each node when a balancer queries all of them"),
    QUERN_LIMIT(reseal_rest, 50, "Pause between two rounds of re-encrypting secrets"),
    QUERN_LIMIT(reseal_step_timeout, 200, "Timeout of one step of re-encrypting secrets"),
    QUERN_LIMIT(write_bytes_target, 256, "Bytes of frames in one socket write"),
    QUERN_LIMIT(body_index_chunk_slots, 1, "Bodies in one chunk of the in-memory index"),
    QUERN_THROTTLE(reads_pending_max, 2, "Reads of one group that wait for their read barrier"),
    QUERN_LIMIT(pre_vote_repetition, 2, "Interval of pre-votes once the leader is known to be gone"),
    QUERN_LIMIT(successor_head_start, 1, "Head start of the designated successor in an election"),
    QUERN_LIMIT(hurried_vote_patience, 5, "Least election timeout once the leader is known to be gone"),
    QUERN_LIMIT(late_timer_grace, 1, "Time to read pending messages when a Raft timer fires late"),
    QUERN_LIMIT(leader_move_doublings_max, 1, "Doublings of the wait between two leadership transfers"),
    QUERN_THROTTLE(relays_bytes_max, 65536, "Bytes of requests that a node relays for balancers"),
    QUERN_THROTTLE(waiting_answers_bytes_max, 4096, "Bytes of responses that wait at a node for full links"),
    QUERN_LIMIT(sealed_users_checked_at_once, 1, "Users checked in one step before a cluster secret is removed"),
    QUERN_THROTTLE(waiting_request_bytes_max, 8192, "Bytes of requests that wait for their user's turn or a read"),
    QUERN_THROTTLE(catch_up_patience, 100, "Time beyond its wait in which a receive looks for due messages"),
    QUERN_LIMIT(audit_changes_max, 1, "Audit lines for one key and operation in one interval"),
    QUERN_LIMIT(audit_objects_max, 1, "Changed objects that the audit log remembers for one key"),
    QUERN_LIMIT(audit_objects_all_max, 1, "Changed objects that the audit log remembers for all keys"),
    QUERN_LIMIT(audit_interval, 500, "Interval to which the limits of the audit log apply"),
    QUERN_THROTTLE(ended_for_room_max, 1, "Connections or long polls ended to free memory for one client"),
    QUERN_THROTTLE(catalogue_requests_per_second_max, 10, "Catalogue listings and changes per second and balancer"),
    QUERN_THROTTLE(catalogue_reads_per_second_max, 10, "Cache misses per second and balancer"),
    QUERN_THROTTLE(key_lookups_per_second_max, 1, "Lookups of uncached access keys per second and balancer"),
    QUERN_THROTTLE(calls_retried_freely_max, 1, "Calls in flight up to which retries cost no budget"),
    QUERN_THROTTLE(retries_saved_max, 1, "Retries that a retry budget can save up"),
    QUERN_THROTTLE(users_waiting_max, 2, "Requests that wait at a balancer for the catalogue"),
    QUERN_THROTTLE(strangers_waiting_max, 1, "Logins that wait at a balancer for the catalogue"),
    QUERN_LIMIT(time_estimate_period, 200, "Period for which a response counts in estimating cluster time"),
    QUERN_THROTTLE(change_corrections_max, 1, "Times that a catalogue change is authorised again"),
    QUERN_THROTTLE(request_corrections_max, 2, "Times that a request on messages is authorised again"),
    QUERN_LIMIT(corrections_forgotten_after, 50,
                "Wait of a long poll after which its count of authorisations restarts"),
    QUERN_LIMIT(poll_head_bytes_max, 1, "Size above which a long poll's request is re-encoded"),
    QUERN_LIMIT(parked_attempt_min, 20, "Duration of an attempt after which the search for a leader starts over"),
    QUERN_THROTTLE(request_deadline_max, 1000, "Longest deadline of a request"),
    QUERN_THROTTLE(requests_per_connection_max, 2, "Requests in flight on one connection"),
    QUERN_LIMIT(frame_time_max, 2000, "Time within which a frame must arrive completely"),
    QUERN_LIMIT(probe_patience, 10, "Least timeout for probing a link that may be dead"),
    QUERN_THROTTLE(connection_out_bytes_max, 8388608, "Bytes queued for sending on one connection"),
    QUERN_THROTTLE(greetings_max, 4, "Unauthenticated connections on one port"),
    QUERN_LIMIT(handshake_patience, 300, "Time within which a handshake must complete"),
    QUERN_LIMIT(refusal_beat, 1, "Failed logins get their response at multiples of this time"),
    QUERN_LIMIT(node_addresses_max, 1, "Addresses that a port remembers as those of nodes"),
    QUERN_LIMIT(one_user_after, 100, "Time without other users after which a user counts as the only one"),
    QUERN_LIMIT(other_user_lately, 1, "A user yields only if another was active within this time"),
    QUERN_LIMIT(turn_steps_of_one_user, 2, "Requests served per turn while there is one user"),
    QUERN_LIMIT(turn_steps_of_several, 1, "Requests served per turn while there are several users"),
    QUERN_LIMIT(frames_after_wait, 1, "Frames that a connection delivers after waiting for its turn"),
    QUERN_LIMIT(telling_timeouts, 1, "Consecutive timeouts that make a node suspect"),
    QUERN_LIMIT(telling_attempt_min, 100, "Shortest attempt whose timeout counts against a node"),
    QUERN_LIMIT(telling_silence, 300, "Silence that makes a node suspect"),
    QUERN_LIMIT(suspect_time, 100, "How long a balancer tries a suspect node last"),
    QUERN_LIMIT(node_handshake_patience, 300, "Timeout of a balancer's handshake with a node"),
    QUERN_LIMIT(watch_interval, 50, "Interval of a balancer's catalogue watches"),
    QUERN_LIMIT(watch_timeout, 200, "Deadline of a catalogue watch"),
    QUERN_LIMIT(watch_attempt_timeout, 100, "Timeout of one attempt of a catalogue watch"),
    QUERN_THROTTLE(request_timeout, 1000, "Deadline of a request for which the client gives none"),
    QUERN_LIMIT(user_check_timeout, 100, "Timeout for checking that a connection's user still exists"),
    QUERN_LIMIT(small_request_bytes_max, 64, "Size up to which a request counts as small"),
    QUERN_THROTTLE(unread_answer_bytes_max, 1024, "Unread response bytes at which a connection's receives fail"),
    QUERN_LIMIT(node_redial_max, 20, "Longest pause before a balancer reconnects to a node"),
    QUERN_LIMIT(drain_grace, 1, "Time that a stopping node allows for leadership transfers"),
    {"peer_redial_min", 1, QUERN_MEMBER(tuning.peer_redial_min), false,
     "Shortest pause before a node reconnects to a peer", 2},
    QUERN_LIMIT(peer_redial_max, 20, "Longest pause before a node reconnects to a peer"),
    QUERN_LIMIT(peer_link_patience_min, 100, "Least timeout of a link that elections need"),
    QUERN_LIMIT(snapshot_resend_pause, 20, "Pause before a snapshot is sent again, plus four heartbeats"),
    QUERN_THROTTLE(link_window_bytes, 1024, "Bytes queued each way between a balancer and a node"),
    QUERN_LIMIT(read_piece_bytes, 32768, "Size of each read when a whole file is read"),
    QUERN_LIMIT(loaded_bytes_max, 1, "Bytes of entries or bodies read for a peer at a time"),
    QUERN_LIMIT(cached_bytes_max, 1024, "Bytes of queues, and also of users, in a balancer's cache"),
    QUERN_LIMIT(node_redial_min, 2, "Shortest pause before a balancer reconnects to a node"),
    QUERN_LIMIT(node_refusal_pause, 20, "Pause after a node has refused a balancer's login"),
    QUERN_LIMIT(space_look_bytes_min, 4096, "Growth of files after which free space is checked again"),
    QUERN_LIMIT(leader_moves_forgotten_after, 1, "Waits after which a group's leadership transfers are forgotten"),
    QUERN_LIMIT(audit_kinds_max, 1, "Kinds of changes by one key that the audit log tracks per interval"),
    QUERN_LIMIT(audit_keys_max, 1, "Keys that the audit log tracks per interval"),
    QUERN_LIMIT(earlier_terms_kept, 1, "Earlier terms that a snapshot records"),
    QUERN_THROTTLE(received_bytes_max, 4096, "Body bytes in one receive"),
    QUERN_THROTTLE(cache_lease, 600, "How long a balancer trusts its cache without hearing from the catalogue"),
    QUERN_LIMIT(join_retry_pause, 5, "Pause between attempts to join the cluster"),
    QUERN_LIMIT(join_answer_timeout, 200, "Timeout of a request to join the cluster"),
    QUERN_LIMIT(address_taken_patience, 1000, "How long a joining node waits for its address to become free"),
    QUERN_LIMIT(membership_step_interval, 10, "Interval of steps while a group moves or a replica is erased"),
    QUERN_LIMIT(placement_watch_interval, 50, "Interval of placement queries on a node without the catalogue"),
    QUERN_LIMIT(placement_check_interval, 1000, "Interval of placement queries on a node with the catalogue"),
    QUERN_LIMIT(placement_answer_timeout, 200, "Timeout of a placement query"),
    {"groups_received_at_once", 1, QUERN_MEMBER(tuning.groups_received_at_once), false,
     "Groups copied to a node at once", 1},
    QUERN_LIMIT(newcomer_patience, 1000, "Silence after which a joining replica is dropped from a group's target"),
    QUERN_LIMIT(level_rest, 1000, "Time without a restart before the feature level rises"),
    QUERN_LIMIT(rests_per_chunk, 1, "Pause after a chunk for a joining replica, as a multiple of its duration"),
    QUERN_LIMIT(chunk_rest_max, 1, "Longest pause after a chunk for a joining replica"),
    QUERN_LIMIT(pings_per_report, 1, "Pings between two load queries of the planner"),
    QUERN_LIMIT(load_period, 1000, "Period over which loads are averaged"),
    QUERN_LIMIT(moved_group_rest, 30'000, "Time before a group moves again because of its load"),
    QUERN_LIMIT(leader_rest, 3000, "Time before balancing affects a new leader or a restarted node"),
    QUERN_LIMIT(spare_nodes_patience, 1000, "Time with spare capacity before the planner wants fewer nodes"),
    QUERN_LIMIT(group_count_patience, 1000, "Wait before the planner creates or removes a group"),
    QUERN_LIMIT(queues_searched_per_plan, 1, "Queues searched per plan for those of a retiring group"),
    {"move_look_min", 1, QUERN_MEMBER(tuning.move_look_min), false, "Shortest pause between polls of a queue move", 1},
    QUERN_LIMIT(move_look_max, 5, "Longest pause between polls of a queue move"),
    QUERN_LIMIT(mover_patience, 1, "Wait before a balancer takes over a queue move"),
    QUERN_LIMIT(adoption_patience, 20, "Wait for the new group before a queue move is abandoned"),
    QUERN_LIMIT(precopy_bytes_min, 1, "Size from which a moving queue's contents are copied in advance"),
    QUERN_LIMIT(closed_copy_time, 1, "How long the old group keeps its copy of a moved queue"),
    QUERN_LIMIT(moves_at_once, 1, "Queue moves that one balancer starts at a time"),
    QUERN_LIMIT(part_load_max, 1, "Thousandths of a core beyond which a queue gets another partition"),
    QUERN_LIMIT(part_work_max, 5, "Commands plus KiB per second beyond which a queue gets another partition"),
    QUERN_LIMIT(part_closing_time, 100, "Wait before the planner first tries to remove a closing partition"),
    QUERN_LIMIT(follow_up_time, 1, "How long messages are reserved after a readiness poll"),
    QUERN_LIMIT(question_wait, 50, "Wait time of a readiness poll"),
    QUERN_LIMIT(leaderless_patience, 1, "Time without a leader before requests go to other partitions"),
    QUERN_LIMIT(avoided_part_time, 20, "How long a client avoids a partition without a leader"),
    QUERN_LIMIT(linked_nodes_min, 1, "Cluster size up to which every node is linked to all others"),
    QUERN_LIMIT(idle_link_time, 2000, "Time after which a balancer closes an unused link in a larger cluster"),
    QUERN_RESOURCE(message_memory_bytes, 32768, true, "A storage node's memory for messages"),
    QUERN_RESOURCE(client_memory_bytes, 16777216, true, "A balancer's memory for its clients"),
    QUERN_RESOURCE(body_read_bytes, 1, false, "Bytes of bodies that a node reads at a time"),
    QUERN_RESOURCE(descriptors_max, 256, true, "File descriptors of a node; up to half are for clients"),
    QUERN_BOUND(swept_per_entry_max, group.swept_per_entry_max, 1, true,
                "Expired leases, delays and messages that one entry handles"),
    QUERN_BOUND(removals_per_entry_max, group.removals_per_entry_max, 1, true,
                "Old messages that one entry removes from full queues"),
    QUERN_BOUND(removals_per_message_min, group.removals_per_message_min, 1, true,
                "Removals always allowed per new message"),
    QUERN_BOUND(due_run_max, group.due_run_max, 4, false, "Messages in one sorted run of the expiry index"),
    QUERN_BOUND(moved_messages_max, group.moved_messages_max, 8, false, "Most messages with which a queue can move"),
    QUERN_BOUND(moved_bytes_max, group.moved_bytes_max, 4096, false, "Most bytes with which a queue can move"),
    QUERN_BOUND(passed_per_receive_max, group.passed_per_receive_max, 1, false,
                "Dead or expired messages that a receive skips"),
    QUERN_BOUND(transfer_messages_max, group.transfer_messages_max, 1, false,
                "Messages in one dead-letter or redrive batch"),
    QUERN_BOUND(transfer_bytes_max, group.transfer_bytes_max, 64, false, "Bytes in one dead-letter or redrive batch"),
    QUERN_BOUND(group_sessions_max, group.sessions.sessions_max, 8, true, "Client sessions of a data group"),
    QUERN_BOUND(group_session_results_max, group.sessions.results_max, 2, true,
                "Stored responses per session of a data group"),
    QUERN_BOUND(group_session_bytes_max, group.sessions.bytes_max, 2048, true,
                "Bytes of stored responses in a data group"),
    QUERN_BOUND(group_session_idle_ms_max, group.sessions.idle_ms_max, 1000, true,
                "Idle time after which a data group's session expires"),
    QUERN_BOUND(group_sessions_expired_per_entry_max, group.sessions.expired_per_entry_max, 1, false,
                "Sessions that one entry of a data group expires"),
    QUERN_BOUND(sdk_calls_max, group.sdk_calls.calls_max, 8, true, "SDK calls that a data group remembers"),
    QUERN_BOUND(sdk_call_kept_ms, group.sdk_calls.kept_ms, 1000, true, "How long a data group remembers an SDK call"),
    QUERN_BOUND(queues_max, catalogue.queues_max, 32, true, "Queues in the catalogue"),
    QUERN_BOUND(queue_records_bytes_max, catalogue.queue_records_bytes_max, 32768, true, "Bytes of all queue records"),
    QUERN_BOUND(users_max, catalogue.users_max, 6, true, "Users in the catalogue"),
    QUERN_BOUND(change_log_entries_max, catalogue.change_log_entries_max, 1, false,
                "Entries in the catalogue's change log"),
    QUERN_BOUND(change_log_bytes_max, catalogue.change_log_bytes_max, 512, false,
                "Bytes in the catalogue's change log"),
    QUERN_BOUND(catalogue_sessions_max, catalogue.sessions.sessions_max, 3, true, "Client sessions of the catalogue"),
    QUERN_BOUND(catalogue_session_results_max, catalogue.sessions.results_max, 2, true,
                "Stored responses per session of the catalogue"),
    QUERN_BOUND(catalogue_session_bytes_max, catalogue.sessions.bytes_max, 2048, true,
                "Bytes of stored responses in the catalogue"),
    QUERN_BOUND(catalogue_session_idle_ms_max, catalogue.sessions.idle_ms_max, 1000, true,
                "Idle time after which a catalogue session expires"),
    QUERN_BOUND(catalogue_sessions_expired_per_entry_max, catalogue.sessions.expired_per_entry_max, 1, false,
                "Sessions that one entry of the catalogue expires"),
    QUERN_BOUND(waiters_max, waiters_max, 1, true, "Long polls that wait at a group's leader"),
    QUERN_BOUND(polls_max, polls_max, 1, true, "Long polls that wait at a balancer"),
    QUERN_BOUND(connections_max, connections_max, 32, true, "Client connections of a balancer"),
};
static_assert(sizeof(NodeLimits) == std::size(all_limits) * sizeof(int64_t),
              "each member of NodeLimits needs a line above");

}  // namespace

std::vector<std::string_view> limit_names() {
    std::vector<std::string_view> names;
    for (const Limit& limit : all_limits) names.push_back(limit.name);
    return names;
}

std::vector<LimitInfo> limit_infos() {
    const NodeLimits usual;
    std::vector<LimitInfo> infos;
    for (const Limit& limit : all_limits) {
        const auto has = [&limit](std::string_view part) { return limit.name.find(part) != std::string_view::npos; };
        ValueRange range{Unit::count, limit.least, 1'000'000'000, true};
        if (limit.is_duration || has("_ms")) range = {Unit::ms, limit.least, 24 * hour_ms, true};
        if (has("bytes")) range = {Unit::bytes, limit.least, int64_t{1} << 40, true};
        infos.push_back({limit.name, range, limit.get(usual)});
    }
    return infos;
}

std::vector<ReferenceRow> limit_rows() {
    const std::vector<LimitInfo> infos = limit_infos();
    std::vector<ReferenceRow> rows;
    rows.reserve(infos.size());
    for (size_t i = 0; i < infos.size(); ++i) {
        const LimitInfo& info = infos[i];
        rows.push_back({"limit_" + std::string(info.name),
                        info.usual == INT64_MAX ? "varies" : value_text(info.usual, info.range.unit),
                        range_text(info.range), std::string(all_limits[i].meaning)});
    }
    std::ranges::sort(rows, {}, &ReferenceRow::name);
    return rows;
}

void set_limits(const LimitValues& values, NodeLimits& limits) {
    for (size_t i = 0; i < std::size(all_limits); ++i) {
        if (values[i] > 0) all_limits[i].set(limits, values[i]);
    }
}

bool throttles(const LimitValues& values) {
    for (size_t i = 0; i < std::size(all_limits); ++i) {
        if (values[i] > 0 && all_limits[i].throttles) return true;
    }
    return false;
}

LimitValues draw_small_limits(uint64_t seed, bool throttling) {
    constexpr uint64_t shares[] = {15, 50, 50, 100};
    const uint64_t per_cent = shares[bounded(draw(seed, Concern::limits, 0, 0), std::size(shares))];
    const bool may_throttle = throttling && bounded(draw(seed, Concern::limits, 0, 1), 2) == 0;
    LimitValues values;
    for (const Limit& limit : all_limits) {
        constexpr int64_t factors[] = {1, 1, 2, 3};
        Prng random(draw(seed, Concern::limits, sim::name_identity(limit.name), 0));
        const bool small = random.below(100) < per_cent && (may_throttle || !limit.throttles);
        values.push_back(small ? std::min(limit.most, limit.least * factors[random.below(std::size(factors))]) : 0);
    }
    return values;
}

}  // namespace quern::harness
