// The calls that stop a queue's messages, say why they do not move, and move them elsewhere.
#include "system/metadata/validate.h"
#include "system/sdk/client_impl.h"

namespace quern::api {

namespace {

// Returns a callback that passes on the answer's body, translated by `make`.
template <typename Body, typename T, typename Make>
auto body_to(Completion<T> done, Make make) {
    return [done = std::move(done), make](quern::Result<wire::Response> response) mutable {
        if (!response) return done(to_api(response.error()));
        const Body* body = std::get_if<Body>(&response->body);
        if (body != nullptr) return done(make(*body));
        done(other_operation());
    };
}

std::vector<Finding> findings_of(const wire::ExplainResponse& answer) {
    std::vector<Finding> findings;
    for (const queue::Finding& one : answer.findings) findings.push_back({one.reason, one.text});
    return findings;
}

std::vector<Redrive> redrives_of(const wire::QueueStatusResponse& status) {
    std::vector<Redrive> redrives;
    for (const queue::Redrive& one : status.transfers.redrives) {
        redrives.push_back({one.id, std::string(queue::redrive_state_name(one.state)), one.destination, one.moved,
                            one.to_move, std::string(one.obstacle == ErrorCode::ok ? "" : error_name(one.obstacle))});
    }
    return redrives;
}

// A request by id goes to that queue whatever name it has, so the id is compared first.
void explain_message(Engine& engine, const std::string& queue, queue::MessageId id,
                     Completion<std::vector<Finding>> done) {
    engine.ask(
        queue, {}, wire::queue_record_request,
        [&engine, queue, id, done = std::move(done)](quern::Result<wire::Response> response) mutable {
            if (!response) return done(to_api(response.error()));
            const auto* status = std::get_if<wire::QueueStatusResponse>(&response->body);
            if (status == nullptr || !status->record.has_part(id.queue)) {
                return done(to_api(quern::Error(ErrorCode::invalid_argument, "that message belongs to another queue")));
            }
            engine.ask(queue, id.queue, wire::ExplainRequest{id.seq},
                       body_to<wire::ExplainResponse>(std::move(done), findings_of));
        });
}

}  // namespace

void Client::purge(const std::string& queue, Callback<Done> callback) {
    impl_->order(queue, wire::PurgeRequest{}, std::move(callback));
}

Result<Done> Client::purge(const std::string& queue) {
    return impl_->wait<Done>([&](Callback<Done> callback) { purge(queue, std::move(callback)); });
}

void Client::delete_queue(const std::string& queue, Callback<Done> callback) {
    impl_->order(queue, wire::DeleteQueueRequest{}, std::move(callback));
}

Result<Done> Client::delete_queue(const std::string& queue) {
    return impl_->wait<Done>([&](Callback<Done> callback) { delete_queue(queue, std::move(callback)); });
}

void Client::set_paused(const std::string& queue, Paused paused, Callback<Done> callback) {
    wire::SetAttributesRequest set{{}, metadata::attribute_bit("paused")};
    set.attributes.paused =
        static_cast<uint8_t>((paused.sends ? sends_paused : 0) | (paused.receives ? receives_paused : 0));
    impl_->order(queue, set, std::move(callback));
}

Result<Done> Client::set_paused(const std::string& queue, Paused paused) {
    return impl_->wait<Done>([&](Callback<Done> callback) { set_paused(queue, paused, std::move(callback)); });
}

void Client::explain(const std::string& queue, const std::string& message_id, Callback<std::vector<Finding>> callback) {
    impl_->start(std::move(callback), [queue, message_id](Engine& engine, Completion<std::vector<Finding>> done) {
        if (message_id.empty()) {
            return engine.ask(queue, {}, wire::ExplainRequest{},
                              body_to<wire::ExplainResponse>(std::move(done), findings_of));
        }
        const quern::Result<queue::MessageId> id = queue::message_id_from_text(message_id);
        id ? explain_message(engine, queue, *id, std::move(done)) : done(to_api(id.error()));
    });
}

Result<std::vector<Finding>> Client::explain(const std::string& queue, const std::string& message_id) {
    return impl_->wait<std::vector<Finding>>(
        [&](Callback<std::vector<Finding>> callback) { explain(queue, message_id, std::move(callback)); });
}

void Client::start_redrive(const std::string& queue, const RedriveOptions& options, Callback<std::uint64_t> callback) {
    const wire::StartRedriveRequest start{{options.destination, options.per_second}};
    impl_->start(std::move(callback), [queue, start](Engine& engine, Completion<std::uint64_t> done) {
        engine.ask(queue, {}, start,
                   body_to<wire::RedriveResponse>(std::move(done), [](const auto& begun) { return begun.id; }));
    });
}

Result<std::uint64_t> Client::start_redrive(const std::string& queue, const RedriveOptions& options) {
    return impl_->wait<std::uint64_t>(
        [&](Callback<std::uint64_t> callback) { start_redrive(queue, options, std::move(callback)); });
}

void Client::cancel_redrive(const std::string& queue, std::uint64_t id, Callback<Done> callback) {
    impl_->start(std::move(callback), [queue, id](Engine& engine, Completion<Done> done) {
        engine.ask(queue, {}, wire::CancelRedriveRequest{id}, success_to(std::move(done)));
    });
}

Result<Done> Client::cancel_redrive(const std::string& queue, std::uint64_t id) {
    return impl_->wait<Done>([&](Callback<Done> callback) { cancel_redrive(queue, id, std::move(callback)); });
}

void Client::redrives(const std::string& queue, Callback<std::vector<Redrive>> callback) {
    impl_->start(std::move(callback), [queue](Engine& engine, Completion<std::vector<Redrive>> done) {
        engine.ask(queue, {}, wire::QueueStatusRequest{},
                   body_to<wire::QueueStatusResponse>(std::move(done), redrives_of));
    });
}

Result<std::vector<Redrive>> Client::redrives(const std::string& queue) {
    return impl_->wait<std::vector<Redrive>>(
        [&](Callback<std::vector<Redrive>> callback) { redrives(queue, std::move(callback)); });
}

}  // namespace quern::api
