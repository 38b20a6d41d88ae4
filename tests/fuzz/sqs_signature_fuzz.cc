// Fuzzes the reading of signatures, and the canonical form of requests. The input is the head of a request.
#include <algorithm>
#include <cstdlib>

#include "system/http/request_parser.h"
#include "system/sqs/signature.h"
#include "system/sqs/text.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
    using namespace quern;
    std::string_view bytes = as_text({data, size});
    http::RequestParser parser(100);
    parser.feed(bytes);
    if (parser.state() != http::RequestParser::State::complete) return 0;
    const sqs::Checked<sqs::Signature> signature = sqs::read_signature(parser.request());
    const sqs::Checked<void> timely = signature.and_then([](const auto& one) { return sqs::check_time(one, {1}); });
    if (!timely && !sqs::is_text(timely.error().message)) std::abort();
    if (!signature) return 0;
    if (!parser.request().header("host") || std::ranges::count(signature->string_to_sign, '\n') != 3) std::abort();
    if (sqs::is_signed_by(Key{}, *signature)) std::abort();
    return 0;
}
