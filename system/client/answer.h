// Turns a Response into the value that a typed call promises. Only client's .cc files include this.
#pragma once

#include "system/client/client.h"

namespace quern::client {

// Returns a callback that gives `done` the value of `take(response, body)`, if the body is of the expected kind.
template <typename Body, typename T, typename F>
Callback<void(Result<wire::Response>)> answer_to(Callback<void(Result<T>)> done, F take) {
    return [done = std::move(done), take](Result<wire::Response> response) mutable {
        if (!response) return done(fail(std::move(response.error())));
        if (response->error.code != ErrorCode::ok) return done(fail(std::move(response->error)));
        auto* body = std::get_if<Body>(&response->body);
        if (body == nullptr) {
            // The request was done, but its result is lost.
            return done(fail(Error(ErrorCode::protocol_error, "the response is of an unexpected type")
                                 .with_outcome(Outcome::applied)));
        }
        done(take(*response, *body));
    };
}

template <typename Body>
Callback<void(Result<wire::Response>)> body_to(Callback<void(Result<Body>)> done) {
    return answer_to<Body>(std::move(done),
                           [](wire::Response&, Body& body) -> Result<Body> { return std::move(body); });
}

// Returns a callback for a call whose answer holds no data. Any body is accepted.
inline Callback<void(Result<wire::Response>)> ok_to(Callback<void(Result<void>)> done) {
    return [done = std::move(done)](Result<wire::Response> response) mutable {
        if (!response) return done(fail(std::move(response.error())));
        if (response->error.code != ErrorCode::ok) return done(fail(std::move(response->error)));
        done({});
    };
}

}  // namespace quern::client
