#include "system/queue/stored_reply.h"

#include "system/queue/encoding.h"

namespace quern::queue {

namespace {

// This bit is added to the kind if what follows is an Error.
constexpr uint8_t error_flag = 0x80;
constexpr uint64_t results_max = limits::batch_entries_max;

// Stands in the place of the kind.
constexpr uint8_t refusal_kind = 0;

enum Form : uint8_t { all_ok = 0, one_by_one = 1, by_steps = 2 };
// What leads from one result of a send to the next, in the form by_steps. From `near_number` on, a step is that plus the
// zigzag code of the distance to the last number.
enum SendStep : uint8_t { same_refusal = 0, other_refusal = 1, far_number = 2, near_number = 3 };

void write_error(ByteWriter& out, const Error& error) {
    out.varint(static_cast<uint64_t>(error.code));
    out.u8(static_cast<uint8_t>(error.outcome));
    out.i64(error.limit);
    out.i64(error.actual);
    out.text(error.detail);
}

Error read_error(ByteReader& in) {
    Error error(error_code_from(static_cast<uint16_t>(in.varint())));
    error.outcome = static_cast<Outcome>(in.u8() % 3);
    error.limit = in.i64();
    error.actual = in.i64();
    error.detail = std::string(in.text(in.varint()));
    return error;
}

bool all_consecutive(const SendReply& reply) {
    if (reply.results.empty()) return false;
    uint64_t next = reply.results.front().seq.value;
    for (const SendResult& r : reply.results) {
        if (r.error != ErrorCode::ok || r.seq.value != next++) return false;
    }
    return true;
}

void write(ByteWriter& out, const SendReply& reply) {
    out.varint(reply.results.size());
    if (all_consecutive(reply)) {
        out.u8(all_ok);
        out.varint(reply.results.front().seq.value);
        return;
    }
    out.u8(one_by_one);
    for (const SendResult& r : reply.results) {
        out.varint(static_cast<uint64_t>(r.error));
        if (r.error == ErrorCode::ok) {
            out.varint(r.seq.value);
        } else {
            out.i64(r.limit);
            out.i64(r.actual);
        }
    }
}

void write_steps(ByteWriter& out, const SendReply& reply) {
    out.varint(reply.results.size());
    out.u8(by_steps);
    uint64_t number = 0;
    SendResult refusal;
    for (const SendResult& r : reply.results) {
        if (r.error == ErrorCode::ok) {
            const bool back = r.seq.value < number;
            const uint64_t distance = back ? number - r.seq.value : r.seq.value - number;
            if (distance > UINT32_MAX) out.varint(far_number);
            out.varint(distance > UINT32_MAX ? r.seq.value : near_number + 2 * distance - (back ? 1 : 0));
            number = r.seq.value;
        } else if (r.error == refusal.error && r.limit == refusal.limit) {
            out.varint(same_refusal);
        } else {
            out.varint(other_refusal);
            out.varint(static_cast<uint64_t>(r.error));
            out.varint(static_cast<uint64_t>(r.limit) + 1);
            refusal = r;
        }
    }
}

SendReply read_steps(ByteReader& in, uint64_t count) {
    SendReply reply;
    uint64_t number = 0;
    SendResult refusal;
    for (uint64_t i = 0; i < count && in.ok(); ++i) {
        const uint64_t step = in.varint();
        if (step == other_refusal) {
            refusal.error = error_code_from(static_cast<uint16_t>(in.varint()));
            refusal.limit = static_cast<int64_t>(in.varint() - 1);
        } else if (step == far_number) {
            number = in.varint();
        } else if (step >= near_number) {
            const uint64_t zigzag = step - near_number;
            number = zigzag % 2 == 0 ? number + zigzag / 2 : number - (zigzag + 1) / 2;
        }
        if (step < far_number && refusal.error == ErrorCode::ok) in.reject();
        reply.results.push_back(step < far_number ? refusal : SendResult{ErrorCode::ok, MessageSeq{number}});
    }
    return reply;
}

SendReply read_send(ByteReader& in, uint64_t count) {
    const uint8_t form = in.u8();
    if (form == by_steps) return read_steps(in, count);
    SendReply reply;
    const bool consecutive = form == all_ok;
    uint64_t next = consecutive ? in.varint() : 0;
    for (uint64_t i = 0; i < count && in.ok(); ++i) {
        SendResult r;
        if (consecutive) {
            r.seq = MessageSeq{next++};
        } else {
            r.error = error_code_from(static_cast<uint16_t>(in.varint()));
            if (r.error == ErrorCode::ok) {
                r.seq = MessageSeq{in.varint()};
            } else {
                r.limit = in.i64();
                r.actual = in.i64();
            }
        }
        reply.results.push_back(r);
    }
    return reply;
}

void write(ByteWriter& out, const ReceiveReply& reply) {
    out.varint(reply.deliveries.size());
    uint64_t before = 0;
    for (const Delivery& d : reply.deliveries) {
        out.varint(d.seq.value - before);
        out.varint(d.epoch.value);
        before = d.seq.value;
    }
}

ReceiveReply read_receive(ByteReader& in, uint64_t count) {
    ReceiveReply reply;
    uint64_t before = 0;
    for (uint64_t i = 0; i < count && in.ok(); ++i) {
        Delivery d;
        d.seq = MessageSeq{before += in.varint()};
        d.epoch = LeaseEpoch{static_cast<uint32_t>(in.varint())};
        reply.deliveries.push_back(d);
    }
    return reply;
}

void write_codes(ByteWriter& out, const std::vector<ErrorCode>& codes) {
    out.varint(codes.size());
    bool ok = true;
    for (const ErrorCode code : codes) ok = ok && code == ErrorCode::ok;
    out.u8(ok ? all_ok : one_by_one);
    if (ok) return;
    for (const ErrorCode code : codes) out.varint(static_cast<uint64_t>(code));
}

std::vector<ErrorCode> read_codes(ByteReader& in, uint64_t count) {
    const bool ok = in.u8() == all_ok;
    std::vector<ErrorCode> codes;
    for (uint64_t i = 0; i < count && in.ok(); ++i) {
        codes.push_back(ok ? ErrorCode::ok : error_code_from(static_cast<uint16_t>(in.varint())));
    }
    return codes;
}

struct WriteReply {
    ByteWriter& out;
    void operator()(const SendReply& r) const { write(out, r); }
    void operator()(const ReceiveReply& r) const { write(out, r); }
    void operator()(const DeleteReply& r) const { write_codes(out, r.results); }
    void operator()(const ChangeVisibilityReply& r) const { write_codes(out, r.results); }
    void operator()(const PurgeReply& r) const {
        out.varint(r.purged);
        if (r.record_version) out.varint(r.record_version.value);
    }
    void operator()(const RedriveReply& r) const {
        out.varint(r.id);
        out.varint(r.moved);
    }
    void operator()(const Error& e) const { write_error(out, e); }
    void operator()(const auto&) const { QUERN_UNREACHABLE(); }
};

bool read_body(ByteReader& in, OperationKind kind, Reply& reply) {
    const uint64_t first = in.varint();  // the purged messages, the redrive, or the number of results
    if (kind == OperationKind::purge) {
        reply.result = PurgeReply{first, CatalogueVersion{in.left() == 0 ? 0 : in.varint()}};
        return true;
    }
    if (kind == OperationKind::redrive) {
        reply.result = RedriveReply{first, in.varint()};
        return true;
    }
    if (first > results_max) return false;
    switch (kind) {
        case OperationKind::send: reply.result = read_send(in, first); return true;
        case OperationKind::receive: reply.result = read_receive(in, first); return true;
        case OperationKind::remove: reply.result = DeleteReply{read_codes(in, first)}; return true;
        case OperationKind::change_visibility: reply.result = ChangeVisibilityReply{read_codes(in, first)}; return true;
        case OperationKind::purge:
        case OperationKind::redrive: break;
    }
    return false;
}

}  // namespace

std::optional<OperationKind> token_kind(const Command& command) {
    switch (command.operation.index()) {
        case 0: return OperationKind::send;
        case 1: return OperationKind::receive;
        case 2: return OperationKind::remove;
        case 3: return OperationKind::change_visibility;
        case 4: return OperationKind::purge;
        default: break;
    }
    const auto& operation = command.operation;
    const bool redrive =
        std::holds_alternative<StartRedrive>(operation) || std::holds_alternative<CancelRedrive>(operation);
    return redrive ? std::optional(OperationKind::redrive) : std::nullopt;
}

std::string store_reply(OperationKind kind, QueueId queue, const Reply& reply) {
    std::string bytes;
    ByteWriter out(bytes);
    const bool error = std::holds_alternative<Error>(reply.result);
    out.u8(static_cast<uint8_t>(static_cast<uint8_t>(kind) | (error ? error_flag : 0)));
    out.varint(queue.value);
    std::visit(WriteReply{out}, reply.result);
    return bytes;
}

std::string store_short_reply(OperationKind kind, QueueId queue, const Reply& reply) {
    const auto* sent = std::get_if<SendReply>(&reply.result);
    if (sent == nullptr || all_consecutive(*sent)) return store_reply(kind, queue, reply);
    std::string bytes;
    ByteWriter out(bytes);
    out.u8(static_cast<uint8_t>(kind));
    out.varint(queue.value);
    write_steps(out, *sent);
    return bytes;
}

bool is_reply_to(OperationKind kind, std::string_view bytes) { return bytes.starts_with(static_cast<char>(kind)); }

std::string store_refusal(QueueId queue, uint64_t through) {
    std::string bytes;
    ByteWriter out(bytes);
    out.u8(refusal_kind);
    out.varint(queue.value);
    out.varint(through + 1);  // so that a refusal of all numbers is short
    return bytes;
}

std::optional<uint64_t> load_refusal(std::string_view bytes) {
    ByteReader in(as_bytes(bytes));
    if (in.u8() != refusal_kind) return std::nullopt;
    (void)in.varint();
    const uint64_t through = in.varint() - 1;
    return in.at_end() ? std::optional(through) : std::nullopt;
}

QueueId queue_of_reply(std::string_view bytes) {
    ByteReader in(as_bytes(bytes));
    (void)in.u8();
    return QueueId{in.varint()};
}

std::optional<StoredReply> load_reply(std::string_view bytes) {
    ByteReader in(as_bytes(bytes));
    StoredReply stored;
    const uint8_t first = in.u8();
    stored.kind = static_cast<OperationKind>(first & ~error_flag);
    stored.queue = QueueId{in.varint()};
    if (stored.kind < OperationKind::send || stored.kind > OperationKind::redrive) return std::nullopt;
    if ((first & error_flag) != 0) {
        stored.reply.result = read_error(in);
    } else if (!read_body(in, stored.kind, stored.reply)) {
        return std::nullopt;
    }
    if (!in.at_end()) return std::nullopt;
    return stored;
}

}  // namespace quern::queue
