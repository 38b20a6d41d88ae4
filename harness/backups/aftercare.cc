#include "harness/backups/aftercare.h"

#include <fmt/format.h>

#include "system/backup/restore.h"

namespace quern::harness {

namespace {

constexpr Duration patience = Duration::seconds(120);

Failure wrong(std::string what) { return fail(Error(ErrorCode::corrupt, std::move(what))); }

template <typename Body>
Result<Body> ask(backup::Calls& calls, const std::string& queue, wire::Operation operation) {
    wire::Request request = backup::request_of(std::move(operation));
    request.queue_name = queue;
    const Result<backup::Calls::Answers> answers = calls.ask_all({request});
    if (!answers) return fail(answers.error());
    return std::get<Body>(answers->front().body);
}

bool comes_true(BackupSite& site, const std::function<bool()>& is_so) {
    for (const sim::SimTime end = site.world().now() + patience; site.world().now() < end;
         site.world().run_for(Duration::milliseconds(20))) {
        if (is_so()) return true;
    }
    return false;
}

std::string_view error_of(const wire::ReceivedMessage& message) {
    return message.label().origin.value_or(queue::Origin{}).error;
}

// Returns the bodies in a queue, of those with or without a certain last error.
std::multiset<std::string> bodies_in(BackupSite& site, backup::Calls& calls, const std::string& queue,
                                     std::string_view error, bool with) {
    Result<std::vector<wire::ReceivedMessage>> all;
    if (!comes_true(site, [&] { return (all = peek_all(calls, queue)).has_value(); })) return {"it cannot be read"};
    std::multiset<std::string> bodies;
    for (const wire::ReceivedMessage& message : *all) {
        if ((error_of(message) == error) == with) bodies.emplace(message.body());
    }
    return bodies;
}

const metadata::QueueRecord& saved_record(const backup::Contents& contents, const std::string& queue) {
    return *contents.catalogue().find_queue(metadata::QueueName{metadata::default_account, queue});
}

}  // namespace

Result<std::vector<wire::ReceivedMessage>> peek_all(backup::Calls& calls, const std::string& queue) {
    std::vector<wire::ReceivedMessage> all;
    for (;;) {
        const auto page = ask<wire::PeekResponse>(
            calls, queue, wire::PeekRequest{all.empty() ? MessageSeq(1) : all.back().seq.next(), 1000});
        if (!page) return fail(page.error());
        if (page->messages.empty()) return all;
        for (const wire::PeekResponse::Message& one : page->messages) all.push_back(one.message);
    }
}

Result<void> await_dead_letters(BackupSite& site, const std::string& source) {
    backup::Calls calls = site.calls_of(site.add_client());
    const bool have_left = comes_true(site, [&] {
        const auto status = ask<wire::QueueStatusResponse>(calls, source, wire::QueueStatusRequest{});
        return status && status->transfers.leaving == 0;
    });
    return have_left ? Result<void>() : wrong("restored dead letters do not leave " + source);
}

Result<std::vector<std::string>> saved_bodies(const backup::Contents& contents, const std::string& queue) {
    std::vector<std::string> bodies;
    const auto gather = [&bodies](const std::vector<queue::SavedMessage>& messages) {
        for (const queue::SavedMessage& message : messages)
            bodies.emplace_back(as_text(message.content.first(message.body_bytes)));
        return Result<void>();
    };
    if (Result<void> read = contents.visit(gather, &saved_record(contents, queue)); !read) return fail(read.error());
    return bodies;
}

Result<void> check_backup_send(BackupSite& site, const backup::Contents& contents, const std::string& queue) {
    const std::string target = "again.fifo";
    const Result<std::vector<std::string>> saved = saved_bodies(contents, queue);
    const auto backlogs = contents.verify([](uint64_t) {});
    if (!saved || !backlogs) return wrong("the backup cannot be read");
    if (saved->empty()) return {};
    const metadata::QueueRecord& source = saved_record(contents, queue);
    const wire::CreateQueueRequest create{
        {.queue_bytes_max = backlogs->at(source.id).usage.bytes, .overflow = Overflow::drop_oldest}, {}};
    backup::Calls calls = site.calls_of(site.add_client());
    if (!comes_true(site, [&] { return ask<wire::QueueResponse>(calls, target, create).has_value(); }))
        return wrong("no queue can be created");
    site.strike(Duration::seconds(1));
    site.world().run_for(Duration::milliseconds(300));
    uint64_t reported = 0;
    const Result<backup::SentAgain> sent =
        backup::send_again(calls, contents, source, target, [&reported](uint64_t count) { reported = count; });
    site.heal();
    if (!sent && (site.is_quiet() || sent.error().code == ErrorCode::invalid_argument))
        return wrong("backup send has failed: " + sent.error().detail);
    Result<std::vector<wire::ReceivedMessage>> found;
    if (!comes_true(site, [&] { return (found = peek_all(calls, target)).has_value(); })) return fail(found.error());
    const size_t least = sent ? saved->size() : reported;
    const size_t most = !sent && sent.error().outcome == Outcome::not_applied ? 0 : saved->size();
    const auto is_same = [](const wire::ReceivedMessage& one, const std::string& body) { return one.body() == body; };
    if (found->size() < least || found->size() > most ||
        !std::equal(found->begin(), found->end(), saved->begin(), is_same))
        return wrong(
            fmt::format("backup send has reported {} of {} messages, but the target's {} are not the first ones",
                        reported, saved->size(), found->size()));
    return {};
}

Result<void> check_last_errors(BackupSite& site, const std::set<std::string>& reported) {
    backup::Calls calls = site.calls_of(site.add_client());
    Result<std::vector<wire::ReceivedMessage>> dead;
    if (!comes_true(site, [&] { return (dead = peek_all(calls, "dead")).has_value(); })) return fail(dead.error());
    for (const wire::ReceivedMessage& message : *dead) {
        const std::string_view error = error_of(message);
        if (error != CutLedger::error_for(message.body()) &&
            (!error.empty() || reported.contains(std::string(message.body()))))
            return wrong(fmt::format("dead letter {} has the last error '{}'", message.seq.value, error));
    }
    return {};
}

Result<void> check_chosen_redrive(BackupSite& site, const std::string& source) {
    backup::Calls calls = site.calls_of(site.add_client());
    const std::string error = CutLedger::error_for("");
    const std::multiset<std::string> others = bodies_in(site, calls, "dead", error, false);
    std::multiset<std::string> expected = bodies_in(site, calls, "dead", error, true);
    expected.merge(bodies_in(site, calls, source, "", true));
    site.strike(Duration::seconds(2));
    const bool ended = comes_true(site, [&] {
        const auto status = ask<wire::QueueStatusResponse>(calls, "dead", wire::QueueStatusRequest{});
        if (!status) return false;
        if (!status->transfers.redrives.empty()) return !status->transfers.redrives.back().is_active();
        (void)ask<wire::RedriveResponse>(calls, "dead", wire::StartRedriveRequest{{"", 40, {source, error}}});
        return false;
    });
    site.heal();
    if (!ended) return wrong("the redrive does not end");
    if (bodies_in(site, calls, "dead", "any", false) != others || bodies_in(site, calls, source, "", true) != expected)
        return wrong("the redrive has moved other messages than those that were chosen");
    return {};
}

Result<void> check_spare_node(BackupSite& site, std::span<const char* const> queues, Prng& prng) {
    const auto& machines = site.cluster().storage_machines();
    if (machines.size() < 3) return {};
    backup::Calls calls = site.calls_of(site.add_client());
    // A node that has just come back may not count yet.
    sim::Machine& returning = *machines[prng.below(machines.size())];
    if (returning.running()) returning.kill();
    site.world().run_for(Duration::milliseconds(static_cast<int64_t>(prng.below(3000))));
    sim::Machine* spare = nullptr;
    std::string said;
    const size_t chosen = prng.below(machines.size());
    const sim::SimTime back = site.world().now() + Duration::seconds(1);
    const bool found = comes_true(site, [&] {
        if (!returning.running() && site.world().now() > back) returning.start();
        const auto status =
            ask<wire::ClusterStatusResponse>(calls, "", wire::ClusterStatusRequest{std::make_shared<metadata::Look>()});
        const node::Node* node = site.cluster().node_on(*machines[chosen]);
        said = status ? status->observation->sentence : status.error().detail;
        if (!status || node == nullptr || metadata::has(status->observation->needed, node->id())) return false;
        spare = machines[chosen];
        return std::ranges::count(status->observation->problems, "group_stopped", &metadata::Problem::code) == 0;
    });
    // Seeds 119 and 214: a damaged disk keeps one of three nodes down, so the others are rightly needed.
    if (!found && site.lacks_a_disk()) return {};
    if (!found)
        return wrong(fmt::format("long after the faults {} is still needed: {}", machines[chosen]->name(), said));
    spare->kill();
    for (const char* queue : queues) {
        Result<wire::ExplainResponse> why;
        if (!comes_true(site, [&] {
                return (why = ask<wire::ExplainResponse>(calls, queue, wire::ExplainRequest{})).has_value();
            }))
            return wrong(fmt::format("the cluster could do without {}, but now {} stands still", spare->name(), queue));
        if (std::ranges::count(why->findings, "ready", &queue::Finding::reason) == 0 ||
            queue == std::string_view("poison"))
            continue;
        const auto received = ask<wire::ReceiveResponse>(calls, queue, wire::ReceiveRequest{1, 1000});
        if (received && received->messages.empty())
            return wrong(fmt::format("{} is called ready, and hands out nothing", queue));
    }
    return {};
}

}  // namespace quern::harness
