// Fuzzes what the Lambda event source reads: a function's response, a received batch, and its own command line.
#include <cstdlib>
#include <string>

#include "harness/lambda/response.h"
#include "harness/lambda/settings.h"
#include "system/base/typed_words.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
    using namespace quern::harness::lambda;
    const std::string text(reinterpret_cast<const char*>(data), size);
    const Messages batch{{"id-a", "receipt-a", "x"}, {"id-b", "receipt-b", "x"}};
    for (const bool ignored : {false, true}) {
        const Decision decision = decide(text, batch, ignored);
        // No message stays in the queue without an explanation.
        if (decision.to_delete.size() != batch.size() && (ignored || !decision.finding)) std::abort();
        if (decision.finding && parse_finding(decision.finding->to_string()) != decision.finding) std::abort();
    }
    if ((describe_error(text) + logged_error(text)).find('\n') != std::string::npos) std::abort();
    (void)parse_finding(text);
    (void)parse_batch(text, "arn:aws:sqs:us-east-1:000000000000:orders.fifo");
    if (const auto settings = parse_worker_command(quern::split_list(text, " "))) {
        const auto again = parse_worker_command(worker_command(*settings));
        if (!again || *again != *settings) std::abort();
    }
    return 0;
}
