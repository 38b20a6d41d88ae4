#include "harness/plan/small_limits.h"

#include <algorithm>
#include <type_traits>
#include <utility>

#include "harness/plan/concerns.h"
#include "harness/plan/node_limits.h"

namespace quern::harness {

namespace {

struct Limit {
    std::string_view name;
    int64_t least;
    void (*set)(NodeLimits&, int64_t);
    int64_t (*get)(const NodeLimits&);
    bool is_duration;
    bool throttles;            // see throttles()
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
#define QUERN_LIMIT(name, least) {#name, least, QUERN_MEMBER(tuning.name), false}
#define QUERN_THROTTLE(name, least) {#name, least, QUERN_MEMBER(tuning.name), true}
#define QUERN_BOUND(name, member, least, throttles) {#name, least, QUERN_MEMBER(tables.member), throttles}
#define QUERN_RESOURCE(name, least, throttles) {#name, least, QUERN_MEMBER(resources.name), throttles}
// clang-format on

constexpr Limit all_limits[] = {
    QUERN_LIMIT(entry_read_bytes_at_once, 1),
    QUERN_LIMIT(body_reads_at_once, 1),
    QUERN_LIMIT(body_run_bytes, 256),
    QUERN_LIMIT(carry_step_bytes, 1),
    QUERN_LIMIT(rewrite_step_bytes, 1024),
    QUERN_LIMIT(rewrite_step_records, 1),
    QUERN_LIMIT(rewrite_patience, 1),
    QUERN_LIMIT(body_segment_records_max, 8),
    QUERN_LIMIT(bodies_dropped_per_turn, 1),
    QUERN_LIMIT(blank_step_bytes, 32768),
    QUERN_LIMIT(hurried_blank_step_bytes, 65536),
    QUERN_LIMIT(spare_retry_interval, 20),
    QUERN_LIMIT(space_look_interval, 200),
    QUERN_LIMIT(low_space_look_interval, 20),
    QUERN_LIMIT(roll_retry_interval, 20),
    QUERN_LIMIT(wal_closing_delay, 1),
    QUERN_LIMIT(wal_segments_kept, 1),
    QUERN_LIMIT(append_bytes_max, 1),
    QUERN_THROTTLE(append_inflight_messages_max, 1),
    QUERN_THROTTLE(append_inflight_bytes_max, 4096),
    QUERN_LIMIT(applied_per_turn, 1),
    QUERN_LIMIT(apply_load_bytes, 1),
    QUERN_LIMIT(reads_per_turn, 1),
    QUERN_LIMIT(raft_payload_bytes_max, 1024),
    QUERN_LIMIT(bodies_listed_at_once, 1),
    QUERN_LIMIT(repaired_entries_at_once, 1),
    QUERN_LIMIT(repair_pause, 10),
    QUERN_LIMIT(body_repair_pause, 100),
    QUERN_LIMIT(repair_answer_timeout, 100),
    QUERN_LIMIT(stuck_disk_patience, 200),
    QUERN_LIMIT(peer_requests_withdrawn_per_turn, 1),
    QUERN_LIMIT(clock_sample_age_max, 7000),
    QUERN_LIMIT(clock_holdover_max, 100),
    QUERN_LIMIT(written_chunk_bytes, 256),
    QUERN_LIMIT(bodies_carried_at_once, 1),
    QUERN_LIMIT(snapshot_retry_pause, 20),
    QUERN_LIMIT(catalogue_chunk_bytes, 64),
    QUERN_LIMIT(sent_chunk_bytes, 256),
    QUERN_LIMIT(bodies_per_chunk, 1),
    QUERN_LIMIT(body_bytes_per_chunk, 4096),
    QUERN_LIMIT(body_lists_per_turn, 1),
    QUERN_LIMIT(chunk_answer_timeout, 500),
    QUERN_LIMIT(next_chunk_timeout, 200),
    QUERN_LIMIT(entry_messages_target, 1),
    QUERN_LIMIT(entries_extra_max, 1),
    QUERN_LIMIT(extra_commands_max, 1),
    QUERN_LIMIT(polls_per_turn, 1),
    QUERN_LIMIT(woken_polls_max, 1),
    QUERN_LIMIT(poll_refusal_pause, 1),
    QUERN_LIMIT(tick_retry_pause, 2),
    QUERN_THROTTLE(catalogue_entry_commands_max, 1),  // the catalogue has one entry under way at a time
    QUERN_THROTTLE(catalogue_entry_bytes_target, 1),
    QUERN_LIMIT(changes_per_answer_max, 1),
    QUERN_LIMIT(queues_per_answer_max, 1),
    QUERN_LIMIT(users_per_answer_max, 1),
    QUERN_LIMIT(cached_queues_max, 1),
    QUERN_LIMIT(cached_users_max, 1),
    QUERN_LIMIT(deleted_queues_max, 1),
    QUERN_LIMIT(readers_told_per_turn, 1),
    QUERN_LIMIT(fetch_attempt_timeout, 50),
    QUERN_LIMIT(watch_retry_pause, 2),
    QUERN_LIMIT(secret_patience, 300),
    QUERN_LIMIT(progress_interval, 4000),
    QUERN_LIMIT(sessions_checked_per_turn, 1),
    QUERN_LIMIT(requests_withdrawn_per_turn, 1),
    QUERN_LIMIT(polls_ended_per_turn, 1),
    QUERN_LIMIT(permits_renewed_per_turn, 1),
    QUERN_LIMIT(hops_max, 1),
    QUERN_LIMIT(unpaid_retry_pause, 20),
    QUERN_LIMIT(local_requests_ended_per_turn, 1),
    QUERN_LIMIT(balancer_ping_interval, 100),
    QUERN_LIMIT(pong_patience, 100),
    QUERN_LIMIT(janitor_rest_min, 200),
    QUERN_LIMIT(janitor_queues_per_round, 1),
    QUERN_LIMIT(janitor_step_timeout, 200),
    QUERN_LIMIT(couriers_max, 1),
    QUERN_LIMIT(courier_patience, 100),
    QUERN_LIMIT(courier_call_delay, 1),
    QUERN_LIMIT(courier_calls_max, 1),
    QUERN_LIMIT(called_couriers_max, 4),
    QUERN_LIMIT(dead_letter_wait, 1),
    QUERN_LIMIT(frames_per_turn, 1),
    QUERN_LIMIT(linger, 10),
    QUERN_LIMIT(link_requests_ended_per_turn, 1),
    QUERN_LIMIT(link_requests_lined_up_per_turn, 1),
    QUERN_THROTTLE(wal_batch_bytes_target, 1),  // each write then takes a sync of its own
    QUERN_LIMIT(light_write_bytes_max, 128),
    QUERN_LIMIT(read_entries_kept, 1),
    QUERN_THROTTLE(uncommitted_bytes_max, 4096),
    QUERN_LIMIT(committed_entries_max, 1),
    QUERN_LIMIT(load_entries_max, 1),
    QUERN_LIMIT(raft_frame_bytes_target, 1),
    QUERN_THROTTLE(raft_queued_bytes_max, 4096),
    QUERN_LIMIT(repaired_bodies_at_once, 1),
    QUERN_LIMIT(snapshots_sent_at_once, 1),
    QUERN_LIMIT(entry_bytes_target, 256),
    QUERN_LIMIT(entry_commands_target, 1),
    QUERN_LIMIT(entries_at_once, 1),
    QUERN_LIMIT(entry_distance, 1),
    QUERN_LIMIT(entries_under_way_max, 2),
    QUERN_LIMIT(busy_entry_bytes, 1024),
    QUERN_LIMIT(busy_entry_messages, 8),
    QUERN_LIMIT(large_command_bytes, 256),
    QUERN_LIMIT(large_commands_bytes_max, 4096),
    QUERN_LIMIT(shared_group_time, 10),
    QUERN_THROTTLE(pending_command_bytes_max, 16384),
    QUERN_LIMIT(refusals_per_turn, 1),
    QUERN_THROTTLE(catalogue_commands_waiting_max, 2),
    QUERN_THROTTLE(listings_waiting_max, 1),
    QUERN_LIMIT(cached_absences_max, 1),
    QUERN_LIMIT(cache_tombstones_max, 1),
    QUERN_LIMIT(freed_names_max, 1),
    QUERN_LIMIT(attempt_timeout, 100),
    QUERN_LIMIT(attempt_timeout_max, 2000),
    QUERN_LIMIT(call_backoff_min, 1),
    QUERN_LIMIT(call_backoff_max, 10),
    QUERN_LIMIT(calls_resumed_per_turn, 1),
    QUERN_LIMIT(node_answer_patience, 100),
    QUERN_LIMIT(reseal_rest, 50),
    QUERN_LIMIT(reseal_step_timeout, 200),
    QUERN_LIMIT(write_bytes_target, 256),
    QUERN_LIMIT(body_index_chunk_slots, 1),
    QUERN_THROTTLE(reads_pending_max, 2),
    QUERN_LIMIT(pre_vote_repetition, 2),
    QUERN_LIMIT(successor_head_start, 1),
    QUERN_LIMIT(hurried_vote_patience, 5),
    QUERN_LIMIT(late_timer_grace, 1),
    QUERN_LIMIT(leader_move_doublings_max, 1),
    QUERN_THROTTLE(relays_bytes_max, 65536),
    QUERN_THROTTLE(waiting_answers_bytes_max, 4096),
    QUERN_LIMIT(sealed_users_checked_at_once, 1),
    QUERN_THROTTLE(waiting_request_bytes_max, 8192),
    QUERN_THROTTLE(catch_up_patience, 100),
    QUERN_LIMIT(audit_changes_max, 1),
    QUERN_LIMIT(audit_objects_max, 1),
    QUERN_LIMIT(audit_objects_all_max, 1),
    QUERN_LIMIT(audit_interval, 500),
    QUERN_THROTTLE(ended_for_room_max, 1),
    QUERN_THROTTLE(catalogue_requests_per_second_max, 10),
    QUERN_THROTTLE(catalogue_reads_per_second_max, 10),
    QUERN_THROTTLE(key_lookups_per_second_max, 1),
    QUERN_THROTTLE(calls_retried_freely_max, 1),
    QUERN_THROTTLE(retries_saved_max, 1),
    QUERN_THROTTLE(users_waiting_max, 2),
    QUERN_THROTTLE(strangers_waiting_max, 1),
    QUERN_LIMIT(time_estimate_period, 200),
    QUERN_THROTTLE(change_corrections_max, 1),
    QUERN_THROTTLE(request_corrections_max, 2),
    QUERN_LIMIT(corrections_forgotten_after, 50),
    QUERN_LIMIT(poll_head_bytes_max, 1),
    QUERN_LIMIT(parked_attempt_min, 20),
    QUERN_THROTTLE(request_deadline_max, 1000),
    QUERN_THROTTLE(requests_per_connection_max, 2),
    QUERN_LIMIT(frame_time_max, 2000),
    QUERN_LIMIT(probe_patience, 10),
    QUERN_THROTTLE(connection_out_bytes_max, 8388608),
    QUERN_THROTTLE(greetings_max, 4),
    QUERN_LIMIT(handshake_patience, 300),
    QUERN_LIMIT(refusal_beat, 1),
    QUERN_LIMIT(node_addresses_max, 1),
    QUERN_LIMIT(one_user_after, 100),
    QUERN_LIMIT(other_user_lately, 1),
    QUERN_LIMIT(turn_steps_of_one_user, 2),
    QUERN_LIMIT(turn_steps_of_several, 1),
    QUERN_LIMIT(frames_after_wait, 1),
    QUERN_LIMIT(telling_timeouts, 1),
    QUERN_LIMIT(telling_attempt_min, 100),
    QUERN_LIMIT(telling_silence, 300),
    QUERN_LIMIT(suspect_time, 100),
    QUERN_LIMIT(node_handshake_patience, 300),
    QUERN_LIMIT(watch_interval, 50),
    QUERN_LIMIT(watch_timeout, 200),
    QUERN_LIMIT(watch_attempt_timeout, 100),
    QUERN_THROTTLE(request_timeout, 1000),
    QUERN_LIMIT(user_check_timeout, 100),
    QUERN_LIMIT(small_request_bytes_max, 64),
    QUERN_THROTTLE(unread_answer_bytes_max, 1024),
    QUERN_LIMIT(node_redial_max, 20),
    QUERN_LIMIT(drain_grace, 1),
    {"peer_redial_min", 1, QUERN_MEMBER(tuning.peer_redial_min), false, 2},
    QUERN_LIMIT(peer_redial_max, 20),
    QUERN_LIMIT(peer_link_patience_min, 100),
    QUERN_LIMIT(snapshot_resend_pause, 20),
    QUERN_THROTTLE(link_window_bytes, 1024),
    QUERN_LIMIT(read_piece_bytes, 32768),
    QUERN_LIMIT(loaded_bytes_max, 1),
    QUERN_LIMIT(cached_bytes_max, 1024),
    QUERN_LIMIT(node_redial_min, 2),
    QUERN_LIMIT(node_refusal_pause, 20),
    QUERN_LIMIT(space_look_bytes_min, 4096),
    QUERN_LIMIT(leader_moves_forgotten_after, 1),
    QUERN_LIMIT(audit_kinds_max, 1),
    QUERN_LIMIT(audit_keys_max, 1),
    QUERN_LIMIT(earlier_terms_kept, 1),
    QUERN_THROTTLE(received_bytes_max, 4096),
    QUERN_THROTTLE(cache_lease, 600),
    QUERN_LIMIT(join_retry_pause, 5),
    QUERN_LIMIT(join_answer_timeout, 200),
    QUERN_LIMIT(address_taken_patience, 1000),
    QUERN_LIMIT(membership_step_interval, 10),
    QUERN_LIMIT(placement_watch_interval, 50),
    QUERN_LIMIT(placement_check_interval, 1000),
    QUERN_LIMIT(placement_answer_timeout, 200),
    {"groups_received_at_once", 1, QUERN_MEMBER(tuning.groups_received_at_once), false, 1},
    QUERN_LIMIT(newcomer_patience, 1000),
    QUERN_LIMIT(level_rest, 1000),
    QUERN_LIMIT(rests_per_chunk, 1),
    QUERN_LIMIT(chunk_rest_max, 1),
    QUERN_LIMIT(pings_per_report, 1),
    QUERN_LIMIT(load_period, 1000),
    QUERN_LIMIT(moved_group_rest, 30'000),
    QUERN_LIMIT(leader_rest, 3000),
    QUERN_LIMIT(spare_nodes_patience, 1000),
    QUERN_LIMIT(group_count_patience, 1000),
    QUERN_LIMIT(queues_searched_per_plan, 1),
    {"move_look_min", 1, QUERN_MEMBER(tuning.move_look_min), false, 1},
    QUERN_LIMIT(move_look_max, 5),
    QUERN_LIMIT(mover_patience, 1),
    QUERN_LIMIT(adoption_patience, 20),
    QUERN_LIMIT(precopy_bytes_min, 1),
    QUERN_LIMIT(closed_copy_time, 1),
    QUERN_LIMIT(moves_at_once, 1),
    QUERN_LIMIT(part_load_max, 1),
    QUERN_LIMIT(part_work_max, 5),
    QUERN_LIMIT(part_closing_time, 100),
    QUERN_LIMIT(follow_up_time, 1),
    QUERN_LIMIT(question_wait, 50),
    QUERN_LIMIT(leaderless_patience, 1),
    QUERN_LIMIT(avoided_part_time, 20),
    QUERN_LIMIT(linked_nodes_min, 1),
    QUERN_LIMIT(idle_link_time, 2000),
    QUERN_RESOURCE(message_memory_bytes, 32768, true),
    QUERN_RESOURCE(client_memory_bytes, 16777216, true),
    QUERN_RESOURCE(body_read_bytes, 1, false),
    QUERN_RESOURCE(descriptors_max, 256, true),
    QUERN_BOUND(swept_per_entry_max, group.swept_per_entry_max, 1, true),
    QUERN_BOUND(removals_per_entry_max, group.removals_per_entry_max, 1, true),
    QUERN_BOUND(removals_per_message_min, group.removals_per_message_min, 1, true),
    QUERN_BOUND(due_run_max, group.due_run_max, 4, false),
    QUERN_BOUND(moved_messages_max, group.moved_messages_max, 8, false),
    QUERN_BOUND(moved_bytes_max, group.moved_bytes_max, 4096, false),
    QUERN_BOUND(passed_per_receive_max, group.passed_per_receive_max, 1, false),
    QUERN_BOUND(transfer_messages_max, group.transfer_messages_max, 1, false),
    QUERN_BOUND(transfer_bytes_max, group.transfer_bytes_max, 64, false),
    QUERN_BOUND(group_sessions_max, group.sessions.sessions_max, 8, true),
    QUERN_BOUND(group_session_results_max, group.sessions.results_max, 2, true),
    QUERN_BOUND(group_session_bytes_max, group.sessions.bytes_max, 2048, true),
    QUERN_BOUND(group_session_idle_ms_max, group.sessions.idle_ms_max, 1000, true),
    QUERN_BOUND(group_sessions_expired_per_entry_max, group.sessions.expired_per_entry_max, 1, false),
    QUERN_BOUND(sdk_calls_max, group.sdk_calls.calls_max, 8, true),
    QUERN_BOUND(sdk_call_kept_ms, group.sdk_calls.kept_ms, 1000, true),
    QUERN_BOUND(queues_max, catalogue.queues_max, 32, true),
    QUERN_BOUND(queue_records_bytes_max, catalogue.queue_records_bytes_max, 32768, true),
    QUERN_BOUND(users_max, catalogue.users_max, 6, true),
    QUERN_BOUND(change_log_entries_max, catalogue.change_log_entries_max, 1, false),
    QUERN_BOUND(change_log_bytes_max, catalogue.change_log_bytes_max, 512, false),
    QUERN_BOUND(catalogue_sessions_max, catalogue.sessions.sessions_max, 3, true),
    QUERN_BOUND(catalogue_session_results_max, catalogue.sessions.results_max, 2, true),
    QUERN_BOUND(catalogue_session_bytes_max, catalogue.sessions.bytes_max, 2048, true),
    QUERN_BOUND(catalogue_session_idle_ms_max, catalogue.sessions.idle_ms_max, 1000, true),
    QUERN_BOUND(catalogue_sessions_expired_per_entry_max, catalogue.sessions.expired_per_entry_max, 1, false),
    QUERN_BOUND(waiters_max, waiters_max, 1, true),
    QUERN_BOUND(polls_max, polls_max, 1, true),
    QUERN_BOUND(connections_max, connections_max, 32, true),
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
