#include "system/replica/host/membership/planner_seat.h"

#include <fmt/format.h>

#include "system/base/planted/planted_bug.h"
#include "system/base/size_text.h"
#include "system/base/tuning.h"
#include "system/metadata/validate.h"

namespace quern::replica {

namespace {

constexpr size_t told_max = 100;  // moves of groups in a status, and as many of queues

// A node that has just died is still heard of for some pings. So a lost node returns only by a report that is new.
bool is_return(const metadata::Plan::Step& step) {
    const auto* change = std::get_if<metadata::SetNodeState>(&step.command);
    return change != nullptr && change->state == metadata::NodeStateKind::active;
}

}  // namespace

bool PlannerSeat::leads() const {
    const GroupReplica* own = groups_.replica(metadata_group);
    return own != nullptr && own->status().leader_ready && groups_.catalogue().bootstrapped();
}

// Returns true if this node leads group 0. In each new term it forgets what it knew.
bool PlannerSeat::is_seated() {
    if (!leads()) return false;
    if (const Term term = groups_.replica(metadata_group)->status().term; std::exchange(office_.term, term) != term) {
        office_.since = office_.settled = host_.env().clock.now();
        heard_.clear();
        last_.waits.clear();
        last_.targets.clear();
        last_.version = {};
        loads_.clear();
        balancers_ = {};
        demand_ = {};
        queues_ = {};
        capacity_.reset();
    }
    return true;
}

// Without balancing, loads matter only while a group may need a place. That is also so if copies take long, since
// only the reports tell whether they stand still.
bool PlannerSeat::needs_loads() const {
    const metadata::ClusterRecord& settings = groups_.catalogue().settings();
    if (settings.level < elastic_level) return false;
    if (host_.env().clock.now() - office_.settled > host_.env().tuning.newcomer_patience) return true;
    return settings.balance == metadata::Balance::on || !groups_.catalogue().queues_with_parts().empty() ||
           std::ranges::any_of(groups_.catalogue().nodes(), [](const metadata::NodeRecord& node) {
               return node.state == metadata::NodeStateKind::draining || node.state == metadata::NodeStateKind::lost;
           });
}

void PlannerSeat::every_ping() {
    if (!is_seated()) return;
    if (std::ranges::all_of(groups_.catalogue().groups(), [](const auto& group) { return group.target.empty(); })) {
        office_.settled = host_.env().clock.now();
    }
    if (!needs_loads()) {
        loads_.clear();
        demand_ = {};
        capacity_.reset();
        return;
    }
    // A node that has just joined should not wait for its first replicas.
    const auto is_new = [this](NodeId node) { return is_heard(node) && !loads_.loads().nodes.contains(node); };
    // Nor should a queue wait for its minimum of partitions.
    const metadata::Catalogue& catalogue = groups_.catalogue();
    const bool hurries = hurried_at_ != catalogue.version() && lacks_partitions(catalogue);
    if (hurries) hurried_at_ = catalogue.version();
    loads_.every_ping(hurries || std::ranges::any_of(links_.nodes(), is_new));
}

// Each further part needs a group of its own. One more is kept ready for a busy queue that may get another part.
static size_t groups_for_parts(const metadata::Catalogue& catalogue, const metadata::Loads& loads) {
    size_t count = 0;
    for (const QueueId id : catalogue.queues_with_parts()) {
        const metadata::QueueRecord& queue = *catalogue.find_queue(id);
        count += std::max<size_t>(queue.parts.all.size(), queue.policies->min_partitions) - 1;
    }
    for (const auto& [id, report] : loads.groups) {
        for (const metadata::QueueLoad& queue : report.load.busiest) {
            const metadata::QueueRecord* record = catalogue.find_queue(queue.id);
            if (record == nullptr || !record->parts.version || record->is_further_part()) continue;
            count += record->parts.all.size() < record->attributes.partitions ? 1 : 0;
        }
    }
    return count;
}

metadata::PlannerInput PlannerSeat::input() {
    const Instant now = host_.env().clock.now();
    const Tuning& tuning = host_.env().tuning;
    const metadata::Catalogue& catalogue = groups_.catalogue();
    metadata::PlannerInput input;
    input.settings = catalogue.settings();
    // Nodes that fall silent together are missed some pings apart, and the first must not look like a single failure.
    input.settings.replace_after_ms =
        std::max(input.settings.replace_after_ms, (links_.ping_patience() * 2).to_milliseconds());
    input.nodes = catalogue.nodes();
    input.groups = catalogue.groups();
    std::erase_if(input.groups, [](const metadata::GroupRecord& group) { return group.has_ended(); });
    input.reports = reports(input.nodes);
    input.loads = loads_.loads();
    input.queues = catalogue.queue_count() + catalogue.topic_count() + groups_for_parts(catalogue, input.loads);
    for (auto& [id, report] : input.reports) {
        const bool lost = catalogue.find_node(id)->state == metadata::NodeStateKind::lost;
        if (lost && !input.loads.nodes.contains(id)) report.silent_ms = std::max<int64_t>(report.silent_ms, 1);
    }
    rests_.add_to(input, now, tuning);
    input.groups_received_at_once = tuning.groups_received_at_once;
    input.newcomer_patience_ms = tuning.newcomer_patience.to_milliseconds();
    return input;
}

void PlannerSeat::act() {
    if (!is_seated()) return;
    const Instant now = host_.env().clock.now();
    const metadata::Catalogue& catalogue = groups_.catalogue();
    // Who has just taken office may know nothing yet, and an empty list of live nodes is not a small cluster.
    if (proposals_ > 0 || now < office_.since + links_.ping_patience()) return;
    // Planning goes on until the level can rise: the node that holds it back may be dead, and need replacing.
    const Instant since = now - host_.env().tuning.level_rest;
    if (catalogue.settings().level < level_max_ && office_.since <= since && !lacks_level(level_max_, since)) {
        return propose(metadata::SetCluster{metadata::Setting::level, level_max_},
                       fmt::format("the cluster's level rises to {}", level_max_));
    }
    if (needs_loads() && loads_.loads().nodes.empty()) return;
    std::map<NodeId, metadata::NodeReport> known = reports(catalogue.nodes());
    // How long a node has been silent changes all the time. That is worth one plan in a second.
    for (auto& [id, report] : known) report.silent_ms = (report.silent_ms + 999) / 1000;
    if (last_.version == catalogue.placement_version() && last_.reports == known) return;
    last_.version = catalogue.placement_version();
    last_.reports = std::move(known);
    metadata::Plan plan = metadata::make_plan(input());
    last_.waits = std::move(plan.waits);
    for (metadata::Plan::Step& step : plan.steps) {
        if (is_return(step)) continue;
        if (const auto* move = std::get_if<metadata::SetTarget>(&step.command)) {
            rests_.moves(move->group, now);
            last_.targets[move->group] = {move->nodes, step.text};
        }
        std::visit([&](auto& command) { propose(std::move(command), std::move(step.text)); }, step.command);
    }
}

void PlannerSeat::on_loads() {
    if (!is_seated()) return;
    const Instant now = host_.env().clock.now();
    for (const auto& [id, report] : loads_.loads().groups) {
        if (!report.leader) continue;
        for (const NodeId node : report.load.stalled) {
            if (groups_.catalogue().find_node(node) != nullptr) rests_.stalls(node, now);
        }
    }
    rests_.note_leaders(loads_.loads());
    const metadata::PlannerInput known = input();
    last_.version = {};
    for (const metadata::GroupRecord& group : known.groups) {
        if (!group.target.empty()) rests_.moves(group.id, now);  // its rest begins when it has arrived
    }
    const int64_t seated_ms = (now - office_.since).to_milliseconds();
    const int64_t patience_ms = host_.env().tuning.spare_nodes_patience.to_milliseconds();
    capacity_ = demand_.take(known, seated_ms, patience_ms);
    if (const std::optional<std::vector<uint32_t>> busy = balancers_.pure_loads(now)) {
        capacity_->balancers_wanted = demand_.take_balancers(*busy, seated_ms, patience_ms);
        capacity_->balancers = static_cast<uint32_t>(busy->size());
    }
    if (now < office_.since + links_.ping_patience()) return;
    if (std::ranges::count(known.nodes, metadata::NodeStateKind::lost, &metadata::NodeRecord::state) > 0) {
        for (metadata::Plan::Step& step : metadata::make_plan(known).steps) {
            if (is_return(step)) propose(std::get<metadata::SetNodeState>(step.command), std::move(step.text));
        }
    }
    for (const metadata::HandOver& step : metadata::plan_leaders(known)) hand_over(step);
    act();
    // The catalogue would refuse every step.
    const metadata::Upkeep& upkeep = groups_.catalogue().settings().upkeep;
    if (upkeep.cut.ms != 0 && upkeep.has_cut(links_.clock().shown_time(now).value_or(ClusterTime{}))) return;
    propose_all(queues_.plan(groups_.catalogue(), known, now, host_.env().tuning));
}

void PlannerSeat::propose_all(metadata::Plan plan) {
    for (metadata::Plan::Step& step : plan.steps) {
        std::visit([&](auto& command) { propose(std::move(command), std::move(step.text)); }, step.command);
    }
}

// Nobody waits for the outcome. The next reports show it.
void PlannerSeat::hand_over(const metadata::HandOver& step) {
    const Instant now = host_.env().clock.now();
    rests_.changes_leader(step.group, step.to, now);
    host_.env().log.write(LogLevel::info, {"planner", "step"}, step.text);
    if (step.from != host_.self()) {
        return links_.ask(step.from, wire::FrameKind::query,
                          wire::encode(wire::Query(wire::TransferLeader{step.group, step.to})),
                          now + links_.ping_patience(), [](const Result<wire::Frame>&) {});
    }
    GroupReplica* group = groups_.replica(step.group);
    if (group != nullptr && group->started()) (void)group->transfer_leadership(step.to);
}

void PlannerSeat::propose(decltype(metadata::Command::operation) operation, std::string text) {
    ++proposals_;
    metadata::Command command;
    const bool of_partitions =
        std::holds_alternative<metadata::AddPart>(operation) || std::holds_alternative<metadata::ClosePart>(operation);
    command.operation = std::move(operation);
    auto done = [this, of_partitions, text = std::move(text)](Result<metadata::Reply> reply) {
        --proposals_;
        last_.version = {};
        if (!reply || std::holds_alternative<Error>(reply->result)) return;
        Env& env = host_.env();
        env.log.write(LogLevel::info, {"planner", "change"}, text);
        // A plan has one step for each queue, and a queue below its minimum needs no new reports for the next.
        if (!of_partitions) return;
        env.loop.post(guard_.wrap([this, &env] {
            if (proposals_ > 0 || !is_seated() || !lacks_partitions(groups_.catalogue())) return;
            propose_all(queues_.plan_partitions(groups_.catalogue(), input(), env.clock.now(), env.tuning));
        }));
    };
    groups_.metadata().submit(std::move(command), guard_.wrap(std::move(done)));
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
        // Silence counts from when this planner began to listen.
        const Duration presumed = Duration::seconds(PLANTED(plans_without_reports) ? 3'600 : 0);
        Instant& heard = heard_.try_emplace(node.id, now - presumed).first->second;
        metadata::NodeReport& report = reports[node.id];
        if (is_heard(node.id)) {
            heard = now;
        } else {
            report.silent_ms = std::max<int64_t>(1, (now - heard).to_milliseconds());
        }
        report.has_room = host_.room(node.id).disk_bytes == Room::plenty;
        report.impairments = links_.impairments(node.id);
    }
    return reports;
}

NodeId PlannerSeat::lacks_level(uint32_t level, Instant since) const {
    for (const NodeId peer : links_.nodes()) {
        const auto [highest, up_since] = links_.level(peer);
        if (highest < level || up_since > since) return peer;
    }
    return {};
}

std::optional<Error> PlannerSeat::objection(const metadata::Command& command) const {
    const metadata::Catalogue& catalogue = groups_.catalogue();
    const GroupReplica* own = groups_.replica(metadata_group);
    if (const auto* join = std::get_if<metadata::Join>(&command.operation); join != nullptr && own != nullptr) {
        for (const metadata::NodeRecord& node : catalogue.nodes()) {
            if (node.uuid == join->node.uuid || !node.has_address_of(join->node) || !is_heard(node.id)) continue;
            // A joining node never dials its own address, so a follower must refuse that of the leader.
            if (!leads() && node.id != own->status().leader) continue;
            return Error(ErrorCode::already_exists,
                         fmt::format("node {} is running at {}: give this node its own address, or stop that one",
                                     node.id.value, Endpoint{node.host, node.peer_port}.to_string()));
        }
    }
    if (!leads()) return std::nullopt;
    const auto* set = std::get_if<metadata::SetCluster>(&command.operation);
    if (set != nullptr && set->setting == metadata::Setting::level && set->value > catalogue.settings().level) {
        if (set->value > level_max_) {
            return Error(
                ErrorCode::invalid_argument,
                fmt::format("this version supports feature levels up to {}; upgrade all nodes first", level_max_));
        }
        const NodeId node = lacks_level(static_cast<uint32_t>(set->value), Instant::never());
        if (!node) return std::nullopt;
        return Error(
            ErrorCode::invalid_argument,
            fmt::format("node {} does not answer, or its version does not support level {}: start or upgrade it",
                        node.value, set->value));
    }
    // A node of an earlier version would stop at such an entry.
    const uint32_t needed = set != nullptr ? elastic_level : metadata::level_needed(command);
    if (catalogue.settings().level < needed) return metadata::level_too_low(needed);
    return std::nullopt;
}

void PlannerSeat::take_announcement(const wire::Announcement& balancer, wire::WatchAnswer& answer) {
    if (is_seated()) balancers_.take(balancer, host_.env().clock.now(), answer);
}

void PlannerSeat::describe_groups(wire::Moves& moves) const {
    const metadata::Catalogue& catalogue = groups_.catalogue();
    std::map<NodeId, uint64_t> leaving;
    for (const metadata::GroupRecord& group : catalogue.groups()) {
        const metadata::GroupLoad* load = loads_.loads().of(group.id);
        const uint64_t bytes = load == nullptr ? 0 : load->bytes;
        for (const NodeId node : group.replicas) {
            if (catalogue.find_node(node)->state != metadata::NodeStateKind::active) leaving[node] += bytes;
        }
        const auto decided = last_.targets.find(group.id);
        if (decided == last_.targets.end() || decided->second.first != group.target) continue;
        if (moves.next.size() >= told_max) continue;
        moves.next.push_back(decided->second.second + (bytes == 0 ? "" : " (" + size_text(bytes) + ")"));
    }
    for (const auto& [node, bytes] : leaving) {
        moves.leaving_mib[node] = static_cast<uint32_t>(std::min<uint64_t>(bytes >> 20, UINT32_MAX));
    }
}

void PlannerSeat::describe(wire::GroupStatusAnswer& status) const {
    if (!leads()) return;
    status.settings = groups_.catalogue().settings();
    status.moves.waits = last_.waits;
    std::ranges::copy(queues_.waits(), std::back_inserter(status.moves.waits));
    status.moves.capacity = capacity_;
    describe_groups(status.moves);
    for (const QueueId id : groups_.catalogue().moving_queues()) {
        const metadata::QueueRecord& queue = *groups_.catalogue().find_queue(id);
        if (!queue.move || queue.is_ending() || status.moves.under_way.size() >= told_max) continue;
        status.moves.under_way.push_back(fmt::format("queue {} moves from group {} to group {}", queue.name.name,
                                                     queue.group.value, queue.other.value));
    }
}

}  // namespace quern::replica
