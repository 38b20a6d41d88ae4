// Reads a backup, and checks all of it on the way.
#pragma once

#include <map>

#include "system/backup/create.h"
#include "system/metadata/catalogue.h"
#include "system/queue/snapshot/backup_page.h"

namespace quern::backup {

// Returns what tells apart clusters that were created from the same configuration: the incarnation in the record of
// group 0, which is random.
Uuid founding_of(const metadata::Catalogue& catalogue);
// Gives a manifest that names no founding that of its catalogue, unless the catalogue is damaged.
Result<void> find_founding(Store& store, Manifest& manifest);
// A backup whose founding cannot be found is unusable, and goes by its cluster ID alone.
bool are_of_one_cluster(const Manifest& one, const Manifest& other);
// Sets the manifest's numbers of queues, topics and users.
void count_records(const metadata::Catalogue& catalogue, Manifest& manifest);

// Returns "queue NAME" or "topic NAME", with the account in front of the name unless it is the default one.
std::string kind_and_name(const metadata::QueueName& name);

class Contents {
public:
    // Reads the manifest of this cut (0: the latest) and the catalogue. `store` outlives the result.
    static Result<Contents> open(Store& store, ClusterTime cut);

    const Manifest& manifest() const { return manifest_; }
    const metadata::Catalogue& catalogue() const { return catalogue_; }
    // Returns the queue of which this id is one of the parts. The id is that of a message that was visited.
    const metadata::QueueRecord& whole_of(QueueId part) const;

    // Tells the store that these pages will be read, in the manifest's order.
    void read_ahead(const std::function<bool(const Manifest::Page&)>& is_needed) const;
    // The result refers to `bytes`, which receives the page.
    Result<std::vector<queue::SavedMessage>> read(const Manifest::Page& page, std::string& bytes) const;

    using Visit = std::function<Result<void>(std::vector<queue::SavedMessage>&)>;
    // Visits the messages page by page, always in the same order, in which those of a part rise. With `only`, it reads
    // just those of that queue. Stops at the first error; corrupt is that of a damaged backup.
    Result<void> visit(const Visit& visit, const metadata::QueueRecord* only = nullptr) const;
    struct Backlog {
        ClusterTime oldest = ClusterTime::never();  // when the oldest message was sent
        queue::Usage usage{};
    };
    // Reads all files. Returns the backlog of each queue that has messages.
    Result<std::map<QueueId, Backlog>> verify(const OnProgress& on_progress) const;

private:
    Contents(Store& store, Manifest manifest, metadata::Catalogue catalogue)
        : store_(&store), manifest_(std::move(manifest)), catalogue_(std::move(catalogue)) {}

    Store* store_;
    Manifest manifest_;
    metadata::Catalogue catalogue_;
};

}  // namespace quern::backup
