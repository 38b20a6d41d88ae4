// A healthy cluster with one data group. The test asks its leader directly, as a balancer would. That is cheap, so a
// test can make very many requests.
#pragma once

#include <map>

#include "system/replica/host/peer_requests.h"
#include "system/replica/service/queue_service.h"
#include "tests/unit/node/cluster_fixture.h"

namespace quern::sim {

struct LeaderFixture : ClusterFixture {
    static constexpr GroupId group{1};

    explicit LeaderFixture(const DiskOptions& disk = {}, uint32_t replication = 3)
        : LeaderFixture(ClusterShape{.data_groups = 1, .replication = replication, .disk = disk}) {}
    explicit LeaderFixture(const ClusterShape& shape) : ClusterFixture(shape) {}

    replica::ReplicaHost& leader() { return *cluster.leader_of(group); }

    // Returns the request as a balancer forwards it to the group's leader.
    wire::Forward forward_of(wire::Operation operation, const Token& token = {}, UserId principal = UserId(1),
                             bool first_attempt = false) {
        wire::Request request;
        request.first_attempt = first_attempt;
        request.token = token;
        request.operation = std::move(operation);
        const wire::Encoded encoded = wire::encode(request);
        BufferChain body(encoded.head);
        body.append(encoded.attachments);
        wire::Forward forward;
        forward.request = body.flatten();
        const queue::GroupState& state = leader().data(group)->state();
        forward.header.group = group;
        forward.header.queue = state.queues().at(0);
        forward.header.record_version = state.record_version(forward.header.queue);
        forward.header.authorised_at = leader().catalogue().version();
        forward.header.principal = principal;
        forward.header.deadline_ms = 10'000;
        forward.header.first_attempt = first_attempt;
        forward.header.request_head_bytes = static_cast<uint32_t>(encoded.head.size());
        return forward;
    }
    void ask(size_t count, const wire::Forward& forward) {
        for (size_t i = 0; i < count; ++i) {
            leader().requests().forward(forward, [this](const wire::Encoded& answer) { take(answer); });
        }
    }
    void take(const wire::Encoded& answer) {
        const auto head_bytes = static_cast<uint32_t>(answer.head.size());
        BufferChain body(answer.head);
        body.append(answer.attachments);
        Result<wire::Response> response = wire::decode_response(body.flatten(), head_bytes);
        ++answers[response ? response->error.code : response.error().code];
        if (response) last_answer = std::move(*response);
    }
    size_t answered() const {
        size_t sum = 0;
        for (const auto& [code, count] : answers) sum += count;
        return sum;
    }

    std::map<ErrorCode, size_t> answers;
    wire::Response last_answer;
};

}  // namespace quern::sim
