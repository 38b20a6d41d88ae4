// The console's side of an HTTP port: the files of its page, sign-in, and requests as JSON (docs/operating/console.md). It has no
// power of its own: each session is a native client with the visitor's key, so the cluster judges and logs its requests
// like any others. `quernd` opens it on its admin port, and `quern console` on a loopback address.
#pragma once

#include "system/console/live_pages.h"
#include "system/console/sessions.h"

namespace quern::console {

// Returns the limits of a port with a console.
http::Port::Options port_options(const Endpoint& at);

class Door final : public http::Pages {
public:
    struct Options {
        OpenClient open_client;
        std::string place;  // for people: "node 1"
        // Returns a file of the page, for those who work on it. Null: the files in the program count.
        std::function<std::optional<std::string>(std::string_view name)> files{};
        // Says how the cluster is without asking it, for when it does not answer. May be null.
        std::function<std::string()> own_sentence{};
    };

    Door(Env& env, Options options);
    void answer(http::Request request, const http::Visitor& visitor, http::Reply reply) override;
    // Returns a word with which one browser can sign in once, with this key.
    std::string make_link(std::string key_id, std::string secret);

private:
    void sign_in(const http::Request& request, const http::Visitor& visitor, Answer answer);
    void answer_session(const http::Request& request, Session& session, Answer answer);
    void answer_live(std::string_view query, Session& session, Answer answer);
    http::Response file(std::string_view path) const;

    Env& env_;
    const Options options_;
    std::map<Digest, Login> links_;
    LivePages live_;
    Sessions sessions_;  // is destroyed first, since its calls refer to the pages
};

}  // namespace quern::console
