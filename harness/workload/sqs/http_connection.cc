#include "harness/workload/sqs/http_connection.h"

#include <fmt/format.h>
#include <llhttp.h>

#include <algorithm>

#include "system/http/date.h"

namespace quern::harness::aws {

std::string_view HttpResponse::header(std::string_view name) const {
    const auto found = std::ranges::find(headers, name, &std::pair<std::string, std::string>::first);
    return found == headers.end() ? std::string_view() : found->second;
}

std::optional<ClusterTime> HttpResponse::date() const {
    const std::string_view text = header("date");  // "Sun, 06 Nov 1994 08:49:37 GMT"
    if (text.size() != 29) return std::nullopt;
    const size_t month = std::string_view("JanFebMarAprMayJunJulAugSepOctNovDec").find(text.substr(8, 3)) / 3 + 1;
    return http::parse_compact_date(fmt::format("{}{:02}{}T{}{}{}Z", text.substr(12, 4), month, text.substr(5, 2),
                                                text.substr(17, 2), text.substr(20, 2), text.substr(23, 2)));
}

// The callbacks of llhttp get names and values in as many pieces as the reads had.
struct HttpConnection::Parser {
    llhttp_t state{};
    HttpResponse response;
    std::pair<std::string, std::string> header;
    std::vector<HttpResponse> complete;
    bool is_inside = false;  // of a response
    bool may_continue = false;

    Parser() {
        static const llhttp_settings_t settings = make_settings();
        llhttp_init(&state, HTTP_RESPONSE, &settings);
        state.data = this;
    }

    static Parser& of(llhttp_t* parser) { return *static_cast<Parser*>(parser->data); }
    static llhttp_settings_t make_settings() {
        llhttp_settings_t settings{};
        settings.on_message_begin = [](llhttp_t* parser) {
            of(parser).is_inside = true;
            of(parser).response.headers.reserve(8);
            return 0;
        };
        settings.on_header_field = [](llhttp_t* parser, const char* at, size_t size) {
            for (const char c : std::string_view(at, size))
                of(parser).header.first += c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
            return 0;
        };
        settings.on_header_value = [](llhttp_t* parser, const char* at, size_t size) {
            of(parser).header.second.append(at, size);
            return 0;
        };
        settings.on_header_value_complete = [](llhttp_t* parser) {
            of(parser).response.headers.push_back(std::exchange(of(parser).header, {}));
            return 0;
        };
        settings.on_body = [](llhttp_t* parser, const char* at, size_t size) {
            of(parser).response.body.append(at, size);
            return 0;
        };
        settings.on_message_complete = [](llhttp_t* parser) { return of(parser).on_complete(); };
        return settings;
    }
    int on_complete() {
        is_inside = false;
        response.status = state.status_code;
        response.keep_alive = llhttp_should_keep_alive(&state) != 0;
        may_continue = may_continue || response.status == 100;
        if (response.status != 100) complete.push_back(std::move(response));
        response = {};
        return 0;
    }
};

HttpConnection::HttpConnection(Env& env, Endpoint gateway)
    : env_(env), gateway_(std::move(gateway)), parser_(std::make_unique<Parser>()) {}

HttpConnection::~HttpConnection() = default;

void HttpConnection::exchange(HttpRequests requests, Done done) {
    requests_ = std::move(requests);
    done_ = std::move(done);
    written_ = 0;
    parser_->may_continue = false;
    if (connection_ != nullptr) return write();
    env_.network.connect(gateway_, guard_.wrap([this](Result<std::unique_ptr<Connection>> connection) {
        on_connected(std::move(connection));
    }));
}

void HttpConnection::on_connected(Result<std::unique_ptr<Connection>> connection) {
    if (!connection) return end(std::move(connection.error()));
    connection_ = std::move(*connection);
    is_open_ = true;
    read();
    write();
}

// A write that fails is not reported: a response may still be on its way, and the read ends anyway.
void HttpConnection::write() {
    const size_t left = requests_.writes.size() - written_;
    if (is_writing_ || !is_open_ || left == 0) return;
    if (left == 1 && requests_.awaits_continue && !parser_->may_continue) return;
    is_writing_ = true;
    connection_->write(Buffer::copy_of(requests_.writes[written_++]), [this](const Result<void>& written) {
        is_writing_ = false;
        is_open_ = is_open_ && written.has_value();
        write();
    });
}

void HttpConnection::read() {
    connection_->read(space_, [this](Result<size_t> size) { on_read(std::move(size)); });
}

// A read is also pending between exchanges, so that a connection that the gateway has closed is not used again.
void HttpConnection::on_read(Result<size_t> size) {
    if (!size) return end(std::move(size.error()));
    if (*size == 0 || !done_) return end(Error(ErrorCode::connection_closed, "the gateway closed the connection"));
    if (llhttp_execute(&parser_->state, reinterpret_cast<const char*>(space_.data()), *size) != HPE_OK)
        return end(Error(ErrorCode::protocol_error, llhttp_get_error_reason(&parser_->state)));
    std::vector<HttpResponse>& responses = parser_->complete;
    const bool closes = !responses.empty() && !responses.back().keep_alive;
    if (!closes && responses.size() < requests_.count) {
        write();
        return read();
    }
    if (parser_->is_inside || responses.size() > requests_.count)
        return end(Error(ErrorCode::protocol_error, "bytes follow the last response"));
    is_open_ = is_open_ && !closes;
    if (is_open_) read();
    std::exchange(done_, nullptr)(std::exchange(responses, {}));
}

void HttpConnection::end(Error error) {
    is_open_ = false;
    if (done_) std::exchange(done_, nullptr)(fail(std::move(error)));
}

}  // namespace quern::harness::aws
