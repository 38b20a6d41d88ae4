#include "system/disk/salvage/backup_writer.h"

#include "system/backup/contents.h"
#include "system/metadata/catalogue.h"

namespace quern::disk {

namespace {

constexpr size_t written_page_bytes_target = 2u << 20;

}  // namespace

// Returns the file's checksum.
std::string BackupWriter::put(std::string_view bytes) {
    std::string sha256 = backup::sha256_text(bytes);
    if (has_failed()) return sha256;
    status_ = store_.add(backup::data_name(sha256), bytes);
    manifest_.bytes += bytes.size();
    return sha256;
}

void BackupWriter::end_page() {
    if (page_messages_ == 0) return;
    QUERN_ASSERT(queue::decode_page(as_bytes(page_)).has_value());
    manifest_.pages.push_back({put(page_), page_first_, last_.queue});
    page_.clear();
    page_messages_ = 0;
}

void BackupWriter::add(queue::SavedMessage message) {
    if (has_failed()) return;
    if (message.id.queue < last_.queue || page_messages_ == queue::page_messages_max ||
        page_.size() >= written_page_bytes_target) {
        end_page();
    }
    message.id.seq = std::max(message.id.seq, message.id.queue == last_.queue ? last_.seq.next() : MessageSeq{1});
    message.target = {};
    message.batch = message.batch != 0 ? 1 : 0;
    for (queue::SavedRecipient& one : message.recipients) one = {one.subscription, one.raw};
    if (page_messages_++ == 0) page_first_ = message.id.queue;
    last_ = message.id;
    queue::append_saved(message, page_);
    ++manifest_.messages;
}

Result<backup::Manifest> BackupWriter::publish(const std::vector<Buffer>& catalogue) {
    end_page();
    const Result<metadata::Catalogue> checked = metadata::Catalogue::restore(catalogue);
    if (!checked) return fail(checked.error());
    manifest_.founding = backup::founding_of(*checked);
    backup::count_records(*checked, manifest_);
    for (const Buffer& piece : catalogue) manifest_.catalogue.push_back(put(piece.text()));
    if (status_) status_ = backup::put_manifest(store_, manifest_);
    if (!status_) return fail(status_.error());
    return manifest_;
}

}  // namespace quern::disk
