// A balancer's bounded, versioned copy of the catalogue: filled on demand, kept fresh by a watch. Pure:
// the driver sends what it asks for and feeds what comes back. Staleness costs a round trip, never
// correctness: every request carries the versions it was decided at, and nodes that know better refuse.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "system/base/time.h"
#include "system/metadata/catalogue.h"

namespace quern::metadata {

enum class Lookup : uint8_t {
    found,
    absent,   // known not to exist at `version`
    unknown,  // not cached: fetch it
};

class MetadataCache {
public:
    struct Options {
        size_t queues_max = 100'000;  // least recently used records are dropped beyond
        size_t users_max = 10'000;
        size_t bytes_max = 64 * 1024 * 1024;  // of queues' records, and as much of users'
        size_t absences_max = 4096;           // names of which it is known that they have no queue
        // Versions that are remembered of records that are not held; beyond it all old answers are refused.
        size_t tombstones_max = 4096;
        // A cache that heard nothing of the watch for so long answers `unknown` to everything: bounds
        // the life of a revoked permission (Q19).
        Duration lease = Duration::seconds(2);
    };
    explicit MetadataCache(const Options& options);
    ~MetadataCache();

    // --- lookups; pointers are valid until the next non-const call -------------------------------
    Lookup find_queue(const QueueName& name, Instant now, const QueueRecord** record);
    // Looks a queue up by id; the result is found or unknown.
    Lookup find_queue(QueueId id, Instant now, const QueueRecord** record);
    Lookup find_user_by_key(const std::string& key_id, Instant now, const UserRecord** record);
    // Returns the user who had this key when the cache last heard of it, however long ago. It tells whose a connection
    // is, not what the user may do.
    const UserRecord* last_known_user(const std::string& key_id) const;
    // The same for a queue. Neither counts as a use.
    const QueueRecord* last_known_queue(const QueueName& name) const;
    CatalogueVersion version() const;  // up to which the watch has been followed
    bool fresh(Instant now) const;
    // Nodes and groups are few: always complete once the first fill is done.
    const std::map<NodeId, NodeRecord>& nodes() const;
    const std::map<GroupId, GroupRecord>& groups() const;

    // --- single flight: true if the caller must send the fetch, false if one is under way ---------
    bool begin_fetch_queue(const QueueName& name);
    bool begin_fetch_user(const std::string& key_id);

    // --- answers from the metadata group ---------------------------------------------------------
    // Each carries the catalogue version it was read at. A record older than what the watch or a newer
    // answer has shown (tombstones included) is not taken (scenarios.md S114).
    void fetched_queue(const QueueName& name, const std::optional<QueueRecord>& record, CatalogueVersion read_at);
    void fetched_user(const std::string& key_id, const std::optional<UserRecord>& record, CatalogueVersion read_at);
    void fetch_failed_queue(const QueueName& name);
    void fetch_failed_user(const std::string& key_id);
    // Takes the result of a watch poll that was sent at `asked_at`: everything after version() up to `up_to` is
    // included. Nothing is taken before the first reset(). The poll must have been answered by a leader that confirmed
    // its leadership after it was asked, since the lease is counted from `asked_at`.
    void watched(const std::vector<Change>& changes, CatalogueVersion up_to, Instant asked_at);
    // Drops everything, and replaces nodes and groups: at the first fill, or when the change log did not reach back.
    // Ignored if `version` is older than version().
    void reset(const std::vector<NodeRecord>& nodes, const std::vector<GroupRecord>& groups, CatalogueVersion version,
               Instant asked_at);
    // Forgets this queue's record. Called when a storage node refused a request because the record is out of date.
    void forget_queue(const QueueName& name);

    size_t queue_count() const;  // without names that are known to have no queue
    size_t user_count() const;

private:
    class Impl;
    std::unique_ptr<Impl> impl_;
};

}  // namespace quern::metadata
