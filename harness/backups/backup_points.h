// Keeps the state of the catalogue and of the reference model at each backup point, and compares backups with it (Q34).
#pragma once

#include "harness/model/reference_queue.h"
#include "harness/testbed/test_bed.h"
#include "system/backup/contents.h"

namespace quern::harness {

class BackupPoints {
public:
    // `bed` outlives this object, and its cluster does not run afterwards.
    explicit BackupPoints(TestBed& bed);

    // Returns all backup points that any group has heard of.
    std::vector<ClusterTime> announced() const;
    // Returns the first difference as an error. Without faults, groups must also have paused after the backup point.
    Result<void> check(const backup::Contents& contents, bool fault_free);
    // The same for a salvage, which must have the state of this instant.
    Result<void> check_present(const backup::Contents& contents, const metadata::Catalogue& catalogue);

private:
    struct Group {
        ClusterTime next_entry;
        ClusterTime as_of;  // messages that had expired by then are left out
        std::map<QueueId, ReferenceQueue> queues;
    };
    struct Point {
        LogIndex index;         // of the catalogue
        bool is_final = false;  // the catalogue's next entry is known to be later than the backup point
        std::vector<metadata::QueueRecord> queues;
        std::vector<metadata::UserRecord> users;
        std::map<GroupId, Group> groups;
    };
    // Of dead letters, of a redrive or of a subscription's backlog.
    struct Batch {
        QueueId target;
        MessageSeq through;  // the last message that the target took
        ClusterTime admitted = ClusterTime::never();
        ClusterTime ended = ClusterTime::never();
    };
    Result<void> compare(const backup::Contents& contents, Point& point, bool fault_free);
    // Returns the subscriptions that the backup must name as the recipients of a message in this topic.
    Result<std::vector<queue::SavedRecipient>> recipients_of(const backup::Contents& contents,
                                                             const ReferenceQueue& topic, queue::MessageId id) const;
    void on_command(const AppliedCommand& applied);
    void on_catalogue(const metadata::Catalogue& catalogue);
    MessageSeq arrived(const backup::Contents& contents, QueueId source, uint64_t batch) const;

    TestBed& bed_;
    Callback<void(const AppliedCommand&)> on_command_;
    std::map<ClusterTime, Point> points_;
    std::map<GroupId, std::set<ClusterTime>> ahead_;
    std::map<std::pair<QueueId, uint64_t>, Batch> batches_;  // by source queue or subscription, and number
};

}  // namespace quern::harness
