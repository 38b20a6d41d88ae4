// Reading a snapshot: bytes from a disk or a peer, so everything is checked.
#include <algorithm>

#include "system/base/attribute_bytes.h"
#include "system/base/planted/planted_bug.h"
#include "system/queue/counter_table.h"
#include "system/queue/encoding.h"
#include "system/queue/sdk_calls.h"
#include "system/queue/snapshot/extras_codec.h"
#include "system/queue/snapshot/group_image.h"
#include "system/queue/stored_reply.h"

namespace quern::queue {

namespace {

// Gathers items that lie across chunks.
class ItemReader {
public:
    explicit ItemReader(const std::vector<Buffer>& chunks) : chunks_(chunks) {}

    // False at the end, or when nothing readable is left (failed()).
    bool next(ItemKind& kind, ByteSpan& body) {
        skip_empty();
        if (chunk_ == chunks_.size()) return false;
        head_.clear();
        if (!take(5, head_)) return fail();
        ByteReader in(as_bytes(head_));
        kind = static_cast<ItemKind>(in.u8());
        const uint32_t size = in.u32();
        if (size > item_bytes_max) return fail();
        const Buffer& here = chunk_ < chunks_.size() ? chunks_[chunk_] : Buffer();
        if (here.size() - at_ >= size) {
            body = here.span().subspan(at_, size);
            at_ += size;
            return true;
        }
        body_.clear();
        if (!take(size, body_)) return fail();
        body = as_bytes(body_);
        return true;
    }
    bool failed() const { return failed_; }

private:
    bool fail() {
        failed_ = true;
        return false;
    }
    void skip_empty() {
        while (chunk_ < chunks_.size() && at_ == chunks_[chunk_].size()) {
            ++chunk_;
            at_ = 0;
        }
    }
    bool take(size_t size, std::string& out) {
        while (size > 0) {
            skip_empty();
            if (chunk_ == chunks_.size()) return false;
            const size_t part = std::min(size, chunks_[chunk_].size() - at_);
            out.append(chunks_[chunk_].text().substr(at_, part));
            at_ += part;
            size -= part;
        }
        return true;
    }

    const std::vector<Buffer>& chunks_;
    size_t chunk_ = 0;
    size_t at_ = 0;
    bool failed_ = false;
    std::string head_;
    std::string body_;
};

Counters read_counters(ByteReader& in) {
    Counters c;
    for (const auto member : queue_item_counters) c.*member = in.u64();
    return c;
}

bool read_record(ByteReader& in, MessageRecord& r, MessageState state) {
    r.index = in.u64();
    r.sent_ms = in.i64();
    r.offset_bytes = in.u32();
    r.size_bytes = in.u32();
    r.body_bytes = in.u32();
    r.epoch = in.u32();
    if (r.epoch != 0) {
        r.received_ms = in.i64();
        r.first_received_ms = in.i64();
    }
    if (state != MessageState::ready) r.due_ms = in.i64();
    if (PLANTED(snapshot_drops_leases) && state == MessageState::leased) r.due_ms = r.received_ms;
    return in.ok();
}

class Decoder {
public:
    Result<GroupImage> run(const std::vector<Buffer>& chunks);

private:
    // The object that pages (results) belong to.
    enum class Open : uint8_t { nothing, session, queue, retired };

    bool item(ItemKind kind, ByteSpan body);
    bool group(ByteReader& in);
    bool floor(ByteReader& in);
    bool session(ByteReader& in);
    bool result(ByteReader& in);
    bool sdk_calls(ByteReader& in);
    bool queue(ByteReader& in);
    bool place(ByteReader& in);
    bool late_deletes(ByteReader& in);
    bool retention(ByteReader& in);
    bool page(ByteReader& in);
    bool close();

    GroupImage image_;
    Open open_ = Open::nothing;
    uint32_t version_ = 0;
    uint64_t items_ = 0;
    uint64_t page_from_ = 0;
    bool calls_item_is_full_ = false;  // the last one
    bool begun_ = false;
    bool ended_ = false;
    const char* problem_ = "malformed item";
};

bool Decoder::group(ByteReader& in) {
    if (begun_) return false;
    begun_ = true;
    version_ = in.u32();
    if (version_ < 1 || version_ > group_state_version) {
        problem_ = "unknown version";
        return false;
    }
    image_.index = LogIndex{in.u64()};
    image_.time = ClusterTime{in.i64()};
    image_.catalogue_floor = CatalogueVersion{in.u64()};
    image_.rolling_hash = in.u64();
    image_.sessions.floor = ClusterTime{in.i64()};
    return image_.time.ms >= 0 && image_.time.ms <= cluster_time_ms_max;
}

bool Decoder::floor(ByteReader& in) {
    std::map<UserId, ClusterTime>& floors = image_.sessions.floors;
    if (!image_.sessions.sessions.empty() || !image_.queues.empty() || !image_.retired.empty()) return false;
    const UserId user{in.u64()};
    if (!image_.sdk_calls.empty()) return false;
    if (!floors.empty() && floors.rbegin()->first >= user) return false;
    floors.emplace(user, ClusterTime{in.i64()});
    return true;
}

bool Decoder::session(ByteReader& in) {
    if (!image_.sdk_calls.empty() || !image_.queues.empty() || !image_.retired.empty()) return false;
    auto* data = new SessionData;
    image_.sessions.sessions.emplace_back(data);
    data->id = SessionId{in.u64()};
    data->user = UserId{in.u64()};
    data->low = in.u64();
    if (version_ > 1) data->floor = ClusterTime{in.i64()};
    data->last_used = ClusterTime{in.i64()};
    data->expires_max = ClusterTime{in.i64()};
    open_ = Open::session;
    return true;
}

bool Decoder::result(ByteReader& in) {
    if (open_ != Open::session) return false;
    SessionData& data = image_.sessions.sessions.back().edit();
    StoredResult result;
    result.seq = in.u64();
    if (version_ > 1) result.fingerprint = in.u64();
    result.reply = std::string(in.text(in.varint()));
    if (!in.ok() || data.results.size() == limits::session_inflight_max) return false;
    if (!load_reply(result.reply)) return false;
    data.results.push_back(std::move(result));
    return true;
}

bool Decoder::sdk_calls(ByteReader& in) {
    if (image_.level < lossless_level || !image_.queues.empty() || !image_.retired.empty()) return false;
    const size_t item_bytes = 5 + in.left();
    const UserId user{in.varint()};
    if (in.left() == 0 || (!image_.sdk_calls.empty() && image_.sdk_calls.rbegin()->first > user)) return false;
    SdkCallLog& log = image_.sdk_calls[user];
    const bool follows_full_item = std::exchange(calls_item_is_full_, item_bytes >= full_calls_item_bytes);
    if (!log.empty() && !follows_full_item) return false;
    for (SdkCall call; in.left() > 0;) {
        if (item_bytes - in.left() >= full_calls_item_bytes) return false;
        call.key = in.u64();
        if (image_.level >= evidence_level) call.claim = {in.u32()};
        const uint64_t later_ms = in.varint();
        call.reply = in.text(in.varint());
        if (!in.ok() || later_ms > static_cast<uint64_t>(image_.time.ms - call.at.ms)) return false;
        call.at = call.at.plus_ms(static_cast<int64_t>(later_ms));
        if (call.at < log.newest() || call.reply.size() > item_bytes_max / 2) return false;
        if (!load_refusal(call.reply) && !load_reply(call.reply)) return false;
        log.push_back(call);
    }
    return true;
}

bool Decoder::queue(ByteReader& in) {
    if (!image_.retired.empty()) return false;
    auto* data = new QueueData;
    QueueImage image{QueueId{in.u64()}, Shared<QueueData>(data)};
    data->level = image_.level;
    data->version = CatalogueVersion{in.u64()};
    data->attributes = read_basic_attributes(in);
    data->counters = read_counters(in);
    if (MessageSeq{in.u64()} != data->next_seq()) return false;
    if (version_ > 2) {
        data->owner = UserId{in.u64()};
        image.due_turn = ClusterTime{in.i64()};
        image.excess_turn = ClusterTime{in.i64()};
    }
    for (const ClusterTime turn : {image.due_turn, image.excess_turn}) {
        if (turn.ms < 0 || turn > image_.time) return false;
    }
    if (!in.ok() || !check_attributes(data->attributes)) return false;
    if (!image_.queues.empty() && image_.queues.back().id >= image.id) return false;
    image_.queues.push_back(std::move(image));
    open_ = Open::queue;
    page_from_ = 0;
    return true;
}

bool Decoder::place(ByteReader& in) {
    if (open_ != Open::queue || page_from_ != 0) return false;
    QueueData& data = image_.queues.back().data.edit();
    if (data.home || data.move || data.counters.late_deletes_ignored != 0 || data.retention_from.ms != 0) return false;
    data.home = CatalogueVersion{in.u64()};
    data.move = CatalogueVersion{in.u64()};
    return data.home || data.move;
}

bool Decoder::late_deletes(ByteReader& in) {
    if (open_ != Open::queue || page_from_ != 0 || image_.level < lossless_level) return false;
    QueueData& data = image_.queues.back().data.edit();
    uint64_t& count = data.counters.late_deletes_ignored;
    if (count != 0 || data.retention_from.ms != 0 || data.extras || data.attributes.has_rules()) return false;
    count = in.u64();
    return count != 0;
}

bool Decoder::retention(ByteReader& in) {
    if (open_ != Open::queue || page_from_ != 0 || image_.level < evidence_level) return false;
    QueueData& data = image_.queues.back().data.edit();
    if (data.retention_from.ms != 0 || data.extras || data.attributes.has_rules()) return false;
    data.retention_from = {in.i64()};
    return data.retention_from.ms > 0 && data.retention_from.ms <= cluster_time_ms_max;
}

bool Decoder::page(ByteReader& in) {
    if (open_ != Open::queue && open_ != Open::retired) return false;
    const uint64_t number = in.u64();
    const uint64_t live = in.u64();
    const std::array<uint64_t, 2> marks{in.u64(), in.u64()};
    if (!in.ok() || live == 0 || number < page_from_ || number >= uint64_t{1} << 58) return false;
    if ((marks[0] & marks[1]) != 0 || ((marks[0] | marks[1]) & ~live) != 0) return false;
    const auto count = static_cast<uint32_t>(std::popcount(live));
    Shared<MessagePage> shared = make_page(std::max(page_capacity_min, std::bit_ceil(count)));
    MessagePage& page = shared.edit();
    page.stored = page.live = live;
    page.marks = marks;
    for (uint64_t left = live; left != 0; left &= left - 1) {
        const auto bit = static_cast<unsigned>(std::countr_zero(left));
        MessageRecord record;
        if (!read_record(in, record, page.state(bit))) return false;
        page.record(bit) = record;
    }
    const bool in_queue = open_ == Open::queue;
    MessageTable& table = in_queue ? image_.queues.back().data.edit().table : image_.retired.back().messages;
    table.append_page(number, std::move(shared));
    page_from_ = number + 1;
    return true;
}

// Checks the object whose last item was read.
bool Decoder::close() {
    if (open_ == Open::queue) {
        QueueData& data = image_.queues.back().data.edit();
        uint64_t number = 0;
        for (const MessagePage* page = data.table.next_page(0, number); page != nullptr;
             page = data.table.next_page(number + 1, number)) {
            const uint64_t leased = page->live & ~page->marks[0] & ~page->marks[1];
            for (uint64_t left = leased; left != 0; left &= left - 1) {
                data.leased_bytes += page->record(static_cast<unsigned>(std::countr_zero(left))).size_bytes;
            }
        }
        const char* wrong = violated_in_table(data, image_.time);
        if (wrong == nullptr && data.extras && !data.edit_extras().rebuild(data.table)) wrong = "lanes are wrong";
        if (wrong == nullptr) wrong = violated_in_extras(data);
        if (wrong != nullptr) problem_ = wrong;
        if (wrong != nullptr) return false;
    }
    if (open_ == Open::retired && image_.retired.back().messages.size() == 0) return false;
    open_ = Open::nothing;
    return true;
}

bool Decoder::item(ItemKind kind, ByteSpan body) {
    ByteReader in(body);
    if (ended_ || begun_ == (kind == ItemKind::group)) return false;
    const bool continues = kind == ItemKind::page || kind == ItemKind::result || kind == ItemKind::place ||
                           kind == ItemKind::extra || kind == ItemKind::late_deletes || kind == ItemKind::retention;
    if (!continues && !close()) return false;
    ++items_;
    bool good = false;
    switch (kind) {
        case ItemKind::group: good = group(in); break;
        case ItemKind::floor: good = floor(in); break;
        case ItemKind::session: good = session(in); break;
        case ItemKind::result: good = result(in); break;
        case ItemKind::sdk_calls: good = sdk_calls(in); break;
        case ItemKind::queue: good = queue(in); break;
        case ItemKind::copies_dropped:
            image_.copies_dropped = CatalogueVersion{in.u64()};
            good = items_ == 2 && image_.copies_dropped;
            break;
        case ItemKind::level:
            image_.level = in.u32();
            good = items_ == (image_.copies_dropped ? 3 : 2) && image_.level >= lossless_level &&
                   image_.level <= newest_level;
            break;
        case ItemKind::place: good = place(in); break;
        case ItemKind::late_deletes: good = late_deletes(in); break;
        case ItemKind::retention: good = retention(in); break;
        case ItemKind::page: good = page(in); break;
        case ItemKind::extra: good = open_ == Open::queue && read_extra(in, image_.queues.back().data.edit()); break;
        case ItemKind::retired:
            image_.retired.push_back({QueueId{in.u64()}, {}, {}});
            if (version_ > 2) image_.retired.back().owner = UserId{in.u64()};
            open_ = Open::retired;
            page_from_ = 0;
            good = true;
            break;
        case ItemKind::end:
            good = in.u64() == items_;
            ended_ = true;
            break;
    }
    return good && in.at_end();
}

Result<GroupImage> Decoder::run(const std::vector<Buffer>& chunks) {
    ItemReader items(chunks);
    ItemKind kind{};
    ByteSpan body;
    while (items.next(kind, body)) {
        if (!item(kind, body)) return fail(ErrorCode::corrupt, std::string("group state: ") + problem_);
    }
    if (items.failed() || !ended_) return fail(ErrorCode::corrupt, "group state: it is cut off");
    if (version_ == 1) image_.sessions.keep_bounds(image_.time);
    if (!image_.sessions.valid(image_.time)) {
        return fail(ErrorCode::corrupt, "group state: sessions out of order or beyond their bounds");
    }
    if (!SdkCalls::valid(image_.sdk_calls, image_.time)) {
        return fail(ErrorCode::corrupt, "group state: more SDK calls than a group remembers");
    }
    return std::move(image_);
}

}  // namespace

Result<GroupImage> decode_image(const std::vector<Buffer>& chunks) { return Decoder().run(chunks); }

}  // namespace quern::queue
