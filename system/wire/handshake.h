// The handshake on both ports: versions first, then mutual proof of a shared secret, before anything
// else is accepted (scenarios.md A1, S138). Four frames:
//
//   asker  → hello               protocol versions, what port it expects (client or peer), software name
//   server → hello_reply         chosen version, cluster id, server nonce, cluster time
//   asker  → authenticate        name, asker nonce, proof = HMAC(secret, "asker" | login)
//   server → authenticate_reply  error, or proof = HMAC(secret, "server" | login), cluster time
//
// `login` is port, nonces, the TLS session's binding (none if the stream is plain) and name. So a proof is
// good for one session alone: whoever sits between two sessions cannot pass a login on.
// On the client port `name` is an access key id and the secret its secret key; on the peer port it is
// "node:<id>:<uuid>" and the secret is derived from the cluster's (base/cluster_keys.h). For an unknown key the server
// computes a proof with a dummy secret, so that an unknown key and a wrong secret look and time alike.
// Pure: both ends are small state machines over frames.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "system/base/ids.h"
#include "system/base/limits.h"
#include "system/base/mac.h"
#include "system/base/time.h"
#include "system/wire/frame.h"

namespace quern::wire {

constexpr uint16_t protocol_version_min = 1;
constexpr uint16_t protocol_version_max = 2;  // the same messages; see client_release.h

// Of a list of balancers. With the longest addresses it still fits into a frame of the handshake.
constexpr size_t balancers_named_max = 16;
constexpr size_t address_bytes_max = limits::host_bytes_max + 6;  // "host:port"

enum class Port : uint8_t { client = 1, peer = 2 };

struct Nonce {
    std::array<uint64_t, 4> words{};
};

struct Hello {
    uint16_t version_min = protocol_version_min;
    uint16_t version_max = protocol_version_max;
    Port port = Port::client;
    std::string software;  // for logs; printable() before use
};
struct HelloReply {
    uint16_t version = 0;
    ClusterId cluster;
    Nonce nonce;
    ClusterTime time;  // 0: not known yet
    NodeId node;
    // Drawn by each process of a storage node when it starts. 0: not known.
    uint64_t process = 0;
};
struct Authenticate {
    std::string name;
    Nonce nonce;
    Digest proof{};
};
struct AuthenticateReply {
    Error error;  // code ok: welcome
    Digest proof{};
    // A balancer that has just started knows no time when it greets. By now it does, since it has read the user's key.
    ClusterTime time;
    // The client ports of other balancers, as "host:port". The proof does not cover them, since earlier versions must
    // be able to check it. So they are only hints: whoever answers there has to prove itself, too.
    std::vector<std::string> balancers{};
};

BufferChain encode(const Hello& message);
BufferChain encode(const HelloReply& message);
BufferChain encode(const Authenticate& message);
BufferChain encode(const AuthenticateReply& message);
// Makes a goodbye frame with the reason.
BufferChain encode_goodbye(const Error& reason);

// Errors: protocol_error.
Result<Hello> decode_hello(const Frame& frame);
Result<HelloReply> decode_hello_reply(const Frame& frame);
Result<Authenticate> decode_authenticate(const Frame& frame);
Result<AuthenticateReply> decode_authenticate_reply(const Frame& frame);
Result<Error> decode_goodbye(const Frame& frame);

// Returns the newest version that both speak, or protocol_version, which names both ranges.
Result<uint16_t> choose_version(const Hello& hello);

// What both ends compute their proofs from, besides the secret.
struct Login {
    Port port = Port::client;
    Nonce server;
    Nonce asker;
    ByteSpan binding;  // Channel::binding
    std::string_view name;
};
Digest asker_proof(ByteSpan secret, const Login& login);
Digest server_proof(ByteSpan secret, const Login& login);

}  // namespace quern::wire
