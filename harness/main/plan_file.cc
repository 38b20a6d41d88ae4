#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <fstream>
#include <memory>

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <CLI/CLI.hpp>

#include "harness/campaign/campaign.h"
#include "harness/main/commands.h"
#include "harness/plan/oddities.h"
#include "system/base/text_encoding.h"
#include "system/cli/typed_options.h"

namespace quern::harness {

namespace {

// Stops early at binary input, which may be endless.
Result<std::string> read_until_binary(const std::string& path, size_t bytes_max) {
    const auto unreadable = [] {
        return fail(ErrorCode::io_failed, fmt::format("cannot be read: {}", std::strerror(errno)));
    };
    std::FILE* opened = path == "-" ? stdin : std::fopen(path.c_str(), "rb");
    if (opened == nullptr) return unreadable();
    const std::shared_ptr<std::FILE> file(opened,
                                          [](std::FILE* done) { return done == stdin ? 0 : std::fclose(done); });
    std::string text;
    std::array<char, 65'536> chunk{};
    for (size_t size = 0; (size = std::fread(chunk.data(), 1, chunk.size(), opened)) > 0;) {
        text.append(chunk.data(), size);
        if (std::memchr(chunk.data(), 0, size) != nullptr) break;
        if (text.size() > bytes_max)
            return fail(ErrorCode::invalid_argument, fmt::format("it has more than {} MiB", bytes_max >> 20));
    }
    if (std::ferror(opened) != 0) return unreadable();
    return text;
}

}  // namespace

std::optional<std::string> read_text_file(const std::string& path) {
    Result<std::string> text = read_until_binary(path, 128 << 20);
    if (text) text = decode_saved_text(*text, path);
    if (text) return std::move(*text);
    if (text.error().code != ErrorCode::io_failed) fmt::print(stderr, "{}: {}\n", path, text.error().detail);
    return std::nullopt;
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
    const std::vector<std::string> shapes(plan_kind_names.begin(), plan_kind_names.end());
    const auto choose = [&kind](const std::string& name) {
        kind = static_cast<PlanKind>(std::ranges::find(plan_kind_names, name) - plan_kind_names.begin());
    };
    command
        .add_option_function<std::string>(
            "--shape", choose, fmt::format("the kind of run that every seed generates: {}", fmt::join(shapes, ", ")))
        ->check([shapes](const std::string& name) {
            return std::ranges::count(shapes, name) > 0 ? "" : unknown_word("shape", name, shapes);
        })
        ->option_text("NAME=swarm");
}

void add_hostile_option(CLI::App& command, uint32_t& per_cent) {
    cli::takes_percent(command.add_option("--hostile", per_cent, "percentage of seeds with hostile clients"))
        ->capture_default_str();
}

CLI::Option* add_seconds_option(CLI::App& command, const std::string& name, int64_t& seconds, const std::string& help) {
    return cli::takes_duration(command.add_option(name, seconds, help), 1000, {0, int64_t{365} * 86'400'000});
}

void add_plan_options(CLI::App& command, PlanSource& source) {
    CLI::Option* seed = command.add_option("seed", source.seed, "the seed; with --plan, it replaces the plan's own");
    cli::rewrite_option(seed->type_name("NUMBER"), [](const std::string& word) -> Result<std::string> {
        if (!word.ends_with(".plan")) return cli::plain_digits(parse_count(word));
        return fail(ErrorCode::invalid_argument, "is a file; give a number, or --plan " + shell_word(word));
    });
    command.add_option("--plan", source.file, "read a plan from this file (docs/formats/plan.md); - reads stdin");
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
    if (source.no_faults || source.kind != PlanKind::swarm || source.hostile != hostile_per_cent)
        fmt::print(stderr, "warning: --no-faults, --shape and --hostile have no effect on a plan from a file\n");
    std::optional<RunPlan> plan = read_plan_file(source.file);
    if (plan && source.seed != 0) plan->set_seed(source.seed);
    return plan;
}

}  // namespace

std::optional<RunPlan> read_plan_file(const std::string& path) {
    const std::string name = path == "-" ? "stdin" : path;
    Result<RunPlan> plan = read_until_binary(path, 64 << 20).and_then(RunPlan::parse);
    if (!plan) {
        fmt::print(stderr, "{}: {}\n", name, plan.error().detail);
        return std::nullopt;
    }
    for (const std::string& odd : oddities(*plan)) fmt::print(stderr, "{}: warning: {}\n", name, odd);
    return std::move(*plan);
}

std::string source_arguments(const PlanSource& source, uint64_t seed) {
    std::string text = seed_arguments(
        seed, {.faults = !source.no_faults, .kind = source.kind, .plan_file = source.file, .hostile = source.hostile});
    if (!source.weights.empty()) text += " --weigh " + source.weights;
    for (const std::string& aim : source.aims) text += " --aim " + aim;
    return text;
}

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
