#include "system/disk/salvage/catalogue_remains.h"

#include <algorithm>

#include "system/metadata/validate.h"
#include "system/wire/command_codec.h"

namespace quern::disk {

namespace {

constexpr const char* made_up_user = "made-up-by-salvage";
constexpr size_t catalogue_piece_bytes = 1024 * 1024;

// After a lost entry a change finds its queue by the name alone, since ids and versions have shifted.
void address_by_name(metadata::Command& command) {
    if (auto* set = std::get_if<metadata::SetQueueAttributes>(&command.operation)) {
        set->queue = {};
        set->expected = {};
    }
    if (auto* tag = std::get_if<metadata::TagQueue>(&command.operation)) tag->queue = {};
    if (auto* change = std::get_if<metadata::ChangeSubscription>(&command.operation)) change->topic = {};
}

// True if the command finds a subscription by a number from after a lost entry, which may now be that of another one.
bool names_shifted_subscription(const metadata::Command& command, CatalogueVersion exact_until) {
    using Step = metadata::ChangeSubscription::Step;
    const auto* change = std::get_if<metadata::ChangeSubscription>(&command.operation);
    if (change == nullptr || change->step == Step::subscribe) return false;
    return (change->step == Step::remove ? change->subscription.closed_at : change->subscription.serial) > exact_until;
}

}  // namespace

bool CatalogueRemains::start_from(const std::vector<Buffer>& chunks) {
    auto state = std::make_unique<metadata::CatalogueState>();
    if (!state->restore(chunks)) return false;
    state_ = std::move(state);
    return true;
}

bool CatalogueRemains::apply(LogIndex index, const Buffer& payload) {
    Result<wire::MetadataBatch> batch = wire::MetadataBatch{};
    if (!payload.empty()) batch = wire::decode_metadata_commands(payload);
    if (!batch) return false;
    state_->index = index.prev();
    state_->begin_entry(index, batch->time);
    for (metadata::Command& command : batch->commands) {
        if (exact_until_) {
            if (!std::holds_alternative<metadata::Bootstrap>(command.operation)) make_up_cluster();
            if (names_shifted_subscription(command, *exact_until_)) continue;
            address_by_name(command);
        }
        state_->apply(command);
    }
    return true;
}

// The lost entry may have raised the level, or ended a restore, which later commands needed.
void CatalogueRemains::skip() {
    if (!exact_until_) exact_until_ = state_->version;
    state_->settings.level = newest_level;
    state_->settings.upkeep = {};
}

// A catalogue takes no records before it has a cluster.
void CatalogueRemains::make_up_cluster() {
    if (state_->bootstrapped()) return;
    genuine_ = false;
    metadata::Bootstrap bootstrap;
    bootstrap.cluster = bootstrap.seed = {1, 1};
    bootstrap.nodes.emplace_back().id = NodeId(1);
    bootstrap.nodes.back().host = "localhost";
    bootstrap.first_user.name = made_up_user;
    bootstrap.first_user.account = metadata::default_account;
    bootstrap.first_user.keys.push_back({"MADE_UP_BY_SALVAGE", Buffer::copy_of(made_up_user)});
    state_->apply({{}, {}, std::move(bootstrap)});
    QUERN_ASSERT(state_->bootstrapped());
}

void CatalogueRemains::finish(QueueId highest) {
    if (!exact_until_) exact_until_ = state_->version;
    make_up_cluster();
    state_->version = std::max(state_->version, CatalogueVersion(highest.value));
}

const metadata::QueueRecord* CatalogueRemains::record_of(QueueId id) const {
    return id.value <= exact_until_.value_or(CatalogueVersion{}).value ? state_->find_queue(id) : nullptr;
}

const metadata::QueueRecord& CatalogueRemains::add_queue(std::string name, QueueAttributes attributes) {
    const char* suffix = std::exchange(attributes.fifo, false) ? ".fifo" : "";
    while (state_->find_queue({metadata::default_account, name + suffix}) != nullptr) name += '_';
    attributes.receives_max = 0;  // its dead-letter queue is not known
    attributes.paused = 0;
    if (!metadata::validate_attributes(attributes) || !metadata::validate_kind(name + suffix, attributes, {})) {
        attributes = {};
    }
    metadata::QueueRecord record;
    record.version = state_->version = state_->version.next();
    record.id = QueueId(record.version.value);
    record.name = {metadata::default_account, name + suffix};
    record.group = state_->groups_by_load.begin()->second;
    record.attributes = attributes;
    record.created = record.modified = state_->time;
    state_->add_queue(record);
    return *state_->find_queue(record.id);
}

void CatalogueRemains::extend_retention(const metadata::QueueRecord& record, int64_t retention_ms) {
    const auto extend = [&](QueueId id) { retentions_ms_[id] = std::max(retentions_ms_[id], retention_ms); };
    if (retention_ms <= record.attributes.retention_ms || retention_ms > metadata::retention_ms_max) return;
    extend(record.id);
    for (const metadata::Parts::Part& part : record.parts.all) extend(part.id);
}

// A snapshot is made of the records alone, so the tables that are derived from them need not follow.
std::vector<Buffer> CatalogueRemains::take_snapshot(ClusterTime cut) {
    const std::unique_ptr<metadata::CatalogueState> state = std::move(state_);
    for (const auto& [id, retention_ms] : retentions_ms_) {
        metadata::QueueRecord record = state->queues.at(id);
        record.attributes.retention_ms = retention_ms;
        state->queues.put(id, std::move(record));
    }
    // A topic discards what it has for a missing queue, and that queue may now be called salvaged-ID.
    std::vector<metadata::QueueRecord> topics;
    for (const auto& [id, record] : state->queues) {
        if (record.is_topic()) topics.push_back(record);
    }
    for (metadata::QueueRecord& topic : topics) {
        topic.attributes.paused |= receives_paused;
        state->queues.put(topic.id, topic);
    }
    if (!genuine_) state->users.erase(made_up_user);
    state->sessions = SessionTable(state->bounds.sessions);
    state->time = cut;
    state->settings.level = std::max(state->settings.level, upkeep_level);
    state->settings.upkeep = {.cut = cut};
    return state->freeze(catalogue_piece_bytes).chunks();
}

}  // namespace quern::disk
