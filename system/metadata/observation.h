// What nodes tell people who watch the cluster, and what a balancer makes of all their reports. None of this is stored or
// replicated, and its size does not grow with the number of queues.
//
// Numbers are signed, and whoever reads them from another machine cuts them down to `observed_number_max`. So sums of
// all nodes cannot overflow.
#pragma once

#include <string>
#include <vector>

#include "system/metadata/evidence.h"
#include "system/metadata/types.h"

namespace quern::metadata {

constexpr int64_t observed_number_max = int64_t{1} << 50;
constexpr size_t observed_queues_max = 50;
constexpr size_t observed_consumers_max = 20;  // of a queue
constexpr size_t observed_events_max = 500;    // in one answer

// The time that charts show.
enum class Span : uint8_t { none = 0, five_minutes, hour };
constexpr size_t points_of(Span span) { return span == Span::none ? 0 : span == Span::five_minutes ? 150 : 120; }
constexpr int64_t milliseconds_of(Span span) { return span == Span::hour ? 3'600'000 : 300'000; }
constexpr size_t sketch_points = 30;  // of a queue in a list

// What somebody wants to see.
struct Look {
    Span span = Span::none;
    // With a prefix the first queues of that account and prefix are shown, and else those that wait longest.
    std::string prefix{};
    std::string account{};   // empty: the asker's own
    bool one_queue = false;  // the prefix is a whole name; the queue comes with its consumers and whole charts
    uint32_t events_max = 0;
    ClusterTime events_after{};  // 0: the newest events; else the first ones after this time
    // The balancer sets these for the nodes.
    std::vector<QueueId> queues{};
    ClusterTime until{};  // where charts end
};

// Each list has one value for each point of a chart, or is empty.
struct Series {
    std::vector<int64_t> sent{};  // in thousandths of a message a second
    std::vector<int64_t> deleted{};
    std::vector<int64_t> live{};
    std::vector<int64_t> commit_p50_us{};
    std::vector<int64_t> commit_p99_us{};
};

// A key that receives from a queue at one address.
struct ConsumerReport {
    std::string name{};  // "USER KEY ADDRESS"
    int64_t leases = 0;
    int64_t oldest_lease_ms = 0;
    int64_t deleted_per_second = 0;
    int64_t silent_ms = 0;  // since its last request
};

// Why a queue's nodes refuse its sends, whatever the queue's own limits are. The worst comes last.
enum class Shortage : uint8_t { not_reported = 0, none, memory, disk_share, disk_full };

struct QueueReport {
    QueueId id{};      // of the whole queue
    QueueName name{};  // empty while the node does not know it
    int64_t ready = 0;
    int64_t leased = 0;
    int64_t delayed = 0;
    int64_t bytes = 0;
    int64_t oldest_ms = 0;  // 0 unless messages are ready
    int64_t sent_per_second = 0;
    int64_t deleted_per_second = 0;
    int64_t consumers = 0;
    int64_t unserved_ms = 0;         // for so long messages have been ready, and none was handed out
    int64_t alert_after_ms = 0;      // see alert_after_ms() in problems.h
    int64_t dead_letters = 0;        // that it holds, at most
    int64_t dead_letters_new = 0;    // that came in the last hour
    int64_t refused = 0;             // sends in the last five minutes; 0 once none was refused for a while
    int64_t consumers_known_ms = 0;  // for so long the node has led the queue
    int64_t unknown = 0;             // 1: a leader has not reported it, so the numbers say nothing
    Series series{};
    std::vector<ConsumerReport> consumer_list{};
    int64_t shortage = 0;      // a Shortage
    int64_t late_deletes = 0;  // that it ignored in the last 15 minutes, and since it was last changed
    int64_t stuck = 0;         // dead letters and redriven messages that another queue has not accepted for a while
    int64_t expired = 0;       // without a receive, in the last hour
};

// A topic that needs attention. Topics are never among the reports of queues, so earlier versions do not see them.
struct TopicReport {
    QueueName name{};      // with topic_mark
    int64_t messages = 0;  // that some subscription has yet to get
    int64_t percent_full = 0;
    int64_t refused = 0;   // publishes in the last five minutes; 0 once none was refused for a while
    int64_t shortage = 0;  // a Shortage
    int64_t paused = 0;    // 1: its deliveries are paused
    int64_t stuck = 0;     // subscriptions whose oldest message has waited too long
    // The rest is about the subscription with the oldest message.
    QueueName queue{};  // empty while the node does not know it
    int64_t backlog = 0;
    int64_t oldest_ms = 0;
    int64_t obstacle = 0;    // an ErrorCode
    int64_t may_divert = 0;  // 1: it has a dead-letter queue
};

struct Event {
    ClusterTime time{};
    std::string kind{};  // stable, for programs: "queue_created"
    std::string text{};
    std::string by{};  // the user; empty: the cluster itself
    auto operator<=>(const Event&) const = default;
};

// A replica on the node that reports.
struct ReplicaReport {
    GroupId group{};
    int64_t queues = 0;
    int64_t entries_per_second = 0;
};

enum class LogKeptFor : uint8_t { nothing = 0, next_snapshot, unapplied_entries, backup, messages };

struct HealthReport {
    NodeId node{};
    std::string version{};
    int64_t up_ms = 0;
    int64_t ready = 0;  // in the queues that it leads, like the next four
    int64_t leased = 0;
    int64_t delayed = 0;
    int64_t sent_per_second = 0;
    int64_t deleted_per_second = 0;
    int64_t message_bytes = 0;  // on its disk: body segments, and live bodies in the log
    int64_t log_bytes = 0;      // the rest of the log
    int64_t free_bytes = 0;
    int64_t disk_state = 0;  // 0: there is room; 1: little; 2: sends are refused
    int64_t full_in_ms = 0;  // 0: the disk is not filling
    int64_t sync_p99_us = 0;
    int64_t clock_offset_us = 0;
    int64_t clock_allowed_us = 0;
    int64_t certificate_ends_ms = 0;  // since 1970; 0: it has none that is due for renewal
    int64_t needed = 0;               // 1: its /safe-to-stop names a group that needs it
    int64_t spare_bytes = 0;          // of segments that are ready for the log
    int64_t snapshot_bytes = 0;
    int64_t log_keeper = 0;    // a group that needs the oldest segment of the log
    int64_t log_kept_for = 0;  // a LogKeptFor
    int64_t level_max = 0;     // 0: an earlier version, which reports nothing from `spare_bytes` on
    int64_t descriptors_max = 0;
    int64_t files_exposed = 0;      // to other users of its machine
    int64_t peers_unreached = 0;    // that answer others, but not this node
    int64_t scrub_interval_ms = 0;  // 0: it does not scrub
    int64_t scrub_finished_ms = 0;  // since 1970; 0: never
    int64_t damage_left = 0;        // that the last scrub could not have repaired
    Series series{};
    std::vector<ReplicaReport> replicas{};
    std::vector<QueueReport> queues{};
    std::vector<Event> events{};
    int64_t lacks_time = 0;                 // 1: it has no cluster time, so the groups that it leads refuse all changes
    int64_t disk_size_bytes = 0;            // of its file system; 0: not known
    int64_t data_in_memory = 0;             // 1: that is tmpfs or ramfs
    int64_t certificate_reload_failed = 0;  // 1: its certificate files have changed, and cannot be used
    int64_t disk_stuck_ms = 0;              // for so long a write has been pending, if its disk counts as stuck
    int64_t time_lead_ms = 0;               // of cluster time over the time of day
    int64_t clock_jump_ms = 0;              // of a majority of clocks, in the last hour
    std::vector<TopicReport> topics{};
};

// The worst comes first. problems.h says what each means.
enum class ProblemCode : uint8_t {
    group_stopped = 0,
    disk_full,
    node_silent,
    disk_stuck,
    replicas_missing,
    data_damaged,
    restore_unfinished,
    disk_slow,
    disk_filling,
    clock_off,
    clocks_jumped,
    certificate_ends,
    versions_mixed,
    backup_old,
    sends_refused,
    topic_filling,
    subscription_stuck,
    messages_expired,
    messages_stuck,
    dead_letters,
    queue_waits,
    late_deletes,
};

struct Problem {
    std::string code{};  // its name; a newer node may know more of them
    std::string text{};
    NodeId node{};        // that it is about, if any
    QueueName queue{};    // likewise
    bool urgent = false;  // its kind is, or clients are being refused because of it
    QueueName topic{};    // that it is about, without topic_mark; `queue` is then empty
};

struct Observation {
    std::string sentence{};  // how the cluster is
    std::vector<Problem> problems{};
    int64_t problems_left_out = 0;
    int64_t dead_letters = 0;           // in all queues that are watched
    Nodes needed{};                     // if one of these stops, so does a group
    std::vector<HealthReport> nodes{};  // without topics; their series, queues and events are added up below
    std::vector<QueueReport> queues{};
    Series series{};
    std::vector<Event> events{};  // oldest first
};

}  // namespace quern::metadata
