// How values are written as text, in JSON and for people alike.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "system/metadata/problems.h"
#include "system/wire/client_messages.h"

namespace quern::json {

std::string_view outcome_name(Outcome outcome);
bool is_text(std::string_view bytes);  // True for UTF-8 without control characters other than tab and line breaks
// Returns a cluster time as UTC: "2023-05-17T08:30:00.123Z".
std::string time_text(ClusterTime time);
std::vector<std::string> action_names(metadata::ActionSet actions);
inline const char* effect_name(metadata::Effect effect) { return effect == metadata::Effect::allow ? "allow" : "deny"; }

std::string uuid_text(const Uuid& id);
// Returns "host:port", or "-" for the port 0.
std::string address(const metadata::NodeRecord& node, uint16_t port);
// Returns in how many per cent of the time the node works; nothing if the planner does not know.
std::optional<uint32_t> busy_percent(const wire::ClusterStatusResponse& status, NodeId node);
// Returns what clients experience. The status must have an observation.
metadata::Service service_of(const wire::ClusterStatusResponse& status);

struct NamedCount {
    const char* name;
    uint64_t value;
};
std::vector<NamedCount> named(const queue::Counters& counters);
// Messages that leave for another queue, or have left, count apart from the delayed and the deleted ones.
std::vector<NamedCount> named(const wire::QueueStatusResponse& status);
std::vector<std::pair<std::string, std::string>> named(const metadata::QueuePolicies& policies);
bool accepts_late_deletes(const wire::QueueStatusResponse& status);
// Returns what to do about the late deletes that the queue has ignored; empty if there were none.
std::string_view late_deletes_advice(const wire::QueueStatusResponse& status);

}  // namespace quern::json
