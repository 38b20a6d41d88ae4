// Tests the errors that people see when TLS fails, and how certificates change while a process runs.
#include <gtest/gtest.h>
#include <netinet/in.h>
#include <openssl/ssl.h>
#include <sys/socket.h>
#include <unistd.h>

#include <ctime>
#include <thread>

#include "system/os/os_env_parts.h"
#include "tests/certificates.h"
#include "tests/conformance/temporary_folder.h"

namespace quern::os {
namespace {

using ConnectionPtr = std::unique_ptr<Connection>;
using tests::TestAuthority;

class Tls : public testing::Test {
protected:
    // Returns a process that lives as long as the test.
    OsEnv& process(std::optional<TlsFiles> tls) {
        OsOptions options;
        options.log_file = "/dev/null";
        options.tls = std::move(tls);
        auto opened = OsEnv::open(options);
        EXPECT_TRUE(opened.has_value()) << opened.error().to_string();
        processes_.push_back(std::move(*opened));
        return *processes_.back();
    }
    // Returns the files of a client such as `quern`.
    TlsFiles client() const { return {{}, {}, authority_.path("authority", ".crt")}; }

    // Returns a file with our authority and the one called "other".
    std::string both_authorities(const TestAuthority& other) const {
        std::string both = folder_.path() + "/both.crt";
        std::ofstream(both) << std::ifstream(authority_.path("authority", ".crt")).rdbuf()
                            << std::ifstream(other.path("other", ".crt")).rdbuf();
        return both;
    }

    Result<void> renew(const TlsFiles& files) {
        return load_tls(files).map([this](const LoadedTls& loaded) { server_->renew_tls(loaded); });
    }

    void serve(std::optional<TlsFiles> tls) {
        server_ = &process(std::move(tls));
        auto listener = server_->env().network.listen({"127.0.0.1", 0}, [this](ConnectionPtr connection) {
            accepted_.push_back(std::move(connection));
            Connection& one = *accepted_.back();
            one.read(server_space_, [this, &one](Result<size_t> size) {
                if (!size) {
                    server_error_ = size.error();
                    return one.close();
                }
                Buffer said = Buffer::copy_of({server_space_, *size});
                if (!answer_.empty()) said = Buffer::copy_of(answer_);
                ++server_writes_;
                one.write(std::move(said), [this](Result<void>) { --server_writes_; });
            });
        });
        ASSERT_TRUE(listener.has_value());
        listener_ = std::move(*listener);
    }

    // Sends "hello" and expects it back. Returns the error that came instead.
    Error talk(OsEnv& client, const std::string& host = "127.0.0.1", const std::string& words = "hello") {
        std::optional<Error> outcome;
        heard_.clear();
        uint8_t space[1024];
        client.env().network.connect({host, listener_->local().port}, [&](Result<ConnectionPtr> made) {
            ASSERT_TRUE(made.has_value()) << made.error().to_string();
            client_ = std::move(*made);
            client_->write(Buffer::copy_of(words), [](Result<void>) {});
            client_->read(space, [&](Result<size_t> size) {
                outcome = size ? Error() : size.error();
                if (size) heard_.assign(reinterpret_cast<const char*>(space), *size);
            });
        });
        both_until(client, [&] { return outcome.has_value() && server_writes_ == 0; });
        EXPECT_TRUE(outcome.has_value());
        return outcome.value_or(Error(ErrorCode::timed_out));
    }
    void both_until(OsEnv& client, const std::function<bool()>& done) {
        for (int turn = 0; turn < 5'000 && !done(); ++turn) {
            for (OsEnv* each : {&client, server_}) {
                each->run_until([&] { return done(); }, each->env().clock.now() + Duration::microseconds(500));
            }
        }
    }
    // Returns the error that the server saw.
    Error server_error(OsEnv& client) {
        both_until(client, [&] { return server_error_.code != ErrorCode::ok; });
        return server_error_;
    }

    conformance::TemporaryFolder folder_;
    TestAuthority authority_{folder_.path()};
    uint8_t server_space_[1024];
    std::vector<std::unique_ptr<OsEnv>> processes_;
    OsEnv* server_ = nullptr;
    std::unique_ptr<Listener> listener_;
    std::vector<ConnectionPtr> accepted_;
    ConnectionPtr client_;
    int server_writes_ = 0;  // in flight; the client may have the bytes before a write has completed
    Error server_error_;
    std::string answer_;  // the server's answer; empty: what it received
    std::string heard_;
};

#define EXPECT_ERROR(error_, code_, text_)                                       \
    do {                                                                         \
        const Error got = error_;                                                \
        EXPECT_EQ(got.code, ErrorCode::code_) << got.to_string();                \
        EXPECT_NE(got.detail.find(text_), std::string::npos) << got.to_string(); \
    } while (false)

TEST_F(Tls, carries_bytes_between_a_server_and_a_client_without_certificate) {
    serve(authority_.sign("node", {"127.0.0.1", "one.example"}));
    OsEnv& client_process = process(client());
    EXPECT_ERROR(talk(client_process), ok, "");
    EXPECT_EQ(heard_, "hello");
    EXPECT_TRUE(accepted_.front()->channel().peer_names.empty());
    EXPECT_EQ(client_->channel().peer_names, std::vector<std::string>{"one.example"});
}

TEST_F(Tls, a_server_must_be_the_host_that_was_dialled) {
    serve(authority_.sign("node", {"one.example"}));
    OsEnv& client_process = process(client());
    EXPECT_ERROR(talk(client_process), certificate_refused, "not for that host, but for one.example");
    EXPECT_ERROR(server_error(client_process), certificate_refused, "rejected our certificate");
    // A node checks the names itself.
    TlsFiles node = client();
    node.host_checked = false;
    OsEnv& node_process = process(node);
    EXPECT_ERROR(talk(node_process), ok, "");
}

TEST_F(Tls, a_strangers_authority_is_not_trusted) {
    const TestAuthority other(folder_.path(), "other");
    serve(other.sign("node", {"127.0.0.1"}));
    OsEnv& client_process = process(client());
    EXPECT_ERROR(talk(client_process), certificate_refused, "is not signed by a trusted CA");
    EXPECT_ERROR(server_error(client_process), certificate_refused, "does not trust the CA");
}

TEST_F(Tls, a_client_shows_a_certificate_where_one_is_asked_for) {
    TlsFiles files = authority_.sign("node", {"127.0.0.1"});
    files.certificate_required = true;
    serve(files);
    OsEnv& nobody = process(client());
    EXPECT_ERROR(talk(nobody), certificate_refused, "requires a certificate");
    EXPECT_ERROR(server_error(nobody), certificate_refused, "presented no certificate");
    OsEnv& somebody = process(authority_.sign("worker", {"worker.example"}, -1, 1, TestAuthority::Purpose::client));
    EXPECT_ERROR(talk(somebody), ok, "");
    EXPECT_EQ(accepted_.back()->channel().peer_names, std::vector<std::string>{"worker.example"});
}

TEST_F(Tls, a_clients_certificate_does_not_make_a_server) {
    serve(authority_.sign("worker", {"127.0.0.1"}, -1, 1, TestAuthority::Purpose::client));
    OsEnv& client_process = process(client());
    EXPECT_ERROR(talk(client_process), certificate_refused, "not valid for this end");
}

TEST_F(Tls, who_speaks_none_is_told) {
    serve(authority_.sign("node", {"127.0.0.1"}));
    OsEnv& plain = process(std::nullopt);
    EXPECT_ERROR(talk(plain), ok, "");
    EXPECT_EQ(heard_.substr(0, 2), "\x15\x03");  // the form in which a client of Quern understands it
    EXPECT_ERROR(server_error(plain), tls_mismatch, "does not use TLS");
    (void)talk(plain, "127.0.0.1", "GET /metrics HTTP/1.1\r\n\r\n");
    EXPECT_NE(heard_.find("https://"), std::string::npos) << heard_;
}

TEST_F(Tls, a_plain_server_is_recognised) {
    serve(std::nullopt);
    answer_ = "this port does not use TLS\n";  // as a node without TLS does (wire/frame_decoder.cc)
    OsEnv& client_process = process(client());
    EXPECT_ERROR(talk(client_process), tls_mismatch, "127.0.0.1");
}

// Such records cost the peer 27 bytes each, and OpenSSL processes them without asking us.
TEST_F(Tls, a_peer_that_only_says_that_its_keys_change_is_let_go) {
    serve(authority_.sign("node", {"127.0.0.1"}));
    std::thread stranger([port = listener_->local().port] {
        const int socket = ::socket(AF_INET, SOCK_STREAM, 0);
        sockaddr_in to{};
        to.sin_family = AF_INET;
        to.sin_port = htons(port);
        to.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
        const bool connected = ::connect(socket, reinterpret_cast<sockaddr*>(&to), sizeof(to)) == 0;
        SSL_CTX* context = SSL_CTX_new(TLS_client_method());
        SSL* ssl = SSL_new(context);
        SSL_set_fd(ssl, socket);
        bool open = connected && SSL_connect(ssl) == 1;
        for (int i = 0; open && i < 20'000; ++i) {
            open = SSL_key_update(ssl, SSL_KEY_UPDATE_NOT_REQUESTED) == 1 && SSL_do_handshake(ssl) == 1;
        }
        SSL_free(ssl);
        SSL_CTX_free(context);
        ::close(socket);
    });
    OsEnv& other = process(client());
    EXPECT_ERROR(server_error(other), protocol_error, "without data");
    accepted_.clear();
    stranger.join();
}

// Such a client goes before strangers the next time (handshake_turns.h). Strangers only get a greeting and the answer
// whether they may come in.
TEST_F(Tls, whoever_is_told_more_than_strangers_has_his_address_remembered) {
    const std::string address = "127.0.0.1";
    const auto knows = [&](OsEnv& one) { return OsAccess::network(one).turns().knows(address); };
    serve(authority_.sign("server", {address}));
    OsEnv& dialling = process(client());
    ASSERT_EQ(talk(dialling).code, ErrorCode::ok);
    EXPECT_TRUE(knows(dialling)) << "whom we dialled has shown a certificate";
    for (int told = 2; told <= 3; ++told) {
        EXPECT_FALSE(knows(*server_));
        bool written = false;
        accepted_.back()->write(Buffer::copy_of("x"), [&](Result<void>) { written = true; });
        both_until(dialling, [&] { return written; });
    }
    EXPECT_TRUE(knows(*server_));
}

TEST_F(Tls, new_certificates_are_for_new_connections) {
    TlsFiles files = authority_.sign("node", {"127.0.0.1", "old.example"});
    serve(files);
    OsEnv& client_process = process(client());
    EXPECT_ERROR(talk(client_process), ok, "");
    const ConnectionPtr old = std::move(client_);

    // A broken file changes nothing.
    std::ofstream(files.certificate) << "not a certificate\n";
    EXPECT_FALSE(renew(files).has_value());
    EXPECT_ERROR(talk(client_process), ok, "");
    EXPECT_EQ(client_->channel().peer_names, std::vector<std::string>{"old.example"});

    authority_.sign("node", {"127.0.0.1", "new.example"});
    ASSERT_TRUE(renew(files).has_value());
    EXPECT_ERROR(talk(client_process), ok, "");
    EXPECT_EQ(client_->channel().peer_names, std::vector<std::string>{"new.example"});

    std::optional<Result<size_t>> heard;
    uint8_t space[16];
    accepted_.front()->write(Buffer::copy_of("still here"), [](Result<void>) {});
    old->read(space, [&](Result<size_t> size) { heard = std::move(size); });
    both_until(client_process, [&] { return heard.has_value(); });
    ASSERT_TRUE(heard && heard->has_value());
    EXPECT_EQ(**heard, 10u);
}

TEST_F(Tls, who_shows_a_certificate_of_a_removed_authority_is_cut_off) {
    const TestAuthority other(folder_.path(), "other");
    TlsFiles files = authority_.sign("node", {"127.0.0.1"});
    files.authority = both_authorities(other);
    serve(files);
    TlsFiles theirs = other.sign("worker", {"worker.example"}, -1, 1, TestAuthority::Purpose::client);
    theirs.authority = client().authority;
    OsEnv& of_other = process(theirs);
    ASSERT_EQ(talk(of_other).code, ErrorCode::ok);
    const ConnectionPtr doomed = std::move(client_);
    OsEnv& of_ours = process(authority_.sign("worker", {"worker.example"}, -1, 1, TestAuthority::Purpose::client));
    ASSERT_EQ(talk(of_ours).code, ErrorCode::ok);
    const ConnectionPtr ours = std::move(client_);

    ASSERT_TRUE(renew(files).has_value());  // the certificate from before
    files.authority = client().authority;
    ASSERT_TRUE(renew(files).has_value());
    const std::array<std::pair<size_t, ErrorCode>, 2> expected{
        {{0, ErrorCode::certificate_refused}, {1, ErrorCode::ok}}};
    for (const auto& [at, code] : expected) {
        std::optional<Error> outcome;
        accepted_[at]->write(Buffer::copy_of("still here"),
                             [&](Result<void> written) { outcome = written ? Error() : written.error(); });
        both_until(of_ours, [&] { return outcome.has_value(); });
        EXPECT_EQ(outcome.value_or(Error(ErrorCode::timed_out)).code, code) << at;
    }
}

// The client holds back the end of its handshake until the others are gone.
TEST_F(Tls, a_handshake_that_began_under_a_removed_authority_fails) {
    const TestAuthority other(folder_.path(), "other");
    TlsFiles files = authority_.sign("node", {"127.0.0.1"});
    files.authority = both_authorities(other);
    serve(files);
    TlsFiles theirs = other.sign("worker", {"worker.example"}, -1, 1, TestAuthority::Purpose::client);
    theirs.authority = client().authority;
    OsEnv& late = process(theirs);
    late.env().network.connect({"127.0.0.1", listener_->local().port}, [&](Result<ConnectionPtr> made) {
        ASSERT_TRUE(made.has_value());
        client_ = std::move(*made);
        client_->write(Buffer::copy_of("hello"), [](Result<void>) {});
    });
    late.run_until([&] { return client_ != nullptr; }, late.env().clock.now() + Duration::seconds(1));
    ASSERT_TRUE(
        server_->run_until([&] { return !accepted_.empty(); }, server_->env().clock.now() + Duration::seconds(5)));
    // The server answers the client's first message and waits for its certificate.
    server_->run_until([] { return false; }, server_->env().clock.now() + Duration::milliseconds(50));
    files.authority = client().authority;
    ASSERT_TRUE(renew(files).has_value());
    EXPECT_ERROR(server_error(late), certificate_refused, "no longer trusted");
}

// docs/operating/tls.md, "Replace the CA": clients get no signal, and must notice the new file themselves.
TEST_F(Tls, a_client_that_runs_on_learns_of_another_authority) {
    serve(authority_.sign("node", {"127.0.0.1"}));
    OsEnv& client_process = process(client());
    EXPECT_ERROR(talk(client_process), ok, "");
    const TestAuthority other(folder_.path(), "other");
    ASSERT_TRUE(renew(other.sign("node", {"127.0.0.1"})).has_value());
    EXPECT_ERROR(talk(client_process), certificate_refused, "is not signed by a trusted CA");

    std::ofstream(client().authority, std::ios::app) << std::ifstream(other.path("other", ".crt")).rdbuf();
    EXPECT_ERROR(talk(client_process), ok, "");
    // A file that is not complete is ignored.
    std::ofstream(client().authority) << "-----BEGIN";
    EXPECT_ERROR(talk(client_process), ok, "");
}

TEST_F(Tls, files_that_cannot_be_used_are_named) {
    const TlsFiles good = authority_.sign("node", {"a.example"});
    const TlsFiles other = authority_.sign("other", {"b.example"});
    Result<CertificateFacts> facts = check_tls(good);
    ASSERT_TRUE(facts.has_value()) << facts.error().to_string();
    EXPECT_EQ(facts->names, std::vector<std::string>{"a.example"});
    EXPECT_NEAR(static_cast<double>(facts->expires), static_cast<double>(std::time(nullptr) + tests::day), 60);

    auto error_of = [](const TlsFiles& files) {
        const Result<CertificateFacts> checked = check_tls(files);
        return checked ? Error() : checked.error();
    };
    EXPECT_ERROR(error_of({good.certificate, other.key, good.authority}), invalid_argument, "does not belong to");
    EXPECT_ERROR(error_of({good.key, good.key, good.authority}), invalid_argument, "no certificate");
    const TlsFiles no_key = authority_.sign("no_key", {"a.example"});
    std::ofstream(no_key.key) << "not a key\n";
    EXPECT_ERROR(error_of(no_key), invalid_argument, "no key");
    // A certificate's file may be readable for all, so its mode does not matter if there is no key.
    EXPECT_ERROR(error_of({good.certificate, "", good.authority}), invalid_argument,
                 "no private key in " + good.certificate + "; give --certificate-key");
    EXPECT_ERROR(error_of({good.certificate, good.key, good.key}), invalid_argument, "no certificate");
    EXPECT_ERROR(error_of({good.certificate, "/nowhere.key", good.authority}), not_found, "/nowhere.key");
    EXPECT_ERROR(error_of(authority_.sign("past", {"a.example"}, -3, -1)), certificate_refused, "expired at");
    EXPECT_ERROR(error_of(authority_.sign("future", {"a.example"}, 1, 3)), certificate_refused, "clock");
    using std::filesystem::perms;
    for (const perms others : {perms::others_read, perms::others_write, perms::group_write}) {
        std::filesystem::permissions(good.key, perms::owner_read | others);
        EXPECT_ERROR(error_of(good), permission_denied, "chmod 600");
    }
}

// If a node's certificate is of an authority that the others do not trust, the node would be alone after its next
// start.
TEST_F(Tls, a_certificate_is_trusted_by_the_authority_that_signed_it) {
    TlsFiles files = authority_.sign("node", {"a.example"});
    EXPECT_TRUE(check_tls(files)->trusted);
    const TestAuthority other(folder_.path(), "other");
    files.authority = other.path("other", ".crt");
    EXPECT_FALSE(check_tls(files)->trusted);
}

TEST_F(Tls, certificates_are_made_for_names_that_can_be) {
    CertificateRequest request;
    request.title = "a node";
    request.ends = tests::day;
    request.names = {"fine.example", "10.0.0.1", "::1"};
    EXPECT_TRUE(make_certificate(request, nullptr).has_value());
    for (const char* bad : {"", "two words", "a,DNS:b", "[::1]"}) {
        request.names = {bad};
        EXPECT_FALSE(make_certificate(request, nullptr).has_value()) << bad;
    }
    request.names.clear();
    request.title = std::string(65, 'x');
    EXPECT_FALSE(make_certificate(request, nullptr).has_value());
    request.title = "signed by a node";
    const CertifiedKey node = *make_certificate({CertificateRequest::Purpose::node, "node", {}, 0, 1}, nullptr);
    EXPECT_FALSE(make_certificate(request, &node).has_value());
}

}  // namespace
}  // namespace quern::os
