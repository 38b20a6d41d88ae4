// The tours through the record of a queue, through its messages, and through the cluster's status.
#include <algorithm>
#include <map>
#include <optional>

#include <fmt/format.h>

#include "harness/plan/small_limits.h"
#include "harness/scenarios/tours.h"
#include "harness/testbed/judging.h"
#include "system/metadata/validate.h"

namespace quern::harness {

namespace {

constexpr int64_t one_hour_ms = 3'600'000;

// The ranges of docs/concepts/guarantees.md, in the order of metadata::attribute_table(). The attributes from
// `partitions` on are left to hot_queue.h and harness/workload/feature_mix.h.
constexpr std::pair<int64_t, int64_t> ranges[] = {{1'024, 1 << 20},
                                                  {0, INT64_MAX},
                                                  {0, INT64_MAX},
                                                  {0, 1},
                                                  {0, 12 * one_hour_ms},
                                                  {0, 100 * 365 * 24 * one_hour_ms},
                                                  {60'000, 14 * 24 * one_hour_ms},
                                                  {0, 20'000},
                                                  {1, 1'000'000'000}};

// Returns how many of the first `asked` messages a receive brings.
uint32_t count_that_fits(const std::vector<queue::SendEntry>& sent, uint32_t asked, uint64_t bytes_max) {
    uint64_t bytes = sent[0].content.size();
    uint32_t count = 1;
    for (; count < asked; ++count) {
        bytes += sent[count].content.size();
        if (bytes > bytes_max) break;
    }
    return count;
}

struct Placement {
    CatalogueVersion version;
    std::map<GroupId, NodeId> leaders;
    bool operator==(const Placement&) const = default;
};

// Returns nothing while a group is being created, moved or retired, or has no leader.
std::optional<Placement> stable_placement(sim::Cluster& cluster) {
    const replica::ReplicaHost* planner = cluster.leader_of(metadata_group);
    if (planner == nullptr) return std::nullopt;
    Placement placement{planner->catalogue().placement_version(), {}};
    for (const metadata::GroupRecord& group : planner->catalogue().groups()) {
        if (group.has_ended() && group.held.empty()) continue;
        const replica::ReplicaHost* leader = cluster.leader_of(group.id);
        if (leader == nullptr || group.has_ended() || !group.target.empty() || !group.leaving.empty())
            return std::nullopt;
        placement.leaders[group.id] = leader->self();
    }
    return placement;
}

}  // namespace

void Tours::records() {
    wire::CreateQueueRequest creation{queue_attributes(bed_.plan(), 100 + random_.below(50)), {}};
    for (uint64_t left = random_.below(4); left > 0; --left)
        creation.tags[std::string(left, 'k')] = std::string(left - 1, 'v');
    const metadata::QueueRecord made = ask<wire::QueueResponse>(creation).record;
    expect(made.name == metadata::QueueName{metadata::default_account, name_} &&
               made.attributes == creation.attributes && made.tags == creation.tags &&
               made.state == metadata::QueueStateKind::active,
           "a new queue is not as it was asked for");
    expect(made.id && made.group && made.owner && made.created.ms > 0 && made.modified == made.created,
           "a new queue has no id, group, owner or time");
    expect(ask<wire::QueueResponse>(creation).record == made, "creating a queue again gives another record");
    creation.attributes.retention_ms += 1;
    const std::string difference =
        fmt::format("retention_ms is {}, not {}", made.attributes.retention_ms, creation.attributes.retention_ms);
    expect(
        call(client_, creation, {ErrorCode::queue_already_exists}).error.detail.find(difference) != std::string::npos,
        "a refusal does not say in what the queue differs");
    expect(ask<wire::QueueStatusResponse>(wire::QueueStatusRequest{}).record == made, "a status has another record");

    // One attribute changes, though the request has other values for all.
    const std::vector<metadata::AttributeInfo>& table = metadata::attribute_table();
    QUERN_ASSERT(table[std::size(ranges)].name == "partitions");
    const size_t which = random_.below(std::size(ranges));
    const metadata::AttributeInfo& attribute = table[which];
    const auto [least, most] = ranges[which];
    const int64_t value = random_.below(2) == 0 ? least : most;
    QueueAttributes asked = creation.attributes, expected = made.attributes;
    metadata::set_attribute_value(asked, attribute, value);
    metadata::set_attribute_value(expected, attribute, value);
    const metadata::QueueRecord changed =
        ask<wire::QueueResponse>(wire::SetAttributesRequest{asked, attribute.bit}).record;
    expect(changed.attributes == expected && changed.tags == made.tags && changed.id == made.id &&
               changed.created == made.created && changed.modified >= made.modified &&
               (changed.version > made.version) == (expected != made.attributes),
           "a change of one attribute gives another record");
    expect(ask<wire::QueueResponse>(wire::CreateQueueRequest{}).record == changed,
           "a create that names no attribute does not give the existing queue");
    metadata::set_attribute_value(asked, attribute, value == most && most < INT64_MAX ? most + 1 : least - 1);
    const bool encodable = attribute.name != "overflow";
    if (encodable) refused(wire::SetAttributesRequest{asked, attribute.bit}, ErrorCode::invalid_attribute);

    refused(wire::SetOwnerRequest{name_}, ErrorCode::user_does_not_exist);
    new_key(wire::CreateUserRequest{name_, ""});
    const UserId user = listed_user().id;
    const metadata::QueueRecord given = ask<wire::QueueResponse>(wire::SetOwnerRequest{name_}).record;
    expect(given.owner == user && given.attributes == expected, "a queue has not the owner that it was given");
    expect(ask<wire::QueueStatusResponse>(wire::QueueStatusRequest{}).record == given, "a status has an old record");
    const auto page = ask<wire::ListQueuesResponse>(wire::ListQueuesRequest{name_, "", 1});
    expect(page.names == std::vector{name_} && page.owners == std::vector{user} && !page.more,
           "a list lacks a queue or its owner");
    ask(wire::DeleteUserRequest{name_});

    expect(ask<wire::QueueResponse>(wire::DeleteQueueRequest{}).record.id == made.id, "another queue was deleted");
    refused(wire::QueueStatusRequest{}, ErrorCode::queue_does_not_exist);
    refused(wire::DeleteQueueRequest{}, ErrorCode::queue_does_not_exist);
}

void Tours::expect_shown(const std::vector<wire::ReceivedMessage>& shown, const std::vector<queue::SendEntry>& sent) {
    // A message whose body is damaged may be left out.
    if (shown.size() < sent.size() && check_options(bed_.plan(), faults_.faults()).damage) lost_ = true;
    const auto same = [](const wire::ReceivedMessage& message, const queue::SendEntry& entry) {
        const ByteSpan content = message.content.span();
        return message.body_bytes == entry.body_bytes &&
               std::equal(content.begin(), content.end(), entry.content.begin(), entry.content.end());
    };
    expect(shown.size() == sent.size(), "an answer has not all the messages that it could have");
    expect(lost_ || std::equal(shown.begin(), shown.end(), sent.begin(), same),
           "a message has other bytes, or another part of them is its body");
}

void Tours::messages() {
    wire::CreateQueueRequest creation;
    creation.attributes.visibility_ms = 12 * one_hour_ms;
    ask<wire::QueueResponse>(creation);
    // What follows the body in a content are the message's attributes.
    std::string bytes(random_.below(8) == 0 ? 200'000 : 2'000, '\0');
    for (size_t at = 0; at < bytes.size(); at += 1 + at / 100) bytes[at] = static_cast<char>(random_.next());
    std::vector<queue::SendEntry> sent(3 + random_.below(random_.below(8) == 0 && bytes.size() == 2'000 ? 150 : 6));
    uint64_t sent_bytes = 0;
    for (queue::SendEntry& entry : sent) {
        entry.content = as_bytes(bytes).subspan(random_.below(bytes.size() + 1));
        entry.body_bytes = static_cast<uint32_t>(random_.below(entry.content.size() + 1));
        sent_bytes += entry.content.size();
    }
    const auto results = ask<wire::SendResponse>(wire::SendRequest{sent}).results;
    expect(results.size() == sent.size(), "a send has not one result for each message");
    wait(Duration::milliseconds(static_cast<int64_t>(random_.below(2'000))));  // for snapshots and restarts

    // A receive that takes all and is repeated finds the queue empty, and must get its messages all the same.
    const auto asked = static_cast<uint32_t>(random_.below(2) == 0 ? sent.size() : 1 + random_.below(sent.size()));
    const auto received = ask<wire::ReceiveResponse>(wire::ReceiveRequest{asked, 0, -1}).messages;
    const uint32_t count = count_that_fits(sent, asked, bed_.cluster().shape().tuning.received_bytes_max);
    // If its session was pushed out meanwhile, the repetition looks like a new receive.
    const RunPlan& plan = bed_.plan();
    if (received.empty() && (plan.sessions_max != 0 || plan.small_tables != 0 || throttles(plan.limits))) lost_ = true;
    expect_shown(received, {sent.begin(), sent.begin() + count});
    if (lost_) return;
    const auto peeked = ask<wire::PeekResponse>(wire::PeekRequest{results[0].seq, 1000}).messages;
    std::vector<wire::ReceivedMessage> shown;
    for (const auto& one : peeked) shown.push_back(one.message);
    expect_shown(shown, sent);
    for (size_t i = 0; i < peeked.size() && !lost_; ++i) {
        const auto state = i < count ? queue::MessageState::leased : queue::MessageState::ready;
        const wire::ReceivedMessage& message = peeked[i].message;
        expect(peeked[i].state == static_cast<uint8_t>(state) && message.seq == results[i].seq &&
                   message.receive_count == (i < count ? 1 : 0) && message.sent == received[0].sent &&
                   message.receipt == wire::ReceiptBytes{},
               "a peek shows a message in another state, or with a receipt");
        expect(i >= count || (message.leased_until == received[i].leased_until &&
                              message.first_received == received[i].first_received),
               "a peek shows other times than the receive");
    }

    const std::vector<ErrorCode> ok = {ErrorCode::ok};
    expect(ask<wire::DeleteResponse>(wire::DeleteRequest{{received.back().receipt}}).results == ok, "a delete fails");
    const auto status = ask<wire::QueueStatusResponse>(wire::QueueStatusRequest{});
    expect(status.counters.leased == count - 1 && status.counters.ready == sent.size() - count &&
               status.counters.deleted == 1 &&
               status.counters.live_bytes == sent_bytes - sent[count - 1].content.size(),
           "a status has other counters");
    expect(status.oldest_sent == received[0].sent && status.leader && status.now >= received[0].first_received,
           "a status has other times, or no leader");
    expect(ask<wire::PurgeResponse>(wire::PurgeRequest{}).purged == sent.size() - 1, "a purge miscounts");
    expect(ask<wire::PeekResponse>(wire::PeekRequest{}).messages.empty(), "a peek shows what was purged");
    ask<wire::QueueResponse>(wire::DeleteQueueRequest{});
}

void Tours::cluster() {
    const RunPlan& plan = bed_.plan();
    const auto counted = [this] {
        const replica::ReplicaHost* leader = bed_.cluster().leader_of(metadata_group);
        return leader == nullptr ? std::pair{CatalogueVersion{}, size_t{0}}
                                 : std::pair{leader->catalogue().version(), leader->catalogue().queue_count()};
    };
    const auto before = counted();
    const std::optional<Placement> placement = stable_placement(bed_.cluster());
    // Other nodes hear of the latest change with a heartbeat, and may skip one.
    wait(bed_.cluster().shape().heartbeat_interval * 4);
    const auto status = ask<wire::ClusterStatusResponse>(wire::ClusterStatusRequest{});
    if (!calm() || !has_usual_limits(plan)) return;
    expect(counted() != before || status.queues == before.second, "the cluster's status counts the queues wrong");
    // A planner that balances adds groups and moves leaders without any fault.
    const bool balances = bed_.cluster().shape().balance == metadata::Balance::on;
    if (balances && (!placement || placement != stable_placement(bed_.cluster()))) return;
    const int64_t groups = balances ? std::ssize(placement->leaders) : plan.data_groups + 1;
    const int64_t nodes = plan.founders > 0 ? plan.founders : plan.storage_nodes;
    expect(std::ssize(status.nodes) == nodes && std::ssize(status.groups) == groups && status.healthy &&
               status.version && status.users > 0 && status.cluster != ClusterId{},
           "the cluster's status lacks nodes, groups or users, or is not healthy");
    for (const auto& node : status.nodes) {
        expect(node.reachable && node.secrets.size() == 1 &&
                   node.record.host == "s" + std::to_string(node.record.id.value) &&
                   node.record.peer_port == sim::peer_port &&
                   node.record.client_port == (plan.balancers == 0 ? sim::client_port : 0),
               "the cluster's status has a node wrong");
    }
    for (const auto& group : status.groups) {
        const replica::ReplicaHost* leader = bed_.cluster().leader_of(group.id);
        expect(leader != nullptr && leader->self() == group.leader && group.term && group.commit &&
                   std::ssize(group.replicas) == (group.id == metadata_group ? nodes : plan.replication),
               "the cluster's status has a group wrong");
        for (const auto& replica : group.replicas) {
            expect(replica.reachable && replica.applied && replica.leader == (replica.node == group.leader),
                   "the cluster's status has a replica wrong");
        }
    }
}

}  // namespace quern::harness
