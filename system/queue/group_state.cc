#include "system/queue/group_state.h"

#include <algorithm>

#include "system/base/planted/planted_bug.h"
#include "system/queue/group_impl.h"
#include "system/queue/snapshot/group_cut.h"

namespace quern::queue {

GroupState::GroupState(const GroupBounds& bounds) : impl_(std::make_unique<Impl>(bounds)) {}
GroupState::~GroupState() = default;
GroupState::GroupState(GroupState&&) noexcept = default;
GroupState& GroupState::operator=(GroupState&&) noexcept = default;

void GroupState::begin_entry(LogIndex index, ClusterTime stamped, uint32_t level) {
    impl_->raise_level(level);
    impl_->begin_entry(index, stamped);
}

Reply GroupState::apply(const Command& command, const uint8_t* payload) { return impl_->apply(command, payload); }

std::vector<BodyRef> GroupState::take_dead_bodies() { return std::exchange(impl_->dead, {}); }

std::vector<QueueId> GroupState::take_ready_queues() {
    std::vector<QueueId> ready = std::exchange(impl_->ready, {});
    for (const QueueId id : ready) impl_->find(id)->announced = false;
    std::sort(ready.begin(), ready.end());
    return ready;
}

std::vector<QueueId> GroupState::take_dropped_queues() { return std::exchange(impl_->dropped, {}); }

std::map<QueueId, uint64_t> GroupState::take_expired_unreceived() {
    return std::exchange(impl_->expired_unreceived, {});
}

std::vector<QueueId> GroupState::take_courier_queues() { return impl_->chores.take_news(); }
const std::set<QueueId>& GroupState::courier_queues() const { return impl_->chores.need_courier(); }

LogIndex GroupState::index() const { return impl_->index; }
ClusterTime GroupState::time() const { return impl_->time; }
uint32_t GroupState::level() const { return impl_->level; }
ClusterTime GroupState::next_deadline() const { return impl_->next_deadline(); }
bool GroupState::has_queue(QueueId queue) const { return impl_->find_open(queue) != nullptr; }
CatalogueVersion GroupState::catalogue_floor() const { return impl_->floor; }

CatalogueVersion GroupState::closed_by(QueueId queue) const {
    const QueueState* state = impl_->find(queue);
    return state == nullptr ? CatalogueVersion{} : state->data().move;
}

ErrorCode GroupState::absence(QueueId queue) const {
    const bool may_live = impl_->find(queue) != nullptr || impl_->copies_dropped;
    return may_live ? ErrorCode::queue_moving : ErrorCode::queue_does_not_exist;
}

Result<QueueImageParts> GroupState::image_of(QueueId queue, MessageSeq contents_from) const {
    return impl_->image_of(queue, contents_from);
}

std::optional<QueueImageParts> GroupState::precopy_of(QueueId queue, CatalogueVersion move, MessageSeq end) const {
    return impl_->precopy_of(queue, move, end);
}

bool GroupState::remembers(const Command& command) const {
    const Token& token = command.token;
    if (!token.session) return false;
    if (!impl_->is_sdk_call(command)) return impl_->sessions.remembers(command.principal, token);
    return impl_->remembers_sdk_call(command);
}

ClusterTime GroupState::next_due(QueueId queue) const {
    const QueueState* state = impl_->find_open(queue);
    return state == nullptr ? ClusterTime::never() : state->due_deadline();
}

bool GroupState::has_ready(QueueId queue) const {
    const QueueState* state = impl_->find_open(queue);
    return state != nullptr && state->has_ready(impl_->time);
}

uint64_t GroupState::ready_count(QueueId queue) const {
    const QueueState* state = impl_->find(queue);
    if (state == nullptr) return 0;
    const QueueData& data = state->data();
    return data.attributes.fifo && data.extras ? data.extras->lanes.open_count() : data.counters.ready;
}

bool GroupState::remembers(QueueId queue, const IdHash& attempt) const {
    const QueueState* state = attempt ? impl_->find_open(queue) : nullptr;
    return state != nullptr && !state->attempted(attempt, time()).empty();
}

Transfers GroupState::transfers(QueueId queue) const {
    const QueueData& data = impl_->find_open(queue)->data();
    if (data.attributes.topic) return topic_transfers(data);
    return data.extras ? data.extras->transfers() : Transfers{};
}

TransferWork GroupState::transfer_work(QueueId queue, SubscriptionId subscription) const {
    const QueueData& data = impl_->find_open(queue)->data();
    return subscription ? delivery_work(data, subscription) : queue::transfer_work(data, time());
}

std::vector<SubscriptionId> GroupState::backlogs_to_deliver(QueueId topic) const {
    std::vector<SubscriptionId> subscriptions;
    const QueueState* state = impl_->find_open(topic);
    if (state == nullptr || !state->data().extras) return subscriptions;
    const auto& all = state->data().extras->backlogs.all();
    subscriptions.reserve(all.size());
    for (const auto* one = all.first(); one != nullptr; one = all.after(one->key)) {
        if (state->data().delivers(one->value)) subscriptions.push_back(one->key);
    }
    return subscriptions;
}

std::vector<Finding> GroupState::explain(QueueId queue, MessageSeq seq, ClusterTime now) const {
    return queue::explain(impl_->find_open(queue)->data(), seq, std::max(now, time()));
}

std::vector<Delivery> GroupState::batch(QueueId queue, SubscriptionId subscription) const {
    std::vector<Delivery> messages;
    const QueueState* state = impl_->find_open(queue);
    if (state == nullptr || !state->data().extras) return messages;
    const QueueData& data = state->data();
    const Backlog* backlog = data.backlog_of(subscription);
    if (backlog == nullptr && !data.extras->batch) return messages;
    for (const MessageSeq seq : backlog != nullptr ? backlog->batch_messages() : data.extras->batch->messages)
        messages.push_back(data.delivery_of(seq, *data.table.find(seq)));
    return messages;
}

std::vector<std::string> GroupState::errors_of_batch(QueueId queue) const {
    std::vector<std::string> errors;
    const QueueState* state = impl_->find_open(queue);
    if (state == nullptr || !state->data().extras) return errors;
    const QueueExtras& extras = *state->data().extras;
    for (size_t i = 0; extras.batch && i < extras.batch->messages.size(); ++i) {
        const std::string* error = extras.errors.find(extras.batch->messages[i]);
        if (error == nullptr) continue;
        errors.resize(extras.batch->messages.size());
        errors[i] = *error;
    }
    return errors;
}

const Attributes* GroupState::attributes(QueueId queue) const {
    const QueueState* state = impl_->find(queue);
    return state == nullptr ? nullptr : &state->data().attributes;
}

CatalogueVersion GroupState::record_version(QueueId queue) const {
    const QueueState* state = impl_->find(queue);
    return state == nullptr ? CatalogueVersion{} : state->data().version;
}

Usage GroupState::usage(QueueId queue) const {
    const QueueState* state = impl_->find(queue);
    return state == nullptr ? Usage{} : state->usage();
}

Counters GroupState::counters(QueueId queue) const {
    const QueueState* state = impl_->find(queue);
    return state == nullptr ? Counters{} : state->data().counters;
}

std::optional<SendReply> GroupState::refusal(QueueId queue, const Send& command, ClusterTime now) const {
    const QueueState* state = impl_->find_open(queue);
    return state == nullptr ? std::nullopt : state->refusal(command, std::max(now, time()));
}

ErrorCode GroupState::obstacle(QueueId queue, uint64_t bytes, bool may_drop) const {
    const QueueState* state = impl_->find_open(queue);
    return state == nullptr ? ErrorCode::ok : state->obstacle(bytes, may_drop);
}

UserId GroupState::owner(QueueId queue) const {
    const QueueState* state = impl_->find(queue);
    return state == nullptr ? UserId{} : state->data().owner;
}

uint64_t GroupState::live_bytes() const {
    uint64_t bytes = 0;
    for (const auto& [owner, usage] : impl_->usage) bytes += usage.bytes;
    return bytes;
}

Usage GroupState::usage(UserId owner) const {
    const auto found = impl_->usage.find(owner);
    Usage all = found == impl_->usage.end() ? Usage{} : found->second;
    if (!PLANTED(purged_count_for_nobody)) all.messages += impl_->retired.messages_of(owner);
    return all;
}

size_t GroupState::queue_count() const { return impl_->queues.size(); }
const std::set<QueueId>& GroupState::topics() const { return impl_->topics; }

std::vector<QueueId> GroupState::queues() const {
    std::vector<QueueId> ids;
    ids.reserve(impl_->queues.size());
    for (const auto& [id, queue] : impl_->queues) ids.push_back(id);
    return ids;
}

std::vector<GroupState::Peeked> GroupState::peek(QueueId queue, MessageSeq from, size_t count_max) const {
    std::vector<Peeked> messages;
    const QueueState* state = impl_->find(queue);
    if (state == nullptr) return messages;
    const QueueData& data = state->data();
    for (MessageSeq seq = data.next_unexpired(from, impl_->time); seq != no_message && messages.size() < count_max;
         seq = data.next_unexpired(seq.next(), impl_->time)) {
        const MessageRecord& record = *data.table.find(seq);
        // A lease or delay that is over but not swept yet counts as over.
        const bool waiting = record.due_ms > impl_->time.ms;
        const MessageState now = waiting ? data.table.state(seq) : MessageState::ready;
        messages.push_back({data.delivery_of(seq, record), now});
    }
    return messages;
}

RedriveShare GroupState::redrive_share(QueueId queue) const {
    const QueueState* state = impl_->find(queue);
    if (state == nullptr || state->data().counters.live() == 0) return {};
    return {queue, state->data().next_seq(), state->data().counters.ready};
}

ClusterTime GroupState::oldest_sent(QueueId queue) const {
    const QueueState* state = impl_->find(queue);
    if (state == nullptr) return ClusterTime::never();
    const MessageSeq first = state->data().next_unexpired({}, impl_->time);
    if (first == no_message) return ClusterTime::never();
    return ClusterTime{state->data().table.find(first)->sent_ms};
}

uint64_t GroupState::messages() const { return impl_->live + impl_->retired.messages(); }

uint64_t GroupState::memory_bytes() const {
    uint64_t bytes = sizeof(Impl) + session_memory_bytes();
    for (const auto& [id, queue] : impl_->queues) bytes += queue.memory_bytes();
    for (const RetiredTable& table : impl_->retired.tables()) bytes += table.messages.memory_bytes();
    return bytes;
}

uint64_t GroupState::session_memory_bytes() const {
    return impl_->sessions.memory_bytes() + impl_->sdk_calls.memory_bytes();
}

std::unique_ptr<FrozenGroup> GroupState::freeze() const { return make_frozen(impl_->image()); }

std::unique_ptr<GroupCut> GroupState::cut(ClusterTime at) const {
    return std::make_unique<GroupCut>(impl_->image(), at);
}

Result<GroupState> GroupState::restore(const std::vector<Buffer>& chunks, const GroupBounds& bounds) {
    Result<GroupImage> image = decode_image(chunks);
    if (!image) return fail(std::move(image.error()));
    GroupState state;
    state.impl_ = std::make_unique<Impl>(std::move(*image), bounds);
    return state;
}

uint64_t GroupState::rolling_hash() const { return impl_->hash.value(); }

uint64_t GroupState::state_hash() const {
    // The encoding is the same for equal states; a fixed slicing makes the hash so too.
    constexpr size_t slice_bytes = 64 * 1024;
    const std::unique_ptr<FrozenGroup> frozen = freeze();
    RollingHash hash;
    for (Buffer chunk = frozen->next_chunk(slice_bytes); !chunk.empty(); chunk = frozen->next_chunk(slice_bytes)) {
        hash.add(chunk.span());
    }
    return hash.value();
}

void GroupState::check_invariants() const { impl_->check_invariants(); }

}  // namespace quern::queue
