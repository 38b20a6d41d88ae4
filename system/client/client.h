// The native client. It asks balancers on behalf of one access key, over any Env. It is asynchronous: every callback
// runs from the loop, once, never inside the call that it was given to. A callback may destroy the client; calls under
// way are then not answered.
//
// Each call is tried until its deadline:
//  - An error that says "not applied, retryable" is tried again after a jittered backoff, through another
//    endpoint where there is one.
//  - An attempt with unknown outcome (connection lost after the bytes were handed over, no answer in
//    time) is repeated with the same token, so that it takes effect once. Without a token (and unless it
//    only reads) it is not repeated.
//  - Retries beyond a call's first are paid from a budget when many calls are under way
//    (base/retry_budget.h).
// A call by name reaches all parts of its queue (parted_call.h); a call by id reaches that part alone.
// An error of the server comes as Response::error. A local error comes as the Result's error. Its outcome is
// not_applied only if no attempt can have taken effect, otherwise unknown.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "system/client/options.h"
#include "system/io/env.h"
#include "system/wire/client_messages.h"

namespace quern::client {

// One message to send: its content is the body, the encoded attributes, and the label.
struct OutgoingMessage {
    Buffer content;
    uint32_t body_bytes = 0;
    int64_t delay_ms = -1;  // -1: the queue's
    uint32_t label_bytes = 0;

    static OutgoingMessage of(Buffer body) {
        const auto bytes = static_cast<uint32_t>(body.size());
        return {std::move(body), bytes, -1};
    }
    // Copies the body. `attributes` are encoded already.
    static OutgoingMessage of(std::string_view body, const queue::Label& label, std::string_view attributes = {}) {
        if (label == queue::Label{} && attributes.empty()) return of(Buffer::copy_of(body));
        std::string content(body);
        content += attributes;
        const uint32_t label_bytes = queue::append_label(label, content);
        return {Buffer::copy_of(content), static_cast<uint32_t>(body.size()), -1, label_bytes};
    }
};

class Client {
public:
    Client(Env& env, Options options);
    ~Client();
    Client(const Client&) = delete;
    Client& operator=(const Client&) = delete;

    template <typename T>
    using Done = Callback<void(Result<T>)>;

    // Names a call under way. 0: none, since the call was refused and has its answer.
    using CallId = uint64_t;

    // --- the core -------------------------------------------------------------------------------
    // Starts a call. The contents of a send are copied. The client fills in the token, whatever the request holds.
    CallId call(wire::Request request, Done<wire::Response> done, CallOptions options = {});
    // Starts a send whose entries' contents are, one after another, the bytes of `contents`. These are not copied.
    CallId call(wire::Request request, BufferChain contents, Done<wire::Response> done, CallOptions options = {});
    // Ends a call: its callback will not run, and the balancer is notified. The call may have taken effect. Calls that
    // have ended are ignored, and so is a call that was refused at once: its callback still runs.
    void cancel(CallId call);

    // --- typed: the server's errors come as the Result's error as well -----------------------------
    void create_queue(const std::string& queue, const QueueAttributes& attributes, Done<metadata::QueueRecord> done,
                      std::map<std::string, std::string> tags = {});
    void delete_queue(const std::string& queue, Done<metadata::QueueRecord> done);
    // Sets the attributes that `mask` names (metadata/validate.h).
    void set_attributes(const std::string& queue, const QueueAttributes& attributes, uint32_t mask,
                        Done<metadata::QueueRecord> done);
    // Makes the user the queue's owner: from now on it counts for this user's share of the cluster's room. Needs the
    // permission to administer.
    void set_owner(const std::string& queue, const std::string& user, Done<metadata::QueueRecord> done);
    void queue_status(const std::string& queue, Done<wire::QueueStatusResponse> done);
    void list_queues(wire::ListQueuesRequest page, Done<wire::ListQueuesResponse> done);

    void send(const std::string& queue, OutgoingMessage message, Done<queue::MessageId> done);
    // Sends several messages. Each is accepted or refused by itself; the results are in the messages' order. With the
    // name of a topic (topics.h), this and send() publish.
    struct BatchSent {
        QueueId queue;
        std::vector<queue::SendResult> results;
        std::string slowest_queue{};  // see wire::SendResponse
    };
    void send_batch(const std::string& queue, std::vector<OutgoingMessage> messages, Done<BatchSent> done,
                    CallOptions options = {});
    CallId receive(const std::string& queue, wire::ReceiveRequest request, Done<wire::ReceiveResponse> done);
    // Deletes messages. There is one result for each receipt.
    void delete_messages(const std::string& queue, std::vector<wire::ReceiptBytes> receipts,
                         Done<std::vector<ErrorCode>> done);
    void delete_message(const std::string& queue, const wire::ReceiptBytes& receipt, Done<void> done);
    void change_visibility(const std::string& queue, std::vector<wire::ChangeVisibilityRequest::Entry> entries,
                           Done<std::vector<ErrorCode>> done);
    void purge(const std::string& queue, Done<uint64_t> done);
    void peek(const std::string& queue, wire::PeekRequest request, Done<wire::PeekResponse> done);

    void create_user(const std::string& name, const std::string& account, Done<wire::CreateUserResponse> done);
    void delete_user(const std::string& name, Done<void> done);
    void list_users(wire::ListUsersRequest page, Done<wire::ListUsersResponse> done);
    void grant(wire::GrantRequest request, Done<void> done);
    void cluster_status(Done<wire::ClusterStatusResponse> done);
    void transfer_leader(GroupId group, NodeId target, Done<void> done);

    // --- asking ---------------------------------------------------------------------------------
    // Returns the partitions that earlier calls by this name have learnt of, in their order; none for a plain queue.
    std::vector<QueueId> known_partitions(const std::string& queue);
    size_t calls_under_way() const;
    // Returns the cluster's time as far as this client knows; 0 before the first connection.
    ClusterTime cluster_time() const;
    // Returns the cluster's id; 0 before the first connection.
    ClusterId cluster() const;
    Env& env() const;

private:
    class Impl;
    std::unique_ptr<Impl> impl_;
};

}  // namespace quern::client
