#include "harness/scenarios/scripts.h"

#include <algorithm>
#include <set>
#include <utility>

#include "harness/plan/concerns.h"
#include "harness/scenarios/partition_space.h"
#include "harness/testbed/footprint.h"
#include "harness/testbed/judging.h"

namespace quern::harness {

namespace {

constexpr const char* ahead_queue = "ahead";
constexpr const char* ahead_target = "ahead-target";
constexpr uint8_t ahead_partitions = 3;
constexpr int ahead_sends = 12;

class PartitionsAhead : Script {
public:
    explicit PartitionsAhead(const Script& script)
        : Script(script), random_(draw(bed_.plan().seed, Concern::features, 0, 9)) {}

    void run() {
        try_outage();
        delete_queues(ahead_queue, "L34");
    }

private:
    static constexpr Duration usual_time = Duration::seconds(60);

    void try_outage() {
        if (!create() || links_come_and_go(bed_, faults_.faults(), supervisor_.core())) return;
        client::Client early(bed_.host().client_env(1), native_options());
        // An idle group would not notice that it is cut off, so each partition gets a send first.
        for (int i = 0; i <= ahead_partitions; ++i) {
            if (!send(early, false)) return;
        }
        const QueueId failed = ids_[random_.below(ids_.size())];
        if (record(failed) == nullptr) return;
        const GroupId group = record(failed)->group;
        cut({group});
        const bool stepped_down = supervisor_.poll([&] { return bed_.cluster().leader_of(group) == nullptr; });
        const bool served = stepped_down && serves_without(group, early);
        cut({});
        if (!served) return;
        const auto unused = [&] {
            return send(early, false) == failed ? "" : "a partition that has a leader again gets no sends";
        };
        if (supervisor_.eventually("L35", unused, usual_time) && check_stored_once(early)) try_redrive(early);
    }

    const metadata::QueueRecord* record(QueueId id) {
        const metadata::Catalogue* catalogue = newest_catalogue(bed_.cluster());
        return catalogue == nullptr ? nullptr : catalogue->find_queue(id);
    }

    void cut(const std::set<GroupId>& groups) {
        for (sim::Machine* machine : bed_.cluster().storage_machines()) machine->fault_points().set_cut_groups(groups);
    }

    bool create() {
        const wire::CreateQueueRequest creation{
            {.partitions = ahead_partitions}, {}, metadata::QueuePolicies{.min_partitions = ahead_partitions}};
        const std::optional<wire::Response> created = administrator_.ask(request_by_name(ahead_queue, creation));
        const auto complete = [&] {
            const metadata::QueueRecord* queue = record(created->queue);
            return queue != nullptr && queue->parts.open_count() == ahead_partitions;
        };
        const sim::SimTime usual = bed_.now() + usual_time;
        const bool reached = created && supervisor_.poll(complete);
        if (reached && bed_.now() > usual) bed_.late("L34", "an idle queue lacks its minimum of partitions");
        if (created && !reached && unused_groups_lack_space(bed_, supervisor_.core(), ahead_queue)) return false;
        if (!expect(reached, "L34", "an idle queue does not get its minimum of partitions")) return false;
        std::set<GroupId> groups;
        for (const metadata::Parts::Part& part : record(created->queue)->parts.all) {
            ids_.push_back(part.id);
            groups.insert(record(part.id)->group);
        }
        const auto takes_queues = [](const metadata::GroupRecord& group) {
            return group.id != metadata_group && group.state == metadata::GroupStateKind::active;
        };
        if (std::ranges::count_if(newest_catalogue(bed_.cluster())->groups(), takes_queues) < ahead_partitions)
            return false;
        supervisor_.wait(usual_tuning.cache_lease);  // until all balancers know them
        return expect(groups.size() == ahead_partitions, "L34", "partitions share a group although another has none");
    }

    wire::Response call(client::Client& client, wire::Operation operation, const client::CallOptions& how = {}) {
        return call_native(client, request_by_name(ahead_queue, std::move(operation)), how);
    }

    static wire::SendRequest one_message() { return {{queue::SendEntry{as_bytes(std::string_view("x")), 1}}}; }

    // Returns the partition that has stored the message; 0 if the send failed. The SQS gateway makes SDK calls so.
    QueueId send(client::Client& client, bool as_sdk) {
        const client::CallOptions how{.session = SessionId(as_sdk ? random_.next() | 1 : 0), .sdk_call = as_sdk};
        const wire::Response response = call(client, one_message(), how);
        const auto* sent = std::get_if<wire::SendResponse>(&response.body);
        if (!expect(sent != nullptr && sent->results.at(0).error == ErrorCode::ok, "L35",
                    "a send fails although a partition has a leader: " + response.error.to_string()))
            return {};
        if (as_sdk) sdk_calls_.push_back(how);
        ++sent_;
        return response.queue;
    }

    // A new client has to learn the partitions during the outage.
    bool serves_without(GroupId group, client::Client& early) {
        bed_.tell("operator", "group " + std::to_string(group.value) + " has lost its majority");
        client::Client late(bed_.host().client_env(1), native_options());
        for (int i = 0; i < ahead_sends; ++i) {
            const bool as_sdk = random_.chance(1, 2);  // compilers evaluate arguments in different orders
            if (!send(random_.chance(1, 2) ? early : late, as_sdk)) return false;
        }
        for (int i = 0; i < ahead_sends; ++i) {
            const wire::Response response = call(late, wire::ReceiveRequest{1, random_.chance(1, 2) ? 0 : 500});
            const auto* got = std::get_if<wire::ReceiveResponse>(&response.body);
            if (!expect(got != nullptr && !got->messages.empty(), "L35",
                        "a receive misses the messages of partitions with a leader: " + response.error.to_string()))
                return false;
        }
        return reads_record(random_.chance(1, 2) ? early : late);
    }

    bool reads_record(client::Client& client) {
        const wire::Response response = call(client, wire::queue_record_request);
        const auto* status = std::get_if<wire::QueueStatusResponse>(&response.body);
        return expect(status != nullptr && status->record.parts.all.size() == ahead_partitions, "L35",
                      "the record of a queue cannot be read without a partition: " + response.error.to_string());
    }

    bool check_stored_once(client::Client& client) {
        for (client::CallOptions retry : sdk_calls_) {
            retry.repeats = true;
            call(client, one_message(), retry);
        }
        const wire::Response response = call(client, wire::QueueStatusRequest{});
        const auto* status = std::get_if<wire::QueueStatusResponse>(&response.body);
        return expect(status != nullptr && status->counters.sent == sent_, "Q27",
                      "sends that avoided a partition are not stored exactly once");
    }

    // A redrive that calls itself complete has emptied all partitions, and has counted their messages.
    void try_redrive(client::Client& client) {
        if (newest_catalogue(bed_.cluster())->settings().level < evidence_level) return;
        if (!administrator_.ask(request_by_name(ahead_target, wire::CreateQueueRequest{}))) return;
        call(client, wire::PurgeRequest{});
        for (int i = 0; i < ahead_sends; ++i) {
            if (!send(client, false)) return;
        }
        const Error refusal =
            call(client, wire::StartRedriveRequest{{ahead_target, random_.chance(1, 2) ? 0U : 20U}}).error;
        if (!expect(refusal.code == ErrorCode::ok, "Q30",
                    "a partitioned queue cannot be redriven: " + refusal.to_string()) ||
            !send(client, false))
            return;
        wire::QueueStatusResponse status;
        const auto unfinished = [&] {
            const wire::Response response = call(client, wire::QueueStatusRequest{});
            if (const auto* body = std::get_if<wire::QueueStatusResponse>(&response.body)) status = *body;
            const std::vector<queue::Redrive>& all = status.transfers.redrives;
            return all.empty() || all.back().is_active() ? "the redrive of a partitioned queue does not end" : "";
        };
        if (!supervisor_.eventually("Q30", unfinished, usual_time)) return;
        const queue::Redrive& redrive = status.transfers.redrives.back();
        expect(redrive.state == queue::RedriveState::completed && std::cmp_equal(redrive.moved, ahead_sends) &&
                   redrive.to_move == redrive.moved && status.counters.live() == 1,
               "Q30", "a redrive has not moved exactly the messages that the partitions held at its start");
    }

    Prng random_;
    std::vector<QueueId> ids_;
    std::vector<client::CallOptions> sdk_calls_;
    uint64_t sent_ = 0;
};

}  // namespace

void try_partitions_ahead(const Script& script) { PartitionsAhead(script).run(); }

}  // namespace quern::harness
