#include "system/backup/restore.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <set>

#include "system/backup/differences.h"
#include "system/backup/send_order.h"
#include "system/base/partial_failure.h"
#include "system/base/planted/planted_bug.h"
#include "system/metadata/restored_ids.h"
#include "system/metadata/secret_box.h"
#include "system/metadata/topics.h"
#include "system/metadata/validate.h"
#include "system/queue/label.h"

namespace quern::backup {

namespace {

constexpr size_t records_restored_at_once = 1000;
constexpr int64_t retention_left_ms_min = 24LL * 3600 * 1000;

// Returns how long each restored message has left to live, at least, when its queue is created.
int64_t least_life_ms(const QueueAttributes& attributes) {
    return std::min(retention_left_ms_min, attributes.retention_ms / 2);
}

// Raises the size limits that would make a queue drop some of these messages. Returns true if it has raised one.
bool enlarge_for(queue::Usage usage, QueueAttributes& attributes) {
    if (attributes.overflow != Overflow::drop_oldest) return false;
    const QueueAttributes before = attributes;
    if (before.queue_messages_max != 0)
        attributes.queue_messages_max = std::max(before.queue_messages_max, usage.messages);
    if (before.queue_bytes_max != 0) attributes.queue_bytes_max = std::max(before.queue_bytes_max, usage.bytes);
    return attributes != before;
}

// A cluster below lossless_level would refuse such a queue halfway through the restore. One of an earlier release would
// store it without the conditions of its policy, so that a Deny would have no effect.
Result<void> check_level(const Contents& contents, uint32_t level) {
    const auto needs_topics = [](const auto* record) { return metadata::needs_topics(*record); };
    const auto is_restored_with_topics = [&](const metadata::QueueRecord* record) {
        return record->state == metadata::QueueStateKind::active && needs_topics(record);
    };
    if (level < evidence_level &&
        (std::ranges::any_of(contents.catalogue().queues_after({}, SIZE_MAX), is_restored_with_topics) ||
         std::ranges::any_of(contents.catalogue().list_users("", SIZE_MAX), needs_topics))) {
        return fail(Error(ErrorCode::unsupported_operation,
                          fmt::format("the backup has topics, or grants or policies for them, which this cluster "
                                      "cannot store; upgrade all its nodes, "
                                      "then run `quern cluster set level={}`",
                                      evidence_level))
                        .with_advice());
    }
    if (level >= lossless_level) return {};
    for (const metadata::QueueRecord* record : contents.catalogue().queues_after({}, SIZE_MAX)) {
        if (record->state != metadata::QueueStateKind::active || !record->policies->has_extensions()) continue;
        return fail(Error(ErrorCode::unsupported_operation,
                          fmt::format("queue {} has policy conditions, encryption attributes, late_deletes or "
                                      "min_partitions, which this cluster cannot store; upgrade all its nodes, then "
                                      "run `quern cluster set level={}`",
                                      record->whole_name(), lossless_level))
                        .with_advice());
    }
    return {};
}

bool has_keys(const metadata::UserRecord& user, const std::vector<std::string>& ids) {
    return user.keys.size() == ids.size() &&
           std::ranges::all_of(user.keys, [&ids](const auto& key) { return std::ranges::count(ids, key.id) > 0; });
}

Result<void> without_answers(const Result<Calls::Answers>& answers) {
    return answers ? Result<void>() : fail(answers.error());
}

// True for what an administrator is told about another account's queue, or one whose policy denies the request.
bool is_hidden_queue(const Error& error) {
    return error.code == ErrorCode::access_denied || error.code == ErrorCode::queue_does_not_exist;
}

// Gives a message of a topic an origin, from which its envelopes take the id and the time that its publisher was told.
// The id that users see is the message's own XOR the cluster's, so it is adjusted for the new cluster. The message then
// refers to `content`.
void keep_identity(queue::SavedMessage& message, ClusterTime published, ClusterId old, ClusterId now,
                   std::string& content) {
    queue::Label label = *queue::decode_label(message.content, message.label_bytes);
    if (!label.origin) label.origin = queue::Origin{"topic", message.id, published};
    label.origin->id.queue.value ^= old.high ^ now.high;
    label.origin->id.seq.value ^= old.low ^ now.low;
    content = as_text(message.content.first(message.content.size() - message.label_bytes));
    message.label_bytes = queue::append_label(label, content);
    message.content = as_bytes(content);
}

class Restore {
public:
    Restore(Calls& calls, const Contents& contents, const RestoreOptions& options)
        : calls_(calls),
          contents_(contents),
          catalogue_(contents.catalogue()),
          cut_(contents.manifest().cut),
          options_(options) {}
    Result<Restored> run();

private:
    enum class Kinds : uint8_t { queues, topics, both };
    // A queue or topic that has messages, in the new cluster.
    struct Filling {
        Contents::Backlog backlog{};
        QueueId id{};
        ClusterTime created{};
        MessageSeq last{};
        int64_t younger_ms = 0;
        int64_t lead_ms = 0;      // by which the old cluster's time was ahead, after wrong clocks
        ClusterTime earliest{};   // no message counts as sent before this
        int64_t longer_ms = 0;    // is added to its retention
        bool is_closed = false;   // no earlier run has opened it
        bool is_overdue = false;  // no retention makes up for the time that it was closed

        ClusterTime without_lead(ClusterTime time) const { return time.plus_ms(-std::min(time.ms, lead_ms)); }
        ClusterTime new_send_time(ClusterTime sent) const {
            return std::max(without_lead(sent).plus_ms(younger_ms), earliest);
        }
    };
    Result<std::vector<wire::Request>> user_requests();
    Result<void> look_at_cluster();
    Result<void> list_users();
    UserIds foresee_users() const;
    Result<void> compare_users();
    Result<void> check_differences();
    Result<void> accept_late_deletes();
    Result<void> tell(metadata::ChangeUpkeep::Step step);
    Result<void> begin();
    Result<void> make_queues(Kinds kinds, bool with_messages, bool opens);
    Result<void> fill(std::vector<queue::SavedMessage>& messages);
    void take_record(const metadata::QueueRecord& was, const metadata::QueueRecord& is, bool opens);
    Result<void> make_up_for_waiting();
    Result<void> confirm_expiry();

    Calls& calls_;
    const Contents& contents_;
    const metadata::Catalogue& catalogue_;
    const ClusterTime cut_;
    const RestoreOptions& options_;

    std::map<QueueId, Filling> fillings_;               // by their old ids
    std::vector<wire::ListUsersResponse::User> users_;  // that the new cluster has already
    uint32_t level_ = newest_level;                     // of the new cluster
    ClusterId cluster_;                                 // likewise
    bool in_send_order_ = false;
    uint64_t messages_ = 0;
    Restored restored_;
};

// Refuses early what the catalogue would refuse only after the whole backup was read.
Result<void> Restore::look_at_cluster() {
    const auto status = body_of<wire::ClusterStatusResponse>(calls_.ask(wire::ClusterStatusRequest{}));
    if (!status) return fail(status.error());
    if (!status->settings) {
        return fail(Error(ErrorCode::unavailable,
                          "this cluster did not report its settings, so it cannot be compared with the old one; run "
                          "the same command again when `quern cluster status` shows it healthy")
                        .with_advice());
    }
    const metadata::ClusterRecord& old = catalogue_.settings();
    const metadata::ClusterRecord& now = *status->settings;
    level_ = now.level;
    cluster_ = status->cluster;
    if (Result<void> fits = check_level(contents_, level_); !fits) return fits;
    compare_cluster_settings(old, now, restored_.comparison);
    restored_.turned_on_late_deletes =
        old.accepts_late_deletes && !now.accepts_late_deletes && level_ >= lossless_level;
    const bool resumes = now.upkeep.restoring == cut_;
    if (std::ranges::any_of(catalogue_.queues_after({}, SIZE_MAX), &metadata::QueueRecord::is_further_part)) {
        in_send_order_ = resumes ? now.upkeep.restores_in_send_order : level_ >= evidence_level;
        if (!in_send_order_) {
            restored_.comparison.warnings.emplace_back(
                "messages of partitioned queues may have later send times than before, since the restore began below "
                "feature level 8 or with an earlier quern");
        }
    }
    if (status->queues > 0 && !resumes) {
        if (Result<void> begun = begin(); !begun) return begun;
    }
    if (Result<void> listed = list_users(); !listed) return listed;
    if (options_.old_keys == nullptr) return {};
    const uint64_t gap = metadata::ids_left_out;
    const uint64_t in_gap = std::max(catalogue_.version().value + 2 * gap, status->version.value) - gap;
    // Users whom an earlier run has created count as restored. They have their old IDs, or ones above the gap.
    // Each cluster creates its own admin, who may have the same ID.
    const bool keeps_ids = level_ >= evidence_level;
    for (const auto& user : users_) {
        const metadata::UserRecord* was = catalogue_.find_user(user.name);
        if (was != nullptr &&
            !(resumes && (user.id.value > in_gap || (keeps_ids && user.id == was->id && user.name != "admin"))))
            restored_.users_kept.push_back(user.name);
    }
    return compare_users();
}

Result<void> Restore::list_users() {
    for (wire::ListUsersRequest list;;) {
        const auto page = body_of<wire::ListUsersResponse>(calls_.ask(list));
        if (!page) return fail(page.error());
        users_.insert(users_.end(), page->users.begin(), page->users.end());
        if (!page->more || page->users.empty()) return {};
        list.after = page->users.back().name;
    }
}

Result<void> Restore::compare_users() {
    std::set<std::string> names;
    std::map<std::string, std::string> key_owners;
    for (const auto& user : users_) {
        names.insert(user.name);
        for (const std::string& key : user.key_ids) key_owners[key] = user.name;
        const metadata::UserRecord* old = user.name == "admin" ? nullptr : catalogue_.find_user(user.name);
        if (old != nullptr &&
            (old->account != user.account || old->share != user.share ||
             !std::ranges::is_permutation(old->grants, user.grants) || !has_keys(*old, user.key_ids))) {
            restored_.comparison.differences.push_back(
                "user " + user.name + " exists already, with other keys or grants, or another account or share");
        }
    }
    for (const metadata::UserRecord* old : catalogue_.list_users("", SIZE_MAX)) {
        for (const metadata::AccessKey& key : old->keys) {
            if (names.contains(old->name) || !key_owners.contains(key.id)) continue;
            return fail(
                Error(ErrorCode::already_exists,
                      fmt::format(
                          "user {} has the key {}, which in this cluster is one of user {}; remove it there first",
                          old->name, key.id, key_owners.at(key.id)))
                    .with_advice());
        }
    }
    return {};
}

// Returns the IDs that users will have after the restore, except those that are yet to be assigned.
UserIds Restore::foresee_users() const {
    UserIds ids;
    std::set<UserId> taken;
    for (const auto& user : users_) taken.insert(ids[user.name] = user.id);
    if (options_.old_keys == nullptr || level_ < evidence_level) return ids;
    for (const metadata::UserRecord* old : catalogue_.list_users("", SIZE_MAX)) {
        if (!taken.contains(old->id)) ids.try_emplace(old->name, old->id);
    }
    return ids;
}

Result<void> Restore::check_differences() {
    const Result<NodeSettings> settings = ask_settings(calls_);
    if (!settings) return fail(settings.error());
    compare_node_settings(contents_, *settings, restored_.comparison);
    std::vector<std::string>& found = restored_.comparison.differences;
    restored_.queues_with_old_user_ids = queues_with_old_user_ids(catalogue_, foresee_users());
    if (!restored_.queues_with_old_user_ids.empty()) {
        found.push_back(fmt::format("the policies of these queues name an aws:userid that its user does not keep: {}",
                                    fmt::join(restored_.queues_with_old_user_ids, ", ")));
    }
    if (found.empty() || options_.allows_differences) return {};
    return fail(Error(ErrorCode::invalid_argument,
                      fmt::format("clients would get other responses than before: {}; set up this cluster like the old "
                                  "one, or pass --allow-differences",
                                  fmt::join(found, "; ")))
                    .with_advice());
}

Result<void> Restore::accept_late_deletes() {
    return without_answers(calls_.ask_all({request_of(wire::SetClusterRequest{{metadata::Setting::late_deletes, 1}})}));
}

Result<std::vector<wire::Request>> Restore::user_requests() {
    std::vector<wire::Request> requests;
    if (options_.old_keys == nullptr) return requests;
    for (const metadata::UserRecord* user : catalogue_.list_users("", SIZE_MAX)) {
        metadata::RestoreUser restore{cut_, *user};
        for (metadata::AccessKey& key : restore.user.keys) {
            const Result<std::string> secret =
                metadata::unseal_secret(*options_.old_keys, key.id, key.secret_sealed.span());
            if (!secret) {
                return fail(Error(ErrorCode::invalid_argument,
                                  "this is not the old cluster's secret from the time of the backup: it cannot decrypt "
                                  "the key of user " +
                                      user->name + "; supply that secret, or pass --without-users")
                                .with_advice());
            }
            key.secret_sealed = Buffer::copy_of(*secret);
        }
        requests.push_back(
            request_of(wire::RestoreUserRequest{std::make_shared<metadata::RestoreUser>(std::move(restore))}));
    }
    restored_.users = requests.size();
    return requests;
}

Result<void> Restore::tell(metadata::ChangeUpkeep::Step step) {
    const auto version = static_cast<int64_t>(catalogue_.version().value);
    return without_answers(calls_.ask_all({request_of(wire::UpkeepRequest{{step, cut_, version}})}));
}

Result<void> Restore::begin() {
    using Step = metadata::ChangeUpkeep::Step;
    return tell(in_send_order_ ? Step::begin_restore_in_send_order : Step::begin_restore);
}

// The time by which messages become younger follows from the record, so it is the same in each run.
void Restore::take_record(const metadata::QueueRecord& was, const metadata::QueueRecord& is, bool opens) {
    const int64_t retention_ms = was.attributes.retention_ms;
    if (opens && is.attributes.retention_ms > retention_ms) restored_.queues_kept_longer.push_back(was.name.name);
    if (opens) return;
    Filling& filling = fillings_.at(was.id);
    filling.id = is.id;
    filling.created = is.created;
    filling.is_closed = is.attributes.paused == (sends_paused | receives_paused) &&
                        is.attributes.retention_ms == metadata::retention_ms_max;
    filling.lead_ms = std::max<int64_t>(cut_.ms - is.created.ms, 0);
    if (was.is_topic()) return;  // its messages never expire
    filling.earliest = is.created.plus_ms(least_life_ms(was.attributes) - retention_ms);
    if (filling.without_lead(filling.backlog.oldest) >= filling.earliest) return;
    filling.younger_ms = std::max<int64_t>(is.created.ms - cut_.ms, 0);
    ++restored_.queues_made_younger;
}

Result<void> Restore::make_queues(Kinds kinds, bool with_messages, bool opens) {
    for (QueueId after;;) {
        std::vector<const metadata::QueueRecord*> records = catalogue_.queues_after(after, records_restored_at_once);
        if (records.empty()) return {};
        after = records.back()->id;
        std::erase_if(records, [&](const metadata::QueueRecord* record) {
            return record->state != metadata::QueueStateKind::active || record->is_further_part() ||
                   fillings_.contains(record->id) != with_messages ||
                   kinds == (record->is_topic() ? Kinds::queues : Kinds::topics);
        });
        std::vector<wire::Request> requests;
        for (const metadata::QueueRecord* record : records) {
            const metadata::UserRecord* owner = catalogue_.find_user(record->owner);
            metadata::RestoreQueue restore{cut_, *record, owner != nullptr ? owner->name : "", opens};
            if (with_messages) {
                const Filling& filling = fillings_.at(record->id);
                restore.queue.attributes.retention_ms += filling.longer_ms;
                if (enlarge_for(filling.backlog.usage, restore.queue.attributes) && opens)
                    restored_.queues_enlarged.push_back(record->name.name);
            }
            requests.push_back(
                request_of(wire::RestoreQueueRequest{std::make_shared<metadata::RestoreQueue>(std::move(restore))}));
        }
        const Result<Calls::Answers> answers = calls_.ask_all(std::move(requests));
        if (!answers) return fail(answers.error());
        for (size_t i = 0; with_messages && i < records.size(); ++i) {
            const auto made = body_of<wire::QueueResponse>((*answers)[i]);
            if (!made) return fail(made.error());
            take_record(*records[i], made->record, opens);
        }
    }
}

// The partitions of a queue become one. The numbers follow from the order of the messages, so they are the same in each
// run.
Result<void> Restore::fill(std::vector<queue::SavedMessage>& messages) {
    std::map<QueueId, std::string> pages;
    std::string content;
    for (queue::SavedMessage& message : messages) {
        Filling& filling = fillings_.at(contents_.whole_of(message.id.queue).id);
        if (!message.recipients.empty() && !PLANTED(restored_topic_has_new_ids))
            keep_identity(message, filling.without_lead(message.sent), contents_.manifest().cluster, cluster_, content);
        filling.last = filling.last.next();
        message.id = {filling.id, filling.last};
        message.target = {};
        message.due = filling.without_lead(message.due);
        message.sent = filling.new_send_time(message.sent);
        message.first_received = message.receive_count > 0 ? filling.new_send_time(message.first_received)
                                                           : filling.without_lead(message.first_received);
        queue::append_saved(message, pages[filling.id]);
    }
    std::vector<wire::Request> requests;
    for (const auto& [id, page] : pages)
        requests.push_back(request_of(wire::RestoreMessagesRequest{Buffer::copy_of(page)}, id));
    options_.on_progress(messages_ += messages.size());
    return without_answers(calls_.ask_all(std::move(requests)));
}

// Nobody could receive from a queue while it was closed. If that has used up much of what its oldest message had left, the
// queue gets that time back.
Result<void> Restore::make_up_for_waiting() {
    const Result<wire::Response> answer = calls_.ask(wire::ClusterStatusRequest{});
    if (!answer) return fail(answer.error());
    for (auto& [id, filling] : fillings_) {
        if (catalogue_.find_queue(id)->is_topic()) continue;
        const int64_t retention_ms = catalogue_.find_queue(id)->attributes.retention_ms;
        const int64_t closed_ms = answer->time.ms - filling.created.ms;
        const int64_t left_ms = filling.new_send_time(filling.backlog.oldest).ms + retention_ms - answer->time.ms;
        if (left_ms <= closed_ms)
            filling.longer_ms = std::min((closed_ms / 1000 + 1) * 1000, metadata::retention_ms_max - retention_ms);
        filling.is_overdue = filling.is_closed && left_ms + filling.longer_ms <= 0;
    }
    return {};
}

// Time that the clocks have jumped over does not count for retention, so only the queues know whether messages expired.
// The first round waits for their leaders, and the pause lets those sweep. A long sweep may not have reached every queue,
// so one expired message confirms the whole list.
Result<void> Restore::confirm_expiry() {
    std::vector<wire::Request> requests;
    std::vector<std::string> names;
    restored_.queues_maybe_expired.clear();
    for (const auto& [id, filling] : fillings_) {
        if (!filling.is_overdue) continue;
        names.push_back(catalogue_.find_queue(id)->name.name);
        wire::Request request = request_of(wire::QueueStatusRequest{}, filling.id);
        const Result<void> led = without_answers(calls_.ask_all({request}));
        if (!led && !is_hidden_queue(led.error())) return led;
        led ? requests.push_back(std::move(request)) : restored_.queues_maybe_expired.push_back(names.back());
    }
    if (requests.empty()) return {};
    calls_.wait(Duration::seconds(5));
    const Result<Calls::Answers> answers = calls_.ask_all(std::move(requests));
    if (!answers) return fail(answers.error());
    for (const wire::Response& answer : *answers) {
        const auto status = body_of<wire::QueueStatusResponse>(answer);
        if (!status) return fail(status.error());
        if (status->counters.expired > 0 && restored_.queues_expired.size() < names.size())
            restored_.queues_expired = names;
    }
    // The other queues have waited too, and some may be overdue only now.
    Result<void> done = make_up_for_waiting();
    const auto overdue = std::ranges::count_if(fillings_, [](const auto& one) { return one.second.is_overdue; });
    return done && overdue > std::ssize(names) ? confirm_expiry() : done;
}

Result<Restored> Restore::run() {
    using Step = metadata::ChangeUpkeep::Step;
    Result<std::vector<wire::Request>> users = user_requests();
    if (!users) return fail(users.error());
    if (Result<void> empty = look_at_cluster(); !empty) return fail(empty.error());
    if (Result<void> same = check_differences(); !same) return fail(same.error());
    const Result<std::map<QueueId, Contents::Backlog>> backlogs = contents_.verify([](uint64_t) {});
    if (!backlogs) return fail(backlogs.error());
    for (const auto& [id, backlog] : *backlogs) fillings_[id].backlog = backlog;
    Result<void> done = begin();
    if (!done) return fail(done.error());
    done = without_answers(calls_.ask_all(std::move(*users)));
    if (done && restored_.turned_on_late_deletes) done = accept_late_deletes();
    if (done) done = make_queues(Kinds::both, true, false);
    const Contents::Visit store = std::bind_front(&Restore::fill, this);
    if (done) done = in_send_order_ ? visit_in_send_order(contents_, store) : contents_.visit(store);
    if (done) done = make_queues(Kinds::queues, false, true);
    if (done) done = make_up_for_waiting();
    if (done) done = confirm_expiry();
    if (done) done = make_queues(Kinds::queues, true, true);
    // A topic discards what it has for a queue that does not exist yet.
    if (done) done = make_queues(Kinds::topics, true, true);
    if (done) done = make_queues(Kinds::topics, false, true);
    if (done) done = tell(Step::end_restore);
    if (done) return restored_;
    Error error = done.error();
    if (error.code != ErrorCode::not_found)
        error.detail = cause_of(error) + "; the restore is incomplete; run the same command again to resume it";
    return fail(std::move(error).with_outcome(Outcome::unknown).with_advice());
}

}  // namespace

Result<Restored> restore(Calls& calls, const Contents& contents, const RestoreOptions& options) {
    return Restore(calls, contents, options).run();
}

}  // namespace quern::backup
