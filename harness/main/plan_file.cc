#include <cstdio>
#include <fstream>
#include <map>
#include <sstream>

#include <CLI/CLI.hpp>

#include "harness/main/commands.h"

#include "harness/plan/oddities.h"

namespace quern::harness {

std::optional<std::string> read_text_file(const std::string& path) {
    std::ifstream file(path, std::ios::binary);
    std::stringstream text;
    text << file.rdbuf();
    if (!file) return std::nullopt;
    return text.str();
}

bool write_text_file(const std::string& path, const std::string& text) {
    std::ofstream file(path, std::ios::binary);
    file << text;
    file.close();
    if (file) return true;
    std::fprintf(stderr, "%s cannot be written\n", path.c_str());
    return false;
}

bool write_between_marks(const std::string& path, const std::string& name, const std::string& text) {
    const std::string begins = "<!-- " + name + " begin -->\n";
    std::string whole = read_text_file(path).value_or("");
    const size_t begin = whole.find(begins);
    const size_t end = whole.find("<!-- " + name + " end -->", begin);
    if (end == std::string::npos) {
        std::fprintf(stderr, "%s lacks the markers for the table of %s\n", path.c_str(), name.c_str());
        return false;
    }
    const size_t from = begin + begins.size();
    return write_text_file(path, whole.replace(from, end - from, "\n" + text + "\n"));
}

void add_shape_option(CLI::App& command, PlanKind& kind) {
    const std::map<std::string, PlanKind> kinds{{"swarm", PlanKind::swarm},     {"small", PlanKind::small},
                                                {"members", PlanKind::members}, {"moves", PlanKind::moves},
                                                {"parts", PlanKind::parts},     {"features", PlanKind::features}};
    command
        .add_option(
            "--shape", kind,
            "what seeds generate: everything (swarm), faults in a three-node cluster (small), membership changes "
            "(members), queue moves (moves), a hot queue (parts), or FIFO queues and dead letters (features)")
        ->transform(CLI::CheckedTransformer(kinds))
        ->option_text("NAME=swarm");
}

void add_hostile_option(CLI::App& command, uint32_t& per_cent) {
    command.add_option("--hostile", per_cent, "percentage of seeds with hostile clients")
        ->check(CLI::Range(0, 100))
        ->capture_default_str();
}

void add_plan_options(CLI::App& command, PlanSource& source) {
    command.add_option("seed", source.seed, "which");
    command.add_option("--plan", source.file,
                       "read a plan from a file, as `plan` prints it; a seed overrides the plan's own");
    command.add_flag("--no-faults", source.no_faults, "inject no faults");
    command.add_option("--aim", source.aims, "add a fault that triggers in a given state, KIND@STATE; may be repeated")
        ->allow_extra_args(false);
    command.add_option("--weigh", source.weights,
                       "generate the plan with these weights, NAME=PER_CENT,…, as a steered campaign reports them");
    add_shape_option(command, source.kind);
    add_hostile_option(command, source.hostile);
}

namespace {

std::optional<RunPlan> plan_of(const PlanSource& source) {
    if (source.file.empty()) {
        const Result<SwarmWeights> weights = SwarmWeights::parse(source.weights);
        if (!weights) {
            std::fprintf(stderr, "--weigh: %s\n", weights.error().detail.c_str());
            return std::nullopt;
        }
        return swarm_plan(source.seed, {!source.no_faults, source.kind, source.hostile, *weights});
    }
    const auto text = read_text_file(source.file);
    if (!text) {
        std::fprintf(stderr, "%s cannot be read\n", source.file.c_str());
        return std::nullopt;
    }
    Result<RunPlan> plan = RunPlan::parse(*text);
    if (!plan) {
        std::fprintf(stderr, "%s: %s\n", source.file.c_str(), plan.error().to_string().c_str());
        return std::nullopt;
    }
    for (const std::string& odd : oddities(*plan))
        std::fprintf(stderr, "%s: warning: %s\n", source.file.c_str(), odd.c_str());
    if (source.seed != 0) plan->seed = source.seed;
    return std::move(*plan);
}

}  // namespace

std::optional<RunPlan> find_plan(const PlanSource& source) {
    if (source.file.empty() && source.seed == 0) {
        std::fprintf(stderr, "give a seed, or --plan FILE\n");
        return std::nullopt;
    }
    if (!source.weights.empty() && !source.file.empty()) {
        std::fprintf(stderr, "--weigh needs a seed and cannot be used with --plan, which is already generated\n");
        return std::nullopt;
    }
    std::optional<RunPlan> plan = plan_of(source);
    for (const std::string& text : source.aims) {
        const auto cell = CoverageCell::parse(text);
        if (!cell || !can_aim(*cell)) {
            std::fprintf(stderr, "--aim: give KIND@STATE, as power_loss@snapshot_writing, not %s\n", text.c_str());
            return std::nullopt;
        }
        if (plan) add_aim(*plan, *cell);
    }
    return plan;
}

}  // namespace quern::harness
