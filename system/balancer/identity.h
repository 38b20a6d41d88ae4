// Who speaks on a client connection: the access key that proved itself, and its user's record as the catalogue has it
// now. The record is looked up again whenever the catalogue has changed, so that a revoked key or grant stops working
// within the cache's lease (scenarios.md S117).
#pragma once

#include <array>
#include <memory>
#include <string>

#include "system/balancer/budget.h"
#include "system/balancer/catalogue_client.h"
#include "system/base/cluster_keys.h"
#include "system/wire/client_release.h"

namespace quern::topic {
class Router;
}

namespace quern::balancer {

// What a balancer needs of a queue's record to forward a request.
struct QueueTarget {
    QueueId id;
    GroupId group;
    CatalogueVersion version;
    CatalogueVersion seen_at;  // the record was the newest, and active, at this catalogue version
    QueueAttributes attributes;
    UserId owner;
    CatalogueVersion home;
    std::shared_ptr<const metadata::Parts> parts{};  // null: it has none
    bool foreign = false;                            // it is of another account than the user
    metadata::LateDeletes late_deletes = metadata::LateDeletes::as_cluster;
    std::shared_ptr<const topic::Router> router{};  // null unless it is a topic
};

class Identity {
public:
    // `user` is the last known record of the key's user; null if there is none.
    // `keys` outlive this object.
    Identity(std::string key_id, const metadata::UserRecord* user, const ClusterKeys& keys)
        : key_id_(std::move(key_id)), keys_(&keys) {
        if (user == nullptr) return;
        (void)has_same_secret(*user);
        user_name_ = user->name;
        tenant.user = user->id;
        tenant.weight = weight_of(*user);
    }
    const std::string& key_id() const { return key_id_; }
    // Returns the name of the key's user, to show to people. It is also known while the record is fetched anew and
    // user() is null. It is empty only if the catalogue never had it.
    const std::string& user_name() const { return user_name_; }
    // The error for a key that was removed, alone or with its user.
    static Error gone() { return Error(ErrorCode::unauthenticated, "the access key was deleted"); }
    // False if the key's id has passed to another user since the login, or has got another secret.
    bool is(const metadata::UserRecord& user) {
        return (!tenant.user || user.id == tenant.user) && has_same_secret(user);
    }
    Tenant tenant;        // what the connection holds
    Buffer asker;         // see wire::ForwardHeader
    Instant noted_until;  // see KeyUses
    wire::ClientRelease release;
    // For the conditions of policies. A gateway has a connection of its own for each combination of these.
    bool secure = false;  // the client uses TLS, to this node or to a trusted proxy
    std::string address;  // the client's

    // Looks up the user's record. If `found`, user() is the record as of version(). If `unknown`, it has to be fetched.
    metadata::Lookup look_up(CatalogueClient& catalogue, Instant now) {
        metadata::MetadataCache& cache = catalogue.cache();
        if (user_ != nullptr && version_ == cache.version() && cache.fresh(now)) {
            return metadata::Lookup::found;
        }
        const metadata::UserRecord* record = nullptr;
        const metadata::Lookup result = cache.find_user_by_key(key_id_, now, &record);
        user_.reset();
        recent_ = {};
        if (result != metadata::Lookup::found) return result;
        if (!is(*record)) return metadata::Lookup::absent;
        user_ = std::make_shared<const metadata::UserRecord>(*record);
        user_name_ = record->name;
        version_ = cache.version();
        return result;
    }
    const std::shared_ptr<const metadata::UserRecord>& user() const { return user_; }
    CatalogueVersion version() const { return version_; }

    // Returns a queue that this user was lately allowed to use for this action, so that a request by id is judged
    // without a search by name; null if there is none. Valid as long as look_up() returns found and version() stays the
    // same.
    const QueueTarget* recall(QueueId queue, metadata::Action action) const {
        const Recent& recent = recent_[queue.value % recent_.size()];
        const bool known = recent.target.id == queue && user_ != nullptr;
        return known && (recent.allowed & metadata::action_bit(action)) != 0 ? &recent.target : nullptr;
    }
    void remember(const QueueTarget& target, metadata::Action action) {
        Recent& recent = recent_[target.id.value % recent_.size()];
        // A fetch can bring a newer record, with another policy, before the cache's version changes.
        if (recent.target.id != target.id || recent.target.version != target.version) recent.allowed = 0;
        recent.target = target;
        recent.allowed |= metadata::action_bit(action);
    }
    void forget() { recent_ = {}; }

private:
    struct Recent {
        QueueTarget target;
        metadata::ActionSet allowed = 0;
    };

    // Also follows the secret when it is encrypted again under a new cluster secret.
    bool has_same_secret(const metadata::UserRecord& user);

    std::string key_id_;
    const ClusterKeys* keys_;
    Buffer sealed_;  // the secret of the login, as the catalogue had it last
    std::string user_name_;
    std::shared_ptr<const metadata::UserRecord> user_;
    CatalogueVersion version_;
    std::array<Recent, 8> recent_{};
};

}  // namespace quern::balancer
