// Fuzzes the attributes that are stored behind a body. What is accepted has one form only.
#include <cstdlib>

#include "system/sqs/message_attributes.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
    const std::string_view bytes = quern::as_text({data, size});
    const auto attributes = quern::sqs::decode_message_attributes(bytes);
    if (!attributes) return 0;
    std::string again;
    quern::sqs::encode(*attributes, again);
    if (again != bytes) std::abort();
    return 0;
}
