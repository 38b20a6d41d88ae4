// Tests the page in headless Chromium with a run of fifty thousand events: it is drawn in bounded time, and reacts to
// view_presses.js, which turns the wheel, types and clicks like somebody who looks for something.
#include "harness/explain/view.h"

#include <gtest/gtest.h>

#include <unistd.h>

#include <cstdio>
#include <filesystem>
#include <fstream>
#include <memory>
#include <sstream>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "harness/history/guarantees.h"
#include "tests/paths.h"

namespace quern::harness {
namespace {

using nlohmann::json;

// Eight busy clients for twenty seconds, with a crash, a partition of a leader, and faults of disk and clock.
constexpr const char* busy_plan = R"(
seed 1
clients 8
hands 2
plain_queues 1
think_ms 20
chaos_ms 20000
weight_send 300
weight_receive 300
weight_delete 250
weight_status 30
fault 2000 partition at=4.000000000 for=1.500000000 a=@leader b=@others group=1 reset_percent=100
fault 27000 kill at=8.000000000 for=1.000000000 a=s2
fault 20000 disk_slow at=11.000000000 for=2.000000000 a=s3 factor=30
fault 23000 clock_jump at=15.000000000 for=2.000000000 a=s1 ms=60000
)";
constexpr size_t events_least = 50'000;
constexpr int64_t violated_ns = 9'500'000'000;

std::string find_browser() {
    for (const char* name : {"chromium", "chromium-browser", "google-chrome"}) {
        for (const char* folder : {"/usr/bin/", "/usr/local/bin/"}) {
            if (std::filesystem::exists(std::string(folder) + name)) return std::string(folder) + name;
        }
    }
    return {};
}

std::string output_of(const std::string& command) {
    const std::unique_ptr<FILE, int (*)(FILE*)> pipe(popen(command.c_str(), "r"), pclose);
    std::string text;
    char buffer[65'536];
    while (pipe) {
        const size_t count = std::fread(buffer, 1, sizeof buffer, pipe.get());
        if (count == 0) break;
        text.append(buffer, count);
    }
    return text;
}

std::string between(const std::string& text, const std::string& begin, const std::string& end) {
    const size_t at = text.find(begin);
    if (at == std::string::npos) return {};
    const size_t from = at + begin.size();
    return text.substr(from, text.find(end, from) - from);
}

std::string hands() {
    std::ifstream file(std::string(tests::source_folder()) + "/tests/unit/harness/view_presses.js");
    std::stringstream text;
    text << file.rdbuf();
    return text.str();
}

// Returns the page as the browser leaves it.
std::string dom_of(const std::string& browser, std::string page, const std::string& fragment) {
    page.insert(page.rfind("</body>"), "<script type=\"module\">\n" + hands() + "</script>\n");
    page.insert(page.find("</head>"),
                "<script>window.errors = []; addEventListener('error', e => errors.push(e.message));</script>");
    const auto folder = std::filesystem::temp_directory_path() / ("quern-view-" + std::to_string(getpid()));
    std::filesystem::create_directories(folder);
    std::ofstream(folder / "run.html") << page;
    std::string dom = output_of(
        "timeout 120 " + browser + " --headless --no-sandbox --disable-gpu --disable-dev-shm-usage" +
        " --disable-quic --no-first-run --disable-background-networking --disable-component-update" +
        " --disable-sync --user-data-dir=" + folder.string() + "/profile --window-size=1400,900 --dump-dom 'file://" +
        (folder / "run.html").string() + fragment + "' 2>/dev/null");
    std::filesystem::remove_all(folder);
    return dom;
}

double span(const json& drawing) { return drawing["until"].get<double>() - drawing["from"].get<double>(); }
uint64_t arrows(const json& drawing, const char* kind) { return drawing["arrows"][kind].get<uint64_t>(); }

// What the test reads from the page.
struct Seen {
    RunRecord record;
    json page;   // the data in it
    json notes;  // written by view_presses.js
};

void open_in_browser(Seen& seen, const std::string& browser, const std::string& fragment) {
    const std::string page = view_page(seen.record);
    seen.page = json::parse(between(page, "id=\"data\">", "</script>"));
    seen.notes = json::parse(between(dom_of(browser, page, fragment), "id=\"notes\">", "</script>"), nullptr, false);
    ASSERT_TRUE(seen.notes.is_object()) << "a script did not come to its end";
    ASSERT_FALSE(seen.notes.contains("failed")) << seen.notes["failed"] << seen.notes["errors"];
    EXPECT_EQ(seen.notes["errors"], json::array());
}

bool holds(const json& text, std::string_view part) { return text.get<std::string>().find(part) != std::string::npos; }

void expect_drawn_in_time(const Seen& seen) {
    EXPECT_GE(seen.record.flights.size(), events_least);
    EXPECT_EQ(seen.record.flights_left_out, 0u);
    EXPECT_EQ(seen.notes["flights"], seen.record.flights.size());
    // A machine needs far less, so a busy one passes as well. At 60 frames per second there are 16 ms.
    EXPECT_LT(seen.notes["draw_ms"]["median"].get<double>(), 250);
    EXPECT_LT(seen.notes["draw_ms"]["most"].get<double>(), 3'000);
}

// Returns the machine that led group 1 when the partition began.
std::string partitioned_leader(const RunRecord& record) {
    std::string name;
    for (const RunRecord::Lead& lead : record.leads) {
        if (lead.group == 1 && lead.from_ns < record.result.begun_ns + 4'000'000'000)
            name = record.machines[lead.machine];
    }
    return name;
}

void expect_all_kinds_of_things(const Seen& seen) {
    const json& all = seen.notes["all"];
    EXPECT_EQ(all["lanes"].size(), seen.record.machines.size()) << all["lanes"];
    EXPECT_EQ(all["bands"]["down"], json::array({"s2"}));
    EXPECT_EQ(all["bands"]["process"], json::array({"faults", "s2"}));
    EXPECT_EQ(all["bands"]["disk"], json::array({"faults", "s3"}));
    EXPECT_EQ(all["bands"]["clock"], json::array({"faults", "s1"}));
    EXPECT_EQ(all["bands"]["network"], json::array({"faults", partitioned_leader(seen.record)}));
    EXPECT_EQ(all["arrows"], json({{"raft", 0}, {"requests", 0}, {"rest", 0}}));
    EXPECT_FALSE(all["terms"].empty());
    EXPECT_FALSE(all["messages"].empty());
    EXPECT_EQ(all["rows"], seen.page["messages"].size());
    EXPECT_EQ(all["violations"], json::array({"R7 violated", "Q3 violated", "Q14 violated"}));
    EXPECT_EQ(all["operations"], seen.record.history.operations.size());
}

void expect_zoom(const Seen& seen) {
    const json& all = seen.notes["all"];
    EXPECT_EQ(all["from"].get<double>(), 0);
    EXPECT_EQ(all["until"], seen.page["end"]);
    const json& wheel = seen.notes["wheel"];
    EXPECT_NEAR(span(wheel) / span(all), 0.3679, 0.001);  // exp(-1)
    EXPECT_NEAR(wheel["under_cursor"].get<double>(), wheel["moment"].get<double>(), 1);
    EXPECT_NE(wheel["ticks"], all["ticks"]);
    EXPECT_LT(wheel["operations"].get<int>(), all["operations"].get<int>());
    EXPECT_NEAR(span(seen.notes["zoomed_in"]) / span(wheel), 0.5, 0.001);
    EXPECT_NEAR(span(seen.notes["zoomed_out"]) / span(wheel), 1, 0.001);
    const json& dragged = seen.notes["dragged"];
    const double moved = dragged["from"].get<double>() - seen.notes["zoomed_out"]["from"].get<double>();
    EXPECT_NEAR(moved, dragged["by"].get<double>(), 1);
    EXPECT_NEAR(span(seen.notes["double_click"]) / span(dragged), 0.25, 0.001);
    EXPECT_EQ(seen.notes["all_again"], all);
}

void expect_filter(const Seen& seen) {
    const json& before = seen.notes["before"];
    EXPECT_GT(before["rows"].get<int>(), 1);
    EXPECT_GT(before["operations"].get<int>(), 10);
    EXPECT_GT(arrows(before, "raft"), 0u);
    EXPECT_GT(arrows(before, "requests"), 0u);
    const json& few = seen.notes["few_messages"];
    EXPECT_GE(few["rows"].get<int>(), 1);
    EXPECT_LT(few["rows"].get<int>(), before["rows"].get<int>());
    ASSERT_FALSE(few["messages"].empty());
    for (const json& name : few["messages"]) {
        EXPECT_EQ(name.get<std::string>().find(few["name"].get<std::string>()), 0u) << name;
    }
    EXPECT_GE(seen.notes["one_operation"]["operations"].get<int>(), 1);
    EXPECT_LT(seen.notes["one_operation"]["operations"].get<int>(), before["operations"].get<int>());
    EXPECT_EQ(seen.notes["nothing"]["operations"], 0);
    EXPECT_EQ(arrows(seen.notes["one_kind"], "raft"), 0u);
    EXPECT_GT(arrows(seen.notes["one_kind"], "requests"), 0u);
    EXPECT_LT(arrows(seen.notes["one_kind"], "requests"), arrows(before, "requests"));
    EXPECT_EQ(seen.notes["after"], before);
    EXPECT_EQ(arrows(seen.notes["without_raft"], "raft"), 0u);
    EXPECT_EQ(arrows(seen.notes["without_raft"], "requests"), arrows(before, "requests"));
    EXPECT_EQ(arrows(seen.notes["without_requests"], "requests"), 0u);
    EXPECT_TRUE(seen.notes["without_messages"]["messages"].empty());
    EXPECT_EQ(seen.notes["ticked_again"], before);
    EXPECT_EQ(arrows(before, "rest"), 0u);
    EXPECT_GT(arrows(seen.notes["with_rest"], "rest"), 0u);
}

void expect_details(const Seen& seen) {
    const json& op = seen.page["operations"][seen.notes["operation"]["number"].get<size_t>()];
    EXPECT_EQ(seen.notes["operation"]["first_pre"], op["text"]);
    std::string title = op["kind"].get<std::string>() + " by " + op["lane"].get<std::string>();
    title[0] = static_cast<char>(std::toupper(title[0]));
    EXPECT_EQ(seen.notes["operation"]["title"], title);

    const RunRecord::Flight& flight = seen.record.flights[seen.notes["arrow"]["number"].get<size_t>()];
    EXPECT_EQ(seen.notes["arrow"]["title"],
              "Raft from " + seen.record.machines[flight.from] + " to " + seen.record.machines[flight.to]);
    EXPECT_NE(seen.notes["arrow"]["text"].get<std::string>().find(std::to_string(flight.bytes) + " bytes"),
              std::string::npos)
        << seen.notes["arrow"];

    EXPECT_TRUE(holds(seen.notes["band"]["title"], "s2 at "));
    EXPECT_TRUE(holds(seen.notes["band"]["text"], "Not running from "));
    EXPECT_TRUE(holds(seen.notes["band"]["text"], "Process killed"));

    const json& message = seen.notes["message"];
    EXPECT_EQ(message["title"], "Story of message " + message["name"].get<std::string>());
    EXPECT_FALSE(message["operations"].empty());
    for (const json& number : message["operations"]) {
        const std::string text = seen.page["operations"][number.get<size_t>()]["text"];
        EXPECT_NE(message["text"].get<std::string>().find(text), std::string::npos) << text;
    }
}

void expect_faults(const Seen& seen) {
    const json names = {"Partition", "Process killed", "Slow disk", "Clock jump"};
    ASSERT_EQ(seen.notes["opening"]["faults"], names);
    EXPECT_TRUE(holds(seen.notes["opening"]["places"][0], partitioned_leader(seen.record) + " (@leader)"));
    for (size_t i = 0; i < names.size(); ++i) {
        const json& listed = seen.notes["listed_faults"][i];
        EXPECT_EQ(listed["title"], names[i]);
        EXPECT_EQ(listed["current"], json::array({names[i]}));
        EXPECT_EQ(listed["first_pre"], "fault " + seen.record.plan.faults.faults[i].to_string());
        EXPECT_LT(listed["drawing"]["from"], seen.page["faults"][i]["from"]);
        EXPECT_GT(listed["drawing"]["until"], seen.page["faults"][i]["until"]);
        EXPECT_LT(span(listed["drawing"]), 4e6);
        EXPECT_EQ(seen.notes["lane_faults"][i]["title"], names[i]);
    }
}

// Adds three violations: one that names nothing, one that names a deleted message, and one that names an operation.
// Returns the name of the message.
std::string add_violations(RunRecord& record) {
    const std::vector<Operation>& all = record.history.operations;
    const auto removal = std::ranges::find_if(all, [](const Operation& op) {
        return op.kind == OpKind::remove && op.ok() && op.receipts.at(0).result == ErrorCode::ok;
    });
    const auto status = std::ranges::find(all, OpKind::status, &Operation::kind);
    if (removal == all.end() || status == all.end()) return {};
    const queue::Receipt& receipt = removal->receipts[0].receipt;
    record.result.violations = {
        {"R7", "<!--<script></script><b id=injected>", 1'000'000'000},
        {"Q3", fmt::format("message {} of queue {} came back", receipt.seq.value, receipt.queue.value), violated_ns},
        {"Q14", "wrong counters: " + to_string(*status), 2 * violated_ns}};
    record.result.violation_count = 3;
    return fmt::format("{}/{}", removal->queue, receipt.seq.value);
}

void expect_story_at_opening(const Seen& seen, const std::string& message) {
    const json& opening = seen.notes["opening"];
    EXPECT_EQ(opening["verdict"], fmt::format("Failed. Q3 violated: “{}”", guarantee_in_words("Q3")));
    EXPECT_EQ(opening["title"], "Story of message " + message);
    EXPECT_EQ(opening["current"], json::array({"Q3 violated"}));
    const std::string steps = opening["steps"].dump();
    size_t at = 0;
    for (const char* step : {"Sent by c", "Received by c", "Deleted by c", "Partition", "Q3 violated"}) {
        at = steps.find(step, at);
        EXPECT_NE(at, std::string::npos) << step << " in " << steps;
    }
    EXPECT_TRUE(holds(opening["text"], "(native)"));
    for (const char* word : {"network", "not running", "leader", "outcome unknown", "leased", "zoom in"}) {
        EXPECT_TRUE(holds(opening["legend"], word)) << word;
    }
}

void expect_violations(const Seen& seen, const std::string& message) {
    const json& pressed = seen.notes["violations"];
    ASSERT_EQ(pressed.size(), 3u);
    EXPECT_EQ(pressed[0]["title"], "R7 violated at 1.000000 s");
    EXPECT_TRUE(holds(pressed[0]["text"], seen.record.result.violations[0].text));
    EXPECT_EQ(pressed[0]["injected"], 0);
    EXPECT_EQ(pressed[0]["drawing"]["violations"], json::array({"R7 violated"}));
    EXPECT_NEAR(pressed[0]["drawing"]["from"].get<double>() + span(pressed[0]["drawing"]) / 2, 1'000'000, 1);
    EXPECT_EQ(pressed[1]["title"], "Story of message " + message);
    EXPECT_EQ("wrong counters: " + pressed[2]["first_pre"].get<std::string>(), seen.record.result.violations[2].text);
}

void expect_keys_and_theme(const Seen& seen) {
    const json& found = seen.notes["found"];
    EXPECT_EQ(found["focused"], "filter");
    EXPECT_EQ(found["title"], "Story of message " + found["name"].get<std::string>());
    const json& theme = seen.notes["theme"];
    EXPECT_GT(std::abs(theme["first"][0].get<int>() - theme["other"][0].get<int>()), 200) << theme;
}

TEST(View, a_browser_shows_a_run_of_fifty_thousand_events) {
    const std::string browser = find_browser();
    if (browser.empty()) GTEST_SKIP() << "no Chromium here: apt-get install chromium";
    const Result<RunPlan> plan = RunPlan::parse(busy_plan);
    ASSERT_TRUE(plan.has_value()) << plan.error().to_string();
    Seen seen;
    seen.record = record_run(*plan);
    const std::string message = add_violations(seen.record);
    ASSERT_FALSE(message.empty());
    ASSERT_NO_FATAL_FAILURE(open_in_browser(seen, browser, ""));
    expect_story_at_opening(seen, message);
    expect_drawn_in_time(seen);
    expect_all_kinds_of_things(seen);
    expect_zoom(seen);
    expect_filter(seen);
    expect_details(seen);
    expect_faults(seen);
    expect_violations(seen, message);
    expect_keys_and_theme(seen);
}

TEST(View, a_browser_shows_the_verdict_of_a_passing_run) {
    const std::string browser = find_browser();
    if (browser.empty()) GTEST_SKIP() << "no Chromium here: apt-get install chromium";
    const Result<RunPlan> plan = RunPlan::parse("seed 1\nchaos_ms 1000\nweight_send 1\nweight_receive 1\n");
    ASSERT_TRUE(plan.has_value()) << plan.error().to_string();
    Seen seen;
    seen.record = record_run(*plan);
    ASSERT_NO_FATAL_FAILURE(open_in_browser(seen, browser, "#opening"));
    const json& opening = seen.notes["opening"];
    EXPECT_EQ(opening["verdict"], "Passed. No guarantee was broken.");
    EXPECT_EQ(opening["title"], "This run");
    EXPECT_EQ(opening["faults"], json::array());
    EXPECT_EQ(opening["drawing"]["until"], seen.page["end"]);
}

}  // namespace
}  // namespace quern::harness
