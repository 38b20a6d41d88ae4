#include "system/metadata/catalogue/frozen_catalogue.h"

#include <fmt/format.h>

#include "system/metadata/topics.h"

namespace quern::metadata {

namespace {

QueueRecord without_extensions(QueueRecord record) {
    QueuePolicies policies = *record.policies;
    policies.encryption = {};
    policies.late_deletes = LateDeletes::as_cluster;
    policies.min_partitions = 1;
    for (Statement& statement : policies.statements) statement.conditions.clear();
    record.policies = std::move(policies);
    QUERN_ASSERT(!record.policies->has_extensions());
    return record;
}

Failure backup_would_lack(std::string_view what) {
    return fail(
        ErrorCode::protocol_version,
        fmt::format("upgrade `quern` to the version of the nodes: a backup by this version would lack {}", what));
}

}  // namespace

FrozenCatalogue::FrozenCatalogue(Head head, Users users, Queues queues, SessionImage sessions)
    : head_(std::move(head)), users_(std::move(users)), queues_(std::move(queues)), sessions_(std::move(sessions)) {}

void FrozenCatalogue::leave_out_totals() {
    QUERN_ASSERT(part_ == Part::head);
    if (!head_.without_totals) return;
    if (check_without_topics()) head_.writer = std::move(*head_.without_totals);
    head_.without_totals.reset();
    has_totals_ = false;
    sessions_ = {};
}

Result<void> FrozenCatalogue::check_without_topics() const {
    QUERN_ASSERT(part_ == Part::head);
    if (!head_.uses_topics) return {};
    const auto needs_them = [](const auto& record) { return needs_topics(record); };
    if (const QueueRecord* record = queues_.find(needs_them)) {
        return backup_would_lack((record->is_topic() ? "" : "the policy of ") + describe_name(record->whole_name()));
    }
    const UserRecord* user = users_.find(needs_them);
    return user == nullptr ? Result<void>() : backup_would_lack("the topic grants of user " + user->name);
}

Result<void> FrozenCatalogue::leave_out_extensions() {
    QUERN_ASSERT(part_ == Part::head);
    if (Result<void> fits = check_without_topics(); !fits) return fits;
    if (head_.settings != QueueSettings{})
        return backup_would_lack("the cluster settings encrypted_disks and late_deletes");
    const QueueRecord* extended = queues_.find([](const QueueRecord& queue) {
        return queue.state == QueueStateKind::active && queue.policies->has_extensions();
    });
    if (extended != nullptr) {
        return backup_would_lack(
            fmt::format("the policy conditions, encryption attributes, late_deletes or min_partitions of queue {}",
                        extended->whole_name()));
    }
    leave_out_totals();
    if (head_.without_extensions) head_.writer = *std::exchange(head_.without_extensions, std::nullopt);
    has_extensions_ = false;
    sessions_ = {};
    return {};
}

Buffer FrozenCatalogue::next_chunk() {
    if (part_ == Part::head) {
        head_.writer.u64(users_.left());
        part_ = Part::users;
    }
    while (true) {
        Buffer chunk = head_.writer.take();
        if (!chunk.empty() || part_ == Part::done) return chunk;
        write_next();
    }
}

std::vector<Buffer> FrozenCatalogue::chunks() {
    std::vector<Buffer> all;
    for (Buffer chunk = next_chunk(); !chunk.empty(); chunk = next_chunk()) all.push_back(std::move(chunk));
    return all;
}

// Writes one record, or what stands between two lists.
void FrozenCatalogue::write_next() {
    ByteWriter& writer = head_.writer;
    if (part_ == Part::users && users_.left() > 0) {
        users_.take([&](const UserRecord& user) { write_record(writer, user); });
    } else if (part_ == Part::users) {
        writer.u64(queues_.left());
        part_ = Part::queues;
    } else if (part_ == Part::queues && queues_.left() > 0) {
        queues_.take([&](const QueueRecord& queue) {
            if (has_totals_ && has_extensions_) return write_record(writer, queue);
            QueueRecord older = has_extensions_ ? queue : without_extensions(queue);
            older.removed_totals = {};
            write_record(writer, older);
        });
    } else if (part_ == Part::queues) {
        write_session_head(writer, sessions_);
        part_ = Part::sessions;
    } else if (session_at_ < sessions_.sessions.size()) {
        write_session(writer, *sessions_.sessions[session_at_++]);
    } else {
        writer.end();
        part_ = Part::done;
    }
    writer.cut();
}

}  // namespace quern::metadata
