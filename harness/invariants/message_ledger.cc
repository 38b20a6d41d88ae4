#include "harness/invariants/message_ledger.h"

#include <fmt/format.h>

namespace quern::harness {

namespace {

std::string_view without_padding(std::string_view body) {
    return body.substr(0, body.find(' ', body.find(MessageLedger::mark)));
}

}  // namespace

// Returns null for a body that is not followed, or that nobody has offered.
MessageLedger::Entry* MessageLedger::find(std::string_view body) {
    if (body.find(mark) == std::string_view::npos) return nullptr;
    const auto found = entries_.find(without_padding(body));
    if (found != entries_.end()) return &found->second;
    found_("Q19", fmt::format("'{}' was stored, though no rightly signed request carried it", without_padding(body)));
    return nullptr;
}

void MessageLedger::offer(std::string_view body, bool once, bool exposed) {
    if (body.find(mark) != std::string_view::npos) entries_.emplace(without_padding(body), Entry{once, exposed});
}

void MessageLedger::acknowledge(std::string_view body) {
    if (Entry* entry = find(body)) entry->acknowledged = true;
}

void MessageLedger::identify(std::string_view body, std::string_view id) {
    Entry* entry = find(body);
    if (id.empty()) return found_("Q12", fmt::format("'{}' was given no id", without_padding(body)));
    if (entry == nullptr || !entry->once) return;
    if (entry->id.empty()) entry->id = id;
    if (entry->id == id) return;
    found_("Q10", fmt::format("'{}' was sent once, and has the ids {} and {}", without_padding(body), entry->id, id));
}

void MessageLedger::received(std::string_view body) { find(body); }

void MessageLedger::may_be_deleted(std::string_view body) {
    if (Entry* entry = find(body)) entry->may_be_gone = true;
}

void MessageLedger::drained(std::string_view body, std::string_view id) {
    Entry* entry = find(body);
    if (entry == nullptr) return;
    if (entry->drained_as.empty()) entry->drained_as = id;
    if (entry->drained_as == id || !entry->once || (entry->exposed && copies_excused_)) return;
    found_("Q12", fmt::format("'{}' has two copies, {} and {}", without_padding(body), entry->drained_as, id));
}

void MessageLedger::close() {
    for (const auto& [body, entry] : entries_) {
        if (has_expired_ || (entry.exposed && losses_excused_)) continue;
        if (!entry.acknowledged || entry.may_be_gone || !entry.drained_as.empty()) continue;
        return found_("Q1", fmt::format("'{}' was acknowledged and never deleted, and no queue has it", body));
    }
}

}  // namespace quern::harness
