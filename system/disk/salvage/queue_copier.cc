#include "system/disk/salvage/queue_copier.h"

#include <fmt/format.h>

#include <algorithm>

#include "system/backup/contents.h"
#include "system/base/number_text.h"
#include "system/disk/salvage/topic_remains.h"
#include "system/metadata/validate.h"
#include "system/queue/label.h"
#include "system/queue/receipt.h"

namespace quern::disk {

namespace {

// Returns "queue NAME" or "topic NAME".
std::string shown_name(const metadata::QueueRecord& record) {
    return backup::kind_and_name({record.name.account, std::string(record.whole_name())});
}

QueueAttributes attributes_of_unknown_queue() {
    QueueAttributes attributes;
    attributes.retention_ms = metadata::retention_ms_max;
    return attributes;
}

class QueueCopier {
public:
    QueueCopier(SalvagedGroups& groups, CatalogueRemains& catalogue, ClusterTime cut, BackupWriter& writer,
                Report& report)
        : groups_(groups), catalogue_(catalogue), cut_(cut), writer_(writer), report_(report) {}
    void run();

private:
    using Copy = RemainsInGroup;
    // The queue that is being copied.
    struct Progress {
        QueueId id{};                                   // in the data groups
        const metadata::QueueRecord* record = nullptr;  // null until its first message, if the catalogue has none
        QueueAttributes attributes{};                   // for a record that has to be added
        uint64_t saved = 0;
        // The latest run of messages that cannot be read.
        uint64_t lost = 0;
        queue::MessageId lost_first{};
        queue::MessageId lost_last{};
    };

    const metadata::QueueRecord* active(QueueId id) const;
    const queue::Arrival* arrival(QueueId target, QueueId source) const;
    void copy_queue(QueueId id, const std::vector<Copy>& copies);
    void copy_departures(const Copy& copy);
    bool is_unconfirmed(const Departure& departure, QueueId source) const;
    void copy_topic(QueueId id, const std::vector<Copy>& copies);
    void copy_stray_backlogs(QueueId id, const TopicRemains& topic, bool fifo);
    // Changes a message once its content is read, and returns the new content.
    using Convert = std::function<Buffer(queue::SavedMessage&, const Buffer&)>;
    void copy_message(GroupHistory& history, const KeptMessage& kept, const Convert& convert = {});
    void report_lost();
    void copy_orphans(GroupId group, GroupHistory& history);
    void report_absent_queues();

    SalvagedGroups& groups_;
    CatalogueRemains& catalogue_;
    const ClusterTime cut_;
    BackupWriter& writer_;
    Report& report_;
    std::map<QueueId, std::vector<Copy>> copies_;  // the most advanced one first
    Progress queue_;
};

const metadata::QueueRecord* QueueCopier::active(QueueId id) const {
    const metadata::QueueRecord* record = catalogue_.record_of(id);
    return record != nullptr && record->state == metadata::QueueStateKind::active ? record : nullptr;
}

const queue::Arrival* QueueCopier::arrival(QueueId target, QueueId source) const {
    const auto found = copies_.find(target);
    return found == copies_.end() ? nullptr : found->second.front().remains->arrival_from(source);
}

void QueueCopier::report_lost() {
    if (queue_.lost == 0) return;
    const std::string first = queue::message_id_to_text(queue_.lost_first);
    const std::string which = queue_.lost == 1 ? "message " + first
                                               : fmt::format("{} from {} to {}", counted_text(queue_.lost, "message"),
                                                             first, queue::message_id_to_text(queue_.lost_last));
    report_.damage(fmt::format("skipped {} of {}: no intact body is left", which, shown_name(*queue_.record)));
    queue_.lost = 0;
}

void QueueCopier::copy_message(GroupHistory& history, const KeptMessage& kept, const Convert& convert) {
    if (writer_.has_failed()) return;
    if (queue_.record == nullptr)
        queue_.record = &catalogue_.add_queue(fmt::format("salvaged-{}", queue_.id.value), queue_.attributes);
    queue::SavedMessage message = kept.message;
    std::optional<Buffer> content = history.body(kept.content);
    if (content && convert && queue::decode_label(content->span(), message.label_bytes))
        content = convert(message, *content);
    const auto label = content ? queue::decode_label(content->span(), message.label_bytes) : std::nullopt;
    if (!content || !label) {
        if (queue_.lost++ == 0) queue_.lost_first = message.id;
        queue_.lost_last = message.id;
        return writer_.leave_out();
    }
    report_lost();
    // This can only be a send that followed a lost entry, and that the queue rejected.
    if (metadata::is_fifo_name(queue_.record->whole_name()) && label->group.empty()) return;
    if (queue_.record->is_topic() == message.recipients.empty()) return;  // likewise
    if (label->origin && !message.source && !queue_.record->is_topic()) {
        const metadata::QueueRecord* source =
            catalogue_.state().find_queue({queue_.record->name.account, std::string(label->origin->queue)});
        message.source = source != nullptr ? source->id : label->origin->id.queue;
    }
    message.id.queue = queue_.record->id;
    message.content = content->span();
    writer_.add(message);
    ++queue_.saved;
}

// True if what survives of the target should have the batch, and does not.
bool QueueCopier::is_unconfirmed(const Departure& departure, QueueId source) const {
    const queue::Arrival* last = arrival(departure.target, source);
    const bool may_be_forgotten = departure.begun < cut_.plus_ms(-queue::batch_life_ms);
    return active(departure.target) != nullptr && !may_be_forgotten &&
           (last == nullptr || last->batch < departure.batch);
}

// Puts messages back into the queue that they have left, if what survives of their target does not have them.
void QueueCopier::copy_departures(const Copy& copy) {
    const uint64_t before = queue_.saved;
    for (const Departure& departure : copy.remains->departures) {
        if (!is_unconfirmed(departure, queue_.id)) continue;
        for (const KeptMessage& kept : departure.messages) copy_message(*copy.history, kept);
    }
    const uint64_t count = queue_.saved - before;
    if (count == 0) return;
    report_.may_come_again(fmt::format(
        "{} that had left {} by dead-lettering or a redrive; {} back in it, since no directory shows the arrival",
        counted_text(count, "message"), shown_name(*queue_.record), count == 1 ? "it is" : "they are"));
}

void QueueCopier::copy_queue(QueueId id, const std::vector<Copy>& copies) {
    const Copy& best = copies.front();
    queue_ = {id, active(id), best.remains->attributes.value_or(attributes_of_unknown_queue())};
    const bool has_record = queue_.record != nullptr;
    if (has_record) {
        if (best.remains->version > queue_.record->version)
            catalogue_.extend_retention(*queue_.record, queue_.attributes.retention_ms);
        for (const Copy& copy : copies) copy_departures(copy);
    }
    best.remains->visit(id, [&](const KeptMessage& kept) {
        const queue::SavedMessage& message = kept.message;
        const queue::Arrival* last = message.target ? arrival(message.target, id) : nullptr;
        const bool has_arrived =
            last != nullptr && last->batch == message.batch && message.id.seq <= last->reply.through;
        if (!has_arrived) copy_message(*best.history, kept);
    });
    for (const Copy& copy : copies) {
        for (const KeptMessage& kept : copy.remains->later) copy_message(*copy.history, kept);
    }
    report_lost();
    if (has_record || queue_.record == nullptr) return;
    const metadata::QueueRecord* deleted = catalogue_.record_of(id);
    const std::string saved = counted_text(queue_.saved, "message") + " in queue " + queue_.record->name.name;
    if (deleted != nullptr) {
        report_.may_come_again(fmt::format("{} was being deleted; saved its {}", shown_name(*deleted), saved));
    } else {
        report_.missing(
            fmt::format("the name, tags and policy of the queue with id {}; saved its {}", id.value, saved));
    }
}

void QueueCopier::copy_topic(QueueId id, const std::vector<Copy>& copies) {
    queue_ = {id, active(id)};
    TopicRemains topic(id, copies, std::bind_front(&QueueCopier::arrival, this));
    const metadata::QueuePolicies none;
    for (const metadata::Subscription& one :
         (queue_.record != nullptr ? *queue_.record->policies : none).subscriptions) {
        if (!catalogue_.is_exact(one.id)) continue;
        const metadata::QueueRecord* queue = catalogue_.state().find_queue(one.queue);
        const bool is_known = queue != nullptr && active(queue->id) != nullptr;
        topic.add_subscription(one.id, is_known && one.dead_letter_queue.empty() ? queue->id : QueueId{});
    }
    uint64_t put_back = 0;
    for (const Copy& copy : copies) {
        for (const Departure& departure : copy.remains->departures) {
            if (!is_unconfirmed(departure, QueueId(departure.subscription.value))) continue;
            topic.put_back(copy, departure);
            put_back += departure.deliveries.size();
        }
    }
    topic.visit([this](GroupHistory& history, const KeptMessage& kept) { copy_message(history, kept); });
    report_lost();
    if (put_back > 0 && queue_.record != nullptr) {
        report_.may_come_again(fmt::format("{} that {} had delivered, since no directory shows the arrival",
                                           counted_text(put_back, "message"), shown_name(*queue_.record)));
    }
    copy_stray_backlogs(id, topic, copies.front().remains->attributes.value_or(QueueAttributes{}).fifo);
}

// Makes a queue of each backlog whose subscription is unknown. It has the copies that the subscriber would get.
void QueueCopier::copy_stray_backlogs(QueueId id, const TopicRemains& topic, bool fifo) {
    const metadata::QueueRecord* record = catalogue_.record_of(id);
    const bool is_deleted = record != nullptr && active(id) == nullptr;
    const std::string shown = record != nullptr ? shown_name(*record) : fmt::format("the topic with id {}", id.value);
    const metadata::QueueName name =
        record != nullptr
            ? record->name
            : metadata::QueueName{metadata::default_account,
                                  fmt::format("{}salvaged-{}{}", metadata::topic_mark, id.value, fifo ? ".fifo" : "")};
    QueueAttributes attributes = attributes_of_unknown_queue();
    attributes.fifo = metadata::is_fifo_name(name.name);
    for (const auto& [subscription, backlog] : topic.stray_backlogs()) {
        queue_ = {id, &catalogue_.add_queue(fmt::format("salvaged-{}-{}", id.value, subscription.value), attributes)};
        for (const TopicRemains::Stray& stray : backlog) {
            copy_message(*stray.message->history, stray.message->kept,
                         [&](queue::SavedMessage& message, const Buffer& content) {
                             return as_delivered(message, content, name, writer_.cluster(), stray.raw);
                         });
        }
        report_lost();
        const std::string saved = counted_text(queue_.saved, "message") + " in queue " + queue_.record->name.name;
        if (is_deleted) {
            report_.may_come_again(fmt::format("{} was being deleted; saved a subscription's {}", shown, saved));
        } else {
            report_.missing(fmt::format("subscription {} of {}; saved its {}", subscription.value, shown, saved));
        }
    }
}

void QueueCopier::copy_orphans(GroupId group, GroupHistory& history) {
    const std::vector<BodyRef> orphans = history.orphans();
    if (orphans.empty()) return;
    const metadata::QueueRecord& record =
        catalogue_.add_queue(fmt::format("salvaged-group-{}", group.value), attributes_of_unknown_queue());
    queue_ = {record.id, &record};
    for (const BodyRef& body : orphans)
        copy_message(history, {{.id = {record.id, {}}, .sent = cut_, .body_bytes = body.size_bytes}, body});
    report_lost();
    const bool is_one = queue_.saved == 1;
    report_.missing(fmt::format("the {} of {} stored by group {}; saved {} in queue {}", is_one ? "queue" : "queues",
                                counted_text(queue_.saved, "message"), group.value, is_one ? "it" : "them",
                                record.name.name));
}

// A group learns of a queue at its first use, so one that it does not know is empty, unless it has moved there.
void QueueCopier::report_absent_queues() {
    for (const auto& [id, record] : catalogue_.state().queues) {
        if (record.state != metadata::QueueStateKind::active) continue;
        if (active(id) == nullptr) {
            report_.note(
                fmt::format("{} was created after a skipped entry, so its messages cannot be identified; "
                            "look in the queues salvaged-ID, whose ids rise in the order of these notes",
                            shown_name(record)));
            continue;
        }
        const auto copies = copies_.find(id);
        const bool has_copy = copies != copies_.end() && copies->second.front().remains->state;
        const std::string what =
            fmt::format("{}{}", record.parts.all.size() > 1 ? "a partition of " : "", shown_name(record));
        if (!groups_.contains(record.group)) {
            report_.missing(fmt::format("the {}messages of {}: no directory holds group {}", has_copy ? "latest " : "",
                                        what, record.group.value));
        } else if (record.home && !has_copy) {
            report_.missing(fmt::format("the messages of {}: what is left of group {} lacks its move there", what,
                                        record.group.value));
        }
    }
}

void QueueCopier::run() {
    for (auto& [group_id, group] : groups_) {
        for (const auto& [id, remains] : group.remains.queues()) {
            std::vector<Copy>& copies = copies_[id];
            copies.push_back({&group.history, &remains});
            if (remains.is_ahead_of(*copies.front().remains)) std::swap(copies.front(), copies.back());
        }
    }
    report_absent_queues();
    for (const auto& [id, copies] : copies_) {
        const metadata::QueueRecord* record = catalogue_.record_of(id);
        const bool is_topic = record != nullptr ? record->is_topic() : copies.front().remains->is_topic();
        is_topic ? copy_topic(id, copies) : copy_queue(id, copies);
    }
    for (auto& [id, group] : groups_) copy_orphans(id, group.history);
}

}  // namespace

void copy_queues(SalvagedGroups& groups, CatalogueRemains& catalogue, ClusterTime cut, BackupWriter& writer,
                 Report& report) {
    QueueCopier(groups, catalogue, cut, writer, report).run();
}

}  // namespace quern::disk
