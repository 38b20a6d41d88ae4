// Writes a backup (docs/formats/backup.md) message by message, and holds one page at a time.
#pragma once

#include "system/backup/manifest.h"
#include "system/queue/snapshot/backup_page.h"

namespace quern::disk {

class BackupWriter {
public:
    // `store` outlives this object.
    BackupWriter(backup::Store& store, ClusterId cluster, ClusterTime cut) : store_(store), manifest_{cluster, cut} {}

    // All messages of a queue must come in a row. One whose number does not rise gets the next one. After an error
    // this does nothing, and publish() returns the error.
    void add(queue::SavedMessage message);
    void leave_out() { ++manifest_.left_out; }
    ClusterId cluster() const { return manifest_.cluster; }
    bool has_failed() const { return !status_; }
    // Writes the catalogue, and then the manifest.
    Result<backup::Manifest> publish(const std::vector<Buffer>& catalogue);

private:
    std::string put(std::string_view bytes);
    void end_page();

    backup::Store& store_;
    backup::Manifest manifest_;
    Result<void> status_;
    std::string page_;
    size_t page_messages_ = 0;
    QueueId page_first_;
    queue::MessageId last_;
};

}  // namespace quern::disk
