// Fuzzes the parameters of all actions in AWS JSON. The input is an action's name, a line feed and the body. The
// response must be JSON, too.
#include "system/sqs/json_reader.h"
#include "tests/fuzz/sqs_exchange.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
    const std::string_view bytes = quern::as_text({data, size});
    const size_t line = bytes.find('\n');
    const std::string target = "AmazonSQS." + std::string(bytes.substr(0, line));
    quern::http::Request request;
    request.path = "/";
    request.headers.push_back({"x-amz-target", target});
    request.body = bytes.substr(line + 1);
    const std::string body = quern::fuzz::exchange_all(request);
    rapidjson::StringStream stream(body.c_str());
    rapidjson::BaseReaderHandler<> ignore;
    if (!body.empty() && !rapidjson::Reader().Parse(stream, ignore)) std::abort();
    return 0;
}
