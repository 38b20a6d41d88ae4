// Every bound of the product, with what happens there. A limit that is also a queue attribute's range
// is stated in docs/concepts/guarantees.md.
#pragma once

#include <cstddef>
#include <cstdint>

namespace quern::limits {

// Names and attributes.
constexpr size_t queue_name_bytes_max = 80;
constexpr size_t region_bytes_max = 63;  // invalid_argument
constexpr size_t user_name_bytes_max = 80;
constexpr size_t tags_max = 50;
constexpr size_t tag_key_bytes_max = 128;
constexpr size_t tag_value_bytes_max = 256;

// Queues and users on one page of a listing; a request for more is invalid_argument.
constexpr uint32_t listed_queues_max = 1000;
constexpr uint32_t listed_users_max = 500;

// The catalogue. A command that would exceed one of these is refused with over_limit.
constexpr size_t queues_max = 1'000'000;  // deleted ones count until their group confirmed
constexpr size_t queue_records_bytes_max = 1024ull * 1024 * 1024;
constexpr size_t users_max = 100'000;
constexpr size_t access_keys_per_user_max = 2;
constexpr size_t access_key_id_bytes_max = 128;
constexpr size_t secret_bytes_min = 16;          // of the administrator; other secrets are drawn
constexpr size_t secret_bytes_max = 128;         // of an access key, in clear
constexpr size_t secret_sealed_bytes_max = 256;  // the same encrypted
constexpr size_t grants_per_user_max = 64;
constexpr size_t founders_max = 64;        // group 0 begins on all of them
constexpr size_t nodes_max = 2048;         // that were not removed
constexpr size_t node_records_max = 4096;  // removed ones included
constexpr size_t zone_bytes_max = 63;
constexpr size_t groups_max = 16 * 1024;  // group 0 and ended ones included
constexpr size_t replication_max = 7;
constexpr size_t host_bytes_max = 253;
// What watchers can catch up on; a cache further behind starts anew.
constexpr size_t change_log_entries_max = 65'536;
constexpr size_t change_log_bytes_max = 32 * 1024 * 1024;

// Messages (body + attributes).
constexpr uint64_t message_bytes_min_of_max = 1024;
constexpr uint64_t message_bytes_max = 1024 * 1024;
// One client request: more is batch_too_large.
constexpr size_t batch_entries_max = 1000;
constexpr size_t batch_bytes_max = 4 * 1024 * 1024;
constexpr size_t receive_entries_max = 1000;
constexpr size_t receive_bytes_max = 4 * 1024 * 1024;

// Labels of messages (queue/label.h); more is invalid_argument.
constexpr size_t label_id_bytes_max = 128;
constexpr size_t label_bytes_max = 768;
// What a consumer says about a message that it could not handle; more is invalid_argument.
constexpr size_t last_error_bytes_max = 256;
constexpr uint8_t priority_levels_max = 32;
// A queue's policy; more is invalid_attribute.
constexpr size_t policy_bytes_max = 8 * 1024;
constexpr size_t policy_statements_max = 20;
constexpr size_t policy_principals_max = 50;  // of all statements together
constexpr size_t listed_sources_max = 10;
constexpr size_t dead_letter_hops_max = 16;  // that are followed to see that there is no circle
// Redrives that a queue remembers; the oldest is forgotten.
constexpr size_t redrives_max = 10;

// Topics; more is invalid_name, invalid_attribute or over_limit.
constexpr size_t topic_name_bytes_max = 256;
constexpr size_t subscriptions_max = 200;  // of one topic, closing ones included
constexpr size_t topic_record_bytes_max = 256 * 1024;
constexpr size_t filter_bytes_max = 8 * 1024;
// The defaults of a new topic. A publish beyond them gets message_too_large or queue_full.
constexpr uint64_t published_bytes_default_max = 256 * 1024;
constexpr uint64_t topic_messages_default_max = 100'000;
constexpr uint64_t topic_bytes_default_max = 1024 * 1024 * 1024;

// Frames. Longer is frame_too_large and the connection is closed before anything is allocated.
constexpr size_t frame_bytes_max_before_auth = 8 * 1024;
constexpr size_t frame_bytes_max_client = 8 * 1024 * 1024;
constexpr size_t frame_bytes_max_peer = 32 * 1024 * 1024;
// Raft messages of one turn share a frame until their entries take this much. One message may be longer.
constexpr size_t raft_frame_bytes_target = 8 * 1024 * 1024;
constexpr unsigned flatbuffer_depth_max = 16;
constexpr unsigned flatbuffer_tables_max = 30'000;  // a status has one for each group, and two for each node

// The most that a log entry may hold.
constexpr size_t entry_commands_max = 1024;
constexpr size_t entry_bytes_max = 16 * 1024 * 1024;

// Committed entries in one output of the Raft core, and positions that it asks to have loaded at a time.
constexpr size_t committed_entries_max = 4096;
constexpr size_t load_entries_max = 1024;
// The uncommitted tail of one group's log; beyond it proposals are refused with overloaded.
constexpr size_t uncommitted_bytes_max = 64 * 1024 * 1024;
constexpr size_t proposals_pending_max = 16 * 1024;
// Entries on their way from a leader to one follower.
constexpr size_t append_inflight_bytes_max = 8 * 1024 * 1024;
constexpr size_t append_inflight_messages_max = 64;
constexpr size_t append_bytes_max = 2 * 1024 * 1024;
constexpr size_t earlier_terms_max = 256;  // that a snapshot names

// Sessions (client tokens) and remembered replies of one group, the metadata group included. When there is no
// room left, the user who holds most loses the session that he has not used for longest.
constexpr size_t sessions_max = 16 * 1024;
constexpr uint64_t session_replies_bytes_max = 64 * 1024 * 1024;
constexpr size_t session_inflight_max = 1024;  // replies of one session; beyond it the lowest token's goes
constexpr size_t sweep_sessions_per_entry_max = 1000;
constexpr int64_t session_idle_ms_max = 10 * 60 * 1000;
// A request may be applied until this long after its client stamped it; a token that says later is refused.
constexpr int64_t request_horizon_ms_max = 2 * 60 * 1000;
// Calls of AWS SDKs that a data group remembers, and for how long.
constexpr size_t sdk_calls_max = 256 * 1024;
constexpr int64_t sdk_call_ms_max = 10 * 60 * 1000;

// Parked long polls per group; beyond it a receive is answered at once.
constexpr size_t waiters_max = 64 * 1024;
// Work done on expired leases, delays, retention and purges by one entry; the rest waits for the next.
constexpr size_t sweep_messages_per_entry_max = 1000;

constexpr size_t parts_max = 64;  // of one queue

// A queue moves to another group in one log entry. A longer one stays where it is.
constexpr size_t moved_messages_max = 16 * 1024;
constexpr size_t moved_bytes_max = 4 * 1024 * 1024;
constexpr size_t queue_image_bytes_max = 9 * 1024 * 1024;  // with the messages' records, and remembered replies

// Leased messages of one queue, by default; beyond it a receive gets over_limit.
constexpr uint64_t leased_messages_default_max = 120'000;

// Connections.
constexpr size_t connection_out_bytes_max = 64 * 1024 * 1024;
constexpr size_t requests_inflight_per_connection_max = 4096;
// Bytes of requests that a node passes on to others for balancers; beyond it the user with most of them loses one. Each
// request counts as at least `relay_bytes_min`.
constexpr size_t relays_bytes_max = 64 * 1024 * 1024;
constexpr size_t relay_bytes_min = 16 * 1024;
constexpr int64_t handshake_ms_max = 5'000;

}  // namespace quern::limits
