#include "system/disk/salvage/group_remains.h"

#include <algorithm>
#include <tuple>

#include "system/queue/label.h"
#include "system/queue/transfer/decoded_queue_image.h"

namespace quern::disk {

namespace {

// A pre-copy has the numbers and contents of its messages, but not their times.
bool is_precopy(const queue::QueueData& data) {
    const MessageSeq first = data.table.next(MessageSeq{0});
    return data.move && first != queue::no_message && data.table.find(first)->sent_ms == 0;
}

BodyRef place_of(ByteSpan content, LogIndex index, const uint8_t* payload) {
    if (content.empty()) return {index, 0, 0};
    return {index, static_cast<uint32_t>(content.data() - payload), static_cast<uint32_t>(content.size())};
}

Departure departure_of(const queue::GroupState& state, QueueId id, const queue::EndTransfer& end) {
    const queue::TransferWork work = state.transfer_work(id, end.subscription);
    Departure departure{work.target, work.batch, work.begun};
    departure.subscription = end.subscription;
    for (const queue::Delivery& one : state.batch(id, end.subscription)) {
        if (one.seq > end.through) break;
        if (end.subscription) departure.deliveries.emplace_back(one.seq, work.raw.at(departure.messages.size()) != 0);
        departure.messages.push_back({{.id = {id, one.seq},
                                       .sent = one.sent,
                                       .receive_count = one.receive_count,
                                       .first_received = one.first_received,
                                       .batch = end.subscription ? 0 : work.batch,
                                       .body_bytes = one.body_bytes,
                                       .label_bytes = one.label_bytes},
                                      one.content});
    }
    return departure;
}

}  // namespace

bool QueueRemains::is_topic() const {
    const auto is_published = [](const KeptMessage& kept) { return !kept.message.recipients.empty(); };
    return attributes ? attributes->topic : std::ranges::any_of(later, is_published);
}

// Message numbers go on across moves. Each move raises `home`, and a closed copy is later than the open one it was.
bool QueueRemains::is_ahead_of(const QueueRemains& other) const {
    const auto progress = [](const QueueRemains& of) {
        return std::tuple(of.state->next_seq(), of.state->home, of.state->move, !of.lacks_contents);
    };
    return state && (!other.state || progress(*this) > progress(other));
}

const queue::Arrival* QueueRemains::arrival_from(QueueId source) const {
    return state && state->extras ? state->extras->arrivals.find(source, time) : nullptr;
}

void QueueRemains::visit(QueueId id, const std::function<void(const KeptMessage&)>& visitor) const {
    if (!state) return;
    queue::GroupImage image;
    image.queues.push_back({id, state});
    const queue::GroupCut cut(std::move(image), time);
    for (queue::MessageId next{id, {}}; next.queue;) {
        const queue::GroupCut::Page page = cut.page(next);
        for (size_t i = 0; i < page.messages.size(); ++i) {
            if (!deleted.contains(page.messages[i].id.seq)) visitor({page.messages[i], page.bodies[i]});
        }
        next = page.next;
    }
}

bool GroupRemains::start_from(const std::vector<Buffer>& chunks) {
    Result<queue::GroupState> state = queue::GroupState::restore(chunks);
    if (!state) return false;
    time_ = state->time();
    exact_ = std::move(*state);
    return true;
}

bool GroupRemains::apply(LogIndex index, const Buffer& payload) {
    if (payload.empty()) {
        if (exact_) exact_->begin_entry(index, {}, same_level);
        return true;
    }
    if (!wire::decode_commands(payload, batch_) || batch_.level > newest_level) return false;
    time_ = std::max(time_, batch_.time);
    if (!exact_) {
        for (const queue::Command& command : batch_.commands) apply_after_loss(command, {index, payload.data()});
        return true;
    }
    queue::GroupState& state = *exact_;
    state.begin_entry(index, batch_.time, batch_.level);
    for (const queue::Command& command : batch_.commands) apply_exactly(state, command, payload.data());
    state.take_dead_bodies();
    state.take_dropped_queues();
    state.take_courier_queues();
    return true;
}

void GroupRemains::apply_exactly(queue::GroupState& state, const queue::Command& command, const uint8_t* payload) {
    const auto* end = std::get_if<queue::EndTransfer>(&command.operation);
    Departure departure;
    if (end != nullptr && state.has_queue(command.queue)) departure = departure_of(state, command.queue, *end);
    state.apply(command, payload);
    if (departure.messages.empty() ||
        state.transfer_work(command.queue, departure.subscription).batch == departure.batch)
        return;
    QueueRemains& remains = queues_[command.queue];
    if (departure.subscription) {
        for (const KeptMessage& kept : std::exchange(departure.messages, {}))
            remains.delivered.try_emplace(kept.message.id.seq, kept);
    }
    remains.departures.push_back(std::move(departure));
}

void GroupRemains::finish() {
    if (!exact_) return;
    const std::unique_ptr<queue::GroupCut> cut = exact_->cut(time_);
    for (const queue::QueueImage& image : cut->image().queues) {
        QueueRemains& remains = queues_[image.id];
        (is_precopy(*image.data) ? remains.precopy : remains.state) = image.data;
        remains.time = time_;
        if (!remains.state) continue;
        remains.attributes = image.data->attributes;
        remains.version = image.data->version;
    }
    exact_.reset();
}

// Keeps a message whether or not the queue accepted it, unless no queue would have.
void GroupRemains::keep(QueueId id, const queue::SendEntry& sent, QueueId source, const Entry& entry,
                        std::span<const queue::Recipient> recipients) {
    if (!queue::decode_label(sent.content, sent.label_bytes)) return;
    if (sent.body_bytes > sent.content.size() - sent.label_bytes) return;
    if (sent.content.size() > limits::message_bytes_max + limits::label_bytes_max) return;
    QueueRemains& remains = queues_[id];
    const int64_t delay_ms = queue::delay_of(sent, remains.attributes.value_or(QueueAttributes{}));
    remains.later.push_back(
        {{.id = {id, {}},
          .sent = time_,
          .due = delay_ms > 0 && recipients.empty() ? time_.plus_ms(std::min(delay_ms, queue::span_ms_max))
                                                    : ClusterTime{},
          .source = source,
          .body_bytes = sent.body_bytes,
          .label_bytes = sent.label_bytes},
         place_of(sent.content, entry.index, entry.payload)});
    for (const queue::Recipient& one : recipients)
        remains.later.back().message.recipients.push_back({one.subscription, one.raw});
}

// A publish carries its recipients, so these are known even if the topic's state is not.
void GroupRemains::keep_sent(QueueId id, const queue::Send& send, const Entry& entry) {
    if (send.routes.empty()) {
        for (const queue::SendEntry& sent : send.entries) keep(id, sent, {}, entry);
        return;
    }
    const auto routes = queue::decode_routes(send.routes, send.entries.size()).value_or(std::vector<queue::Route>{});
    for (size_t i = 0; i < routes.size(); ++i) {
        if (routes[i].refusal.error == ErrorCode::ok && !routes[i].recipients.empty())
            keep(id, send.entries[i], {}, entry, routes[i].recipients);
    }
}

// An image brings an exact state. The contents of its oldest messages may have come ahead, with a pre-copy.
void GroupRemains::adopt(QueueId id, const queue::AdoptQueue& adoption, const Entry& entry) {
    Result<queue::DecodedQueueImage> image = queue::decode_queue_image(adoption.image, id);
    if (!image) return;
    QueueRemains& remains = queues_[id];
    QueueRemains adopted{image->state.queues[0].data, image->state.time};
    queue::MessageTable& table = adopted.state.edit().table;
    uint64_t bytes_ahead = adopted.state->counters.live_bytes - image->contents.size();
    uint32_t offset_bytes = place_of(image->contents, entry.index, entry.payload).offset_bytes;
    for (MessageSeq seq = table.next(MessageSeq{0}); seq != queue::no_message; seq = table.next(seq.next())) {
        queue::MessageRecord& record = table.edit(seq, table.state(seq));
        if (bytes_ahead == 0) {
            record.index = entry.index.value;
            record.offset_bytes = std::exchange(offset_bytes, offset_bytes + record.size_bytes);
            continue;
        }
        bytes_ahead -= std::min<uint64_t>(bytes_ahead, record.size_bytes);
        const queue::MessageRecord* ahead = remains.precopy ? remains.precopy->table.find(seq) : nullptr;
        adopted.lacks_contents |= ahead == nullptr;
        record.index = ahead == nullptr ? 0 : ahead->index;
        record.offset_bytes = ahead == nullptr ? 0 : ahead->offset_bytes;
    }
    if (image->is_precopy()) {
        if (!remains.precopy || adopted.state->next_seq() > remains.precopy->next_seq())
            remains.precopy = adopted.state;
    } else if (adopted.is_ahead_of(remains)) {
        remains.state = adopted.state;
        remains.time = adopted.time;
        remains.lacks_contents = adopted.lacks_contents;
        if (!remains.attributes) remains.attributes = adopted.state->attributes;
    }
}

void GroupRemains::apply_after_loss(const queue::Command& command, const Entry& entry) {
    const QueueId id = command.queue;
    const auto& operation = command.operation;
    if (const auto* send = std::get_if<queue::Send>(&operation)) {
        keep_sent(id, *send, entry);
    } else if (const auto* admit = std::get_if<queue::AdmitTransfer>(&operation)) {
        for (queue::SendEntry sent : admit->entries) {
            sent.delay_ms = admit->like_sends ? -1 : 0;
            keep(id, sent, admit->source_name.empty() ? QueueId{} : admit->source, entry);
        }
    } else if (const auto* restore = std::get_if<queue::RestoreMessages>(&operation)) {
        auto page = queue::decode_page(restore->page).value_or(std::vector<queue::SavedMessage>{});
        for (queue::SavedMessage& saved : page) {
            const BodyRef content = place_of(std::exchange(saved.content, {}), entry.index, entry.payload);
            saved.id = {id, {}};
            if (saved.target) {  // it comes from `quern backup send`, as a new message
                saved.sent = time_;
                saved.receive_count = 0;
                saved.source = {};
                saved.batch = 0;
            }
            queues_[id].later.push_back({saved, content});
        }
    } else if (const auto* adoption = std::get_if<queue::AdoptQueue>(&operation)) {
        adopt(id, *adoption, entry);
    } else if (const auto* ensure = std::get_if<queue::EnsureQueue>(&operation)) {
        QueueRemains& remains = queues_[id];
        if (command.record_version <= remains.version) return;
        remains.attributes = ensure->attributes;
        remains.version = command.record_version;
    } else if (const auto* deletion = std::get_if<queue::Delete>(&operation)) {
        QueueRemains& remains = queues_[id];
        for (const queue::Receipt& receipt : deletion->receipts) {
            if (receipt.queue != id) continue;
            if (remains.state && receipt.seq < remains.state->next_seq()) {
                remains.deleted.insert(receipt.seq);
            } else {
                ++deletes_ignored_;
            }
        }
    } else if (std::holds_alternative<queue::Purge>(operation)) {
        ++purges_ignored_;  // it may repeat an earlier one, and then had no effect
    } else if (std::holds_alternative<queue::DropQueue>(operation)) {
        queues_.erase(id);
    }
}

}  // namespace quern::disk
