// A full disk accepts sends again after messages are deleted, and status says what clients experience meanwhile. All
// sizes are those of production divided by 256, so `mib` stands for one of its MiB.
#include <fmt/format.h>

#include <set>

#include "system/replica/group/group_replica.h"
#include "system/replica/service/message_room.h"
#include "system/storage/superblock_file.h"
#include "tests/unit/node/cluster_fixture.h"
#include "tests/unit/node/http_visitor.h"

namespace quern::sim {
namespace {

struct FullDisks : ClusterFixture {
    static constexpr uint64_t mib = 4096;
    static constexpr uint16_t admin_port = 9200;

    explicit FullDisks(uint32_t groups = 4, uint64_t memory_bytes = replica::message_memory_default)
        : ClusterFixture({.balancers = 0,
                          .data_groups = groups,
                          .snapshot_entries = 50'000,
                          .segment_bytes = 64 * mib,
                          .message_memory_bytes = memory_bytes,
                          .admin_port = admin_port}) {
        for (Machine* machine : nodes()) {
            cluster.config_of(*machine).storage.soft_free_bytes = 1024 * mib;
            cluster.config_of(*machine).storage.hard_free_bytes = 256 * mib;
            machine->kill();
            machine->start();
        }
    }
    const std::vector<Machine*>& nodes() const { return cluster.storage_machines(); }
    const storage::NodeStorage& storage_of(const Machine& node) { return *cluster.host_on(node)->node_storage(); }
    void wait(int64_t seconds) { world.run_for(Duration::seconds(seconds)); }
    void resize(uint64_t disk_mib) {
        // The superblock does not shrink with the rest.
        for (Machine* machine : nodes())
            machine->disk().platter().set_quota(disk_mib * mib + storage::superblock_file_bytes);
        wait(6);
    }
    ErrorCode call(const std::string& queue, wire::Operation operation) {
        const std::optional<wire::Response> response = client.call(queue, std::move(operation));
        return response ? response->error.code : ErrorCode::timed_out;
    }
    // The log is written in blocks of 4 KiB, which these batches make negligible.
    ErrorCode send_batch(const std::string& queue, uint32_t count = 8, uint32_t bytes = 2 * mib) {
        const std::string body(bytes, 'x');
        wire::SendRequest request;
        request.entries.assign(count, {as_bytes(body), bytes, -1});
        return call(queue, std::move(request));
    }
    // Sends to the queue until it is refused for good. Returns the number of batches.
    size_t fill(const std::string& queue, uint32_t count = 8, uint32_t bytes = 2 * mib) {
        size_t batches = 0;
        for (int refusals = 0; refusals < 4 && batches < 1000; wait(1)) {
            const ErrorCode code = send_batch(queue, count, bytes);
            EXPECT_TRUE(code == ErrorCode::ok || code == ErrorCode::insufficient_storage) << error_name(code);
            batches += code == ErrorCode::ok ? 1 : 0;
            refusals = code == ErrorCode::ok ? 0 : refusals + 1;
        }
        EXPECT_LT(batches, 1000u);
        return batches;
    }
    // A queue is refused at its share of the disk, so it takes several to fill the disk itself.
    std::vector<std::string> fill_disks() {
        std::vector<std::string> queues{"orders"};
        for (fill("orders"); count_full() < 2 && queues.size() < 20; fill(queues.back())) {
            queues.push_back(fmt::format("more{}", queues.size()));
            EXPECT_EQ(call(queues.back(), wire::CreateQueueRequest{}), ErrorCode::ok);
        }
        EXPECT_GE(count_full(), 2);
        return queues;
    }
    int64_t count_full() {
        return std::ranges::count_if(
            nodes(), [this](const Machine* node) { return storage_of(*node).space() == storage::SpaceState::hard; });
    }
    void expect_recovery() {
        world.run_until([this] { return count_full() == 0; }, Duration::seconds(30));
        wait(2);
        EXPECT_EQ(count_full(), 0);
        EXPECT_EQ(send_batch("orders", 1), ErrorCode::ok);
    }
    // Deletes the queue's messages except one in `one_in`, which stays leased.
    void thin_out(const std::string& queue, size_t one_in) {
        for (size_t seen = 0;;) {
            const wire::Response received = client.call(queue, wire::ReceiveRequest{1000, 0, 3'600'000}).value();
            const auto& messages = std::get<wire::ReceiveResponse>(received.body).messages;
            if (messages.empty()) return;
            wire::DeleteRequest deletion;
            for (const wire::ReceivedMessage& message : messages) {
                if (seen++ % one_in != 0) deletion.receipts.push_back(message.receipt);
            }
            if (deletion.receipts.empty()) continue;
            EXPECT_EQ(call(queue, deletion), ErrorCode::ok);
        }
    }
    // Returns what changes whenever a node takes a snapshot or rewrites bodies.
    uint64_t upkeep_done() {
        uint64_t sum = 0;
        for (Machine* node : nodes()) {
            sum += node->env().metrics.counter("body_segments_rewritten_total").value;
            for (const GroupId group : cluster.groups()) sum += storage_of(*node).ends_of(group).snapshot.value;
        }
        return sum;
    }
    metadata::Observation observe() {
        const wire::Response response =
            client.call("", wire::ClusterStatusRequest{std::make_shared<metadata::Look>()}).value();
        return *std::get<wire::ClusterStatusResponse>(response.body).observation;
    }
    std::string problems() {
        observe();  // a node looks up the names of its queues when it is first asked
        wait(2);
        std::string all;
        for (const metadata::Problem& problem : observe().problems) all += problem.text + "\n";
        return all;
    }
    // Returns the status code and the body.
    std::string ready(const Machine& node) {
        const std::string page =
            node::Visitor(world, client.machine(), {node.name(), admin_port}).ask("GET /ready HTTP/1.0\r\n\r\n");
        return page.substr(9, 4) + page.substr(page.find("\r\n\r\n") + 4);
    }
};

struct FullDisksOfSize : FullDisks, testing::WithParamInterface<uint64_t> {
    void SetUp() override {
        FullDisks::SetUp();
        resize(GetParam());
    }
};
INSTANTIATE_TEST_SUITE_P(MiB, FullDisksOfSize, testing::Values(576, 700, 900, 1500), testing::PrintToStringParamName());

TEST_P(FullDisksOfSize, accept_sends_after_each_purge_beside_messages_that_stay) {
    ASSERT_EQ(call("old", wire::CreateQueueRequest{}), ErrorCode::ok);
    ASSERT_EQ(call("old", send_request("stays")), ErrorCode::ok);
    for (const std::string& queue : fill_disks()) ASSERT_EQ(call(queue, wire::PurgeRequest{}), ErrorCode::ok);
    expect_recovery();
    for (int round = 0; round < 2; ++round) {
        EXPECT_GT(fill("orders"), 0u);
        ASSERT_EQ(call("orders", wire::PurgeRequest{}), ErrorCode::ok);
        expect_recovery();
    }
    const wire::Response kept = client.call("old", wire::ReceiveRequest{1, 0, -1}).value();
    EXPECT_EQ(std::get<wire::ReceiveResponse>(kept.body).messages.at(0).content.text(), "stays");
}

TEST_P(FullDisksOfSize, accept_sends_after_deletes_that_leave_messages_in_every_segment) {
    for (const std::string& queue : fill_disks()) thin_out(queue, 10);
    expect_recovery();
}

TEST_F(FullDisks, accept_sends_after_queues_are_deleted) {
    resize(700);
    for (const std::string& queue : fill_disks()) ASSERT_EQ(call(queue, wire::DeleteQueueRequest{}), ErrorCode::ok);
    ASSERT_EQ(call("orders", wire::CreateQueueRequest{}), ErrorCode::ok);
    expect_recovery();
}

TEST_F(FullDisks, accept_sends_after_messages_expire) {
    resize(700);
    wire::SetAttributesRequest change;
    change.attributes.retention_ms = 120'000;
    change.mask = 1u << 6;
    for (const std::string& queue : fill_disks()) ASSERT_EQ(call(queue, change), ErrorCode::ok);
    wait(120);
    expect_recovery();
}

TEST_F(FullDisks, accept_sends_after_a_restart_just_after_the_purge) {
    resize(700);
    const std::vector<std::string> queues = fill_disks();
    for (const std::string& queue : queues) ASSERT_EQ(call(queue, wire::PurgeRequest{}), ErrorCode::ok);
    for (Machine* node : nodes()) node->kill();
    for (Machine* node : nodes()) node->start();
    ASSERT_TRUE(cluster.wait_healthy(Duration::seconds(20)));
    ASSERT_TRUE(client.connect());
    wait(2);
    expect_recovery();
}

TEST_F(FullDisks, accept_sends_after_a_third_of_a_large_backlog_is_deleted) {
    resize(2500);
    fill("orders");
    const wire::Response received = client.call("orders", wire::ReceiveRequest{1000, 0, 3'600'000}).value();
    wire::DeleteRequest deletion;
    for (const wire::ReceivedMessage& message : std::get<wire::ReceiveResponse>(received.body).messages) {
        if (message.seq.value % 3 == 0) deletion.receipts.push_back(message.receipt);
    }
    const uint64_t before = storage_of(*nodes()[0]).body_file_bytes();
    ASSERT_EQ(call("orders", deletion), ErrorCode::ok);
    wait(10);
    EXPECT_LT(storage_of(*nodes()[0]).body_file_bytes() + 64 * mib, before);
    expect_recovery();
}

TEST_F(FullDisks, of_live_messages_or_other_files_cause_no_upkeep) {
    resize(700);
    fill_disks();
    for (const bool others_take_the_rest : {false, true}) {
        for (Machine* node : nodes()) node->disk().set_full(others_take_the_rest);
        wait(5);
        const uint64_t before = upkeep_done();
        for (int second = 0; second < 5; ++second, wait(1))
            ASSERT_EQ(call("orders", wire::ReceiveRequest{1, 0, 100}), ErrorCode::ok);
        EXPECT_EQ(upkeep_done(), before);
    }
}

TEST_F(FullDisks, with_space_keep_a_short_log) {
    for (int batch = 0; batch < 12; ++batch) ASSERT_EQ(send_batch("orders"), ErrorCode::ok);
    ASSERT_EQ(call("orders", wire::PurgeRequest{}), ErrorCode::ok);
    wait(10);
    EXPECT_EQ(upkeep_done(), 0u);
}

TEST_F(FullDisks, with_space_replace_the_snapshot_of_a_drained_backlog_once) {
    for (int batch = 0; batch < 4; ++batch) ASSERT_EQ(send_batch("orders", 1000, 1), ErrorCode::ok);
    wait(1);  // until the followers have applied the last batch
    for (Machine* node : nodes()) {
        for (const auto& [id, group] : cluster.host_on(*node)->groups()) group->take_snapshot();
    }
    wait(5);
    const uint64_t before = storage_of(*nodes()[0]).snapshot_file_bytes();
    ASSERT_GT(before, 4000u * 32);
    // The catalogue's entry holds the oldest segment of the log.
    ASSERT_EQ(call("others", wire::CreateQueueRequest{}), ErrorCode::ok);
    for (int batch = 0; batch < 10; ++batch) ASSERT_EQ(send_batch("orders"), ErrorCode::ok);
    thin_out("orders", 5000);
    wait(5);
    for (const Machine* node : nodes()) {
        EXPECT_LT(storage_of(*node).snapshot_file_bytes(), before / 8);
        EXPECT_LE(storage_of(*node).wal_bytes(), 2 * 64 * mib);
    }
    const uint64_t done = upkeep_done();
    ASSERT_EQ(send_batch("orders", 1, 1), ErrorCode::ok);
    wait(5);
    EXPECT_EQ(upkeep_done(), done);
}

// The other two nodes go on, so the follower never gets to the purge in the log.
struct FullFollower : FullDisks, testing::WithParamInterface<int> {
    size_t snapshots_begun_within(int64_t seconds, Machine& node) {
        std::set<std::string> files;
        world.run_until(
            [&] {
                for (const std::string& path : node.disk().platter().paths()) {
                    if (path.starts_with("snapshots/") && path.ends_with(".new")) files.insert(path);
                }
                return false;
            },
            Duration::seconds(seconds));
        return files.size();
    }
};
INSTANTIATE_TEST_SUITE_P(Batches, FullFollower, testing::Values(16, 32, 80), testing::PrintToStringParamName());

TEST_P(FullFollower, catches_up_after_a_purge) {
    Machine& small = *nodes()[2];
    for (int batch = 0; batch < 30; ++batch) ASSERT_EQ(send_batch("orders"), ErrorCode::ok);
    wait(3);
    small.disk().platter().set_quota(small.disk().platter().used() + 100 * mib);
    wait(10);
    for (int batch = 0; batch < GetParam(); ++batch, wait(1)) ASSERT_EQ(send_batch("orders"), ErrorCode::ok);
    ASSERT_EQ(count_full(), 1);
    // It must not be sent the backlog over and over.
    EXPECT_LE(snapshots_begun_within(20, small), 3u);
    ASSERT_EQ(call("orders", wire::PurgeRequest{}), ErrorCode::ok);
    expect_recovery();
    wait(2);
    EXPECT_EQ(cluster.host_on(small)->messages(), 1u);
}

TEST_P(FullFollower, catches_up_after_a_purge_though_another_program_took_the_last_byte) {
    Machine& small = *nodes()[2];
    wait(3);
    small.disk().platter().set_quota(small.disk().platter().used());
    wait(10);
    for (int batch = 0; batch < GetParam(); ++batch, wait(1)) ASSERT_EQ(send_batch("orders"), ErrorCode::ok);
    ASSERT_EQ(call("orders", wire::PurgeRequest{}), ErrorCode::ok);
    wait(60);
    ASSERT_EQ(send_batch("orders", 1), ErrorCode::ok);
    wait(2);
    EXPECT_EQ(cluster.host_on(small)->messages(), 1u);
}

TEST_F(FullDisks, free_their_logs_after_a_purge_though_another_program_took_the_last_byte) {
    for (int batch = 0; batch < 16; ++batch) ASSERT_EQ(send_batch("orders"), ErrorCode::ok);
    wait(3);
    for (Machine* node : nodes()) node->disk().platter().set_quota(node->disk().platter().used());
    wait(10);
    ASSERT_EQ(call("orders", wire::PurgeRequest{}), ErrorCode::ok);
    wait(30);
    for (const Machine* node : nodes()) EXPECT_GT(storage_of(*node).free_bytes(), 128 * mib);
}

// The others commit its entries, which wait for room here. It must still be able to truncate that group's log.
TEST_F(FullDisks, recover_on_a_node_that_led_the_catalogue_until_its_log_ran_out) {
    Machine& small = *nodes()[2];
    ASSERT_EQ(call("", wire::TransferLeaderRequest{metadata_group, NodeId(3)}), ErrorCode::ok);
    small.disk().platter().set_quota(small.disk().platter().used() + 330 * mib);
    for (int batch = 0; batch < 60; ++batch) send_batch("orders");
    for (int user = 0; user < 200 && cluster.leader_of(metadata_group) == cluster.host_on(small); ++user)
        call("", wire::CreateUserRequest{fmt::format("user{}", user), ""});
    ASSERT_TRUE(storage_of(small).holds_writes());
    wait(5);
    ASSERT_EQ(call("orders", wire::PurgeRequest{}), ErrorCode::ok);
    expect_recovery();
}

// The leader gets no pongs from a follower that it reaches only through a relay, although that one keeps up.
TEST_F(FullDisks, refuse_sends_if_the_majority_depends_on_a_follower_whose_space_is_unknown) {
    const GroupId group = client.call("orders", wire::PurgeRequest{}).value().group;
    Machine& leader = leading_machine(group);
    std::vector<Machine*> followers = nodes();
    std::erase(followers, &leader);
    const auto fill_up = [this](Machine* node) {
        node->disk().platter().set_quota(node->disk().platter().used() + 200 * mib);
        wait(10);
    };
    fill_up(followers[0]);
    ASSERT_EQ(send_batch("orders", 1), ErrorCode::ok);
    world.fabric().block(leader.index(), followers[1]->index());
    world.fabric().block(followers[1]->index(), leader.index());
    wait(10);
    fill_up(followers[1]);
    ASSERT_EQ(call("orders", wire::PurgeRequest{}), ErrorCode::ok);
    wait(1);
    ASSERT_EQ(&leading_machine(group), &leader);
    EXPECT_EQ(send_batch("orders", 1), ErrorCode::insufficient_storage);
}

TEST_F(FullDisks, are_blamed_for_refused_sends_until_they_have_space) {
    resize(1500);
    const auto queued_bytes = static_cast<int64_t>(fill("orders") * 16 * mib);
    EXPECT_NE(problems().find("orders refuses sends because a node's disk is nearly full: "), std::string::npos);
    EXPECT_TRUE(observe().sentence.starts_with("orders refuses sends")) << observe().sentence;
    EXPECT_GE(observe().nodes.at(0).message_bytes, queued_bytes);
    EXPECT_LT(observe().nodes.at(0).message_bytes, queued_bytes + queued_bytes / 50);
    EXPECT_EQ(ready(*nodes()[1]),
              "200 ready, but sends to the largest queues are refused because a node's disk is nearly full\n");
    const std::vector<std::string> queues = fill_disks();
    EXPECT_EQ(problems().find("orders is full"), std::string::npos);
    EXPECT_TRUE(observe().sentence.starts_with("Sends to all queues are refused: the disks of nodes "));
    EXPECT_EQ(ready(*nodes()[1]), "200 ready, but sends are refused because disk space has run out\n");
    for (const std::string& queue : queues) ASSERT_EQ(call(queue, wire::PurgeRequest{}), ErrorCode::ok);
    expect_recovery();
    EXPECT_EQ(problems().find("orders"), std::string::npos);
    EXPECT_EQ(ready(*nodes()[1]), "200 ready\n");
}

struct FullMemory : FullDisks {
    FullMemory() : FullDisks(1, 1000 * replica::MessageRoom::message_bytes) {}
};

TEST_F(FullMemory, is_blamed_for_refused_sends) {
    fill("orders", 100, 0);
    EXPECT_TRUE(problems().starts_with("orders refuses sends because a node's message memory is nearly full"));
    EXPECT_NE(ready(*nodes()[0]).find("200 ready, but sends to the largest queues are refused"), std::string::npos);
}

using Readiness = FullDisks;

TEST_F(Readiness, ends_when_the_certificate_expires) {
    Machine& node = *nodes()[1];
    node.env().metrics.gauge("certificate_expires_seconds").set(node.clock().wall().latest.ns / 1'000'000'000 + 10);
    EXPECT_EQ(ready(node), "200 ready\n");
    wait(11);
    EXPECT_TRUE(ready(node).starts_with("503 certificate: it has expired"));
    EXPECT_EQ(observe().sentence, "Node 2's certificate has expired, so new connections to it fail.");
}

TEST_F(Readiness, ends_without_cluster_time) {
    nodes()[1]->clock().jump_wall(Duration::seconds(100));
    nodes()[2]->clock().jump_wall(Duration::seconds(200));
    wait(120);
    ASSERT_EQ(send_batch("orders", 1), ErrorCode::unavailable);
    for (const Machine* node : nodes()) EXPECT_TRUE(ready(*node).starts_with("503 clock: ")) << ready(*node);
    EXPECT_TRUE(observe().sentence.starts_with("Requests to all queues fail: there is no cluster time"));
}

}  // namespace
}  // namespace quern::sim
