// Tests tokens of hostile clients: what the group accepts it can read back from a snapshot, and then it goes on as if
// nothing had happened.
#include <rapidcheck.h>

#include "system/base/prng.h"
#include "tests/unit/hostile_tokens.h"
#include "tests/unit/queue/group_fixture.h"
#include "tests/unit/queue/model.h"

namespace quern::queue::test {
namespace {

class Twins {
public:
    explicit Twins(uint32_t level) : level_(level) {
        Command ensure;
        ensure.queue = orders;
        ensure.record_version = version;
        ensure.operation = EnsureQueue{};
        both(ensure);
    }

    // Makes one step. Some of the bits choose the command, some its token, some how much time passes.
    void step(uint64_t bits) {
        constexpr std::array<int64_t, 8> pauses{0, 0, 0, 1, 1000, 31'000, 121'000, limits::session_idle_ms_max};
        now_ += pauses[bits % 8];
        Command command;
        command.queue = bits / 8 % 16 == 0 ? QueueId{999} : orders;
        command.record_version = version;
        command.principal = UserId{1 + bits / 128 % 3};
        command.token = tests::hostile_token(bits >> 20, ClusterTime{now_});
        command.operation = operation(bits >> 10);
        both(command);
        if (bits / 512 % 64 == 0) crowd(command.principal, 200);
    }
    // Uses one session after the other, each of them once.
    void crowd(UserId user, size_t count) {
        for (size_t i = 0; i < count; ++i) {
            Command command{orders, version, user, {SessionId{++last_session_}, 1, 0, {}}, Purge{}};
            command.token.expires = ClusterTime{now_ + static_cast<int64_t>(i % 120'000)};
            both(command);
        }
    }

    void restore() {
        Result<GroupState> restored = GroupState::restore(snapshot(group_));
        RC_ASSERT(restored.has_value());
        RC_ASSERT(restored->state_hash() == group_.state_hash());
        RC_ASSERT(twin_.state_hash() == group_.state_hash());
        restored->check_invariants();
        twin_ = std::move(*restored);
    }

private:
    decltype(Command::operation) operation(uint64_t bits) const {
        const size_t count = bits / 8 % 4;
        const Receipt receipt{orders, MessageSeq{1 + bits / 32 % 4}, LeaseEpoch{1}};
        switch (bits % 8) {
            case 0: return Purge{};
            case 1: return Receive{static_cast<uint32_t>(count), bits % 2 == 0 ? INT64_MAX : -1};
            case 2: return Delete{std::vector(count, receipt)};
            case 3: return ChangeVisibility{std::vector(count, VisibilityChange{receipt, INT64_MIN})};
            default: return Send{std::vector(count, SendEntry{as_bytes(contents_).subspan(count), 1, -1})};
        }
    }
    void both(const Command& command) {
        const auto* payload = reinterpret_cast<const uint8_t*>(contents_.data());
        std::array<std::string, 2> replies;
        for (GroupState* group : {&group_, &twin_}) {
            group->begin_entry(group->index().next(), ClusterTime{now_}, level_);
            replies[group == &twin_] = describe(group->apply(command, payload));
        }
        RC_ASSERT(replies[0] == replies[1]);
    }

    static constexpr CatalogueVersion version{5};
    uint32_t level_;
    GroupState group_;
    GroupState twin_;  // restored now and then
    int64_t now_ = 1'000'000;
    uint64_t last_session_ = 1000;
    std::string contents_ = std::string(64, 'x');
};

TEST_AT_EACH_LEVEL(HostileTokens, a_group_reads_back_what_it_accepted) {
    EXPECT_TRUE(rc::check([level](const std::vector<uint64_t>& steps) {
        Twins twins(level);
        for (const uint64_t bits : steps) {
            twins.step(bits);
            if (bits >> 62 == 0) twins.restore();
        }
        twins.restore();
    }));
}

TEST_AT_EACH_LEVEL(HostileTokens, more_sessions_than_there_is_room_for_are_read_back) {
    Twins twins(level);
    twins.crowd(UserId{2}, limits::sessions_max - 100);
    twins.crowd(UserId{3}, 2000);
    twins.restore();
    for (uint64_t i = 1; i <= 200; ++i) twins.step(mix64(i));
    twins.restore();
}

}  // namespace
}  // namespace quern::queue::test
