// Names the requests that a client sends on one connection, if it speaks PostgreSQL, Redis or HTTP/1. Names have no
// arguments, headers or query strings, so that credentials stay out of reports.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

namespace quern::harness::gateway {

struct ClientRequest {
    enum class Kind : uint8_t {
        call,
        other,        // logging in, closing, or the rest of an earlier request
        tls_request,  // PostgreSQL's question whether the server encrypts
    };
    Kind kind = Kind::other;
    std::string command{};  // "COMMIT", "SET" or "POST"; empty in an unknown protocol
    std::string path{};     // of an HTTP request, with * for segments that may be secrets
    // Tells apart calls with the same command: the table, the key's prefix, or the path without digits. It is not shown.
    std::string target{};
};

class CommandReader {
public:
    enum class Protocol : uint8_t { undecided, unknown, postgres, redis, http };

    // Takes each piece that arrives from the client. A request is recognised only at the start of a piece.
    ClientRequest read(std::string_view bytes);
    Protocol protocol() const { return protocol_; }

    // `pending` ends with the last piece. If that is one Redis command, this changes its name so that the server refuses
    // it, which keeps the responses in order and aborts a transaction. Returns whether it did.
    bool spoil(std::string& pending) const;

private:
    ClientRequest read_postgres(std::string_view bytes);
    ClientRequest read_redis(std::string_view bytes);

    Protocol protocol_ = Protocol::undecided;
    std::map<std::string, ClientRequest> statements_;  // prepared ones, by name
    size_t name_from_end_ = 0;                         // where the name that spoil() changes begins; 0: none
};

}  // namespace quern::harness::gateway
