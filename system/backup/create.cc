#include "system/backup/create.h"

#include <fmt/format.h>

#include <set>

#include "system/backup/contents.h"
#include "system/backup/cut.h"
#include "system/backup/prune_markers.h"
#include "system/base/planted/planted_bug.h"
#include "system/metadata/catalogue.h"
#include "system/queue/receipt.h"
#include "system/queue/snapshot/backup_page.h"

namespace quern::backup {

namespace {

constexpr int cuts_tried_max = 5;
constexpr size_t groups_read_at_once = 2;
// A replica with a sound copy may be restarting. All unreadable messages of a cut together are waited for so long.
constexpr int damage_waited_for_seconds = 10;

Failure holds_other_backups(const Store& store, std::string_view which) {
    return fail(ErrorCode::already_exists,
                fmt::format("{} contains backups of another cluster{}; choose another location", store.place(), which));
}

Failure cluster_is_newer() {
    return fail(Error(ErrorCode::data_version_unknown,
                      "the cluster has data in a format that this program does not know; upgrade `quern` to the "
                      "version of the nodes")
                    .with_advice());
}

// Copies one cut into the store.
class Copy {
public:
    // `written` holds the names of the files that this command has written, also for cuts that were lost.
    Copy(Calls& calls, Store& store, const CreateOptions& options, Created& created, std::set<std::string>& written)
        : calls_(calls),
          store_(store),
          options_(options),
          created_(created),
          written_(written),
          cut_(calls, options.cutter) {}

    Result<void> run(Duration lead);
    // True if the error is the store's, so that another cut would not help.
    bool store_failed() const { return store_failed_; }

private:
    struct Reading {
        GroupId group;
        queue::MessageId next{};
    };
    Result<std::string> add(std::string_view bytes);
    Result<void> flush();
    Result<void> complete();
    Result<void> copy_catalogue();
    Result<void> copy_groups();
    Result<wire::CutResponse> read_past_damage(const Reading& reading);
    wire::Request read_of(const Reading& one) const {
        return cut_.step(wire::CutRequest::Step::read, one.group, one.next.queue, one.next.seq.value);
    }
    Result<void> copy_page(GroupId group, ByteSpan page);
    const metadata::QueueRecord* active(QueueId queue) const;
    Result<bool> has_arrived(MessageSeq seq, QueueId source, QueueId target_id, uint64_t batch);
    Result<bool> trim_recipients(queue::SavedMessage& message, const metadata::QueueRecord& topic);

    Calls& calls_;
    Store& store_;
    const CreateOptions& options_;
    Created& created_;
    std::set<std::string>& written_;
    std::vector<StoredFile> added_;
    Cut cut_;
    metadata::Catalogue catalogue_;
    std::map<QueueId, MessageSeq> arrived_;  // of each queue or subscription that has a batch under way
    Instant next_read_;
    int damage_waits_ = 0;
    bool store_failed_ = false;
};

// Returns the file's checksum.
Result<std::string> Copy::add(std::string_view bytes) {
    std::string sha256 = sha256_text(bytes);
    added_.push_back({data_name(sha256), bytes.size()});
    const Result<void> added = store_.add(added_.back().name, bytes);
    store_failed_ = !added;
    if (!added) return fail(added.error());
    created_.manifest.bytes += bytes.size();
    if (options_.bytes_per_second > 0) {
        next_read_ =
            next_read_ + Duration{static_cast<int64_t>(bytes.size() * 1'000'000'000 / options_.bytes_per_second)};
        // Uploads make no progress during the wait.
        if (Result<void> flushed = calls_.now() < next_read_ ? flush() : Result<void>(); !flushed)
            return fail(flushed.error());
        calls_.wait(std::max(Duration::zero(), next_read_ - calls_.now()));
    }
    if (Result<void> kept = cut_.keep(); !kept) return fail(kept.error());
    return sha256;
}

Result<void> Copy::flush() {
    const Result<std::vector<std::string>> written = store_.flush();
    store_failed_ = !written;
    if (!written) return fail(written.error());
    written_.insert(written->begin(), written->end());
    return {};
}

// Writes the manifest. The cut is still held, so no other backup of the cluster can come between: a prune relies on it.
Result<void> Copy::complete() {
    const Manifest& manifest = created_.manifest;
    if (Result<void> flushed = flush(); !flushed) return flushed;
    for (const StoredFile& file : added_) created_.bytes_written += written_.contains(file.name) ? file.bytes : 0;
    if (manifest.cut <= manifest.previous)
        return fail(ErrorCode::invalid_argument,
                    store_.place() + " contains a backup dated later than the cluster's current time");
    std::string awaited;
    Result<void> kept;
    const auto pause = [&](const std::string& lock) {
        if (std::exchange(awaited, lock) != lock) options_.on_prune(lock);
        calls_.wait(Duration::seconds(1));
        return kept = calls_.interrupted() ? fail(ErrorCode::cancelled, "interrupted") : cut_.keep();
    };
    const Result<bool> whole = has_survived_prunes(
        store_, manifest, [this] { return calls_.time_of_day(); }, pause);
    store_failed_ = !whole && kept;
    if (!whole) return fail(whole.error());
    if (!*whole) return fail(ErrorCode::not_found, "a prune has removed files that this backup needs");
    Result<void> published = put_manifest(store_, manifest);
    store_failed_ = !published;
    return published;
}

Result<void> Copy::copy_catalogue() {
    std::vector<Buffer> pieces;
    for (;;) {
        const Result<wire::CutResponse> piece = cut_.catalogue_piece(pieces.size());
        if (!piece) return fail(piece.error());
        if (piece->page.empty()) break;
        if (Result<void> kept = cut_.keep(); !kept) return kept;
        pieces.push_back(piece->page);
    }
    Result<metadata::Catalogue> catalogue = metadata::Catalogue::restore(pieces);
    if (!catalogue) return cluster_is_newer();
    catalogue_ = std::move(*catalogue);
    const Uuid stored = std::exchange(created_.manifest.founding, founding_of(catalogue_));
    if (stored && stored != created_.manifest.founding) return holds_other_backups(store_, ", which had the same ID");
    for (const Buffer& piece : pieces) {
        const Result<std::string> name = add(piece.text());
        if (!name) return fail(name.error());
        created_.manifest.catalogue.push_back(*name);
    }
    for (const metadata::GroupRecord& group : catalogue_.groups()) {
        if (catalogue_.queue_count(group.id) > 0 && std::ranges::count(cut_.groups(), group.id) == 0)
            return fail(ErrorCode::not_found,
                        fmt::format("group {} was created just before the backup point", group.id.value));
    }
    count_records(catalogue_, created_.manifest);
    return {};
}

const metadata::QueueRecord* Copy::active(QueueId queue) const {
    const metadata::QueueRecord* record = catalogue_.find_queue(queue);
    return record != nullptr && record->state == metadata::QueueStateKind::active ? record : nullptr;
}

// True if the message was on its way to another queue, which had taken it in at the cut.
Result<bool> Copy::has_arrived(MessageSeq seq, QueueId source, QueueId target_id, uint64_t batch) {
    const metadata::QueueRecord* target = active(target_id);
    if (target == nullptr) return false;
    if (!arrived_.contains(source)) {
        const auto arrival = body_of<wire::CutResponse>(
            calls_.ask(cut_.step(wire::CutRequest::Step::arrival, target->group, target->id, batch, source).operation));
        if (!arrival) return fail(arrival.error());
        arrived_[source] = MessageSeq(arrival->number);
    }
    return seq <= arrived_.at(source);
}

// Removes the recipients whose queues had the message at the cut, and returns true if none is left. A subscription that
// the catalogue lacks was created after the cut, by the clock of group 0, since none is removed during a backup.
Result<bool> Copy::trim_recipients(queue::SavedMessage& message, const metadata::QueueRecord& topic) {
    for (const queue::SavedRecipient& one : std::exchange(message.recipients, {})) {
        if (topic.find_subscription(one.subscription) == nullptr) continue;
        const QueueId source = PLANTED(backup_arrivals_by_topic) ? topic.id : QueueId(one.subscription.value);
        const Result<bool> arrived = has_arrived(message.id.seq, source, one.target, one.batch);
        if (!arrived) return fail(arrived.error());
        if (!*arrived) message.recipients.push_back({one.subscription, one.raw});
    }
    return message.recipients.empty();
}

// A group may still have queues that are deleted, or copies of those that have moved. The catalogue says which count.
Result<void> Copy::copy_page(GroupId group, ByteSpan page) {
    std::optional<std::vector<queue::SavedMessage>> messages = queue::decode_page(page);
    if (!messages) return cluster_is_newer();
    std::string bytes;
    Manifest::Page listed;
    for (queue::SavedMessage& message : *messages) {
        const metadata::QueueRecord* record = active(message.id.queue);
        if (record == nullptr || record->group != group) continue;
        const Result<bool> arrived = record->is_topic()
                                         ? trim_recipients(message, *record)
                                         : has_arrived(message.id.seq, record->id, message.target, message.batch);
        if (!arrived) return fail(arrived.error());
        if (*arrived) continue;
        message.target = {};
        message.batch = message.batch != 0 ? 1 : 0;
        queue::append_saved(message, bytes);
        listed.last = message.id.queue;
        if (!listed.first) listed.first = listed.last;
        ++created_.manifest.messages;
    }
    if (bytes.empty()) return cut_.keep();
    const Result<std::string> name = add(bytes);
    if (!name) return fail(name.error());
    listed.sha256 = *name;
    created_.manifest.pages.push_back(std::move(listed));
    options_.on_progress(created_.manifest.messages);
    return {};
}

// Reads a page that may begin with a message which no replica can read. In place of that one it returns an empty page.
Result<wire::CutResponse> Copy::read_past_damage(const Reading& reading) {
    const queue::MessageId id = reading.next;
    const metadata::QueueRecord* record = active(id.queue);
    const bool counts = record != nullptr && record->group == reading.group;
    for (;; calls_.wait(Duration::seconds(1))) {
        const auto page = body_of<wire::CutResponse>(calls_.ask(read_of(reading).operation));
        if (page || page.error().code != ErrorCode::corrupt || !id.seq) return page;
        if (!counts || damage_waits_++ >= damage_waited_for_seconds) break;
    }
    if (counts) {
        const metadata::QueueName name{record->name.account, std::string(record->whole_name())};
        if (!options_.on_damaged) {
            return fail(
                Error(ErrorCode::corrupt, fmt::format("no running replica can read message {} of {}; start the "
                                                      "nodes that are down, or skip such messages with --skip-damaged",
                                                      queue::message_id_to_text(id), kind_and_name(name)))
                    .with_outcome(Outcome::not_applied)
                    .with_advice());
        }
        ++created_.manifest.left_out;
        options_.on_damaged(name, id);
    }
    return wire::CutResponse{.queue = id.queue, .number = id.seq.next().value};
}

Result<void> Copy::copy_groups() {
    std::vector<Reading> open;
    for (auto next = cut_.groups().begin(); next != cut_.groups().end() || !open.empty();) {
        for (; next != cut_.groups().end() && open.size() < groups_read_at_once; ++next) open.push_back({*next});
        std::vector<wire::Request> reads;
        for (const Reading& one : open) reads.push_back(read_of(one));
        const Result<Calls::Answers> answers = calls_.ask_all(std::move(reads));
        if (!answers && answers.error().code != ErrorCode::corrupt) return fail(answers.error());
        for (size_t i = 0; i < open.size(); ++i) {
            const auto page = answers ? body_of<wire::CutResponse>((*answers)[i]) : read_past_damage(open[i]);
            if (!page) return fail(page.error());
            if (Result<void> copied = copy_page(open[i].group, page->page.span()); !copied) return copied;
            open[i].next = {page->queue, MessageSeq(page->number)};
        }
        std::erase_if(open, [](const Reading& one) { return !one.next.queue; });
    }
    return {};
}

Result<void> Copy::run(Duration lead) {
    Result<void> done = cut_.take(lead);
    created_.manifest.cut = cut_.time();
    next_read_ = calls_.now();
    if (done) done = copy_catalogue();
    if (done) done = copy_groups();
    return done ? complete() : done;
}

// Without the latest manifest, an earlier one still shows whether the location has another key, or has one at all.
Result<void> check_key_of_earlier_backups(Store& store) {
    for (const StoredFile& file : store.list(manifest_folder).value_or(std::vector<StoredFile>())) {
        const std::optional<ClusterTime> cut = cut_of(file.name);
        if (!cut) continue;
        const Result<Manifest> earlier = get_manifest(store, *cut);
        if (earlier) break;
        if (earlier.error().code == ErrorCode::invalid_argument) return fail(earlier.error());
    }
    return {};
}

// Returns the manifest as far as it is known before the cut. Its founding is that of the store's latest backup.
Result<Manifest> begin_manifest(ClusterId cluster, Store& store) {
    Result<Manifest> last = get_manifest(store);
    if (!last && (last.error().code != ErrorCode::not_found || PLANTED(backup_needs_an_earlier_one))) return last;
    if (!last) {
        if (const Result<void> same = check_key_of_earlier_backups(store); !same) return fail(same.error());
        return Manifest{cluster, {}};
    }
    if (last->cluster != cluster) return holds_other_backups(store, "");
    if (const Result<void> found = find_founding(store, *last); !found) return fail(found.error());
    return Manifest{.cluster = cluster, .cut = {}, .previous = last->cut, .founding = last->founding};
}

}  // namespace

Result<Created> create(Calls& calls, Store& store, const CreateOptions& options) {
    const auto status = body_of<wire::ClusterStatusResponse>(calls.ask(wire::ClusterStatusRequest{}));
    if (!status) return fail(status.error());
    const bool has_had_one = status->settings && status->settings->upkeep.backup.ms != 0;
    const int64_t interval_ms =
        options.interval_ms.value_or(has_had_one ? status->settings->upkeep.backup_interval_ms : 24 * 3600 * 1000);
    const Result<Manifest> begun = begin_manifest(status->cluster, store);
    if (!begun) return fail(begun.error());
    Created created;
    std::set<std::string> written;
    for (int tried = 0;; ++tried) {
        created = {*begun};
        created.manifest.settings = options.settings;
        Copy copy(calls, store, options, created, written);
        const Result<void> copied = copy.run(options.lead * (1 << tried));
        if (copied) break;
        const bool is_lost = copied.error().code == ErrorCode::not_found;
        if (!is_lost || copy.store_failed() || tried + 1 == cuts_tried_max) return fail(copied.error());
        options.on_setback(copied.error());
    }
    const Manifest& manifest = created.manifest;
    // The backup is complete, whether or not the cluster hears of it.
    calls.clear_up(
        {request_of(wire::UpkeepRequest{{metadata::ChangeUpkeep::Step::note_backup, manifest.cut, interval_ms}})});
    return created;
}

}  // namespace quern::backup
