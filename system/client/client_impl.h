// What the calls of a client share. Only client's .cc files include this.
#pragma once

#include <map>
#include <memory>
#include <set>

#include "system/base/retry_budget.h"
#include "system/client/call.h"
#include "system/client/client.h"
#include "system/client/links.h"
#include "system/client/parted_call.h"
#include "system/client/queue_ids.h"
#include "system/client/tokens.h"

namespace quern::client {

class Client::Impl final : public LinksHandler, public CallContext, public PartCalls {
public:
    Impl(Env& env, Options options);
    ~Impl() override;

    CallId begin(wire::Request request, BufferChain contents, Done<wire::Response> done, const CallOptions& options);
    void cancel(CallId id) override;
    size_t calls_under_way() const override { return calls_.size(); }
    size_t bytes_under_way() const override { return content_bytes_; }
    Env& env() override { return env_; }

private:
    const Options& options() const override { return options_; }
    Links& links() override { return links_; }
    Tokens& tokens() override { return tokens_; }
    QueueIds& queue_ids() override { return queue_ids_; }
    KnownParts& known_parts() override { return known_parts_; }
    RetryBudget& budget() override { return budget_; }
    ClusterTimeEstimate& cluster_time() override { return cluster_time_; }
    void wait_for_link(Call& call) override { waiting_.insert(call.id()); }
    std::unique_ptr<Call> end(Call& call) override;
    void call_in_parts(uint64_t id, Asked asked, const wire::PartsResponse& told) override;

    uint64_t call_part(Asked asked) override;
    std::unique_ptr<PartedCall> end_parted(uint64_t id) override;
    void call_by_name(uint64_t id, Asked asked) override;
    void start_call(CallId id, Asked asked);
    void start_parted(CallId id, Asked asked, std::shared_ptr<QueueParts> queue);

    void on_link_usable(const wire::HelloReply& server) override;
    void on_refused(const Error& reason) override;
    Result<void> admit(const wire::Request& request, size_t bytes) const;

    friend class Client;
    Env& env_;
    Options options_;
    Tokens tokens_;
    QueueIds queue_ids_;
    KnownParts known_parts_;
    RetryBudget budget_;
    ClusterTimeEstimate cluster_time_;
    ClusterId cluster_;
    CallId next_id_ = 1;
    size_t content_bytes_ = 0;
    std::map<CallId, std::unique_ptr<Call>> calls_;
    std::map<CallId, std::unique_ptr<PartedCall>> parted_;  // each has at most one of `calls_` under way
    bool ending_ = false;
    std::set<CallId> waiting_;  // calls that wait for a link
    LifeGuard guard_;
    Links links_;
};

}  // namespace quern::client
