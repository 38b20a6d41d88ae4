#include "harness/gateway/relay.h"

#include <array>
#include <utility>

namespace quern::harness::gateway {

namespace {

constexpr size_t relay_links_max = 4096;
// Reading from one side stops while the other has this much to write.
constexpr size_t relay_pending_bytes_max = size_t{1} << 20U;
// In an unknown protocol, a client that has closed its side may still wait for the response, or for the rest of it.
constexpr Duration half_closed_response_wait = Duration::seconds(10);
constexpr Duration half_closed_rest_wait = Duration::milliseconds(200);
constexpr std::string_view http_refusal =
    "HTTP/1.1 503 Service Unavailable\r\nContent-Type: text/plain\r\nContent-Length: 22\r\nConnection: close\r\n\r\n"
    "Injected by quern-sim\n";

// "100 Continue" comes before the request has any effect.
bool asks_for_body(std::string_view bytes) {
    return bytes.starts_with("HTTP/1.1 100") && bytes.find("\r\n\r\n") + 4 == bytes.size();
}

}  // namespace

class Relay::Link {
public:
    Link(Relay& relay, LinkId id, RelayRoute route, std::unique_ptr<Connection> accepted)
        : relay_(relay), id_(id), route_(std::move(route)), timer_(relay.env_.timers) {
        client_.connection = std::move(accepted);
    }

    void start() {
        relay_.env_.network.connect(route_.server, guard_.wrap([this](Result<std::unique_ptr<Connection>> connected) {
            if (closed_ || server_.ended) return;
            if (connected) server_.connection = std::move(*connected);
            server_.ended = !connected;
            pump();
        }));
        pump();
    }

    void pass() {
        client_.held = server_.held = false;
        pump();
    }

    void refuse() {
        announced_ = false;
        if (server_.held && reader_.spoil(server_.pending)) return pass();
        if (reader_.protocol() != CommandReader::Protocol::http) return close();
        server_.connection.reset();
        server_.ended = true;
        client_.pending = http_refusal;
        pass();
    }

    void close() {
        if (std::exchange(closed_, true)) return;
        client_.connection.reset();
        server_.connection.reset();
        relay_.env_.loop.post(relay_.guard_.wrap([&relay = relay_, id = id_] { relay.links_.erase(id); }));
    }

private:
    struct Side {
        std::array<uint8_t, 65'536> received{};
        std::unique_ptr<Connection> connection;
        std::string pending;  // to be written to this side
        bool held = false;    // `pending` must wait
        bool reading = false;
        bool writing = false;
        bool ended = false;  // nothing more comes from it

        bool is_flushed() const { return pending.empty() && !writing; }
    };

    void pump() {
        if (closed_) return;
        write_to(server_);
        write_to(client_);
        read_from(client_, server_);
        read_from(server_, client_);
        if (client_.held || server_.held) return;
        if (server_.ended && client_.is_flushed()) return close();
        if (client_.ended && server_.is_flushed() && !half_closed_) close();
    }

    void write_to(Side& side) {
        if (!side.connection || side.held || side.writing || side.pending.empty()) return;
        if (&side == &server_ && side.ended) return;
        side.writing = true;
        side.connection->write(Buffer::copy_of(std::exchange(side.pending, {})), [this, &side](const Result<void>&) {
            side.writing = false;  // an error ends the read too
            pump();
        });
    }

    void read_from(Side& side, const Side& other) {
        if (!side.connection || side.reading || side.ended || other.pending.size() >= relay_pending_bytes_max) return;
        side.reading = true;
        side.connection->read(side.received, [this, &side](const Result<size_t>& count) {
            side.reading = false;
            const std::string_view bytes = as_text(ByteSpan(side.received.data(), count ? *count : 0));
            side.ended = bytes.empty();
            &side == &client_ ? on_client_bytes(bytes) : on_server_bytes(bytes);
            pump();
        });
    }

    void on_client_bytes(std::string_view bytes) {
        if (bytes.empty()) return on_client_end();
        const ClientRequest request = reader_.read(bytes);
        if (request.kind == ClientRequest::Kind::tls_request && route_.declines_tls) {
            client_.pending += 'N';
            return;
        }
        server_.pending += bytes;
        if (request.kind != ClientRequest::Kind::call || awaits_response_ || client_.held || server_.held) return;
        awaits_response_ = announced_ = server_.held = true;
        relay_.handler_->on_request(id_, route_, request);
    }

    void on_client_end() {
        half_closed_ = awaits_response_ && reader_.protocol() == CommandReader::Protocol::unknown;
        if (half_closed_) close_after(half_closed_response_wait);
        if (client_.held || server_.held) relay_.handler_->on_hang_up(id_);
    }

    void on_server_bytes(std::string_view bytes) {
        client_.pending += bytes;
        if (bytes.empty() || server_.held || asks_for_body(bytes)) return;
        awaits_response_ = false;
        if (half_closed_) close_after(half_closed_rest_wait);
        if (!std::exchange(announced_, false)) return;
        client_.held = true;
        relay_.handler_->on_response(id_);
    }

    void close_after(Duration wait) {
        timer_.start(relay_.env_.clock.now() + wait, [this] { close(); });
    }

    Relay& relay_;
    const LinkId id_;
    const RelayRoute route_;
    Side client_;
    Side server_;
    CommandReader reader_;
    bool awaits_response_ = false;
    bool announced_ = false;  // the handler expects to hear of the response
    bool half_closed_ = false;
    bool closed_ = false;
    OwnedTimer timer_;
    LifeGuard guard_;
};

Relay::Relay(Env& env, std::unique_ptr<Handler> handler) : env_(env), handler_(std::move(handler)) {}

Relay::~Relay() = default;

Result<uint16_t> Relay::listen(const RelayRoute& route) {
    auto listener = env_.network.listen({"127.0.0.1", 0}, [this, route](std::unique_ptr<Connection> accepted) {
        if (links_.size() >= relay_links_max) return;
        const LinkId id = ++last_id_;
        (links_[id] = std::make_unique<Link>(*this, id, route, std::move(accepted)))->start();
    });
    if (!listener) return fail(std::move(listener.error()));
    return listeners_.emplace_back(std::move(*listener))->local().port;
}

Relay::Link* Relay::find(LinkId link) const {
    const auto found = links_.find(link);
    return found == links_.end() ? nullptr : found->second.get();
}

void Relay::pass(LinkId link) {
    if (Link* found = find(link)) found->pass();
}

void Relay::cut(LinkId link) {
    if (Link* found = find(link)) found->close();
}

void Relay::refuse(LinkId link) {
    if (Link* found = find(link)) found->refuse();
}

}  // namespace quern::harness::gateway
