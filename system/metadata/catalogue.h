// The replicated state machine of group 0: the database of queues, users, nodes and placement. Pure and
// deterministic. One version number grows with every change; a bounded change log lets caches follow.
#pragma once

#include <memory>
#include <optional>
#include <variant>
#include <vector>

#include "system/base/large_variant.h"
#include "system/base/state_bounds.h"
#include "system/metadata/command.h"

namespace quern::metadata {

// One changed record, for watchers. A removed record is named by its key alone, and that of a queue comes
// without its tags: whoever needs it reads it anew.
struct QueueRemoved {
    QueueId id;
    QueueName name;
};
struct UserRemoved {
    UserId id;
    std::string name;
    std::vector<std::string> key_ids;
};
struct Change {
    CatalogueVersion version;
    LargeVariant<QueueRecord, QueueRemoved, UserRecord, UserRemoved, NodeRecord, GroupRecord> record;
};

// All names that lost their queue after `since` and up to `until`.
struct FreedNames {
    ClusterTime since;
    ClusterTime until;
    std::vector<Change> names;  // QueueRemoved alone
};

class FrozenCatalogue;  // frozen_catalogue.h

class Catalogue {
public:
    explicit Catalogue(const CatalogueBounds& bounds = {});
    ~Catalogue();
    Catalogue(Catalogue&&) noexcept;
    Catalogue& operator=(Catalogue&&) noexcept;

    // Starts entry `index` (the previous one + 1; noop and configuration entries count too) at
    // max(time(), stamped), and ends idle sessions. `stamped` 0 leaves time as it is.
    void begin_entry(LogIndex index, ClusterTime stamped);
    // Applies a command of the entry. An invalid one yields a definite Error and changes nothing.
    Reply apply(const Command& command);

    LogIndex index() const;
    ClusterTime time() const;
    bool bootstrapped() const;
    ClusterId cluster() const;
    CatalogueVersion version() const;
    // Returns the version of the last change that took a permission away (revoke, deny, key or user removed). A request
    // authorised below it must be authorised anew.
    CatalogueVersion policy_version() const;

    const QueueRecord* find_queue(const QueueName& name) const;  // active ones only
    const QueueRecord* find_queue(QueueId id) const;             // also deleting ones
    // Returns active queues of the account with the prefix and name > after, in name order. If the prefix begins with
    // topic_mark, it returns topics instead.
    std::vector<const QueueRecord*> list_queues(const std::string& account, const std::string& prefix,
                                                const std::string& after, size_t count_max) const;
    // Likewise, for those that have this dead-letter queue.
    std::vector<const QueueRecord*> list_sources(const QueueName& dead_letter_queue, const std::string& prefix,
                                                 const std::string& after, size_t count_max) const;
    std::vector<QueueId> deleting_queues() const;      // sorted
    std::vector<QueueId> moving_queues() const;        // those with a move under way, or a copy left; sorted
    std::vector<QueueId> queues_with_parts() const;    // the active ones that have or must have several; sorted
    std::vector<QueueId> topics_with_closing() const;  // the active ones with closing subscriptions; sorted
    // Returns the active queues and topics, and the deleting ones, with an id above `after`, by id.
    std::vector<const QueueRecord*> queues_after(QueueId after, size_t count_max) const;
    size_t queue_count(GroupId group) const;  // of active ones, with topics
    bool is_named_by_a_queue(GroupId group) const;
    const UserRecord* find_user(const std::string& name) const;
    const UserRecord* find_user(UserId id) const;
    const UserRecord* find_user_by_key(const std::string& key_id) const;
    // Returns users of all accounts with name > after, in name order.
    std::vector<const UserRecord*> list_users(const std::string& after, size_t count_max) const;
    size_t user_count() const;
    size_t queue_count() const;  // of active ones, without topics
    size_t topic_count() const;  // of active ones
    const ClusterRecord& settings() const;
    // Returns a version since which no node, group or setting has changed.
    CatalogueVersion placement_version() const;
    const NodeRecord* find_node(NodeId id) const;
    std::vector<NodeRecord> nodes() const;    // by id
    std::vector<GroupRecord> groups() const;  // by id; group 0 included

    // Returns the changes after `since` in order, or nothing if the change log no longer reaches back so far (or the
    // catalogue was restored later): then the watcher drops its cache and starts from version(). A version is never
    // split, so there may be more than `count_max`. Fewer than `count_max` means that all up to version() are there;
    // otherwise up to the last one's version.
    std::optional<std::vector<Change>> changes_since(CatalogueVersion since, size_t count_max) const;

    // Returns the names that lost their queue lately, as far back as the change log goes. If it has dropped some of
    // them, or they are more than `count_max`, returns none, with `since` = `until`.
    FreedNames freed_names(size_t count_max) const;

    // Empties the change log: changes_since() then knows none of the changes made so far.
    void forget_changes();

    // Returns the state at this entry, for a snapshot in chunks of `chunk_bytes`; it stays as it is while the catalogue
    // goes on. Equal states give equal bytes.
    std::unique_ptr<FrozenCatalogue> freeze(size_t chunk_bytes) const;
    // Returns all chunks at once. restore() takes them cut in any way; corrupt if they do not decode or contradict
    // themselves.
    std::vector<Buffer> snapshot(size_t chunk_bytes) const;
    static Result<Catalogue> restore(const std::vector<Buffer>& chunks, const CatalogueBounds& bounds = {});
    // A hash that every entry, and every command with its reply, changes. Carried in snapshots.
    uint64_t rolling_hash() const;
    // A hash of the whole state; O(records).
    uint64_t state_hash() const;
    // Asserts derived tables against recomputation, bounds, and that records fit together.
    void check_invariants() const;

private:
    class Impl;
    std::unique_ptr<Impl> impl_;
};

}  // namespace quern::metadata
