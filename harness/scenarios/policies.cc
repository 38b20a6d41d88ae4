#include <fmt/format.h>

#include <algorithm>
#include <deque>
#include <set>

#include "harness/checkers/check_reasons.h"
#include "harness/model/access_model.h"
#include "harness/plan/concerns.h"
#include "harness/scenarios/access_trial.h"
#include "harness/scenarios/scripts.h"
#include "harness/testbed/client_numbers.h"
#include "harness/testbed/footprint.h"
#include "system/metadata/authorise.h"
#include "system/metadata/validate.h"

namespace quern::harness {

namespace {

constexpr Duration change_spreads_within = Duration::seconds(3);  // a balancer's cache lasts for two
constexpr int64_t long_lease_ms = 3'600'000;
constexpr size_t trial_policies = 100;

class Policies : Script {
public:
    explicit Policies(const Script& script)
        : Script(script), random_(draw(bed_.plan().seed, Concern::features, 3, 0)) {}

    void run() {
        run_access_trial(random_.next(), trial_policies, bed_.verdict());
        bool good = expect(prepare(), "L15", "users, grants or a queue cannot be created");
        for (int round = 0; good && round < 4; ++round) good = try_round();
        good = good && try_expiry() && set_policy({});
        if (good && level() >= evidence_level && bed_.plan().uses_sqs()) try_late_retries();
        if (good && set_policy(iam::draw_policy(callers_, queue_, random_))) {
            supervisor_.wait(change_spreads_within);
            try_deletions(true);
        }
        clients_.clear();
        delete_queues(queue_.name, "L15");
        for (const std::string& user : users_)
            expect(administrator_.delete_user(user), "L15", user + " cannot be deleted");
    }

private:
    struct Client {
        std::unique_ptr<client::Client> native{};
        std::unique_ptr<SqsClient> sdk{};
    };
    // Rules that were replaced at `until`, and that a balancer may still apply.
    struct Earlier {
        sim::SimTime until;
        std::vector<iam::Grant> grants;
        iam::Policy policy;
    };

    uint32_t level() const { return newest_catalogue(bed_.cluster())->settings().level; }

    std::optional<wire::Response> administer(wire::Operation operation) {
        return administrator_.ask(request_by_name(queue_.name, std::move(operation)));
    }

    bool prepare() {
        is_partitioned_ = bed_.plan().data_groups > 1 && random_.chance(1, 2);
        wire::CreateQueueRequest creation;
        if (is_partitioned_) creation = {{.partitions = 2}, {}, metadata::QueuePolicies{.min_partitions = 2}};
        if (!administer(creation) || !add_user(queue_.account) || !add_user("111122223333") ||
            !add_user(random_.chance(1, 2) ? queue_.account : "444455556666"))
            return false;
        grants_.push_back({"admin", false, "", metadata::queue_actions});
        add_callers({.account = queue_.account, .name = "admin", .is_administrator = true}, admin_key_);
        if (random_.chance(1, 2)) queue_.owner = users_.front();
        return administer(wire::SetOwnerRequest{queue_.owner}).has_value();
    }

    bool add_user(const std::string& account) {
        const std::string name = users_.emplace_back(fmt::format("policy-user{}", users_.size()));
        auto response = administrator_.ask(request_by_name("", wire::CreateUserRequest{name, account}));
        if (response && random_.chance(1, 3))
            response = administrator_.ask(request_by_name("", wire::AddKeyRequest{name}));
        const bool administers = random_.chance(1, 5);
        if (!response || (administers && !administrator_.grant(name, "", action_bit(metadata::Action::administer))))
            return false;
        const auto& key = std::get<wire::CreateUserResponse>(response->body);
        add_callers({.account = account, .name = name, .is_administrator = administers}, {key.key_id, key.secret});
        return random_.chance(1, 5) || change_grant({name, false, "", metadata::queue_actions}, false);
    }

    void add_callers(iam::Caller caller, const hostile::Credentials& key) {
        const auto machine = static_cast<uint32_t>(client_numbers::first_of_policies + callers_.size());
        caller.id = fmt::format("AIDA{:017}", newest_catalogue(bed_.cluster())->find_user(caller.name)->id.value);
        callers_.push_back(caller);
        clients_.push_back({std::make_unique<client::Client>(bed_.host().client_env(machine), native_options(key))});
        if (!bed_.plan().uses_sqs()) return;
        SqsOptions options = sqs_options(machine + 1, key, random_.next());
        options.route.is_shared = false;  // so that the caller has one address
        options.shares_queues = true;
        caller.has_tls = options.route.is_secure();
        caller.address = options.route.client_address;
        callers_.push_back(caller);
        clients_.push_back(
            {.sdk = std::make_unique<SqsClient>(bed_.host().client_env(machine + 1), std::move(options))});
        clients_.back().sdk->settle();
    }

    bool change_grant(const iam::Grant& change, bool revokes) {
        const metadata::Grant grant{change.denies ? metadata::Effect::deny : metadata::Effect::allow, change.actions,
                                    change.prefix};
        const auto response = administrator_.ask(request_by_name("", wire::GrantRequest{change.user, grant, revokes}),
                                                 {ErrorCode::not_found});
        bed_.tell("operator",
                  fmt::format("{} {} of actions {:#b} on \"{}\" for {}", revokes ? "removes" : "adds",
                              change.denies ? "a deny" : "an allow", change.actions, change.prefix, change.user));
        earlier_.push_back({bed_.now(), grants_, policy_});
        for (iam::Grant& old : grants_) {
            if (old.user == change.user && old.denies == change.denies && old.prefix == change.prefix)
                old.actions &= ~change.actions;
        }
        if (!revokes) grants_.push_back(change);
        return expect(response.has_value(), "L15", "a grant cannot be changed");
    }

    bool change_drawn_grant() {
        const iam::Texts prefixes = {"", "", "policy-", "policy-$", queue_.name, queue_.name + "$", queue_.name + "x"};
        iam::Grant grant = grants_[random_.below(grants_.size())];
        const bool revokes = grant.user != "admin" && random_.chance(1, 3);
        if (!revokes)
            grant = {users_[random_.below(users_.size())], random_.chance(1, 3),
                     prefixes[random_.below(prefixes.size())]};
        grant.actions = static_cast<uint32_t>(random_.between(1, metadata::queue_actions));
        return change_grant(grant, revokes);
    }

    // A native client translates the document itself, as the command line does.
    bool set_policy(const iam::Policy& policy) {
        const std::string document = policy.empty() ? "" : iam::document_of(policy, random_);
        metadata::QueuePolicies stored;
        const std::string refusal = translate_policy(document, queue_, queue_.region, level(), stored);
        const std::string wrong = wrong_reception(policy, queue_, refusal);
        if (!expect(wrong.empty(), "Q19", wrong + document)) return false;
        if (!refusal.empty()) return true;
        if (!call(clients_.size() - 1, OpKind::set_attributes,
                  wire::SetAttributesRequest{{}, metadata::policy_bit, stored}))
            return false;
        earlier_.push_back({bed_.now(), grants_, std::exchange(policy_, policy)});
        document_ = document;
        const auto policies = stored_policies();
        return expect(policies && policies->statements == stored.statements, "Q33",
                      "a queue lacks the Policy that was set: " + document);
    }

    std::optional<metadata::QueuePolicies> stored_policies() {
        const auto status = administer(wire::queue_record_request);
        return status ? std::optional(*std::get<wire::QueueStatusResponse>(status->body).record.policies)
                      : std::nullopt;
    }

    // Repeats the request until it is allowed or refused.
    std::optional<wire::Response> call(size_t caller, OpKind kind, wire::Operation operation) {
        const Client& client = clients_[caller];
        const bool is_foreign = callers_[caller].account != queue_.account;
        const wire::Request request = request_by_name(
            is_foreign && client.native ? queue_.account + ":" + queue_.name : queue_.name, std::move(operation));
        wire::Response response;
        const auto is_decided = [&] {
            response =
                client.sdk ? call_sqs(*client.sdk, kind, request, random_) : call_native(*client.native, request);
            // An earlier attempt may have deleted the queue.
            if (kind == OpKind::delete_queue && !is_foreign && response.error.code == ErrorCode::queue_does_not_exist)
                response.error = {};
            const ErrorCode code = response.error.code;
            if (code != ErrorCode::ok && response.error.outcome != Outcome::not_applied) is_in_doubt_ = true;
            return code == ErrorCode::ok || code == ErrorCode::access_denied ||
                   (is_foreign &&
                    (code == ErrorCode::queue_does_not_exist ||
                     ((kind == OpKind::tag || kind == OpKind::delete_queue) && code == ErrorCode::invalid_name)));
        };
        const auto failure = [&]() -> std::string {
            if (is_decided()) return {};
            return fmt::format("{} fails on a queue with a policy: {}", op_kind_name(kind), response.error.to_string());
        };
        return supervisor_.eventually("L15", failure, Duration::seconds(60)) ? std::optional(response) : std::nullopt;
    }

    std::optional<wire::Response> perform(size_t caller, iam::Action action) {
        using enum iam::Action;
        const auto message = client::OutgoingMessage::of(
            "x",
            {.sender = callers_[caller].account == queue_.account || clients_[caller].sdk ? std::string_view()
                                                                                          : callers_[caller].account});
        switch (action) {
            case send:
                return call(caller, OpKind::send,
                            wire::SendRequest{{{message.content.span(), 1, -1, message.label_bytes}}});
            case receive: return call(caller, OpKind::receive, wire::ReceiveRequest{1, 0, long_lease_ms});
            case remove: return call(caller, OpKind::remove, wire::DeleteRequest{{leased_.front()}});
            case change_visibility:
                return call(caller, OpKind::change_visibility,
                            wire::ChangeVisibilityRequest{{{leased_.back(), long_lease_ms}}});
            case purge: return call(caller, OpKind::purge, wire::PurgeRequest{});
            case get_attributes: return call(caller, OpKind::status, wire::QueueStatusRequest{});
            case peek: return call(caller, OpKind::peek, wire::PeekRequest{});
            case delete_queue: return call(caller, OpKind::delete_queue, wire::DeleteQueueRequest{});
            default: return call(caller, OpKind::tag, wire::TagQueueRequest{{}, {"absent"}});
        }
    }

    // Returns false if the response does not fit what the allowed requests have left in the queue.
    bool follow(iam::Action action, const wire::Response& response) {
        const std::vector accepted{ErrorCode::ok};
        if (action == iam::Action::send) ++messages_;
        if (action == iam::Action::delete_queue) is_deleted_ = true;
        if (action == iam::Action::purge) {
            messages_ = 0;
            leased_.clear();
        }
        if (const auto* received = std::get_if<wire::ReceiveResponse>(&response.body)) {
            if (received->messages.empty()) return leased_.size() == messages_;
            leased_.push_back(received->messages.front().receipt);
        }
        if (const auto* deleted = std::get_if<wire::DeleteResponse>(&response.body)) {
            leased_.pop_front();
            --messages_;
            return deleted->results == accepted;
        }
        if (const auto* changed = std::get_if<wire::ChangeVisibilityResponse>(&response.body))
            return changed->results == accepted;
        const auto* status = std::get_if<wire::QueueStatusResponse>(&response.body);
        return status != nullptr ? status->counters.live() == messages_ : leased_.size() <= messages_;
    }

    // The group of the first partition knows a policy once it is set. All else learn of changes through caches.
    bool may_be(bool allowed, const iam::Caller& caller, iam::Action action) const {
        bool by_grants = iam::grants_allow(grants_, caller, action, queue_) == allowed;
        bool by_policy = iam::policy_allows(policy_, caller, action, queue_) == allowed;
        const bool policy_may_lag =
            is_partitioned_ || caller.account != queue_.account || action == iam::Action::set_attributes;
        for (const Earlier& rules : earlier_) {
            by_grants |= iam::grants_allow(rules.grants, caller, action, queue_) == allowed;
            by_policy |= policy_may_lag && iam::policy_allows(rules.policy, caller, action, queue_) == allowed;
        }
        return allowed ? by_grants && by_policy : by_grants || by_policy;
    }

    bool try_request(size_t index, iam::Action action) {
        if (leased_.empty() && (action == iam::Action::remove || action == iam::Action::change_visibility)) return true;
        if (action == iam::Action::peek && clients_[index].sdk) return true;
        std::erase_if(earlier_,
                      [this](const Earlier& rules) { return rules.until + change_spreads_within <= bed_.now(); });
        const std::optional<wire::Response> response = perform(index, action);
        if (!response) return false;
        const iam::Caller& caller = callers_[index];
        const bool allowed = response->error.code == ErrorCode::ok;
        ++bed_.tallies()[allowed ? "policy_conditions.allowed" : "policy_conditions.denied"];
        if (!allowed && !caller.has_tls) ++bed_.tallies()["policy_conditions.denied_without_tls"];
        const std::string what =
            fmt::format("{} by {} ({}, {} TLS, from \"{}\") is {}", action_name(static_cast<metadata::Action>(action)),
                        caller.arn(), clients_[index].sdk ? "SQS" : "native", caller.has_tls ? "with" : "without",
                        caller.address, allowed ? "allowed" : "refused: " + response->error.detail);
        bed_.tell("access", what);
        return expect(may_be(allowed, caller, action), "Q19", what + "; the policy is " + document_) &&
               expect(!allowed || follow(action, *response) || is_in_doubt_, "Q13",
                      what + ", but its result does not follow from the earlier allowed requests");
    }

    // Has each caller try to delete the queue, once the rules have spread. Unless this is the end, only those who may not.
    bool try_deletions(bool is_end) {
        constexpr iam::Action action = iam::Action::delete_queue;
        const size_t first = random_.below(callers_.size());
        for (size_t i = 0; i < callers_.size() && !is_deleted_; ++i) {
            const size_t index = (first + i) % callers_.size();
            const bool may = iam::grants_allow(grants_, callers_[index], action, queue_) &&
                             iam::policy_allows(policy_, callers_[index], action, queue_);
            if ((is_end || !may) && !try_request(index, action)) return false;
        }
        return true;
    }

    bool try_round() {
        bool good = set_policy({});
        for (int i = 0; good && i < 8; ++i)
            good = try_request(clients_.size() - 1, i < 5 ? iam::Action::send : iam::Action::receive);
        good = good && change_drawn_grant() && set_policy(iam::draw_policy(callers_, queue_, random_));
        for (int i = 0; good && i < 40; ++i) {
            if (i == 8) supervisor_.wait(change_spreads_within);
            if (i == 8 && !try_deletions(false)) return false;
            const iam::Action action = iam::all_actions[random_.below(iam::all_actions.size())];
            if (action == iam::Action::delete_queue) continue;
            if (action != iam::Action::purge || i >= 28) good = try_request(random_.below(callers_.size()), action);
        }
        return good;
    }

    // Returns the time of the metadata group, which balancers follow; 0 if it does not respond.
    ClusterTime catalogue_time() {
        const auto response = administrator_.ask(request_by_name("", wire::ListQueuesRequest{queue_.name, "", 1}));
        return response ? response->time : ClusterTime{};
    }

    // A permission that a balancer has given must end in time, though nothing else changes.
    bool try_expiry() {
        constexpr int64_t margin_ms = 3'000;
        const size_t admin = clients_.size() - (bed_.plan().uses_sqs() ? 2 : 1);
        const ClusterTime end{catalogue_time().ms / 1000 * 1000 + margin_ms};
        const iam::Condition late{.family = "Date",
                                  .test = "GreaterThanEquals",
                                  .key = "aws:EpochTime",
                                  .values = {std::to_string(end.ms / 1000)}};
        if (!set_policy({{.denies = true, .principals = {"*"}, .actions = {"*"}, .conditions = {late}}})) return false;
        // The first request fetches the queue's record, and the second one finds it in the cache.
        for (int i = 0; i < 2; ++i) {
            const auto early = perform(admin, iam::Action::send);
            if (!early || !expect(early->error.code == ErrorCode::ok || early->time >= end, "Q19",
                                  "a send is denied before the time that the policy names"))
                return false;
        }
        supervisor_.wait(Duration::milliseconds(2 * margin_ms));
        // The cluster's time may stand still after a clock was set back.
        if (catalogue_time() < end.plus_ms(margin_ms - 500)) return true;
        ++bed_.tallies()["policy_conditions.expired"];
        const auto after = perform(admin, iam::Action::send);
        return after && expect(after->error.code != ErrorCode::ok, "Q19",
                               "a send is allowed after the time that the policy names");
    }

    void try_late_retries() {
        SqsOptions options = sqs_options(client_numbers::first_of_policies, admin_key_, random_.next());
        options.retries_permissions_late = true;
        SqsClient sdk(bed_.host().client_env(client_numbers::first_of_policies), std::move(options));
        std::set<std::string> labels;
        for (int i = 0; i < 6; ++i) {
            const std::string label = fmt::format("label{}", random_.below(2));
            const bool is_mistaken = random_.chance(1, 3);
            const bool adds = labels.contains(label) == is_mistaken;
            if (!is_mistaken && labels.erase(label) == 0) labels.insert(label);
            const Error error = call_sqs(sdk, adds ? OpKind::add_permission : OpKind::remove_permission,
                                         request_by_name(queue_.name, {}), random_, label)
                                    .error;
            if (comes_of_faults(error.code)) return bed_.late("L15", "a permission cannot be changed");
            if (is_mistaken) {
                expect(error.code == (adds ? ErrorCode::already_exists : ErrorCode::not_found), "Q21",
                       "a change of a permission with a wrong label ends with " + error.to_string());
            } else if (!expect(error.code == ErrorCode::ok, "Q10",
                               "a permission cannot be changed: " + error.to_string())) {
                return;
            }
        }
        const auto before = stored_policies();
        sdk.settle();
        supervisor_.wait(Duration::seconds(1));
        expect(before && stored_policies() == before, "Q10",
               "a retried AddPermission or RemovePermission takes effect again");
    }

    Prng random_;
    const hostile::Credentials admin_key_{sim::admin_key_id, sim::admin_secret};
    iam::Queue queue_{metadata::default_account, "policy-queue", "admin", bed_.plan().region()};
    bool is_partitioned_ = false;
    bool is_deleted_ = false;
    iam::Texts users_;
    std::vector<iam::Caller> callers_;  // the administrator's come last
    std::vector<Client> clients_;       // one for each caller
    std::vector<iam::Grant> grants_;
    iam::Policy policy_;
    std::string document_;
    std::vector<Earlier> earlier_;
    size_t messages_ = 0;
    std::deque<wire::ReceiptBytes> leased_;
    bool is_in_doubt_ = false;  // a request had an unknown outcome, so the two above may be wrong
};

}  // namespace

void try_policies(const Script& script) { Policies(script).run(); }

}  // namespace quern::harness
