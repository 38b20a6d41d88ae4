#include "system/http/request_parser.h"

#include <fmt/format.h>
#include <llhttp.h>

#include <algorithm>

namespace quern::http {

namespace {

constexpr std::string_view untrusted_proxy_header =
    "A PROXY protocol header is accepted only at the start of a connection from an address in trusted_proxies.";

char lower(char c) { return c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c; }

// Names the protocol that a client speaks instead of HTTP/1, from the bytes so far of its first line. Most of these
// never send the end of a line, and would wait until they time out.
std::string_view other_protocol(std::string_view begun, std::string_view piece) {
    if (begun.starts_with("\x16"))
        return "This port serves plain HTTP, but the client began a TLS handshake; use http://.";
    if (begun.starts_with("PROXY ")) return untrusted_proxy_header;
    const auto is_binary = [](char c) { return static_cast<uint8_t>(c) < ' ' && c != '\t' && c != '\r' && c != '\n'; };
    return std::ranges::any_of(piece, is_binary) ? "This port serves HTTP; native Quern clients need the client port."
                                                 : "";
}

}  // namespace

bool is_word(std::string_view text, std::string_view lower_case) {
    return std::ranges::equal(text, lower_case, {}, lower);
}

bool is_authority(std::string_view text) {
    constexpr size_t bytes_max = 260;
    return !text.empty() && text.size() <= bytes_max && std::ranges::all_of(text, [](char c) {
        return (lower(c) >= 'a' && lower(c) <= 'z') || (c >= '0' && c <= ':') ||
               std::string_view(".-_[]").find(c) != std::string_view::npos;
    });
}

// llhttp, and what its callbacks do. It gets the head in one piece, so each of them gets a whole name or value.
struct RequestParser::Machine {
    llhttp_t parser{};
    std::string_view target;

    static RequestParser& owner(llhttp_t* of) { return *static_cast<RequestParser*>(of->data); }

    static int on_target(llhttp_t* of, const char* at, size_t size) {
        owner(of).machine_->target = {at, size};
        return HPE_OK;
    }
    static int on_name(llhttp_t* of, const char* at, size_t size) {
        RequestParser& self = owner(of);
        if (self.state_ == State::body) return on_extra(of, at, size);
        self.request_.headers.push_back({{at, size}, {}});
        return HPE_OK;
    }
    static int on_value(llhttp_t* of, const char* at, size_t size) {
        const std::string_view value(at, size);
        owner(of).request_.headers.back().value = value.substr(0, value.find_last_not_of(" \t") + 1);
        return HPE_OK;
    }
    static int on_head_end(llhttp_t* of) {
        of->upgrade = 0;  // an offer of another protocol is ignored
        owner(of).request_.keep_alive = llhttp_should_keep_alive(of) != 0;
        owner(of).state_ = State::body;
        return HPE_OK;
    }
    static int on_body(llhttp_t* of, const char* at, size_t size) {
        owner(of).request_.body.append(at, size);
        return HPE_OK;
    }
    static int on_extra(llhttp_t* of, const char*, size_t) {
        owner(of).refuse(400, "Chunks may have neither extensions nor trailers.");
        return HPE_USER;
    }
    static int on_end(llhttp_t* of) {
        owner(of).state_ = State::complete;
        return HPE_PAUSED;
    }

    void begin(RequestParser& self) {
        static const llhttp_settings_t settings = [] {
            llhttp_settings_t all{};
            all.on_url = on_target;
            all.on_header_field = on_name;
            all.on_header_value = on_value;
            all.on_headers_complete = on_head_end;
            all.on_body = on_body;
            all.on_chunk_extension_name = on_extra;
            all.on_message_complete = on_end;
            return all;
        }();
        llhttp_init(&parser, HTTP_REQUEST, &settings);
        parser.data = &self;
    }
};

RequestParser::RequestParser(size_t body_bytes_max)
    : body_bytes_max_(body_bytes_max), machine_(std::make_unique<Machine>()) {}
RequestParser::~RequestParser() = default;

void RequestParser::feed(std::string_view& bytes) {
    QUERN_ASSERT(state_ < State::complete);
    if (state_ < State::body) feed_head(bytes);
    if (state_ == State::body) feed_body(bytes);
}

Request RequestParser::take() {
    QUERN_ASSERT(state_ == State::complete);
    state_ = State::idle;
    body_bytes_ = announced_bytes_ = 0;
    return std::exchange(request_, {});
}

// Collects the head line by line. Ends of lines are checked here, since versions of llhttp differ in what they allow.
void RequestParser::feed_head(std::string_view& bytes) {
    while (!bytes.empty()) {
        state_ = State::head;
        const std::string_view piece = bytes.substr(0, std::min(bytes.find('\n'), bytes.size() - 1) + 1);
        if (head_.size() + piece.size() > head_bytes_max) {
            return refuse(431, fmt::format("The request line and headers may total at most {} bytes.", head_bytes_max));
        }
        if (head_.empty()) head_.reserve(1024);
        head_ += piece;
        bytes.remove_prefix(piece.size());
        if (const std::string_view other = line_begin_ == 0 ? other_protocol(head_, piece) : ""; !other.empty()) {
            return refuse(400, other);
        }
        if (!head_.ends_with('\n')) return;
        const std::string_view all = head_;
        const std::string_view line = all.substr(std::exchange(line_begin_, all.size()));
        if (line.size() < 2 || line.find('\r') != line.size() - 2) return refuse(400, "A line must end with CR LF.");
        if (line[0] == ':') return refuse(400, "A header needs a name.");
        if (line[0] == ' ' || line[0] == '\t') return refuse(400, "A header may not continue on the next line.");
        if (all == "\r\n\r\n") return refuse(400, untrusted_proxy_header);  // version 2 begins so
        if (all == "PRI * HTTP/2.0\r\n") return refuse(505, "HTTP/2 is not supported; use HTTP/1.1.");
        if (all.ends_with("\r\n\r\n")) return parse_head();
    }
}

void RequestParser::parse_head() {
    std::string head = std::exchange(head_, {});
    line_begin_ = 0;
    // Names of headers go to lower case. The first line that is not empty has none.
    for (size_t at = head.find('\n', 2); at != std::string::npos; at = head.find('\n', at)) {
        for (++at; at < head.size() && head[at] != ':' && head[at] != '\n'; ++at) head[at] = lower(head[at]);
    }
    request_.head = Buffer::copy_of(head);
    request_.headers.reserve(16);
    machine_->begin(*this);
    const size_t used = run(request_.head.text());
    if (state_ == State::refused) return;
    if (state_ == State::head || used != head.size()) return refuse(400, "This is not a valid HTTP/1.1 request.");
    check_head();
}

void RequestParser::check_head() {
    llhttp_t& parser = machine_->parser;
    const std::string_view target = machine_->target;
    const std::string_view head = request_.head.text();
    const bool http = head.substr(target.data() + target.size() - head.data()).starts_with(" HTTP/");
    if (!http || parser.http_major != 1) return refuse(505, "Only HTTP/1.1 and HTTP/1.0 are supported.");
    const bool old = parser.http_minor == 0;
    if (!target.starts_with('/')) return refuse(400, "The target must be a path; this is not a proxy.");
    const size_t mark = std::min(target.find('?'), target.size());
    request_.method = llhttp_method_name(static_cast<llhttp_method_t>(parser.method));
    request_.path = target.substr(0, mark);
    request_.query = target.substr(std::min(mark + 1, target.size()));
    if (request_.headers.size() > headers_max) {
        return refuse(431, fmt::format("A request may have at most {} headers.", headers_max));
    }
    const std::optional<std::string_view> host = request_.header("host");
    if (host ? request_.count("host") > 1 || !is_authority(*host) : !old) {
        return refuse(400, "A request needs one Host header, with a name or an address.");
    }
    if (request_.count("content-length") + request_.count("transfer-encoding") > 1) {
        return refuse(400, "A request may have one Content-Length or one Transfer-Encoding.");
    }
    if (const auto coding = request_.header("transfer-encoding"); coding && (old || !is_word(*coding, "chunked"))) {
        return refuse(501, "The only supported Transfer-Encoding is chunked, with HTTP/1.1.");
    }
    if (parser.content_length > body_bytes_max_) return refuse_long_body();
    // The whole body is reserved now, so that a lack of room shows before it is uploaded.
    announced_bytes_ = parser.content_length;
    request_.body.reserve(announced_bytes_);
    if (const auto expected = request_.header("expect"); expected && !old) {
        if (!is_word(*expected, "100-continue")) return refuse(417, "The only supported Expect is 100-continue.");
        request_.expects_continue = true;
    }
}

void RequestParser::feed_body(std::string_view& bytes) {
    if (bytes.empty()) return;
    const size_t used = run(bytes.substr(0, body_bytes_max_ - body_bytes_));
    for (const char c : bytes.substr(0, used).substr(used - std::min<size_t>(used, 4))) {
        last_bytes_ = last_bytes_ << 8 | static_cast<uint8_t>(c);
    }
    bytes.remove_prefix(used);
    body_bytes_ += used;
    // llhttp takes a line feed alone for the end of the chunks.
    if (state_ == State::complete && last_bytes_ != 0x0d0a0d0a && request_.header("transfer-encoding")) {
        refuse(400, "A line must end with CR LF.");
    }
    if (state_ == State::body && body_bytes_ == body_bytes_max_) refuse_long_body();
}

// Returns how many of the bytes belong to this request.
size_t RequestParser::run(std::string_view bytes) {
    llhttp_t& parser = machine_->parser;
    const llhttp_errno_t error = llhttp_execute(&parser, bytes.data(), bytes.size());
    if (error == HPE_OK) return bytes.size();
    if (error == HPE_PAUSED) return static_cast<size_t>(llhttp_get_error_pos(&parser) - bytes.data());
    if (state_ != State::refused) {
        refuse(400, fmt::format("This is not a valid HTTP/1.1 request: {}.", llhttp_get_error_reason(&parser)));
    }
    return 0;
}

void RequestParser::refuse_long_body() {
    refuse(413, fmt::format("A request body may have at most {} bytes.", body_bytes_max_));
}

void RequestParser::refuse(int status, std::string_view sentence) {
    state_ = State::refused;
    refusal_ = plain(status, sentence);
}

}  // namespace quern::http
