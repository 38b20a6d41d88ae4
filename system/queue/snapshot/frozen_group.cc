// Writing a snapshot item by item.
#include "system/base/attribute_bytes.h"
#include "system/queue/counter_table.h"
#include "system/queue/encoding.h"
#include "system/queue/snapshot/extras_codec.h"
#include "system/queue/snapshot/group_image.h"
#include "system/queue/stored_reply.h"

namespace quern::queue {

namespace {

void write_counters(ByteWriter& out, const Counters& c) {
    for (const auto member : queue_item_counters) out.u64(c.*member);
}

void write_record(ByteWriter& out, const MessageRecord& r, MessageState state) {
    out.u64(r.index);
    out.i64(r.sent_ms);
    out.u32(r.offset_bytes);
    out.u32(r.size_bytes);
    out.u32(r.body_bytes);
    out.u32(r.epoch);
    if (r.epoch != 0) {
        out.i64(r.received_ms);
        out.i64(r.first_received_ms);
    }
    if (state != MessageState::ready) out.i64(r.due_ms);
}

void write_page(ByteWriter& out, uint64_t number, const MessagePage& page) {
    out.u64(number);
    out.u64(page.live);
    out.u64(page.marks[0]);
    out.u64(page.marks[1]);
    for (uint64_t left = page.live; left != 0; left &= left - 1) {
        const auto bit = static_cast<unsigned>(std::countr_zero(left));
        write_record(out, page.record(bit), page.state(bit));
    }
}

class FrozenState final : public FrozenGroup {
public:
    explicit FrozenState(GroupImage image) : image_(std::move(image)) {}
    Buffer next_chunk(size_t bytes_target) override;
    std::vector<BodyRef> next_bodies(size_t count_max) override;

private:
    // The order of the items.
    enum class Section : uint8_t { group, floors, sessions, sdk_calls, queues, retired, end, done };

    void write_next();
    void write_group(ByteWriter out);
    void write_floors(ByteWriter out);
    void write_session(ByteWriter out);
    void write_sdk_calls(ByteWriter out);
    void write_queue(ByteWriter out);
    void write_retired(ByteWriter out);
    bool write_next_page(const MessageTable& table);
    bool write_next_extra(const QueueData& data);
    void open(ItemKind kind);
    void close();

    GroupImage image_;
    Section section_ = Section::group;
    size_t at_ = 0;                     // the current session, queue or retired table
    bool opened_ = false;               // its own item is written
    size_t result_at_ = 0;              // within a session
    uint64_t page_from_ = 0;            // within a queue or retired table
    SdkCallLog::Position call_at_ = 0;  // within the first log that is left; 0: at its beginning
    ExtrasWriter extras_;
    std::string extra_;
    uint64_t items_ = 0;
    std::string chunk_;
    size_t item_start_ = 0;

    size_t body_queue_ = 0;
    MessageSeq body_from_{0};
};

void FrozenState::open(ItemKind kind) {
    item_start_ = chunk_.size();
    ByteWriter out(chunk_);
    out.u8(static_cast<uint8_t>(kind));
    out.u32(0);
    ++items_;
}

void FrozenState::close() {
    std::string size;
    ByteWriter(size).u32(static_cast<uint32_t>(chunk_.size() - item_start_ - 5));
    chunk_.replace(item_start_ + 1, 4, size);
}

Buffer FrozenState::next_chunk(size_t bytes_target) {
    chunk_.clear();
    while (section_ != Section::done && chunk_.size() < std::max<size_t>(bytes_target, 1)) write_next();
    const ByteSpan bytes = as_bytes(chunk_);
    if (bytes.empty()) return {};
    return Buffer::copy_of(bytes);
}

// Writes at least one item or moves on to the next section.
void FrozenState::write_next() {
    ByteWriter out(chunk_);
    auto next_section = [this](Section next) {
        section_ = next;
        at_ = 0;
    };
    switch (section_) {
        case Section::group:
            write_group(out);
            next_section(Section::floors);
            break;
        case Section::floors:
            write_floors(out);
            next_section(Section::sessions);
            break;
        case Section::sessions:
            if (at_ == image_.sessions.sessions.size()) return next_section(Section::sdk_calls);
            write_session(out);
            break;
        case Section::sdk_calls:
            if (image_.sdk_calls.empty()) return next_section(Section::queues);
            write_sdk_calls(out);
            break;
        case Section::queues:
            if (at_ == image_.queues.size()) return next_section(Section::retired);
            write_queue(out);
            break;
        case Section::retired:
            if (at_ == image_.retired.size()) return next_section(Section::end);
            write_retired(out);
            break;
        case Section::end:
            open(ItemKind::end);
            out.u64(items_);
            close();
            next_section(Section::done);
            break;
        case Section::done: break;
    }
}

void FrozenState::write_group(ByteWriter out) {
    open(ItemKind::group);
    out.u32(group_state_version);
    out.u64(image_.index.value);
    out.i64(image_.time.ms);
    out.u64(image_.catalogue_floor.value);
    out.u64(image_.rolling_hash);
    out.i64(image_.sessions.floor.ms);
    close();
    if (image_.copies_dropped) {
        open(ItemKind::copies_dropped);
        out.u64(image_.copies_dropped.value);
        close();
    }
    if (image_.level != 0) {
        open(ItemKind::level);
        out.u32(image_.level);
        close();
    }
}

void FrozenState::write_floors(ByteWriter out) {
    for (const auto& [user, floor] : image_.sessions.floors) {
        open(ItemKind::floor);
        out.u64(user.value);
        out.i64(floor.ms);
        close();
    }
}

void FrozenState::write_session(ByteWriter out) {
    const SessionData& session = *image_.sessions.sessions[at_];
    if (!opened_) {
        open(ItemKind::session);
        out.u64(session.id.value);
        out.u64(session.user.value);
        out.u64(session.low);
        out.i64(session.floor.ms);
        out.i64(session.last_used.ms);
        out.i64(session.expires_max.ms);
        close();
        opened_ = true;
        result_at_ = 0;
    } else if (result_at_ < session.results.size()) {
        const StoredResult& result = session.results[result_at_++];
        open(ItemKind::result);
        out.u64(result.seq);
        out.u64(result.fingerprint);
        out.text(result.reply);
        close();
    } else {
        opened_ = false;
        ++at_;
    }
}

void FrozenState::write_sdk_calls(ByteWriter out) {
    const auto& [user, log] = *image_.sdk_calls.begin();
    if (call_at_ == 0) call_at_ = log.begin();
    open(ItemKind::sdk_calls);
    out.varint(user.value);
    for (ClusterTime before; call_at_ != log.end() && chunk_.size() - item_start_ < full_calls_item_bytes;
         call_at_ = log.next(call_at_)) {
        const SdkCall call = log.at(call_at_);
        out.u64(call.key);
        if (image_.level >= evidence_level) out.u32(call.claim.bits);
        out.varint(static_cast<uint64_t>(call.at.ms - before.ms));
        out.text(call.reply);
        before = call.at;
    }
    close();
    if (call_at_ != log.end()) return;
    image_.sdk_calls.erase(image_.sdk_calls.begin());
    call_at_ = 0;
}

void FrozenState::write_queue(ByteWriter out) {
    const QueueImage& image = image_.queues[at_];
    if (!opened_) {
        open(ItemKind::queue);
        out.u64(image.id.value);
        out.u64(image.data->version.value);
        write_basic_attributes(out, image.data->attributes);
        write_counters(out, image.data->counters);
        out.u64(image.data->next_seq().value);
        out.u64(image.data->owner.value);
        out.i64(image.due_turn.ms);
        out.i64(image.excess_turn.ms);
        close();
        if (image.data->home || image.data->move) {
            open(ItemKind::place);
            out.u64(image.data->home.value);
            out.u64(image.data->move.value);
            close();
        }
        if (image.data->counters.late_deletes_ignored != 0) {
            open(ItemKind::late_deletes);
            out.u64(image.data->counters.late_deletes_ignored);
            close();
        }
        if (image.data->retention_from.ms != 0) {
            open(ItemKind::retention);
            out.i64(image.data->retention_from.ms);
            close();
        }
        opened_ = true;
        page_from_ = 0;
        extras_ = {};
    } else if (!write_next_page(image.data->table) && !write_next_extra(*image.data)) {
        opened_ = false;
        ++at_;
    }
}

void FrozenState::write_retired(ByteWriter out) {
    const RetiredTable& table = image_.retired[at_];
    if (!opened_) {
        open(ItemKind::retired);
        out.u64(table.queue.value);
        out.u64(table.owner.value);
        close();
        opened_ = true;
        page_from_ = 0;
    } else if (!write_next_page(table.messages)) {
        opened_ = false;
        ++at_;
    }
}

bool FrozenState::write_next_page(const MessageTable& table) {
    uint64_t number = 0;
    const MessagePage* page = table.next_page(page_from_, number);
    if (page == nullptr) return false;
    open(ItemKind::page);
    ByteWriter out(chunk_);
    write_page(out, number, *page);
    close();
    page_from_ = number + 1;
    return true;
}

bool FrozenState::write_next_extra(const QueueData& data) {
    extra_.clear();
    if (!extras_.write_next(data, ByteWriter(extra_))) return false;
    open(ItemKind::extra);
    chunk_ += extra_;
    close();
    return true;
}

std::vector<BodyRef> FrozenState::next_bodies(size_t count_max) {
    std::vector<BodyRef> bodies;
    while (bodies.size() < count_max && body_queue_ < image_.queues.size()) {
        const MessageTable& table = image_.queues[body_queue_].data->table;
        const MessageSeq seq = table.next(body_from_);
        if (seq == no_message) {
            ++body_queue_;
            body_from_ = MessageSeq{0};
            continue;
        }
        const MessageRecord& r = *table.find(seq);
        bodies.push_back({LogIndex{r.index}, r.offset_bytes, r.size_bytes});
        body_from_ = seq.next();
    }
    return bodies;
}

}  // namespace

std::unique_ptr<FrozenGroup> make_frozen(GroupImage image) { return std::make_unique<FrozenState>(std::move(image)); }

}  // namespace quern::queue
