// quern cluster move-queue, and move-topic
#include <fmt/format.h>

#include "system/cli/command.h"
#include "system/cli/session.h"

namespace quern::cli {

namespace {

struct MoveOptions {
    std::string queue;
    uint32_t group = 0;
    std::string account;
};

Result<int> move_queue(const GlobalOptions& global, const MoveOptions& options) {
    Result<std::unique_ptr<Session>> session = Session::open(global);
    if (!session) return fail(std::move(session.error()));
    Result<wire::QueueResponse> moved = (*session)->ask_for<wire::QueueResponse>(
        on_queue(options.queue, wire::MoveQueueRequest{GroupId(options.group), options.account}));
    if (!moved && moved.error().code == ErrorCode::over_limit) {
        moved.error().detail += "; let consumers empty it first, or move other queues out of its group";
        return fail(std::move(moved.error()).with_advice());
    }
    if (!moved) return fail(std::move(moved.error()));
    const metadata::QueueRecord& record = moved->record;
    const char* kind = client::kind_of(record.name.name);
    const std::string name = client::shown_name(record.name.name);
    if (global.json) fmt::print("{{\"{}\":\"{}\",\"group\":{}}}\n", kind, name, record.group.value);
    const char* what = record.parts.all.size() > 1 ? "the first partition of queue" : kind;
    if (!global.json) fmt::print("{} {} is in group {}\n", what, name, record.group.value);
    return 0;
}

void add_move_of(const std::string& kind, CLI::App& group, Commands& commands) {
    auto options = std::make_shared<MoveOptions>();
    CLI::App* command =
        commands.add(group, "move-" + kind, "Move a short " + kind + " to another group; its clients see only a pause",
                     "  quern cluster move-" + kind + " orders 3\n");
    command->add_option(kind, options->queue, "the " + kind + "'s name")->required();
    command->add_option("group", options->group, "as `quern cluster status` shows them")
        ->required()
        ->check(CLI::Range(0u, UINT32_MAX));
    command->add_option("--account", options->account, "the " + kind + "'s account, if it is not yours");
    commands.run(command, [options](const GlobalOptions& global) { return move_queue(global, *options); });
}

}  // namespace

void add_move_command(CLI::App& group, Commands& commands) {
    for (const char* kind : {"queue", "topic"}) add_move_of(kind, group, commands);
}

}  // namespace quern::cli
