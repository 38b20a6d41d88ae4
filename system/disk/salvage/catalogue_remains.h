// What is left of the catalogue, and the catalogue of the backup that is made from it.
//
// A queue's id is the catalogue's version at its creation. After a lost entry the versions are unknown, so queues that
// were created later keep their names and settings, but cannot be matched with the queues in the data groups.
// The same holds for subscriptions and their backlogs.
#pragma once

#include "system/disk/salvage/group_history.h"
#include "system/metadata/catalogue/catalogue_state.h"

namespace quern::disk {

class CatalogueRemains final : public Replayed {
public:
    bool start_from(const std::vector<Buffer>& chunks) override;
    bool apply(LogIndex index, const Buffer& payload) override;
    void skip() override;
    ClusterTime time() const override { return state_->time; }

    // Ends the replay; the functions below need that. The queues in the data groups have ids up to `highest`.
    void finish(QueueId highest);
    // False if the catalogue's beginning is lost. Its nodes and groups are then made up.
    bool is_genuine() const { return genuine_; }
    const metadata::CatalogueState& state() const { return *state_; }
    // Returns the record of the queue that has this id in the data groups; null if there is none.
    const metadata::QueueRecord* record_of(QueueId id) const;
    // True if a subscription that has this id in the data groups has it in its topic's record too.
    bool is_exact(SubscriptionId id) const { return id.value <= exact_until_.value_or(CatalogueVersion{}).value; }

    // Adds a queue for messages that have no record. It has these attributes as far as it can, and a name like `name`.
    const metadata::QueueRecord& add_queue(std::string name, QueueAttributes attributes);
    // Gives a queue at least this retention.
    void extend_retention(const metadata::QueueRecord& record, int64_t retention_ms);
    // Returns the catalogue as a backup of this time holds it, with the deliveries of all topics paused. Nothing may be
    // called afterwards.
    std::vector<Buffer> take_snapshot(ClusterTime cut);

private:
    void make_up_cluster();

    std::unique_ptr<metadata::CatalogueState> state_ = std::make_unique<metadata::CatalogueState>();
    std::optional<CatalogueVersion> exact_until_;  // set at the first lost entry, or by finish()
    bool genuine_ = true;
    std::map<QueueId, int64_t> retentions_ms_;
};

}  // namespace quern::disk
