#include "system/sqs/entries_action.h"

#include <fmt/format.h>

#include <algorithm>

namespace quern::sqs {

Fault EntriesAction::invalid_entry_id(std::string_view) const {
    return {FaultKind::invalid_batch_entry_id,
            "A batch entry id can only contain alphanumeric characters, hyphens and underscores. It can be at most 80 "
            "letters long."};
}

std::optional<Fault> EntriesAction::check_batch(const std::vector<Input>& entries) const {
    if (entries.empty()) {
        return Fault{FaultKind::empty_batch_request,
                     fmt::format("There should be at least one {} in the request.", batch_->entries.item)};
    }
    if (entries.size() > batch_entries_max) {
        return Fault{FaultKind::too_many_entries_in_batch_request,
                     fmt::format("Maximum number of entries per request are {}. You have sent {}.", batch_entries_max,
                                 entries.size())};
    }
    std::vector<std::string_view> ids;
    ids.reserve(entries.size());
    for (const Input& entry : entries) {
        const std::string_view id = entry.text("Id").value_or("");
        if (!is_name(id, batch_entry_id_bytes_max, "-_")) return invalid_entry_id(id);
        if (std::ranges::find(ids, id) != ids.end())
            return Fault{FaultKind::batch_entry_ids_not_distinct, fmt::format("Id {} repeated.", id)};
        ids.push_back(id);
    }
    return {};
}

Action::Step EntriesAction::begin(const Input& input) {
    const std::vector<Input> given = is_batch() ? input.list(batch_->entries) : std::vector{input};
    if (std::optional<Fault> fault = is_batch() ? check_batch(given) : std::nullopt) return std::move(*fault);
    entries_.reserve(given.size());
    for (const Input& one : given) {
        Entry& entry = entries_.emplace_back();
        if (is_batch()) entry.id = *one.text("Id");
        take(one.apart(entry.fault));
        if (!entry.fault) entry.place = kept_++;
    }
    if (kept_ > 0) return request();
    // SQS looks for the queue before it reads receipts or the entries of a batch.
    const bool queue_first = is_batch() || entries_[0].fault->kind == FaultKind::receipt_handle_is_invalid;
    return queue_first ? Step(ask(queue_, wire::queue_record_request)) : finish();
}

Action::Step EntriesAction::refused(const Error& error) {
    return kept_ > 0 || error.code == ErrorCode::queue_does_not_exist ? Step(refusal_of_all(error)) : finish();
}

Action::Step EntriesAction::answered(const wire::Response& response) {
    if (kept_ == 0) return finish();
    std::optional<Results> all = results(response);
    if (!all || all->size() != kept_) return misunderstood();
    for (Entry& entry : entries_) {
        if (!entry.fault) entry.fault = std::move((*all)[entry.place]);
    }
    return finish();
}

Action::Step EntriesAction::finish() {
    if (!is_batch()) {
        if (entries_[0].fault) return std::move(*entries_[0].fault);
        write(0);
        return Done{};
    }
    output_.begin(batch_->successful);
    for (const Entry& entry : entries_) {
        if (entry.fault) continue;
        output_.begin_item();
        output_.text("Id", entry.id);
        write(entry.place);
        output_.end();
    }
    output_.end();
    const auto has_failed = [](const Entry& entry) { return entry.fault.has_value(); };
    if (!batch_->failed.wrapped && std::ranges::none_of(entries_, has_failed)) return Done{};
    output_.begin(batch_->failed);
    for (const Entry& entry : entries_) {
        if (!entry.fault) continue;
        const Fault fault = as_listed(*entry.fault);
        const FaultInfo info = fault.info();
        output_.begin_item();
        output_.text("Id", entry.id);
        output_.flag("SenderFault", info.of_sender());
        output_.text("Code", info.code);
        output_.text("Message", fault.message);
        output_.end();
    }
    output_.end();
    return Done{};
}

}  // namespace quern::sqs
