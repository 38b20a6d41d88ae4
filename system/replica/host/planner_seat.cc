#include "system/replica/host/planner_seat.h"

#include <fmt/format.h>

#include "system/base/tuning.h"
#include "system/metadata/validate.h"

namespace quern::replica {

bool PlannerSeat::leads() const {
    const GroupReplica* own = groups_.replica(metadata_group);
    return own != nullptr && own->status().leader_ready && groups_.catalogue().bootstrapped();
}

void PlannerSeat::act() {
    if (!leads()) return;
    const Instant now = host_.env().clock.now();
    const Tuning& tuning = host_.env().tuning;
    const metadata::Catalogue& catalogue = groups_.catalogue();
    if (const Term term = groups_.replica(metadata_group)->status().term; std::exchange(term_, term) != term) {
        seated_ = now;
        heard_.clear();
        waits_.clear();
        planned_at_ = {};
    }
    // Who has just taken office may know nothing yet, and an empty list of live nodes is not a small cluster.
    if (proposals_ > 0 || now < seated_ + links_.ping_patience()) return;
    if (catalogue.settings().level < metadata::newest_level) {
        const Instant since = now - tuning.level_rest;
        if (seated_ > since || lacks_level(metadata::newest_level, since)) return;
        return propose(metadata::SetCluster{metadata::Setting::level, metadata::newest_level},
                       fmt::format("the cluster's level rises to {}", metadata::newest_level));
    }
    metadata::PlannerInput input;
    input.nodes = catalogue.nodes();
    input.reports = reports(input.nodes);
    if (planned_at_ == catalogue.placement_version() && planned_with_ == input.reports) return;
    planned_at_ = catalogue.placement_version();
    planned_with_ = input.reports;
    input.settings = catalogue.settings();
    input.groups = catalogue.groups();
    input.groups_received_at_once = tuning.groups_received_at_once;
    input.newcomer_patience_ms = tuning.newcomer_patience.to_milliseconds();
    metadata::Plan plan = metadata::make_plan(input);
    waits_ = std::move(plan.waits);
    for (metadata::Plan::Step& step : plan.steps) {
        std::visit([&](auto& command) { propose(std::move(command), std::move(step.text)); }, step.command);
    }
}

void PlannerSeat::propose(decltype(metadata::Command::operation) operation, std::string text) {
    ++proposals_;
    metadata::Command command;
    command.operation = std::move(operation);
    groups_.metadata().submit(std::move(command),
                              guard_.wrap([this, text = std::move(text)](Result<metadata::Reply> reply) {
                                  --proposals_;
                                  planned_at_ = {};
                                  if (reply && !std::holds_alternative<Error>(reply->result))
                                      host_.env().log.write(LogLevel::info, "planner", text);
                              }));
}

// A node that only this one does not reach is not silent.
bool PlannerSeat::is_heard(NodeId node) const {
    const Instant now = host_.env().clock.now();
    return links_.reachability().reaches(node, now) || links_.reachability().relay_to(node, now);
}

std::map<NodeId, metadata::NodeReport> PlannerSeat::reports(const std::vector<metadata::NodeRecord>& nodes) {
    const Instant now = host_.env().clock.now();
    std::map<NodeId, metadata::NodeReport> reports;
    for (const metadata::NodeRecord& node : nodes) {
        if (!node.storage || node.state == metadata::NodeStateKind::removed) continue;
        Instant& heard = heard_.try_emplace(node.id, now).first->second;
        metadata::NodeReport& report = reports[node.id];
        if (is_heard(node.id)) {
            heard = now;
        } else {
            report.silent_ms = std::max<int64_t>(1, (now - heard).to_milliseconds());
        }
        report.has_room = host_.room(node.id).disk_bytes == Room::plenty;
    }
    return reports;
}

NodeId PlannerSeat::lacks_level(uint32_t level, Instant since) const {
    if (level > metadata::newest_level) return host_.self();
    for (const NodeId peer : links_.nodes()) {
        const auto [highest, up_since] = links_.level(peer);
        if (highest < level || up_since > since) return peer;
    }
    return {};
}

std::optional<Error> PlannerSeat::objection(const metadata::Command& command) const {
    if (!leads()) return std::nullopt;
    const metadata::Catalogue& catalogue = groups_.catalogue();
    const auto* set = std::get_if<metadata::SetCluster>(&command.operation);
    if (set != nullptr && set->setting == metadata::Setting::level && set->value > catalogue.settings().level) {
        const NodeId node =
            lacks_level(static_cast<uint32_t>(std::min<int64_t>(set->value, UINT32_MAX)), Instant::never());
        if (!node) return std::nullopt;
        return Error(ErrorCode::invalid_argument,
                     fmt::format("node {} does not answer, or its version cannot work at level {}: start or upgrade it",
                                 node.value, set->value));
    }
    // A node of an earlier version would stop at such an entry.
    const bool is_new = set != nullptr || metadata::level_needed(command) > metadata::fixed_level;
    if (is_new && catalogue.settings().level < metadata::elastic_level) return metadata::level_too_low();
    const auto* join = std::get_if<metadata::Join>(&command.operation);
    if (join == nullptr) return std::nullopt;
    for (const metadata::NodeRecord& node : catalogue.nodes()) {
        if (node.uuid == join->node.uuid || !node.has_address_of(join->node) || !is_heard(node.id)) continue;
        return Error(ErrorCode::already_exists,
                     fmt::format("node {} runs at {}: give this node an address of its own, or stop that one",
                                 node.id.value, Endpoint{node.host, node.peer_port}.to_string()));
    }
    return std::nullopt;
}

void PlannerSeat::describe(wire::GroupStatusAnswer& status) const {
    if (!leads()) return;
    status.settings = groups_.catalogue().settings();
    status.moves.waits = waits_;
}

}  // namespace quern::replica
