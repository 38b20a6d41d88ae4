#include "harness/backups/aftercare.h"

#include <fmt/format.h>

#include "system/backup/restore.h"
#include "system/metadata/validate.h"

namespace quern::harness {

namespace {

using Peeked = std::vector<wire::PeekResponse::Message>;

template <typename T>
Result<void> success_of(const Result<T>& result) {
    return result ? Result<void>() : fail(result.error());
}

Result<Peeked> read_queue(RestoreSite& site, const std::string& queue) {
    Result<Peeked> found;
    (void)site.eventually([&] { return success_of(found = site.peek_all(queue)); });
    return found;
}

// Returns the size of a message in a queue of another name, where it loses its history.
uint64_t size_without_origin(const BackedUpMessage& message) {
    queue::Label label = *queue::decode_label(message.content, message.label_bytes);
    label.origin.reset();
    std::string encoded;
    return message.content.size() - message.label_bytes + queue::append_label(label, encoded);
}

bool is_copy_of(const wire::PeekResponse::Message& copy, const BackedUpMessage& saved) {
    const wire::ReceivedMessage& message = copy.message;
    return message.content.text().substr(0, message.content.size() - message.label_bytes) ==
               as_text(saved.content.first(saved.content.size() - saved.label_bytes)) &&
           message.body_bytes == saved.body_bytes && !message.label().origin && message.receive_count == 0 &&
           message.label().group == queue::decode_label(saved.content, saved.label_bytes)->group;
}

}  // namespace

Result<void> check_backup_send(RestoreSite& site, MemoryStore& store, const backup::Contents& contents,
                               const metadata::QueueRecord& source, backup::Calls* sender) {
    std::vector<BackedUpMessage> saved = messages_in(contents, source);
    const auto is_far_ahead = [&](const BackedUpMessage& one) {
        return one.due > contents.manifest().cut.plus_ms(86'400'000);
    };
    if (saved.size() < 2 || std::ranges::any_of(saved, is_far_ahead)) return {};
    backup::SendAgainOptions options{.skip = site.prng().chance(1, 3) ? site.prng().below(saved.size() - 1) : 0};
    saved.erase(saved.begin(), saved.begin() + static_cast<int64_t>(options.skip));
    const std::string target =
        fmt::format("again{}{}", source.id.value, metadata::is_fifo_name(source.name.name) ? ".fifo" : "");
    QueueAttributes attributes{.queue_messages_max = saved.size(), .overflow = Overflow::drop_oldest};
    for (const BackedUpMessage& message : saved) attributes.queue_bytes_max += size_without_origin(message);
    QueueAttributes tight = attributes;
    if (sender == nullptr)
        --(site.prng().chance(1, 2) && tight.queue_bytes_max > 1 ? tight.queue_bytes_max : tight.queue_messages_max);
    if (sender != nullptr) attributes = {};
    const auto change = [&](const wire::Operation& operation) {
        return site.eventually(
            [&] { return success_of(request_to<wire::QueueResponse>(site.calls(), target, operation)); });
    };
    const auto set = [&](uint8_t paused) {
        attributes.paused = paused;
        return change(wire::SetAttributesRequest{attributes, metadata::attribute_mask_all()});
    };
    uint64_t reported = 0;
    const auto send = [&] {
        return backup::send_again(
            sender != nullptr ? *sender : site.calls(), contents, source, target,
            [&](uint64_t count) { reported = count; }, options);
    };
    if (Result<void> created = change(wire::CreateQueueRequest{tight, {}}); !created) return created;
    if (const auto sent = send(); sent || sent.error().outcome != Outcome::not_applied)
        return wrong("backup send does not refuse a target that could lose messages");
    if (Result<void> enlarged = set(0); !enlarged) return enlarged;
    // The command reads each page a second time to send it. By then the target may be paused, so that it has to wait.
    std::set<std::string> read;
    bool pauses = site.prng().chance(1, 3);
    store.before_access = [&](const std::string& name) {
        if (!read.insert(name).second && std::exchange(pauses, false)) (void)set(sends_paused);
    };
    options.on_wait = [&](ErrorCode) { (void)set(0); };
    site.strike(Duration::seconds(1));
    const Result<backup::SentAgain> sent = send();
    site.heal();
    store.before_access = [](const std::string&) {};
    // The client outwaits all other faults.
    const auto is_of_fault = [](ErrorCode code) {
        return code == ErrorCode::insufficient_storage || code == ErrorCode::protocol_error;
    };
    if (!sent && !(site.has_faults() && is_of_fault(sent.error().code)))
        return wrong("backup send fails: " + sent.error().to_string());
    const Result<Peeked> found = read_queue(site, target);
    if (!found) return fail(found.error());
    const size_t most = !sent && sent.error().outcome == Outcome::not_applied ? 0 : saved.size();
    if (found->size() >= reported && found->size() <= most && (!sent || (sent->messages == most && reported == most)) &&
        std::equal(found->begin(), found->end(), saved.begin(), is_copy_of))
        return {};
    return wrong(
        fmt::format("backup send reports {} of the {} messages of {}, but the target's {} are not the first ones",
                    reported, saved.size(), source.name.name, found->size()));
}

Result<void> check_chosen_redrive(RestoreSite& site, const std::string& dead, const queue::Choice& choice) {
    const Result<Peeked> before = read_queue(site, dead);
    const Result<Peeked> source_before = read_queue(site, choice.source);
    site.strike(Duration::seconds(1));
    Result<void> ended = site.eventually([&]() -> Result<void> {
        const auto status = request_to<wire::QueueStatusResponse>(site.calls(), dead, wire::QueueStatusRequest{});
        if (!status) return fail(status.error());
        const std::vector<queue::Redrive>& redrives = status->transfers.redrives;
        if (redrives.empty())
            (void)request_to<wire::RedriveResponse>(site.calls(), dead, wire::StartRedriveRequest{{"", 40, choice}});
        return redrives.empty() || redrives.back().is_active() ? wrong("a redrive does not end") : Result<void>();
    });
    site.heal();
    if (!ended) return ended;
    std::map<std::pair<bool, std::string>, int> balance;  // by whether a message belongs in the source, and its body
    const auto count = [&](const Result<Peeked>& messages, std::optional<bool> in_source, int each) {
        for (const wire::PeekResponse::Message& one : messages.value_or(Peeked(1))) {
            const queue::Origin origin = one.message.label().origin.value_or(queue::Origin{});
            const bool chosen = origin.error == choice.error && origin.queue == choice.source;
            balance[{in_source.value_or(chosen), std::string(one.message.body())}] += each;
        }
    };
    count(before, std::nullopt, 1);
    count(source_before, true, 1);
    count(read_queue(site, dead), false, -1);
    count(read_queue(site, choice.source), true, -1);
    const bool is_even = std::ranges::all_of(balance, [](const auto& one) { return one.second == 0; });
    return is_even ? Result<void>() : wrong("a redrive has moved other messages than those that were chosen");
}

Result<void> check_spare_node(RestoreSite& site, const std::vector<const metadata::QueueRecord*>& queues) {
    const std::vector<sim::Machine*>& machines = site.cluster().storage_machines();
    if (machines.size() < 3) return {};
    // A node that has just come back may not count yet.
    sim::Machine& returning = *machines[site.prng().below(machines.size())];
    sim::Machine& spare = *machines[site.prng().below(machines.size())];
    returning.kill();
    const sim::SimTime back = site.bed().now() + Duration::milliseconds(static_cast<int64_t>(site.prng().below(2000)));
    bool is_off = false;
    Result<void> allowed = site.eventually([&]() -> Result<void> {
        if (!returning.running() && site.bed().now() > back) returning.start();
        // A damaged disk may keep one node down, and then the others are rightly needed.
        if (std::ranges::any_of(machines, [&](const sim::Machine* one) { return site.cluster().fails_to_start(*one); }))
            return {};
        const auto status = request_to<wire::ClusterStatusResponse>(
            site.calls(), "", wire::ClusterStatusRequest{std::make_shared<metadata::Look>()});
        if (!status) return fail(status.error());
        const metadata::Observation& seen = *status->observation;
        const node::Node* node = site.cluster().node_on(spare);
        if (node == nullptr || metadata::has(seen.needed, node->id()) ||
            std::ranges::count(seen.problems, "group_stopped", &metadata::Problem::code) > 0)
            return wrong(fmt::format("long after the faults {} is still needed: {}", spare.name(), seen.sentence));
        spare.kill();
        is_off = true;
        return {};
    });
    if (!is_off) return allowed;
    const size_t stops = site.cluster().fatal_stops().size();
    for (const metadata::QueueRecord* queue : queues) {
        const std::string& name = queue->name.name;
        Result<wire::ExplainResponse> why;
        if (!site.eventually([&] {
                // Another node may only now find damage on its disk, and stop. Then the spare is needed again.
                if (site.has_faults() && site.cluster().fatal_stops().size() > stops && !spare.running()) spare.start();
                return success_of(why = request_to<wire::ExplainResponse>(site.calls(), name, wire::ExplainRequest{}));
            }))
            return wrong(
                fmt::format("the cluster could do without {}, but now {} does not respond", spare.name(), name));
        // A ready message may also be held by a pause, become a dead letter, or expire.
        if (std::ranges::count(why->findings, "ready", &queue::Finding::reason) == 0 ||
            (queue->attributes.paused & receives_paused) != 0 || queue->attributes.receives_max != 0 ||
            queue->attributes.retention_ms < 3'600'000)
            continue;
        const auto received = request_to<wire::ReceiveResponse>(site.calls(), name, wire::ReceiveRequest{1, 1000});
        if (received && received->messages.empty()) return wrong(name + " is called ready, but delivers nothing");
    }
    return {};
}

}  // namespace quern::harness
