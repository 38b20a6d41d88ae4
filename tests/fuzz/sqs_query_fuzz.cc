// Fuzzes the parameters of all actions in the Query protocol. The input is the form, perhaps after a line with the
// path and the query string.
#include "system/sqs/queue_url.h"
#include "tests/fuzz/sqs_exchange.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
    const std::string_view bytes = quern::as_text({data, size});
    const size_t line = bytes.find('\n');
    const std::string target = "/" + std::string(line == std::string_view::npos ? "" : bytes.substr(0, line));
    const size_t mark = std::min(target.find('?'), target.size());
    quern::http::Request request;
    request.path = std::string_view(target).substr(0, mark);
    request.query = std::string_view(target).substr(std::min(mark + 1, target.size()));
    request.body = bytes.substr(line + 1);
    quern::fuzz::exchange_all(request);
    const auto url = quern::sqs::parse_lenient_queue_url(target);
    if (url && !quern::sqs::is_queue_name(url->name)) std::abort();
    return 0;
}
