// An established TCP stream and the Connection that owns it. Private to this room (includes Asio).
//
// A TcpStream lives as long as anything of it is pending in the loop (handlers hold a shared_ptr);
// the TcpConnection given to the user abandons it on destruction, after which no completion runs.
#pragma once

#include <set>

#include "system/os/asio.h"

#include <asio/ip/tcp.hpp>
#include <list>
#include <memory>
#include <optional>

#include "system/base/telemetry/log.h"
#include "system/base/telemetry/seldom_log.h"
#include "system/io/clock.h"
#include "system/io/network.h"
#include "system/io/timers.h"
#include "system/os/event_loop.h"
#include "system/os/net/client_ports.h"
#include "system/os/net/resolver.h"
#include "system/os/tls/busy_streams.h"
#include "system/os/tls/certified_streams.h"
#include "system/os/tls/handshake_turns.h"

namespace quern::os {

class TcpStream;
class TlsContext;

// What the parts of the network share; outlives them all.
struct TcpContext {
    EventLoop& loop;
    const Clock& clock;
    Timers& timers;
    Log& log;
    Resolver& resolver;
    HandshakeTurns& turns;
    BusyStreams& busy;
    CertifiedStreams& certified;
    uint16_t nodes_port;                    // whoever connects to it goes first (handshake_turns.h); 0: there is none
    std::shared_ptr<const TlsContext> tls;  // of streams from now on; nullptr: they are plain
    bool plain_listeners = false;           // streams that others open are plain all the same
    std::list<TcpStream*> lingering{};      // oldest first
    std::set<uint16_t> shared_ports{};      // other processes may listen at them, too
    ClientPorts client_ports{};
    std::shared_ptr<const TlsContext> public_tls{};  // of streams at ClientPorts::public_at, from now on
    SeldomLog http_refusals{log};
};

// What a listener knows about a connection that it has accepted.
struct Arrival {
    Audience audience = Audience::nodes;
    bool at_public_port = false;
    std::optional<Endpoint> client{};  // from a PROXY header, like the next field
    bool tls_ended_at_proxy = false;
};

class TcpStream : public std::enable_shared_from_this<TcpStream> {
public:
    TcpStream(TcpContext& context, asio::ip::tcp::socket socket);
    virtual ~TcpStream() = default;

    void read(std::span<uint8_t> into, Callback<void(Result<size_t>)> done);
    void write(BufferChain data, Callback<void(Result<void>)> done);
    void close();
    // Drops the callbacks; resets the stream if a write is outstanding, else closes it.
    void abandon();
    const Channel& channel() const { return channel_; }
    void note_tls_at_proxy() { channel_.tls_ended_at_proxy = true; }

protected:
    // How bytes pass between their user and the socket; TLS does it otherwise (tls_stream.h).
    //
    // Starts a read, which ends in finish_read() or on_input_ended(), from the loop.
    virtual void receive(std::span<uint8_t> into);
    // Sends as much of out_ as there is room for, then calls wait_for_room() or all_sent().
    virtual void send_more();
    // Tells the peer that our side has ended, after all that was written. May call shut().
    virtual void end_output();
    virtual Failure failed(const char* what);

    void finish_read(Result<size_t> result);
    // Completes the outstanding read at the end of the input. `error` is errno, or 0 for an end in order.
    void on_input_ended(int error);
    void advance(size_t bytes);  // notes that so many more of out_ are sent
    void wait_for_room();
    void all_sent();
    void shut();

    // open → lingering (our side has ended; what still arrives is thrown away, so that the kernel does not answer it
    // with a reset that would destroy our last bytes on their way) → closed. Once the peer ends its side, too, the
    // stream is closed. Strangers could hold descriptors by not doing so, and no other limit counts lingering streams:
    // so only a few may linger, and the oldest makes room.
    enum class State : uint8_t { open, lingering, closed };

    TcpContext& context_;
    asio::ip::tcp::socket socket_;
    Channel channel_;
    State state_ = State::open;
    // The errno that broke the stream. The kernel reports it once, then reads return 0; a broken stream must not look
    // like one that ended in order.
    int broken_ = 0;

    BufferChain out_;              // of the outstanding write
    size_t out_part_ = 0;          // the first part not sent whole
    size_t out_offset_bytes_ = 0;  // sent of it

private:
    void tell_input_over();
    void on_sent();
    void finish_write(Result<void> result);
    void post_closed();
    void complete_closed();
    void linger();
    void take_place();
    void discard_input();

    bool closed_posted_ = false;
    // A read has given the end or the error: the kernel will not wake a reader again.
    bool input_over_ = false;

    Callback<void(Result<size_t>)> read_done_;
    Callback<void(Result<void>)> write_done_;

    TimerId linger_timer_;
    std::optional<std::list<TcpStream*>::iterator> place_;  // in context_.lingering
    size_t discarded_bytes_ = 0;
};

// Wraps an accepted or connected socket: sets its options and learns its peer. `dialled`: whom we connected
// to; nullptr if the peer did, and then `arrival` counts.
std::unique_ptr<Connection> make_connection(TcpContext& context, asio::ip::tcp::socket socket, const Endpoint* dialled,
                                            const Arrival& arrival = {});

}  // namespace quern::os
