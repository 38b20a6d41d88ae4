#include "harness/scenarios/library_run.h"

#include <fmt/format.h>

#include <algorithm>

#include "harness/testbed/footprint.h"
#include "harness/testbed/judging.h"

namespace quern::harness {

namespace {

LibraryClient::Judges make_judges(TestBed& bed, const FaultInjector& faults) {
    const auto found = [&bed](const char* invariant, std::string text) { bed.found(invariant, std::move(text)); };
    return {BeliefRules(found), found,
            [&bed, &faults] {
                const bool right = check_options(bed.plan(), faults.faults()).started_wall_ms != 0;
                return ClusterTime{right ? bed.world().wall_now().ns / 1'000'000 : 0};
            },
            [&bed, &faults] {
                const RunPlan& plan = bed.plan();
                return undisturbed_before_drill(plan, faults.faults()) && has_quick_hardware(plan);
            }};
}

}  // namespace

LibraryRun::LibraryRun(const Script& script)
    : Workload(script),
      judges_(make_judges(bed_, faults_)),
      watcher_([this](const AppliedCommand& applied) { on_command(applied); }) {
    bed_.auditor().watch_commands(&watcher_);
    const RunPlan& plan = bed_.plan();
    for (uint32_t number = first_client; number < first_client + plan.library_clients; ++number) {
        clients_.push_back(std::make_unique<LibraryClient>(add_client_machine(number), planned_options(),
                                                           draw(plan.seed, Concern::library, number, 0), judges_));
    }
}

bool LibraryRun::prepare() {
    wire::CreateQueueRequest creation;  // of a queue that refuses some messages of a batch
    creation.attributes.message_bytes_max = 1'024;
    creation.attributes.queue_messages_max = 30;
    // Otherwise a slow consumer could rightly end the lease of one that extends it.
    if (bed_.plan().accepts_late_deletes != 0)
        creation.policies = metadata::QueuePolicies{.late_deletes = metadata::LateDeletes::ignore};
    const std::optional<wire::Response> made = administrator_.ask(request_by_name(LibraryClient::queue, creation));
    if (made) queue_ = std::get<wire::QueueResponse>(made->body).record.id;
    return made.has_value();
}

void LibraryRun::start(Duration /*length*/) {
    for (const auto& client : clients_) client->start();
}

void LibraryRun::stop() {
    for (const auto& client : clients_) client->finish();
}

void LibraryRun::on_command(const AppliedCommand& applied) {
    if (applied.command.queue != queue_) return;
    const std::tuple here{applied.index, applied.node, applied.at_ns};
    auto& newest = newest_[applied.group];
    if (applied.index > std::get<LogIndex>(newest)) newest = here;
    if (here == newest) judges_.rules.applied(applied.time, applied.command, applied.reply);
}

std::string LibraryRun::owed() const {
    for (const auto& client : clients_) {
        if (std::string what = client->owed(); !what.empty()) return what;
    }
    return "";
}

std::string LibraryRun::unfinished() {
    if (std::string what = owed(); !what.empty()) return what;
    const std::optional<wire::Response> status =
        administrator_.ask(request_by_name(LibraryClient::queue, wire::QueueStatusRequest{}));
    if (!status) return "the status of the consumers' queue cannot be read";
    const uint64_t live = std::get<wire::QueueStatusResponse>(status->body).counters.live();
    return live == 0 ? "" : fmt::format("the consumers leave {} messages in their queue", live);
}

void LibraryRun::check(Stage stage) {
    if (stage != Stage::stable) return;
    const Duration patience = Duration::milliseconds(bed_.plan().settle_ms);
    sim::SimTime end = bed_.now() + patience;
    std::string left = unfinished();
    const auto sends_open = [this] {
        size_t open = 0;
        for (const auto& client : clients_) open += client->sends_open();
        return open;
    };
    size_t open_before = sends_open();
    while (!left.empty() && bed_.now() < end && bed_.clock().time_left()) {
        supervisor_.wait(Duration::milliseconds(500));
        left = unfinished();
        // While other queues fill the memory, one batch after the other is refused until its time is over.
        if (bed_.now() < end || sends_open() >= open_before || !is_memory_crowded(bed_.cluster())) continue;
        end = bed_.now() + patience;
        open_before = sends_open();
    }
    for (const auto& client : clients_) client->stop();
    // Polls that take all places of their connection leave none for deletes, which are refused as promised. So messages
    // may be left, but all callbacks must come once the polls have ended.
    const size_t places = bed_.cluster().shape().tuning.requests_per_connection_max;
    const auto fills = [places](const auto& client) { return client->polls_max() >= places; };
    if (!left.empty() && std::ranges::any_of(clients_, fills)) {
        supervisor_.run_until([this] { return owed().empty(); }, patience);
        left = owed();
    }
    // A send whose producer gave up may still arrive.
    const bool gone = administrator_.delete_queues(LibraryClient::queue);
    if (left.empty() && !gone) left = "the consumers' queue cannot be deleted";
    if (!left.empty() && bed_.clock().time_left()) bed_.found("C4", "long after the heal " + left);
}

}  // namespace quern::harness
