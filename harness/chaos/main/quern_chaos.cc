// quern-chaos runs rounds of the simulator's workload and checkers against real quernd processes.
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <filesystem>

#include <fmt/format.h>
#include <CLI/CLI.hpp>

#include "harness/chaos/abilities.h"
#include "harness/chaos/delay_line.h"
#include "harness/chaos/main/job_commands.h"
#include "harness/chaos/own_mounts.h"
#include "harness/chaos/report.h"
#include "harness/chaos/round_plan.h"
#include "system/base/version.h"
#include "system/cli/typed_options.h"
#include "system/os/process/signals.h"

namespace quern::harness::chaos {

namespace {

namespace fs = std::filesystem;

constexpr int exit_failed = 1;
constexpr int exit_usage = 2;

struct RunCommand {
    uint32_t rounds = 20;
    int64_t seconds = 30;
    uint64_t seed = 1;
    uint32_t nodes = 3;
    std::string keep;
    std::string faults = "all";
    std::string program;
    std::string bug;
    bool json = false;
    bool loopback = false;
    bool all_must_strike = false;
    bool whole_logs = false;
    bool stop_at_first = false;
};

// Returns the path of a program in this program's folder, such as quernd-chaos.
std::string beside_this(const char* name) {
    std::error_code error;
    const fs::path self = fs::read_symlink("/proc/self/exe", error);
    return error ? name : (self.parent_path() / name).string();
}

// Reads "kill,pause", "all", "all,join" or "none". Returns false, after a line on stderr, if a name is unknown.
bool parse_fault_classes(const std::string& text, std::set<FaultClass>& classes) {
    if (text == "none") return true;
    for (const std::string& name : split_list(text)) {
        if (name == "all") {
            classes.merge(usual_fault_classes());
            continue;
        }
        const auto fault_class = fault_class_from(name);
        if (!fault_class) {
            std::string known;
            for (size_t i = 0; i < fault_class_count; ++i) {
                known += " " + std::string(fault_class_name(static_cast<FaultClass>(i)));
            }
            fmt::print(stderr, "quern-chaos: --faults: unknown fault {}; the faults are{}\n", name, known);
            return false;
        }
        classes.insert(*fault_class);
    }
    return true;
}

// Returns false, after a line on stderr, if so few nodes cannot go through the changes of members that are wanted.
bool has_nodes_for(const std::set<FaultClass>& wanted, uint32_t nodes) {
    if (std::ranges::none_of(wanted, changes_members)) return true;
    const bool only_shrinks = wanted.contains(FaultClass::drain) && !wanted.contains(FaultClass::join);
    const uint32_t least = changing_nodes_min + (only_shrinks ? 1 : 0);
    if (nodes < least) fmt::print(stderr, "quern-chaos: --faults: these need --nodes {} or more\n", least);
    return nodes >= least;
}

class Runner {
public:
    explicit Runner(const RunCommand& command) : command_(command) {}

    int run() {
        std::set<FaultClass> wanted;
        if (!parse_fault_classes(command_.faults, wanted) || !has_nodes_for(wanted, command_.nodes)) return exit_usage;
        Result<std::unique_ptr<os::OsEnv>> opened = os::OsEnv::open({});
        if (!opened) return complain(opened.error());
        if (!make_folder(base() + "/try")) return exit_failed;
        const Abilities abilities = find_abilities(**opened, wanted, base() + "/try", !command_.loopback);
        campaign_.skipped = abilities.skipped;
        for (const std::string& skipped : abilities.skipped) say("skipped: " + skipped + "\n");
        os::StopSignals signals(**opened, [this](int) {
            interrupted_ = true;
            if (round_ != nullptr) round_->interrupt();
        });
        for (uint32_t i = 0; i < command_.rounds && !interrupted_; ++i) {
            if (!one_round(**opened, abilities, i)) return exit_failed;
            if (command_.stop_at_first && !campaign_.good()) break;
        }
        std::error_code ignored;
        fs::remove_all(base() + "/try", ignored);
        if (command_.keep.empty()) fs::remove(base(), ignored);
        fmt::print("{}", command_.json ? campaign_json(campaign_) + "\n" : campaign_text(campaign_));
        const std::string never = campaign_.never_struck(abilities.classes);
        const bool lacks = command_.all_must_strike && !never.empty();
        if (lacks) say("PROBLEM of the test: these faults struck in no round: " + never + "\n");
        return campaign_.good() && !interrupted_ && !lacks ? 0 : exit_failed;
    }

private:
    void say(const std::string& text) const {
        fmt::print(command_.json ? stderr : stdout, "{}", text);
        std::fflush(command_.json ? stderr : stdout);
    }
    static int complain(const Error& error) {
        fmt::print(stderr, "quern-chaos: {}\n", error.to_string());
        return exit_failed;
    }

    // Returns the folder for the files that rounds leave behind.
    std::string base() const {
        return command_.keep.empty() ? fmt::format("/tmp/quern-chaos-{}", ::getpid())
                                     : fs::absolute(command_.keep).lexically_normal().string();
    }
    // Makes an empty folder. Returns false, after a line on stderr, if that fails.
    static bool make_folder(const std::string& folder) {
        std::error_code error;
        fs::remove_all(folder, error);
        fs::create_directories(folder, error);
        if (error) fmt::print(stderr, "quern-chaos: {}: {}\n", folder, error.message());
        return !error;
    }
    RoundResult execute(os::OsEnv& os, const RoundOptions& options) {
        Round round(os, options);
        round_ = &round;
        RoundResult result = round.execute();
        round_ = nullptr;
        return result;
    }

    bool one_round(os::OsEnv& os, const Abilities& abilities, uint32_t number) {
        RoundPlanOptions plan;
        plan.seed = command_.seed + number;
        plan.nodes = command_.nodes;
        plan.length_ms = command_.seconds * 1'000;
        plan.classes = abilities.classes;
        plan.whole_logs = command_.whole_logs;
        RoundOptions options;
        options.plan = make_round_plan(plan);
        options.changes = make_member_changes(plan);
        options.namespaces = abilities.namespaces;
        options.network = abilities.network;
        options.nodes.program = command_.program;
        options.nodes.planted_bug = command_.bug;
        options.small_disk = abilities.small_disk;
        options.disk_program = abilities.disk_program;
        options.folder = fmt::format("{}/seed-{}", base(), plan.seed);
        if (!make_folder(options.folder)) return false;
        const RoundResult result = execute(os, options);
        say(round_text(number + 1, result));
        if (!result.good()) say(failure_text(result, options));
        std::error_code ignored;
        if (result.good() && command_.keep.empty()) fs::remove_all(options.folder, ignored);
        campaign_.rounds.push_back(result);
        return true;
    }

    const RunCommand& command_;
    Campaign campaign_;
    Round* round_ = nullptr;
    bool interrupted_ = false;
};

void add_run(CLI::App& app, RunCommand& command) {
    CLI::App* run = app.add_subcommand("run", "Run rounds against real nodes, report violations");
    run->footer(
        "Example: quern-chaos run --rounds 20 --seconds 30 --seed 7\n"
        "Exit status: 0 passed, 1 violation or interrupted, 2 usage error.");
    run->add_option("--rounds", command.rounds, "number of rounds; round n has seed S + n - 1")->capture_default_str();
    cli::takes_duration(
        run->add_option("--seconds", command.seconds, "length of the workload and faults in each round"), 1000,
        {1000, 86'400'000})
        ->capture_default_str();
    run->add_option("--seed", command.seed, "seed of the first round")->capture_default_str();
    run->add_option("--nodes", command.nodes, "number of nodes in the cluster")
        ->check(CLI::Range(1, 7))
        ->capture_default_str();
    run->add_option("--faults", command.faults, "none, or comma-separated names; all excludes join, drain and wipe")
        ->capture_default_str();
    run->add_option("--keep", command.keep, "directory in which to keep the files of each round");
    run->add_option("--program", command.program,
                    "the node program to run; default: quernd-chaos next to this program");
    run->add_option("--bug", command.bug, "plant a bug (quernd-planted only)");
    run->add_flag("--loopback", command.loopback, "use relays instead of network namespaces for links");
    run->add_flag("--all-must-strike", command.all_must_strike,
                  "fail unless every fault that this machine supports was injected in some round");
    run->add_flag("--whole-logs", command.whole_logs,
                  "use large segments, so that each snapshot can be checked against its log");
    run->add_flag("--stop-at-first", command.stop_at_first, "stop at the first round that fails");
    run->add_flag("--json", command.json, "print one JSON object; other output goes to stderr");
}

int hold_back(const std::vector<std::string>& arguments) {
    const Result<DelayLineOptions> options = parse_delay_line(arguments);
    const Result<void> done = options ? run_delay_line(*options) : fail(options.error());
    fmt::print(stderr, "quern-chaos: {}\n", done.error().to_string());
    return options ? exit_failed : exit_usage;
}

}  // namespace

int main(int argc, char** argv) {
    CLI::App app{"Runs real Quern nodes under faults, with the simulator's workload and checkers."};
    app.require_subcommand(1);
    app.set_version_flag("--version", std::string("quern-chaos ") + program_version_and_commit);
    RunCommand command;
    add_run(app, command);
    JobCommands jobs(app);
    std::vector<std::string> line;
    CLI::App* delay_line = app.add_subcommand("delay-line", "Delay packets (used by `run`)");
    delay_line->add_option("arguments", line)->required();
    cli::accept_typed_values(app);
    try {
        app.parse(argc, argv);
    } catch (const CLI::ParseError& error) {
        return app.exit(error) == 0 ? 0 : exit_usage;
    }
    if (delay_line->parsed()) return hold_back(line);
    (void)own_mounts();  // if this fails, rounds skip what needs mounts
    if (jobs.chosen()) return jobs.run(beside_this("quernd"));
    if (command.program.empty()) command.program = beside_this("quernd-chaos");
    return Runner(command).run();
}

}  // namespace quern::harness::chaos

int main(int argc, char** argv) { return quern::harness::chaos::main(argc, argv); }
