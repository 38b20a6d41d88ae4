// What a queue takes on a node that has both its record and a replica of its group (docs/adr/0011).
#include <fmt/format.h>

#include "system/queue/group_state.h"
#include "tests/heap.h"
#include "tests/unit/metadata/catalogue_fixture.h"

namespace quern {
namespace {

class IdleQueue : public testing::Test {
protected:
    void SetUp() override {
        if (!tests::heap_is_known) GTEST_SKIP() << "a sanitizer has replaced the heap";
        catalogue_.begin_entry(LogIndex(1), {});
        catalogue_.apply({{}, UserId(1), metadata::make_bootstrap()});
    }

    // Makes many queues, calls `use` for each, and returns the bytes that one of them takes afterwards.
    template <typename Use>
    size_t bytes_after(Use use) {
        constexpr size_t queues = 20'000;
        const size_t before = tests::heap_bytes();
        for (size_t i = 0; i < queues; ++i) {
            catalogue_.begin_entry(catalogue_.index().next(), {});
            const metadata::Reply made =
                catalogue_.apply({{}, UserId(1), metadata::make_queue(fmt::format("orders-of-customer-{:010}", i))});
            record_ = std::get<metadata::QueueRecord>(made.result);
            apply<queue::Done>(queue::EnsureQueue{record_.attributes, record_.version});
            use();
        }
        catalogue_.forget_changes();  // these have a bound of their own
        const size_t each = (tests::heap_bytes() - before) / queues;
        fmt::print("{} bytes a queue\n", each);
        return each;
    }

    // Applies the operation to the newest queue, and takes the outputs as a driver does.
    template <typename Reply>
    Reply apply(decltype(queue::Command::operation) operation) {
        group_.begin_entry(group_.index().next(), ClusterTime{1'000'000}, newest_level);
        const queue::Reply reply =
            group_.apply({record_.id, record_.version, UserId(1), {}, std::move(operation)}, body_.data());
        group_.take_dead_bodies();
        group_.take_ready_queues();
        return std::get<Reply>(reply.result);
    }

    void send() { apply<queue::SendReply>(queue::Send{{{body_, static_cast<uint32_t>(body_.size()), -1}}}); }

    std::array<uint8_t, 10> body_{};
    metadata::Catalogue catalogue_;
    queue::GroupState group_;
    metadata::QueueRecord record_;
};

TEST_F(IdleQueue, takes_less_than_a_kibibyte) {
    EXPECT_LE(bytes_after([] {}), 1'024u);
}

TEST_F(IdleQueue, takes_no_more_once_its_messages_are_deleted) {
    const auto use = [this] {
        send();
        const queue::Delivery got = apply<queue::ReceiveReply>(queue::Receive{}).deliveries.at(0);
        apply<queue::DeleteReply>(queue::Delete{{{record_.id, got.seq, got.epoch}}});
    };
    EXPECT_LE(bytes_after(use), 1'024u);
}

}  // namespace
}  // namespace quern
