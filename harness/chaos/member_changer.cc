#include "harness/chaos/member_changer.h"

#include <algorithm>
#include <memory>

#include <fmt/format.h>

#include "harness/chaos/data_folder.h"

namespace quern::harness::chaos {

namespace {

constexpr Duration between_looks = Duration::milliseconds(100);
constexpr Duration member_call_timeout = Duration::seconds(3);

}  // namespace

Result<wire::Response> await_answer(RealWorkloadHost& workload_host, client::Client& client, wire::Request request,
                                    Duration timeout) {
    const auto answer = std::make_shared<std::optional<Result<wire::Response>>>();  // it may come after an interrupt
    client.call(std::move(request), [answer](Result<wire::Response> response) { *answer = std::move(response); },
                {timeout});
    workload_host.run_until([&answer] { return answer->has_value(); }, timeout * 2);
    if (!answer->has_value()) return fail(ErrorCode::timed_out, "no answer came");
    Result<wire::Response>& response = **answer;
    if (response && response->error.code != ErrorCode::ok) return fail(std::move(response->error));
    return std::move(response);
}

MemberChanger::MemberChanger(RealWorkloadHost& workload_host, const Hosts& hosts, NodeProcesses& nodes,
                             const ClusterFiles& files, client::Client& client, uint32_t founders)
    : workload_host_(workload_host), hosts_(hosts), nodes_(nodes), files_(files), client_(client) {
    for (uint32_t node = 1; node <= founders; ++node) staying_.insert(node);
}

// Returns the answer if the request was carried out.
std::optional<wire::Response> MemberChanger::ask(wire::Operation operation) {
    wire::Request request;
    request.operation = std::move(operation);
    Result<wire::Response> response = await_answer(workload_host_, client_, std::move(request), member_call_timeout);
    return response ? std::optional(std::move(*response)) : std::nullopt;
}

bool MemberChanger::set_state(NodeId id, metadata::NodeStateKind state) {
    return ask(wire::SetNodeStateRequest{{id, state, false}}).has_value();
}

Result<void> MemberChanger::await(int64_t until_ns, Callback<std::string(const Status&)> missing) {
    std::string last = "the cluster does not tell its status";
    do {
        const std::optional<wire::Response> response = ask(wire::ClusterStatusRequest{});
        const Status* status = response ? std::get_if<Status>(&response->body) : nullptr;
        if (status != nullptr && status->settings) {
            remove_drained(*status);
            last = missing(*status);
            if (last.empty()) return {};
        }
        workload_host_.run_for(between_looks);
    } while (workload_host_.now_ns() < until_ns && !workload_host_.interrupted());
    return fail(ErrorCode::timed_out, std::move(last));
}

void MemberChanger::pass_time(int64_t until_ns) {
    if (!draining_.empty()) (void)await(until_ns, [this](const Status&) { return draining_.empty() ? "" : "drains"; });
    const int64_t left_ns = until_ns - workload_host_.now_ns();
    if (left_ns > 0) workload_host_.run_for(Duration::nanoseconds(left_ns));
}

void MemberChanger::remove_drained(const Status& status) {
    for (auto at = draining_.begin(); at != draining_.end();) {
        const NodeId id = at->second;
        const bool empty = status.groups_on(id) == 0;
        if (empty) nodes_.expect_end(at->first);
        const bool listed = std::ranges::any_of(status.nodes, [id](const Status::Node& node) {
            return node.record.id == id && node.record.state != metadata::NodeStateKind::removed;
        });
        if (!empty || (listed && !set_state(id, metadata::NodeStateKind::removed))) {
            ++at;
            continue;
        }
        workload_host_.tell(host_name(at->first), "members", fmt::format("node {} is removed", id.value));
        nodes_.retire(at->first);
        at = draining_.erase(at);
    }
}

NodeId MemberChanger::id_on(const Status& status, uint32_t node) const {
    const std::string address = hosts_.peer_endpoint_for_all(node).host;
    for (const Status::Node& one : status.nodes) {
        const bool gone = one.record.state == metadata::NodeStateKind::removed || wiped_.contains(one.record.id);
        if (one.record.host == address && !gone) return one.record.id;
    }
    return {};
}

// Names a node that has not joined, or whose lost replicas are not rebuilt; empty if there is none.
std::string MemberChanger::unreplaced(const Status& status) const {
    for (const uint32_t node : staying_) {
        if (!id_on(status, node)) return host_name(node) + " has not joined";
    }
    for (const Status::Node& one : status.nodes) {
        if (!wiped_.contains(one.record.id) || one.record.state == metadata::NodeStateKind::removed) continue;
        return fmt::format("node {} has lost its disk, and is not replaced", one.record.id.value);
    }
    return {};
}

Result<void> MemberChanger::drain(uint32_t node, int64_t until_ns) {
    return await(until_ns, [this, node](const Status& status) -> std::string {
        const NodeId id = id_on(status, node);
        if (!id) return host_name(node) + " has not joined";
        if (!set_state(id, metadata::NodeStateKind::draining)) return host_name(node) + " cannot be drained";
        staying_.erase(node);
        draining_[node] = id;
        return {};
    });
}

Result<void> MemberChanger::wipe(uint32_t node, int64_t until_ns) {
    NodeId id;
    Result<void> done = await(until_ns, [this, node, &id](const Status& status) {
        id = id_on(status, node);
        return unreplaced(status);
    });
    if (!done) return done;
    wiped_.insert(id);
    nodes_.take_down(node);
    done = remove_data_folder(files_.data_folder(node));
    nodes_.bring_up(node);
    return done;
}

Result<void> MemberChanger::begin(const MemberChange& change, int64_t until_ns) {
    if (change.kind == FaultClass::drain) return drain(change.node, until_ns);
    if (change.kind == FaultClass::wipe) return wipe(change.node, until_ns);
    staying_.insert(change.node);
    nodes_.put_into_service(change.node);
    return {};
}

Result<void> MemberChanger::await_spread(int64_t until_ns) {
    return await(until_ns, [this](const Status& status) -> std::string {
        if (std::string missing = unreplaced(status); !missing.empty()) return missing;
        const auto has_data = [&](uint32_t node) {
            return std::ranges::any_of(status.groups, [id = id_on(status, node)](const Status::Group& group) {
                return group.id != metadata_group && std::ranges::count(group.replicas, id, &Status::Replica::node) > 0;
            });
        };
        const auto idle = std::ranges::find_if_not(staying_, has_data);
        return idle == staying_.end() ? "" : host_name(*idle) + " gets no data";
    });
}

Result<void> MemberChanger::await_rest(int64_t until_ns) {
    return await(until_ns, [this](const Status& status) -> std::string {
        if (std::string missing = unreplaced(status); !missing.empty()) return missing;
        if (!draining_.empty()) return host_name(draining_.begin()->first) + " is not drained and removed";
        for (const Status::Group& group : status.groups) {
            if (!group.target.empty() || !group.leaving.empty()) return fmt::format("group {} moves", group.id.value);
        }
        return status.healthy ? "" : "the cluster is not healthy";
    });
}

}  // namespace quern::harness::chaos
