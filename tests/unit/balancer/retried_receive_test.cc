// Tests what the client of a partitioned queue learns of the balancer's own retries.
#include <gtest/gtest.h>

#include "tests/unit/balancer/routing.h"

namespace quern::balancer {
namespace {

TEST_F(Routing, an_empty_receive_from_a_partition_is_in_doubt_only_after_a_retry) {
    metadata::CreateQueue creation{record.name, {}, {}};
    creation.name.name = "spread";
    creation.attributes.partitions = 2;
    record = std::get<metadata::QueueRecord>(cluster.change(creation).result);
    cluster.change(metadata::AddPart{record.id, record.group, record.version});
    leader = cluster.leaders.at(record.group);
    bool loses_response = false;
    script_leader([&](const Forwarded&) {
        wire::Response empty;
        empty.body = wire::ReceiveResponse{};
        return std::optional(std::exchange(loses_response, false) ? refusal(ErrorCode::outcome_unknown) : empty);
    });
    wire::Request request = on_queue(record.id, wire::ReceiveRequest{1, 0});
    request.parts_known = std::get<wire::PartsResponse>(admin->ask(request).value().body).parts.version;
    for (const bool retries : {false, true}) {
        loses_response = retries;
        request.token = token(++seq);
        const Error error = admin->ask(request).value().error;
        EXPECT_EQ(error.code, ErrorCode::ok) << error.to_string();
        EXPECT_EQ(error.outcome == Outcome::unknown, retries);
    }
}

}  // namespace
}  // namespace quern::balancer
