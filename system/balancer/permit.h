// Allows or refuses requests; nothing else does. It finds the asker's user record and the queue, and judges the action
// on the queue's canonical name. Every handler starts with a permit, and acts on what it grants.
//
// A refusal is never based on the cache alone. The catalogue is read first, so that a grant or a queue made through
// another balancer counts here at once. An allowance may be as old as the cache's lease; storage nodes check its
// version (authorised_at).
//
// A queue that does not exist and one that the user may not touch look the same (access_denied), unless
// the user has the permission on the name, or may list queues or administer. A queue of another account does not exist
// for a user, except for what its policy allows him, or would allow him over TLS.
#pragma once

#include <optional>

#include "system/balancer/identity.h"
#include "system/metadata/authorise.h"

namespace quern::balancer {

struct Granted {
    UserId user;
    std::string account;
    CatalogueVersion authorised_at;
    QueueTarget queue;                                    // for actions on an existing queue
    std::shared_ptr<const metadata::QueueRecord> record;  // if it was asked for
    std::shared_ptr<const metadata::UserRecord> lister;   // for Ask::listing, about_asker and want_record
};

class Permit {
public:
    using Further = std::pair<metadata::Action, std::string>;
    struct Ask {
        metadata::Action action = metadata::Action::count;
        bool queue_must_exist = false;
        bool any_account = false;  // the action is one on the whole cluster, so the queue may be anybody's
        QueueId queue;             // if given, it names the queue, and `name` does not
        std::string name;          // canonical, or empty
        bool want_record = false;
        bool listing = false;              // of queues: the permission on some of them is enough
        bool about_asker = false;          // it needs no permission
        bool queue_may_be_absent = false;  // if asked for by name: then it is granted without a record
        Instant deadline;
        // What else the user must be allowed, each on a queue of his account; no name: on this one.
        std::vector<Further> further{};
        bool is_topic = false;  // a record of the other kind counts as absent, except with `any_account`
    };
    using Done = Callback<void(Result<Granted>)>;

    // `identity` must outlive this object.
    Permit(const Context& context, Identity& identity) : context_(context), identity_(identity) {}
    ~Permit() { context_.catalogue.cancel(waiter_); }
    Permit(const Permit&) = delete;
    Permit& operator=(const Permit&) = delete;

    // Returns the decision if it can be given at once, and drops `done`. Otherwise `done` gets it from the loop. The
    // errors are unauthenticated, access_denied, queue_does_not_exist and unavailable.
    std::optional<Result<Granted>> ask(Ask ask, Done done);
    // Judges anew, on a catalogue read after this call, since a node knew something newer. The decision always goes to
    // `done`.
    void ask_again(Instant deadline, Done done);

private:
    using Decision = std::optional<Result<Granted>>;

    Decision step();
    Decision judge_queue();
    Decision judge_record(const metadata::QueueRecord& record, bool cached_user);
    Granted grant_on(const QueueTarget& target) const;
    const Further* first_lacking(const metadata::QueueRecord* record) const;
    Decision denied() { return denied(ask_.action, ask_.name); }
    // Without a cause, it names the user's grants.
    Decision denied(metadata::Action action, std::string_view name, std::string_view cause = {});
    Decision denied_on(const metadata::QueueRecord& record, metadata::Action action);
    metadata::RequestFacts facts() const;
    bool may_also(metadata::Action action, const metadata::QueueRecord& record) const;
    bool lacks_only_tls(const metadata::QueueRecord& record) const;
    Decision absent();
    bool may(metadata::Action action, std::string_view name) const;
    bool mine(const metadata::QueueRecord& record) const;
    metadata::QueueName name() const;
    bool may_by_name() const;
    void go_on();
    void on_user(Result<FoundUser> user);
    void on_queue(Result<FoundQueue> queue);
    void refreshed(Result<void> result);
    void fetch_queue();
    void refresh();
    Decision refresh_first();
    void finish(Result<Granted> decision);

    const Context& context_;
    Identity& identity_;
    Ask ask_;
    Instant asked_;
    Done done_;
    CatalogueClient::Waiter waiter_;
    std::shared_ptr<const metadata::UserRecord> user_;
    CatalogueVersion user_version_;
    std::unique_ptr<FoundQueue> fetched_;  // a parked poll keeps its permit, which should be small
    bool confirmed_ = false;               // judged on a catalogue that was read after the request came
    bool followed_ = false;                // the cache is that new, too
};

}  // namespace quern::balancer
