// Measures how long one TLS handshake keeps a loop busy, step by step. The node checks the certificate of another
// node, which is the most expensive kind. Run: quern-bench-micro --benchmark_filter=tls
#include <benchmark/benchmark.h>
#include <sys/socket.h>
#include <unistd.h>

#include <chrono>

#include "system/os/tls/tls_session.h"
#include "tests/certificates.h"
#include "tests/conformance/temporary_folder.h"

namespace quern::os {
namespace {

using Clock = std::chrono::steady_clock;

double microseconds_of(TlsSession& session) {
    const Clock::time_point begun = Clock::now();
    benchmark::DoNotOptimize(session.handshake());
    session.flush();
    return std::chrono::duration<double, std::micro>(Clock::now() - begun).count();
}

void tls_handshake(benchmark::State& state) {
    const conformance::TemporaryFolder folder;
    TlsFiles files = tests::TestAuthority(folder.path()).sign("node", {"127.0.0.1"});
    const auto context = *TlsContext::load(files);
    const Endpoint dialled{"127.0.0.1", 1};
    double asker_hello = 0;
    double server_hello = 0;
    double asker_proof = 0;
    double server_end = 0;
    for (auto _ : state) {
        int sockets[2];
        QUERN_ASSERT(::socketpair(AF_UNIX, SOCK_STREAM, 0, sockets) == 0);
        {
            TlsSession asker(context, sockets[0], &dialled);
            TlsSession server(context, sockets[1], nullptr);
            asker_hello += microseconds_of(asker);
            server_hello += microseconds_of(server);
            asker_proof += microseconds_of(asker);
            server_end += microseconds_of(server);
            QUERN_ASSERT(asker.secured() && server.secured());
        }
        ::close(sockets[0]);
        ::close(sockets[1]);
    }
    using benchmark::Counter;
    state.counters["1_asker_us"] = Counter(asker_hello, Counter::kAvgIterations);
    state.counters["2_server_us"] = Counter(server_hello, Counter::kAvgIterations);
    state.counters["3_asker_us"] = Counter(asker_proof, Counter::kAvgIterations);
    state.counters["4_server_us"] = Counter(server_end, Counter::kAvgIterations);
}
BENCHMARK(tls_handshake);

}  // namespace
}  // namespace quern::os
