#include "system/http/message.h"

#include <fmt/format.h>

#include <algorithm>
#include <memory>

#include "system/http/date.h"

namespace quern::http {

namespace {

std::string_view reason_phrase(int status) {
    switch (status) {
        case 200: return "OK";
        case 400: return "Bad Request";
        case 403: return "Forbidden";
        case 404: return "Not Found";
        case 405: return "Method Not Allowed";
        case 408: return "Request Timeout";
        case 413: return "Content Too Large";
        case 417: return "Expectation Failed";
        case 431: return "Request Header Fields Too Large";
        case 500: return "Internal Server Error";
        case 501: return "Not Implemented";
        case 503: return "Service Unavailable";
        case 505: return "HTTP Version Not Supported";
        default: return "";
    }
}

}  // namespace

std::optional<std::string_view> Request::header(std::string_view name) const {
    const auto found = std::ranges::find(headers, name, &Header::name);
    return found == headers.end() ? std::nullopt : std::optional(found->value);
}

size_t Request::count(std::string_view name) const {
    return static_cast<size_t>(std::ranges::count(headers, name, &Header::name));
}

Response plain(int status, std::string_view sentence) {
    return {.status = status, .body = std::string(sentence) + '\n'};
}

BufferChain render(Response response, bool keep_alive, ClusterTime now) {
    fmt::memory_buffer text;
    const auto out = fmt::appender(text);
    fmt::format_to(out, "HTTP/1.1 {} {}\r\nContent-Type: {}\r\nContent-Length: {}\r\nConnection: {}\r\n",
                   response.status, reason_phrase(response.status), response.content_type, response.body.size(),
                   keep_alive ? "keep-alive" : "close");
    if (now.ms > 0) fmt::format_to(out, "Date: {}\r\n", date_text(now));
    for (const auto& [name, value] : response.headers) fmt::format_to(out, "{}: {}\r\n", name, value);
    fmt::format_to(out, "\r\n");
    BufferChain bytes(Buffer::copy_of(std::string_view(text.data(), text.size())));
    auto body = std::make_unique<std::string>(std::move(response.body));
    const ByteSpan span = as_bytes(*body);
    bytes.append(Buffer::adopt(std::move(body), span));
    return bytes;
}

}  // namespace quern::http
