#include "system/backup/contents.h"

namespace quern::backup {

namespace {

Result<metadata::Catalogue> catalogue_in(Store& store, const Manifest& manifest) {
    std::vector<Buffer> pieces;
    for (const std::string& sha256 : manifest.catalogue) {
        const Result<std::string> piece = get_data(store, sha256);
        if (!piece) return fail(piece.error());
        pieces.push_back(Buffer::copy_of(*piece));
    }
    Result<metadata::Catalogue> catalogue = metadata::Catalogue::restore(pieces);
    if (!catalogue) return made_by_newer_version();  // its checksums match, and whoever wrote it could decode it
    if (catalogue->settings().upkeep.cut != manifest.cut)
        return damaged(store, "its catalogue does not match its backup point");
    return catalogue;
}

// Exactly the messages of topics have recipients, and those are subscriptions of that topic.
bool has_known_recipients(const queue::SavedMessage& message, const metadata::QueueRecord& record) {
    const auto is_known = [&record](const queue::SavedRecipient& one) {
        return record.find_subscription(one.subscription) != nullptr;
    };
    return message.recipients.empty() != record.is_topic() && std::ranges::all_of(message.recipients, is_known);
}

}  // namespace

Uuid founding_of(const metadata::Catalogue& catalogue) {
    return catalogue.bootstrapped() ? catalogue.groups().front().incarnation : Uuid{};
}

Result<void> find_founding(Store& store, Manifest& manifest) {
    if (manifest.founding) return {};
    const Result<metadata::Catalogue> catalogue = catalogue_in(store, manifest);
    if (!catalogue && catalogue.error().code != ErrorCode::corrupt) return fail(catalogue.error());
    if (catalogue) manifest.founding = founding_of(*catalogue);
    return {};
}

bool are_of_one_cluster(const Manifest& one, const Manifest& other) {
    return one.cluster == other.cluster && (one.founding == other.founding || !one.founding || !other.founding);
}

void count_records(const metadata::Catalogue& catalogue, Manifest& manifest) {
    manifest.queues = catalogue.queue_count();
    manifest.topics = catalogue.topic_count();
    manifest.users = catalogue.user_count();
}

std::string kind_and_name(const metadata::QueueName& name) {
    const metadata::QueueName shown{name.account, std::string(metadata::without_topic_mark(name.name))};
    return (metadata::is_topic_name(name.name) ? "topic " : "queue ") +
           (name.account == metadata::default_account ? shown.name : shown.in_full());
}

Result<Contents> Contents::open(Store& store, ClusterTime cut) {
    Result<Manifest> manifest = get_manifest(store, cut);
    if (!manifest) return fail(manifest.error());
    Result<metadata::Catalogue> catalogue = catalogue_in(store, *manifest);
    if (!catalogue) return fail(catalogue.error());
    return Contents(store, std::move(*manifest), std::move(*catalogue));
}

const metadata::QueueRecord& Contents::whole_of(QueueId part) const {
    const metadata::QueueRecord& record = *catalogue_.find_queue(part);
    return record.is_further_part() ? *catalogue_.find_queue(record.parts.all.front().id) : record;
}

void Contents::read_ahead(const std::function<bool(const Manifest::Page&)>& is_needed) const {
    std::vector<std::string> names;
    for (const Manifest::Page& page : manifest_.pages) {
        if (is_needed(page)) names.push_back(data_name(page.sha256));
    }
    store_->read_ahead(names);
}

Result<std::vector<queue::SavedMessage>> Contents::read(const Manifest::Page& page, std::string& bytes) const {
    Result<std::string> data = get_data(*store_, page.sha256);
    if (!data) return fail(data.error());
    bytes = std::move(*data);
    std::optional<std::vector<queue::SavedMessage>> messages = queue::decode_page(as_bytes(bytes));
    if (!messages) return made_by_newer_version();
    return std::move(*messages);
}

Result<void> Contents::visit(const Visit& visit, const metadata::QueueRecord* only) const {
    std::map<QueueId, MessageSeq> last;
    uint64_t count = 0;
    const auto is_needed = [only](const Manifest::Page& page) {
        const auto is_in_page = [&page](QueueId id) { return page.covers(id); };
        return only == nullptr || is_in_page(only->id) ||
               std::ranges::any_of(only->parts.all, is_in_page, &metadata::Parts::Part::id);
    };
    read_ahead(is_needed);
    std::string bytes;
    for (const Manifest::Page& page : manifest_.pages) {
        if (!is_needed(page)) continue;
        Result<std::vector<queue::SavedMessage>> messages = read(page, bytes);
        if (!messages) return fail(messages.error());
        const auto fits = [&](const queue::SavedMessage& message) {
            const metadata::QueueRecord* record = catalogue_.find_queue(message.id.queue);
            return record != nullptr && record->state == metadata::QueueStateKind::active && page.covers(record->id) &&
                   std::exchange(last[record->id], message.id.seq) < message.id.seq &&
                   has_known_recipients(message, *record);
        };
        if (!std::ranges::all_of(*messages, fits))
            return damaged(*store_, data_name(page.sha256) + " is inconsistent with the rest of the backup");
        count += messages->size();
        if (only != nullptr)
            std::erase_if(*messages, [only](const auto& one) { return !only->has_part(one.id.queue); });
        if (Result<void> visited = visit(*messages); !visited) return visited;
    }
    if (only == nullptr && count != manifest_.messages)
        return damaged(*store_, "its message count does not match its manifest");
    return {};
}

Result<std::map<QueueId, Contents::Backlog>> Contents::verify(const OnProgress& on_progress) const {
    std::map<QueueId, Backlog> backlogs;
    uint64_t count = 0;
    const Result<void> read = visit([&](const std::vector<queue::SavedMessage>& messages) {
        for (const queue::SavedMessage& message : messages) {
            Backlog& backlog = backlogs[whole_of(message.id.queue).id];
            backlog.oldest = std::min(backlog.oldest, message.sent);
            backlog.usage += {1, message.content.size()};
        }
        on_progress(count += messages.size());
        return Result<void>();
    });
    if (!read) return fail(read.error());
    return backlogs;
}

}  // namespace quern::backup
