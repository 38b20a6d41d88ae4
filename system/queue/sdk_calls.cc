#include "system/queue/sdk_calls.h"

#include "system/base/mac.h"
#include "system/base/planted/planted_bug.h"
#include "system/queue/stored_reply.h"

namespace quern::queue {

namespace {

// What a call takes in an image besides its reply, and what a usual send takes in all. Its claim is not counted:
// an image has room for the claims of a full table.
constexpr uint64_t call_frame_bytes = 11;
constexpr uint64_t usual_call_bytes = 22;
// No receive of ten messages has a longer reply.
constexpr size_t usual_receive_bytes = 176;
// So many calls of a queue that moves in are appended as if they were new, which spares rewriting the user's log.
constexpr size_t few_arrivals = 1024;

// An image carries a receive only while it holds a lease, and the number of messages that move is bounded already.
uint64_t weight_of_call(std::string_view reply) {
    if (is_reply_to(OperationKind::receive, reply) && reply.size() <= usual_receive_bytes) return usual_call_bytes;
    return std::max(usual_call_bytes, call_frame_bytes + reply.size());
}

uint64_t weight_of_calls(const SdkCallLog& log) {
    uint64_t weight = 0;
    for (auto at = log.begin(); at != log.end(); at = log.next(at)) weight += weight_of_call(log.at(at).reply);
    return weight;
}

}  // namespace

SdkCalls::SdkCalls(const SdkCallBounds& bounds, SdkCallImage image)
    : bounds_(bounds), held_(bounds.calls_max * usual_call_bytes, usual_call_bytes) {
    while (!image.empty()) {
        auto user = image.extract(image.begin());
        insert(user.key(), std::move(user.mapped()));
    }
}

bool SdkCalls::valid(const SdkCallImage& image, ClusterTime now, const SdkCallBounds& bounds) {
    uint64_t weight = 0;
    for (const auto& [id, log] : image) {
        if (log.empty() || log.newest() > now) return false;
        weight += weight_of_calls(log);
    }
    return weight <= bounds.calls_max * usual_call_bytes;
}

// Clients choose their sessions, and must not be able to choose their places in the index.
uint64_t SdkCalls::key_of(SessionId session, QueueId queue) {
    const std::array<uint64_t, 2> words{session.value, queue.value};
    return siphash128(Key{}, {reinterpret_cast<const uint8_t*>(words.data()), sizeof(words)}).low;
}

std::optional<SdkCall> SdkCalls::find(UserId user, uint64_t key) const {
    const auto found = users_.find(user);
    const SdkCallLog::Position position = found == users_.end() ? 0 : found->second.index.get(key);
    return position == 0 ? std::nullopt : std::optional(found->second.log.at(position));
}

void SdkCalls::remember(UserId user, const SdkCall& call) {
    append(user, call);
    keep_bounds(call.at);
}

void SdkCalls::insert(UserId id, SdkCallLog log) {
    User& user = users_[id];
    user.log = std::move(log);
    for (auto at = user.log.begin(); at != user.log.end(); at = user.log.next(at)) {
        user.index.set(user.log.at(at).key, at);
    }
    oldest_.emplace(user.log.at(user.log.begin()).at, id);
    held_.add(id, weight_of_calls(user.log));
}

void SdkCalls::append(UserId id, const SdkCall& call) {
    User& user = users_[id];
    if (user.log.empty()) oldest_.emplace(call.at, id);
    user.index.set(call.key,
                   user.log.push_back({call.key, std::max(call.at, user.log.newest()), call.reply, call.claim}));
    held_.add(id, weight_of_call(call.reply));
}

// --- forgetting

void SdkCalls::forget_oldest(UserId id) {
    User& user = users_.at(id);
    const SdkCall call = user.log.at(user.log.begin());
    if (user.index.get(call.key) == user.log.begin()) user.index.set(call.key, 0);
    held_.remove(id, weight_of_call(call.reply));
    auto place = oldest_.extract({call.at, id});
    user.log.pop_front();
    if (user.log.empty()) {
        users_.erase(id);
        return;
    }
    const SdkCall next = user.log.at(user.log.begin());
    user.index.prefetch(next.key);
    place.value().first = next.at;
    oldest_.insert(std::move(place));
}

void SdkCalls::keep_bounds(ClusterTime now) {
    while (held_.total() > held_.total_max()) {
        const auto [at, user] = *oldest_.begin();
        forget_oldest(now.ms - at.ms > bounds_.kept_ms / 5 ? user : held_.heaviest().value_or(user));
    }
}

void SdkCalls::expire(ClusterTime now, size_t count_max) {
    for (; count_max > 0 && !oldest_.empty() && now.ms - oldest_.begin()->first.ms > bounds_.kept_ms; --count_max) {
        forget_oldest(oldest_.begin()->second);
    }
}

// --- moves

SdkCallImage SdkCalls::of_queue(QueueId queue, ClusterTime now,
                                const std::function<bool(std::string_view)>& wanted) const {
    SdkCallImage image;
    for (const auto& [id, user] : users_) {
        const bool has_replaced_calls = user.index.size() < user.log.size();
        for (auto at = user.log.begin(); at != user.log.end(); at = user.log.next(at)) {
            const SdkCall call = user.log.at(at);
            if (queue_of_reply(call.reply) != queue || now.ms - call.at.ms > bounds_.kept_ms) continue;
            if (PLANTED(move_forgets_sdk_calls) && now.ms - call.at.ms > 20'000) continue;
            if (has_replaced_calls && user.index.get(call.key) != at) continue;
            if (wanted(call.reply)) image[id].push_back(call);
        }
    }
    return image;
}

void SdkCalls::join(QueueId queue, const SdkCallImage& arrived, ClusterTime now) {
    for (const auto& [id, log] : arrived) {
        if (log.size() > few_arrivals) {
            merge(id, queue, log);
            continue;
        }
        for (auto at = log.begin(); at != log.end(); at = log.next(at)) {
            const SdkCall call = log.at(at);
            const std::optional<SdkCall> own = find(id, call.key);
            if (!own || own->reply != call.reply || own->claim != call.claim) append(id, call);
        }
    }
    keep_bounds(now);
}

// Merges by time, so that old arrivals do not outlast this group's newer calls. They replace what is left of an earlier
// stay of the queue.
void SdkCalls::merge(UserId id, QueueId queue, const SdkCallLog& arrived) {
    SdkCallLog own;
    if (auto user = users_.extract(id)) {
        own = std::move(user.mapped().log);
        oldest_.erase({own.at(own.begin()).at, id});
        held_.remove(id, held_.held(id));
    }
    SdkCallLog both;
    for (auto ours = own.begin(), theirs = arrived.begin(); ours != own.end() || theirs != arrived.end();) {
        if (ours == own.end() || (theirs != arrived.end() && arrived.at(theirs).at < own.at(ours).at)) {
            both.push_back(arrived.at(theirs));
            theirs = arrived.next(theirs);
        } else {
            if (const SdkCall call = own.at(ours); queue_of_reply(call.reply) != queue) both.push_back(call);
            ours = own.next(ours);
        }
    }
    insert(id, std::move(both));
}

// --- the whole

SdkCallImage SdkCalls::image() const {
    SdkCallImage image;
    for (const auto& [id, user] : users_) image.emplace_hint(image.end(), id, user.log);
    return image;
}

uint64_t SdkCalls::memory_bytes() const {
    constexpr uint64_t index_bytes = 32;  // of a call: its tables are about half full
    constexpr uint64_t user_bytes = 1024;
    uint64_t bytes = 0;
    for (const auto& [id, user] : users_)
        bytes += user_bytes + user.log.memory_bytes() + user.index.size() * index_bytes;
    return bytes;
}

bool SdkCalls::consistent(ClusterTime now) const {
    for (const auto& [id, user] : users_) {
        const SdkCallLog& log = user.log;
        if (log.empty() || log.newest() > now || !oldest_.contains({log.at(log.begin()).at, id})) return false;
        size_t indexed = 0;
        for (auto at = log.begin(); at != log.end(); at = log.next(at)) {
            const SdkCallLog::Position latest = user.index.get(log.at(at).key);
            if (latest < at) return false;
            if (latest == at) ++indexed;
        }
        if (indexed != user.index.size() || held_.held(id) != weight_of_calls(log)) return false;
    }
    return oldest_.size() == users_.size() && held_.holders() == users_.size() && held_.total() <= held_.total_max();
}

}  // namespace quern::queue
