// The one list of what can need an operator. `quern cluster status`, the console, the metric `problem`, the alerts and the
// runbooks are all made from it. Pure.
#pragma once

#include <optional>
#include <span>

#include "system/base/error.h"
#include "system/metadata/health.h"

namespace quern::metadata {

struct ProblemKind {
    ProblemCode code;
    std::string_view name;
    std::string_view summary;
    std::string_view alert_after;  // for so long it must last, as Prometheus writes it
    bool urgent = false;           // its alert wakes somebody
    std::string_view condition{};  // of the alert; empty: the metric `problem` is above 0
};
// Returns all kinds, in the order of their codes.
std::span<const ProblemKind> problem_kinds();
// Returns the rules for Prometheus, as in system/packaging/alerts.yml.
std::string alert_rules();

// Returns the queues of all reports, with the parts of each added up, those that wait longest first.
std::vector<QueueReport> merged_queues(const std::vector<HealthReport>& reports);
// Returns the name with its account, unless that is the default one, and without topic_mark.
std::string shown_name(const QueueName& name);
// Returns all problems, the worst first.
std::vector<Problem> find_problems(const Survey& survey);
// Returns how much of its disk a node's own files take.
int64_t own_bytes(const HealthReport& report);
// True unless group 0 has stopped, or whoever made the survey is cut off from it.
bool catalogue_works(const Survey& survey);
// What clients experience, the worst last. `degraded`: they are served, but a node's disk is full.
enum class Service : uint8_t { normal, degraded, refusing_sends, refusing_connections, unavailable };
// The survey needs no reports, since `problems` names the queues that are refused.
Service service_of(const Survey& survey, const std::vector<Problem>& problems);
// Returns a clause such as "disks are full"; empty if nothing is short.
std::string_view shortage_text(Shortage shortage);
// Says which requests are refused and why, or else returns the text of the worst problem. A queue that has reached its
// own limits or is not served leaves the cluster healthy.
std::string health_sentence(const Survey& survey, const std::vector<Problem>& problems);

// A topic is reported from this share of its backlog limit on.
constexpr int64_t topic_filling_percent = 80;
// Says what keeps a subscription's messages from their queue, such as "the queue is full". Empty for ErrorCode::ok.
std::string delivery_obstacle_text(ErrorCode obstacle, bool has_dead_letter_queue);
// These return the text of a problem of the topic, or nothing if it has no such problem.
std::optional<std::string> topic_shortage_text(const TopicReport& topic);
std::optional<std::string> topic_filling_text(const TopicReport& topic);
std::optional<std::string> subscription_stuck_text(const TopicReport& topic);

// Returns for how long the queue's messages may wait unserved: ten minutes, or what its tag `alert-after` says, such as
// "90s", "30m", "2h", "1d" or "never".
int64_t alert_after_ms(const QueueRecord& queue);
// Returns nothing if that tag is there, and is no such time.
std::optional<int64_t> tagged_alert_after_ms(const std::map<std::string, std::string>& tags);

// Adds a chart to another one. Of times the longer one counts.
void add_series(Series& sum, const Series& part);

}  // namespace quern::metadata
