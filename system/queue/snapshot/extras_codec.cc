#include "system/queue/snapshot/extras_codec.h"

#include "system/base/planted/planted_bug.h"
#include "system/queue/label.h"
#include "system/queue/snapshot/group_image.h"

namespace quern::queue {

namespace {

// The first byte of an item. They are written in this order.
enum Part : uint8_t {
    rules_part = 0,
    head_part,
    mark_part,
    turn_part,
    id_part,
    attempt_part,
    arrival_part,
    redrive_part,
    error_part,
    sieve_part,
    shares_part
};
static_assert(first_backlogs_part == shares_part + 1);

void write_rules(ByteWriter& out, const Attributes& a) {
    out.u8(a.fifo ? 1 : 0);
    for (const uint8_t value : {a.content_deduplication, a.group_deduplication, a.priority_levels, a.paused})
        out.u8(value);
    out.varint(a.receives_max);
    if (a.topic) out.u8(1);
}

void write_numbers(ByteWriter& out, std::initializer_list<uint64_t> numbers) {
    for (const uint64_t number : numbers) out.varint(number);
}

uint64_t number_of(ClusterTime time) { return static_cast<uint64_t>(time.ms); }
uint64_t number_of(ErrorCode code) { return static_cast<uint64_t>(code); }

void write_head(ByteWriter& out, const QueueExtras& extras) {
    write_numbers(out, {extras.lanes.last_turn(), extras.batches, extras.moved, number_of(extras.obstacle),
                        extras.redrive_end.value, number_of(extras.redrive_due), extras.dead_letters_taken,
                        extras.redrive_starter.value});
    if (!extras.batch) return;
    write_numbers(out,
                  {extras.batch->target.value, extras.batch->of_redrive ? 1u : 0u, number_of(extras.batch->begun)});
    for (const MessageSeq seq : extras.batch->messages) out.varint(seq.value);
}

void write_redrive(ByteWriter& out, const Redrive& one) {
    write_numbers(out, {one.id, static_cast<uint64_t>(one.state), one.per_second, one.moved, one.to_move,
                        number_of(one.started), number_of(one.obstacle)});
    out.text(one.destination);
}

uint64_t read_at_most(ByteReader& in, uint64_t most) {
    const uint64_t number = in.varint();
    if (number > most) in.reject();
    return std::min(number, most);
}
// Counts stay far from where they would wrap.
uint64_t read_count(ByteReader& in) { return read_at_most(in, UINT64_MAX / 2); }
ClusterTime read_time(ByteReader& in) {
    return ClusterTime{static_cast<int64_t>(read_at_most(in, cluster_time_ms_max + span_ms_max))};
}
ErrorCode read_code(ByteReader& in) { return error_code_from(static_cast<uint16_t>(read_at_most(in, UINT16_MAX))); }
std::string read_name(ByteReader& in) { return std::string(in.text(read_at_most(in, limits::queue_name_bytes_max))); }
IdHash read_hash(ByteReader& in) { return {in.u64(), in.u64()}; }

bool read_rules(ByteReader& in, Attributes& a) {
    a.fifo = read_at_most(in, 1) == 1;
    for (uint8_t* value : {&a.content_deduplication, &a.group_deduplication, &a.priority_levels, &a.paused}) {
        *value = in.u8();
    }
    a.receives_max = static_cast<uint16_t>(read_at_most(in, UINT16_MAX));
    a.topic = in.left() > 0;
    return (!a.topic || in.u8() == 1) && a.has_rules() && check_attributes(a);
}

void read_head(ByteReader& in, QueueExtras& extras) {
    extras.lanes.restore_last_turn(read_count(in));
    extras.batches = read_count(in);
    extras.moved = read_count(in);
    extras.obstacle = read_code(in);
    extras.redrive_end = MessageSeq{in.varint()};
    extras.redrive_due = read_time(in);
    extras.dead_letters_taken = read_count(in);
    extras.redrive_starter = UserId{in.varint()};
    if (in.left() == 0) return;
    extras.batch = Batch{QueueId{in.varint()}, read_at_most(in, 1) == 1, read_time(in)};
    while (in.ok() && in.left() > 0) extras.batch->messages.push_back(MessageSeq{in.varint()});
}

Redrive read_redrive(ByteReader& in) {
    Redrive one{read_count(in)};
    one.state = static_cast<RedriveState>(read_at_most(in, static_cast<uint64_t>(RedriveState::failed)));
    one.per_second = static_cast<uint32_t>(read_at_most(in, UINT32_MAX));
    one.moved = read_count(in);
    one.to_move = read_count(in);
    one.started = read_time(in);
    one.obstacle = read_code(in);
    one.destination = read_name(in);
    return one;
}

bool read_part(ByteReader& in, uint8_t part, QueueExtras& extras) {
    if (part == mark_part) {
        const MessageSeq seq{in.varint()};
        Mark mark{in.u64(), QueueId{in.varint()}, static_cast<uint32_t>(read_at_most(in, UINT32_MAX))};
        if (in.left() > 0) mark.error = in.u32();
        extras.lanes.restore_mark(seq, mark);
    } else if (part == turn_part) {
        const uint64_t lane = in.u64();
        return extras.lanes.restore_turn(lane, in.varint());
    } else if (part == id_part) {
        const IdHash id = read_hash(in);
        const ClusterTime until = read_time(in);
        if (until.ms == 0) return false;
        const MessageSeq seq{in.varint()};
        const SeenIds::Use use{id, in.u64(), until};
        return PLANTED(ids_not_in_snapshot) || extras.seen.restore(seq, use);
    } else if (part == attempt_part) {
        const ReceiveAttempts::Place place{read_hash(in),
                                           static_cast<uint32_t>(read_at_most(in, limits::receive_entries_max - 1))};
        return extras.attempts.add(place, MessageSeq{in.varint()});
    } else if (part == arrival_part) {
        const QueueId source{in.varint()};
        const ClusterTime until = read_time(in);
        if (until.ms == 0) return false;
        extras.arrivals.put(source, {in.varint(), {MessageSeq{in.varint()}, read_code(in)}, read_name(in)}, until);
    } else if (part == error_part) {
        const MessageSeq seq{in.varint()};
        const std::string_view error = in.text(in.varint());
        if (error.empty() || !is_last_error(error)) return false;
        extras.errors.edit(seq) = error;
    } else if (part == sieve_part) {
        extras.sieve = Sieve{.source = read_name(in), .from = MessageSeq{in.varint()}};
        if (in.left() > 0) extras.sieve->error = in.u32();
    } else if (part == shares_part) {
        if (!extras.shares.empty()) return false;
        while (in.ok() && in.left() > 0 && extras.shares.size() < limits::parts_max)
            extras.shares.push_back({QueueId{in.varint()}, MessageSeq{in.varint()}, read_count(in), read_count(in)});
        return !extras.shares.empty() && extras.shares.size() < limits::parts_max;
    } else {
        if (part != redrive_part || extras.redrives.size() == limits::redrives_max) return false;
        extras.redrives.push_back(read_redrive(in));
    }
    return true;
}

}  // namespace

template <typename Map, typename Write>
bool ExtrasWriter::write_item_of(const Map& map, Write write) {
    const auto* item = static_cast<const typename Map::Item*>(last_);
    item = item == nullptr ? map.first() : map.after(item->key);
    last_ = item;
    if (item != nullptr) write(item->key, item->value);
    return item != nullptr;
}

bool ExtrasWriter::write_part(const QueueExtras& extras, ByteWriter& out) {
    const auto begin_with = [&](const IdHash& hash) {
        out.u8(part_);
        out.u64(hash.high);
        out.u64(hash.low);
    };
    switch (part_) {
        case mark_part:
            return write_item_of(extras.lanes.marks(), [&](MessageSeq seq, const Mark& mark) {
                write_numbers(out, {part_, seq.value});
                out.u64(mark.lane);
                write_numbers(out, {mark.source.value, mark.label_bytes});
                if (mark.error != 0) out.u32(mark.error);
            });
        case turn_part:
            return write_item_of(extras.lanes.line(), [&](const Lanes::Place& place, uint64_t lane) {
                out.u8(part_);
                out.u64(lane);
                out.varint(place.turn);
            });
        case id_part:
            return write_item_of(extras.seen.uses(), [&](MessageSeq seq, const SeenIds::Use& use) {
                begin_with(use.id);
                write_numbers(out, {number_of(use.until), seq.value});
                out.u64(use.group);
            });
        case attempt_part:
            return write_item_of(extras.attempts.places(), [&](MessageSeq seq, const ReceiveAttempts::Place& place) {
                begin_with(place.attempt);
                write_numbers(out, {place.position, seq.value});
            });
        case arrival_part:
            return write_item_of(extras.arrivals.items(), [&](QueueId source, const auto& kept) {
                const Arrival& arrival = kept.value;
                write_numbers(out, {part_, source.value, number_of(kept.until), arrival.batch,
                                    arrival.reply.through.value, number_of(arrival.reply.obstacle)});
                out.text(arrival.source_name);
            });
        case error_part:
            return write_item_of(extras.errors, [&](MessageSeq seq, const std::string& error) {
                write_numbers(out, {part_, seq.value});
                out.text(error);
            });
        default:
            if (redrives_ == extras.redrives.size()) return false;
            out.u8(part_);
            write_redrive(out, extras.redrives[redrives_++]);
            return true;
    }
}

bool ExtrasWriter::write_next(const QueueData& data, ByteWriter out) {
    if (part_ == rules_part) {
        ++part_;
        if (data.attributes.has_rules()) {
            out.u8(rules_part);
            write_rules(out, data.attributes);
            return true;
        }
    }
    if (!data.extras) return false;
    if (part_ == head_part) {
        out.u8(part_++);
        write_head(out, *data.extras);
        return true;
    }
    for (; part_ < sieve_part; ++part_) {
        if (write_part(*data.extras, out)) return true;
    }
    const std::optional<Sieve>& sieve = data.extras->sieve;
    if (part_ == sieve_part && sieve) {
        out.u8(part_++);
        out.text(sieve->source);
        out.varint(sieve->from.value);
        if (sieve->error && !PLANTED(error_filter_not_in_snapshot)) out.u32(*sieve->error);
        return true;
    }
    if (part_ > shares_part || data.extras->shares.empty()) return backlogs_.write_next(data.extras->backlogs, out);
    part_ = shares_part;
    out.u8(part_++);
    for (const RedriveShare& share : data.extras->shares)
        write_numbers(out, {share.partition.value, share.end.value, share.to_move, share.moved});
    return true;
}

bool read_extra(ByteReader& in, QueueData& data) {
    const uint8_t part = in.u8();
    if ((part <= head_part) == static_cast<bool>(data.extras)) return false;
    if (part == rules_part) return read_rules(in, data.attributes);
    if (part >= first_backlogs_part)
        return data.attributes.topic && read_backlogs_item(in, part, data.edit_extras().backlogs);
    if (part != head_part) return read_part(in, part, data.edit_extras());
    read_head(in, data.edit_extras());
    return true;
}

}  // namespace quern::queue
