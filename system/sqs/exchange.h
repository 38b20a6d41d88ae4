// One signed request from its bytes to its response. Pure: it returns what the cluster must be asked, and is given the
// answers.
#pragma once

#include "system/sqs/action.h"
#include "system/sqs/envelope.h"

namespace quern::sqs {

// A message of 1 MiB may take six times as much in JSON.
constexpr size_t request_body_bytes_max = 6 * 1024 * 1024 + 256 * 1024;

class Exchange {
public:
    using Step = std::variant<wire::Request, http::Response>;

    // The request's signature must have been checked for `caller`.
    Exchange(Caller caller, Envelope envelope)
        : caller_(std::move(caller)), envelope_(std::move(envelope)), output_(envelope_.format) {}
    Exchange(const Exchange&) = delete;
    Exchange& operator=(const Exchange&) = delete;

    Step begin(http::Request request);
    // Takes what has become of the last step's request.
    Step resume(const Result<wire::Response>& answer);
    // Returns the contents of the last step's request, one after another; empty unless that is a send.
    BufferChain contents() const { return action_->contents(); }

private:
    Checked<Parameter> read_parameters(http::Request& request) const;  // may take its body
    Checked<void> choose_action(const http::Request& request, const Input& input);
    Checked<void> choose_other_action(const Input& input);
    Checked<void> choose_listing(const http::Request& request, const Input& input);
    Checked<void> choose_queue(const http::Request& request, const Input& input);
    Step take(Action::Step step);

    Caller caller_;  // its region becomes that of the queue's URL
    Envelope envelope_;
    Output output_;
    std::string queue_;
    const ActionInfo* info_ = nullptr;
    std::unique_ptr<Action> action_;
};

// SDKs give each call an id, which stays the same when they repeat it.
struct Invocation {
    SessionId session;           // from that id and all that is asked; 0: the request has no id
    bool repeats = false;        // it is not known to be the first attempt
    bool is_kept_apart = false;  // the cluster has the level to remember it as an SDK call (Token::sdk_call)
};
Invocation invocation_of(const http::Request& request, uint32_t level, std::string_view other_region = {});

}  // namespace quern::sqs
