#include "harness/scenarios/listing_run.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "harness/checkers/check_reasons.h"
#include "harness/scenarios/accounts.h"
#include "harness/testbed/judging.h"

namespace quern::harness {

namespace {

// These sort before, between and behind the names of the workload, and one begins another.
constexpr const char* listed_names[] = {"p", "q", "q1-", "x"};
constexpr const char* listed_prefixes[] = {"", "", "q", "q1", "r"};

}  // namespace

ListingRun::ListingRun(const Script& script)
    : Workload(script),
      client_(add_client_machine(client_number), planned_options()),
      random_(draw(bed_.plan().seed, Concern::library, client_number, 0)),
      timer_(client_.env().timers) {
    bed_.auditor().watch_catalogue([this](const metadata::Catalogue& catalogue) { note(catalogue); });
}

bool ListingRun::prepare() {
    for (const char* name : listed_names) {
        hostile::Credentials unused;
        if (!administrator_.create_queue(name) || !administrator_.create_user(name, unused)) return false;
    }
    return true;
}

void ListingRun::stop() {
    timer_.cancel();
    client_.cancel(call_);
}

// Looks each name up by itself, and finds queues by id, since the catalogue's own listing is under test.
void ListingRun::note(const metadata::Catalogue& catalogue) {
    if (catalogue.version() <= queues_.newest()) return;
    std::set<std::string> users = {"admin", "worker", "backup"};
    users.insert(std::begin(listed_names), std::end(listed_names));
    users.insert(Accounts::user_names.begin(), Accounts::user_names.end());
    std::set<std::string> queues;
    for (const metadata::QueueRecord* record : catalogue.queues_after({}, limits::queues_max)) {
        if (!record->is_topic()) queues.emplace(record->whole_name());
    }
    std::erase_if(queues, [&](const std::string& name) {
        return catalogue.find_queue(metadata::QueueName{std::string(metadata::default_account), name}) == nullptr;
    });
    std::erase_if(users, [&](const std::string& name) { return catalogue.find_user(name) == nullptr; });
    queues_.exist(catalogue.version(), std::move(queues));
    users_.exist(catalogue.version(), std::move(users));
}

// Asks for the next page, or begins another listing.
void ListingRun::ask() {
    if (page_.more && !page_.names.empty()) {
        page_.after = page_.names.back();
    } else {
        page_ = {};
        lists_users_ = random_.below(4) == 0;
        if (!lists_users_) page_.prefix = listed_prefixes[random_.below(std::size(listed_prefixes))];
    }
    const auto count_max = static_cast<uint32_t>(1 + random_.below(5));
    page_.count_max = count_max;
    page_.from = rules().newest();
    wire::Request request;
    request.operation = wire::ListQueuesRequest{page_.prefix, page_.after, count_max};
    if (lists_users_) request.operation = wire::ListUsersRequest{page_.after, count_max};
    call_ = client_.call(std::move(request), [this](const Result<wire::Response>& response) { on_page(response); });
}

void ListingRun::on_page(const Result<wire::Response>& response) {
    const Duration pause = Duration::milliseconds(static_cast<int64_t>(random_.below(600)));
    timer_.start(client_.env().clock.now() + pause, [this] { ask(); });
    if (const Error& error = response ? response->error : response.error(); error.code != ErrorCode::ok) {
        const RunPlan& plan = bed_.plan();
        if (!plan.faults.faults.empty() || !plan.aims.empty() || plan.fault_points != 0 || plan.late_answers != 0)
            return;
        if (has_slow_limits(plan) && comes_of_faults(error.code)) return;
        return bed_.found("Q21", "a listing failed without any fault: " + error.to_string());
    }
    if (response->time.ms <= 0) bed_.found("Q15", "the answer to a listing has no cluster time");
    if (lists_users_) {
        const auto& listed = std::get<wire::ListUsersResponse>(response->body);
        page_.names.clear();
        for (const auto& user : listed.users) page_.names.push_back(user.name);
        page_.more = listed.more;
        page_.until = users_.newest();
    } else {
        const auto& listed = std::get<wire::ListQueuesResponse>(response->body);
        page_.names = listed.names;
        page_.more = listed.more;
        page_.until = listed.version;
    }
    const std::string wrong = rules().judge(page_);
    if (wrong.empty()) return;
    bed_.found("Q22", fmt::format("the page of {} with the prefix '{}' after '{}' is [{}]: {}",
                                  lists_users_ ? "users" : "queues", page_.prefix, page_.after,
                                  fmt::join(page_.names, " "), wrong));
}

}  // namespace quern::harness
