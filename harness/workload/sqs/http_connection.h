// An HTTP/1.1 connection to a gateway, which carries one exchange at a time. It connects on first use.
#pragma once

#include <array>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "system/base/time.h"
#include "system/io/env.h"

namespace quern::harness::aws {

struct HttpResponse {
    uint32_t status = 0;
    std::vector<std::pair<std::string, std::string>> headers;  // names in lower case
    std::string body;
    bool keep_alive = false;

    // Returns an empty text if there is no such header.
    std::string_view header(std::string_view name) const;
    // Returns the time in the Date header.
    std::optional<ClusterTime> date() const;
};

// The bytes of one or more pipelined requests.
struct HttpRequests {
    std::vector<std::string> writes;
    bool awaits_continue = false;  // the last write waits for "100 Continue"
    size_t count = 1;
};

class HttpConnection {
public:
    // There are fewer responses than requests if the last of them closes the connection. The error protocol_error means
    // that the bytes were not HTTP.
    using Done = Callback<void(Result<std::vector<HttpResponse>>)>;

    HttpConnection(Env& env, Endpoint gateway);
    ~HttpConnection();

    // `done` runs from the loop, and may destroy this object.
    void exchange(HttpRequests requests, Done done);
    // True once a byte of the present exchange may have left.
    bool has_sent() const { return written_ > 0; }
    // True if another exchange may follow.
    bool is_reusable() const { return is_open_ && !is_writing_ && written_ == requests_.writes.size(); }

private:
    struct Parser;

    void on_connected(Result<std::unique_ptr<Connection>> connection);
    void write();
    void read();
    void on_read(Result<size_t> size);
    void end(Error error);

    Env& env_;
    const Endpoint gateway_;
    std::unique_ptr<Parser> parser_;
    HttpRequests requests_;
    size_t written_ = 0;
    bool is_writing_ = false;
    bool is_open_ = false;
    Done done_;
    std::array<uint8_t, 8192> space_;
    std::unique_ptr<Connection> connection_;  // is destroyed before `space_`
    LifeGuard guard_;
};

}  // namespace quern::harness::aws
