// Tests the text of plans as people write it, and that its reference page is true.
#include <fmt/format.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <sstream>

#include "harness/plan/drill.h"
#include "harness/plan/oddities.h"
#include "harness/plan/plan_lines.h"
#include "harness/plan/plan_reference.h"
#include "harness/plan/roles.h"
#include "harness/run/runner.h"
#include "tests/paths.h"

namespace quern::harness {
namespace {

std::string printed_in_full(const std::string& text) {
    const Result<RunPlan> plan = RunPlan::parse(text);
    EXPECT_TRUE(plan.has_value()) << plan.error().detail;
    return plan ? plan->to_string() : "";
}

std::string parse_error_of(const std::string& text) {
    const Result<RunPlan> plan = RunPlan::parse(text);
    return plan ? "no error" : plan.error().detail;
}

std::string source_file_text(const std::filesystem::path& path) {
    std::stringstream text;
    text << std::ifstream(tests::source_folder() / path).rdbuf();
    return text.str();
}

TEST(PlanText, units_and_names_mean_what_bare_numbers_do) {
    const std::pair<const char*, const char*> same[] = {
        {"chaos_ms 1.5s\nsettle_ms 2m\nlatency_us 2ms\nping_ms 300 ms",
         "chaos_ms 1500\nsettle_ms 120000\nlatency_us 2000\nping_ms 300"},
        {"segment_kib 2MiB\ndisk_mib 1GiB\nbody_bytes_max 1.5KiB",
         "segment_kib 2048\ndisk_mib 1024\nbody_bytes_max 1536"},
        {"late_answers 30%\ndeep_per_million 0.5%", "late_answers 30\ndeep_per_million 5000"},
        {"fifo on\nsqs_json on\nnative off\nfault_points on", "fifo 1\nsqs_json 1\nnative 0\nfault_points 1"},
        {"drill overload", "drill 1"},
        {"drill hand-over", "drill 8"},
        {"drill grow_and_shrink", "drill 24"},
        {"limit_linger 2s\nlimit_append_bytes_max 4KiB", "limit_linger 2000\nlimit_append_bytes_max 4096"},
        {"fault clock_jump at=1s for=500ms a=s1 ms=-1h\nfault 1 kill a=s2",
         "fault 2 clock_jump at=1 for=0.5 a=s1 ms=-3600000\nfault 1 kill a=s2"},
        {"aim kill state=purge delay_us=2ms for=1m", "aim 1 kill state=purge delay_us=2000 for=60"},
        {"attack park_polls at=250ms for=2s", "attack 1 park_polls at=0.25 for=2"},
        {"scripted on\nop c1#1 at=5ms send body=1KiB,delay=2s",
         "scripted 1\nop c1#1 at=0.005 send body=1024,delay=2000"}};
    for (const auto& [with_units, bare] : same)
        EXPECT_EQ(printed_in_full(with_units), printed_in_full(bare)) << with_units;
    EXPECT_EQ(RunPlan::parse("chaos_ms 1.5s").value().chaos_ms, 1'500);
    EXPECT_EQ(RunPlan::parse("fault kill at=1.000000001 a=s1").value().faults.faults[0].at.ns, 1'000'000'001);
}

TEST(PlanText, is_read_as_editors_save_it) {
    const std::string plain = printed_in_full("clients 3\nfault 1 kill at=1 a=s1\n");
    for (const char* saved : {"clients 3\r\nfault 1 kill at=1 a=s1\r\n", "clients 3\rfault 1 kill at=1 a=s1",
                              "\xEF\xBB\xBF"
                              "clients 3\nfault 1 kill at=1 a=s1",
                              "  # café\n\n\tclients\t3\t# few  \n   fault  1\tkill at=1 a=s1  "}) {
        EXPECT_EQ(printed_in_full(saved), plain) << saved;
    }
}

TEST(PlanText, a_mistake_is_named_with_its_line_and_the_remedy) {
    const std::pair<const char*, const char*> mistakes[] = {
        {"cleints 3", "did you mean clients?"},
        {"chaos 5s", "did you mean chaos_ms?"},
        {"clients = 3", "without '='"},
        {"clients", "the value is missing"},
        {"clients 1 2", "is not a whole number"},
        {"clients 0", "give 1 to 150"},
        {"queues 99999999999999999999999", "out of range"},
        {"chaos_ms -1s", "out of range"},
        {"chaos_ms 5KiB", "is not a time"},
        {"chaos_ms 500us", "whole number of milliseconds"},
        {"fifo 2", "on or off"},
        {"drill 28", "0 to 27"},
        {"drill overlaod", "did you mean overload?"},
        {"limit_users_max 5", "give 6 to"},
        {"seed 2", "already set in line 1"},
        {"replication 5", "must not exceed storage_nodes (3)"},
        {"election_ms 100", "must be less than election_ms"},
        {"native off", "no protocol is on"},
        {"fault", "the kind of fault is missing"},
        {"fault crash a=s1", "Valid: clog, partition,"},
        {"fault slow_link a=s1 b=s2 factr=100", "did you mean factor?"},
        {"fault kill a=s1 factor=3", "kill: unknown parameter 'factor'"},
        {"fault kill a=s1 at=1 at=2", "given twice"},
        {"fault kill a=s1 at=-0.5", "out of range"},
        {"fault kill a=s1, s2", "is not NAME=VALUE"},
        {"fault kill a=s1,c2", "clients cannot crash"},
        {"fault kill a=s4", "no machine 's4'"},
        {"fault kill a=leader", "@leader"},
        {"fault kill a=@leaders", "did you mean @leader?"},
        {"fault bit_rot a=s1 file=log", "Valid: superblock, wal, snapshots, bodies"},
        {"fault reset a=s1 b=s2 percent=101", "0 to 100%"},
        {"aim kill state=elections", "did you mean election?"},
        {"aim kill state=election nht=2", "unknown parameter 'nht'"},
        {"attack flood", "Valid: reuse_tokens,"},
        {"attack park_polls as=admin", "Valid: nobody,"},
        {"op c1#1 at=0 purge", "scripted on"},
        {"op c1#1 at=0 sned body=1", "did you mean send?"},
        {"op c1#1 at=0 send body=1 wait=5", "does not apply to send"}};
    for (const auto& [line, words] : mistakes) {
        const std::string error = parse_error_of(fmt::format("seed 1\r\n\n{}\nhands 2\n", line));
        EXPECT_TRUE(error.starts_with("line 3: ")) << line << ": " << error;
        EXPECT_NE(error.find(words), std::string::npos) << line << ": " << error;
    }
    EXPECT_NE(parse_error_of("# only a comment\n").find("empty"), std::string::npos);
    EXPECT_NE(parse_error_of("\xFF\xFEs").find("UTF-16"), std::string::npos);
    EXPECT_NE(parse_error_of(std::string("seed 1\n\0", 8)).find("binary"), std::string::npos);
    const std::string drift = "fault clock_drift for=1 a=s1 ppb=300000000\n";
    EXPECT_TRUE(parse_error_of(drift + drift).starts_with("line 2: "));
}

TEST(PlanText, gets_the_default_workload_only_if_it_has_no_other) {
    const auto sends = [](const std::string& text) { return RunPlan::parse(text).value().weights[0] > 0; };
    EXPECT_TRUE(sends("fault kill a=s1"));
    EXPECT_TRUE(sends("features 1"));
    for (const char* own : {"weight_receive 1", "weight_purge 0", "scripted on", "drill overload", "attack park_polls",
                            "# L2: late\n# 1 faults, drawn operations.\nfault 1 kill a=s1"}) {
        EXPECT_FALSE(sends(own)) << own;
    }
    EXPECT_FALSE(sends(RunPlan{}.to_short_string()));
    EXPECT_FALSE(sends(RunPlan{}.to_string()));
}

TEST(PlanText, every_saved_plan_tests_something_and_is_printed_as_it_was_read) {
    size_t plans = 0;
    for (const auto& entry :
         std::filesystem::directory_iterator(std::string(tests::source_folder()) + "/tests/seeds/plans")) {
        const Result<RunPlan> plan = RunPlan::parse(source_file_text(entry.path()));
        ASSERT_TRUE(plan.has_value()) << entry.path() << ": " << plan.error().detail;
        EXPECT_EQ(why_nothing_is_tested(*plan), "") << entry.path();
        EXPECT_EQ(printed_in_full(plan->to_short_string()), plan->to_string()) << entry.path();
        ++plans;
    }
    EXPECT_GT(plans, 100u);
}

TEST(PlanText, holds_every_operation_that_the_workload_makes) {
    const RunPlan plan = RunPlan::parse(
                             "features on\nmessage_attributes on\npartitions on\nsize_limits on\nthink_ms "
                             "10\nwait_ms_max 0\nchaos_ms 3s")
                             .value();
    RunPlan listed;
    listed.scripted = 1;
    RunOptions options;
    options.written = [&listed](const PlannedOperation& op) { listed.operations.push_back(op); };
    run(plan, std::move(options));
    EXPECT_GT(listed.operations.size(), 500u);
    EXPECT_TRUE(printed_in_full(listed.to_short_string()) == listed.to_string());
}

TEST(PlanReference, has_every_setting_with_its_default_and_range) {
    std::vector<ReferenceRow> rows = limit_rows();
    for (const ReferenceSection& section : setting_sections())
        rows.insert(rows.end(), section.rows.begin(), section.rows.end());
    RunPlan defaults;
    const std::vector<Knob> knobs = knobs_of(defaults);
    EXPECT_EQ(rows.size(), knobs.size() + 1) << "each has one row, and so has the seed";
    for (const Knob& knob : knobs) {
        const auto row = std::ranges::find(rows, knob.name, &ReferenceRow::name);
        ASSERT_TRUE(row != rows.end()) << knob.name;
        EXPECT_EQ(row->range, range_text(knob.range)) << knob.name;
        EXPECT_NE(row->meaning, "") << knob.name;
        if (knob.name.starts_with("limit_")) continue;
        EXPECT_EQ(row->default_value, value_text(*knob.value, knob.range.unit)) << knob.name;
    }
}

TEST(PlanReference, has_every_kind_with_its_parameters) {
    const std::string page = source_file_text("docs/formats/plan.md");
    for (size_t i = 0; i < sim::fault_kind_count; ++i) {
        const auto kind = static_cast<sim::FaultKind>(i);
        const size_t at = page.find(fmt::format("`{}`", sim::fault_kind_name(kind)), page.find("| Kind | Needs"));
        ASSERT_NE(at, std::string::npos) << sim::fault_kind_name(kind);
        const std::string row = page.substr(at, page.find('\n', at) - at);
        for (const LineParameter& parameter : parameters_of(kind)) {
            EXPECT_NE(row.find(fmt::format("`{}`", parameter.name)), std::string::npos)
                << row << " lacks " << parameter.name;
        }
    }
    std::vector<std::string> words(fault_roles.begin(), fault_roles.end());
    for (size_t i = 0; i < drill_count; ++i) words.push_back(value_text(static_cast<int64_t>(i), Unit::drill));
    for (size_t i = 0; i < hostile::habit_count; ++i)
        words.emplace_back(hostile::habit_name(static_cast<hostile::Habit>(i)));
    for (size_t i = 1; i < protocol_state_count; ++i)
        words.emplace_back(protocol_state_name(static_cast<ProtocolState>(i)));
    for (const std::string& word : words) EXPECT_NE(page.find("`" + word + "`"), std::string::npos) << word;
}

TEST(PlanReference, its_examples_are_valid_and_draw_no_warning) {
    constexpr std::string_view fence = "```text\n";
    size_t examples = 0;
    for (const char* path : {"docs/formats/plan.md", "docs/testing/faults.md"}) {
        const std::string page = source_file_text(path);
        for (size_t at = page.find(fence); at != std::string::npos; at = page.find(fence, at)) {
            at += fence.size();
            const std::string example = page.substr(at, page.find("```", at) - at);
            if (example.find("[NUMBER]") != std::string::npos) continue;
            const Result<RunPlan> plan = RunPlan::parse(example);
            ASSERT_TRUE(plan.has_value()) << path << ": " << plan.error().detail;
            EXPECT_EQ(oddities(*plan), std::vector<std::string>{}) << example;
            ++examples;
        }
    }
    EXPECT_GE(examples, 4u);
}

}  // namespace
}  // namespace quern::harness
