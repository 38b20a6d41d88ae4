#include "system/cli/queue/queue_listing.h"

#include <set>

#include "system/cli/users.h"

namespace quern::cli {

namespace {

// Lists topics if the prefix begins with their mark.
Result<std::vector<ListedQueue>> list_by_prefix(Session& session, const std::string& prefix,
                                                const std::string& account) {
    std::vector<ListedQueue> queues;
    for (bool more = true; more;) {
        wire::Request request;
        request.is_topic = metadata::is_topic_name(prefix);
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

}  // namespace

Result<std::vector<ListedQueue>> list_queues(Session& session, const std::string& prefix, const std::string& account) {
    if (metadata::is_topic_name(prefix)) return std::vector<ListedQueue>();
    return list_by_prefix(session, prefix, account);
}

Result<std::vector<std::string>> list_topics(Session& session, const std::string& prefix, const std::string& account) {
    const Result<std::vector<ListedQueue>> topics = list_by_prefix(session, metadata::topic_mark + prefix, account);
    if (!topics) return fail(topics.error());
    std::vector<std::string> names;
    names.reserve(topics->size());
    for (const ListedQueue& topic : *topics) names.push_back(client::shown_name(topic.name));
    return names;
}

Result<bool> queue_exists(Session& session, const std::string& name, const std::string& account) {
    // Of all names that begin so, the name itself comes first.
    wire::Request request;
    request.is_topic = metadata::is_topic_name(name);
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
