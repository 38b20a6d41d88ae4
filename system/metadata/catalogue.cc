#include "system/metadata/catalogue.h"

#include <algorithm>

#include "system/metadata/catalogue/catalogue_state.h"
#include "system/metadata/validate.h"

namespace quern::metadata {

class Catalogue::Impl : public CatalogueState {
public:
    using CatalogueState::CatalogueState;
};

Catalogue::Catalogue(const CatalogueBounds& bounds) : impl_(std::make_unique<Impl>(bounds)) {}
Catalogue::~Catalogue() = default;
Catalogue::Catalogue(Catalogue&&) noexcept = default;
Catalogue& Catalogue::operator=(Catalogue&&) noexcept = default;

void Catalogue::begin_entry(LogIndex index, ClusterTime stamped) { impl_->begin_entry(index, stamped); }
Reply Catalogue::apply(const Command& command) { return impl_->apply(command); }

LogIndex Catalogue::index() const { return impl_->index; }
ClusterTime Catalogue::time() const { return impl_->time; }
bool Catalogue::bootstrapped() const { return impl_->bootstrapped(); }
ClusterId Catalogue::cluster() const { return impl_->cluster; }
CatalogueVersion Catalogue::version() const { return impl_->version; }
CatalogueVersion Catalogue::policy_version() const { return impl_->policy_version; }

const QueueRecord* Catalogue::find_queue(const QueueName& name) const { return impl_->find_queue(name); }
const QueueRecord* Catalogue::find_queue(QueueId id) const { return impl_->find_queue(id); }

std::vector<const QueueRecord*> Catalogue::list_sources(const QueueName& dead_letter_queue, const std::string& prefix,
                                                        const std::string& after, size_t count_max) const {
    std::vector<const QueueRecord*> found;
    auto position = impl_->sources.lower_bound({dead_letter_queue, std::max(prefix, after)});
    for (; position != impl_->sources.end() && found.size() < count_max; ++position) {
        const auto& [target, name] = *position;
        if (target != dead_letter_queue || !name.starts_with(prefix)) break;
        if (name > after) found.push_back(find_queue(QueueName{target.account, name}));
    }
    return found;
}

std::vector<const QueueRecord*> Catalogue::list_queues(const std::string& account, const std::string& prefix,
                                                       const std::string& after, size_t count_max) const {
    std::vector<const QueueRecord*> found;
    const bool topics = is_topic_name(prefix);
    if (account == all_accounts) {
        auto next = impl_->names.upper_bound(resolve_queue_name(after, {}));
        while (next != impl_->names.end() && found.size() < count_max) {
            if ((*next)->is_topic() == topics) {
                found.push_back(*next++);
                continue;
            }
            // An account's topics follow its queues.
            const std::string& its = (*next)->name.account;
            next = impl_->names.lower_bound(topics ? QueueName{its, {topic_mark}} : QueueName{its + '\0', {}});
        }
        return found;
    }
    auto position = impl_->names.lower_bound(QueueName{account, std::max(prefix, after)});
    for (; position != impl_->names.end() && found.size() < count_max; ++position) {
        const QueueName& name = (*position)->name;
        if (name.account != account || !name.name.starts_with(prefix) || is_topic_name(name.name) != topics) break;
        if (name.name > after) found.push_back(*position);
    }
    return found;
}

std::vector<QueueId> Catalogue::deleting_queues() const {
    std::vector<QueueId> ids;
    for (const auto& [name, id] : impl_->deleting) ids.push_back(id);
    std::sort(ids.begin(), ids.end());
    return ids;
}

std::vector<QueueId> Catalogue::moving_queues() const { return {impl_->with_copy.begin(), impl_->with_copy.end()}; }

std::vector<QueueId> Catalogue::queues_with_parts() const {
    return {impl_->with_parts.begin(), impl_->with_parts.end()};
}

std::vector<QueueId> Catalogue::topics_with_closing() const {
    return {impl_->with_closing.begin(), impl_->with_closing.end()};
}

std::vector<const QueueRecord*> Catalogue::queues_after(QueueId after, size_t count_max) const {
    std::vector<const QueueRecord*> found;
    for (auto at = impl_->queues.upper_bound(after); at != impl_->queues.end() && found.size() < count_max; ++at) {
        found.push_back(&at->second);
    }
    return found;
}

size_t Catalogue::queue_count(GroupId group) const {
    const auto found = impl_->active_in_group.find(group);
    return found == impl_->active_in_group.end() ? 0 : found->second;
}

bool Catalogue::is_named_by_a_queue(GroupId group) const { return impl_->named_in_records.contains(group); }

const UserRecord* Catalogue::find_user(const std::string& name) const {
    const auto found = impl_->users.find(name);
    return found == impl_->users.end() ? nullptr : &found->second;
}

const ClusterRecord& Catalogue::settings() const { return impl_->settings; }
CatalogueVersion Catalogue::placement_version() const { return impl_->placement_version; }

const NodeRecord* Catalogue::find_node(NodeId id) const {
    const auto found = impl_->nodes.find(id);
    return found != impl_->nodes.end() ? &found->second : nullptr;
}

const UserRecord* Catalogue::find_user(UserId id) const {
    const auto name = impl_->user_names.find(id);
    return name == impl_->user_names.end() ? nullptr : find_user(name->second);
}

const UserRecord* Catalogue::find_user_by_key(const std::string& key_id) const {
    return impl_->find_user_by_key(key_id);
}

std::vector<const UserRecord*> Catalogue::list_users(const std::string& after, size_t count_max) const {
    std::vector<const UserRecord*> found;
    for (auto at = impl_->users.upper_bound(after); at != impl_->users.end() && found.size() < count_max; ++at) {
        found.push_back(&at->second);
    }
    return found;
}

size_t Catalogue::queue_count() const { return impl_->names.size() - impl_->active_topics; }

size_t Catalogue::topic_count() const { return impl_->active_topics; }

size_t Catalogue::user_count() const { return impl_->users.size(); }

std::vector<NodeRecord> Catalogue::nodes() const {
    std::vector<NodeRecord> found;
    for (const auto& [id, node] : impl_->nodes) found.push_back(node);
    return found;
}

std::vector<GroupRecord> Catalogue::groups() const {
    std::vector<GroupRecord> found;
    for (const auto& [id, group] : impl_->groups) found.push_back(group);
    return found;
}

std::optional<std::vector<Change>> Catalogue::changes_since(CatalogueVersion since, size_t count_max) const {
    return impl_->changes.since(since, count_max);
}

FreedNames Catalogue::freed_names(size_t count_max) const {
    const ClusterTime last = impl_->name_freed;
    auto names = impl_->changes.removed_queues(count_max);
    if (!names) return {last, last, {}};
    return {impl_->freed_before_log, last, std::move(*names)};
}

void Catalogue::forget_changes() { impl_->forget_changes(); }

std::unique_ptr<FrozenCatalogue> Catalogue::freeze(size_t chunk_bytes) const {
    return std::make_unique<FrozenCatalogue>(impl_->freeze(chunk_bytes));
}

std::vector<Buffer> Catalogue::snapshot(size_t chunk_bytes) const { return impl_->freeze(chunk_bytes).chunks(); }

Result<Catalogue> Catalogue::restore(const std::vector<Buffer>& chunks, const CatalogueBounds& bounds) {
    Catalogue catalogue(bounds);
    if (!catalogue.impl_->restore(chunks)) {
        return fail(ErrorCode::corrupt, "the snapshot of the catalogue does not decode");
    }
    return catalogue;
}

uint64_t Catalogue::rolling_hash() const { return impl_->rolling.value(); }
uint64_t Catalogue::state_hash() const { return impl_->state_hash(); }

void Catalogue::check_invariants() const {
    const std::string contradiction = impl_->find_contradiction();
    QUERN_ASSERT_MSG(contradiction.empty(), contradiction.c_str());
    QUERN_ASSERT(impl_->sessions.consistent(impl_->time));
}

}  // namespace quern::metadata
