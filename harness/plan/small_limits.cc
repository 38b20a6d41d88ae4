#include "harness/plan/small_limits.h"

#include "harness/plan/concerns.h"
#include "system/base/tuning.h"

namespace quern::harness {

namespace {

struct Limit {
    std::string_view name;
    int64_t least;
    void (*set)(Tuning&, int64_t);
    bool throttles;  // see throttles()
};

void set_limit(size_t& limit, int64_t value) { limit = static_cast<size_t>(value); }
void set_limit(Duration& limit, int64_t value) { limit = Duration::milliseconds(value); }

// clang-format off
#define QUERN_SETTER(name) [](Tuning& tuning, int64_t value) { set_limit(tuning.name, value); }
#define QUERN_LIMIT(name, least) {#name, least, QUERN_SETTER(name), false}
#define QUERN_THROTTLE(name, least) {#name, least, QUERN_SETTER(name), true}
// clang-format on

constexpr Limit all_limits[] = {
    QUERN_LIMIT(entry_read_bytes_at_once, 1),
    QUERN_LIMIT(body_reads_at_once, 1),
    QUERN_LIMIT(carry_step_bytes, 1),
    QUERN_LIMIT(rewrite_step_bytes, 1024),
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
    QUERN_LIMIT(catalogue_entry_commands_max, 1),
    QUERN_LIMIT(catalogue_entry_bytes_target, 1),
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
};
static_assert(sizeof(Tuning) == std::size(all_limits) * sizeof(int64_t), "each member of Tuning needs a line above");

}  // namespace

std::vector<std::string_view> limit_names() {
    std::vector<std::string_view> names;
    for (const Limit& limit : all_limits) names.push_back(limit.name);
    return names;
}

Tuning tuning_of(const LimitValues& values) {
    Tuning tuning;
    for (size_t i = 0; i < std::size(all_limits); ++i) {
        if (values[i] > 0) all_limits[i].set(tuning, values[i]);
    }
    return tuning;
}

bool throttles(const LimitValues& values) {
    for (size_t i = 0; i < std::size(all_limits); ++i) {
        if (values[i] > 0 && all_limits[i].throttles) return true;
    }
    return false;
}

LimitValues draw_small_limits(uint64_t seed) {
    constexpr uint64_t shares[] = {15, 50, 50, 100};
    const uint64_t per_cent = shares[bounded(draw(seed, Concern::limits, 0, 0), std::size(shares))];
    const bool may_throttle = bounded(draw(seed, Concern::limits, 0, 1), 2) == 0;
    LimitValues values;
    for (const Limit& limit : all_limits) {
        constexpr int64_t factors[] = {1, 1, 2, 3};
        Prng random(draw(seed, Concern::limits, sim::name_identity(limit.name), 0));
        const bool small = random.below(100) < per_cent && (may_throttle || !limit.throttles);
        values.push_back(small ? limit.least * factors[random.below(std::size(factors))] : 0);
    }
    return values;
}

}  // namespace quern::harness
