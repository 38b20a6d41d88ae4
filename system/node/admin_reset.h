// Gives an administrator the configured access key and the full rights of a new cluster's first user again.
//
// It logs in at the peer ports with the cluster secret, as a joining node does, and sends ordinary catalogue commands to
// the leader of group 0, which audits them. Each round reads the user and makes one change, so an interrupted reset can
// simply be repeated:
//
//   find the leader → read the key's owner → read the user → check that the leader audits → one change → …
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "system/node/node.h"
#include "system/replica/host/membership/contacts.h"

namespace quern::node {

class AdminReset {
public:
    struct Summary {
        NodeId audited_by;                      // the leader that made the last change; 0: nothing had to change
        std::vector<std::string> removed_keys;  // besides the one that was replaced
    };
    // Uses the addresses, secrets and `admin_key_id` of `config`, which outlives this object.
    AdminReset(Env& env, const Config& config, std::string user);

    // `done` runs once, from the loop. After an error the reset may be partly done.
    void start(Instant deadline, Callback<void(Result<Summary>)> done);

private:
    using Operation = decltype(metadata::Command::operation);
    void begin_round();
    void retry(Error reason);
    void ask(const wire::Query& query, Callback<void(const wire::QueryReply&)> answered);
    void on_key_owner(const wire::QueryReply& reply);
    void on_users(const wire::QueryReply& reply);
    void change(metadata::Command command);
    void on_changed(const wire::QueryReply& reply, const std::string& removed_key);
    std::optional<Operation> next_change(const metadata::UserRecord* user);
    metadata::AccessKey sealed_key(const std::string& id, const std::string& secret);
    void finish(Result<Summary> result);

    Env& env_;
    const Config& config_;
    const std::string user_;
    const std::string secret_;  // that of the configuration, as it is stored
    const ClusterKeys keys_;
    replica::Contacts contacts_;
    Instant deadline_;
    Callback<void(Result<Summary>)> done_;
    link::Link* link_ = nullptr;  // of this round
    NodeId asked_;                // likewise
    NodeId leader_;
    size_t turn_ = 0;
    Error last_error_{ErrorCode::unavailable, "no node has answered"};
    std::string spare_key_;  // the id of a key that only keeps the user from having none
    Summary summary_;
    OwnedTimer timer_;
    LifeGuard guard_;
};

// True if the user has this key, with a secret for which `matches` is true.
bool has_key(const metadata::UserRecord& user, const ClusterKeys& keys, const std::string& key_id,
             Callback<bool(const std::string&)> matches);

// Writes one step of a reset to the audit log of `node`, whatever the audit level.
void audit_admin_reset(Env& env, AuditLog* audit, NodeId node, const replica::UserChange& change);

}  // namespace quern::node
