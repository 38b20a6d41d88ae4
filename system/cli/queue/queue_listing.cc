#include "system/cli/queue/queue_listing.h"

#include <set>

#include "system/cli/users.h"

namespace quern::cli {

Result<std::vector<ListedQueue>> list_queues(Session& session, const std::string& prefix, const std::string& account) {
    std::vector<ListedQueue> queues;
    for (bool more = true; more;) {
        wire::Request request;
        request.operation = wire::ListQueuesRequest{prefix, queues.empty() ? "" : queues.back().name,
                                                    limits::listed_queues_max, account};
        auto page = session.ask_for<wire::ListQueuesResponse>(std::move(request));
        if (!page) return fail(std::move(page.error()));
        more = page->more && !page->names.empty();
        page->owners.resize(page->names.size());
        for (size_t i = 0; i < page->names.size(); ++i) queues.push_back({std::move(page->names[i]), page->owners[i]});
    }
    return queues;
}

Result<bool> queue_exists(Session& session, const std::string& name, const std::string& account) {
    // Of all names that begin so, the name itself comes first.
    wire::Request request;
    request.operation = wire::ListQueuesRequest{name, "", 1, account};
    auto page = session.ask_for<wire::ListQueuesResponse>(std::move(request));
    if (!page) return fail(std::move(page.error()));
    return !page->names.empty() && page->names.front() == name;
}

Result<std::vector<std::string>> list_owned(Session& session, UserId owner, const std::string& prefix,
                                            const std::string& account) {
    Result<std::vector<ListedQueue>> queues = list_queues(session, prefix, account);
    if (!queues) return fail(std::move(queues.error()));
    // Users are listed after the queues. Otherwise a queue whose owner is created in between would seem to have none.
    std::set<UserId> users;
    if (!owner) {
        Result<wire::ListUsersResponse> all = list_users(session);
        if (!all) return fail(std::move(all.error()));
        for (const User& user : all->users) users.insert(user.id);
    }
    return names_of_owned(*queues, owner, users);
}

}  // namespace quern::cli
