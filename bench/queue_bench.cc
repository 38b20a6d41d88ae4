// Measures the queue state machine alone, per message: applying sends, receives and deletes, the memory of a backlog,
// and the cost of freezing. Run: quern-bench-micro --benchmark_filter=queue
#include <benchmark/benchmark.h>

#include <string>

#include "system/base/prng.h"
#include "system/queue/group_state.h"
#include "system/queue/label.h"
#include "system/queue/sdk_calls.h"
#include "system/queue/snapshot/group_image.h"
#include "system/queue/stored_reply.h"
#include "tests/heap.h"

namespace {

using namespace quern;
using namespace quern::queue;

constexpr QueueId queue_id{1};
constexpr CatalogueVersion version{1};

struct Bench {
    explicit Bench(bool fifo = false) {
        Attributes attributes;
        attributes.fifo = fifo;
        attributes.leased_messages_max = 1 << 30;
        entry();
        apply(EnsureQueue{attributes, {}});
    }
    void entry() { group.begin_entry(group.index().next(), ClusterTime{now++}, newest_level); }
    Reply apply(decltype(Command::operation) operation, Token token = {}) {
        Command command{queue_id, version, UserId{1}, token, std::move(operation)};
        return group.apply(command, reinterpret_cast<const uint8_t*>(body.data()));
    }
    Send batch(size_t count) const { return Send{std::vector<SendEntry>(count, SendEntry{as_bytes(body), 1000, -1})}; }
    void fill(size_t count) {
        const Send sends = batch(1000);
        for (size_t i = 0; i < count; i += 1000) {
            entry();
            apply(sends);
        }
    }

    GroupState group;
    int64_t now = 1'000'000;
    std::string body = std::string(1024, 'b');
};

// Sends one message per command, with 64 commands per entry, onto a backlog.
void queue_send(benchmark::State& state) {
    Bench b;
    b.fill(static_cast<size_t>(state.range(0)));
    Command send{queue_id, version, UserId{1}, {}, b.batch(1)};
    const auto* payload = reinterpret_cast<const uint8_t*>(b.body.data());
    uint64_t count = 0;
    for (auto _ : state) {
        if (count++ % 64 == 0) b.entry();
        benchmark::DoNotOptimize(b.group.apply(send, payload));
    }
    state.SetItemsProcessed(state.iterations());
}
BENCHMARK(queue_send)->Arg(0)->Arg(1'000'000);

void queue_send_with_token(benchmark::State& state) {
    Bench b;
    Command send{queue_id, version, UserId{1}, {SessionId{5}, 0, 0}, b.batch(1)};
    const auto* payload = reinterpret_cast<const uint8_t*>(b.body.data());
    for (auto _ : state) {
        if (send.token.seq++ % 64 == 0) b.entry();
        send.token.acked_below = send.token.seq > 16 ? send.token.seq - 16 : 0;
        benchmark::DoNotOptimize(b.group.apply(send, payload));
    }
    state.SetItemsProcessed(state.iterations());
}
BENCHMARK(queue_send_with_token);

// Sends, receives and deletes messages in batches of `range(0)`, onto a backlog of `range(1)`.
void queue_send_receive_delete(benchmark::State& state) {
    Bench b;
    b.fill(static_cast<size_t>(state.range(1)));
    const auto count = static_cast<size_t>(state.range(0));
    const Send sends = b.batch(count);
    Receive receive;
    receive.messages_max = static_cast<uint32_t>(count);
    for (auto _ : state) {
        b.entry();
        b.apply(sends);
        Reply received = b.apply(receive);
        Delete deletes;
        deletes.receipts.reserve(count);
        for (const Delivery& d : std::get<ReceiveReply>(received.result).deliveries) {
            deletes.receipts.push_back({queue_id, d.seq, d.epoch});
        }
        benchmark::DoNotOptimize(b.apply(std::move(deletes)));
        b.group.take_dead_bodies();
    }
    state.SetItemsProcessed(state.iterations() * state.range(0));
}
BENCHMARK(queue_send_receive_delete)->Args({1, 0})->Args({10, 0})->Args({10, 1'000'000});

// Sends, receives and deletes batches of 100 in a FIFO queue that holds a message in each of `range(0)` groups.
void queue_fifo_cycle(benchmark::State& state) {
    Bench b(true);
    const uint32_t label_bytes = append_label({"group-12345", "0123456789abcdef"}, b.body);
    Prng random(1);
    std::vector<uint64_t> groups(static_cast<size_t>(state.range(0)));
    for (uint64_t& group : groups) group = random.next();
    size_t sent = 0;
    const auto send = [&] {
        Send sends = b.batch(100);
        for (SendEntry& entry : sends.entries) {
            entry.label_bytes = label_bytes;
            entry.group = groups[sent++ % groups.size()];
            entry.deduplication = {random.next(), random.next()};
        }
        b.entry();
        b.apply(std::move(sends));
    };
    while (sent < groups.size()) send();
    for (auto _ : state) {
        send();
        const Reply received = b.apply(Receive{100});
        Delete deletes;
        for (const Delivery& d : std::get<ReceiveReply>(received.result).deliveries) {
            deletes.receipts.push_back({queue_id, d.seq, d.epoch});
        }
        benchmark::DoNotOptimize(b.apply(std::move(deletes)));
        b.group.take_dead_bodies();
    }
    state.SetItemsProcessed(state.iterations() * 100);
}
BENCHMARK(queue_fifo_cycle)->Arg(100'000)->Iterations(10'000);

// Receives from a deep backlog, while earlier leases end and are swept.
void queue_receive(benchmark::State& state) {
    Bench b;
    b.fill(1'000'000);
    Receive receive;
    receive.messages_max = 10;
    receive.visibility_ms = 50'000;
    for (auto _ : state) {
        b.entry();
        benchmark::DoNotOptimize(b.apply(receive));
    }
    state.SetItemsProcessed(state.iterations() * 10);
}
BENCHMARK(queue_receive);

void queue_backlog_memory(benchmark::State& state) {
    for (auto _ : state) {
        Bench b;
        b.fill(1'000'000);
        state.counters["bytes_per_message"] = static_cast<double>(b.group.memory_bytes()) / 1e6;
    }
}
BENCHMARK(queue_backlog_memory)->Unit(benchmark::kMillisecond)->Iterations(1);

void queue_idle_memory(benchmark::State& state) {
    for (auto _ : state) {
        Bench b;
        const size_t before = tests::heap_bytes();
        for (uint64_t id = 2; id <= 100'001; ++id) {
            b.group.apply({QueueId{id}, version, UserId{1}, {}, EnsureQueue{}}, nullptr);
        }
        state.counters["bytes_per_queue"] = static_cast<double>(tests::heap_bytes() - before) / 1e5;
    }
}
BENCHMARK(queue_idle_memory)->Unit(benchmark::kMillisecond)->Iterations(1);

// Sends one message per command, each as a call of an SDK, into a full table: of sessions (0), or of SDK calls (1).
void queue_sdk_calls_send(benchmark::State& state) {
    Bench b;
    Prng random(1);
    uint64_t count = 0;
    const auto send = [&] {
        if (count++ % 64 == 0) b.entry();
        return b.apply(b.batch(1), {SessionId{random.next()}, 1, 1, ClusterTime{b.now + 20'000}, state.range(0) == 1});
    };
    for (size_t i = 0; i < limits::sdk_calls_max; ++i) send();
    for (auto _ : state) benchmark::DoNotOptimize(send());
    state.SetItemsProcessed(state.iterations());
}
BENCHMARK(queue_sdk_calls_send)->Arg(0)->Arg(1)->Iterations(500'000);

// Fills the table with sends of ten (0), receives of ten (1), or receives of ten in descending order (2). The time is
// that of a snapshot.
void queue_sdk_calls_memory(benchmark::State& state) {
    SendReply sent;
    ReceiveReply received;
    for (uint64_t i = 0; i < 10; ++i) {
        const MessageSeq seq{1'000'000'000 + (state.range(0) == 2 ? 10 - i : i)};
        sent.results.push_back({ErrorCode::ok, seq});
        received.deliveries.push_back(
            {.seq = seq, .epoch = LeaseEpoch{1}, .content = {}, .sent = {}, .first_received = {}, .leased_until = {}});
    }
    const std::string reply = state.range(0) == 0 ? store_short_reply(OperationKind::send, queue_id, {sent})
                                                  : store_short_reply(OperationKind::receive, queue_id, {received});
    const size_t before = tests::heap_bytes();
    SdkCalls calls({});
    for (uint64_t i = 0; i < 2 * limits::sdk_calls_max; ++i) {
        calls.remember(UserId{1},
                       {SdkCalls::key_of(SessionId{i}, queue_id), ClusterTime{static_cast<int64_t>(i)}, reply});
    }
    state.counters["MiB"] = static_cast<double>(tests::heap_bytes() - before) / (1 << 20);
    for (auto _ : state) {
        GroupImage image;
        image.sdk_calls = calls.image();
        state.counters["snapshot_MiB"] =
            static_cast<double>(make_frozen(std::move(image))->next_chunk(SIZE_MAX).size()) / (1 << 20);
    }
}
BENCHMARK(queue_sdk_calls_memory)->DenseRange(0, 2)->Unit(benchmark::kMillisecond)->Iterations(3);

void queue_freeze(benchmark::State& state) {
    Bench b;
    b.fill(1'000'000);
    for (auto _ : state) benchmark::DoNotOptimize(b.group.freeze());
}
BENCHMARK(queue_freeze);

void queue_snapshot_encode(benchmark::State& state) {
    Bench b;
    b.fill(1'000'000);
    uint64_t bytes = 0;
    for (auto _ : state) {
        auto frozen = b.group.freeze();
        for (Buffer c = frozen->next_chunk(1 << 20); !c.empty(); c = frozen->next_chunk(1 << 20)) {
            bytes += c.size();
        }
    }
    state.SetBytesProcessed(static_cast<int64_t>(bytes));
}
BENCHMARK(queue_snapshot_encode)->Unit(benchmark::kMillisecond);

}  // namespace
