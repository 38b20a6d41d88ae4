// Fuzzes the parser of HTTP. What it reads from a stream does not depend on how the stream is cut into pieces.
#include <cstdlib>

#include "system/http/request_parser.h"

namespace {

using quern::http::RequestParser;
constexpr size_t body_bytes_max = 300;

std::string read_in_pieces(std::string_view bytes, size_t piece_bytes) {
    RequestParser parser(body_bytes_max);
    std::string seen;
    while (!bytes.empty()) {
        std::string_view piece = bytes.substr(0, piece_bytes);
        const size_t given = piece.size();
        parser.feed(piece);
        if (parser.state() == RequestParser::State::refused) return seen + "refused";
        if (piece.size() == given) std::abort();
        bytes.remove_prefix(given - piece.size());
        if (parser.state() != RequestParser::State::complete) continue;
        const quern::http::Request request = parser.take();
        if (request.body.size() > body_bytes_max || !request.path.starts_with('/')) std::abort();
        seen.append(request.method).append(request.path).append(request.query).append(request.body);
        for (const auto& [name, value] : request.headers) {
            if (value.find_first_of("\r\n") != std::string_view::npos) std::abort();
            seen.append(name).append(value);
        }
    }
    return seen;
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
    const std::string_view bytes = quern::as_text({data, size});
    if (read_in_pieces(bytes, SIZE_MAX) != read_in_pieces(bytes, 1 + size % 13)) std::abort();
    return 0;
}
