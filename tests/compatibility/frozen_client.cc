// A program written against <quern/client.h> of release a1a6cc38. It names every call and field of that header, and
// initialises structs by position. Never change it to make it compile: users cannot change theirs either.
#include <quern/client.h>

#include <cstdlib>
#include <future>
#include <iostream>
#include <type_traits>

// NOLINTBEGIN(performance-unnecessary-value-param): programs that copy their callbacks must keep compiling
namespace {

using namespace std::chrono_literals;
using quern::Client;
using quern::Done;
using quern::Message;
using quern::Result;
using std::chrono::milliseconds;

void require(bool holds, const std::string& what) {
    if (holds) return;
    std::cerr << "failed: " << what << '\n';
    std::_Exit(1);
}

template <typename T>
T must(Result<T> result) {
    require(result.ok() && static_cast<bool>(result), result ? "" : result.error().text);
    return *result;
}

// Calls a form that takes a callback, and waits for it.
template <typename T, typename Start>
Result<T> awaited(Start start) {
    const auto promise = std::make_shared<std::promise<Result<T>>>();
    start(Client::Callback<T>([promise](Result<T> result) { promise->set_value(std::move(result)); }));
    return promise->get_future().get();
}

Message next(Client& client, const std::string& queue) { return must(client.receive(queue)).at(0); }

void use_queues(Client& client) {
    must(client.create_queue("dead"));
    quern::QueueOptions options{60s, 0s, 96h, 100, 1U << 20U, false, 3, "dead", 5, 4096, false, false, std::nullopt};
    require(options.visibility == 60s && options.delay == 0s && options.retention == 96h &&
                options.messages_max == 100 && options.bytes_max == 1U << 20U && !options.content_deduplication &&
                options.priority_levels == 3 && options.dead_letter_queue == "dead" && options.receives_max == 5 &&
                options.message_bytes_max == 4096 && !options.drop_oldest && !options.deduplication_in_group &&
                !options.allowed_sources,
            "the order of QueueOptions");
    must(client.create_queue("jobs", options));
    must(awaited<Done>([&](auto done) { client.create_queue("jobs", options, done); }));
    options.messages_max = 200;
    must(client.change_queue("jobs", options));
    must(awaited<Done>([&](auto done) { client.change_queue("jobs", options, done); }));

    const quern::Paused paused{true, false};
    require(paused.sends && !paused.receives, "the order of Paused");
    must(client.set_paused("jobs", paused));
    const quern::Finding finding = must(client.explain("jobs")).at(0);
    require(!finding.reason.empty() && !finding.text.empty(), "a finding");
    must(awaited<std::vector<quern::Finding>>([&](auto done) { client.explain("jobs", "", done); }));
    must(awaited<Done>([&](auto done) { client.set_paused("jobs", {false, false}, done); }));

    const quern::Error error = client.send("missing", "x").error();
    require(error.code == "queue_does_not_exist" && error.outcome == quern::Outcome::not_applied && !error.retryable &&
                error.outcome != quern::Outcome::applied && error.outcome != quern::Outcome::unknown,
            error.text);
}

void use_messages(Client& client) {
    const quern::Attribute attribute{"kind", "card", "String"};
    const quern::SendOptions options{"tenant", "", 2, 0ms, "", {attribute}};
    require(options.group == "tenant" && options.deduplication_id.empty() && options.priority == 2 &&
                options.delay == 0ms && options.sender.empty() && options.attributes.at(0).name == "kind" &&
                attribute.value == "card" && attribute.type == "String",
            "the order of SendOptions");
    const Result<std::string> id = client.send("jobs", "first", options);
    require(id.ok() && !id->empty(), "a send");
    const Message message = next(client, "jobs");
    require(message.id == *id && message.body == "first" && message.receive_count == 1 && message.sent > 0ms &&
                message.lease != nullptr && message.group == "tenant" && message.dead_letter_of.empty() &&
                message.attributes.at(0) == attribute && message.trace.traceparent.empty() &&
                message.trace.tracestate.empty() && message.last_error.empty(),
            "a message's fields");
    must(client.explain("jobs", message.id));
    must(client.extend(message, 2min));
    must(awaited<Done>([&](auto done) { client.extend(message, 3min, done); }));
    must(client.give_back(message));
    must(client.give_back(next(client, "jobs"), 0ms, "why"));
    must(awaited<Done>([&](auto done) { client.give_back(next(client, "jobs"), 0ms, done); }));
    must(awaited<Done>([&](auto done) { client.give_back(next(client, "jobs"), 0ms, "why", done); }));
    must(client.done(next(client, "jobs")));

    must(client.send("jobs", "1"));
    must(awaited<std::string>([&](auto done) { client.send("jobs", "2", done); }));
    must(awaited<std::string>([&](auto done) { client.send("jobs", "3", options, done); }));
    must(client.send_all("jobs", {"4", "5"}).at(1));
    must(client.send_all("jobs", {"6"}, options).at(0));
    const quern::Outgoing outgoing{"7", options};
    must(client.send_each("jobs", {{outgoing.body, outgoing.options}}).at(0));

    using Messages = std::vector<Message>;
    const quern::ReceiveOptions one{1, 30s, ""};
    require(one.messages_max == 1 && one.wait == 30s && one.attempt_id.empty(), "the order of ReceiveOptions");
    require(must(client.receive("jobs", 2, 30s)).size() == 2, "two messages");
    must(awaited<Messages>([&](auto done) { client.receive("jobs", 1, 30s, done); }));
    must(awaited<Messages>([&](auto done) { client.receive("jobs", one, done); }));
    must(awaited<Done>([&](auto done) { client.done(must(client.receive("jobs", one)).at(0), done); }));
    must(client.purge("jobs"));
    must(awaited<Done>([&](auto done) { client.purge("jobs", done); }));
}

void use_subscriptions(Client& client) {
    const quern::SubscribeOptions options{1, 0};
    require(options.credit == 1 && options.prefetch == 0, "the order of SubscribeOptions");
    must(client.send("jobs", "pushed"));
    const Message pushed =
        must(awaited<Message>([&](auto handler) { must(client.subscribe("jobs", options, handler)); }));
    must(client.unsubscribe("jobs"));
    must(client.done(pushed));
    const auto ignore = [](const Result<Message>&) {};
    must(awaited<Done>([&](auto done) { client.subscribe("jobs", options, ignore, done); }));
    must(awaited<Done>([&](auto done) { client.unsubscribe("jobs", done); }));
}

void use_redrives(Client& client) {
    const quern::RedriveOptions options{"jobs", 1};
    require(options.destination == "jobs" && options.per_second == 1, "the order of RedriveOptions");
    must(client.set_paused("jobs", {}));
    must(client.send("dead", "waits"));
    const std::uint64_t id = must(client.start_redrive("dead", options));
    const quern::Redrive redrive = must(client.redrives("dead")).at(0);
    require(redrive.id == id && redrive.state == "running" && redrive.destination == "jobs" && redrive.moved == 0 &&
                redrive.to_move == 1 && (redrive.obstacle.empty() || redrive.obstacle == "queue_paused"),
            "a redrive's fields");
    must(awaited<std::vector<quern::Redrive>>([&](auto done) { client.redrives("dead", done); }));
    must(client.cancel_redrive("dead", id));
    require(!awaited<Done>([&](auto done) { client.cancel_redrive("missing", id, done); }), "no such redrive");
    require(!awaited<std::uint64_t>([&](auto done) { client.start_redrive("missing", {}, done); }), "no such queue");
    require(!client.start_redrive("missing"), "no such queue");
}

// What release 5b1b0925 added.
void use_later_options() {
    const quern::QueueOptions options{
        60s, 0s, 96h, 0, 0, false, 1, "", 0, 4096, false, false, std::nullopt, quern::LateDeletes::accept, 4, 2};
    require(options.late_deletes != quern::LateDeletes::cluster_default &&
                options.late_deletes != quern::LateDeletes::ignore && options.partitions == 4 &&
                options.min_partitions == 2,
            "the order of the later QueueOptions");
}

void use_everything() {
    use_later_options();
    const quern::Options options{{}, "",          "",  "",   "",    "",
                                 "", "none.toml", 60s, true, false, [] {
                                     return quern::TraceContext{"", ""}; }};
    require(options.endpoints.empty() && options.key.empty() && options.secret_file.empty() && options.secret.empty() &&
                options.authority.empty() && options.certificate.empty() && options.certificate_key.empty() &&
                options.client_file == "none.toml" && options.timeout == 60s && options.renew_leases &&
                !options.only_endpoints && options.trace_context,
            "the order of Options");
    Client first(options);
    Client client;
    client = Client(std::move(first));
    use_queues(client);
    use_messages(client);
    use_subscriptions(client);
    use_redrives(client);
    must(client.delete_queue("jobs"));
    must(awaited<Done>([&](auto done) { client.delete_queue("dead", done); }));
}

static_assert(std::is_same_v<quern::api::Client, Client>);
static_assert(std::is_same_v<decltype(Message::sent), milliseconds>);

}  // namespace
// NOLINTEND(performance-unnecessary-value-param)

int main() {
    try {
        use_everything();
    } catch (const std::exception& error) {
        require(false, error.what());
    }
}
