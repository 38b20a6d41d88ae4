#include "harness/scenarios/tours.h"

#include <algorithm>

#include <fmt/format.h>

#include "harness/checkers/check_reasons.h"
#include "harness/testbed/awaited_call.h"
#include "harness/testbed/judging.h"

namespace quern::harness {

namespace {

constexpr const char* name_prefix = "tour";
constexpr Duration call_timeout = Duration::seconds(5);

client::Options options_of(TestBed& bed, const std::string& key_id, const std::string& secret) {
    client::Options options = client_options(bed.plan(), bed.cluster().client_endpoints(), key_id, secret);
    options.request_timeout = call_timeout;
    return options;
}

}  // namespace

Tours::Tours(const Script& script)
    : Workload(script),
      client_(add_client_machine(client_number), options_of(bed_, sim::admin_key_id, sim::admin_secret)),
      random_(draw(bed_.plan().seed, Concern::tours, 0, 0)) {}

void Tours::work(sim::SimTime end, sim::SimTime last_start) {
    constexpr std::array all = {&Tours::keys,     &Tours::permissions, &Tours::missing_permission,
                                &Tours::accounts, &Tours::records,     &Tours::messages,
                                &Tours::bounds,   &Tours::cluster,     &Tours::handshakes,
                                &Tours::frames,   &Tours::tokens};
    constexpr size_t conversations = 3;  // the last ones
    end_ = end;
    for (; bed_.now() < std::min(end, last_start) && bed_.clock().time_left(); ++number_) {
        lost_ = false;
        queue_id_ = {};
        name_ = queue_ = fmt::format("{}{:04}", name_prefix, number_);
        (this->*all[random_.below(may_converse() ? all.size() : all.size() - conversations)])();
        guest_.reset();
        supervisor_.wait(std::min(Duration::milliseconds(300), end - bed_.now()));
    }
}

void Tours::check(Stage stage) {
    if (stage == Stage::stable) delete_queues(name_prefix, "L15");
}

wire::Request Tours::on_queue(wire::Operation operation) const {
    wire::Request request;
    request.queue_name = queue_;
    request.queue = queue_id_;
    request.is_topic = std::holds_alternative<wire::ChangeSubscriptionRequest>(operation) ||
                       std::holds_alternative<wire::DiscardBacklogRequest>(operation);
    if (request.is_topic) request.queue_name.insert(0, 1, metadata::topic_mark);
    request.operation = std::move(operation);
    return request;
}

wire::Response Tours::call(client::Client& client, wire::Operation operation, std::initializer_list<ErrorCode> codes) {
    wait(Duration::milliseconds(static_cast<int64_t>(random_.below(60))));
    if (lost_) return {};
    const std::string_view asked = wire::operation_name(operation);
    AwaitedCall awaited(client, on_queue(std::move(operation)));
    std::optional<wire::Response>& answer = awaited.answer();
    if (!supervisor_.await([&answer] { return answer.has_value(); }, end_ - bed_.now())) {
        lost_ = true;
        return {};
    }
    const Error& error = answer->error;
    bed_.tell("tour", fmt::format("{} {}: {}", asked, queue_, error.to_string()));
    const auto* record = std::get_if<wire::QueueResponse>(&answer->body);
    expect(record == nullptr || (answer->queue == record->record.id && answer->group == record->record.group),
           "an answer names another queue or group than the record in it");
    if (std::find(codes.begin(), codes.end(), error.code) != codes.end()) return std::move(*answer);
    if (!explained(error)) {
        bed_.found("Q23", fmt::format("{} of {} got {}; expected {}", asked, name_, error.to_string(),
                                      error_name(*codes.begin())));
    }
    lost_ = true;
    return {};
}

bool Tours::explained(const Error& error) const {
    // Lost tours leave users and queues behind.
    const CatalogueBounds& bounds = bed_.cluster().shape().tables.catalogue;
    const bool little_room = bounds.users_max < limits::users_max || bounds.queues_max < limits::queues_max ||
                             bounds.queue_records_bytes_max < limits::queue_records_bytes_max;
    if (error.code == ErrorCode::over_limit) return little_room;
    // A repeated request may find its own deletion, or be unable to tell which queue of that name it reached.
    // A balancer that has forgotten names must assume that.
    const bool forgets = bed_.cluster().shape().tuning.freed_names_max < usual_tuning.freed_names_max &&
                         error.detail.starts_with("the queue was created after");
    if (error.code == ErrorCode::queue_does_not_exist) return (!calm() || forgets) && error.outcome == Outcome::unknown;
    const bool of_disk_or_link =
        error.code == ErrorCode::insufficient_storage || error.code == ErrorCode::protocol_error;
    return !calm() && (of_disk_or_link || comes_of_faults(error.code));
}

void Tours::expect(bool holds, const char* otherwise) {
    if (!holds && !std::exchange(lost_, true)) bed_.expect(false, "Q23", fmt::format("{}: {}", name_, otherwise));
}

void Tours::wait(Duration length) {
    if (!lost_) supervisor_.wait(std::min(length, end_ - bed_.now()));
    lost_ = lost_ || bed_.now() >= end_ || !bed_.clock().time_left();
}

void Tours::await_revocation() {
    wait(Duration::milliseconds(calm() ? 1'000 : check_options(bed_.plan(), faults_.faults()).revocation_ms));
}

client::Client& Tours::guest(const std::string& key_id, const std::string& secret) {
    guest_ = std::make_unique<client::Client>(client_.env(), options_of(bed_, lost_ ? "nobody" : key_id, secret));
    return *guest_;
}

Conversation Tours::converse(Conversation::Login login) {
    const std::vector<Endpoint> endpoints = bed_.cluster().client_endpoints();
    return {
        bed_, client_.env(), endpoints[random_.below(endpoints.size())], {sim::admin_key_id, sim::admin_secret}, login};
}

bool Tours::may_converse() const { return calm() && bed_.plan().aims.empty() && has_usual_limits(bed_.plan()); }

bool Tours::calm() const { return undisturbed_before_drill(bed_.plan(), faults_.faults()); }

}  // namespace quern::harness
