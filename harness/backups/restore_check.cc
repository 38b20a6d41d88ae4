#include "harness/backups/restore_check.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "harness/backups/restored_topics.h"
#include "harness/scenarios/unusual_records.h"
#include "system/backup/restore.h"
#include "system/base/typed_words.h"
#include "system/metadata/validate.h"

namespace quern::harness {

namespace {

using metadata::QueueRecord;
// Dead letters that have left their queues count 1, and those that have arrived -1; by destination and body.
using Transit = std::map<std::pair<std::string, std::string>, int>;

// The new cluster never declares encrypted disks.
bool differs_in_disks(const backup::Contents& contents) {
    const metadata::ClusterRecord& old = contents.catalogue().settings();
    return old.encrypted_disks && old.level >= evidence_level;
}

// Policies may name the ID of the old administrator, or of users who are left out.
bool may_differ_in_user_ids(const backup::Contents& contents) {
    for (const QueueRecord* queue : contents.catalogue().queues_after({}, SIZE_MAX)) {
        for (const metadata::Statement& statement : queue->policies->statements) {
            for (const metadata::Condition& condition : statement.conditions) {
                if (to_lower_ascii(condition.key) == "aws:userid") return true;
            }
        }
    }
    return false;
}

// If the cluster differs, a restore stops before it reads the pages. Then it is left to `verify` to find the damage.
Result<void> restore_damaged(RestoreSite& site, backup::Store& store, const backup::Contents& intact) {
    const Result<backup::Contents> opened = backup::Contents::open(store, intact.manifest().cut);
    if (!opened) return fail(opened.error());
    const bool differs = differs_in_disks(intact);
    const Result<backup::Restored> restored =
        backup::restore(site.calls(), *opened, {.allows_differences = !differs && may_differ_in_user_ids(intact)});
    if (restored) return {};
    if (!differs) return fail(restored.error());
    if (restored.error().detail.find("encrypted_disks=on") == std::string::npos)
        return fail(ErrorCode::invalid_argument, "it does not notice that encrypted_disks differs");
    ++site.bed().tallies()["backups.restores_refused"];
    const auto read = opened->verify([](uint64_t) {});
    return read ? Result<void>() : fail(read.error());
}

Result<void> check_refusals(RestoreSite& site, BackupLocation& location, const backup::Contents& contents) {
    MemoryStore& store = location.memory();
    const backup::Manifest& manifest = contents.manifest();
    std::vector<std::string> names{backup::manifest_name(manifest.cut), backup::data_name(manifest.catalogue.back())};
    for (const backup::Manifest::Page& page : manifest.pages) names.push_back(backup::data_name(page.sha256));
    const std::string name = location.stored_name(names[site.prng().below(names.size())]);
    const std::string intact = store.files.at(name);
    store.files[name][site.prng().below(intact.size())] ^= 1;
    if (name != names[0] && site.prng().chance(1, 3)) store.files.erase(name);
    const Result<void> damaged = restore_damaged(site, location.store(), contents);
    store.files[name] = intact;
    if (damaged) return wrong("a restore misses damage to " + name);
    if (damaged.error().code != ErrorCode::corrupt)
        return wrong(fmt::format("a restore with damage to {} fails otherwise: {}", name, damaged.error().detail));
    const ClusterKeys other({std::vector<uint8_t>(ClusterKeys::secret_bytes, 1)});
    if (backup::restore(site.calls(), contents, {&other})) return wrong("a restore accepts a wrong secret");
    const auto status = request_to<wire::ClusterStatusResponse>(site.calls(), "", wire::ClusterStatusRequest{});
    const bool is_new =
        status && status->queues == 0 && status->users == 1 && status->settings->upkeep.restoring.ms == 0;
    return is_new ? Result<void>() : wrong("a restore that was refused has changed the cluster");
}

Result<void> restore_in_two_attempts(RestoreSite& site, const backup::Contents& contents, const ClusterKeys* keys) {
    const backup::RestoreOptions options{
        .old_keys = keys, .allows_differences = differs_in_disks(contents) || may_differ_in_user_ids(contents)};
    backup::Calls interrupted = site.connect(sim::admin_key_id, sim::admin_secret, site.prng().below(30));
    Result<backup::Restored> restored = backup::restore(interrupted, contents, options);
    if (!restored) {
        ++site.bed().tallies()["backups.restores_resumed"];
        site.bed().tell("restore", restored.error().detail);
        site.strike(Duration::seconds(2));
        // The last step of an earlier attempt may have taken effect without a response.
        const auto was_complete = [](const std::string& why) {
            return why.starts_with("the cluster is not empty") || why.starts_with("the restore is over");
        };
        const Result<void> done = site.eventually([&]() -> Result<void> {
            restored = backup::restore(site.calls(), contents, options);
            return restored || was_complete(restored.error().detail) ? Result<void>() : fail(restored.error());
        });
        site.heal();
        if (!done) return wrong("the restore fails: " + done.error().to_string());
    }
    const uint64_t users = keys != nullptr ? contents.manifest().users : 0;
    if (restored && (restored->users != users || restored->users_kept.size() != std::min<uint64_t>(users, 1) ||
                     !restored->queues_expired.empty() || !restored->queues_maybe_expired.empty()))
        return wrong("the restore reports other users than it had to restore, or expired messages");
    if (!restored) return {};
    const std::vector<std::string>& differences = restored->comparison.differences;
    const size_t expected = (differs_in_disks(contents) ? 1 : 0) + (restored->queues_with_old_user_ids.empty() ? 0 : 1);
    if (differences.size() == expected) return {};
    return wrong(fmt::format("the restore reports other differences than there are: {}", fmt::join(differences, "; ")));
}

// Returns the attributes with which a queue drops none of these messages.
QueueAttributes enlarged_for(const std::vector<BackedUpMessage>& saved, QueueAttributes attributes) {
    uint64_t bytes = 0;
    for (const BackedUpMessage& message : saved) bytes += message.content.size();
    const auto enlarge = [&](uint64_t& limit, uint64_t held) {
        if (attributes.overflow == Overflow::drop_oldest && limit != 0) limit = std::max(limit, held);
    };
    enlarge(attributes.queue_messages_max, saved.size());
    enlarge(attributes.queue_bytes_max, bytes);
    return attributes;
}

Result<void> compare_queue(RestoreSite& site, const backup::Contents& contents, const QueueRecord& was,
                           Transit& transit, Delivered& delivered) {
    const std::string& name = was.name.name;
    const auto found = site.peek_all(name);
    const auto status = request_to<wire::QueueStatusResponse>(site.calls(), name, wire::QueueStatusRequest{});
    if (!found || !status) return wrong("it cannot be read: " + (found ? status.error() : found.error()).to_string());
    const QueueRecord& is = status->record;
    std::vector<BackedUpMessage> saved = messages_in(contents, was);
    if (was.parts.all.size() > 1)
        std::ranges::sort(saved, {}, [](const BackedUpMessage& one) { return std::pair(one.sent, one.id); });
    QueueAttributes attributes = enlarged_for(saved, was.attributes);
    ClusterTime oldest = ClusterTime::never();
    for (const BackedUpMessage& message : saved) oldest = std::min(oldest, message.sent);
    const int64_t life_ms = std::min<int64_t>(86'400'000, attributes.retention_ms / 2);
    const ClusterTime earliest = is.created.plus_ms(life_ms - attributes.retention_ms);
    if (is.modified.ms - is.created.ms >= life_ms / 4)
        attributes.retention_ms = std::max(attributes.retention_ms, is.attributes.retention_ms);
    if (is.attributes != attributes || is.tags != was.tags || is.policies != was.policies)
        return wrong("its attributes, tags or policies differ");

    const int64_t younger_ms = oldest < earliest ? std::max<int64_t>(is.created.ms - contents.manifest().cut.ms, 0) : 0;
    const auto shifted = [&](ClusterTime time) { return std::max(time.plus_ms(younger_ms), earliest); };
    // No time may lie ahead of the moment at which the message was restored.
    const auto is_kept = [&](ClusterTime time, ClusterTime kept) {
        return time <= kept && time >= std::min(kept, is.created.plus_ms(-1000));
    };
    const QueueRecord* target =
        contents.catalogue().find_queue(metadata::QueueName{was.name.account, was.policies->dead_letter_queue});
    const bool may_wait = target == nullptr || (target->attributes.paused & sends_paused) != 0 ||
                          metadata::has_size_limit(target->attributes) ||
                          !target->policies->takes_dead_letters_of(name);
    const uint32_t receives_max = was.attributes_in_group().receives_max;
    Gained& gained = delivered[name];
    const bool is_target = is_subscribed(contents, was.name);
    gained.drops = is_target ? status->counters.dropped : 0;
    auto next = found->begin();
    ClusterTime sent;
    for (size_t i = 0; i < saved.size(); ++i) {
        const BackedUpMessage& old = saved[i];
        const bool is_dead = old.batch != 0 && receives_max != 0 && old.receive_count >= receives_max;
        sent = std::max(sent, shifted(old.sent));
        if (next == found->end() || next->message.seq.value != i + 1) {
            if (is_dead)
                ++transit[{was.policies->dead_letter_queue, std::string(old.bytes.text().substr(0, old.body_bytes))}];
            if (is_dead || std::min(sent, is.created).plus_ms(attributes.retention_ms) <= status->now) continue;
            if (next == found->begin() && gained.take_drop()) continue;
            return wrong(fmt::format("message {} is missing", old.id.seq.value));
        }
        const auto& [now, state] = *next++;
        const bool is_delayed = state == static_cast<uint8_t>(queue::MessageState::delayed);
        const char* differs = nullptr;
        if (is_dead || old.due > status->now ? !is_delayed : is_delayed && old.due.ms == 0) differs = "another state";
        if (is_dead && !may_wait) differs = "not left for its dead-letter queue";
        if (!is_kept(now.sent, sent) ||
            (old.receive_count > 0 && !is_kept(now.first_received, shifted(old.first_received))))
            differs = "other times";
        if (now.receive_count != old.receive_count) differs = "another receive count";
        if (now.content.text() != old.bytes.text() || now.body_bytes != old.body_bytes) differs = "another content";
        if (differs != nullptr) return wrong(fmt::format("message {} has {}", old.id.seq.value, differs));
    }
    for (; next != found->end(); ++next) {
        if (is_target && !next->message.label().origin) {
            gained.bodies.emplace_back(next->message.body());
        } else {
            --transit[{name, std::string(next->message.body())}];
        }
    }
    return {};
}

Result<void> compare_catalogues(const metadata::Catalogue& was, const metadata::Catalogue& is, bool with_users) {
    if (is.settings().upkeep.restoring.ms != 0) return wrong("the restore has not ended");
    if (was.settings().accepts_late_deletes != is.settings().accepts_late_deletes)
        return wrong("the setting late_deletes differs");
    if (is.user_count() != (with_users ? was.user_count() : 1)) return wrong("the number of users differs");
    for (const metadata::UserRecord* user : was.list_users("", with_users ? SIZE_MAX : 0)) {
        const metadata::UserRecord* now = is.find_user(user->name);
        if (now == nullptr || now->account != user->account || now->grants != user->grants ||
            now->share != user->share ||
            !std::ranges::equal(now->keys, user->keys, {}, &metadata::AccessKey::id, &metadata::AccessKey::id))
            return wrong("user " + user->name + " is missing, or differs");
        if (now->id != user->id && user->name != "admin")
            return wrong("user " + user->name + " has another aws:userid");
    }
    for (const QueueRecord* queue : was.queues_after({}, SIZE_MAX)) {
        if (queue->state != metadata::QueueStateKind::active || queue->is_further_part()) continue;
        const QueueRecord* now = is.find_queue(queue->name);
        const metadata::UserRecord* owner = with_users ? was.find_user(queue->owner) : nullptr;
        if (now == nullptr || now->id.value <= was.version().value ||
            (owner != nullptr && now->owner != is.find_user(owner->name)->id))
            return wrong("queue " + queue->name.name + " is missing, or has an old id or another owner");
        if (queue->is_topic() && !is_restored_topic(*queue, *now))
            return wrong(backup::kind_and_name(queue->name) + " has other attributes, tags, policies or subscriptions");
        if (queue->is_topic() || queue->name.account == metadata::default_account) continue;  // see compare_queue()
        std::vector<std::string_view> fields = differing_fields(*now, *queue);
        std::erase(fields, "owner");
        if (!fields.empty())
            return wrong(fmt::format("queue {} has not kept its {}", queue->name.in_full(), fmt::join(fields, ", ")));
    }
    const bool has_more = is.queue_count() != was.queue_count() || is.topic_count() != was.topic_count();
    return has_more ? wrong("there are queues or topics that the backup lacks") : Result<void>();
}

}  // namespace

std::vector<BackedUpMessage> messages_in(const backup::Contents& contents, const QueueRecord& queue) {
    std::vector<BackedUpMessage> all;
    const auto keep = [&](const std::vector<queue::SavedMessage>& page) {
        for (const queue::SavedMessage& message : page) {
            all.push_back({message, Buffer::copy_of(message.content)});
            all.back().content = all.back().bytes.span();
        }
        return Result<void>();
    };
    (void)contents.visit(keep, &queue);
    return all;
}

std::vector<const QueueRecord*> queues_in(const backup::Contents& contents) {
    auto queues = contents.catalogue().list_queues(metadata::default_account, "", "", SIZE_MAX);
    std::erase_if(queues, [](const QueueRecord* queue) { return queue->is_further_part(); });
    return queues;
}

Result<void> check_restore(RestoreSite& site, BackupLocation& location, const backup::Contents& contents,
                           bool with_users) {
    const ClusterKeys keys(site.cluster().config_of(*site.cluster().machines().front()).cluster_secrets);
    Result<void> done = check_refusals(site, location, contents);
    if (done) done = restore_in_two_attempts(site, contents, with_users ? &keys : nullptr);
    if (!done) return done;
    // Waiting dead letters and the backlogs of topics move on by themselves, so the queues may differ for a while.
    return site.eventually([&]() -> Result<void> {
        Transit transit;
        Delivered delivered;
        for (const QueueRecord* queue : queues_in(contents)) {
            const Result<void> same = compare_queue(site, contents, *queue, transit, delivered);
            if (!same) return wrong(fmt::format("in the restored queue {}, {}", queue->name.name, same.error().detail));
        }
        if (Result<void> same = compare_backlogs(site, contents, std::move(delivered)); !same) return same;
        for (const auto& [message, count] : transit) {
            if (count != 0)
                return wrong(fmt::format("the restored queue {} {} a message", message.first,
                                         count > 0 ? "lacks" : "has gained"));
        }
        const replica::ReplicaHost* leader = site.cluster().leader_of(metadata_group);
        return leader == nullptr ? wrong("the new cluster has no leader")
                                 : compare_catalogues(contents.catalogue(), leader->catalogue(), with_users);
    });
}

}  // namespace quern::harness
