#include "harness/explain/view.h"

#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <nlohmann/json.hpp>

#include "harness/explain/message_life.h"
#include "harness/history/guarantees.h"

namespace quern::harness {

namespace {

using nlohmann::json;

int64_t us(int64_t ns) { return ns / 1'000; }

json lanes_of(const RunRecord& record) {
    json lanes = json::array();
    for (const std::string& name : record.machines) {
        lanes.push_back({{"name", name},
                         {"kind", name[0] == 'c'   ? "client"
                                  : name[0] == 'b' ? "balancer"
                                                   : "storage"}});
    }
    return lanes;
}

// Writes six numbers for each flight: from, to, sent, arrives, kind, bytes.
json flights_of(const RunRecord& record) {
    json flat = json::array();
    for (const RunRecord::Flight& f : record.flights) {
        for (const int64_t n :
             {int64_t{f.from}, int64_t{f.to}, us(f.sent_ns), us(f.arrives_ns), int64_t{f.kind}, int64_t{f.bytes}}) {
            flat.push_back(n);
        }
    }
    return flat;
}

json kinds_of(const RunRecord& record) {
    json kinds = json::object();
    for (const RunRecord::Flight& f : record.flights) {
        kinds[std::to_string(f.kind)] = frame_kind_name(f.kind);
    }
    return kinds;
}

json downs_of(const RunRecord& record) {
    json downs = json::array();
    for (const RunRecord::Down& down : record.downs) {
        downs.push_back({{"lane", down.machine}, {"from", us(down.from_ns)}, {"until", us(down.until_ns)}});
    }
    return downs;
}

// Adds to a fault the line of the plan that it came from, and the roles or the state by which that line placed it.
void add_origin(json& shown, const sim::Fault& fault, const RunPlan& plan) {
    const auto same = [&fault](const sim::Fault& other) { return other.id == fault.id && other.kind == fault.kind; };
    for (const Aim& aim : plan.aims) {
        if (!same(aim.fault)) continue;
        shown["planned"] = "aim " + aim.to_string();
        shown["target"] = fmt::format("aimed at {}", protocol_state_name(aim.state));
    }
    for (const sim::Fault& planned : plan.faults.faults) {
        if (!same(planned)) continue;
        shown["planned"] = "fault " + planned.to_string();
        if (planned.a != fault.a) shown["target"] = fmt::format("{}", fmt::join(planned.a, ", "));
    }
}

json faults_of(const RunRecord& record) {
    json faults = json::array();
    for (const auto& [fault, from_ns, until_ns] : record.faults) {
        json shown = {{"kind", sim::fault_kind_name(fault.kind)},
                      {"a", fault.a},
                      {"b", fault.b},
                      {"from", us(from_ns)},
                      {"until", us(until_ns)}};
        add_origin(shown, fault, record.plan);
        faults.push_back(std::move(shown));
    }
    return faults;
}

json leads_of(const RunRecord& record) {
    json leads = json::array();
    for (const RunRecord::Lead& lead : record.leads) {
        int64_t until = record.result.simulated_ns;
        for (const RunRecord::Lead& next : record.leads) {
            if (next.group == lead.group && next.from_ns > lead.from_ns) {
                until = next.from_ns;
                break;
            }
        }
        leads.push_back({{"lane", lead.machine},
                         {"group", lead.group},
                         {"term", lead.term},
                         {"from", us(lead.from_ns)},
                         {"until", us(until)}});
    }
    return leads;
}

json operations_of(const RunRecord& record) {
    json operations = json::array();
    for (const Operation& op : record.history.operations) {
        const int64_t until = op.returned() ? op.returned_ns : record.result.simulated_ns;
        operations.push_back({{"lane", "c" + std::to_string(op.client)},
                              {"from", us(op.invoked_ns)},
                              {"until", us(until)},
                              {"kind", op_kind_name(op.kind)},
                              {"queue", op.queue},
                              {"protocol", protocol_name(op.protocol)},
                              {"outcome", op_outcome_name(op.returned() ? op.outcome : OpOutcome::info)},
                              {"text", to_string(op)}});
    }
    return operations;
}

json messages_of(const std::vector<MessageLife>& lives) {
    json messages = json::array();
    for (const MessageLife& life : lives) {
        json steps = json::array();
        for (const MessageLife::Step& step : life.steps) {
            steps.push_back({{"at", us(step.at_ns)},
                             {"what", step.what},
                             {"operation", step.operation},
                             {"ok", step.ok},
                             {"note", step.note},
                             {"epoch", step.epoch.value},
                             {"lease", us(step.leased_until_ns)}});
        }
        messages.push_back({{"name", fmt::format("{}/{}", life.queue, life.seq.value)},
                            {"queue", life.queue},
                            {"group", life.group.value},
                            {"steps", std::move(steps)}});
    }
    return messages;
}

json violations_of(const RunRecord& record, const std::vector<MessageLife>& lives) {
    json violations = json::array();
    for (const Violation& v : record.result.violations) {
        json shown = {{"invariant", v.invariant},
                      {"guarantee", guarantee_in_words(v.invariant)},
                      {"at", us(v.at_ns)},
                      {"text", v.text}};
        const ViolationSubject subject = violation_subject(v.text, record.history, lives);
        if (subject.message) shown["message"] = *subject.message;
        if (subject.operation) shown["operation"] = *subject.operation;
        violations.push_back(std::move(shown));
    }
    return violations;
}

json words_of(const RunRecord& record) {
    json words = json::array();
    for (const RunRecord::Word& word : record.words) {
        if (word.who == "client") continue;  // its operations are shown
        words.push_back({us(word.at_ns), word.who, word.text});
    }
    return words;
}

}  // namespace

std::string view_page(const RunRecord& record) {
    const std::vector<MessageLife> lives = message_lives(record.history);
    const json data = {{"seed", std::to_string(record.plan.seed)},
                       {"plan", record.plan.to_short_string()},
                       {"end", us(record.result.simulated_ns)},
                       {"events", record.result.events},
                       {"left_out", record.flights_left_out},
                       {"lanes", lanes_of(record)},
                       {"flights", flights_of(record)},
                       {"kinds", kinds_of(record)},
                       {"downs", downs_of(record)},
                       {"faults", faults_of(record)},
                       {"healed", record.healed_ns == never_ns ? json() : json(us(record.healed_ns))},
                       {"core", record.core},
                       {"leads", leads_of(record)},
                       {"operations", operations_of(record)},
                       {"messages", messages_of(lives)},
                       {"watched", record.watched ? json(*record.watched) : json()},
                       {"words", words_of(record)},
                       {"violation_count", record.result.violation_count},
                       {"violations", violations_of(record, lives)}};
    return view_document(data.dump(-1, ' ', true, json::error_handler_t::replace));
}

}  // namespace quern::harness
