// A TcpStream whose bytes travel as TLS. Its user has it before the handshake is over: the first
// read and write wait for that. So whoever bounds the time and number of connections that have yet
// to prove themselves bounds handshakes, too. Private to this room.
#pragma once

#include "system/os/net/tcp_stream.h"
#include "system/os/tls/tls_session.h"

namespace quern::os {

class TlsStream final : public TcpStream {
public:
    TlsStream(TcpContext& context, asio::ip::tcp::socket socket, std::shared_ptr<const TlsContext> tls,
              const Endpoint* dialled, const TlsOffer& offer);
    // Begins the handshake, which goes on by itself. To be called once. `address`: the peer's.
    void start(const std::string& address);
    // Returns whether any bytes have passed since the last call. If not, frees the buffers (busy_streams.h).
    bool stays_busy();

    // Checks the peer's certificate again. If `tls` does not trust its authority, ends the stream and returns false.
    bool stays_trusted(const TlsContext& tls);

private:
    void receive(std::span<uint8_t> into) override;
    void send_more() override;
    void end_output() override;
    Failure failed(const char* what) override;

    // Runs `step` when the loop comes to it, if the stream is still open then.
    template <typename Step>
    void post(Step step);
    void shake_hands();
    void handshake_failed();
    void session_failed();
    // Continues the outstanding read and write.
    void go_on();
    void read_more();
    void wait_for_input();
    void wait_for_turn();
    void passed();
    void remember_peer();
    // Sends what TLS itself has to say besides the user's bytes.
    void flush_aside();
    std::span<const uint8_t> next_record(std::span<uint8_t> space);

    TlsSession session_;
    const bool accepted_;  // the peer has connected to us: its handshake waits for turns
    const Audience audience_;
    HandshakeTurns::Line line_ = HandshakeTurns::Line::others;
    std::string address_;
    bool begun_ = false;        // a step of the handshake has run
    bool known_ = false;        // the peer has proved himself, and his address is remembered
    int writes_ = 0;            // until then
    std::span<uint8_t> into_;   // of the outstanding read; empty: there is none
    bool write_waits_ = false;  // for the handshake
    bool awaiting_input_ = false;
    bool awaiting_room_ = false;  // for what is sent aside
    bool end_told_ = false;
    // Reads and writes since the last stays_busy(), counted up to a small bound.
    int passed_ = 0;
    bool busy_ = false;  // it keeps its buffers
};

}  // namespace quern::os
