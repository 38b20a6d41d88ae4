// quern redrive start|list|cancel
#include <fmt/format.h>

#include "system/cli/command.h"
#include "system/cli/output.h"
#include "system/cli/queue/queue_output.h"
#include "system/cli/queue/queue_reference.h"
#include "system/cli/session.h"

namespace quern::cli {

namespace {

struct RedriveOptions {
    std::string queue;
    queue::StartRedrive redrive;
};

Result<std::vector<queue::Redrive>> redrives_of(Session& session, const std::string& queue) {
    // The first partition keeps the redrives, so the others need no leader.
    auto status = session.ask_for<wire::QueueStatusResponse>(on_queue(queue, wire::queue_record_request));
    if (status && !status->leader)
        status = session.ask_for<wire::QueueStatusResponse>(on_queue(queue, wire::QueueStatusRequest{}));
    if (!status) return fail(std::move(status.error()));
    return std::move(status->transfers.redrives);
}

Result<int> start_redrive(Session& session, const RedriveOptions& options, bool json) {
    const queue::StartRedrive& redrive = options.redrive;
    if (const std::string& target = redrive.destination.empty() ? redrive.choice.source : redrive.destination;
        !target.empty()) {
        const auto found = redrives_of(session, qualifier_of(options.queue) + target);
        if (!found && found.error().code == ErrorCode::queue_does_not_exist) return fail(found.error());
    }
    auto started =
        session.ask_for<wire::RedriveResponse>(on_queue(options.queue, wire::StartRedriveRequest{options.redrive}));
    if (!started) return fail(std::move(started.error()));
    if (json) fmt::print("{{\"redrive\":{}}}\n", started->id);
    if (!json)
        fmt::print("redrive {} has started; `quern redrive list {}` shows its progress\n", started->id, options.queue);
    return 0;
}

Result<int> list_redrives(Session& session, const RedriveOptions& options, bool json) {
    const auto all = redrives_of(session, options.queue);
    if (!all) return fail(all.error());
    print_redrives(*all, json);
    return 0;
}

// A cancelled redrive finishes its current batch. Returns how many messages it has moved after that.
Result<uint64_t> wait_until_cancelled(Session& session, const std::string& queue, const wire::RedriveResponse& ended) {
    constexpr Duration poll_interval = Duration::milliseconds(50);
    const Instant deadline = session.env().clock.now() + session.timeout();
    for (;; session.run_until([] { return false; }, session.env().clock.now() + poll_interval)) {
        const auto all = redrives_of(session, queue);
        if (all) {
            const auto found = std::ranges::find(*all, ended.id, &queue::Redrive::id);
            if (found == all->end()) return ended.moved;
            if (!found->is_active()) return found->moved;
        }
        if (all && session.env().clock.now() < deadline) continue;
        const std::string text = fmt::format(
            "redrive {} is being cancelled, but its last batch may still move; `quern redrive list {}` shows it",
            ended.id, queue);
        return fail(
            Error(all ? ErrorCode::timed_out : all.error().code, text).with_outcome(Outcome::applied).with_advice());
    }
}

Result<int> cancel_redrive(Session& session, const RedriveOptions& options, bool json) {
    const auto all = redrives_of(session, options.queue);
    if (!all) return fail(all.error());
    if (all->empty()) return fail(ErrorCode::not_found, "the queue has had no redrive");
    const wire::CancelRedriveRequest cancel{all->back().id};
    auto ended = session.ask_for<wire::RedriveResponse>(on_queue(options.queue, cancel));
    if (!ended) return fail(std::move(ended.error()));
    const Result<uint64_t> moved = wait_until_cancelled(session, options.queue, *ended);
    if (!moved) return fail(moved.error());
    if (json) fmt::print("{{\"redrive\":{},\"moved\":{}}}\n", ended->id, *moved);
    if (!json) fmt::print("redrive {} is cancelled; messages moved so far: {}\n", ended->id, grouped(*moved));
    return 0;
}

}  // namespace

void add_redrive_commands(CLI::App& app, Commands& commands) {
    CLI::App* group =
        commands.add(app, "redrive", "Move dead letters back to their source, or messages to another queue",
                     "  quern redrive start failed\n  quern redrive list failed\n");
    group->require_subcommand(1);
    auto options = std::make_shared<RedriveOptions>();
    const auto add = [&](const char* name, const char* description, const char* examples, auto* action) {
        CLI::App* command = commands.add(*group, name, description, examples);
        command->add_option("queue", options->queue, "the queue that holds the messages")->required();
        commands.run(command, [options, action](const GlobalOptions& global) -> Result<int> {
            Result<std::unique_ptr<Session>> session = Session::open(global);
            if (!session) return fail(std::move(session.error()));
            return action(**session, *options, global.json);
        });
        return command;
    };
    CLI::App* start = add("start", "Start moving the messages that are in the queue now",
                          "  quern redrive start failed                  each goes back to where it came from\n"
                          "  quern redrive start failed --to jobs --rate 100\n"
                          "  quern redrive start failed --from jobs --error 'no such customer'\n",
                          start_redrive);
    start->add_option("--to", options->redrive.destination, "send all messages to this queue");
    start->add_option("--from", options->redrive.choice.source, "only dead letters from this source queue");
    start->add_option_function<std::string>(
        "--error", [options](const std::string& text) { options->redrive.choice.error = text; },
        "only dead letters with exactly this last error, as `quern peek --json` shows it; '': no error");
    takes_rate(start->add_option("--rate", options->redrive.per_second, "messages per second; default: unlimited"), 1,
               1'000'000);
    add("list", "Show the queue's last ten redrives", "  quern redrive list failed\n", list_redrives);
    add("cancel", "Cancel the running redrive; messages already moved are not moved back",
        "  quern redrive cancel failed\n", cancel_redrive);
}

}  // namespace quern::cli
