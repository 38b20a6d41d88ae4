#include "harness/settle/rest.h"

#include <algorithm>

#include <fmt/format.h>

#include "harness/settle/replica_difference.h"
#include "harness/testbed/awaited_call.h"

namespace quern::harness {

namespace {

constexpr Duration rest_within = Duration::seconds(60);

// A leader that has room for only a few reads refuses some of the watches of a resting cluster, and balancers rightly
// ask other replicas then. If they also close idle links within seconds, they have to connect again and again.
bool balancers_redial(TestBed& bed) {
    const Tuning& tuning = bed.cluster().shape().tuning;
    return tuning.reads_pending_max < Tuning{}.reads_pending_max && tuning.idle_link_time < rest_within &&
           bed.cluster().storage_machines().size() > tuning.linked_nodes_min;
}

int64_t links_made_on_demand(sim::Machine& machine) {
    return static_cast<int64_t>(machine.env().metrics.counter("balancer_links_made_on_demand_total").value);
}

// Counts what has been done so far, by the words that describe it. At rest no count grows.
std::map<std::string, int64_t> work_done(TestBed& bed, const std::vector<sim::Machine*>& machines, bool with_writes) {
    std::map<std::string, int64_t> done;
    const bool redials = balancers_redial(bed);
    for (sim::Machine* from : machines) {
        if (with_writes) {
            done[from->name() + " writes batches"] =
                static_cast<int64_t>(from->env().metrics.counter("wal_batches_total").value);
        }
        const std::string connects = from->name() + " connects to ";
        if (redials) done[connects + "others"] = -links_made_on_demand(*from);
        for (const sim::Machine* to : machines) {
            done[connects + (redials ? "others" : to->name())] +=
                static_cast<int64_t>(bed.world().fabric().streams_made(from->index(), to->index()));
        }
    }
    return done;
}

// Sessions are left out, since they expire without a log entry of their own.
uint64_t queue_memory_bytes(TestBed& bed, const std::vector<sim::Machine*>& machines) {
    uint64_t bytes = 0;
    for (const sim::Machine* machine : machines) {
        const replica::ReplicaHost* host = bed.cluster().host_on(*machine);
        if (host == nullptr) continue;
        for (const auto& [group, replica] : host->groups()) {
            const replica::QueueService* data = host->data(group);
            if (data != nullptr) bytes += data->state().memory_bytes() - data->state().session_memory_bytes();
        }
    }
    return bytes;
}

// On a slow link the next ping leaves before the last one is answered. Replicas and balancers both ping.
uint64_t lasting_pings(TestBed& bed, const sim::Machine& from) {
    const sim::ClusterShape& shape = bed.cluster().shape();
    node::Node& node = *bed.cluster().node_on(from);
    std::vector<Duration> intervals;
    if (node.host() != nullptr) intervals.push_back(shape.ping_interval);
    if (node.balancer() != nullptr) intervals.push_back(shape.tuning.balancer_ping_interval);
    const auto one_way = [&](const sim::Machine& one, const sim::Machine& other) {
        return bed.world().fabric().link_options(one.index(), other.index()).latency.least;
    };
    uint64_t pings = 0;
    for (const sim::Machine* to : bed.cluster().storage_machines()) {
        const Duration round_trip = one_way(from, *to) + one_way(*to, from);
        for (const Duration each : intervals) {
            if (round_trip * 4 < each) continue;
            pings += static_cast<uint64_t>((round_trip.ns + each.ns - 1) / each.ns);
        }
    }
    return pings;
}

// A voter that has not heard of its removal stays in the joint configuration, and asks for votes until its copy is
// erased. Returns what that adds to this kind of the host's work, which is a sum of masks.
uint64_t work_of_cancelled_copies(TestBed& bed, const replica::ReplicaHost* host, std::string_view what) {
    if (host == nullptr || what != "activities of a replica") return 0;
    const auto bit_of = [](replica::Activity activity) { return uint64_t{1} << static_cast<unsigned>(activity); };
    const uint64_t allowed = bit_of(replica::Activity::electing) | bit_of(replica::Activity::joint);
    uint64_t sum = 0;
    for (const auto& [group, replica] : host->groups()) {
        OpenWork work;
        if (is_cancelled_copy(bed.cluster(), *host, group)) replica->list_work(work);
        if (work.amounts().contains(what)) sum += work.amounts().at(what) & allowed;
    }
    return sum;
}

// Returns the open work of all these nodes, by machine and kind.
std::map<std::pair<std::string, std::string_view>, uint64_t> open_work(TestBed& bed,
                                                                       const std::vector<sim::Machine*>& machines) {
    std::map<std::pair<std::string, std::string_view>, uint64_t> all;
    for (const sim::Machine* machine : machines) {
        node::Node* node = bed.cluster().node_on(*machine);
        OpenWork work;
        if (node != nullptr && node->balancer() != nullptr) node->balancer()->list_work(work);
        if (node != nullptr && node->host() != nullptr) node->host()->list_work(work);
        for (const auto& [what, amount] : work.amounts()) {
            const bool only_pings = what == "requests on links" && amount <= lasting_pings(bed, *machine);
            const bool only_cancelled = amount == work_of_cancelled_copies(bed, node->host(), what);
            if (!only_pings && !only_cancelled) all[{machine->name(), what}] = amount;
        }
    }
    return all;
}

bool shows_reachable(const std::optional<wire::Response>& answer, const std::string& host) {
    const auto* status = answer ? std::get_if<wire::ClusterStatusResponse>(&answer->body) : nullptr;
    return status != nullptr && std::any_of(status->nodes.begin(), status->nodes.end(), [&host](const auto& node) {
               return node.record.host == host && node.reachable;
           });
}

// A status request makes the balancer reconnect, so it would hide a link that has stopped doing that by itself.
void check_links(TestBed& bed, const sim::Machine& machine, const std::vector<sim::Machine*>& machines) {
    node::Node* own = bed.cluster().node_on(machine);
    if (own == nullptr || own->balancer() == nullptr) return;
    for (const sim::Machine* other : machines) {
        const replica::ReplicaHost* host = bed.cluster().host_on(*other);
        if (host == nullptr || own->balancer()->connected(host->self())) continue;
        bed.found("L20", fmt::format("long after the heal {} has no link to {}", machine.name(), other->name()));
    }
}

}  // namespace

void check_rest(TestBed& bed, Supervisor& supervisor, const std::vector<sim::Machine*>& machines,
                bool leaders_may_move) {
    // A link is given up after three pings without an answer, so a shorter rest would not show that this goes on.
    const Duration length = std::max(Duration::seconds(2), bed.cluster().shape().ping_interval * 4);
    const auto busy = [&]() -> std::string {
        const auto before = work_done(bed, machines, !leaders_may_move);
        std::vector<int64_t> links;
        if (balancers_redial(bed)) {
            for (sim::Machine* machine : machines) links.push_back(links_made_on_demand(*machine));
        }
        supervisor.wait(length);
        for (const auto& [what, count] : work_done(bed, machines, !leaders_may_move)) {
            if (count > before.at(what)) return what + ", though no client asks for anything";
        }
        for (size_t i = 0; i < links.size(); ++i) {
            if (links_made_on_demand(*machines[i]) > links[i])
                bed.tell("rest", machines[i]->name() + " redials, which its small limits excuse");
        }
        return {};
    };
    // Expired deduplication ids are freed by one log entry every ten seconds, for minutes after the last send.
    for (uint64_t bytes = UINT64_MAX; queue_memory_bytes(bed, machines) < bytes;) {
        bytes = queue_memory_bytes(bed, machines);
        if (supervisor.poll([&] { return busy().empty(); }, rest_within / 2, {})) return;
    }
    supervisor.eventually("L20", busy, rest_within / 2, {});
}

// Pings and watches come and go. So each kind of work has to be gone once, not all at the same time.
void check_work_ends(TestBed& bed, Supervisor& supervisor, const std::vector<sim::Machine*>& machines) {
    auto left = open_work(bed, machines);
    const auto unfinished = [&]() -> std::string {
        const auto now = open_work(bed, machines);
        std::erase_if(left, [&now](const auto& work) { return !now.contains(work.first); });
        if (left.empty()) return {};
        const auto& [machine, what] = left.begin()->first;
        return fmt::format("{} never gets rid of its {} ({})", machine, what, left.begin()->second);
    };
    constexpr Duration every = Duration::milliseconds(37);  // no period of a node is a multiple of this
    supervisor.eventually("L24", unfinished, rest_within, every);
}

void check_reach(TestBed& bed, client::Client& client, const std::vector<sim::Machine*>& machines) {
    const std::vector<Endpoint> endpoints = bed.cluster().client_endpoints();
    for (size_t i = 0; i < endpoints.size() && bed.clock().time_left(); ++i) {
        if (std::count(machines.begin(), machines.end(), bed.world().find(endpoints[i].host)) == 0) continue;
        check_links(bed, *bed.world().find(endpoints[i].host), machines);
        wire::Request request;
        request.operation = wire::ClusterStatusRequest{};
        AwaitedCall call(client, std::move(request), {rest_within, i});
        bed.clock().run_until([&call] { return call.answer().has_value(); }, rest_within);
        for (const sim::Machine* node : machines) {
            if (bed.cluster().host_on(*node) == nullptr || shows_reachable(call.answer(), node->name())) continue;
            if (!bed.clock().time_left()) return;
            bed.found("L20", fmt::format("long after the heal {} does not hear {}", endpoints[i].host, node->name()));
        }
    }
}

}  // namespace quern::harness
