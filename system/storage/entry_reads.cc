#include "system/storage/entry_reads.h"

#include "system/base/checksum.h"
#include "system/base/planted/planted_bug.h"
#include "system/base/tuning.h"

namespace quern::storage {

namespace {

// An unreadable sector is damage like a failed checksum.
Result<Buffer> checked_payload(Result<Buffer> bytes, uint32_t size, uint32_t crc) {
    if (bytes && bytes->size() == size && (crc32c(bytes->span()) == crc || PLANTED(read_not_checked))) return bytes;
    return fail(ErrorCode::corrupt, "the entry fails its checksum");
}

}  // namespace

EntryReads::EntryReads(Env& env, uint64_t kept_bytes_max)
    : env_(env), kept_bytes_max_(kept_bytes_max), read_bytes_(env.metrics.counter("wal_read_bytes_total")) {}

void EntryReads::read(std::shared_ptr<File> file, const Position& position, Callback<void(Result<Buffer>)> done) {
    if (position.damaged() || file == nullptr) {
        return answer(std::move(done), fail(ErrorCode::corrupt, "the entry is damaged"));
    }
    const Place place{position.segment, position.unit, position.size_bytes, position.payload_crc};
    for (const Kept& kept : kept_) {
        if (kept.place == place && !PLANTED(each_body_reads_its_entry)) return answer(std::move(done), kept.payload);
    }
    auto& waiting = under_way_[place];
    waiting.push_back(std::move(done));
    if (waiting.size() > 1 && !PLANTED(each_body_reads_its_entry)) return;
    read_bytes_.add(position.size_bytes);
    // The file is held until its read is over: the segment may be removed meanwhile.
    file->read_at(position.offset_bytes(), position.size_bytes,
                  guard_.wrap([this, place, file](Result<Buffer> bytes) { on_read(place, std::move(bytes)); }));
}

void EntryReads::check(std::shared_ptr<File> file, const Position& position, Callback<void(Result<Buffer>)> done) {
    if (position.damaged() || file == nullptr) return read(nullptr, position, std::move(done));
    file->read_at(position.offset_bytes(), position.size_bytes,
                  guard_.wrap([file, position, done = std::move(done)](Result<Buffer> bytes) mutable {
                      done(checked_payload(std::move(bytes), position.size_bytes, position.payload_crc));
                  }));
}

// Checks what was read, and answers all who wait for it.
void EntryReads::on_read(const Place& place, Result<Buffer> bytes) {
    const auto [segment, unit, size, crc] = place;
    bytes = checked_payload(std::move(bytes), size, crc);
    if (bytes) keep(place, *bytes);
    auto waiting = std::move(under_way_[place]);
    under_way_.erase(place);
    // Each in a turn of its own: what they do with an entry may take a while.
    for (size_t i = 1; i < waiting.size(); ++i) answer(std::move(waiting[i]), bytes);
    if (!waiting.empty()) waiting.front()(std::move(bytes));
}

void EntryReads::keep(const Place& place, const Buffer& payload) {
    if (payload.size() > kept_bytes_max_) return;
    kept_.push_back({place, payload});
    kept_bytes_ += payload.size();
    while (kept_bytes_ > kept_bytes_max_ || kept_.size() > env_.tuning.read_entries_kept) {
        kept_bytes_ -= kept_.front().payload.size();
        kept_.pop_front();
    }
}

void EntryReads::check_invariants() const {
    uint64_t bytes = 0;
    for (const Kept& kept : kept_) bytes += kept.payload.size();
    QUERN_ASSERT(bytes == kept_bytes_);
    QUERN_ASSERT(bytes <= kept_bytes_max_);
    QUERN_ASSERT(kept_.size() <= env_.tuning.read_entries_kept);
}

void EntryReads::answer(Callback<void(Result<Buffer>)> done, Result<Buffer> payload) {
    env_.loop.post(
        guard_.wrap([done = std::move(done), payload = std::move(payload)]() mutable { done(std::move(payload)); }));
}

}  // namespace quern::storage
