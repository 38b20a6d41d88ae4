// quern cluster drain|undrain|remove|set|plan
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <charconv>

#include "system/base/duration_text.h"
#include "system/base/quantity.h"
#include "system/base/typed_words.h"
#include "system/cli/cluster/cluster_members.h"
#include "system/cli/cluster/cluster_output.h"
#include "system/cli/cluster/host_changes.h"
#include "system/cli/command.h"

namespace quern::cli {

namespace {

using metadata::NodeStateKind;
using metadata::Setting;

struct NodeOptions {
    std::string name;   // of a host, or the number of a node
    uint32_t node = 0;  // set once the name is known to be a number
    bool wait = false;
    bool lost = false;
};

int print_state(const GlobalOptions& global, NodeId node, NodeStateKind state, const std::string& sentence) {
    if (global.json) fmt::print("{{\"node\":{},\"state\":\"{}\"}}\n", node.value, state_name(state));
    if (!global.json) fmt::print("node {} {}\n", node.value, sentence);
    return 0;
}

Result<int> drain(Session& session, const GlobalOptions& global, const NodeOptions& options) {
    const NodeId node(options.node);
    Result<void> done = set_node_state(session, {node, NodeStateKind::draining});
    if (done && options.wait) done = wait_until_empty(session, node, false, global.json);
    if (!done) return fail(std::move(done.error()));
    return print_state(
        global, node, NodeStateKind::draining,
        options.wait
            ? fmt::format("holds no replicas and can be stopped; `quern cluster remove {}` removes it", node.value)
            : "is draining; `quern cluster plan` shows the progress");
}

Result<int> undrain(Session& session, const GlobalOptions& global, const NodeOptions& options) {
    Result<void> done = set_node_state(session, {NodeId(options.node), NodeStateKind::active});
    if (!done) return fail(std::move(done.error()));
    return print_state(global, NodeId(options.node), NodeStateKind::active, "is active");
}

// Has the groups of a node that is gone rebuilt from their other replicas.
Result<void> give_up(Session& session, NodeId node, bool quiet) {
    const Result<wire::ClusterStatusResponse> status =
        ask_who_is_gone(session, [node](const metadata::NodeRecord& known) { return known.id == node; });
    if (!status) return fail(status.error());
    const auto known = std::ranges::find(status->nodes, node, [](const auto& one) { return one.record.id; });
    if (known == status->nodes.end()) {
        return fail(Error(ErrorCode::not_found,
                          fmt::format("there is no node {}; `quern cluster status` lists the nodes", node.value))
                        .with_advice());
    }
    if (known->record.state == NodeStateKind::removed) return {};
    if (known->reachable) {
        return fail(
            Error(ErrorCode::invalid_argument,
                  fmt::format("node {0} answers, so it is not lost: `quern cluster drain {0} --wait` empties it",
                              node.value))
                .with_advice());
    }
    Result<void> lost = set_node_state(session, {node, NodeStateKind::lost});
    return lost ? wait_until_empty(session, node, true, quiet) : lost;
}

Result<int> remove(Session& session, const GlobalOptions& global, const NodeOptions& options) {
    const NodeId node(options.node);
    Result<void> done = options.lost ? give_up(session, node, global.json) : Result<void>();
    if (done) done = set_node_state(session, {node, NodeStateKind::removed, options.lost});
    if (!done) return fail(std::move(done.error()));
    return print_state(global, node, NodeStateKind::removed,
                       "is removed; if it is still running, it will stop by itself");
}

using NodeAction = Result<int> (*)(Session&, const GlobalOptions&, const NodeOptions&);

std::shared_ptr<NodeOptions> on_node(CLI::App* command, Commands& commands, NodeAction action, HostChange change) {
    auto options = std::make_shared<NodeOptions>();
    command
        ->add_option("node", options->name,
                     "a node id, or a host for all its nodes, as `quern cluster status` shows them")
        ->required();
    commands.run(command, [options, action, change](const GlobalOptions& global) -> Result<int> {
        Result<std::unique_ptr<Session>> session = Session::open(global);
        if (!session) return fail(std::move(session.error()));
        const std::string& name = options->name;
        const std::from_chars_result read = std::from_chars(name.data(), name.data() + name.size(), options->node);
        if (read.ec == std::errc() && read.ptr == name.data() + name.size()) return action(**session, global, *options);
        const HostOrder order{name, options->lost ? HostChange::remove_lost : change, options->wait, global.json};
        if (Result<void> done = change_host(**session, order); !done) return fail(std::move(done.error()));
        return 0;
    });
    return options;
}

Result<int64_t> parse_setting_value(Setting setting, const std::string& value) {
    if (setting == Setting::replace_after_ms) return parse_duration(value, {}, 1);
    const auto names = metadata::value_names(setting);
    if (names.empty()) {
        const Result<uint64_t> count = parse_count(value, 0, INT64_MAX);
        return count ? Result<int64_t>(static_cast<int64_t>(*count)) : fail(count.error());
    }
    const Result<bool> on = parse_switch(value);
    const bool is_switch = on && names.front() == "off";
    const auto name = std::ranges::find(names, is_switch ? (*on ? "on" : "off") : to_lower_ascii(value));
    if (name != names.end()) return name - names.begin();
    return fail(ErrorCode::invalid_argument, fmt::format("must be {}", fmt::join(names, " or ")));
}

Result<metadata::SetCluster> parse_setting(const std::string& text) {
    const size_t sign = std::min(text.find('='), text.size());
    std::string key(trim_blanks(std::string_view(text).substr(0, sign)));
    std::ranges::replace(key, '-', '_');
    const bool has_unit = key == "replace_after";
    const auto name = std::ranges::find(metadata::setting_names, has_unit ? "replace_after_ms" : key);
    if (name == metadata::setting_names.end() || sign == text.size()) {
        return fail(ErrorCode::invalid_argument,
                    text +
                        " is not a valid setting or value; the settings are replication=N, metadata_replicas=N, "
                        "replace_after=30m, balance=on|repair|off, encrypted_disks=on|off, "
                        "late_deletes=accept|ignore and level=N");
    }
    const auto setting = static_cast<Setting>(name - metadata::setting_names.begin());
    const std::string value(trim_blanks(std::string_view(text).substr(sign + 1)));
    const Result<int64_t> number = has_unit ? parse_duration(value) : parse_setting_value(setting, value);
    if (number) return metadata::SetCluster{setting, *number};
    return fail(ErrorCode::invalid_argument,
                fmt::format("{} is not a valid setting or value: {} {}", text, key, number.error().detail));
}

void add_set(CLI::App& group, Commands& commands) {
    auto text = std::make_shared<std::string>();
    CLI::App* command = commands.add(
        group, "set", "Change a cluster setting; `quern cluster plan` shows the current ones",
        "  quern cluster set replication=5         replicas of each queue's group\n"
        "  quern cluster set metadata_replicas=3   replicas of the catalogue\n"
        "  quern cluster set replace_after=30m     replace a node that is unreachable this long\n"
        "  quern cluster set balance=repair        on: also rebalance; off: never replace nodes automatically\n"
        "  quern cluster set encrypted_disks=on    declare that all nodes store their data on encrypted disks\n"
        "  quern cluster set late_deletes=accept   let any receipt of a message delete it, as Amazon SQS does\n"
        "  quern cluster set level=3               after an upgrade; cannot be undone\n");
    command->add_option("setting", *text, "KEY=VALUE")->required()->check([](const std::string& given) {
        const Result<metadata::SetCluster> set = parse_setting(given);
        return set ? std::string() : set.error().detail;
    });
    commands.run(command, [text](const GlobalOptions& global) -> Result<int> {
        Result<std::unique_ptr<Session>> session = Session::open(global);
        if (!session) return fail(std::move(session.error()));
        const metadata::SetCluster set = *parse_setting(*text);
        Result<void> done = change_cluster(**session, wire::SetClusterRequest{set});
        if (!done) return fail(std::move(done.error()));
        const std::string_view name = metadata::setting_names[static_cast<size_t>(set.setting)];
        // A number without a unit means seconds, which people have to see.
        const bool is_time = set.setting == Setting::replace_after_ms;
        const std::string said = is_time ? "replace_after=" + typed_duration(set.value) : *text;
        const bool is_old_level =
            set.setting == Setting::level && set.value >= lossless_level && set.value < newest_level;
        global.json ? fmt::print("{{\"{}\":{}}}\n", name, set.value)
                    : fmt::print("{} is set{}\n", said, is_old_level ? ", unless the level was higher already" : "");
        return 0;
    });
}

}  // namespace

void add_member_commands(CLI::App& group, Commands& commands) {
    CLI::App* command = commands.add(group, "drain", "Move all replicas away from a node or a host",
                                     "  quern cluster drain 4 --wait && quern cluster remove 4\n"
                                     "  quern cluster drain 10.0.0.4 --wait   all nodes of that host\n");
    command->add_flag("--wait", on_node(command, commands, drain, HostChange::drain)->wait,
                      "wait until the node holds no replicas");
    on_node(commands.add(group, "undrain", "Let a draining node or host take replicas again",
                         "  quern cluster undrain 4\n"),
            commands, undrain, HostChange::undrain);
    command =
        commands.add(group, "remove", "Permanently remove a drained node or host",
                     "  quern cluster remove 4\n"
                     "  quern cluster remove 2 --lost   its machine is gone: rebuild its replicas, then remove it\n");
    command->add_flag("--lost", on_node(command, commands, remove, HostChange::remove)->lost,
                      "the node is gone for good");
    add_set(group, commands);
    add_move_command(group, commands);
    command = commands.add(group, "plan", "Show the settings, the groups that are moving, and what is waiting",
                           "  quern cluster plan\n");
    commands.run(command, [](const GlobalOptions& global) -> Result<int> {
        Result<std::unique_ptr<Session>> session = Session::open(global);
        if (!session) return fail(std::move(session.error()));
        const Result<wire::ClusterStatusResponse> status = ask_cluster_status(**session);
        if (!status) return fail(status.error());
        print_cluster_plan(*status, global.json);
        return 0;
    });
}

}  // namespace quern::cli
