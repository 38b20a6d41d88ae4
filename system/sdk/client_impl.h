// How the calls of a program's client reach its loop, and how their results come back. Private to this room.
#pragma once

#include "system/os/awaited.h"
#include "system/os/background_loop.h"
#include "system/sdk/client.h"
#include "system/sdk/completion.h"
#include "system/sdk/engine.h"
#include "system/sdk/target.h"
#include "system/wire/message_attributes.h"

namespace quern::api {

using sdk::Completion;
// quern::testing compiles the client again with its own versions of these.
#ifndef QUERN_SIMULATED_CLIENT
using os::BackgroundLoop;
using sdk::Engine;
using sdk::resolve_target;
#endif

// The event loop's thread owns the engine: its first task creates it, and its last one destroys it.
struct Background {
    std::unique_ptr<BackgroundLoop> loop;
    std::unique_ptr<Engine> engine;
};

inline Error to_api(const quern::Error& error) {
    constexpr Outcome outcomes[] = {Outcome::applied, Outcome::not_applied, Outcome::unknown};
    return {std::string(error_name(error.code)), error.to_string(), outcomes[static_cast<size_t>(error.outcome)],
            error_info(error.code).retryable};
}

inline Error other_operation() {
    return to_api(quern::Error(ErrorCode::protocol_error, "the cluster's response is for a different operation"));
}

// Returns a callback that passes the engine's result on, translated by `make`.
template <typename T, typename Make>
auto answer_to(Completion<T> done, Make make) {
    return [done = std::move(done), make = std::move(make)](auto result) mutable {
        if (!result) return done(to_api(result.error()));
        done(make(std::move(*result)));
    };
}

inline auto success_to(Completion<Done> done) {
    return [done = std::move(done)](const auto& result) mutable {
        if (!result) return done(to_api(result.error()));
        done(Done{});
    };
}

using TraceSource = std::function<TraceContext()>;
// Returns a message's own attributes, and those of the trace if there is room for them.
wire::AttributeList traced_attributes(const std::vector<Attribute>& own, const TraceSource& source);

// Makes one of several messages. Fails for one that no queue or topic would take.
using MessageAt = std::function<quern::Result<client::OutgoingMessage>(size_t)>;

struct Client::Impl {
    explicit Impl(const Options& options);
    ~Impl() { end(); }
    Impl(const Impl&) = delete;
    Impl& operator=(const Impl&) = delete;

    void end() const {
        if (background) background->loop->end([last = background] { last->engine.reset(); });
    }

    // Runs `ask(engine, completion)` in the loop.
    template <typename T, typename Ask>
    void start(Callback<T> callback, Ask ask) const {
        Completion<T> done(std::move(callback));
        if (!background) return done(wrong);
        background->loop->post([to = background.get(), done = std::move(done), ask = std::move(ask)]() mutable {
            done.begin();
            ask(*to->engine, std::move(done));
        });
    }

    // Makes a request whose answer says nothing but success.
    void order(const std::string& queue, wire::Operation operation, Callback<Done> callback) const {
        start(std::move(callback), [queue, operation = std::move(operation)](Engine& engine, Completion<Done> done) {
            engine.ask(queue, {}, operation, success_to(std::move(done)));
        });
    }

    void order(wire::Request request, Callback<Done> callback) const {
        start(std::move(callback), [request = std::move(request)](Engine& engine, Completion<Done> done) {
            engine.ask(request, success_to(std::move(done)));
        });
    }

    // Calls `begin(callback)` and waits for the result.
    template <typename T, typename Begin>
    Result<T> wait(Begin begin) const {
        if (background && background->loop->is_current_thread()) {
            return to_api(
                quern::Error(ErrorCode::invalid_argument,
                             "a callback must not wait for its own client; use the calls that take a callback"));
        }
        auto answer = std::make_shared<os::Awaited<Result<T>>>();
        begin([answer](Result<T> result) { answer->bring(std::move(result)); });
        return answer->wait();
    }

    // For these two, `queue` may be the name of a topic (client/topics.h).
    void send(const std::string& queue, quern::Result<client::OutgoingMessage> message,
              Callback<std::string> callback) const;
    std::vector<Result<std::string>> send_all(const std::string& queue, size_t count,
                                              const MessageAt& message_at) const;

    std::shared_ptr<Background> background;  // null: an option is wrong
    Error wrong;                             // what is wrong with the options
    bool renew_leases;
    std::function<TraceContext()> trace_context;
};

}  // namespace quern::api
