#include "system/cli/queue/apply_command.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "system/cli/queue/queues_apply.h"
#include "system/cli/session.h"
#include "system/json/answers.h"

namespace quern::cli {

namespace {

// `what` is "queue jobs".
void print_applied_line(const std::string& what, bool is_new, const std::vector<std::string>& keys, bool dry_run) {
    if (is_new) {
        fmt::print("{} {}\n", dry_run ? "would create" : "created", what);
    } else if (keys.empty()) {
        fmt::print("{} is unchanged\n", what);
    } else {
        fmt::print("{} {}: {}\n", dry_run ? "would change" : "changed", what, fmt::join(keys, ", "));
    }
}

void print_applied(const ApplyReport& report, bool dry_run) {
    for (const PlannedQueue& plan : report.done)
        print_applied_line("queue " + plan.declared->name, plan.is_new, plan.changed_keys, dry_run);
    for (const PlannedTopic& plan : report.topics) {
        const std::string& topic = plan.declared->name;
        print_applied_line("topic " + topic, plan.is_new, plan.changed_keys, dry_run);
        for (const PlannedSubscription& one : plan.subscriptions) {
            print_applied_line(fmt::format("subscription of {} to {}", one.declared->queue, topic), !one.serial,
                               one.changed_keys, dry_run);
        }
    }
    if (!report.error) fmt::print("{}\n", dry_run ? "dry run: nothing was changed" : summary_of(report));
}

json::Json empty_apply_lists() {
    return {{"created", json::Json::array()}, {"changed", json::Json::array()}, {"unchanged", json::Json::array()}};
}

// `name` is a string, or an object that names a subscription.
void add_to_apply_lists(json::Json& lists, json::Json name, bool is_new, const std::vector<std::string>& keys) {
    if (keys.empty()) return lists[is_new ? "created" : "unchanged"].push_back(std::move(name));
    json::Json changed = name.is_object() ? std::move(name) : json::Json{{"name", std::move(name)}};
    changed["keys"] = keys;
    lists["changed"].push_back(std::move(changed));
}

void print_applied_json(const QueuesFile& file, const ApplyReport& report, bool dry_run) {
    json::Json result = report.error ? json::of_error(*report.error) : json::Json::object();
    result["dry_run"] = dry_run;
    result.update(empty_apply_lists());
    for (const PlannedQueue& plan : report.done)
        add_to_apply_lists(result, plan.declared->name, plan.is_new, plan.changed_keys);
    if (!file.topics.empty()) {
        result["topics"] = empty_apply_lists();
        result["subscriptions"] = empty_apply_lists();
    }
    for (const PlannedTopic& plan : report.topics) {
        add_to_apply_lists(result["topics"], plan.declared->name, plan.is_new, plan.changed_keys);
        for (const PlannedSubscription& one : plan.subscriptions) {
            add_to_apply_lists(result["subscriptions"],
                               {{"topic", plan.declared->name}, {"queue", one.declared->queue}}, !one.serial,
                               one.changed_keys);
        }
    }
    fmt::print("{}\n", json::text_of(result));
}

Result<int> apply_file(const GlobalOptions& global, const std::string& path, bool dry_run) {
    const Result<QueuesFile> file = read_queues_file(path);
    if (!file) return fail(file.error());
    Result<std::unique_ptr<Session>> session = Session::open(global);
    if (!session) return fail(std::move(session.error()));
    const ApplyReport report = apply_queues(
        *file, [&](wire::Request request) { return (*session)->ask(std::move(request)); }, dry_run);
    if (global.json) {
        print_applied_json(*file, report, dry_run);
        return report.error ? 1 : 0;
    }
    print_applied(report, dry_run);
    if (report.error) return fail(*report.error);
    return 0;
}

}  // namespace

void add_apply_command(CLI::App& group, Commands& commands) {
    auto path = std::make_shared<std::string>();
    auto dry_run = std::make_shared<bool>(false);
    CLI::App* command =
        commands.add(group, "apply", "Create and update the queues and topics that a file declares",
                     "  quern queue apply queues.toml --dry-run\n"
                     "  quern queue apply - <<END\n"
                     "  [[queues]]\n"
                     "  name = \"jobs\"\n"
                     "  visibility = \"5m\"\n"
                     "  tags = { team = \"billing\" }\n"
                     "  END\n"
                     "The keys are name, tags, policy and the options of `quern queue create`.\n"
                     "A [[topics]] table has those of `quern topic create`. Each [[topics.subscriptions]]\n"
                     "below it has queue, and may have raw, filter, filter_scope and dead_letter_queue.\n"
                     "Whatever the file omits stays as it is.\n");
    command->add_option("file", *path, "a TOML file; - reads standard input")->required();
    command->add_flag("--dry-run", *dry_run, "show what would change, and change nothing");
    commands.run(command, [path, dry_run](const GlobalOptions& global) { return apply_file(global, *path, *dry_run); });
}

}  // namespace quern::cli
