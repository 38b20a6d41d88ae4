#include "system/http/message.h"

#include <fmt/format.h>

#include <algorithm>

#include "system/http/date.h"

namespace quern::http {

namespace {

std::string_view reason_phrase(int status) {
    switch (status) {
        case 200: return "OK";
        case 400: return "Bad Request";
        case 401: return "Unauthorized";
        case 403: return "Forbidden";
        case 404: return "Not Found";
        case 405: return "Method Not Allowed";
        case 408: return "Request Timeout";
        case 409: return "Conflict";
        case 413: return "Content Too Large";
        case 417: return "Expectation Failed";
        case 429: return "Too Many Requests";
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

BufferChain render(Response response, bool keep_alive, ClusterTime now, bool head_only) {
    fmt::memory_buffer text;
    const auto add = [&text](std::initializer_list<std::string_view> parts) {
        for (const std::string_view part : parts) text.append(part);
    };
    add({"HTTP/1.1 ", std::to_string(response.status), " ", reason_phrase(response.status), "\r\n"});
    add({"Content-Type: ", response.content_type, "\r\nContent-Length: ", std::to_string(response.body.size())});
    add({"\r\nConnection: ", keep_alive ? "keep-alive" : "close", "\r\n"});
    if (now.ms > 0) add({"Date: ", date_text(now), "\r\n"});
    for (const auto& [name, value] : response.headers) add({name, ": ", value, "\r\n"});
    if (head_only) response.body.clear();
    const bool copied = text.size() + 2 + response.body.size() <= text.capacity();
    add({"\r\n", copied ? std::string_view(response.body) : ""});
    BufferChain bytes(Buffer::copy_of(std::string_view(text.data(), text.size())));
    if (copied) return bytes;
    bytes.append(Buffer::adopt_text(std::move(response.body)));
    return bytes;
}

}  // namespace quern::http
