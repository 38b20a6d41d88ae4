#include "system/json/texts.h"

#include <fmt/chrono.h>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "system/io/network.h"
#include "system/metadata/authorise.h"
#include "system/metadata/late_deletes.h"
#include "system/queue/counter_table.h"

namespace quern::json {

std::string_view outcome_name(Outcome outcome) {
    switch (outcome) {
        case Outcome::applied: return "applied";
        case Outcome::not_applied: return "not_applied";
        case Outcome::unknown: break;
    }
    return "unknown";
}

bool is_text(std::string_view bytes) {
    for (size_t i = 0; i < bytes.size();) {
        const auto lead = static_cast<uint8_t>(bytes[i]);
        if (lead < 0x20 && lead != '\t' && lead != '\n' && lead != '\r') return false;
        if (lead == 0x7f) return false;
        const size_t length = lead < 0x80 ? 1 : lead >= 0xf0 ? 4 : lead >= 0xe0 ? 3 : 2;
        if ((lead >= 0x80 && lead < 0xc2) || lead > 0xf4 || i + length > bytes.size()) return false;
        const auto second = static_cast<uint8_t>(length > 1 ? bytes[i + 1] : 0);
        // Overlong forms, surrogates and what lies beyond U+10FFFF are no UTF-8.
        if ((lead == 0xe0 && second < 0xa0) || (lead == 0xed && second > 0x9f) || (lead == 0xf0 && second < 0x90) ||
            (lead == 0xf4 && second > 0x8f))
            return false;
        for (size_t k = 1; k < length; ++k) {
            if ((static_cast<uint8_t>(bytes[i + k]) & 0xc0) != 0x80) return false;
        }
        i += length;
    }
    return true;
}

std::string time_text(ClusterTime time) {
    const auto seconds = static_cast<std::time_t>(time.ms / 1000);
    return fmt::format("{:%Y-%m-%dT%H:%M:%S}.{:03}Z", fmt::gmtime(seconds), time.ms % 1000);
}

std::vector<std::string> action_names(metadata::ActionSet actions) {
    std::vector<std::string> names;
    for (unsigned i = 0; i < static_cast<unsigned>(metadata::Action::count); ++i) {
        const auto action = static_cast<metadata::Action>(i);
        if ((actions & metadata::action_bit(action)) != 0) names.emplace_back(metadata::action_name(action));
    }
    return names;
}

std::vector<NamedCount> named(const queue::Counters& counters) {
    std::vector<NamedCount> counts;
    for (const queue::CounterInfo& info : queue::counter_table) counts.push_back({info.name, counters.*info.member});
    return counts;
}

std::vector<NamedCount> named(const wire::QueueStatusResponse& status) {
    std::vector<NamedCount> counts = named(status.counters);
    const queue::Transfers& transfers = status.transfers;
    if (transfers == queue::Transfers{}) return counts;
    queue::Counters rest = status.counters;
    rest.delayed -= transfers.leaving;
    rest.deleted -= transfers.moved;
    counts = named(rest);
    counts.insert(counts.end(), {{"leaving", transfers.leaving},
                                 {"moved", transfers.moved},
                                 {"dead_letters_taken", transfers.dead_letters_taken}});
    return counts;
}

std::vector<std::pair<std::string, std::string>> named(const metadata::QueuePolicies& policies) {
    std::vector<std::pair<std::string, std::string>> rows;
    if (!policies.dead_letter_queue.empty()) rows.emplace_back("dead_letter_queue", policies.dead_letter_queue);
    if (policies.sources == metadata::Sources::listed) {
        rows.emplace_back("allowed_sources", fmt::format("{}", fmt::join(policies.listed_sources, ",")));
    } else if (policies.sources != metadata::Sources::unsaid) {
        rows.emplace_back("allowed_sources", policies.sources == metadata::Sources::all ? "all" : "none");
    }
    if (!policies.document.empty()) rows.emplace_back("policy", policies.document);
    if (policies.late_deletes != metadata::LateDeletes::as_cluster) {
        rows.emplace_back("late_deletes", metadata::late_deletes_words[static_cast<size_t>(policies.late_deletes)]);
    }
    return rows;
}

bool accepts_late_deletes(const wire::QueueStatusResponse& status) {
    return metadata::accepts_late_deletes(metadata::is_fifo_name(status.record.name.name),
                                          status.record.policies->late_deletes, status.settings);
}

std::string_view late_deletes_advice(const wire::QueueStatusResponse& status) {
    if (status.counters.late_deletes_ignored == 0) return {};
    if (accepts_late_deletes(status)) return "Late deletes were ignored in the past; the queue accepts them now.";
    return "Consumers took longer than the visibility timeout, so messages were delivered again and their deletes had "
           "no "
           "effect. If the count grows, raise --visibility or set --late-deletes accept with `quern queue set`.";
}

std::string uuid_text(const Uuid& id) { return fmt::format("{:016x}{:016x}", id.high, id.low); }

std::string address(const metadata::NodeRecord& node, uint16_t port) {
    return port == 0 ? "-" : Endpoint{node.host, port}.to_string();
}

std::optional<uint32_t> busy_percent(const wire::ClusterStatusResponse& status, NodeId node) {
    const std::optional<metadata::Capacity>& capacity = status.moves.capacity;
    if (!capacity || !capacity->busy.contains(node)) return std::nullopt;
    return capacity->busy.at(node) / 10;
}

}  // namespace quern::json
