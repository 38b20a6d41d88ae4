// Fuzzes the replies that a group remembers for repeated requests, as its snapshots hold them.
#include <cstdlib>

#include "system/queue/stored_reply.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
    using namespace quern;
    using namespace quern::queue;
    if (const auto through = load_refusal(as_text({data, size}))) {
        if (store_refusal(queue_of_reply(as_text({data, size})), *through) != as_text({data, size})) std::abort();
    }
    const auto first = load_reply(as_text({data, size}));
    if (!first) return 0;
    const std::string written = store_reply(first->kind, first->queue, first->reply);
    const auto second = load_reply(written);
    if (!second || store_reply(second->kind, second->queue, second->reply) != written) std::abort();
    const std::string shorter = store_short_reply(first->kind, first->queue, first->reply);
    const auto third = load_reply(shorter);
    if (!third || store_short_reply(third->kind, third->queue, third->reply) != shorter) std::abort();
    return 0;
}
