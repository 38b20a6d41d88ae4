#include "harness/scenarios/accounts.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "harness/checkers/check_reasons.h"
#include "harness/scenarios/access_trial.h"
#include "harness/scenarios/unusual_records.h"
#include "harness/testbed/disturbance_log.h"
#include "harness/testbed/footprint.h"
#include "harness/testbed/judging.h"
#include "system/metadata/validate.h"

namespace quern::harness {

namespace {

std::string name_within_account(const metadata::QueueName& name) {
    return name.has_region() ? name.in_full() : name.name;
}

}  // namespace

bool Accounts::prepare() {
    const std::string home = fmt::format("{:012}", random_.between(1, 99'999'999'999));
    if (!add_user(user_names[0], home) || !add_user(user_names[1], home) || !add_user(user_names[2], "777788889999"))
        return false;
    client::Client owner(env_, native_options(users_.front().keys.back()));
    if (!add_queue(owner, "kept") || !add_queue(owner, random_.chance(1, 2) ? "kept.fifo" : std::string(80, 'k')))
        return false;
    complete_at_ = newest_catalogue(bed_.cluster())->version();
    bed_.auditor().watch_catalogue(guard_.wrap([this](const metadata::Catalogue& catalogue) { compare(catalogue); }));
    return true;
}

bool Accounts::add_user(const std::string& name, const std::string& account) {
    User& user = users_.emplace_back();
    bool good = true;
    const auto ask = [&](wire::Operation operation) {
        const auto response = administrator_.ask(request_by_name("", std::move(operation)));
        good = good && response;
        if (const auto* key = good ? std::get_if<wire::CreateUserResponse>(&response->body) : nullptr) {
            user.keys.push_back({key->key_id, key->secret});
            user.record.keys.push_back({key->key_id, {}});
        }
    };
    const auto grant = [&](bool denies, const char* prefix, metadata::ActionSet actions) {
        grants_.push_back({name, denies, prefix, actions});
        user.record.grants.push_back({denies ? metadata::Effect::deny : metadata::Effect::allow, actions, prefix});
        ask(wire::GrantRequest{name, user.record.grants.back()});
    };
    ask(wire::CreateUserRequest{user.record.name = name, user.record.account = account});
    ask(wire::AddKeyRequest{name});
    if (!good) return false;
    if (random_.chance(1, 2)) {
        ask(wire::RemoveKeyRequest{name, user.keys.front().key_id});
        user.record.keys.erase(user.record.keys.begin());
    }
    ask(wire::SetShareRequest{name, user.record.share = static_cast<uint8_t>(random_.between(50, 100))});
    const bool is_owner = users_.size() == 1;
    if (is_owner || random_.chance(3, 4)) grant(false, "", is_owner ? metadata::all_actions : metadata::queue_actions);
    for (const char* prefix : {"k", "kept$", "other"}) {
        const auto actions = static_cast<uint32_t>(random_.between(1, metadata::queue_actions));
        if (!is_owner && random_.chance(1, 3)) grant(random_.chance(1, 2), prefix, actions);
    }
    user.record.id = newest_catalogue(bed_.cluster())->find_user(name)->id;
    callers_.push_back({account, name, fmt::format("AIDA{:017}", user.record.id.value), is_owner});
    return good;
}

bool Accounts::add_queue(client::Client& owner, const std::string& name) {
    const RunPlan& plan = bed_.plan();
    const metadata::UserRecord& user = users_.front().record;
    Queue& queue = queues_.emplace_back();
    metadata::QueueRecord& record = queue.record;
    record.name = {(plan.regions != 0 && random_.chance(1, 2) ? "ap-south-2:" : "") + user.account, name};
    record.owner = user.id;
    draw_unusual_settings(record, plan.partitions != 0, plan.encrypted_disks != 0, random_);
    queue.model = {user.account, name, user.name, record.name.has_region() ? "ap-south-2" : plan.region()};
    const iam::Policy policy = iam::draw_policy(callers_, queue.model, random_);
    // try_policies() checks which documents are rejected.
    metadata::QueuePolicies policies = *record.policies;
    const uint32_t level = newest_catalogue(bed_.cluster())->settings().level;
    if (translate_policy(iam::document_of(policy, random_), queue.model, plan.region(), level, policies).empty()) {
        queue.policy = policy;
        record.policies = policies;
    }
    const wire::CreateQueueRequest creation{record.attributes, record.tags, record.policies};
    const Error error = call_native(owner, request_by_name(name_within_account(record.name), creation)).error;
    return bed_.expect(error.code == ErrorCode::ok, "Q21", "a valid queue cannot be created: " + error.to_string());
}

void Accounts::start(Duration /*length*/) { visit(); }

// The client that had this place leaves, with or without its response.
void Accounts::visit() {
    if (stopped_) return;
    after(Duration::microseconds(static_cast<int64_t>(random_.below(random_.chance(1, 2) ? 2'000 : 1'500'000))), 0,
          [this] { visit(); });
    const size_t who = random_.below(users_.size());
    const iam::Caller& caller = callers_[who];
    const Queue& queue = queues_[random_.below(queues_.size())];
    const metadata::QueueName& name = queue.record.name;
    if (bed_.plan().queue_moves != 0 && random_.chance(1, 6)) {
        const GroupId to(static_cast<uint32_t>(random_.between(1, bed_.cluster().last_group().value)));
        move_.emplace(crew_.first().library(), request_by_name(name.name, wire::MoveQueueRequest{to, name.account}),
                      client::CallOptions{Duration::seconds(3)});
    }

    hostile::Credentials key = users_[who].keys[random_.chance(1, 4) ? 0 : 1];
    const bool mistypes = random_.chance(1, 10);
    if (mistypes) key.secret += 'x';
    const bool logs_in =
        !mistypes && std::ranges::count(users_[who].record.keys, key.key_id, &metadata::AccessKey::id) > 0;
    const bool is_foreign = caller.account != queue.model.account;
    const std::string body = std::to_string(random_.next());
    queue::Label label = metadata::is_fifo_name(name.name) ? queue::Label{"group", body} : queue::Label{};
    if (is_foreign) label.sender = caller.account;
    const auto message = client::OutgoingMessage::of(body, label);
    const std::array<std::pair<iam::Action, wire::Operation>, 3> calls{{
        {iam::Action::send, wire::SendRequest{{{message.content.span(), message.body_bytes, -1, message.label_bytes}}}},
        {iam::Action::receive, wire::ReceiveRequest{1, 500}},
        {iam::Action::get_attributes, wire::QueueStatusRequest{}},
    }};
    const auto& [action, operation] = calls.at(random_.below(calls.size()));
    const bool is_allowed = iam::grants_allow(grants_, caller, action, queue.model) &&
                            iam::policy_allows(queue.policy, caller, action, queue.model);
    const ErrorCode expected = !logs_in     ? ErrorCode::unauthenticated
                               : is_allowed ? ErrorCode::ok
                                            : ErrorCode::access_denied;

    auto judge = [this, &caller, &queue, expected, is_foreign, asked = action](const Result<wire::Response>& response) {
        const Error& error = response ? response->error : response.error();
        ErrorCode code = error.code == ErrorCode::queue_paused ? ErrorCode::ok : error.code;
        if (is_foreign && code == ErrorCode::queue_does_not_exist) code = ErrorCode::access_denied;
        const bool is_undecided = comes_of_faults(code) || error.outcome == Outcome::unknown ||
                                  code == ErrorCode::insufficient_storage || code == ErrorCode::protocol_error ||
                                  code == ErrorCode::stale_catalogue;
        if (code != ErrorCode::ok && is_undecided &&
            (!undisturbed_before_drill(bed_.plan(), faults_.faults()) || bed_.disturbances().awaits_barrier()))
            return;
        ++bed_.tallies()[fmt::format("accounts.{}", error_name(code))];
        // A client also says `unauthenticated` if it was let in, and the server's proof does not fit its secret.
        if (expected == ErrorCode::unauthenticated && error.detail.find("could not prove") != std::string::npos)
            return bed_.found("Q19", caller.arn() + " has logged in with a wrong secret");
        if (code == expected) return;
        bed_.found("Q19", fmt::format("{} by {} on {} ends with {}, not {}; the policy is {}",
                                      iam::names_of(asked).front(), caller.arn(), queue.record.name.in_full(),
                                      error.to_string(), error_name(expected), queue.record.policies->document));
    };
    auto& visitor = visitors_.at(random_.below(visitors_.size()));
    visitor = std::make_unique<client::Client>(env_, native_options(key));
    visitor->call(request_by_name(name.in_full(), operation), std::move(judge));
}

// Faults may have kept every visit of a user from being decided.
void Accounts::await_decisions() {
    for (size_t who = 0; who < users_.size(); ++who) {
        client::Client client(env_, native_options(users_[who].keys.back()));
        const iam::Caller& caller = callers_[who];
        for (const Queue& queue : queues_) {
            const std::string name = queue.record.name.in_full();
            ErrorCode code{};
            const bool is_decided = supervisor_.eventually("L15", [&]() -> std::string {
                code = call_native(client, request_by_name(name, wire::QueueStatusRequest{})).error.code;
                if (code == ErrorCode::ok || code == ErrorCode::access_denied ||
                    code == ErrorCode::queue_does_not_exist)
                    return {};
                return fmt::format("{} gets {} for {}", caller.name, error_name(code), name);
            });
            const bool is_allowed = iam::grants_allow(grants_, caller, iam::Action::get_attributes, queue.model) &&
                                    iam::policy_allows(queue.policy, caller, iam::Action::get_attributes, queue.model);
            expect(!is_decided || is_allowed == (code == ErrorCode::ok), "Q19",
                   fmt::format("a status request by {} on {} ends with {}", caller.arn(), name, error_name(code)));
        }
    }
}

void Accounts::compare(const metadata::Catalogue& catalogue) {
    if (!complete_at_ || catalogue.version() < *complete_at_ || !bed_.verdict().good()) return;
    const auto expect_same = [this](const auto* found, const auto& requested, const std::string& name) {
        if (found == nullptr) return bed_.found("Q33", "a catalogue has lost " + name);
        const auto fields = differing_fields(*found, requested);
        if (!fields.empty())
            bed_.found("Q33", fmt::format("a catalogue has not kept the {} of {}", fmt::join(fields, ", "), name));
    };
    for (const User& user : users_) expect_same(catalogue.find_user(user.record.name), user.record, user.record.name);
    for (Queue& queue : queues_) {
        const metadata::QueueRecord* found = catalogue.find_queue(queue.record.name);
        expect_same(found, queue.record, queue.record.name.name);
        queue.has_moved |= found != nullptr && found->home;
    }
}

void Accounts::count_trip(const std::string& trip, bool only_moved) {
    const auto count_unusual = [&]<typename Record>(const Record& record) {
        for (const std::string_view field : differing_fields(record, Record{}))
            ++bed_.tallies()[fmt::format("unusual.{}.{}", trip, field)];
    };
    for (const Queue& queue : queues_) {
        if (queue.has_moved || !only_moved) count_unusual(queue.record);
    }
    for (const User& user : users_) {
        if (!only_moved) count_unusual(user.record);
    }
}

void Accounts::check(Stage stage) {
    if (stage == Stage::finished && bed_.tallies().contains("backups.restored")) count_trip("backup", false);
    if (stage == Stage::finished && bed_.tallies().contains("salvages.complete")) count_trip("salvage", false);
    if (stage != Stage::serving || !bed_.clock().time_left()) return;
    visitors_ = {};
    await_decisions();
    if (const metadata::Catalogue* newest = newest_catalogue(bed_.cluster())) {
        const auto restored =
            metadata::Catalogue::restore(newest->snapshot(1U << 20U), bed_.cluster().shape().tables.catalogue);
        if (expect(restored.has_value(), "R14", "a snapshot of the catalogue cannot be read")) compare(*restored);
        count_trip("snapshot", false);
    }
    count_trip("move", true);
    complete_at_.reset();
    client::Client owner(env_, native_options(users_.front().keys.back()));
    for (const Queue& queue : queues_) {
        supervisor_.eventually("L15", [&]() -> std::string {
            const std::string name = name_within_account(queue.record.name);
            call_native(owner, request_by_name(name, wire::SetAttributesRequest{{}, metadata::policy_bit}));
            const Error error = call_native(owner, request_by_name(name, wire::DeleteQueueRequest{})).error;
            const bool is_gone = error.code == ErrorCode::ok || error.code == ErrorCode::queue_does_not_exist;
            return is_gone ? "" : name + " cannot be deleted: " + error.to_string();
        });
    }
    for (const char* name : user_names) expect(administrator_.delete_user(name), "L15", "a user cannot be deleted");
}

}  // namespace quern::harness
