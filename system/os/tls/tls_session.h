// One end of a TLS session, over a socket that does not block. It turns the bytes to send into records, and received
// records into bytes. It reads from the socket by itself; records to send gather in it until flush(). Private to this
// room.
//
// handshaking → secured → ended or failed
#pragma once

#include <memory>
#include <span>
#include <string>

#include "system/io/network.h"
#include "system/os/tls/tls_context.h"

namespace quern::os {

// What a port offers to those who connect to it.
struct TlsOffer {
    Audience audience = Audience::nodes;
    bool allows_tls12 = false;
    // A second certificate to choose from (certificate_choice.h); nullptr: there is none.
    std::shared_ptr<const TlsContext> public_tls{};
};

class TlsSession {
public:
    enum class Step : uint8_t {
        done,
        starved,  // more has to come from the peer first
        ended,    // the peer has ended its side in order
        failed,   // failure() says why; the session is of no more use
    };

    // `dialled`: whom we connected to; nullptr if the peer connected to us. The socket must outlive
    // this. `offer` counts only if the peer connected to us.
    TlsSession(std::shared_ptr<const TlsContext> context, int socket, const Endpoint* dialled, TlsOffer offer = {});

    // Does the next step of the handshake. To be called until it returns `done`, each time after flush().
    Step handshake();
    bool secured() const { return secured_; }
    // What TLS has proved about the stream. Valid after the handshake.
    Channel channel() const;

    bool began_with(const TlsContext* context) const { return context_.get() == context; }
    // True if the peer has shown a certificate.
    bool certified() const { return SSL_get0_peer_certificate(ssl_.get()) != nullptr; }
    // True if `context` trusts the authority of that certificate, expired or not. Otherwise the session has failed.
    bool judge_peer(const TlsContext& context);

    // Reads 1..into.size() bytes.
    Step read(std::span<uint8_t> into, size_t& size);
    // Takes all of `bytes` and encrypts them for flush(). Only after the handshake. False if the session has failed.
    bool write(std::span<const uint8_t> bytes);
    // Tells the peer that nothing more will come.
    void end();

    // Sends the gathered records. Returns 0 if all are sent, EAGAIN if the socket has no room now, else the errno that
    // broke it.
    int flush();
    // Frees the buffers that are needed only while bytes pass, if it is called between one record and the next. A
    // `busy` session keeps a buffer for records of the usual size.
    void rest(bool busy);

    const Error& failure() const { return failure_; }

private:
    struct Free {
        void operator()(SSL* ssl) const { SSL_free(ssl); }
    };
    static BIO_METHOD* socket_method();
    static int take(BIO* bio, char* into, int size);
    static int give(BIO* bio, const char* from, int size);
    static long control(BIO* bio, int command, long number, void* pointer);
    static int choose_certificate(SSL* ssl, void* session);
    void prepare_server();
    Step judge(int result);
    Step fail_with(Error reason);
    void answer_plain_peer(int reason);

    std::shared_ptr<const TlsContext> context_;
    TlsOffer offer_;
    int socket_;
    std::string dialled_;  // empty: the peer connected to us
    std::unique_ptr<SSL, Free> ssl_;
    bool secured_ = false;
    size_t in_bytes_left_ = 0;          // that this call may still take from the socket
    size_t in_bytes_without_data_ = 0;  // since the peer sent data last
    bool peer_closed_ = false;          // without a word of TLS
    int broken_ = 0;                    // errno of the socket
    std::vector<uint8_t> out_;          // records not yet sent, from out_offset_ on
    size_t out_offset_ = 0;
    Error failure_;
};

}  // namespace quern::os
