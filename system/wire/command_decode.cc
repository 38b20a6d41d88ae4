#include "proto/command_generated.h"
#include "system/wire/command_codec.h"
#include "system/wire/command_layout.h"
#include "system/wire/records_internal.h"
#include "system/wire/transfer_commands.h"

namespace quern::wire {

namespace {

using fb::CommandKind;
using queue::Command;

constexpr auto corrupt = ErrorCode::corrupt;

queue::Receipt read_receipt(const fb::CommandReceipt& receipt) {
    return {QueueId(receipt.queue()), MessageSeq(receipt.seq()), LeaseEpoch(receipt.epoch())};
}

// Reads the columns, and keeps count of how much of each has been used.
class ColumnReader {
public:
    ColumnReader(Reader& reader, const fb::CommandBatch& batch, ByteSpan contents)
        : reader_(reader),
          batch_(batch),
          contents_(contents),
          sends_left_(reader.count(batch.sends())),
          receives_left_(reader.count(batch.receives())),
          deletes_left_(reader.count(batch.deletes())),
          changes_left_(reader.count(batch.visibility_changes())),
          attributes_left_(reader.count(batch.attributes())),
          adoptions_left_(reader.count(batch.adoptions())),
          transfers_left_(reader.count(batch.transfers())),
          errors_(reader.texts(batch.errors())),
          error_places_(reader.numbers(batch.error_places())),
          routes_(reader.texts(batch.routes())) {
        reader.require(errors_.size() == error_places_.size(), "an error lacks its place");
        reader.require(batch.labels() == nullptr || reader.count(batch.labels()) == sends_left_,
                       "a send lacks its label");
        reader.require(batch.attempts() == nullptr || reader.count(batch.attempts()) == receives_left_,
                       "a receive lacks its attempt");
        // Three more columns, which read_record() reads beside the attributes: counting them shows that they are aligned.
        (void)reader.count(batch.ensured_as_of());
        (void)reader.count(batch.owners());
        (void)reader.count(batch.homes());
    }

    void read(const fb::Command& from, Command& to);
    bool all_used() const {
        return sends_left_ == 0 && receives_left_ == 0 && deletes_left_ == 0 && changes_left_ == 0 &&
               attributes_left_ == 0 && adoptions_left_ == 0 && transfers_left_ == 0 &&
               errors_used_ == errors_.size() && routes_used_ == routes_.size();
    }
    ByteSpan rest() const { return contents_; }

private:
    // Takes `count` more elements of a column of which `left` are unread. Returns true if there are as many.
    bool use(size_t& left, size_t count) {
        reader_.require(count <= left, "a column is too short");
        if (!reader_.ok()) return false;
        left -= count;
        return true;
    }
    template <typename Column>
    const auto* at(const Column* column, size_t left_before, size_t i) const {
        return column->Get(Reader::index(column->size() - left_before + i));
    }
    // Returns the command's operation to be filled anew. If it is of this kind already, it keeps its capacity.
    template <typename Operation>
    static Operation& reuse(Command& command) {
        if (auto* same = std::get_if<Operation>(&command.operation)) return *same;
        return command.operation.emplace<Operation>();
    }
    void read_entries(size_t count, std::vector<queue::SendEntry>& entries);
    void read_send(size_t count, queue::Send& send);
    void read_transfer(const fb::Command& from, Command& to);
    void read_receive(queue::Receive& receive);
    void read_delete(size_t count, queue::Delete& deletion);
    void read_changes(size_t count, queue::ChangeVisibility& change);
    void read_record(queue::EnsureQueue& record);
    void read_adoption(queue::AdoptQueue& adoption);

    Reader& reader_;
    const fb::CommandBatch& batch_;
    ByteSpan contents_;
    size_t sends_left_;
    size_t receives_left_;
    size_t deletes_left_;
    size_t changes_left_;
    size_t attributes_left_;
    size_t adoptions_left_;
    size_t transfers_left_;
    std::vector<std::string> errors_;
    std::vector<uint32_t> error_places_;
    size_t errors_used_ = 0;
    std::vector<std::string> routes_;
    size_t routes_used_ = 0;
};

void ColumnReader::read_entries(size_t count, std::vector<queue::SendEntry>& entries) {
    entries.clear();
    const size_t before = sends_left_;
    if (!use(sends_left_, count)) return;
    entries.reserve(count);
    for (size_t i = 0; i < count; ++i) {
        const fb::CommandSendEntry* entry = at(batch_.sends(), before, i);
        reader_.require(entry->content_bytes() <= contents_.size(), "contents are too short");
        reader_.require(entry->body_bytes() <= entry->content_bytes(), "a body is longer than its message");
        if (!reader_.ok()) return;
        entries.push_back({contents_.first(entry->content_bytes()), entry->body_bytes(), entry->delay_ms()});
        contents_ = contents_.subspan(entry->content_bytes());
        if (batch_.labels() == nullptr) continue;
        const fb::CommandLabel* label = at(batch_.labels(), before, i);
        entries.back().label_bytes = label->label_bytes();
        entries.back().group = label->group();
        entries.back().deduplication = {label->deduplication().high(), label->deduplication().low()};
    }
}

void ColumnReader::read_transfer(const fb::Command& from, Command& to) {
    const size_t before = transfers_left_;
    if (!use(transfers_left_, 1)) return;
    read_transfer_row(reader_, from.kind(), *at(batch_.transfers(), before, 0), to);
    auto* admit = std::get_if<queue::AdmitTransfer>(&to.operation);
    if (admit != nullptr) read_entries(from.item_count(), admit->entries);
}

void ColumnReader::read_receive(queue::Receive& receive) {
    const size_t before = receives_left_;
    if (!use(receives_left_, 1)) return;
    const fb::CommandReceive* from = at(batch_.receives(), before, 0);
    receive.messages_max = from->messages_max();
    receive.visibility_ms = from->visibility_ms();
    receive.bytes_max = from->bytes_max();
    const fb::CommandHash* attempt = batch_.attempts() == nullptr ? nullptr : at(batch_.attempts(), before, 0);
    receive.attempt = attempt == nullptr ? queue::IdHash{} : queue::IdHash{attempt->high(), attempt->low()};
}

void ColumnReader::read_send(size_t count, queue::Send& send) {
    read_entries(count, send.entries);
    send.routes.clear();
    if (routes_.empty()) return;
    reader_.require(routes_used_ < routes_.size(), "a send lacks its routes");
    if (reader_.ok()) send.routes = std::move(routes_[routes_used_++]);
}

void ColumnReader::read_delete(size_t count, queue::Delete& deletion) {
    deletion.receipts.clear();
    const size_t before = deletes_left_;
    if (!use(deletes_left_, count)) return;
    deletion.receipts.reserve(count);
    for (size_t i = 0; i < count; ++i) {
        deletion.receipts.push_back(read_receipt(*at(batch_.deletes(), before, i)));
    }
}

void ColumnReader::read_changes(size_t count, queue::ChangeVisibility& change) {
    change.changes.clear();
    const size_t before = changes_left_;
    if (!use(changes_left_, count)) return;
    change.changes.reserve(count);
    for (size_t i = 0; i < count; ++i) {
        const fb::CommandVisibility* one = at(batch_.visibility_changes(), before, i);
        change.changes.push_back({read_receipt(one->receipt()), one->visibility_ms()});
        if (errors_used_ < errors_.size() &&
            error_places_[errors_used_] == batch_.visibility_changes()->size() - before + i)
            change.changes.back().error = std::move(errors_[errors_used_++]);
    }
}

void ColumnReader::read_record(queue::EnsureQueue& record) {
    const size_t before = attributes_left_;
    if (!use(attributes_left_, 1)) return;
    const size_t rows = batch_.attributes()->size();
    const auto row = Reader::index(rows - before);
    const auto* as_of = batch_.ensured_as_of();
    const auto* owners = batch_.owners();
    reader_.require(as_of != nullptr && as_of->size() == rows, "an ensure_queue lacks its version");
    reader_.require(owners == nullptr || owners->size() == rows, "an ensure_queue lacks its owner");
    const auto* homes = batch_.homes();
    reader_.require(homes == nullptr || homes->size() == rows, "an ensure_queue lacks its home");
    if (!reader_.ok()) return;
    record.attributes = read_attributes(reader_, at(batch_.attributes(), before, 0));
    record.as_of = CatalogueVersion(as_of->Get(row));
    record.owner = owners == nullptr ? UserId() : UserId(owners->Get(row));
    record.home = CatalogueVersion(homes == nullptr ? 0 : homes->Get(row));
}

void ColumnReader::read_adoption(queue::AdoptQueue& adoption) {
    const size_t before = adoptions_left_;
    if (!use(adoptions_left_, 1)) return;
    const fb::CommandAdoption* from = at(batch_.adoptions(), before, 0);
    reader_.require(from->image_bytes() <= contents_.size(), "contents are too short");
    if (!reader_.ok()) return;
    adoption = {contents_.first(from->image_bytes()), CatalogueVersion(from->as_of())};
    contents_ = contents_.subspan(from->image_bytes());
}

void ColumnReader::read(const fb::Command& from, Command& to) {
    to.queue = QueueId(from.queue());
    to.record_version = CatalogueVersion(from.record_version());
    to.principal = UserId(from.principal());
    to.token = read_token(&from.token());
    const size_t count = from.item_count();
    switch (from.kind()) {
        case CommandKind::send: return read_send(count, reuse<queue::Send>(to));
        case CommandKind::receive:
            reader_.require(count == 1, "a receive is counted wrong");
            return read_receive(reuse<queue::Receive>(to));
        case CommandKind::delete_messages: return read_delete(count, reuse<queue::Delete>(to));
        case CommandKind::change_visibility: return read_changes(count, reuse<queue::ChangeVisibility>(to));
        case CommandKind::ensure_queue:
            reader_.require(count == 1, "an ensure_queue is counted wrong");
            return read_record(reuse<queue::EnsureQueue>(to));
        case CommandKind::adopt_queue:
            reader_.require(count == 1, "an adopt_queue is counted wrong");
            return read_adoption(reuse<queue::AdoptQueue>(to));
        case CommandKind::restore_messages: {
            reader_.require(count == 1, "a restore_messages is counted wrong");
            queue::AdoptQueue row;
            read_adoption(row);
            to.operation = queue::RestoreMessages{row.image};
            return;
        }
        case CommandKind::admit_transfer: return read_transfer(from, to);
        case CommandKind::begin_transfer:
        case CommandKind::end_transfer:
        case CommandKind::start_redrive:
        case CommandKind::hold_cut:
        case CommandKind::restart_retention:
        case CommandKind::take_share:
        case CommandKind::note_share:
        case CommandKind::discard_backlog:
        case CommandKind::cancel_redrive: read_transfer(from, to); break;
        case CommandKind::seal_queue: to.operation = queue::SealQueue{}; break;
        case CommandKind::drop_copy: to.operation = queue::DropCopy{}; break;
        case CommandKind::purge: to.operation = queue::Purge{}; break;
        case CommandKind::drop_queue: to.operation = queue::DropQueue{}; break;
        case CommandKind::tick: to.operation = queue::Tick{}; break;
        case CommandKind::none: reader_.require(false, "a command has no kind"); break;
        default: reader_.require(false, "a command's kind is unknown to this version"); break;
    }
    reader_.require(count == 0, "a command has items it cannot have");
}

// A column that lists the commands of one kind that have a flag set.
template <typename Operation, bool Operation::*flag>
struct FlaggedRows {
    std::vector<uint32_t> rows;
    size_t used = 0;

    // Call for each command in order.
    void set_flag(size_t row, Command& command) {
        auto* operation = std::get_if<Operation>(&command.operation);
        if (operation == nullptr) return;
        operation->*flag = used < rows.size() && rows[used] == row;
        if (operation->*flag) ++used;
    }
    bool all_used() const { return used == rows.size(); }
};

bool all_zero(ByteSpan bytes) {
    for (uint8_t byte : bytes) {
        if (byte != 0) return false;
    }
    return true;
}

}  // namespace

Result<void> decode_commands(const Buffer& payload, CommandBatch& batch) {
    if (payload.size() < command_batch_prefix_bytes) return fail(corrupt, "a command batch is too short");
    const size_t head_bytes = load<uint32_t>(payload.data());
    const size_t count = load<uint32_t>(payload.data() + 4);
    const ByteSpan rest = payload.span().subspan(command_batch_prefix_bytes);
    if (head_bytes > rest.size()) return fail(corrupt, "a command batch's head is cut off");
    auto root = Root<fb::CommandBatch>::read(rest.first(head_bytes), command_batch_identifier, corrupt);
    if (!root) return fail(std::move(root.error()));

    Reader reader(head_bytes);
    const fb::CommandBatch& from = **root;
    const size_t commands = reader.count(from.commands(), limits::entry_commands_max);
    reader.require(commands == count, "commands are counted wrong");
    ColumnReader columns(reader, from, rest.subspan(head_bytes));
    batch.time = {from.time_ms()};
    batch.level = from.level();
    reader.require(batch.level == 0 || (batch.level >= lossless_level && batch.level <= newest_level),
                   "an unknown feature level");
    batch.commands.resize(commands);
    FlaggedRows<queue::Send, &queue::Send::may_expire_unseen> expiring{reader.numbers(from.expiring_sends())};
    FlaggedRows<queue::Delete, &queue::Delete::accepts_late> late{reader.numbers(from.late_deletes())};
    FlaggedRows<queue::ChangeVisibility, &queue::ChangeVisibility::renews_expired> renewing{
        reader.numbers(from.renewing_changes())};
    const auto* sdk_calls = from.sdk_calls();
    reader.require(sdk_calls == nullptr || sdk_calls->size() == commands, "SDK calls are counted wrong");
    const auto* sdk_attempts = from.sdk_attempts();
    reader.require(sdk_attempts == nullptr || sdk_attempts->size() == commands, "SDK attempts are counted wrong");
    for (size_t i = 0; i < commands && reader.ok(); ++i) {
        columns.read(*from.commands()->Get(Reader::index(i)), batch.commands[i]);
        batch.commands[i].token.sdk_call = sdk_calls != nullptr && sdk_calls->Get(Reader::index(i)) != 0;
        if (sdk_attempts != nullptr) batch.commands[i].token.attempt = {sdk_attempts->Get(Reader::index(i))};
        expiring.set_flag(i, batch.commands[i]);
        late.set_flag(i, batch.commands[i]);
        renewing.set_flag(i, batch.commands[i]);
    }
    reader.require(columns.all_used() && expiring.all_used() && late.all_used() && renewing.all_used(),
                   "a column is too long");
    reader.require(columns.rest().size() < 8 && all_zero(columns.rest()), "bytes are left over");
    if (!reader.ok()) return reader.failure(corrupt);
    return {};
}

}  // namespace quern::wire
