// The tours through what the client library never does: docs/formats says what a balancer answers to each mistake.
#include "harness/hostile/as_a_node.h"
#include "harness/scenarios/tours.h"

namespace quern::harness {

namespace {

using wire::FrameKind;

// Returns a request of an operation that does not exist. Two operations without arguments differ in one byte.
Buffer unknown_operation() {
    wire::Request request;
    request.operation = wire::PurgeRequest{};
    std::string one(wire::encode(request).head.text());
    request.operation = wire::QueueStatusRequest{};
    *std::mismatch(one.begin(), one.end(), wire::encode(request).head.text().begin()).first = 127;
    return Buffer::copy_of(one);
}

}  // namespace

void Tours::handshakes() {
    const auto ends = [this](BufferChain bytes, ErrorCode code) {
        Conversation stranger = converse(Conversation::Login::silent);
        stranger.say(std::move(bytes));
        return stranger.ends_with(code);
    };
    expect(ends(wire::encode(wire::Hello{1, 1, wire::Port::peer, ""}), ErrorCode::protocol_error),
           "a node that greets a client port is not sent away");
    expect(ends(wire::encode(wire::Hello{wire::protocol_version_max + 1, 9, wire::Port::client, ""}),
                ErrorCode::protocol_version),
           "a client of a later version is not sent away");
    expect(ends(wire::encode(wire::Authenticate{}), ErrorCode::protocol_error), "a login may come before a greeting");
    expect(ends(wire::encode_frame(FrameKind::request, 1, unknown_operation()), ErrorCode::protocol_error),
           "a request may come before the login");

    // Up to 8 KiB may come before the login, and so be found to make no sense.
    expect(ends(wire::encode_frame(FrameKind::hello, 0, Buffer::copy_of(std::string(8 * 1024, 'x'))),
                ErrorCode::protocol_error),
           "a frame of 8 KiB is not read before the login");

    const Buffer nonsense = Buffer::copy_of(std::string(64, 'x'));
    for (const FrameKind kind : {FrameKind::request, FrameKind::ping, FrameKind::response, FrameKind::raft}) {
        Conversation client = converse();
        client.say(wire::encode_frame(kind, 1, nonsense));
        expect(client.ends_with(ErrorCode::protocol_error), "a frame that makes no sense does not end its connection");
    }
    std::vector<wire::Request> absurd = {
        on_queue(wire::SendRequest{{{.content = {}, .body_bytes = 1}}}),
        on_queue(wire::SendRequest{{{.content = {}, .delay_ms = -2}}}), on_queue(wire::ReceiveRequest{1, -2, -1}),
        on_queue(wire::ReceiveRequest{1, 0, -2}), on_queue(wire::ChangeVisibilityRequest{{{{}, -1}}})};
    absurd.emplace_back(on_queue(wire::PeekRequest{})).deadline_ms = -1;
    absurd.emplace_back(on_queue(wire::PeekRequest{})).begun.ms = -1;
    for (const wire::Request& request : absurd) {
        Conversation client = converse();
        client.say(1, request);
        expect(client.ends_with(ErrorCode::protocol_error), "a request with a negative time or length is taken");
    }
}

void Tours::frames() {
    ask<wire::QueueResponse>(wire::CreateQueueRequest{});
    if (lost_) return;
    Conversation client = converse();
    client.say(hostile::ping_frame(7, Instant{12'345}));
    const std::optional<wire::Frame> pong = client.next();
    expect(pong && hostile::is_pong(*pong, 7, Instant{12'345}), "a ping is not echoed");

    // The connection outlives these.
    client.say(wire::encode_frame(FrameKind::cancel, 99, {}));
    client.say(wire::encode_frame(FrameKind::request, 1, unknown_operation()));
    expect(has_code(client.answer(1), ErrorCode::unsupported_operation), "an unknown operation is not refused");
    client.say(2, on_queue(wire::DeleteUserRequest{std::string(64 * 1024, 'x')}));
    expect(has_code(client.answer(2), ErrorCode::frame_too_large), "a head of more than 64 KiB is not refused");
    client.say(3, on_queue(wire::PurgeRequest{}));
    expect(has_code(client.answer(3), ErrorCode::ok), "a connection is of no use after a refusal");

    // A poll must not take a message once it was cancelled, or once its connection has ended.
    const wire::Request poll = on_queue(wire::ReceiveRequest{1, 10'000, 60'000});
    const auto expect_no_poll = [this] {
        wait(Duration::milliseconds(200));
        ask<wire::SendResponse>(wire::SendRequest{{queue::SendEntry{}}});
        expect(ask<wire::ReceiveResponse>(wire::ReceiveRequest{1, 0, 3'600'000}).messages.size() == 1,
               "a poll took a message after its client had given it up");
    };
    client.say(3, poll);
    wait(Duration::milliseconds(200));
    client.say(wire::encode_frame(FrameKind::cancel, 3, {}));
    expect_no_poll();
    client.say(4, poll);
    wait(Duration::milliseconds(200));
    client.say(random_.below(2) == 0 ? 0 : 4, poll);
    expect(client.ends_with(ErrorCode::protocol_error), "a request may have the number 0, or one that is in use");
    expect_no_poll();
    ask<wire::QueueResponse>(wire::DeleteQueueRequest{});
}

// Asks `first`, and each of `others` with the same token. Then asks `first` again, which must get the same answer.
void Tours::reuse_token(Conversation& client, wire::Request first, const std::vector<wire::Request>& others,
                        ErrorCode code) {
    if (lost_) return;
    const ClusterTime now{bed_.world().wall_now().ns / 1'000'000};
    first.token = {SessionId{random_.next() | 1}, 1, 1, now.plus_ms(30'000)};
    client.say(1, first);
    const std::optional<wire::Response> done = client.answer(1);
    for (wire::Request other : others) {
        other.token = first.token;
        client.say(2, other);
        expect(has_code(client.answer(2), ErrorCode::invalid_argument), "a token counts for another request, too");
    }
    client.say(3, first);
    std::optional<wire::Response> again = client.answer(3);
    expect(has_code(done, code) && has_code(again, code), "a request with its token gets another error");
    if (lost_) return;
    wire::Response same = *done;
    same.body = std::move(again->body);
    expect(wire::encode(same).head.text() == wire::encode(*done).head.text(), "a repetition gets another answer");
}

// Each change of the catalogue differs from the first of its kind in one argument. Hostile clients do the same with
// requests on messages.
void Tours::tokens() {
    const std::string twin = name_ + "b";
    const auto on_twin = [&](wire::Operation operation) {
        wire::Request request = on_queue(std::move(operation));
        request.queue_name = twin;
        return request;
    };
    Conversation client = converse();
    const auto reuse = [&](wire::Operation first, std::initializer_list<wire::Operation> others) {
        std::vector<wire::Request> requests;
        for (const wire::Operation& other : others) requests.push_back(on_queue(other));
        reuse_token(client, on_queue(std::move(first)), requests);
    };
    using Create = wire::CreateQueueRequest;
    const Create tagged{{}, {{"k", "v"}}};
    reuse_token(client, on_queue(tagged),
                {on_twin(tagged), on_queue(Create{{.delay_ms = 1}, tagged.tags}), on_queue(Create{{}, {{"k", "w"}}}),
                 on_queue(Create{{}, {{"l", "v"}}})});
    // A refusal is remembered, too, and names no queue that the balancer could compare.
    reuse_token(client, on_queue(Create{{.delay_ms = 1}, {}}), {on_twin(Create{{.delay_ms = 1}, {}})},
                ErrorCode::queue_already_exists);
    using Set = wire::SetAttributesRequest;
    reuse_token(client, on_queue(Set{{}, 1}),
                {on_twin(Set{{}, 1}), on_queue(Set{{}, 2}), on_queue(Set{{.message_bytes_max = 2'000}, 1})});
    new_key(wire::CreateUserRequest{name_, ""});
    using Grant = wire::GrantRequest;
    constexpr auto allow = metadata::Effect::allow;
    reuse(Grant{name_, {allow, 1, "a"}},
          {Grant{twin, {allow, 1, "a"}}, Grant{name_, {metadata::Effect::deny, 1, "a"}}, Grant{name_, {allow, 2, "a"}},
           Grant{name_, {allow, 1, "b"}}, Grant{name_, {allow, 1, "a"}, true}});
    reuse(wire::SetShareRequest{name_, 50}, {wire::SetShareRequest{twin, 50}, wire::SetShareRequest{name_, 51}});
    reuse(wire::SetOwnerRequest{name_}, {wire::SetOwnerRequest{twin}});
    reuse(wire::DeleteUserRequest{name_}, {wire::DeleteUserRequest{twin}});
    reuse_token(client, on_queue(wire::DeleteQueueRequest{}), {on_twin(wire::DeleteQueueRequest{})});
}

}  // namespace quern::harness
