#include <span>

#include "proto/command_generated.h"
#include "system/wire/command_codec.h"
#include "system/wire/command_layout.h"
#include "system/wire/records_internal.h"
#include "system/wire/transfer_commands.h"

namespace quern::wire {

namespace {

using fb::CommandKind;
using queue::Command;

struct Columns {
    size_t sends = 0;
    size_t receives = 0;
    size_t deletes = 0;
    size_t visibility_changes = 0;
    size_t adoptions = 0;
    size_t content_bytes = 0;
    size_t transfers = 0;
    size_t text_bytes = 0;  // of last errors, of routes, and of the choices and shares of redrives
    bool labels = false;
    bool attempts = false;
};

// Returns the messages that a command brings; null if it is of another kind.
const std::vector<queue::SendEntry>* entries_of(const Command& command) {
    if (const auto* send = std::get_if<queue::Send>(&command.operation)) return &send->entries;
    const auto* admit = std::get_if<queue::AdmitTransfer>(&command.operation);
    return admit == nullptr ? nullptr : &admit->entries;
}

// Returns the command's row in the column of adoptions, which a restored page shares.
std::optional<queue::AdoptQueue> adoption_of(const Command& command) {
    if (const auto* adoption = std::get_if<queue::AdoptQueue>(&command.operation)) return *adoption;
    const auto* restore = std::get_if<queue::RestoreMessages>(&command.operation);
    return restore == nullptr ? std::nullopt : std::optional(queue::AdoptQueue{restore->page, {}});
}

template <typename F>
void for_each_entry(std::span<const Command> commands, F visit) {
    for (const Command& command : commands) {
        if (const auto* entries = entries_of(command)) std::ranges::for_each(*entries, visit);
    }
}

Columns measure(std::span<const Command> commands) {
    Columns columns;
    for_each_entry(commands, [&columns](const queue::SendEntry& entry) {
        ++columns.sends;
        columns.content_bytes += entry.content.size();
        columns.labels = columns.labels || entry.label_bytes != 0 || entry.group != 0 || entry.deduplication;
    });
    for (const Command& command : commands) {
        if (is_transfer(command)) {
            ++columns.transfers;
            const auto* start = std::get_if<queue::StartRedrive>(&command.operation);
            if (start != nullptr && start->choice) columns.text_bytes += limits::label_bytes_max;
            if (start != nullptr) columns.text_bytes += start->shares.size() * sizeof(fb::RedriveShare);
        } else if (const auto* send = std::get_if<queue::Send>(&command.operation)) {
            // Beside a publish, each send takes an empty string.
            constexpr size_t strings_bytes = 32;
            if (!send->routes.empty()) columns.text_bytes += send->routes.size() + strings_bytes;
        } else if (const auto* receive = std::get_if<queue::Receive>(&command.operation)) {
            ++columns.receives;
            columns.attempts = columns.attempts || receive->attempt;
        } else if (const auto* deletion = std::get_if<queue::Delete>(&command.operation)) {
            columns.deletes += deletion->receipts.size();
        } else if (const auto* change = std::get_if<queue::ChangeVisibility>(&command.operation)) {
            columns.visibility_changes += change->changes.size();
            for (const queue::VisibilityChange& one : change->changes) columns.text_bytes += one.error.size();
        } else if (const auto adoption = adoption_of(command)) {
            ++columns.adoptions;
            columns.content_bytes += adoption->image.size();
        }
    }
    return columns;
}

struct KindAndCount {
    CommandKind kind;
    size_t item_count;
};

KindAndCount kind_of(const Command& command) {
    struct Visitor {
        KindAndCount operator()(const queue::Send& o) { return {CommandKind::send, o.entries.size()}; }
        KindAndCount operator()(const queue::Receive&) { return {CommandKind::receive, 1}; }
        KindAndCount operator()(const queue::Delete& o) { return {CommandKind::delete_messages, o.receipts.size()}; }
        KindAndCount operator()(const queue::ChangeVisibility& o) {
            return {CommandKind::change_visibility, o.changes.size()};
        }
        KindAndCount operator()(const queue::Purge&) { return {CommandKind::purge, 0}; }
        KindAndCount operator()(const queue::EnsureQueue&) { return {CommandKind::ensure_queue, 1}; }
        KindAndCount operator()(const queue::DropQueue&) { return {CommandKind::drop_queue, 0}; }
        KindAndCount operator()(const queue::Tick&) { return {CommandKind::tick, 0}; }
        KindAndCount operator()(const queue::SealQueue&) { return {CommandKind::seal_queue, 0}; }
        KindAndCount operator()(const queue::AdoptQueue&) { return {CommandKind::adopt_queue, 1}; }
        KindAndCount operator()(const queue::DropCopy&) { return {CommandKind::drop_copy, 0}; }
        KindAndCount operator()(const queue::BeginTransfer&) { return {CommandKind::begin_transfer, 0}; }
        KindAndCount operator()(const queue::AdmitTransfer& o) {
            return {CommandKind::admit_transfer, o.entries.size()};
        }
        KindAndCount operator()(const queue::EndTransfer&) { return {CommandKind::end_transfer, 0}; }
        KindAndCount operator()(const queue::StartRedrive&) { return {CommandKind::start_redrive, 0}; }
        KindAndCount operator()(const queue::CancelRedrive&) { return {CommandKind::cancel_redrive, 0}; }
        KindAndCount operator()(const queue::HoldCut&) { return {CommandKind::hold_cut, 0}; }
        KindAndCount operator()(const queue::RestoreMessages&) { return {CommandKind::restore_messages, 1}; }
        KindAndCount operator()(const queue::RestartRetention&) { return {CommandKind::restart_retention, 0}; }
        KindAndCount operator()(const queue::TakeShare&) { return {CommandKind::take_share, 0}; }
        KindAndCount operator()(const queue::NoteShare&) { return {CommandKind::note_share, 0}; }
        KindAndCount operator()(const queue::DiscardBacklog&) { return {CommandKind::discard_backlog, 0}; }
    };
    return std::visit(Visitor{}, command.operation);
}

fb::CommandReceipt make_receipt(const queue::Receipt& receipt) {
    return {receipt.queue.value, receipt.seq.value, receipt.epoch.value};
}

// A column of `size` structs, filled by `fill(next)` which writes through *next++; absent if empty.
template <typename Struct, typename F>
Offset<flatbuffers::Vector<const Struct*>> make_column(FlatBufferBuilder& builder, size_t size, F fill) {
    if (size == 0) return {};
    Struct* next = nullptr;
    const auto column = make_structs(builder, size, &next);
    Struct* const end = next + size;
    fill(next);
    QUERN_ASSERT(next == end);
    return column;
}

template <typename Struct>
using Column = Offset<flatbuffers::Vector<const Struct*>>;

Column<fb::Command> make_heads(FlatBufferBuilder& builder, const std::vector<Command>& commands) {
    return make_column<fb::Command>(builder, commands.size(), [&](fb::Command*& next) {
        for (const Command& command : commands) {
            const KindAndCount kind = kind_of(command);
            *next++ = fb::Command(command.queue.value, command.record_version.value, command.principal.value,
                                  make_token(command.token), static_cast<uint32_t>(kind.item_count), kind.kind);
        }
    });
}

// Visits each operation of one kind, in order.
template <typename Operation, typename F>
void for_each(const std::vector<Command>& commands, F visit) {
    for (const Command& command : commands) {
        if (const auto* operation = std::get_if<Operation>(&command.operation)) visit(*operation);
    }
}

Column<fb::CommandSendEntry> make_sends(FlatBufferBuilder& builder, const std::vector<Command>& commands, size_t size) {
    return make_column<fb::CommandSendEntry>(builder, size, [&](fb::CommandSendEntry*& next) {
        for_each_entry(commands, [&](const queue::SendEntry& entry) {
            QUERN_ASSERT(entry.body_bytes <= entry.content.size());
            *next++ =
                fb::CommandSendEntry(entry.delay_ms, static_cast<uint32_t>(entry.content.size()), entry.body_bytes);
        });
    });
}

Column<fb::CommandLabel> make_labels(FlatBufferBuilder& builder, const std::vector<Command>& commands, size_t size) {
    return make_column<fb::CommandLabel>(builder, size, [&](fb::CommandLabel*& next) {
        for_each_entry(commands, [&](const queue::SendEntry& entry) {
            *next++ =
                fb::CommandLabel({entry.deduplication.high, entry.deduplication.low}, entry.group, entry.label_bytes);
        });
    });
}

Column<fb::CommandHash> make_attempts(FlatBufferBuilder& builder, const std::vector<Command>& commands, size_t size) {
    return make_column<fb::CommandHash>(builder, size, [&](fb::CommandHash*& next) {
        for_each<queue::Receive>(commands, [&](const queue::Receive& receive) {
            *next++ = fb::CommandHash(receive.attempt.high, receive.attempt.low);
        });
    });
}

Column<fb::CommandReceive> make_receives(FlatBufferBuilder& builder, const std::vector<Command>& commands,
                                         size_t size) {
    return make_column<fb::CommandReceive>(builder, size, [&](fb::CommandReceive*& next) {
        for_each<queue::Receive>(commands, [&](const queue::Receive& receive) {
            *next++ = fb::CommandReceive(receive.visibility_ms, receive.bytes_max, receive.messages_max);
        });
    });
}

Column<fb::CommandReceipt> make_deletes(FlatBufferBuilder& builder, const std::vector<Command>& commands, size_t size) {
    return make_column<fb::CommandReceipt>(builder, size, [&](fb::CommandReceipt*& next) {
        for_each<queue::Delete>(commands, [&](const queue::Delete& deletion) {
            for (const queue::Receipt& receipt : deletion.receipts) *next++ = make_receipt(receipt);
        });
    });
}

Column<fb::CommandVisibility> make_changes(FlatBufferBuilder& builder, const std::vector<Command>& commands,
                                           size_t size) {
    return make_column<fb::CommandVisibility>(builder, size, [&](fb::CommandVisibility*& next) {
        for_each<queue::ChangeVisibility>(commands, [&](const queue::ChangeVisibility& change) {
            for (const queue::VisibilityChange& one : change.changes) {
                *next++ = fb::CommandVisibility(one.visibility_ms, make_receipt(one.receipt));
            }
        });
    });
}

// Only changes with an error have a row, so that they cost the other commands of their entry nothing.
std::pair<Offset<Texts>, Offset<flatbuffers::Vector<uint32_t>>> make_errors(FlatBufferBuilder& builder,
                                                                            const std::vector<Command>& commands) {
    std::vector<std::string_view> errors;
    std::vector<uint32_t> places;
    uint32_t place = 0;
    for_each<queue::ChangeVisibility>(commands, [&](const queue::ChangeVisibility& change) {
        for (const queue::VisibilityChange& one : change.changes) {
            ++place;
            if (one.error.empty()) continue;
            errors.push_back(one.error);
            places.push_back(place - 1);
        }
    });
    if (errors.empty()) return {};
    const auto texts = make_texts(builder, errors, std::identity());
    return {texts, builder.CreateVector(places)};
}

Offset<Texts> make_routes(FlatBufferBuilder& builder, const std::vector<Command>& commands) {
    bool any = false;
    for_each<queue::Send>(commands, [&](const queue::Send& send) { any = any || !send.routes.empty(); });
    if (!any) return {};
    std::vector<std::string_view> routes;
    for_each<queue::Send>(commands, [&](const queue::Send& send) { routes.push_back(send.routes); });
    return make_texts(builder, routes, std::identity());
}

Column<fb::CommandAdoption> make_adoptions(FlatBufferBuilder& builder, const std::vector<Command>& commands,
                                           size_t size) {
    return make_column<fb::CommandAdoption>(builder, size, [&](fb::CommandAdoption*& next) {
        for (const Command& command : commands) {
            const auto adoption = adoption_of(command);
            if (adoption)
                *next++ = fb::CommandAdoption(adoption->as_of.value, static_cast<uint32_t>(adoption->image.size()));
        }
    });
}

// A column of zeros is left out.
Offset<flatbuffers::Vector<uint64_t>> make_numbers(FlatBufferBuilder& builder, const std::vector<uint64_t>& numbers) {
    const bool any = std::any_of(numbers.begin(), numbers.end(), [](uint64_t number) { return number != 0; });
    return any ? builder.CreateVector(numbers) : 0;
}

// Lists the commands that have this flag set.
template <typename Operation>
Offset<flatbuffers::Vector<uint32_t>> make_flagged_rows(FlatBufferBuilder& builder,
                                                        const std::vector<Command>& commands, bool Operation::*flag) {
    std::vector<uint32_t> rows;
    for (uint32_t row = 0; row < commands.size(); ++row) {
        const auto* operation = std::get_if<Operation>(&commands[row].operation);
        if (operation != nullptr && operation->*flag) rows.push_back(row);
    }
    return rows.empty() ? 0 : builder.CreateVector(rows);
}

// The column is absent if all its values are 0.
template <typename Value, typename Field>
Offset<flatbuffers::Vector<Value>> make_token_column(FlatBufferBuilder& builder, const std::vector<Command>& commands,
                                                     Field field) {
    if (std::ranges::all_of(commands, [&](const Command& command) { return field(command.token) == 0; })) return 0;
    std::vector<Value> values(commands.size());
    std::ranges::transform(commands, values.begin(), field, &Command::token);
    return builder.CreateVector(values);
}

Buffer encode_batch_head(ClusterTime time, uint32_t level, const std::vector<Command>& commands, const Columns& size) {
    FlatBufferBuilder builder(128 + commands.size() * sizeof(fb::Command) + size.sends * sizeof(fb::CommandSendEntry) +
                              size.receives * sizeof(fb::CommandReceive) + size.deletes * sizeof(fb::CommandReceipt) +
                              size.visibility_changes * sizeof(fb::CommandVisibility));
    const auto heads = make_heads(builder, commands);
    const auto sends = make_sends(builder, commands, size.sends);
    const auto receives = make_receives(builder, commands, size.receives);
    const auto deletes = make_deletes(builder, commands, size.deletes);
    const auto changes = make_changes(builder, commands, size.visibility_changes);
    std::vector<Offset<fb::QueueAttributes>> attributes;
    std::vector<uint64_t> as_of;
    std::vector<uint64_t> owners;
    std::vector<uint64_t> homes;
    for_each<queue::EnsureQueue>(commands, [&](const queue::EnsureQueue& ensure) {
        attributes.push_back(make_attributes(builder, ensure.attributes));
        as_of.push_back(ensure.as_of.value);
        owners.push_back(ensure.owner.value);
        homes.push_back(ensure.home.value);
    });
    Offset<flatbuffers::Vector<Offset<fb::QueueAttributes>>> attributes_column;
    Offset<flatbuffers::Vector<uint64_t>> as_of_column;
    if (!attributes.empty()) {
        attributes_column = builder.CreateVector(attributes);
        as_of_column = builder.CreateVector(as_of);
    }
    const auto owners_column = make_numbers(builder, owners);
    const auto homes_column = make_numbers(builder, homes);
    const auto adoptions = make_adoptions(builder, commands, size.adoptions);
    const auto labels = make_labels(builder, commands, size.labels ? size.sends : 0);
    const auto attempts = make_attempts(builder, commands, size.attempts ? size.receives : 0);
    const auto transfers = size.transfers == 0 ? TransferColumn() : make_transfer_column(builder, commands);
    const auto [errors, error_places] = make_errors(builder, commands);
    const auto expiring_sends = make_flagged_rows(builder, commands, &queue::Send::may_expire_unseen);
    const auto sdk_calls =
        make_token_column<uint8_t>(builder, commands, [](const Token& token) { return token.sdk_call; });
    const auto sdk_attempts =
        make_token_column<uint32_t>(builder, commands, [](const Token& token) { return token.attempt.bits; });
    const auto late_deletes = make_flagged_rows(builder, commands, &queue::Delete::accepts_late);
    const auto renewing_changes = make_flagged_rows(builder, commands, &queue::ChangeVisibility::renews_expired);
    const auto routes = make_routes(builder, commands);
    const auto root = fb::CreateCommandBatch(builder, time.ms, heads, sends, receives, deletes, changes,
                                             attributes_column, as_of_column, owners_column, homes_column, adoptions,
                                             labels, attempts, transfers, errors, error_places, level, expiring_sends,
                                             sdk_calls, late_deletes, renewing_changes, sdk_attempts, routes);
    return finish(builder, root, command_batch_identifier);
}

}  // namespace

Buffer encode_commands(ClusterTime time, const std::vector<Command>& commands, uint32_t level) {
    QUERN_ASSERT(commands.size() <= limits::entry_commands_max);
    const Columns columns = measure(commands);
    const Buffer head = encode_batch_head(time, level, commands, columns);
    const size_t used = command_batch_prefix_bytes + head.size() + columns.content_bytes;
    QUERN_ASSERT(used <= UINT32_MAX - 8);
    MutableBuffer payload(padded_bytes(used));
    uint8_t* next = payload.data();
    store<uint32_t>(next, static_cast<uint32_t>(head.size()));
    store<uint32_t>(next + 4, static_cast<uint32_t>(commands.size()));
    next += command_batch_prefix_bytes;
    std::memcpy(next, head.data(), head.size());
    next += head.size();
    const auto append = [&next](ByteSpan content) { next = std::copy(content.begin(), content.end(), next); };
    for (const Command& command : commands) {
        if (const auto adoption = adoption_of(command)) append(adoption->image);
        for_each_entry({&command, 1}, [&append](const queue::SendEntry& entry) { append(entry.content); });
    }
    std::memset(next, 0, payload.size() - used);
    return std::move(payload).freeze();
}

size_t encoded_bytes_estimate(const Command& command) {
    constexpr size_t attributes_bytes = 160;  // a table with its share of the column
    constexpr size_t transfer_bytes = 256;    // likewise, with a queue's name
    constexpr size_t error_bytes = 32;        // what an error takes besides its text
    const Columns size = measure({&command, 1});
    const size_t seldom = (size.labels ? size.sends * sizeof(fb::CommandLabel) : 0) +
                          (size.attempts ? sizeof(fb::CommandHash) : 0) +
                          (size.text_bytes == 0 ? 0 : size.text_bytes + size.visibility_changes * error_bytes) +
                          size.transfers * (transfer_bytes + size.sends * sizeof(uint64_t));
    const bool ensure = std::holds_alternative<queue::EnsureQueue>(command.operation);
    return sizeof(fb::Command) + size.content_bytes + size.sends * sizeof(fb::CommandSendEntry) +
           size.receives * sizeof(fb::CommandReceive) + size.deletes * sizeof(fb::CommandReceipt) +
           size.visibility_changes * sizeof(fb::CommandVisibility) + size.adoptions * sizeof(fb::CommandAdoption) +
           (ensure ? attributes_bytes : 0) + seldom;
}

}  // namespace quern::wire
