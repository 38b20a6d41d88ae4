// Tests the checks on what hostile clients get, and on the memory that is held while they attack.
#include <gtest/gtest.h>

#include <memory>

#include "harness/scenarios/hostile_judge.h"
#include "harness/testbed/heap_use.h"
#include "tests/unit/harness/spoiled_cluster.h"

namespace quern::harness {
namespace {

TEST(HostileChecks, a_revoked_user_gets_no_later_message) {
    for (const int64_t sent_after_ms : {2'990, 3'010}) {
        SpoiledCluster run("seed 1\n");
        HostileJudge judge(run.bed, run.faults);
        hostile::Audience& audience = judge;
        const uint64_t poll = audience.asked(hostile::Role::receiver, request_by_name("q0", wire::ReceiveRequest{}));
        judge.rights_end(hostile::Role::receiver);
        wire::ReceiveResponse received;
        received.messages.emplace_back().sent = {run.bed.world().wall_now().ns / 1'000'000 + sent_after_ms};
        wire::Response response;
        response.body = std::move(received);
        audience.on_answer(poll, std::move(response));
        run.expect(sent_after_ms > 3'000, "Q19", "ms after its rights were taken");
    }
}

TEST(HostileChecks, at_most_512_mib_are_held) {
    for (const uint64_t mib : {511U, 513U}) {
        SpoiledCluster run("seed 1\n");
        MemoryWatch watch(run.bed);
        watch.look();
        const uint64_t before = heap_bytes();
        std::string held;
        held.reserve(mib << 20);  // touches only one page
        if (heap_bytes() < before + held.capacity()) GTEST_SKIP() << "this allocator does not report its use";
        watch.look();
        run.expect(mib > 512, "H4", "MiB are held since there are hostile clients");
    }
}

}  // namespace
}  // namespace quern::harness
