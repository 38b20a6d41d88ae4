// Fuzzes what the relay of `quern-sim test` reads: the address of a dependency, and the bytes of its clients.
#include <algorithm>
#include <cstdlib>
#include <string>

#include "harness/gateway/command_reader.h"
#include "harness/gateway/dependency_address.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
    using namespace quern::harness::gateway;
    const std::string text(reinterpret_cast<const char*>(data), size);
    if (const auto address = parse_dependency_address(text); address && address->server.port == 0) std::abort();

    const std::string postgres_startup("\0\0\0\x08\0\3\0\0", 8);
    for (const std::string& first : {text, postgres_startup, std::string("*1\r\n$4\r\nPING\r\n")}) {
        CommandReader reader;
        reader.read(first);
        const ClientRequest request = reader.read(text);
        const auto is_printable = [](char c) { return c > ' ' && c <= '~'; };
        if (!std::ranges::all_of(request.command + request.path, is_printable)) std::abort();
        std::string spoilt = text;
        if (reader.spoil(spoilt) && (spoilt == text || spoilt.size() != text.size())) std::abort();
    }
    return 0;
}
