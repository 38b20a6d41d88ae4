#include "system/queue/routes.h"

#include <algorithm>

#include "system/queue/encoding.h"

namespace quern::queue {

namespace {

constexpr size_t bits_per_byte = 8;

size_t bitmap_bytes(size_t recipients) { return (recipients + bits_per_byte - 1) / bits_per_byte; }

// Most messages of a publish have the same recipients.
std::vector<Recipient> all_recipients(std::span<const Route> routes) {
    std::vector<Recipient> all;
    for (const Route& route : routes) {
        if (std::ranges::includes(all, route.recipients)) continue;
        std::vector<Recipient> joined;
        std::ranges::set_union(all, route.recipients, std::back_inserter(joined));
        all = std::move(joined);
    }
    return all;
}

std::vector<Recipient> read_recipients(ByteReader& in) {
    const uint64_t count = in.varint();
    if (count > limits::subscriptions_max) in.reject();
    std::vector<Recipient> all;
    all.reserve(in.ok() ? count : 0);
    for (SubscriptionId id; in.ok() && all.size() < count;) {
        const uint64_t step = in.varint();
        if (step / 2 == 0 || step / 2 > UINT64_MAX / 2 - id.value) in.reject();
        id = SubscriptionId(id.value + step / 2);
        all.push_back({id, step % 2 == 1});
    }
    return all;
}

Route read_route(ByteReader& in, const std::vector<Recipient>& all) {
    Route route;
    const uint64_t code = in.varint();
    if (code > UINT16_MAX) in.reject();
    if (code != 0) {
        route.refusal = {error_code_from(static_cast<uint16_t>(code)), {}, in.i64(), in.i64()};
        return route;
    }
    const std::string_view bitmap = in.text(bitmap_bytes(all.size()));
    route.recipients.reserve(all.size());
    for (size_t i = 0; i < bitmap.size() * bits_per_byte && in.ok(); ++i) {
        if ((static_cast<uint8_t>(bitmap[i / bits_per_byte]) >> i % bits_per_byte & 1U) == 0) continue;
        i < all.size() ? route.recipients.push_back(all[i]) : in.reject();
    }
    return route;
}

}  // namespace

std::string encode_routes(std::span<const Route> routes) {
    const std::vector<Recipient> all = all_recipients(routes);
    QUERN_ASSERT(all.size() <= limits::subscriptions_max);
    std::string bytes;
    ByteWriter out(bytes);
    out.varint(all.size());
    SubscriptionId previous;
    for (const Recipient& recipient : all) {
        QUERN_ASSERT(recipient.subscription > previous);
        out.varint(2 * (recipient.subscription.value - previous.value) + (recipient.raw ? 1 : 0));
        previous = recipient.subscription;
    }
    for (const Route& route : routes) {
        out.varint(static_cast<uint64_t>(route.refusal.error));
        if (route.refusal.error != ErrorCode::ok) {
            out.i64(route.refusal.limit);
            out.i64(route.refusal.actual);
            continue;
        }
        std::array<uint8_t, limits::subscriptions_max / bits_per_byte + 1> bitmap{};
        size_t place = 0;
        for (const Recipient& recipient : route.recipients) {
            while (all[place] != recipient) ++place;
            bitmap[place / bits_per_byte] |= static_cast<uint8_t>(1U << place % bits_per_byte);
        }
        for (size_t i = 0; i < bitmap_bytes(all.size()); ++i) out.u8(bitmap[i]);
    }
    return bytes;
}

std::optional<std::vector<Route>> decode_routes(std::string_view bytes, size_t count) {
    ByteReader in(as_bytes(bytes));
    const std::vector<Recipient> all = read_recipients(in);
    std::vector<Route> routes;
    while (in.ok() && routes.size() < count) routes.push_back(read_route(in, all));
    if (!in.ok() || in.left() != 0) return std::nullopt;
    return routes;
}

}  // namespace quern::queue
