// Fuzzes the recipients of a publish. The first byte is the number of messages. Routes that are accepted name each
// subscription once and in order, can be written again, and then read the same.
#include <algorithm>
#include <cstdlib>

#include "system/queue/routes.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
    using namespace quern;
    if (size == 0) return 0;
    const size_t count = data[0];
    const auto routes = queue::decode_routes(as_text({data + 1, size - 1}), count);
    if (!routes) return 0;
    const auto again = queue::decode_routes(queue::encode_routes(*routes), count);
    if (routes->size() != count || !again) std::abort();
    for (size_t i = 0; i < count; ++i) {
        const auto& [recipients, refusal] = (*routes)[i];
        const auto disorder =
            std::ranges::adjacent_find(recipients, std::greater_equal{}, &queue::Recipient::subscription);
        if (disorder != recipients.end() || recipients.size() > limits::subscriptions_max) std::abort();
        const queue::Route& same = (*again)[i];
        if (same.recipients != recipients || same.refusal.error != refusal.error) std::abort();
        if (same.refusal.limit != refusal.limit || same.refusal.actual != refusal.actual) std::abort();
    }
    return 0;
}
