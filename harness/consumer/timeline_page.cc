#include "harness/consumer/timeline_page.h"

#include <algorithm>
#include <map>
#include <span>
#include <utility>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "harness/explain/view.h"

namespace quern::harness::consumer {

namespace {

using nlohmann::json;

constexpr size_t page_scenario_bytes_max = 65'536;

// A longer time without events is drawn short.
constexpr Duration drawn_gap_max = Duration::seconds(1);

int64_t microseconds_of(const TimelineEntry& entry) { return entry.at.ns / 1000; }

// Moves the entries to their places in the chart. Returns the gaps there, each with the time that it hides.
json compress_gaps(std::vector<TimelineEntry>& timeline) {
    Duration eventful;
    Duration last;
    for (const TimelineEntry& entry : timeline) {
        const Duration step = entry.at - std::exchange(last, entry.at);
        if (step <= drawn_gap_max) eventful = eventful + step;
    }
    const Duration width = std::clamp(eventful / 4, Duration::milliseconds(10), drawn_gap_max);
    json gaps = json::array();
    Duration hidden;
    last = Duration::zero();
    for (TimelineEntry& entry : timeline) {
        const Duration step = entry.at - std::exchange(last, entry.at);
        if (step > drawn_gap_max) hidden = hidden + step - width;
        entry.at = entry.at - hidden;
        if (step <= drawn_gap_max) continue;
        gaps.push_back({{"from", (entry.at - width).ns / 1000},
                        {"until", microseconds_of(entry)},
                        {"hidden", (step - width).ns / 1000}});
    }
    return gaps;
}

std::string lane_name(uint32_t worker) { return worker == 0 ? "test" : fmt::format("worker {}", worker); }
std::string sentence_of(const TimelineEntry& entry) {
    return entry.worker == 0 ? entry.text : lane_name(entry.worker) + " " + entry.text;
}

// Returns the viewer's name for the kind of entry, which selects its colour.
const char* viewer_kind(const TimelineEntry& entry) {
    if (entry.kind == EntryKind::fault) return "process";
    if (entry.kind != EntryKind::call) return "soft";
    for (const char* verb : {"receive", "delete", "send"}) {
        if (entry.text.starts_with(verb)) return verb;
    }
    return "change";
}

json page_operation(const TimelineEntry& entry) {
    return {{"lane", lane_name(entry.worker)}, {"from", microseconds_of(entry)},
            {"until", microseconds_of(entry)}, {"kind", "event"},
            {"colour", viewer_kind(entry)},    {"outcome", entry.kind == EntryKind::call ? "ok" : "info"},
            {"text", sentence_of(entry)}};
}

// A pause lasts until its worker resumes.
json page_fault(std::span<const TimelineEntry> from_fault) {
    const TimelineEntry& entry = from_fault.front();
    const auto next = std::find_if(from_fault.begin() + 1, from_fault.end(), [&entry](const TimelineEntry& later) {
        return later.worker == entry.worker && (later.kind == EntryKind::resume || later.kind == EntryKind::fault);
    });
    const bool is_pause = next != from_fault.end() && next->kind == EntryKind::resume;
    return {{"kind", sentence_of(entry)},
            {"colour", "process"},
            {"a", json::array({lane_name(entry.worker)})},
            {"b", json::array()},
            {"from", microseconds_of(entry)},
            {"until", microseconds_of(is_pause ? *next : entry)}};
}

json page_messages(const std::vector<TimelineEntry>& timeline, const std::map<MessageName, std::string>& bodies) {
    std::map<MessageName, json> steps;
    for (size_t i = 0; i < timeline.size(); ++i) {
        for (const MessageName& name : timeline[i].messages) {
            steps[name].push_back({{"at", microseconds_of(timeline[i])},
                                   {"what", viewer_kind(timeline[i])},
                                   {"operation", i},
                                   {"ok", true},
                                   {"lease", 0}});
        }
    }
    json messages = json::array();
    for (const auto& [name, list] : steps) {
        messages.push_back({{"name", name.to_string()}, {"steps", list}});
        if (const auto body = bodies.find(name); body != bodies.end()) messages.back()["body"] = body->second;
    }
    return messages;
}

}  // namespace

std::string timeline_page(const Counterexample& failure) {
    const RunResult& result = failure.result;
    std::vector<TimelineEntry> timeline = result.timeline;
    const json gaps = compress_gaps(timeline);
    json data = {{"seed", std::to_string(failure.scenario.seed)},
                 {"plan", scenario_text(failure.scenario).substr(0, page_scenario_bytes_max)},
                 {"kinds", json::object()},
                 {"healed", nullptr},
                 {"messages", page_messages(timeline, result.bodies)},
                 {"consumer",
                  {{"name", failure.scenario.name},
                   {"replay", failure.replay_command},
                   {"output", json::array()},
                   {"details", result.details},
                   {"gaps", gaps}}},
                 {"violation_count", 1}};
    for (const char* list :
         {"lanes", "flights", "downs", "faults", "core", "leads", "operations", "words", "violations"})
        data[list] = json::array();
    uint32_t workers = failure.scenario.workers;
    int64_t end = 0;
    for (size_t i = 0; i < timeline.size(); ++i) {
        const TimelineEntry& entry = timeline[i];
        workers = std::max(workers, entry.worker);
        end = std::max(end, microseconds_of(entry));
        data["operations"].push_back(page_operation(entry));
        if (entry.kind == EntryKind::fault) data["faults"].push_back(page_fault(std::span(timeline).subspan(i)));
    }
    for (uint32_t worker = 0; worker <= workers; ++worker)
        data["lanes"].push_back({{"name", lane_name(worker)}, {"kind", "client"}});
    for (const ProgramOutput& output : result.output)
        data["consumer"]["output"].push_back({{"name", output.name}, {"text", output.text}});
    data["end"] = end;
    data["violations"].push_back({{"invariant", result.check}, {"at", end}, {"text", result.reason}});
    return view_document(data.dump(-1, ' ', true, json::error_handler_t::replace));
}

}  // namespace quern::harness::consumer
