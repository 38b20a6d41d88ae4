// Fuzzes the attributes that are stored behind a body. What is accepted has one form only.
#include <cstdlib>

#include "system/base/buffer.h"
#include "system/wire/message_attributes.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
    const std::string_view bytes = quern::as_text({data, size});
    const auto attributes = quern::wire::decode_message_attributes(bytes);
    if (!attributes) return 0;
    std::string again;
    quern::wire::encode(*attributes, again);
    if (again != bytes) std::abort();
    return 0;
}
