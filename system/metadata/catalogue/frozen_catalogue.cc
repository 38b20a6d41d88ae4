#include "system/metadata/catalogue/frozen_catalogue.h"

namespace quern::metadata {

FrozenCatalogue::FrozenCatalogue(ByteWriter writer, Users users, Queues queues, SessionImage sessions)
    : writer_(std::move(writer)), users_(std::move(users)), queues_(std::move(queues)), sessions_(std::move(sessions)) {
    writer_.u64(users_.left());
}

Buffer FrozenCatalogue::next_chunk() {
    while (true) {
        Buffer chunk = writer_.take();
        if (!chunk.empty() || part_ == Part::done) return chunk;
        write_next();
    }
}

std::vector<Buffer> FrozenCatalogue::chunks() {
    std::vector<Buffer> all;
    for (Buffer chunk = next_chunk(); !chunk.empty(); chunk = next_chunk()) all.push_back(std::move(chunk));
    return all;
}

// Writes one record, or what stands between two lists.
void FrozenCatalogue::write_next() {
    const auto write = [this](const auto& record) { write_record(writer_, record); };
    if (part_ == Part::users && users_.left() > 0) {
        users_.take(write);
    } else if (part_ == Part::users) {
        writer_.u64(queues_.left());
        part_ = Part::queues;
    } else if (part_ == Part::queues && queues_.left() > 0) {
        queues_.take(write);
    } else if (part_ == Part::queues) {
        write_session_head(writer_, sessions_);
        part_ = Part::sessions;
    } else if (session_at_ < sessions_.sessions.size()) {
        write_session(writer_, *sessions_.sessions[session_at_++]);
    } else {
        writer_.end();
        part_ = Part::done;
    }
    writer_.cut();
}

}  // namespace quern::metadata
