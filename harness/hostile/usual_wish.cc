#include <cstring>

#include "harness/hostile/habits.h"

namespace quern::hostile {

namespace {

constexpr uint64_t own_queues = 4;
constexpr uint64_t queue_ids_guessed = 60;
constexpr int64_t visibility_ms_max = 2'000;  // for queues that others use

std::string any_queue(const Attacker& attacker, Prng& dice) {
    const std::vector<Ground::Queue>& shared = attacker.ground().shared;
    if (!shared.empty() && dice.chance(1, 2)) return shared.front().name;
    return own_queue(0);
}

Wish receive(const Attacker& attacker, Prng& dice) {
    Wish wish;
    wire::Request& request = wish.request;
    request.queue_name = any_queue(attacker, dice);
    request.operation = wire::ReceiveRequest{static_cast<uint32_t>(dice.between(1, 5)), 0,
                                             static_cast<int64_t>(dice.below(visibility_ms_max))};
    return wish;
}

// Deletes messages of one queue with receipts that the attacker holds.
Wish remove(const Attacker& attacker, Prng& dice) {
    const std::vector<Attacker::Lease>& leases = attacker.leases();
    if (leases.empty()) return receive(attacker, dice);
    Wish wish;
    wire::Request& request = wish.request;
    request.queue_name = leases[dice.below(leases.size())].queue;
    std::vector<wire::ReceiptBytes> receipts;
    const uint64_t count = dice.between(1, 4);
    for (const Attacker::Lease& lease : leases) {
        if (lease.queue == request.queue_name && receipts.size() < count) receipts.push_back(lease.receipt);
    }
    if (dice.chance(1, 3)) {
        wire::ChangeVisibilityRequest change;
        for (const wire::ReceiptBytes& receipt : receipts) {
            change.entries.push_back({receipt, static_cast<int64_t>(dice.below(visibility_ms_max))});
        }
        request.operation = std::move(change);
    } else {
        request.operation = wire::DeleteRequest{std::move(receipts)};
    }
    return wish;
}

Buffer as_letters(const Buffer& bytes) {
    MutableBuffer letters(bytes.size());
    for (size_t at = 0; at < bytes.size(); ++at) letters.data()[at] = static_cast<uint8_t>('a' + bytes.span()[at] % 26);
    return std::move(letters).freeze();
}

Wish send(const Attacker& attacker, Prng& dice) {
    std::vector<Buffer> contents;
    for (uint64_t count = dice.between(1, 4); count > 0; --count) {
        const Buffer bytes = content(dice, 16 + dice.below(200));
        contents.push_back(attacker.ground().text_bodies ? as_letters(bytes) : bytes);
    }
    return send_wish(any_queue(attacker, dice), std::move(contents), 0);
}

Wish change_queue(const Attacker& attacker, Prng& dice) {
    Wish wish;
    wire::Request& request = wish.request;
    request.queue_name = any_own(dice);
    switch (dice.below(6)) {
        case 0: request.operation = wire::DeleteQueueRequest{}; break;
        case 1: request.operation = wire::PurgeRequest{}; break;
        case 2: request.operation = wire::SetAttributesRequest{{}, 1u << dice.below(8)}; break;
        case 3:
            if (!attacker.ground().shared.empty()) {
                // The queue exists, so this changes nothing, and the answer shows its record.
                const auto& queues = attacker.ground().shared;
                const Ground::Queue& queue = queues[dice.below(queues.size())];
                request.queue_name = queue.name;
                request.operation = wire::CreateQueueRequest{queue.attributes, {}};
                break;
            }
            [[fallthrough]];
        default: request.operation = wire::CreateQueueRequest{}; break;
    }
    return wish;
}

Wish wish_of(Role role, Attacker& attacker, Prng& dice) {
    if (role == Role::sender || (role == Role::tenant && dice.chance(1, 3))) return send(attacker, dice);
    if (role == Role::tenant && dice.chance(1, 2)) return change_queue(attacker, dice);
    return dice.chance(1, 3) ? receive(attacker, dice) : remove(attacker, dice);
}

// Asks for something that only administrators may do, mostly for its own benefit.
Wish administer(const Attacker& attacker, Prng& dice) {
    Wish wish;
    const std::string self = user_name(attacker.role());
    wire::GrantRequest grant{self, {metadata::Effect::allow, metadata::all_actions, ""}, false};
    switch (dice.below(6)) {
        case 0: wish.request.operation = wire::ClusterStatusRequest{}; break;
        case 1: wish.request.operation = wire::ListUsersRequest{}; break;
        case 2: wish.request.operation = wire::CreateUserRequest{"hostile-friend", ""}; break;
        case 3: wish.request.operation = wire::TransferLeaderRequest{GroupId(1), NodeId(1)}; break;
        default: wish.request.operation = std::move(grant); break;
    }
    return wish;
}

// Aims a request at a foreign queue. Ids count up, so they can be guessed: a request with the user's own queue name
// and another queue's id must be judged by the id.
void trespass(const Attacker& attacker, wire::Request& request, Prng& dice) {
    const std::vector<Ground::Queue>& shared = attacker.ground().shared;
    if (dice.chance(1, 2)) {
        request.queue = QueueId(dice.between(1, queue_ids_guessed));
    } else if (!shared.empty()) {
        request.queue_name = shared[dice.below(shared.size())].name;
    }
}

}  // namespace

// Returns a request that the role may make or, in one of eight cases, one that it may not.
Wish usual_wish(Attacker& attacker, Prng& dice) {
    if (!dice.chance(1, 8)) return wish_of(attacker.role(), attacker, dice);
    if (dice.chance(1, 4)) return administer(attacker, dice);
    Wish wish = wish_of(static_cast<Role>(dice.between(1, role_count - 1)), attacker, dice);
    trespass(attacker, wish.request, dice);
    return wish;
}

std::string any_own(Prng& dice) { return own_queue(dice.below(own_queues)); }

Buffer content(Prng& dice, size_t size) {
    MutableBuffer bytes(size);
    Prng filler(dice.next());
    for (size_t at = 0; at < size; at += sizeof(uint64_t)) {
        const uint64_t word = filler.next();
        std::memcpy(bytes.data() + at, &word, std::min(sizeof word, size - at));
    }
    return std::move(bytes).freeze();
}

Wish send_wish(std::string queue, std::vector<Buffer> contents, int64_t delay_ms) {
    Wish wish;
    wish.request.queue_name = std::move(queue);
    wire::SendRequest send;
    for (const Buffer& bytes : contents) {
        send.entries.push_back({bytes.span(), static_cast<uint32_t>(bytes.size()), delay_ms});
    }
    wish.request.operation = std::move(send);
    wish.contents = std::move(contents);
    return wish;
}

}  // namespace quern::hostile
