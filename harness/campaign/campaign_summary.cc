// The few lines that a campaign prints by default.
#include <algorithm>
#include <array>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "harness/campaign/campaign.h"
#include "harness/campaign/seconds.h"

namespace quern::harness {

namespace {

constexpr std::array<std::string_view, sqs_action_count> sqs_actions = {"SendMessage",
                                                                        "SendMessageBatch",
                                                                        "ReceiveMessage",
                                                                        "DeleteMessage",
                                                                        "DeleteMessageBatch",
                                                                        "ChangeMessageVisibility",
                                                                        "ChangeMessageVisibilityBatch",
                                                                        "PurgeQueue",
                                                                        "CreateQueue",
                                                                        "DeleteQueue",
                                                                        "GetQueueUrl",
                                                                        "ListQueues",
                                                                        "GetQueueAttributes",
                                                                        "SetQueueAttributes",
                                                                        "TagQueue",
                                                                        "UntagQueue",
                                                                        "ListQueueTags",
                                                                        "AddPermission",
                                                                        "RemovePermission",
                                                                        "ListDeadLetterSourceQueues",
                                                                        "StartMessageMoveTask",
                                                                        "CancelMessageMoveTask",
                                                                        "ListMessageMoveTasks"};

// Returns "a, b, c and 4 more".
template <typename Item>
std::string first_few(const std::vector<Item>& items, size_t most) {
    const size_t shown = std::min(most, items.size());
    return fmt::format("{}{}", fmt::join(items.begin(), items.begin() + static_cast<std::ptrdiff_t>(shown), ", "),
                       shown < items.size() ? fmt::format(" and {} more", items.size() - shown) : "");
}

std::string missing_few(const std::vector<std::string>& missing, size_t most) {
    return missing.empty() ? "\n" : "; missing: " + first_few(missing, most) + "\n";
}

std::string speed_lines(const CampaignResult& r) {
    const double cpu = std::max(seconds(r.cpu_ns), 1e-9);
    return fmt::format(
        "{} seeds, {} with violations, {} run twice; {:.0f} simulated seconds in {:.1f} CPU seconds ({:.1f} s on the "
        "wall)\n"
        "per CPU second: {:.2f} seeds, {:.0f} simulated seconds, {:.0f} operations, {:.0f} events\n",
        r.seeds, r.failed_seeds.size(), r.verified, seconds(r.simulated_ns), cpu, seconds(r.wall_ns),
        static_cast<double>(r.seeds) / cpu, seconds(r.simulated_ns) / cpu,
        static_cast<double>(r.total.operation_count()) / cpu, static_cast<double>(r.events) / cpu);
}

std::string workload_lines(const CampaignResult& r) {
    // Files of earlier releases have only the total.
    if (r.total.tallies.empty()) return fmt::format("{} operations\n", r.total.operation_count());
    const std::vector<std::string> missing = r.missing_sqs_actions();
    return fmt::format("{} operations: {} native, {} SQS JSON, {} SQS Query\n{} of {} SQS actions succeeded{}",
                       r.total.operation_count(), r.tally("operations.native"), r.tally("operations.sqs_json"),
                       r.tally("operations.sqs_query"), sqs_action_count - missing.size(), sqs_action_count,
                       missing.size() == sqs_action_count ? "\n" : missing_few(missing, 4));
}

std::string faults_line(const CampaignResult& r) {
    uint64_t hits = 0;
    std::vector<std::string> missing;
    for (size_t i = 0; i < sim::fault_kind_count; ++i) {
        hits += r.total.faults[i];
        if (r.total.faults[i] == 0) missing.emplace_back(sim::fault_kind_name(static_cast<sim::FaultKind>(i)));
    }
    return fmt::format("faults: {} hits, {} of {} kinds{}", hits, sim::fault_kind_count - missing.size(),
                       sim::fault_kind_count, r.plan_file.empty() && hits > 0 ? missing_few(missing, 4) : "\n");
}

std::string coverage_lines(const CampaignResult& r) {
    std::string text;
    if (const uint64_t calls = r.tally("calls"); calls > 0) {
        const uint64_t strict = r.tally("calls.strict");
        text += fmt::format("{:.1f}% of calls checked strictly ({} of {})\n",
                            100 * static_cast<double>(strict) / static_cast<double>(calls), strict, calls);
    }
    if (!r.slowest.empty()) {
        text += fmt::format("{} of {} calls between faults were slow or failed; most in seed", r.tally("calls.slow"),
                            r.tally("calls.rated"));
        for (const auto& [calls, seed] : r.slowest) text += fmt::format(" {} ({})", seed, calls);
        text += '\n';
    }
    if (!r.late_seeds.empty())
        text += fmt::format("a recovery was late in seed {}; a replay shows it as `run late`\n",
                            first_few(r.late_seeds, 12));
    if (!r.retried_seeds.empty())
        text +=
            fmt::format("seed {} was killed or took too long, and got a second try\n", first_few(r.retried_seeds, 12));
    if (r.total.switches == 0) return text;
    if (!r.plan_file.empty())
        return text + fmt::format("switches: {}\n", fmt::join(switch_names(r.total.switches), ", "));
    return text + fmt::format("{} of {} pairs of switches occurred{}", r.pairs.met(), r.pairs.legal(),
                              missing_few(r.pairs.missing(), 3));
}

std::string time_limit_line(const CampaignResult& r) {
    if (r.cut_off.empty() && r.not_started == 0) return "";
    const std::string cut =
        r.cut_off.empty() ? "no seed" : (r.cut_off.size() == 1 ? "seed " : "seeds ") + first_few(r.cut_off, 256);
    return fmt::format("--time-limit cut off {}; {} more did not start\n", cut, r.not_started);
}

std::string verdict_lines(const CampaignResult& r) {
    const std::string why_void = r.why_it_is_void();
    std::string text = why_void.empty() ? "" : "VOID: " + why_void + "\n";
    if (!r.why_it_is_too_slow().empty()) text += "FAILED: " + r.why_it_is_too_slow() + "\n";
    if (r.failed_seeds.empty()) return text.empty() ? "PASSED: no violation\n" : text;
    return text +
           fmt::format("FAILED: {} {}\n", r.failed_seeds.size() == 1 ? "seed" : "seeds", first_few(r.failed_seeds, 12));
}

}  // namespace

uint64_t CampaignResult::tally(const std::string& name) const {
    const auto found = total.tallies.find(name);
    return found == total.tallies.end() ? 0 : found->second;
}

std::vector<std::string> CampaignResult::missing_sqs_actions() const {
    std::vector<std::string> missing;
    for (const std::string_view action : sqs_actions) {
        if (tally(fmt::format("sqs.action.{}", action)) == 0) missing.emplace_back(action);
    }
    return missing;
}

// See docs/testing/faults.md for the rates. The constant parts leave room for chance in a short campaign.
std::string CampaignResult::why_it_is_too_slow() const {
    if (const uint64_t late_max = 2 + seeds / 200; late_seeds.size() > late_max)
        return fmt::format("a recovery was late in {} seeds, and {} are allowed", late_seeds.size(), late_max);
    const uint64_t allowed = 25 + tally("calls.rated") / 1'000;
    if (slow_calls <= allowed) return {};
    return fmt::format("{} calls between faults were slow or failed, and {} are allowed (L2)", slow_calls, allowed);
}

std::string CampaignResult::why_it_is_void() const {
    if (!void_because.empty()) return void_because;
    constexpr uint64_t long_campaign_seeds = 1'000;
    const bool is_thorough = is_default && seeds >= long_campaign_seeds;
    for (const ProtocolState state : short_states) {
        const auto has_hit = [state](const Coverage::Row& row) { return row[static_cast<size_t>(state)] > 0; };
        if (is_thorough && std::ranges::none_of(total.coverage.cells, has_hit))
            return fmt::format("no fault struck in the state {}", protocol_state_name(state));
    }
    // These checks skip a run that does not suit them.
    for (const char* name :
         {"barriers", "bare_quorums.changing", "bare_quorums.probed", "calls.rated", "levels.raised", "regions.present",
          "salvages.complete", "backups.restored", "backups.encrypted", "scrub.repairs"}) {
        if (is_thorough && tally(name) == 0) return fmt::format("a check never ran: the tally {} is 0", name);
    }
    if (is_default && seeds >= 5 * long_campaign_seeds) {
        if (!pairs.missing().empty()) return "some pairs of switches never occurred";
        for (size_t i = 1; i < drill_count; ++i) {
            if (total.drills_judged[i] == 0)
                return fmt::format("the drill '{}' never reached a verdict", drill_name(static_cast<Drill>(i)));
        }
    }
    return seeds == 0 ? "no seed ran to its end" : "";
}

std::string CampaignResult::failures_text(size_t most) const {
    std::string text;
    for (size_t i = 0; i < std::min(most, failed.size()); ++i) text += failed[i].text + "\n";
    return text;
}

std::string CampaignResult::summary_text() const {
    if (seeds == 0) return time_limit_line(*this) + verdict_lines(*this);
    return speed_lines(*this) + workload_lines(*this) + faults_line(*this) + coverage_lines(*this) +
           time_limit_line(*this) + fmt::format("trace hash {:016x}\n", trace_hash.value()) +
           (canary.empty() ? "" : "canary: " + canary + "\n") + verdict_lines(*this);
}

}  // namespace quern::harness
