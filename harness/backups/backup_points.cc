#include "harness/backups/backup_points.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "harness/model/group_judge.h"
#include "system/base/checksum.h"

namespace quern::harness {

namespace {

constexpr int64_t backup_pause_ms = 50;
constexpr std::array fact_names = {
    "hash",   "size",          "group",     "send time", "due time", "receive count", "first receive time",
    "source", "transfer flag", "recipients"};
using Facts =
    std::tuple<uint64_t, uint64_t, std::string, int64_t, int64_t, uint32_t, int64_t, uint64_t, bool, std::string>;

std::string recipients_text(const std::vector<queue::SavedRecipient>& recipients) {
    std::string text;
    for (const queue::SavedRecipient& one : recipients)
        text += fmt::format("[{}{}{}]", one.subscription.value, one.raw ? " raw" : "", one.target ? " in a batch" : "");
    return text;
}

Facts facts_of(const ReferenceQueue::Message& m, const std::vector<queue::SavedRecipient>& recipients) {
    const bool leaving = m.leaving != ReferenceQueue::Message::Leaving::no;
    const int64_t due_ms = m.state == queue::MessageState::delayed && !leaving ? m.due_ms : 0;
    const uint32_t receives = m.epoch - (m.state == queue::MessageState::leased ? 1 : 0);
    return {m.body_hash, m.size_bytes,        m.group,        m.sent_ms, due_ms,
            receives,    m.first_received_ms, m.source.value, leaving,   recipients_text(recipients)};
}

Facts facts_of(const queue::SavedMessage& m) {
    const uint64_t hash = hash64(m.content.first(m.content.size() - m.label_bytes));
    const std::string group(queue::decode_label(m.content, m.label_bytes)->group);
    return {hash,
            m.content.size(),
            group,
            m.sent.ms,
            m.due.ms,
            m.receive_count,
            m.first_received.ms,
            m.source.value,
            m.batch != 0,
            recipients_text(m.recipients)};
}

// They must differ.
std::string first_difference(const Facts& found, const Facts& expected) {
    const auto texts = [](const auto&... facts) { return std::array{fmt::to_string(facts)...}; };
    const auto is = std::apply(texts, found);
    const auto should = std::apply(texts, expected);
    const auto at = static_cast<size_t>(std::ranges::mismatch(is, should).in1 - is.begin());
    return fmt::format("has the {} {}, not {}", fact_names.at(at), is.at(at), should.at(at));
}

template <typename Record>
std::vector<Record> copies_of(const std::vector<const Record*>& records) {
    std::vector<Record> copies;
    copies.reserve(records.size());
    for (const Record* record : records) copies.push_back(*record);
    return copies;
}

// A backup holds no totals: a restored queue counts from zero.
std::vector<metadata::QueueRecord> queues_of(const metadata::Catalogue& catalogue) {
    std::vector<metadata::QueueRecord> queues = copies_of(catalogue.queues_after({}, SIZE_MAX));
    for (metadata::QueueRecord& queue : queues) queue.removed_totals = {};
    return queues;
}

Failure differs(queue::MessageId id, const std::string& how) {
    return fail(ErrorCode::corrupt, fmt::format("message {} of queue {} {}", id.seq.value, id.queue.value, how));
}

}  // namespace

BackupPoints::BackupPoints(TestBed& bed)
    : bed_(bed), on_command_([this](const AppliedCommand& applied) { on_command(applied); }) {
    bed.auditor().watch_commands(&on_command_);
    bed.auditor().watch_catalogue([this](const metadata::Catalogue& catalogue) { on_catalogue(catalogue); });
}

std::vector<ClusterTime> BackupPoints::announced() const {
    std::vector<ClusterTime> cuts;
    cuts.reserve(points_.size());
    for (const auto& [cut, point] : points_) cuts.push_back(cut);
    return cuts;
}

// The model gets a command after this does, so at an entry's first command it still has the state before that entry.
void BackupPoints::on_command(const AppliedCommand& applied) {
    const GroupJudge* model = bed_.auditor().judge(applied.group);
    if (model != nullptr && applied.index < model->index()) return;
    std::set<ClusterTime>& ahead = ahead_[applied.group];
    for (; !ahead.empty() && *ahead.begin() < applied.time; ahead.erase(ahead.begin()))
        points_[*ahead.begin()].groups[applied.group] = {applied.time, *ahead.begin(), model->stored_queues()};
    const auto* hold = std::get_if<queue::HoldCut>(&applied.command.operation);
    if (hold != nullptr && hold->step == queue::HoldCut::Step::begin && hold->at >= applied.time) {
        ahead.insert(points_.try_emplace(hold->at).first->first);
    } else if (const auto* admitted = std::get_if<queue::AdmitReply>(&applied.reply.result)) {
        const auto& admit = std::get<queue::AdmitTransfer>(applied.command.operation);
        batches_.try_emplace({admit.source, admit.batch},
                             Batch{applied.command.queue, admitted->through, applied.time});
    } else if (const auto* end = std::get_if<queue::EndTransfer>(&applied.command.operation)) {
        const QueueId source = end->subscription ? QueueId(end->subscription.value) : applied.command.queue;
        const auto batch = batches_.find({source, end->batch});
        if (batch != batches_.end() && std::holds_alternative<queue::Done>(applied.reply.result))
            batch->second.ended = std::min(batch->second.ended, applied.time);
    }
}

void BackupPoints::on_catalogue(const metadata::Catalogue& catalogue) {
    const metadata::Upkeep& upkeep = catalogue.settings().upkeep;
    if (!upkeep.has_cut(catalogue.time())) return;
    for (const QueueId id : catalogue.moving_queues()) {
        if (catalogue.find_queue(id)->move && bed_.verdict().good())
            bed_.found("Q34", fmt::format("queue {} moves to another group during a backup", id.value));
    }
    Point& point = points_[upkeep.cut];
    if (catalogue.time() > upkeep.cut) {
        // A node reports no entries while it starts, so the last one before the backup point may have been missed.
        point.is_final |= catalogue.index() == point.index.next();
    } else if (catalogue.index() > point.index) {
        point.index = catalogue.index();
        point.queues = queues_of(catalogue);
        point.users = copies_of(catalogue.list_users("", SIZE_MAX));
    }
}

// Returns the last message of a batch that the backup must have in the target instead of the source.
MessageSeq BackupPoints::arrived(const backup::Contents& contents, QueueId source, uint64_t batch) const {
    const auto found = batches_.find({source, batch});
    if (found == batches_.end() || found->second.admitted > contents.manifest().cut) return {};
    const metadata::QueueRecord* target = contents.catalogue().find_queue(found->second.target);
    return target != nullptr && target->state == metadata::QueueStateKind::active ? found->second.through
                                                                                  : MessageSeq{};
}

// A subscription that was created after the catalogue's backup point is left out, and no other may be unknown.
Result<std::vector<queue::SavedRecipient>> BackupPoints::recipients_of(const backup::Contents& contents,
                                                                       const ReferenceQueue& topic,
                                                                       queue::MessageId id) const {
    std::vector<queue::SavedRecipient> recipients;
    for (const auto& [subscription, backlog] : topic.backlogs) {
        const auto pending = backlog.pending.find(id.seq);
        if (pending == backlog.pending.end() || subscription.value > contents.catalogue().version().value ||
            id.seq <= arrived(contents, QueueId(subscription.value), backlog.batch))
            continue;
        if (contents.catalogue().find_queue(id.queue)->find_subscription(subscription) == nullptr)
            return differs(id, fmt::format("is for subscription {}, which the backup lacks", subscription.value));
        recipients.push_back({subscription, pending->second});
    }
    return recipients;
}

Result<void> BackupPoints::check(const backup::Contents& contents, bool fault_free) {
    return compare(contents, points_[contents.manifest().cut], fault_free);
}

Result<void> BackupPoints::check_present(const backup::Contents& contents, const metadata::Catalogue& catalogue) {
    Point present{catalogue.index(), true, queues_of(catalogue), copies_of(catalogue.list_users("", SIZE_MAX)), {}};
    for (metadata::QueueRecord& record : present.queues) {
        if (record.is_topic()) record.attributes.paused |= receives_paused;
    }
    for (const GroupId group : bed_.cluster().groups()) {
        const GroupJudge* model = bed_.auditor().judge(group);
        present.groups[group] = model == nullptr ? Group{} : Group{{}, model->time(), model->stored_queues()};
    }
    return compare(contents, present, false);
}

Result<void> BackupPoints::compare(const backup::Contents& contents, Point& point, bool fault_free) {
    const ClusterTime cut = contents.manifest().cut;
    const auto queues = queues_of(contents.catalogue());
    if (point.is_final &&
        (queues != point.queues || copies_of(contents.catalogue().list_users("", SIZE_MAX)) != point.users))
        return fail(ErrorCode::corrupt, "its queues or users are not those of the backup point");
    for (const auto& [key, batch] : batches_) {
        if (batch.through && batch.ended <= cut && batch.admitted > cut)
            return differs({key.first, batch.through}, "was between two queues, and is in neither");
    }
    std::map<queue::MessageId, Facts> expected;
    for (const metadata::QueueRecord& record : queues) {
        if (record.state != metadata::QueueStateKind::active) continue;
        const auto group = point.groups.find(record.group);
        if (group == point.groups.end() || (fault_free && group->second.next_entry <= cut.plus_ms(backup_pause_ms)))
            return fail(ErrorCode::corrupt,
                        fmt::format("group {} did not pause at the backup point", record.group.value));
        const ReferenceQueue& queue = group->second.queues[record.id];
        const MessageSeq through = arrived(contents, record.id, queue.batches);
        for (const auto& [seq, message] : queue.live()) {
            const auto recipients = recipients_of(contents, queue, {record.id, seq});
            if (!recipients) return fail(recipients.error());
            const bool has_left = record.is_topic() ? recipients->empty() : seq <= through && queue.batch.contains(seq);
            if (!queue.has_expired(message, group->second.as_of.ms) && !has_left)
                expected[{record.id, seq}] = facts_of(message, *recipients);
            if (!recipients->empty()) bed_.tallies()["backups.recipients"] += recipients->size();
        }
        bed_.tallies()["backups.messages_gone"] += queue.counters().sent - queue.counters().live();
    }
    bed_.tallies()["backups.messages"] += expected.size();
    Result<void> read = contents.visit([&expected](const std::vector<queue::SavedMessage>& page) -> Result<void> {
        for (const queue::SavedMessage& message : page) {
            const auto live = expected.extract(message.id);
            if (!live) return differs(message.id, "was not there at the backup point, or is in another queue too");
            if (live.mapped() != facts_of(message))
                return differs(message.id, first_difference(facts_of(message), live.mapped()));
        }
        return {};
    });
    return !read || expected.empty() ? read : differs(expected.begin()->first, "is missing");
}

}  // namespace quern::harness
