#include "system/client/client.h"

#include "system/client/client_impl.h"

namespace quern::client {

namespace {

// Copies the contents of a send into one buffer, and points its entries there.
BufferChain take_contents(wire::Request& request) {
    auto* send = std::get_if<wire::SendRequest>(&request.operation);
    if (send == nullptr) return {};
    size_t size = 0;
    for (const queue::SendEntry& entry : send->entries) size += entry.content.size();
    MutableBuffer whole(size);
    uint8_t* next = whole.data();
    for (queue::SendEntry& entry : send->entries) {
        if (!entry.content.empty()) std::memcpy(next, entry.content.data(), entry.content.size());
        entry.content = {next, entry.content.size()};
        next += entry.content.size();
    }
    return BufferChain(std::move(whole).freeze());
}

size_t entry_count(const wire::Operation& operation) {
    if (const auto* send = std::get_if<wire::SendRequest>(&operation)) return send->entries.size();
    if (const auto* deletion = std::get_if<wire::DeleteRequest>(&operation)) {
        return deletion->receipts.size();
    }
    if (const auto* change = std::get_if<wire::ChangeVisibilityRequest>(&operation)) {
        return change->entries.size();
    }
    return 0;
}

// These operations are rare, so each begins by name, and gets the partitions from the balancer if there are several.
void cover_parts(wire::Operation& operation) {
    if (auto* explain = std::get_if<wire::ExplainRequest>(&operation)) explain->covers_parts = !explain->seq;
    if (auto* start = std::get_if<wire::StartRedriveRequest>(&operation)) start->covers_parts = true;
}

}  // namespace

Client::Impl::Impl(Env& env, Options options)
    : env_(env),
      options_(std::move(options)),
      tokens_(env.entropy),
      queue_ids_(options_.queue_ids_max),
      known_parts_(options_.queue_ids_max),
      links_(env, options_, *this) {}

// Calls use the other members.
Client::Impl::~Impl() {
    ending_ = true;
    parted_.clear();
    known_parts_.clear();
    calls_.clear();
}

Result<void> Client::Impl::admit(const wire::Request& request, size_t bytes) const {
    const auto over = [](ErrorCode code, const char* what, size_t limit, size_t actual) {
        return fail(Error(code, what, static_cast<int64_t>(limit), static_cast<int64_t>(actual)));
    };
    if (std::max(calls_.size(), request.queue ? 0 : parted_.size()) >= options_.calls_max) {
        return over(ErrorCode::overloaded, "too many calls are in flight in this client", options_.calls_max,
                    calls_.size() + 1);
    }
    if (content_bytes_ + bytes > options_.content_bytes_max) {
        return over(ErrorCode::overloaded, "too many bytes are in flight in this client", options_.content_bytes_max,
                    content_bytes_ + bytes);
    }
    if (bytes > limits::batch_bytes_max) {
        return over(ErrorCode::batch_too_large, "the messages are too long for one request", limits::batch_bytes_max,
                    bytes);
    }
    if (entry_count(request.operation) > limits::batch_entries_max) {
        return over(ErrorCode::batch_too_large, "too many entries for one request", limits::batch_entries_max,
                    entry_count(request.operation));
    }
    return {};
}

Client::CallId Client::Impl::begin(wire::Request request, BufferChain contents, Done<wire::Response> done,
                                   const CallOptions& options) {
    if (Result<void> admitted = admit(request, contents.size()); !admitted) {
        env_.loop.post(guard_.wrap(
            [error = std::move(admitted.error()), done = std::move(done)]() mutable { done(fail(error)); }));
        return 0;
    }
    const CallId id = next_id_++;
    std::shared_ptr<QueueParts> queue;
    if (!known_parts_.empty() && !request.queue && goes_to_parts(request.operation) &&
        !is_record_only(request.operation)) {
        queue = known_parts_.find(queue_ids_.find(request.queue_name));
    }
    if (!request.queue) cover_parts(request.operation);
    Asked asked{std::move(request), std::move(contents), std::move(done), options};
    queue && queue->parts().version ? start_parted(id, std::move(asked), queue) : start_call(id, std::move(asked));
    return id;
}

void Client::Impl::start_call(CallId id, Asked asked) {
    content_bytes_ += asked.contents.size();
    budget_.call_begun();
    auto& slot = calls_[id];
    slot = std::make_unique<Call>(static_cast<CallContext&>(*this), id, std::move(asked.request),
                                  std::move(asked.contents), std::move(asked.done), asked.options);
    // Attempts end in callbacks from the loop, never here. So the first one needs no post.
    slot->start();
}

void Client::Impl::start_parted(CallId id, Asked asked, std::shared_ptr<QueueParts> queue) {
    (parted_[id] = make_parted_call(*this, id, std::move(queue), std::move(asked)))->go_on();
}

void Client::Impl::call_in_parts(uint64_t id, Asked asked, const wire::PartsResponse& told) {
    std::shared_ptr<QueueParts> queue = known_parts_.add(*this, asked.request.queue_name, told);
    queue_ids_.learn(asked.request.queue_name, queue->id());
    start_parted(id, std::move(asked), std::move(queue));
}

uint64_t Client::Impl::call_part(Asked asked) {
    if (ending_) return 0;
    return begin(std::move(asked.request), std::move(asked.contents), std::move(asked.done), asked.options);
}

std::unique_ptr<PartedCall> Client::Impl::end_parted(uint64_t id) { return std::move(parted_.extract(id).mapped()); }

void Client::Impl::call_by_name(uint64_t id, Asked asked) {
    queue_ids_.forget(asked.request.queue_name);
    start_call(id, std::move(asked));
}

void Client::Impl::cancel(CallId id) {
    if (const auto found = calls_.find(id); found != calls_.end()) {
        end(*found->second);
    } else if (!ending_ && parted_.contains(id)) {
        end_parted(id);
    }
}

std::unique_ptr<Call> Client::Impl::end(Call& call) {
    const auto found = calls_.find(call.id());
    QUERN_ASSERT(found != calls_.end());
    std::unique_ptr<Call> ended = std::move(found->second);
    calls_.erase(found);
    waiting_.erase(call.id());
    content_bytes_ -= ended->content_bytes();
    return ended;
}

void Client::Impl::on_link_usable(const wire::HelloReply& server) {
    cluster_time_.saw(server.time, env_.clock.now());
    cluster_ = server.cluster;
    const std::set<CallId> waiting = std::exchange(waiting_, {});
    for (const CallId id : waiting) calls_.at(id)->link_usable();
}

// Refuses all waiting calls. Each refusal runs a callback, which may destroy this client, so each has a post of its
// own.
void Client::Impl::on_refused(const Error& reason) {
    for (const CallId id : waiting_) {
        env_.loop.post(guard_.wrap([this, id, reason] {
            const auto found = calls_.find(id);
            if (found != calls_.end() && waiting_.contains(id)) found->second->refused(reason);
        }));
    }
}

Client::Client(Env& env, Options options) : impl_(std::make_unique<Impl>(env, std::move(options))) {}
Client::~Client() = default;

Client::CallId Client::call(wire::Request request, Done<wire::Response> done, CallOptions options) {
    BufferChain contents = take_contents(request);
    return impl_->begin(std::move(request), std::move(contents), std::move(done), options);
}

Client::CallId Client::call(wire::Request request, BufferChain contents, Done<wire::Response> done,
                            CallOptions options) {
    return impl_->begin(std::move(request), std::move(contents), std::move(done), options);
}

void Client::cancel(CallId call) { impl_->cancel(call); }

size_t Client::calls_under_way() const { return std::max(impl_->calls_under_way(), impl_->parted_.size()); }
ClusterTime Client::cluster_time() const {
    if (!impl_->cluster_time_.known()) return {};
    return impl_->cluster_time_.at(impl_->env_.clock.now());
}
std::vector<QueueId> Client::known_partitions(const std::string& queue) {
    std::vector<QueueId> ids;
    if (const std::shared_ptr<QueueParts> known = impl_->known_parts_.find(impl_->queue_ids_.find(queue))) {
        for (const metadata::Parts::Part& part : known->parts().all) ids.push_back(part.id);
    }
    return ids;
}
ClusterId Client::cluster() const { return impl_->cluster_; }
Env& Client::env() const { return impl_->env_; }

}  // namespace quern::client
