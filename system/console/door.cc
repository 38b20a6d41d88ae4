#include "system/console/door.h"

#include <fmt/format.h>

#include "system/base/checksum.h"
#include "system/console/page_files.h"
#include "system/console/search.h"
#include "system/http/fields.h"
#include "system/json/answers.h"

namespace quern::console {

namespace {

constexpr size_t request_bytes_max = 128 * 1024;
constexpr uint32_t live_events = 12;

// Browsers do not keep the cookies of two ports apart, so the name depends on the port.
std::string cookie_name(const http::Request& request, const http::Visitor& visitor) {
    return fmt::format("quern_{:04x}", hash64(as_bytes(visitor.host_of(request))) & 0xffff);
}

std::string_view cookie_of(const http::Request& request, const http::Visitor& visitor) {
    const std::string name = cookie_name(request, visitor) + "=";
    const std::string_view all = request.header("cookie").value_or("");
    const size_t found = all.find(name);
    const std::string_view rest = found == std::string_view::npos ? "" : all.substr(found + name.size());
    return rest.substr(0, rest.find(';'));
}

http::Response with_cookie(const std::string& name, const std::string& word, bool encrypted) {
    const int64_t seconds = word.empty() ? 0 : Sessions::lifetime.to_milliseconds() / 1000;
    std::string cookie = fmt::format("{}={}; Max-Age={}; Path=/; HttpOnly; SameSite=Strict{}", name, word, seconds,
                                     encrypted ? "; Secure" : "");
    return {200, "application/json", {{"Set-Cookie", std::move(cookie)}}, "{}"};
}

// Another site can neither add the header nor forge the origin.
bool is_from_own_page(const http::Request& request, const http::Visitor& visitor) {
    const auto is_origin = [&](std::string_view host) {
        return request.header("origin") == std::string(visitor.encrypted ? "https://" : "http://").append(host);
    };
    return request.header("x-quern") &&
           (is_origin(request.header("host").value_or("")) || is_origin(visitor.host_of(request)));
}

// Returns why the console does not serve the request; nothing if it does.
std::optional<std::string> objection_to(const http::Request& request, const http::Visitor& visitor, bool is_command) {
    const auto with_hint = [&](std::string reason) {
        const bool is_tls_unseen = !visitor.encrypted && request.header("origin").value_or("").starts_with("https://");
        return is_tls_unseen
                   ? reason + "; a proxy that terminates TLS must be in trusted_proxies and send X-Forwarded-Proto"
                   : std::move(reason);
    };
    if (!visitor.encrypted && !visitor.is_local()) {
        return with_hint(
            "without TLS the console works only on the node's own machine; run `quern console` on your machine "
            "instead");
    }
    if (http::may_be_rebound(request, visitor))
        return with_hint("without TLS, open the console as localhost or by its address");
    if (!is_command || is_from_own_page(request, visitor)) return std::nullopt;
    return with_hint("the request lacks the header X-Quern, or comes from another site");
}

}  // namespace

http::Port::Options port_options(const Endpoint& at) {
    return {.at = at, .limits = {.body_bytes_max = request_bytes_max}};
}

Door::Door(Env& env, Options options) : env_(env), options_(std::move(options)), sessions_(env, options_.open_client) {}

std::string Door::make_link(std::string key_id, std::string secret) {
    std::string word = draw_word(env_.entropy);
    links_[sha256_digest(as_bytes(word))] = {std::move(key_id), std::move(secret)};
    return word;
}

http::Response Door::file(std::string_view path) const {
    const std::string_view name = path == "/" ? "index.html" : path.substr(1);
    const std::string_view packed = embedded_file(name);
    if (packed.empty()) return http::plain(404, "Available paths: /, /metrics, /health and /ready.");
    const std::string_view type = name.ends_with(".js")    ? "text/javascript; charset=utf-8"
                                  : name.ends_with(".css") ? "text/css; charset=utf-8"
                                                           : "text/html; charset=utf-8";
    if (std::optional<std::string> edited = options_.files ? options_.files(name) : std::nullopt)
        return {200, type, {}, std::move(*edited)};
    return {200, type, {{"Content-Encoding", "gzip"}}, std::string(packed)};
}

void Door::answer(http::Request request, const http::Visitor& visitor, http::Reply reply) {
    Answer answer(std::move(reply));
    const bool is_command = request.path.starts_with("/api/");
    if (request.method != (is_command ? "POST" : "GET"))
        return answer.give(http::plain(405, "Paths below /api/ take POST, and all others GET."));
    if (!is_command && request.path != "/live") return answer.give(file(request.path));
    if (std::optional<std::string> objection = objection_to(request, visitor, is_command))
        return answer.refuse(ErrorCode::access_denied, std::move(*objection));
    if (request.path == "/api/sign-in") return sign_in(request, visitor, std::move(answer));
    if (request.path == "/api/sign-out") {
        sessions_.sign_out(cookie_of(request, visitor));
        return answer.give(with_cookie(cookie_name(request, visitor), "", visitor.encrypted));
    }
    Session* session = sessions_.find(cookie_of(request, visitor));
    if (session == nullptr) return answer.refuse(ErrorCode::unauthenticated, "you are signed out; nothing was changed");
    session->serve(visitor);
    answer_session(request, *session, std::move(answer));
}

void Door::sign_in(const http::Request& request, const http::Visitor& visitor, Answer answer) {
    Result<SignIn> asked = parse_sign_in(request.body);
    if (!asked) return answer.refuse(asked.error());
    Login login{std::move(asked->key_id), std::move(asked->secret)};
    const Digest link = sha256_digest(as_bytes(asked->link));
    if (!asked->link.empty()) {
        if (!links_.contains(link))
            return answer.refuse(ErrorCode::unauthenticated, "this link was already used; sign in with a key");
        login = links_.at(link);
    }
    if (login.key_id.empty() || login.secret.empty() ||
        std::max(login.key_id.size(), login.secret.size()) > limits::secret_bytes_max)
        return answer.refuse(ErrorCode::unauthenticated, "the key or the secret is wrong");
    // A link is spent only once it has worked, since the cluster may not answer.
    auto tried = [this, link, by_link = !asked->link.empty(), answer = std::move(answer),
                  name = cookie_name(request, visitor),
                  encrypted = visitor.encrypted](Result<std::string> word) mutable {
        if (!word) return answer.refuse(word.error());
        if (!by_link || links_.erase(link) == 1) return answer.give(with_cookie(name, *word, encrypted));
        sessions_.sign_out(*word);
        answer.refuse(ErrorCode::unauthenticated, "this link was already used; sign in with a key");
    };
    sessions_.sign_in(std::move(login), visitor, std::move(tried));
}

void Door::answer_session(const http::Request& request, Session& session, Answer answer) {
    if (request.path == "/live") return answer_live(request.query, session, std::move(answer));
    if (request.path == "/api/me") {
        return session.check_user([this, &session, answer = std::move(answer)](Result<void> known) mutable {
            if (!known && known.error().code == ErrorCode::unauthenticated) return answer.refuse(known.error());
            json::Json me = json::of_users({{session.user()}})["users"][0];
            me["place"] = options_.place;
            answer.give_json(json::text_of(me));
        });
    }
    Result<Command> command = parse_command(request.path.substr(std::string_view("/api/").size()), request.body);
    if (!command) return answer.refuse(command.error());
    if (!command->write) return search_messages(session, std::move(*command), std::move(answer));
    session.ask(std::move(command->request), [write = std::move(command->write),
                                              answer = std::move(answer)](Result<wire::Response> response) mutable {
        response ? answer.give_json(write(*response)) : answer.refuse(response.error());
    });
}

void Door::answer_live(std::string_view query, Session& session, Answer answer) {
    const std::optional<http::Fields> fields = http::parse_fields(query);
    if (!fields)
        return answer.refuse(ErrorCode::invalid_argument, "the query has invalid percent-encoding or too many fields");
    metadata::Look look;
    look.span = http::find_field(*fields, "span") == "hour" ? metadata::Span::hour : metadata::Span::five_minutes;
    look.prefix = http::find_field(*fields, "queue").value_or("");
    look.one_queue = !look.prefix.empty();
    if (!look.one_queue) look.prefix = http::find_field(*fields, "prefix").value_or("");
    if (!look.prefix.empty()) look.account = http::find_field(*fields, "account").value_or(session.user().account);
    look.events_max = live_events;
    session.check_user(
        [this, &session, look = std::move(look), answer = std::move(answer)](Result<void> known) mutable {
            if (!known && known.error().code == ErrorCode::unauthenticated) return answer.refuse(known.error());
            if (!session.may_observe())
                return answer.refuse(ErrorCode::access_denied, "user " + session.user().name + " may not observe");
            if (!known) return answer.refuse(known.error(), options_.own_sentence ? options_.own_sentence() : "");
            live_.answer(std::move(look), session, std::move(answer));
        });
}

}  // namespace quern::console
