#include "harness/backups/backup_run.h"

#include <fmt/format.h>

#include <set>

#include "harness/backups/aftercare.h"
#include "harness/backups/salvage_check.h"
#include "harness/model/group_judge.h"
#include "harness/plan/concerns.h"
#include "harness/testbed/client_numbers.h"
#include "harness/testbed/judging.h"
#include "system/backup/prune.h"

namespace quern::harness {

namespace {

constexpr const char* failing_queue = "backup-jobs";
constexpr const char* failed_queue = "backup-dead";
// To save CPU time, a backup starts early if the queues grow beyond one page, and a huge one is not restored.
constexpr uint64_t backup_starts_at_bytes = 3u << 20;
constexpr uint64_t restored_bytes_max = 12u << 20;

std::string last_error_of(std::string_view body) { return "error " + std::to_string(body.size() % 3); }

}  // namespace

BackupRun::BackupRun(const Script& script)
    : Workload(script),
      prng_(draw(bed_.plan().seed, Concern::backups, 0, 0)),
      points_(bed_),
      location_(bed_.plan().seed, BackupLocation::Use::backups),
      client_(add_client_machine(client_numbers::backups),
              {bed_.cluster().client_endpoints(), sim::admin_key_id, sim::admin_secret}),
      calls_(
          client_, [this](Callback<bool()> done, Duration within) { wait(std::move(done), within); },
          [this] { return bed_.now() >= end_ || !bed_.clock().time_left(); }) {}

bool BackupRun::is_fault_free() const {
    const RunPlan& plan = bed_.plan();
    return undisturbed_before_drill(plan, faults_.faults()) && has_usual_limits(plan) &&
           plan.disk_mib >= RunPlan{}.disk_mib && plan.partitions == 0;
}

uint64_t BackupRun::live_bytes() const {
    uint64_t bytes = 0;
    for (const GroupId group : bed_.cluster().groups()) {
        const GroupJudge* model = bed_.auditor().judge(group);
        if (model == nullptr) continue;
        for (const auto& [id, queue] : model->queues()) bytes += queue.counters().live_bytes;
    }
    return bytes;
}

void BackupRun::wait(Callback<bool()> done, Duration within) {
    supervisor_.await(std::move(done), std::min(within, end_ - bed_.now()));
}

// Small limits may leave no room for the operator's queues, or for last errors.
bool BackupRun::prepare() {
    using metadata::Action;
    if (!has_usual_limits(bed_.plan())) return true;
    return administrator_.create_user("backup", sender_) &&
           administrator_.grant("backup", "again", action_bit(Action::send) | action_bit(Action::get_attributes)) &&
           administrator_.create_queue(failed_queue) && administrator_.create_queue("backup.fifo") && fill_queues();
}

// Five messages become dead letters at once. Three more will at the next receive.
Result<void> BackupRun::fill_queues() {
    const wire::CreateQueueRequest create{
        {.receives_max = 1}, {{"team", "backups"}}, metadata::QueuePolicies{failed_queue}};
    if (auto created = request_to<wire::QueueResponse>(calls_, failing_queue, create); !created)
        return fail(created.error());
    for (size_t i = 0; i < 8; ++i) {
        for (const bool fifo : {false, true}) {
            const std::string body(1 + i, 'x');
            const auto message = client::OutgoingMessage::of(body, fifo ? queue::Label{"group", body} : queue::Label{});
            const wire::SendRequest send{{{message.content.span(), message.body_bytes, -1, message.label_bytes}}};
            if (auto sent = request_to<wire::SendResponse>(calls_, fifo ? "backup.fifo" : failing_queue, send); !sent)
                return fail(sent.error());
        }
    }
    const auto received = request_to<wire::ReceiveResponse>(calls_, failing_queue, wire::ReceiveRequest{8, 0});
    if (!received || received->messages.size() != 8) return wrong("the messages cannot be received");
    std::array<wire::ChangeVisibilityRequest, 2> changes;
    for (const wire::ReceivedMessage& message : received->messages) {
        const bool is_first = message.body_bytes <= 5;
        changes[0].entries.push_back(
            {message.receipt, is_first ? 0 : queue::lease_as_it_is, last_error_of(message.body())});
        if (!is_first) changes[1].entries.push_back({message.receipt, 0});
    }
    const bool good = request_to<wire::ChangeVisibilityResponse>(calls_, failing_queue, changes[0]) &&
                      request_to<wire::ReceiveResponse>(calls_, failing_queue, wire::ReceiveRequest{1, 0}) &&
                      request_to<wire::ChangeVisibilityResponse>(calls_, failing_queue, changes[1]);
    return good ? Result<void>() : wrong("the messages cannot be released");
}

sim::SimTime BackupRun::ask_for_turn() {
    return bed_.now() +
           Duration::milliseconds(bed_.plan().chaos_ms * static_cast<int64_t>(prng_.between(10, 60)) / 100);
}

void BackupRun::work(sim::SimTime end, sim::SimTime start) {
    if (start == sim::SimTime::never()) return;
    end_ = end;
    while (bed_.now() < start && live_bytes() < backup_starts_at_bytes && !calls_.interrupted())
        calls_.wait(Duration::milliseconds(100));
    const size_t wanted = prng_.chance(1, 3) && live_bytes() < backup_starts_at_bytes ? 2 : 1;
    for (; cuts_.size() < wanted && !calls_.interrupted(); calls_.wait(Duration::milliseconds(500))) back_up();
    if (!cuts_.empty() && !faults_.faults().empty()) ++bed_.tallies()["backups.under_faults"];
}

void BackupRun::back_up() {
    bed_.tell("backup", "begins");
    backup::CreateOptions options{.cutter = 1, .lead = Duration::milliseconds(prng_.chance(1, 4) ? 2000 : 500)};
    // Hostile clients can leave megabytes in the catalogue.
    if (prng_.chance(1, 2))
        options.bytes_per_second = live_bytes() + (bed_.plan().attacks.empty() ? 10'000 : 1'000'000);
    options.settings.region = bed_.plan().region();
    if (prng_.chance(1, 2)) options.interval_ms = 3'600'000;
    options.on_setback = [this](const Error& why) {
        ++bed_.tallies()["backups.points_lost"];
        bed_.tell("backup", last_error_ = why.to_string());
        const auto is_damaged = [this](const sim::Machine* machine) { return !faults_.is_sound(*machine); };
        const bool has_cause = why.code == ErrorCode::corrupt
                                   ? std::ranges::any_of(bed_.cluster().storage_machines(), is_damaged)
                                   : !is_fault_free();
        if (!has_cause && !calls_.interrupted()) bed_.found("Q34", "a backup fails without a cause: " + last_error_);
    };
    // Dead letters set out while the backup point is ahead.
    OwnedTimer timer(client_.env().timers);
    if (!sender_.key_id.empty())
        timer.start(calls_.now() + Duration::milliseconds(300), [this] {
            client_.receive(failing_queue, {1, 0}, [](const auto&) {});
        });
    // The store is slow, and meanwhile messages are deleted that the backup has yet to read.
    location_.memory().before_access = [this, is_first = true](const std::string& name) mutable {
        if (name == backup::latest_manifest || !std::exchange(is_first, false)) return;
        if (!sender_.key_id.empty()) {
            const auto received = request_to<wire::ReceiveResponse>(calls_, "backup.fifo", wire::ReceiveRequest{1, 0});
            if (received && !received->messages.empty())
                (void)request_to<wire::DeleteResponse>(calls_, "backup.fifo",
                                                       wire::DeleteRequest{{received->messages[0].receipt}});
        }
        calls_.wait(Duration::milliseconds(static_cast<int64_t>(prng_.below(1500))));
        for (uint32_t group = 1; is_fault_free() && !sender_.key_id.empty() && group <= bed_.plan().data_groups;
             ++group)
            (void)request_to<wire::QueueResponse>(calls_, failed_queue, wire::MoveQueueRequest{GroupId(group)});
    };
    const sim::SimTime start = bed_.now();
    const Result<backup::Created> created = backup::create(calls_, location_.store(), options);
    location_.memory().before_access = [](const std::string&) {};
    if (!created) return options.on_setback(created.error());
    const backup::Manifest& manifest = created->manifest;
    bed_.tell("backup", fmt::format("has {} messages in {} queues as of {}", manifest.messages, manifest.queues,
                                    manifest.cut.ms));
    if (const Result<void> good = check(*created, options, bed_.now() - start); !good)
        bed_.found("Q34", fmt::format("in the backup as of {}, {}", manifest.cut.ms, good.error().detail));
    cuts_.push_back(manifest.cut);
    ++bed_.tallies()["backups.taken"];
    if (location_.is_encrypted()) ++bed_.tallies()["backups.encrypted"];
}

Result<void> BackupRun::check(const backup::Created& created, const backup::CreateOptions& options, Duration took) {
    const Result<backup::Contents> contents = backup::Contents::open(location_.store(), {});
    if (!contents) return fail(contents.error());
    if (Result<void> same = points_.check(*contents, is_fault_free()); !same) return same;
    if (Result<void> secret = location_.check_secrecy(); !secret) return secret;
    const backup::Manifest& manifest = contents->manifest();
    const metadata::Catalogue& catalogue = contents->catalogue();
    uint64_t bytes = 0;
    for (const std::string& name : backup::data_names(manifest)) bytes += location_.store().get(name).value().size();
    const bool all_is_new = cuts_.empty() && last_error_.empty();
    if (manifest.cut != created.manifest.cut || manifest.previous != (cuts_.empty() ? ClusterTime{} : cuts_.back()) ||
        manifest.cluster != catalogue.cluster() || manifest.queues != catalogue.queue_count() ||
        manifest.topics != catalogue.topic_count() || manifest.users != catalogue.user_count() ||
        manifest.bytes != bytes || manifest.left_out != 0 || created.bytes_written > bytes ||
        (all_is_new && created.bytes_written != bytes))
        return wrong("the manifest has wrong figures");
    if (const metadata::QueueRecord* dead =
            catalogue.find_queue(metadata::QueueName{metadata::default_account, failed_queue})) {
        for (const BackedUpMessage& message : messages_in(*contents, *dead)) {
            if (queue::decode_label(message.content, message.label_bytes)->origin.value_or(queue::Origin{}).error !=
                last_error_of(message.bytes.text().substr(0, message.body_bytes)))
                return wrong("a dead letter lacks its own last error");
        }
    }
    if (!is_fault_free() || calls_.interrupted()) return {};
    if (options.bytes_per_second != 0 &&
        bytes * 1000 / options.bytes_per_second > static_cast<uint64_t>(took.to_milliseconds()))
        return wrong("the rate limit was exceeded");
    const auto status = request_to<wire::ClusterStatusResponse>(calls_, "", wire::ClusterStatusRequest{});
    if (!status) return {};
    const metadata::Upkeep& upkeep = status->settings->upkeep;
    const bool is_noted = upkeep.cut.ms == 0 && upkeep.backup == manifest.cut &&
                          upkeep.backup_interval_ms ==
                              options.interval_ms.value_or(cuts_.empty() ? 86'400'000 : upkeep.backup_interval_ms);
    return is_noted ? Result<void>() : wrong("the cluster has not learnt that it is complete");
}

void BackupRun::settle() {
    // Nodes with full disks abandon backups.
    const bool has_space = bed_.plan().disk_mib >= RunPlan{}.disk_mib;
    end_ = bed_.now() + Duration::seconds(has_space ? 120 : 10);
    for (; cuts_.empty() && !calls_.interrupted(); calls_.wait(Duration::milliseconds(500))) back_up();
    if (cuts_.empty() && has_space && bed_.clock().time_left())
        bed_.found("Q34", "no backup succeeds after the heal: " + last_error_);
    // A backup point whose end was lost would expire only after ten minutes.
    end_ = sim::SimTime::never();
    wait([this] { return client_.calls_under_way() == 0; }, Duration::seconds(40));
    for (const ClusterTime cut :
         is_fault_free() && last_error_.empty() ? std::vector<ClusterTime>() : points_.announced()) {
        for (const GroupId group : bed_.cluster().groups()) {
            wire::Request end = backup::request_of(wire::CutRequest{wire::CutRequest::Step::end, group, cut});
            if (group == metadata_group)
                end.operation = wire::UpkeepRequest{{metadata::ChangeUpkeep::Step::end_cut, cut}};
            administrator_.ask(end, {ErrorCode::not_found});
        }
    }
    if (!sender_.key_id.empty()) delete_queues("backup", "L15");
}

void BackupRun::check(Stage stage) {
    // Salvage replays logs with the usual limits.
    const RunPlan& plan = bed_.plan();
    if (stage == Stage::probed && has_usual_limits(plan) && plan.sessions_max == 0 && plan.attacks.empty())
        check_salvage(bed_, faults_, supervisor_, points_);
    if (stage == Stage::probed) settle();
    if (stage == Stage::finished && bed_.verdict().good() && bed_.clock().time_left()) restore();
}

// Keeps only the latest backup. With or without what failed attempts have left, exactly its files must remain.
void BackupRun::prune() {
    const backup::PruneOptions options{.grace_ms = 0, .now = location_.memory().now};
    const Result<backup::Pruned> pruned = backup::prune(location_.store(), options);
    if (!pruned) return bed_.found("Q34", "a prune fails: " + pruned.error().detail);
    std::set<std::string> needed;
    for (const std::string& name : backup::data_names(backup::get_manifest(location_.store()).value()))
        needed.insert(location_.stored_name(name));
    std::set<std::string> left;
    for (const auto& [name, bytes] : location_.memory().files) {
        if (name.starts_with(backup::data_folder)) left.insert(name);
    }
    if (left != needed || pruned->kept != std::vector{cuts_.back()} || pruned->removed.size() != cuts_.size() - 1)
        bed_.found("Q34", "a prune leaves other files or backups than those that it must keep");
    cuts_ = {cuts_.back()};
    bed_.tallies()["backups.files_pruned"] += pruned->files_removed;
}

void BackupRun::restore() {
    if (cuts_.empty()) return;
    if (bed_.plan().seed % 2 == 1) prune();
    const Result<backup::Contents> contents =
        backup::Contents::open(location_.store(), cuts_[prng_.below(cuts_.size())]);
    if (!contents) return bed_.found("Q34", "a backup was lost by a later one: " + contents.error().detail);
    if (contents->manifest().bytes > restored_bytes_max) return;
    bed_.tell("phase", fmt::format("the backup as of {} is restored into a new cluster", contents->manifest().cut.ms));
    site_ = std::make_unique<RestoreSite>(bed_, prng_);
    const bool with_users = prng_.chance(3, 4);
    const bool has_own = !sender_.key_id.empty();
    Result<void> good = check_restore(*site_, location_, *contents, with_users);
    // No dead letter has come from backup.fifo, so that filter must choose none.
    const char* chosen_source = bed_.plan().seed % 3 == 2 ? "backup.fifo" : failing_queue;
    if (good && has_own) good = check_chosen_redrive(*site_, failed_queue, {chosen_source, last_error_of("")});
    const auto queues = queues_in(*contents);
    std::vector<const metadata::QueueRecord*> sources;
    std::ranges::copy_if(queues, std::back_inserter(sources),
                         [](const auto* queue) { return metadata::is_fifo_name(queue->name.name); });
    if (!sources.empty()) sources = {sources[prng_.below(sources.size())]};
    if (!queues.empty()) sources.push_back(queues[prng_.below(queues.size())]);
    for (size_t i = 0; good && i < sources.size() && (i == 0 || sources[i] != sources[0]); ++i) {
        std::optional<backup::Calls> sender;
        if (with_users && has_own && prng_.chance(1, 3)) sender.emplace(site_->connect(sender_.key_id, sender_.secret));
        good = check_backup_send(*site_, location_.memory(), *contents, *sources[i], sender ? &*sender : nullptr);
    }
    if (good) good = check_spare_node(*site_, queues);
    if (!bed_.clock().time_left()) return;
    if (!good) bed_.found("Q34", "after the restore: " + good.error().detail);
    ++bed_.tallies()["backups.restored"];
}

}  // namespace quern::harness
