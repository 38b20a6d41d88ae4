#include "system/os/tls/tls_session.h"

#include <openssl/err.h>
#include <openssl/x509v3.h>
#include <sys/socket.h>

#include <algorithm>
#include <cerrno>

#include "system/os/net/tcp_address.h"
#include "system/os/posix_error.h"
#include "system/os/tls/certificate_choice.h"
#include "system/os/tls/tls_error.h"

namespace quern::os {

namespace {

// The most bytes that wait to be sent. Beyond it the peer makes us answer but reads no answers, and is cut off.
constexpr size_t out_bytes_max = 1024 * 1024;
constexpr size_t out_bytes_kept = 32 * 1024;
// The most bytes that one call takes from the socket: OpenSSL works through records without data by itself, and a peer
// can send them without end.
constexpr size_t in_bytes_per_call = 64 * 1024;
// The most bytes that may come without any data among them: more than the largest record and all that TLS itself sends.
constexpr size_t in_bytes_without_data_max = 128 * 1024;

}  // namespace

// --- the socket, as OpenSSL sees it

BIO_METHOD* TlsSession::socket_method() {
    static BIO_METHOD* const method = [] {
        BIO_METHOD* made = BIO_meth_new(BIO_get_new_index() | BIO_TYPE_SOURCE_SINK, "quern socket");
        BIO_meth_set_read(made, &TlsSession::take);
        BIO_meth_set_write(made, &TlsSession::give);
        BIO_meth_set_ctrl(made, &TlsSession::control);
        return made;
    }();
    return method;
}

int TlsSession::take(BIO* bio, char* into, int size) {
    auto* self = static_cast<TlsSession*>(BIO_get_data(bio));
    BIO_clear_retry_flags(bio);
    const size_t wanted = std::min(static_cast<size_t>(size), self->in_bytes_left_);
    if (wanted == 0) {
        BIO_set_retry_read(bio);
        return -1;
    }
    ssize_t got = 0;
    do {
        got = ::recv(self->socket_, into, wanted, MSG_DONTWAIT);
    } while (got < 0 && errno == EINTR);
    if (got > 0) {
        self->in_bytes_left_ -= static_cast<size_t>(got);
        self->in_bytes_without_data_ += static_cast<size_t>(got);
        return static_cast<int>(got);
    }
    if (got == 0) {
        self->peer_closed_ = true;
    } else if (errno == EAGAIN || errno == EWOULDBLOCK) {
        BIO_set_retry_read(bio);
    } else {
        self->broken_ = errno;
    }
    return -1;
}

int TlsSession::give(BIO* bio, const char* from, int size) {
    auto* self = static_cast<TlsSession*>(BIO_get_data(bio));
    BIO_clear_retry_flags(bio);
    if (self->out_.size() > out_bytes_max) {
        self->broken_ = ENOBUFS;
        return -1;
    }
    const auto* bytes = reinterpret_cast<const uint8_t*>(from);
    self->out_.insert(self->out_.end(), bytes, bytes + size);
    return size;
}

long TlsSession::control(BIO*, int command, long, void*) { return command == BIO_CTRL_FLUSH ? 1 : 0; }

int TlsSession::flush() {
    while (out_offset_ < out_.size()) {
        const ssize_t sent =
            ::send(socket_, out_.data() + out_offset_, out_.size() - out_offset_, MSG_NOSIGNAL | MSG_DONTWAIT);
        if (sent >= 0) {
            out_offset_ += static_cast<size_t>(sent);
        } else if (errno == EAGAIN || errno == EWOULDBLOCK || errno == ENOBUFS) {
            return EAGAIN;
        } else if (errno != EINTR) {
            return errno;
        }
    }
    out_offset_ = 0;
    out_.clear();
    return 0;
}

void TlsSession::rest(bool busy) {
    if (out_.empty() && out_.capacity() > (busy ? out_bytes_kept : 0)) std::vector<uint8_t>().swap(out_);
    // Does nothing while they hold part of a record; OpenSSL before 3.0.14 gets that wrong unless it was patched
    // (CVE-2024-4741).
    if (!busy) SSL_free_buffers(ssl_.get());
}

// --- the session

TlsSession::TlsSession(std::shared_ptr<const TlsContext> context, int socket, const Endpoint* dialled, TlsOffer offer)
    : context_(std::move(context)), offer_(std::move(offer)), socket_(socket), ssl_(SSL_new(context_->get())) {
    QUERN_ASSERT(ssl_ != nullptr);
    SSL* ssl = ssl_.get();
    BIO* bio = BIO_new(socket_method());
    QUERN_ASSERT(bio != nullptr);
    BIO_set_data(bio, this);
    BIO_set_init(bio, 1);
    SSL_set_bio(ssl, bio, bio);
    const TlsFiles& files = context_->files();
    if (dialled == nullptr) {
        prepare_server();
        return;
    }
    SSL_set_connect_state(ssl);
    SSL_set_verify(ssl, SSL_VERIFY_PEER, nullptr);
    dialled_ = dialled->to_string();
    const auto address = literal_address(*dialled);
    if (!address) SSL_set_tlsext_host_name(ssl, dialled->host.c_str());
    if (!files.host_checked) return;
    list_trusted_authorities(ssl, *context_, !address);
    X509_VERIFY_PARAM* wanted = SSL_get0_param(ssl);
    X509_VERIFY_PARAM_set_hostflags(wanted, X509_CHECK_FLAG_NEVER_CHECK_SUBJECT | X509_CHECK_FLAG_NO_PARTIAL_WILDCARDS);
    int set = 0;
    if (!address) {
        set = X509_VERIFY_PARAM_set1_host(wanted, dialled->host.c_str(), 0);
    } else if (address->address().is_v4()) {
        const auto bytes = address->address().to_v4().to_bytes();
        set = X509_VERIFY_PARAM_set1_ip(wanted, bytes.data(), bytes.size());
    } else {
        const auto bytes = address->address().to_v6().to_bytes();
        set = X509_VERIFY_PARAM_set1_ip(wanted, bytes.data(), bytes.size());
    }
    QUERN_ASSERT(set == 1);
}

void TlsSession::prepare_server() {
    SSL* ssl = ssl_.get();
    SSL_set_accept_state(ssl);
    if (offer_.allows_tls12) SSL_set_min_proto_version(ssl, TLS1_2_VERSION);
    if (offer_.public_tls != nullptr) SSL_set_cert_cb(ssl, &TlsSession::choose_certificate, this);
    const TlsFiles& files = context_->files();
    if (files.use == TlsFiles::Use::public_server) return;
    // Health checks have no certificate, so HTTP ports refuse requests instead (Channel::lacks_certificate).
    const bool required = files.certificate_required && offer_.audience != Audience::http_clients;
    SSL_set_verify(ssl, SSL_VERIFY_PEER | (required ? SSL_VERIFY_FAIL_IF_NO_PEER_CERT : 0), nullptr);
}

int TlsSession::choose_certificate(SSL* ssl, void* session) {
    const auto* self = static_cast<const TlsSession*>(session);
    const TlsContext& open = *self->offer_.public_tls;
    if (!prefers_public_certificate(ssl, self->offer_.audience, *self->context_, open)) return 1;
    // Proxies and browsers may have certificates of other CAs, which they would present if they were asked.
    if (!self->context_->files().certificate_required) SSL_set_verify(ssl, SSL_VERIFY_NONE, nullptr);
    STACK_OF(X509)* chain = nullptr;
    SSL_CTX_get0_chain_certs(open.get(), &chain);
    SSL_certs_clear(ssl);
    return SSL_use_cert_and_key(ssl, SSL_CTX_get0_certificate(open.get()), SSL_CTX_get0_privatekey(open.get()), chain,
                                1);
}

TlsSession::Step TlsSession::handshake() {
    if (failure_.code != ErrorCode::ok) return Step::failed;
    ERR_clear_error();
    in_bytes_left_ = in_bytes_per_call;
    const Step step = judge(SSL_do_handshake(ssl_.get()));
    secured_ = step == Step::done;
    return step;
}

TlsSession::Step TlsSession::read(std::span<uint8_t> into, size_t& size) {
    size = 0;
    if (failure_.code != ErrorCode::ok) return Step::failed;
    in_bytes_left_ = in_bytes_per_call;
    // One record at a time is all that OpenSSL gives; what has come already is taken with it.
    do {
        size_t got = 0;
        ERR_clear_error();
        const int result = SSL_read_ex(ssl_.get(), into.data() + size, into.size() - size, &got);
        if (result != 1) {
            const Step step = judge(result);
            if (size > 0) return Step::done;
            if (step == Step::starved && in_bytes_without_data_ > in_bytes_without_data_max) {
                return fail_with(Error(ErrorCode::protocol_error, "the peer keeps sending TLS records without data"));
            }
            return step;
        }
        size += got;
        in_bytes_without_data_ = 0;
    } while (size < into.size() && SSL_has_pending(ssl_.get()) == 1);
    return Step::done;
}

bool TlsSession::write(std::span<const uint8_t> bytes) {
    size_t written = 0;
    ERR_clear_error();
    const int result = SSL_write_ex(ssl_.get(), bytes.data(), bytes.size(), &written);
    if (result == 1 && written == bytes.size()) return true;
    if (judge(result) != Step::failed) fail_with(Error(ErrorCode::connection_reset, "TLS took no data"));
    return false;
}

void TlsSession::end() {
    ERR_clear_error();
    if (secured_ && failure_.code == ErrorCode::ok) SSL_shutdown(ssl_.get());
    ERR_clear_error();
}

TlsSession::Step TlsSession::judge(int result) {
    if (result == 1) return Step::done;
    const int error = SSL_get_error(ssl_.get(), result);
    if (error == SSL_ERROR_WANT_READ) return Step::starved;
    if (error == SSL_ERROR_ZERO_RETURN) return Step::ended;
    const int reason = ERR_GET_REASON(ERR_peek_last_error());
    const bool known = error == SSL_ERROR_SSL && !peer_closed_ && broken_ == 0;
    if (known && !secured_ && dialled_.empty()) answer_plain_peer(reason);
    if (known) return fail_with(tls_error(ssl_.get(), reason, dialled_));
    if (broken_ != 0) {
        Error reset = posix_failure(broken_, "TLS").value();
        if (reset.code != ErrorCode::timed_out) reset.code = ErrorCode::connection_reset;
        return fail_with(std::move(reset));
    }
    return fail_with(Error(ErrorCode::connection_reset,
                           secured_ ? "the peer closed the connection without ending TLS"
                                    : "the peer closed the connection in the TLS handshake; it may not be using TLS"));
}

bool TlsSession::judge_peer(const TlsContext& context) {
    const bool trusted = is_trusted(SSL_CTX_get_cert_store(context.get()), SSL_get0_peer_certificate(ssl_.get()),
                                    SSL_get_peer_cert_chain(ssl_.get()), dialled_.empty() ? "ssl_client" : "ssl_server",
                                    X509_V_FLAG_NO_CHECK_TIME);
    if (!trusted) {
        fail_with(
            Error(ErrorCode::certificate_refused, "the CA that signed the peer's certificate is no longer trusted"));
    }
    return trusted;
}

TlsSession::Step TlsSession::fail_with(Error reason) {
    ERR_clear_error();
    // The first reason counts.
    if (failure_.code == ErrorCode::ok) failure_ = std::move(reason);
    return Step::failed;
}

// Answers a peer that does not speak TLS, and so would not understand a TLS alert.
void TlsSession::answer_plain_peer(int reason) {
    constexpr std::string_view http =
        "HTTP/1.1 400 Bad Request\r\n"
        "Content-Type: text/plain\r\n"
        "Connection: close\r\n"
        "\r\n"
        "this port requires TLS: use https://\n";
    // A fatal alert, "protocol version": Quern's own clients know it.
    constexpr std::string_view alert("\x15\x03\x03\x00\x02\x02\x46", 7);
    if (reason == SSL_R_HTTP_REQUEST) out_.insert(out_.end(), http.begin(), http.end());
    if (reason == SSL_R_WRONG_VERSION_NUMBER) out_.insert(out_.end(), alert.begin(), alert.end());
}

Channel TlsSession::channel() const {
    constexpr std::string_view label = "EXPORTER-Channel-Binding";
    Channel channel;
    if (const X509* certificate = SSL_get0_peer_certificate(ssl_.get())) {
        channel.peer_names = dns_names(certificate);
    }
    channel.lacks_certificate = dialled_.empty() && context_->files().certificate_required && !certified();
    channel.binding.resize(32);
    const int exported = SSL_export_keying_material(ssl_.get(), channel.binding.data(), channel.binding.size(),
                                                    label.data(), label.size(), nullptr, 0, 0);
    QUERN_ASSERT(exported == 1);
    return channel;
}

}  // namespace quern::os
