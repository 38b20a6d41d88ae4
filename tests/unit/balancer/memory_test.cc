// Tests how much memory clients can make a balancer hold, and which connections close when there is too little.
#include <gtest/gtest.h>

#include "tests/heap.h"
#include "tests/unit/balancer/fake_cluster.h"

namespace quern::balancer {
namespace {

constexpr uint64_t mib = 1024 * 1024;

using tests::heap_bytes;
using tests::heap_is_known;

// A second balancer with little memory, beside that of the cluster.
struct Memory : testing::Test {
    FakeCluster cluster;
    metadata::QueueRecord record = cluster.create("a");
    std::unique_ptr<Balancer> small;
    std::list<Client> clients;
    Credentials greedy = user("greedy");
    Credentials modest = user("modest");

    Credentials user(const std::string& name) {
        return cluster.add_user(name, {{metadata::Effect::allow, metadata::all_actions, ""}});
    }
    void SetUp() override {
        cluster.options.memory_bytes = 32 * mib;
        cluster.options.client_at.port = 9001;
    }
    Client& client(const Credentials& as) {
        if (small == nullptr) {
            small = std::make_unique<Balancer>(cluster.balancer_machine->env(), cluster.options, nullptr);
            QUERN_ASSERT(small->start().has_value());
        }
        Client& made = clients.emplace_back(cluster.world, *cluster.client_machine, small->client_endpoint(), as);
        made.connect(Duration::seconds(1));
        return made;
    }
    // Lets nodes hold back requests of this kind and answer others.
    template <typename Operation>
    void keep() {
        for (auto& [id, node] : cluster.nodes) {
            node->on_forward = [this](const Forwarded& seen) -> std::optional<wire::Response> {
                std::optional<wire::Response> answer = cluster.answer(seen);
                const bool kept = seen.request && std::holds_alternative<Operation>(seen.request->operation);
                if (kept && answer->error.code == ErrorCode::ok) return std::nullopt;
                return answer;
            };
        }
    }
    void receives_bring(size_t bytes) {
        for (auto& [id, node] : cluster.nodes) {
            node->on_forward = [this, bytes](const Forwarded& seen) {
                std::optional<wire::Response> answer = cluster.answer(seen);
                if (!std::holds_alternative<wire::ReceiveResponse>(answer->body)) return answer;
                wire::ReceivedMessage message;
                message.content = Buffer::copy_of(std::string(bytes, 'm'));
                message.body_bytes = static_cast<uint32_t>(bytes);
                answer->body = wire::ReceiveResponse{{message}};
                return answer;
            };
        }
    }
    static wire::Request poll() { return on_queue("a", wire::ReceiveRequest{1, 60'000, -1}); }
    static wire::Request send(size_t bytes) {
        static const std::string body(limits::frame_bytes_max_client, 'x');  // a request refers to its contents
        return on_queue("a", send_of(std::string_view(body).substr(0, bytes)));
    }
    // Returns a frame with so many useless bytes in its head, which decoders skip.
    static BufferChain padded(uint64_t id, const wire::Request& request, size_t head_bytes) {
        std::string head(wire::encode(request).head.text());
        head.resize(head_bytes);
        return wire::encode_frame(wire::FrameKind::request, id, Buffer::copy_of(head));
    }
};

TEST_F(Memory, a_request_is_long_by_its_messages_alone) {
    Client& one = client(greedy);
    EXPECT_EQ(one.code(send(1'000'000)), ErrorCode::ok);
    keep<wire::ReceiveRequest>();
    one.send_raw(padded(1000, poll(), limits::request_head_bytes_max));
    cluster.run(Duration::milliseconds(10));
    EXPECT_EQ(small->stats().parked, 1u);
    one.send_raw(padded(1001, poll(), limits::request_head_bytes_max + 8));
    cluster.run(Duration::milliseconds(10));
    EXPECT_EQ(small->stats().parked, 1u);
    EXPECT_TRUE(one.up());
}

TEST_F(Memory, the_longest_honest_requests_fit) {
    Client& one = client(greedy);
    wire::ChangeVisibilityRequest changes;
    changes.entries.resize(limits::batch_entries_max);
    const wire::Request request = on_queue("a", changes);
    EXPECT_LE(wire::encode(request).head.size(), limits::request_head_bytes_max);
    EXPECT_EQ(one.code(request), ErrorCode::ok);
    wire::CreateQueueRequest create;
    for (size_t i = 0; i < limits::tags_max; ++i) {
        std::string key = std::to_string(i);
        key.resize(limits::tag_key_bytes_max, 'k');
        create.tags[key] = std::string(limits::tag_value_bytes_max, 'v');
    }
    EXPECT_LE(wire::encode(on_queue("b", create)).head.size(), limits::request_head_bytes_max);
}

TEST_F(Memory, a_name_beside_an_id_is_judged_too) {
    wire::Request request = on_queue(record.id, wire::PeekRequest{MessageSeq(1), 1});
    request.queue_name = "a";
    EXPECT_EQ(client(greedy).code(request), ErrorCode::ok);
    request.queue_name = std::string(limits::queue_name_bytes_max + 1, 'a');
    EXPECT_EQ(client(greedy).code(request), ErrorCode::invalid_name);
}

TEST_F(Memory, a_poll_that_waits_keeps_nothing_of_what_came) {
    constexpr size_t polls = 300;
    keep<wire::ReceiveRequest>();
    Client& one = client(greedy);
    one.send(poll());
    cluster.run(Duration::milliseconds(10));
    const size_t before = heap_bytes();
    const uint64_t counted = small->stats().memory_bytes;
    for (size_t i = 0; i < polls; ++i) one.send_raw(padded(1000 + i, poll(), 60'000));
    cluster.run(Duration::milliseconds(100));
    cluster.order.clear();  // frees the nodes' copies
    ASSERT_EQ(small->stats().parked, polls + 1);
    const size_t grown = heap_bytes() - before;
    EXPECT_LT(grown, polls * 8 * 1024);
    EXPECT_LE(grown, small->stats().memory_bytes - counted + mib);
}

// Everything together: small and large requests under way, polls, and frames that are not complete.
TEST_F(Memory, what_is_counted_is_no_less_than_what_is_held) {
    if (!heap_is_known) GTEST_SKIP() << "the heap cannot be looked at";
    cluster.options.memory_bytes = 128 * mib;
    for (auto& [id, node] : cluster.nodes) node->on_forward = [](const Forwarded&) { return std::nullopt; };
    std::vector<Client*> many;
    for (int i = 0; i < 20; ++i) many.push_back(&client(greedy));
    cluster.run(Duration::milliseconds(100));
    const size_t before = heap_bytes();
    const uint64_t counted_before = small->stats().memory_bytes;
    uint64_t number = 1'000'000;
    for (Client* one : many) {
        for (int i = 0; i < 100; ++i) one->send(send(100));
        for (int i = 0; i < 2; ++i) one->send(send(1'000'000));
        for (int i = 0; i < 100; ++i) one->send_raw(padded(++number, poll(), 10'000));
        const Buffer large =
            wire::encode_frame(wire::FrameKind::request, ++number, Buffer::copy_of(std::string(1'000'000, 'x')))
                .flatten();
        one->send_raw(Buffer::copy_of(large.span().first(large.size() / 2)));
    }
    cluster.run(Duration::seconds(1));
    cluster.order.clear();  // frees the nodes' copies
    const size_t grown = heap_bytes() - before;
    const uint64_t counted = small->stats().memory_bytes - counted_before;
    for (Client* one : many) EXPECT_TRUE(one->answers.empty());
    EXPECT_GT(counted, 60 * mib);
    EXPECT_LE(grown, counted);
    EXPECT_GE(grown, counted / 2);
}

TEST_F(Memory, sends_without_room_are_refused_and_deletes_go_on) {
    keep<wire::SendRequest>();
    Client& one = client(greedy);
    for (int i = 0; i < 40; ++i) one.send(send(1'000'000));
    cluster.run(Duration::milliseconds(500));
    size_t refused = 0;
    for (const auto& [number, answer] : one.answers) {
        ASSERT_TRUE(answer.has_value());
        EXPECT_EQ(answer->error.code, ErrorCode::overloaded);
        EXPECT_GT(answer->error.limit, 0);
        EXPECT_GT(answer->error.actual, answer->error.limit);
        ++refused;
    }
    EXPECT_GT(refused, 10u);
    EXPECT_LT(refused, 20u);
    EXPECT_EQ(one.code(send(10'000'00)), ErrorCode::overloaded);
    EXPECT_EQ(one.code(on_queue("a", wire::PurgeRequest{})), ErrorCode::ok);
    EXPECT_LE(small->stats().memory_bytes, cluster.options.memory_bytes);
    // A client that holds little still finds room.
    EXPECT_EQ(client(modest).code(on_queue("a", wire::PeekRequest{MessageSeq(1), 1})), ErrorCode::ok);
    EXPECT_TRUE(one.up());
}

TEST_F(Memory, answers_that_nobody_reads_are_bounded_for_all_connections_together) {
    receives_bring(1'000'000);
    std::vector<Client*> readers;
    for (int i = 0; i < 12; ++i) readers.push_back(&client(greedy));
    Client& other = client(modest);
    cluster.world.fabric().block(cluster.balancer_machine->index(), cluster.client_machine->index());
    for (Client* reader : readers) {
        for (int i = 0; i < 4; ++i) reader->send(on_queue("a", wire::ReceiveRequest{1, 0, -1}));
    }
    for (int i = 0; i < 100; ++i) {
        cluster.run(Duration::milliseconds(10));
        EXPECT_LE(small->stats().memory_bytes, cluster.options.memory_bytes);
    }
    EXPECT_LT(small->stats().sessions, 12u);
    EXPECT_GT(small->stats().sessions, 2u);
    cluster.world.fabric().unblock(cluster.balancer_machine->index(), cluster.client_machine->index());
    EXPECT_EQ(other.code(send(500'000)), ErrorCode::ok);
}

TEST_F(Memory, what_an_ended_connection_had_is_not_kept_for_it) {
    if (!heap_is_known) GTEST_SKIP() << "the heap cannot be looked at";
    receives_bring(1'000'000);
    Client& one = client(greedy);
    cluster.world.fabric().block(cluster.balancer_machine->index(), cluster.client_machine->index());
    for (int i = 0; i < 7; ++i) one.send(on_queue("a", wire::ReceiveRequest{1, 0, -1}));
    cluster.run(Duration::seconds(1));
    EXPECT_GT(small->stats().memory_bytes, 5 * mib);
    const size_t before = heap_bytes();
    one.send_raw(wire::encode_frame(wire::FrameKind::response, 1, Buffer::copy_of("what a client never sends")));
    cluster.run(Duration::milliseconds(10));
    EXPECT_EQ(small->stats().sessions, 0u);
    EXPECT_LT(heap_bytes() + 3 * mib, before);
}

TEST_F(Memory, large_frames_without_room_are_read_past) {
    keep<wire::SendRequest>();
    Client& one = client(greedy);
    for (int i = 0; i < 28; ++i) one.send(send(1'000'000));
    cluster.run(Duration::milliseconds(500));
    const uint64_t before = small->stats().memory_bytes;
    const uint64_t late = one.send(send(5'000'000));
    cluster.run(Duration::milliseconds(500));
    ASSERT_TRUE(one.answers.contains(late));
    EXPECT_EQ(one.answers.at(late)->error.code, ErrorCode::overloaded);
    EXPECT_LE(small->stats().memory_bytes, before + mib);
    EXPECT_EQ(one.code(on_queue("a", wire::PurgeRequest{})), ErrorCode::ok);
}

TEST_F(Memory, a_connection_of_the_user_with_most_makes_room_for_another_user) {
    cluster.options.connections_max = 10;
    for (int i = 0; i < 10; ++i) EXPECT_TRUE(client(greedy).up());
    Client& one_more = client(greedy);
    EXPECT_EQ(one_more.last_error().code, ErrorCode::overloaded);
    EXPECT_EQ(one_more.last_error().limit, 10);
    one_more.stop();
    EXPECT_EQ(client(modest).code(send(10)), ErrorCode::ok);
    EXPECT_EQ(clients.front().last_error().code, ErrorCode::overloaded);
    EXPECT_EQ(small->stats().sessions, 10u);
}

TEST_F(Memory, a_poll_of_the_user_with_most_makes_room_for_another_user) {
    cluster.options.polls_max = 20;
    keep<wire::ReceiveRequest>();
    Client& many = client(greedy);
    const uint64_t first = many.send(poll());
    for (int i = 1; i < 20; ++i) many.send(poll());
    cluster.run(Duration::milliseconds(50));
    EXPECT_TRUE(many.answers.empty());
    EXPECT_EQ(many.code(poll()), ErrorCode::overloaded);
    many.answers.clear();
    Client& other = client(modest);
    other.send(poll());
    cluster.run(Duration::milliseconds(50));
    EXPECT_TRUE(other.answers.empty());
    ASSERT_TRUE(many.answers.contains(first));
    EXPECT_EQ(many.answers.at(first)->error.code, ErrorCode::overloaded);
    EXPECT_EQ(many.answers.at(first)->error.outcome,
              Outcome::unknown);  // it may just have received a message
    EXPECT_EQ(small->stats().parked, 20u);
}

// With ten thousand connections such parts add up.
TEST_F(Memory, half_of_a_small_frame_counts_at_once) {
    Client& one = client(greedy);
    const uint64_t before = small->stats().memory_bytes;
    const Buffer frame =
        wire::encode_frame(wire::FrameKind::request, 9, Buffer::copy_of(std::string(50'000, 'x'))).flatten();
    one.send_raw(Buffer::copy_of(frame.span().first(40'000)));
    cluster.run(Duration::milliseconds(100));
    EXPECT_GT(small->stats().memory_bytes, before + 50'000);
}

TEST_F(Memory, a_request_that_does_not_end_ends_the_connection) {
    Client& one = client(greedy);
    Client& idle = client(greedy);
    const std::string frame(
        wire::encode_frame(wire::FrameKind::request, 9, Buffer::copy_of(std::string(80'000, 'x'))).flatten().text());
    one.send_raw(Buffer::copy_of(std::string_view(frame).substr(0, 40'000)));
    cluster.run(Duration::milliseconds(limits::frame_ms_max - 1000));
    EXPECT_TRUE(one.up());
    cluster.run(Duration::seconds(17));
    EXPECT_EQ(one.last_error().code, ErrorCode::deadline_exceeded);
    EXPECT_TRUE(idle.up());
}

TEST_F(Memory, an_idle_connection_ends_with_its_user) {
    Client& one = client(greedy);
    Client& other = client(modest);
    cluster.change(metadata::DeleteUser{"greedy"});
    cluster.run(Duration::seconds(17));
    EXPECT_EQ(one.last_error().code, ErrorCode::unauthenticated);
    EXPECT_TRUE(other.up());
}

}  // namespace
}  // namespace quern::balancer
